#include "doctor/facts.hpp"

#include <algorithm>

namespace cli::doctor
{

bool has_majority(const debros::SurveyGroup &group)
{
    return group.voters_up > group.voters / 2;
}

const debros::SurveyReplica *best_replica(const debros::SurveyGroup &group)
{
    bool has_data = !group.replicas.empty() && group.replicas.front().index > 0;
    return has_data ? &group.replicas.front() : nullptr;
}

Condition condition_of(const debros::SurveyGroup &group)
{
    bool is_starting = std::any_of(group.replicas.begin(), group.replicas.end(),
                                   [](const auto &r) { return r.state == "starting"; });
    bool is_told = best_replica(group) != nullptr;
    if (group.state == "new" || (group.state == "unlisted" && !is_told)) {
        return Condition::unused;
    }
    if (group.leader.empty() && (is_starting || has_majority(group))) {
        // Members of an old version do not tell who leads.
        bool is_old = std::all_of(group.replicas.begin(), group.replicas.end(),
                                  [](const auto &r) { return r.state == "unknown"; });
        return is_old ? Condition::works : Condition::electing;
    }
    if (!has_majority(group)) {
        return group.leader.empty() ? Condition::lost : Condition::cut_off;
    }
    if (group.is_blocked) {
        return Condition::blocked;
    }
    return group.state == "open" ? Condition::works : Condition::away;
}

// As in the guard of the library: the best log may end before this folder has stopped.
bool may_be_best(const debros::SurveyGroup &group, const debros::SurveyReplica &folder)
{
    auto is_later = [&](const auto &replica) {
        return replica.role != DEBROS_ROLE_NONE && replica.number > folder.number;
    };
    return folder.state == "stopped" &&
           (best_replica(group) == nullptr || folder.role != DEBROS_ROLE_NONE ||
            std::none_of(group.replicas.begin(), group.replicas.end(), is_later));
}

bool is_up(const debros::SurveyMember &member)
{
    return member.state == "answers" || member.state == "old";
}

debros::SurveyMember member_of(const debros::Survey &survey, const std::string &id)
{
    auto found = std::find_if(survey.members.begin(), survey.members.end(),
                              [&](const auto &member) { return member.id == id; });
    return found != survey.members.end() ? *found : debros::SurveyMember{id, "", "",   "",
                                                                         {}, "", false};
}

MemberNames names_of(const debros::Survey &survey)
{
    std::vector<debros::Member> members;
    for (const debros::SurveyMember &member : survey.members) {
        members.emplace_back().id = member.id;
        members.back().name = member.name;
    }
    return MemberNames(members);
}

std::string age_text(const debros::Survey &survey)
{
    auto s = std::chrono::duration_cast<std::chrono::seconds>(survey.age).count();
    std::string time = s < 120    ? std::to_string(s) + " s"
                       : s < 7200 ? std::to_string(s / 60) + " min"
                                  : std::to_string(s / 3600) + " h";
    return (survey.is_older ? "more than " : "") + time + " ago";
}

} // namespace cli::doctor
