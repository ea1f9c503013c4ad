// The members of the cluster, as the leader sees them.
#pragma once
#include "net.hpp"

#include <optional>

namespace debros
{

struct Member {
    std::string id;
    std::vector<std::string> addrs;
    debros_role role = DEBROS_ROLE_NONE;
    bool connected = false; // to the leader
    std::uint64_t lag = 0; // log entries that it has not received yet
    std::optional<std::chrono::milliseconds>
        silent; // time since the leader last heard it; none: never
    std::string http_url{};           // "": it has none
    std::chrono::microseconds rtt{0}; // of the leader's last ping; 0: unknown
    std::string route{};              // from the leader to it: see Peer
    bool needs_relay = false;         // for some other member
    std::uint32_t replicas = 0;       // that it has of the groups above 0,
    std::uint32_t leads = 0;          // and how many of these it leads
    std::string name{};               // "": it has told none
    std::string zone{};
};

// See debros_obstacle.
struct Obstacle {
    std::uint64_t group = 0;
    std::string detail;
    bool is_removal = false;
    bool is_stuck = false;
};

// See debros_verify_replica.
struct VerifiedReplica {
    std::string member;
    std::uint32_t group = 0;
    debros_verify_state state = DEBROS_VERIFY_CHECKING;
    std::uint64_t pages = 0;
    std::uint64_t total = 0;
    std::uint64_t damaged = 0;
    std::uint64_t repaired = 0;
    std::string detail;
};

struct Verification {
    std::uint64_t run = 0;
    std::vector<VerifiedReplica> replicas;
};

namespace detail
{

struct ClusterInputs {
    std::string target;

    void fill(debros_cluster &req)
    {
        req.target = target.empty() ? nullptr : target.c_str();
    }
};

inline Member from_c(const debros_member &m)
{
    Member out{text(m.id), strings(m.addrs, m.n_addrs), m.role, m.connected, m.lag, {}};
    if (m.silent_ms != DEBROS_NEVER_HEARD) {
        out.silent = std::chrono::milliseconds(m.silent_ms);
    }
    out.http_url = text(m.http_url); // NULL from a library before 0.8
    out.rtt = std::chrono::microseconds(m.rtt_us);
    out.route = text(m.route);
    out.needs_relay = m.needs_relay;
    out.replicas = m.replicas;
    out.leads = m.leads;
    out.name = debros_member_name(&m);
    out.zone = debros_member_zone(&m);
    return out;
}

inline std::vector<Member> read_members(const debros_cluster &req)
{
    return list<Member>(req.members, req.n_members, from_c);
}

inline Obstacle from_c(const debros_obstacle &o)
{
    return {o.group, text(o.detail), o.is_removal, o.is_stuck};
}

inline std::vector<Obstacle> read_obstacles(const debros_cluster &req)
{
    return list<Obstacle>(req.obstacles, req.n_obstacles, from_c);
}

inline Done read_nothing(const debros_cluster &)
{
    return Done{};
}

struct VerifyInputs {
    std::string ns;
    std::uint64_t run;

    void fill(debros_verify &req)
    {
        req.ns = ns.c_str();
        req.run = run;
    }
};

inline VerifiedReplica from_c(const debros_verify_replica &r)
{
    return {text(r.member), r.group,   r.state,    r.pages,
            r.total,        r.damaged, r.repaired, text(r.detail)};
}

inline Verification read_verification(const debros_verify &req)
{
    return {req.run, list<VerifiedReplica>(req.replicas, req.n_replicas, from_c)};
}

} // namespace detail
} // namespace debros
