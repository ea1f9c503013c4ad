#include "gateway/http/credentials.hpp"

#include "byte_text.hpp"
#include "gateway/http/header_text.hpp"
#include "gateway/http/refusal.hpp"

namespace gateway
{
namespace
{

Credentials parse_basic(std::string_view encoded)
{
    std::string pair;
    if (!cli::parse_base64(pair, encoded) || pair.find(':') == std::string::npos ||
        pair.find('\0') != std::string::npos) {
        throw Refusal(DEBROS_EAUTH,
                      "Authorization: Basic must have NAMESPACE:TOKEN in base64");
    }
    std::size_t colon = pair.find(':');
    Credentials found{pair.substr(0, colon), pair.substr(colon + 1)};
    if (debros_secret_kind(found.user.c_str()) == DEBROS_SECRET_HTTP_TOKEN) {
        throw Refusal(DEBROS_EAUTH, "the user name is a token: give the namespace as the "
                                    "user, and the token as the password");
    }
    return found;
}

} // namespace

Credentials parse_credentials(std::string_view header)
{
    header = without_spaces(header);
    std::string_view scheme = header.substr(0, header.find(' '));
    std::string_view value = without_spaces(header.substr(scheme.size()));
    // Some SDKs send "Bearer " if they have no token.
    if (header.empty() || is_same_word(scheme, "Bearer")) {
        return {"", std::string(value)};
    }
    if (is_same_word(scheme, "Basic")) {
        return parse_basic(value);
    }
    throw Refusal(DEBROS_EAUTH, "the header Authorization must begin with Bearer or "
                                "Basic: send Authorization: Bearer TOKEN");
}

} // namespace gateway
