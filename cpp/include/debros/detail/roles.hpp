// Roles, and the life of a namespace. See debros.h and docs/operate/security.md.
#pragma once
#include "net.hpp"

namespace debros
{

// The roles of one key in one namespace.
struct Grant {
    std::string ns; // "*": all namespaces, and the cluster
    std::string peer;
    std::string roles; // with commas between them
    UnixTime since{};  // whoami(): 0 for members and their admin keys
    std::string by;    // the admin that gave it, the member of an operator.key, or ""
    std::string note;
    UnixTime expires{}; // 0: never
};

// An access code or a join token that can still be used.
struct Token {
    std::string id;    // it is no secret
    std::string ns;    // "" for a join token
    std::string roles; // "" for a join token
    std::string by;    // the peer id of the admin that made it, or ""
    UnixTime expires{};
    std::uint64_t uses = 0; // that are left
};

struct DroppedNamespace {
    std::string name;
    UnixTime dropped{};
    UnixTime expires{}; // then it is erased
};

// See docs/operate/tenants.md.
struct NamespaceLimit {
    std::string name;          // of its setting, such as "max_time"
    std::string unit;          // "ms", "bytes", or "" for a number
    std::uint64_t value = 0;   // that counts now; 0: there is no limit
    std::uint64_t ceiling = 0; // the admin of the namespace cannot set more; 0: none
    bool is_default = true;    // nobody has set it, nor its ceiling
};

struct NamespaceInfo {
    std::uint64_t size = 0; // bytes in use
    std::uint64_t tables = 0;
    std::uint64_t keys = 0;
    std::uint64_t max_size = 0;          // 0: max_database_size of the leader counts
    std::chrono::milliseconds backup{0}; // 0: backup_interval of each member counts
    bool read_only = false;
    UnixTime last_backup{}; // the last automatic one; 0: none
    UnixTime dropped{};     // 0: it is not dropped
    std::vector<Grant> grants;
    std::vector<NamespaceLimit> limits{};
    std::uint64_t group = 0;
    std::vector<std::uint64_t> partition_groups{}; // empty: it has no partitions
    std::uint64_t moves_to = 0; // the group to which it moves now; 0: none
    bool auto_groups = false;   // of "*": the setting "groups"
    bool rqlite_no_foreign_keys = false;
    std::string leader_zone{}; // of "*"; "": none
};

// See debros_replica.
struct Replica {
    std::uint64_t number = 0;
    std::string peer;
    std::string state; // "founder", "wanted", "leaving" or "lost"
    debros_role role = DEBROS_ROLE_NONE;
    bool should_lead = false;
};

// A Raft group. See docs/operate/groups.md.
struct Group {
    std::uint64_t id = 0;
    std::string state;  // "new" or "open"
    std::string leader; // a peer id; "": not known
    std::uint64_t namespaces = 0;
    std::vector<Replica> replicas;
    std::string waits{}; // why a move or a repair waits; "": none does
};

inline constexpr std::uint64_t new_group = DEBROS_NEW_GROUP;
inline constexpr std::uint64_t any_group = DEBROS_ANY_GROUP;

// Creates a key file, and returns its peer id. It never replaces a file. Throws Error.
inline std::string new_identity(const std::string &path)
{
    char peer_id[64];
    debros_detail detail{};
    if (int err = debros_identity_new(path.c_str(), peer_id, &detail)) {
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
        // A time that is out of range stays so, and the library refuses it.
        bool fits = ttl.count() >= 0 && ttl.count() <= UINT32_MAX;
        req.ns = ns.c_str();
        req.roles = roles.c_str();
        req.peer = peer.c_str();
        req.note = note.c_str();
        req.setting = setting.c_str();
        req.value = value;
        req.text = zone.c_str();
        req.uses = uses;
        req.ttl_s = fits ? static_cast<std::uint32_t>(ttl.count()) : UINT32_MAX;
        req.now = now;
        req.group = group;
        req.to_peer = to_peer.c_str();
        req.partitions = partitions;
        c_names.clear();
        for (const std::string &name : names) {
            c_names.push_back(name.c_str());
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

// A time from a peer can be any number. One that UnixTime cannot hold becomes 0.
inline UnixTime from_unix_seconds(std::int64_t time)
{
    return UnixTime(std::chrono::seconds(time > 0 && time < INT64_MAX / 1000 ? time : 0));
}

inline std::vector<Grant> read_grants(const debros_ns &req)
{
    std::vector<Grant> grants;
    for (std::size_t i = 0; i < req.info->n_grants; i++) {
        const debros_grant &g = req.info->grants[i];
        grants.push_back({text(g.ns), text(g.peer), text(g.roles),
                          from_unix_seconds(g.since), text(g.by), text(g.note),
                          from_unix_seconds(g.expires)});
    }
    return grants;
}

inline std::vector<Token> read_tokens(const debros_ns &req)
{
    std::vector<Token> tokens;
    for (std::size_t i = 0; i < req.info->n_tokens; i++) {
        const debros_token &t = req.info->tokens[i];
        tokens.push_back({text(t.id), text(t.ns), text(t.roles), text(t.by),
                          from_unix_seconds(t.expires), t.uses});
    }
    return tokens;
}

inline std::vector<DroppedNamespace> read_dropped(const debros_ns &req)
{
    std::vector<DroppedNamespace> all;
    for (std::size_t i = 0; i < req.info->n_dropped_namespaces; i++) {
        const debros_dropped_ns &ns = req.info->dropped_namespaces[i];
        all.push_back({text(ns.name), from_unix_seconds(ns.dropped),
                       from_unix_seconds(ns.expires)});
    }
    return all;
}

inline std::vector<NamespaceLimit> read_limits(const debros_ns_info &info)
{
    std::vector<NamespaceLimit> all;
    for (std::size_t i = 0; i < info.n_limits; i++) {
        const debros_ns_limit &l = info.limits[i];
        all.push_back({text(l.name), text(l.unit), l.value, l.ceiling, l.is_default});
    }
    return all;
}

inline NamespaceInfo read_ns_info(const debros_ns &req)
{
    const debros_ns_info &info = *req.info;
    return {info.size,
            info.tables,
            info.keys,
            info.max_size,
            std::chrono::milliseconds(info.backup_ms),
            info.read_only,
            from_unix_seconds(info.last_backup),
            from_unix_seconds(info.dropped),
            read_grants(req),
            read_limits(info),
            info.group,
            {info.partition_groups, info.partition_groups + info.n_partitions},
            info.moves_to,
            info.auto_groups,
            info.rqlite_no_foreign_keys,
            text(info.leader_zone)};
}

inline std::uint64_t read_group(const debros_ns &req)
{
    return req.info->group;
}

inline std::vector<Group> read_groups(const debros_ns &req)
{
    std::vector<Group> all;
    for (std::size_t i = 0; i < req.info->n_groups; i++) {
        const debros_group &g = req.info->groups[i];
        all.push_back(
            {g.id, text(g.state), text(g.leader), g.n_namespaces, {}, text(g.waits)});
        for (std::size_t k = 0; k < g.n_replicas; k++) {
            const debros_replica &r = g.replicas[k];
            all.back().replicas.push_back(
                {r.number, text(r.peer), text(r.state), r.role, r.should_lead});
        }
    }
    return all;
}

} // namespace detail
} // namespace debros
