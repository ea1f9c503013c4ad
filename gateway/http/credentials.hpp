// The header Authorization.
#pragma once
#include <string>
#include <string_view>

namespace gateway
{

struct Credentials {
    std::string user;  // a namespace; "" with Bearer
    std::string token; // "": there is none. It is not checked
};

// "Bearer TOKEN", or "Basic" with NAMESPACE:TOKEN. Throws Refusal.
Credentials parse_credentials(std::string_view header);

} // namespace gateway
