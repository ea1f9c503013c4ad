#include "cluster/members/http_url.h"

#include <string.h>

/* 0: it does not begin with `scheme`. */
static size_t length_of(const char *scheme, debros_bytes url)
{
    size_t len = strlen(scheme);
    return url.len >= len && memcmp(url.data, scheme, len) == 0 ? len : 0;
}

const char *dbr_http_url_fault(debros_bytes url)
{
    size_t host = length_of("http://", url) + length_of("https://", url);
    if (host == 0) {
        return "it must begin with http:// or https://";
    }
    if (url.len > DBR_HTTP_URL_MAX) {
        return "it can have at most 255 characters";
    }
    if (host == url.len || url.data[host] == '/' || url.data[host] == ':') {
        return "the host is missing";
    }
    for (size_t i = host; i < url.len; i++) {
        uint8_t c = url.data[i];
        if (c <= ' ' || c > '~' || strchr("\"<>\\^`{|}", c) != NULL) {
            return "it can have only the ASCII characters of a URL, and no spaces";
        }
        if (strchr("@?#", c) != NULL) {
            return "it can have a host, a port and a path, but no user, query or "
                   "fragment";
        }
    }
    return NULL;
}
