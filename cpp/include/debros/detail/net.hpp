// The inputs and results of calls about the network and the cluster.
#pragma once
#include "records.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace debros::detail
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
        req.target = target.empty() ? nullptr : c_text(target);
        req.ttl_s = ttl_s;
        req.service = service.empty() ? nullptr : c_text(service);
    }
};

inline Status read_status(const debros_net &req)
{
    return from_c(*req.status);
}

inline Health read_health(const debros_net &req)
{
    return from_c(*req.health);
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

} // namespace debros::detail
