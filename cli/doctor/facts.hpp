// What a survey says about one member or one group.
#pragma once
#include "member_names.hpp"

#include <debros/debros.hpp>

#include <string>

namespace cli::doctor
{

enum class Condition {
    works,
    unused,   // it takes no requests yet, or none any more
    electing, // a majority answers, and has no leader
    away,     // it has a leader, which has not reported to a recovered group 0 yet
    blocked,  // it has a leader and a majority, but takes no writes
    cut_off,  // it has a leader, but the asked member reaches no majority
    lost
};

bool has_majority(const debros::SurveyGroup &group);
Condition condition_of(const debros::SurveyGroup &group);
// The running replica with the best log. NULL: none has data.
const debros::SurveyReplica *best_replica(const debros::SurveyGroup &group);
// Whether this is a stopped folder that can have a better log.
bool may_be_best(const debros::SurveyGroup &group, const debros::SurveyReplica &folder);

// It runs in this cluster.
bool is_up(const debros::SurveyMember &member);
// One that the survey does not know has only its id, and the state "".
debros::SurveyMember member_of(const debros::Survey &survey, const std::string &id);
MemberNames names_of(const debros::Survey &survey);
// "12 s ago"
std::string age_text(const debros::Survey &survey);

} // namespace cli::doctor
