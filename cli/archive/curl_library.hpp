// The functions of libcurl. It is loaded at the first use: linked, its many libraries
// would slow down the start of each command.
#pragma once
#include <string>

#include <curl/curl.h>

namespace cli::archive::s3
{

#define DBR_CURL_FUNCTIONS(X)                                                            \
    X(global_init)                                                                       \
    X(version_info)                                                                      \
    X(easy_init)                                                                         \
    X(easy_cleanup)                                                                      \
    X(easy_reset)                                                                        \
    X(easy_setopt)                                                                       \
    X(easy_perform)                                                                      \
    X(easy_getinfo)                                                                      \
    X(easy_header)                                                                       \
    X(easy_strerror)                                                                     \
    X(slist_append)                                                                      \
    X(slist_free_all)

struct Libcurl {
// NOLINTNEXTLINE(bugprone-macro-parentheses): it is a name
#define DBR_CURL_FIELD(name) decltype(&curl_##name) name = nullptr;
    DBR_CURL_FUNCTIONS(DBR_CURL_FIELD)
#undef DBR_CURL_FIELD
    std::string ca_file; // of the system; "" if libcurl knows it
};

// Throws UsageError if the system lacks it.
const Libcurl &libcurl();

} // namespace cli::archive::s3
