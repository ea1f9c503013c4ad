// Secrets as text: join tokens, access codes, keys and HTTP tokens. White space in them
// is ignored.
#pragma once
#include "error.hpp"

#include <string>

namespace debros
{

// Whether the text begins like an access code, which a client takes as Config::invite.
inline bool is_access_code(const std::string &text)
{
    return debros_secret_kind(text.c_str()) == DEBROS_SECRET_ACCESS_CODE;
}

// Whether the text begins like a key, which can stand in the place of a key file.
inline bool is_key_text(const std::string &text)
{
    return debros_secret_kind(text.c_str()) == DEBROS_SECRET_KEY;
}

// Whether the text begins like an HTTP token.
inline bool is_http_token(const std::string &text)
{
    return debros_secret_kind(text.c_str()) == DEBROS_SECRET_HTTP_TOKEN;
}

// Returns the peer id of the key that an HTTP token stands for. Throws Error.
inline std::string http_token_peer(const std::string &token)
{
    char peer[64];
    if (token.find('\0') != std::string::npos ||
        debros_http_token_peer(token.c_str(), peer) != 0) {
        throw Error(DEBROS_EINVAL, "this is not an HTTP token, which is dbt_ and 32 "
                                   "characters");
    }
    return peer;
}

// Returns the text of a key, for Config::identity_path. It is a secret. Throws Error.
inline std::string export_identity(const std::string &path)
{
    char text[128];
    debros_detail detail{};
    if (int err = debros_identity_export(detail::c_text(path), text, &detail)) {
        throw Error(err, detail);
    }
    return text;
}

// Returns a message with "(not shown)" in the place of each secret.
inline std::string hide_secrets(const std::string &message)
{
    std::string shown;
    for (std::size_t at = 0; at <= message.size();) {
        std::string part = message.c_str() + at; // up to a NUL
        at += part.size() + 1;
        debros_hide_secrets(part.data());
        shown.append(part.c_str()).append(at <= message.size() ? 1 : 0, '\0');
    }
    return shown;
}

} // namespace debros
