// Decodes the bodies of the routes below /admin/. Each function throws Refusal.
#pragma once
#include "debros.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace gateway::admin
{

// No text contains a NUL.
struct Grant {
    std::string ns;
    std::string peer; // "" for a token
    std::string roles;
    std::string note;
    std::uint32_t ttl_s = 0; // 0: the roles do not end
};

struct NewNamespace {
    std::string name;
    std::uint64_t group = DEBROS_ANY_GROUP;
    std::uint64_t partitions = 0;
};

// {name, group?, partitions?}
NewNamespace decode_namespace(std::string_view body);
// {ns, peer, roles, note?, ttl_s?}
Grant decode_grant(std::string_view body);
// {ns, roles, note?, ttl_s?}
Grant decode_token(std::string_view body);

} // namespace gateway::admin
