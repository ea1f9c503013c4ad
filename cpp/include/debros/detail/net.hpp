// The results of calls about the network and the cluster.
#pragma once
#include "value.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace debros
{

// Unix time in milliseconds.
using UnixTime =
    std::chrono::time_point<std::chrono::system_clock, std::chrono::milliseconds>;

// The lease on the writer of a namespace: see docs/use/transactions.md.
struct Lease {
    std::string ns;
    std::string holder; // peer id; "": it is kept for the holder of the last leader
    std::chrono::milliseconds held;
    std::uint32_t n_waiting; // requests in its queue
};

// A replica of a node in a Raft group above 0.
struct ReplicaStatus {
    std::uint64_t group;
    debros_role role;
    std::string leader; // peer id; "": unknown
    std::uint64_t term;
    std::uint64_t commit_index;
    std::uint64_t applied_index;
    std::uint64_t database_size; // bytes
};

struct Status {
    std::string node_id;
    std::string cluster_id;
    std::string leader; // peer id; "": unknown
    debros_role role;
    std::uint64_t term;
    std::uint64_t commit_index;
    std::uint64_t applied_index;
    std::uint32_t peer_count;
    std::uint64_t database_size; // bytes
    std::chrono::milliseconds uptime;
    std::uint32_t members; // number of nodes in the cluster
    std::uint32_t voters; // in the Raft group
    std::uint32_t standbys;
    debros_health_state health;
    std::uint64_t receiving_bytes; // of a snapshot that this node is receiving
    std::uint64_t receiving_total; // 0: none
    std::uint64_t sending_bytes; // of a snapshot that this node is sending
    std::uint64_t sending_total;
    std::uint32_t known_peers; // including those without a connection
    // number of peers in each bucket of the routing table
    std::vector<std::uint32_t> buckets;
    std::uint32_t values; // values that the node stores for the network
    std::uint32_t providers;
    std::uint32_t hubs = 0; // of pub/sub
    std::string hub{};      // of this node, or its own id; "": none
    std::string sqlite_version{}; // such as "3.40.1"; "": a member before 0.8
    std::vector<Lease> leases{};  // only the leader has them
    std::uint64_t leases_lost_idle = 0;
    std::uint64_t leases_lost_disconnected = 0;
    std::uint32_t groups = 0; // of the cluster, above 0
    std::vector<ReplicaStatus> replicas{};
};

// One measurement; debros_health_get() describes the names.
struct Check {
    std::string name;
    debros_health_state state;
    std::uint64_t value;
    std::uint64_t limit;
    bool is_floor; // the limit is a minimum, not a maximum
    std::string unit;
    std::string reason; // "" when healthy
};

struct Health {
    debros_health_state state; // the worst state of all checks
    std::string node_id;
    std::vector<Check> checks;
};

struct Peer {
    std::string id;
    std::vector<std::string> addrs;
    std::string agent;
    std::vector<std::string> protocols;
    std::string observed; // the address of this node as the peer sees it
    std::chrono::microseconds rtt{0};
    bool connected = false;
    bool inbound = false;
    bool member = false;
    bool client = false; // a client that the cluster lists
    UnixTime since{}; // start of the connection; 0: not connected
    std::vector<std::string> services; // "database", "dht"
    std::string route{}; // "tcp", "quic", or "relay " and a peer id; "": unknown
};

namespace detail
{

struct NoInputs {
    void fill(debros_req &)
    {
    }
};

struct NetInputs {
    std::string target;
    std::uint32_t ttl_s;
    std::string service{};

    void fill(debros_net &req)
    {
        req.target = target.empty() ? nullptr : target.c_str();
        req.ttl_s = ttl_s;
        req.service = service.empty() ? nullptr : service.c_str();
    }
};

// A peer may sign any number, so the result is limited to the range of the clock.
inline UnixTime unix_time(std::uint64_t ms)
{
    constexpr std::uint64_t last = INT64_MAX;
    return UnixTime(
        std::chrono::milliseconds(static_cast<std::int64_t>(ms < last ? ms : last)));
}

inline std::vector<std::string> strings(const char *const *items, std::size_t n)
{
    return std::vector<std::string>(items, items + n);
}

inline Peer from_c(const debros_peer &peer)
{
    Peer out;
    out.id = text(peer.id);
    out.addrs = strings(peer.addrs, peer.n_addrs);
    out.agent = text(peer.agent);
    out.protocols = strings(peer.protocols, peer.n_protocols);
    out.observed = text(peer.observed);
    out.rtt = std::chrono::microseconds(peer.rtt_us);
    out.connected = peer.connected;
    out.inbound = peer.inbound;
    out.member = peer.member;
    out.client = peer.client;
    out.since = UnixTime(std::chrono::milliseconds(peer.since));
    out.services = strings(peer.services, peer.n_services);
    out.route = text(debros_peer_route(&peer));
    return out;
}

inline std::string version_text(std::uint32_t number)
{
    return number == 0 ? ""
                       : std::to_string(number / 1000000) + "." +
                             std::to_string(number / 1000 % 1000) + "." +
                             std::to_string(number % 1000);
}

inline Status read_status(const debros_net &req)
{
    const debros_status &s = *req.status;
    std::vector<Lease> leases;
    for (std::size_t i = 0; i < s.n_leases; i++) {
        const debros_lease &l = s.leases[i];
        leases.push_back({text(l.ns), text(l.holder),
                          std::chrono::milliseconds(l.held_ms), l.n_waiting});
    }
    std::vector<ReplicaStatus> replicas;
    for (std::size_t i = 0; i < s.n_replicas; i++) {
        const debros_replica_status &r = s.replicas[i];
        replicas.push_back({r.group, r.role, text(r.leader), r.term, r.commit_index,
                            r.applied_index, r.database_size});
    }
    return Status{text(s.node_id),
                  text(s.cluster_id),
                  text(s.leader),
                  s.role,
                  s.term,
                  s.commit_index,
                  s.applied_index,
                  s.peer_count,
                  s.database_size,
                  std::chrono::milliseconds(s.uptime_ms),
                  s.members,
                  s.voters,
                  s.standbys,
                  s.health,
                  s.receiving_bytes,
                  s.receiving_total,
                  s.sending_bytes,
                  s.sending_total,
                  s.known_peers,
                  std::vector<std::uint32_t>(s.buckets, s.buckets + s.n_buckets),
                  s.values,
                  s.providers,
                  s.hubs,
                  text(s.hub),
                  version_text(s.sqlite_version),
                  std::move(leases),
                  s.leases_lost_idle,
                  s.leases_lost_disconnected,
                  s.groups,
                  std::move(replicas)};
}

inline Check from_c(const debros_check &c)
{
    return {text(c.name), c.state,      c.value,       c.limit,
            c.is_floor,   text(c.unit), text(c.reason)};
}

inline Health read_health(const debros_net &req)
{
    const debros_health &h = *req.health;
    return {h.state, text(h.node_id), list<Check>(h.checks, h.n_checks, from_c)};
}

template <typename Req> std::vector<Peer> read_peers(const Req &req)
{
    return list<Peer>(req.peers, req.n_peers, from_c);
}

inline Peer read_peer(const debros_net &req)
{
    return req.n_peers ? from_c(req.peers[0]) : Peer{};
}

inline std::vector<std::string> read_names(const debros_net &req)
{
    return strings(req.names, req.n_names);
}

inline std::string read_text(const debros_net &req)
{
    return text(req.text);
}

inline std::chrono::microseconds read_rtt(const debros_net &req)
{
    return std::chrono::microseconds(req.rtt_us);
}

inline Done read_done(const debros_net &)
{
    return Done{};
}

} // namespace detail
} // namespace debros
