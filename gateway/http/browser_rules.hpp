// A browser lets any page send requests to any address, also to loopback. These rules
// keep the pages of others out.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace gateway
{

// Headers of a request; "" if one is missing.
struct BrowserHeaders {
    std::string_view host;
    std::string_view origin;
    std::string_view fetch_site;
};

enum class Page {
    own,    // our own page, or no browser
    listed, // its origin is in http.origins: it gets the headers of CORS
    foreign,
};

// `url` is the one that the node advertises.
Page page_of(const BrowserHeaders &headers, const std::vector<std::string> &origins,
             std::string_view url);

// Whether the header Host is localhost, 127.0.0.1 or [::1]. Any other name can belong to
// a page whose owner has pointed it to loopback (DNS rebinding).
bool is_loopback_host(std::string_view host);

// SCHEME://HOST or SCHEME://HOST:PORT, as browsers send it. A '/' may follow.
bool is_origin(std::string_view text);

} // namespace gateway
