// Roles, and the life of a namespace. See debros.h and docs/operate/security.md.
#pragma once
#include "net.hpp"

namespace debros
{

inline constexpr std::uint64_t new_group = DEBROS_NEW_GROUP;
inline constexpr std::uint64_t any_group = DEBROS_ANY_GROUP;

// Creates a key file, and returns its peer id. It never replaces a file. Throws Error.
inline std::string new_identity(const std::string &path)
{
    char peer_id[64];
    debros_detail detail{};
    if (int err = debros_identity_new(detail::c_text(path), peer_id, &detail)) {
        throw Error(err, detail);
    }
    return peer_id;
}

namespace detail
{

struct NsInputs {
    std::string ns{};
    std::string roles{};
    std::string peer{};
    std::string note{};
    std::string setting{};
    std::uint64_t value = 0;
    std::uint32_t uses = 0;
    std::chrono::seconds ttl{0};
    bool now = false;
    std::uint64_t group = 0;
    std::uint64_t partitions = 0;
    std::vector<std::string> names{};
    mutable std::vector<const char *> c_names{};
    std::string to_peer{};
    std::string zone{};

    void fill(debros_ns &req) const
    {
        req.ns = c_text(ns);
        req.roles = c_text(roles);
        req.peer = c_text(peer);
        req.note = c_text(note);
        req.setting = c_text(setting);
        req.value = value;
        req.text = c_text(zone);
        req.uses = uses;
        req.ttl_s = to_ttl_s(ttl);
        req.now = now;
        req.group = group;
        req.to_peer = c_text(to_peer);
        req.partitions = partitions;
        c_names.clear();
        for (const std::string &name : names) {
            c_names.push_back(c_text(name));
        }
        c_names.push_back(nullptr);
        req.names = c_names.data();
    }
};

inline Done read_ns_done(const debros_ns &)
{
    return {};
}

inline std::string read_code(const debros_ns &req)
{
    return text(req.code);
}

inline std::vector<Grant> read_grants(const debros_ns &req)
{
    return list<Grant>(req.info->grants, req.info->n_grants, from_c);
}

inline std::vector<Token> read_tokens(const debros_ns &req)
{
    return list<Token>(req.info->tokens, req.info->n_tokens, from_c);
}

inline std::vector<DroppedNamespace> read_dropped(const debros_ns &req)
{
    return list<DroppedNamespace>(req.info->dropped_namespaces,
                                  req.info->n_dropped_namespaces, from_c);
}

inline NamespaceInfo read_ns_info(const debros_ns &req)
{
    return from_c(*req.info);
}

inline std::uint64_t read_group(const debros_ns &req)
{
    return req.info->group;
}

inline std::vector<Group> read_groups(const debros_ns &req)
{
    return list<Group>(req.info->groups, req.info->n_groups, from_c);
}

} // namespace detail
} // namespace debros
