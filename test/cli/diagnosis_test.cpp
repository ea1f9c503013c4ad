#include "doctor/diagnosis.hpp"

#include "cmocka.hpp"

namespace
{

using cli::doctor::diagnose;

// Each letter is a member. The replicas that run come first, as in a real survey.
debros::Survey survey_without(const std::string &silent,
                              const std::vector<std::string> &groups)
{
    debros::Survey survey;
    survey.member = "a";
    for (std::string id : {"a", "b", "c", "d", "e"}) {
        bool is_up = silent.find(id) == std::string::npos;
        survey.members.push_back(
            {id, "db-" + id, "", is_up ? "answers" : "silent", {}, "/" + id, true});
    }
    for (const std::string &voters : groups) {
        debros::SurveyGroup group{survey.groups.size(), "open", "", 7,
                                  "shop mail",          3,      0,  {}};
        for (char id : voters) {
            debros::SurveyReplica replica{
                {id}, 4, "wanted", "unknown", DEBROS_ROLE_FOLLOWER};
            if (silent.find(id) == std::string::npos) {
                replica.state = "running";
                replica.index = 9;
                group.replicas.insert(group.replicas.begin() + group.voters_up++,
                                      replica);
            } else {
                group.replicas.push_back(replica);
            }
        }
        group.leader = group.voters_up > 1 ? group.replicas[0].member : "";
        survey.groups.push_back(group);
    }
    return survey;
}

// A "!" marks a step that can lose data.
void assert_steps(const std::vector<cli::doctor::Step> &steps, const char *expected)
{
    std::string text;
    for (const auto &step : steps) {
        text += (text.empty() ? "" : " ") + step.member + ":" + step.action +
                (step.can_lose.empty() ? "" : "!");
    }
    assert_string_equal(text.c_str(), expected);
}

void a_cluster_with_its_majorities_is_not_recovered(void ** /*state*/)
{
    assert_true(diagnose(survey_without("", {"abc", "cde"})).findings.empty());
    auto survey = survey_without("c", {"abc", "cde"});
    survey.members[2].zone = "west";
    auto found = diagnose(survey);
    assert_false(found.is_down);
    assert_string_equal(found.findings[0].text.c_str(),
                        "db-c in zone west does not answer");
    assert_steps(found.first, "c:start");
    assert_steps(found.if_lost, "a:remove");
    survey.groups[1].leader = "";
    found = diagnose(survey);
    assert_true(found.is_down && found.is_unsettled);
    assert_steps(found.if_lost, "a:remove");
}

void one_restart_recovers_all_groups_of_a_member(void ** /*state*/)
{
    auto survey = survey_without("de", {"abc", "cde", "dec"});
    survey.members[2].data_dir = "/it's $x";
    survey.members[3].name = "db-e";
    auto found = diagnose(survey);
    assert_steps(found.if_lost, "c:recover! a:wait a:remove a:remove");
    assert_string_equal(found.if_lost[0].command.c_str(),
                        "systemctl stop debros && "
                        "debros cluster recover --group 1 --data-dir '/it'\\''s $x' && "
                        "debros cluster recover --group 2 --data-dir '/it'\\''s $x' && "
                        "systemctl start debros");
    assert_string_equal(found.if_lost[2].command.c_str(),
                        "debros cluster remove d --node /a");
    survey.members[2].is_listed = false;
    found = diagnose(survey);
    assert_string_equal(found.findings[0].code.c_str(), "leaving");
    assert_steps(found.if_lost, "a:cancel c:recover! a:wait a:remove a:remove");
}

void group_0_comes_before_the_other_groups(void ** /*state*/)
{
    auto found = diagnose(survey_without("de", {"bde", "cde", "abd"}));
    assert_steps(found.first, "d:start e:start");
    assert_steps(found.if_lost,
                 "a:stop c:stop b:recover! b:invite a:join b:invite c:join! b:wait");
    assert_steps(diagnose(survey_without("cde", {"cde", "acd"})).if_lost, "");
}

void a_group_begins_empty_only_without_any_folder(void ** /*state*/)
{
    auto survey = survey_without("cde", {"abc", "cde"});
    auto has = [&](const char *words) {
        return diagnose(survey).if_lost.at(0).command.find(words) != std::string::npos;
    };
    assert_true(has("--empty"));
    survey.groups[1].replicas.push_back({"b", 2, "", "stopped"});
    assert_true(has("--group 1 --replica 2 --data-dir /b"));
    survey.groups[1].replicas.push_back({"a", 3, "", "stopped"});
    assert_true(has("--dry-run"));
    survey = survey_without("bcde", {"abc", "cde"});
    assert_false(has("--empty"));
}

void in_doubt_nothing_is_given_up(void ** /*state*/)
{
    for (const char *state : {"old", "foreign"}) {
        auto survey = survey_without("de", {"abc", "cde"});
        survey.members[3].state = state;
        assert_steps(diagnose(survey).if_lost, "");
    }
    auto survey = survey_without("de", {"abc", "cde"});
    survey.groups[1].leader = "d";
    assert_steps(diagnose(survey).if_lost, "");
    survey.groups[1].leader = "";
    survey.members.pop_back();
    assert_steps(diagnose(survey).if_lost, "");
}

void after_a_recovery_the_others_join_first(void ** /*state*/)
{
    auto survey = survey_without("de", {"abc", "cde"});
    survey.groups[1].state = "away";
    survey.members[3].is_listed = survey.members[4].is_listed = false;
    assert_steps(diagnose(survey).first, "a:invite d:join a:invite e:join");
    assert_steps(diagnose(survey).if_lost, "c:recover! a:wait");
}

void a_member_that_was_down_learns_whom_to_trust(void ** /*state*/)
{
    auto survey = survey_without("c", {"abc"});
    survey.members[0].addrs = {"/dns/a/tcp/1/p2p/a"};
    survey.members[2].state = "foreign";
    assert_steps(diagnose(survey).first, "c:trust");
    assert_string_equal(diagnose(survey).first[0].command.c_str(),
                        "printf '%s\\n' /dns/a/tcp/1/p2p/a | "
                        "install -m 644 /dev/stdin /c/trust.info && "
                        "systemctl stop debros && systemctl start debros");
    survey.members[0].is_listed = false;
    assert_steps(diagnose(survey).first, "");
}

void a_folder_that_has_stopped_later_is_compared(void ** /*state*/)
{
    auto survey = survey_without("de", {"abc", "cde"});
    survey.groups[1].replicas.push_back({"b", 2, "", "stopped"});
    assert_steps(diagnose(survey).if_lost, "c:recover! a:wait a:remove a:remove");
    assert_string_equal(diagnose(survey).findings.back().code.c_str(), "no_majority");
    survey.groups[1].replicas.back().number = 5;
    assert_string_equal(diagnose(survey).findings.back().code.c_str(), "not_compared");
    assert_steps(diagnose(survey).if_lost,
                 "c:compare b:compare a:wait a:remove a:remove");
}

void a_blocked_group_is_down_and_needs_all_its_members(void ** /*state*/)
{
    auto survey = survey_without("c", {"abc", "cde"});
    survey.groups[1].is_blocked = true;
    auto found = diagnose(survey);
    assert_true(found.is_down);
    assert_string_equal(found.findings.back().code.c_str(), "blocked");
    assert_steps(found.first, "c:start");
    assert_steps(found.if_lost, "");
    survey = survey_without("de", {"abc", "cde"});
    survey.groups[0].is_blocked = true;
    assert_string_equal(diagnose(survey).if_lost.at(0).action.c_str(), "recover");
}

} // namespace

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(a_cluster_with_its_majorities_is_not_recovered),
        cmocka_unit_test(one_restart_recovers_all_groups_of_a_member),
        cmocka_unit_test(group_0_comes_before_the_other_groups),
        cmocka_unit_test(a_group_begins_empty_only_without_any_folder),
        cmocka_unit_test(in_doubt_nothing_is_given_up),
        cmocka_unit_test(a_member_that_was_down_learns_whom_to_trust),
        cmocka_unit_test(a_folder_that_has_stopped_later_is_compared),
        cmocka_unit_test(after_a_recovery_the_others_join_first),
        cmocka_unit_test(a_blocked_group_is_down_and_needs_all_its_members),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
