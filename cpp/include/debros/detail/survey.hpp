// What one member knows of the cluster, and who answers it: see debros_survey.
#pragma once
#include "net.hpp"

namespace debros
{

struct SurveyMember {
    std::string id;
    std::string name;
    std::string zone;
    std::string state;
    std::vector<std::string> addrs;
    std::string data_dir;
    bool is_listed = true;
};

struct SurveyReplica {
    std::string member;
    std::uint64_t number = 0;
    std::string seat;
    std::string state;
    debros_role role = DEBROS_ROLE_NONE;
    std::uint64_t term = 0;
    std::uint64_t index = 0;
    bool is_damaged = false;
};

struct SurveyGroup {
    std::uint64_t id = 0;
    std::string state;
    std::string leader;
    std::uint64_t namespaces = 0;
    std::string names;
    std::uint32_t voters = 0;
    std::uint32_t voters_up = 0;
    std::vector<SurveyReplica> replicas; // the best one first
};

struct Survey {
    std::string member;
    std::string cluster_id;
    std::chrono::milliseconds age{0};
    bool is_older = false;
    std::vector<SurveyMember> members;
    std::vector<SurveyGroup> groups; // group 0 first
};

namespace detail
{

inline SurveyMember from_c(const debros_survey_member &m)
{
    return {m.id,       m.name,     m.zone, m.state, strings(m.addrs, m.n_addrs),
            m.data_dir, m.is_listed};
}

inline SurveyReplica from_c(const debros_survey_replica &r)
{
    return {r.member, r.number, r.seat, r.state, r.role, r.term, r.index, r.is_damaged};
}

inline SurveyGroup from_c(const debros_survey_group &g)
{
    return {g.id,        g.state,
            g.leader,    g.n_namespaces,
            g.names,     g.voters,
            g.voters_up, list<SurveyReplica>(g.replicas, g.n_replicas, from_c)};
}

inline Survey read_survey(const debros_cluster &req)
{
    const debros_survey &s = *req.survey;
    return {s.member,
            s.cluster_id,
            std::chrono::milliseconds(s.age_ms),
            s.is_older,
            list<SurveyMember>(s.members, s.n_members, from_c),
            list<SurveyGroup>(s.groups, s.n_groups, from_c)};
}

} // namespace detail
} // namespace debros
