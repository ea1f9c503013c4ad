#include "archive/curl_library.hpp"

#include "errors.hpp"

#include <dlfcn.h>
#include <unistd.h>

namespace cli::archive::s3
{

// That of Debian 12. No older one is tested.
constexpr unsigned oldest_libcurl = CURL_VERSION_BITS(7, 88, 0);

#ifdef LINK_CURL

static bool find_libcurl(Libcurl &curl)
{
#define DBR_CURL_TAKE(name) curl.name = curl_##name;
    DBR_CURL_FUNCTIONS(DBR_CURL_TAKE)
    // This program runs on each Linux.
    for (const char *file : {"/etc/ssl/certs/ca-certificates.crt",
                             "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                             "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
        if (curl.ca_file.empty() && ::access(file, R_OK) == 0) {
            curl.ca_file = file;
        }
    }
    return true;
}

#else

static bool find_libcurl(Libcurl &curl)
{
    for (const char *file :
         {"libcurl-gnutls.so.4", "libcurl.so.4", "/usr/lib/libcurl.4.dylib"}) {
        void *library = ::dlopen(file, RTLD_NOW | RTLD_LOCAL);
        if (!library) {
            continue;
        }
        bool has_all = true;
#define DBR_CURL_TAKE(name)                                                              \
    curl.name = reinterpret_cast<decltype(curl.name)>(::dlsym(library, "curl_" #name));  \
    has_all = has_all && curl.name;
        DBR_CURL_FUNCTIONS(DBR_CURL_TAKE)
        if (has_all) {
            return true;
        }
    }
    return false;
}

#endif

static Libcurl load_libcurl()
{
    Libcurl curl;
    if (!find_libcurl(curl) || curl.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK ||
        curl.version_info(CURLVERSION_NOW)->version_num < oldest_libcurl) {
        throw UsageError("S3 needs libcurl 7.88 or later, which this system lacks: "
                         "install it (on Debian: libcurl4), or use the static program");
    }
    return curl;
}

const Libcurl &libcurl()
{
    static const Libcurl curl = load_libcurl();
    return curl;
}

} // namespace cli::archive::s3
