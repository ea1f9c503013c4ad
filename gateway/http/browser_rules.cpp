#include "gateway/http/browser_rules.hpp"

#include "gateway/http/header_text.hpp"

namespace gateway
{
namespace
{

// The origin of a URL, without the port that its scheme has anyway.
std::string_view origin_of(std::string_view url)
{
    std::size_t scheme = url.find("://");
    if (scheme == std::string_view::npos) {
        return "";
    }
    url = url.substr(0, url.find('/', scheme + 3));
    std::string_view usual =
        is_same_word(url.substr(0, scheme), "https") ? ":443" : ":80";
    std::size_t colon = url.rfind(':');
    return url.substr(colon) == usual ? url.substr(0, colon) : url;
}

// A proxy can have added TLS, so both schemes are ours.
bool is_origin_of_host(std::string_view origin, std::string_view host)
{
    for (std::string_view scheme : {"http://", "https://"}) {
        if (origin.substr(0, scheme.size()) == scheme) {
            return is_same_word(origin.substr(scheme.size()), host);
        }
    }
    return false;
}

} // namespace

Page page_of(const BrowserHeaders &headers, const std::vector<std::string> &origins,
             std::string_view url)
{
    if (!headers.origin.empty()) {
        for (const std::string &listed : origins) {
            if (is_same_word(headers.origin, origin_of(listed))) {
                return Page::listed;
            }
        }
        if (!is_origin_of_host(headers.origin, headers.host) &&
            !is_same_word(headers.origin, origin_of(url))) {
            return Page::foreign;
        }
    }
    // An image or a link has no Origin.
    bool is_other_site =
        headers.fetch_site == "cross-site" || headers.fetch_site == "same-site";
    return is_other_site ? Page::foreign : Page::own;
}

bool is_loopback_host(std::string_view host)
{
    std::size_t colon = host.find_last_not_of("0123456789");
    if (colon != std::string_view::npos && host[colon] == ':') {
        host = host.substr(0, colon);
    }
    return is_same_word(host, "localhost") || host == "127.0.0.1" || host == "[::1]";
}

bool is_origin(std::string_view text)
{
    std::size_t scheme = text.find("://");
    if (scheme == 0 || scheme == std::string_view::npos) {
        return false;
    }
    std::string_view host = text.substr(scheme + 3);
    host.remove_suffix(!host.empty() && host.back() == '/' ? 1 : 0);
    return !host.empty() && host.find_first_of("/*?#@ ") == std::string_view::npos;
}

} // namespace gateway
