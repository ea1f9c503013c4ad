// The members of the cluster, as the leader sees them.
#pragma once
#include "net.hpp"

namespace debros
{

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
        req.target = target.empty() ? nullptr : c_text(target);
    }
};

inline std::vector<Member> read_members(const debros_cluster &req)
{
    return list<Member>(req.members, req.n_members, from_c);
}

inline std::vector<Obstacle> read_obstacles(const debros_cluster &req)
{
    return list<Obstacle>(req.obstacles, req.n_obstacles, from_c);
}

inline Survey read_survey(const debros_cluster &req)
{
    return from_c(*req.survey);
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
        req.ns = c_text(ns);
        req.run = run;
    }
};

inline Verification read_verification(const debros_verify &req)
{
    return {req.run, list<VerifiedReplica>(req.replicas, req.n_replicas, from_c)};
}

} // namespace detail
} // namespace debros
