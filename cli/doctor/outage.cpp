#include "doctor/outage.hpp"

#include "doctor/facts.hpp"
#include "errors.hpp"
#include "session.hpp"

#include <thread>

namespace cli::doctor
{
namespace
{

constexpr std::chrono::seconds leader_patience{1};
constexpr std::chrono::seconds list_patience{3}; // members get half of it
constexpr std::chrono::milliseconds busy_pause{250};
constexpr int busy_attempts = 20;

debros::Value age_value(const debros::Survey &survey)
{
    return debros::Value(static_cast<double>(survey.age.count()) / 1000.0);
}

debros::Value unless_zero(std::uint64_t n)
{
    return n != 0 ? integer(n) : debros::Value();
}

debros::Value role_value(debros_role role)
{
    return role != DEBROS_ROLE_NONE ? debros::Value(debros_role_name(role))
                                    : debros::Value();
}

debros_role role_in(const debros::SurveyGroup &group, const std::string &member)
{
    for (const debros::SurveyReplica &replica : group.replicas) {
        if (replica.member == member && replica.role != DEBROS_ROLE_NONE) {
            return replica.role;
        }
    }
    return best_replica(group) != nullptr ? DEBROS_ROLE_LEARNER : DEBROS_ROLE_NONE;
}

// A leader still answers for a moment after it has lost its majority.
bool reaches_majority(const std::vector<debros::Member> &members)
{
    int balance = 0;
    for (const debros::Member &member : members) {
        if (member.role == DEBROS_ROLE_LEADER || member.role == DEBROS_ROLE_FOLLOWER) {
            balance += member.connected ? 1 : -1;
        }
    }
    return balance > 0;
}

[[noreturn]] void end_with(const debros::Survey &survey, const std::string &list)
{
    write_stdout(list);
    throw Failure(exit_unavailable,
                  "there is no known leader with a majority. This list is what " +
                      names_of(survey).word_for(survey.member) + " knew " +
                      age_text(survey) +
                      ", and `connected` says who answers it now. Run `debros cluster "
                      "doctor`");
}

} // namespace

debros::Result<debros::Survey> take_survey(debros::Node &client,
                                           std::chrono::milliseconds timeout)
{
    for (int attempt = 1;; attempt++) {
        auto survey = client.survey().timeout(timeout).wait();
        if (survey || survey.error().err() != DEBROS_EBUSY || attempt == busy_attempts) {
            return survey;
        }
        std::this_thread::sleep_for(busy_pause);
    }
}

Sheet last_known_members(const debros::Survey &survey)
{
    Sheet sheet{{"id", "role", "connected", "addrs", "age_s", "zone", "name"}, {}};
    for (const debros::SurveyMember &m : survey.members) {
        sheet.cells.insert(sheet.cells.end(),
                           {debros::Value(m.id),
                            role_value(role_in(survey.groups.at(0), m.id)), is_up(m),
                            m.addrs, age_value(survey), debros::Value(m.zone),
                            debros::Value(m.name)});
    }
    return sheet;
}

Sheet last_known_groups(const debros::Survey &survey)
{
    Sheet sheet{{"group", "state", "namespaces", "member", "role", "replica", "connected",
                 "term", "index", "age_s", "name"},
                {}};
    const std::vector<debros::SurveyReplica> nobody(1);
    for (const debros::SurveyGroup &group : survey.groups) {
        for (const auto &r : group.replicas.empty() ? nobody : group.replicas) {
            debros::SurveyMember member = member_of(survey, r.member);
            sheet.cells.insert(sheet.cells.end(),
                               {integer(group.id), debros::Value(group.state),
                                integer(group.namespaces), debros::Value(r.member),
                                role_value(r.role), unless_zero(r.number), is_up(member),
                                unless_zero(r.term), unless_zero(r.index),
                                age_value(survey), debros::Value(member.name)});
        }
    }
    return sheet;
}

void print_list(debros::Node &client, const Options &options,
                std::chrono::milliseconds patience,
                const std::function<Sheet(std::vector<debros::Member>)> &current,
                Sheet (*last_known)(const debros::Survey &))
{
    Format format = parse_format(options.format);
    auto members = client.members().timeout(leader_patience).wait();
    if (patience != endless && (!members || !reaches_majority(*members))) {
        auto survey = take_survey(client, list_patience);
        if (survey && survey->age >= patience && !has_majority(survey->groups.at(0))) {
            end_with(*survey, render(format, last_known(*survey)));
        }
    }
    try {
        write_stdout(
            render(format, current(members ? *members : std::vector<debros::Member>())));
    } catch (const debros::Error &error) {
        if (exit_code(error.err()) == exit_unavailable) {
            Session asked(options); // `client` may have moved to another member
            if (auto survey = take_survey(asked.node(), list_patience)) {
                end_with(*survey, render(format, last_known(*survey)));
            }
        }
        throw;
    }
}

} // namespace cli::doctor
