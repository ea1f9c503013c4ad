#include "doctor/diagnosis.hpp"

#include "doctor/facts.hpp"
#include "doctor/steps.hpp"

namespace cli::doctor
{
namespace
{

std::string title_of(const debros::SurveyGroup &group)
{
    std::string names;
    std::uint64_t n = group.names.empty() ? 0 : 1;
    for (char c : group.names) {
        names += c == ' ' ? ", " : std::string(1, c);
        n += c == ' ' ? 1 : 0;
    }
    if (group.namespaces > n) {
        names += " and " + std::to_string(group.namespaces - n) + " more";
    }
    return "group " + std::to_string(group.id) + (n > 0 ? " (" + names + ")" : "");
}

std::string votes_of(const debros::SurveyGroup &group)
{
    return group.voters == 0 ? "no voter answers"
                             : std::to_string(group.voters_up) + " of " +
                                   std::to_string(group.voters) + " voters answer";
}

class Examination
{
  public:
    explicit Examination(const debros::Survey &survey)
        : survey_(survey), names_(names_of(survey))
    {
    }

    Diagnosis run()
    {
        for (const debros::SurveyMember &member : survey_.members) {
            look_at(member);
        }
        for (const debros::SurveyGroup &group : survey_.groups) {
            look_at(group);
        }
        out_.first = steps_to_return(survey_);
        if (!is_unclear_) {
            out_.if_lost = steps_to_go_on(survey_);
        }
        return out_;
    }

  private:
    void look_at(const debros::SurveyMember &member)
    {
        auto add = [&](const char *code, const char *text) {
            std::string zone = member.zone.empty() ? "" : " in zone " + member.zone;
            out_.findings.push_back(
                {code, {}, member.id, names_.word_for(member.id) + zone + text});
        };
        if (member.state == "foreign") {
            // A second recovery would make a third cluster.
            is_unclear_ = true;
            add("foreign", member.is_listed
                               ? " runs, but does not know the asked member. If "
                                 "it was recovered, run this command there. If it runs "
                                 "from an old image, stop it: it counts as lost"
                               : " runs, and has not joined the recovered cluster");
        } else if (!is_up(member) && !member.is_listed) {
            add("gone", " is no member any more, and its replicas are not replaced yet: "
                        "`debros group list` shows what they wait for. After a recovery, "
                        "`debros ns set '*' replace_after=TIME` sets how long");
        } else if (!member.is_listed) {
            add("leaving",
                " runs, but is not listed as a member: if it is being removed, "
                "let it run until `debros cluster can-stop` agrees");
        } else if (!is_up(member)) {
            add("silent", member.state == "stalled" ? " is connected, but does not answer"
                                                    : " does not answer");
        }
    }

    void tell(const char *code, const debros::SurveyGroup &group, const std::string &text,
              const std::string &member = "")
    {
        out_.findings.push_back({code, group.id, member, title_of(group) + " " + text});
    }

    void look_at(const debros::SurveyGroup &group)
    {
        Condition condition = condition_of(group);
        bool is_down = condition > Condition::unused;
        out_.is_down |= is_down;
        out_.is_unsettled |= is_down && condition != Condition::lost;
        if (condition == Condition::lost) {
            look_at_lost(group);
        } else if (condition == Condition::cut_off) {
            is_unclear_ = true;
            tell("cut_off", group,
                 "has a leader, but only " + votes_of(group) +
                     " here: check the network, and ask another member");
        } else if (condition == Condition::electing) {
            is_unclear_ |= group.id == 0;
            tell("no_leader", group,
                 "has no leader yet, and " + votes_of(group) +
                     ": if this stays so, run `debros health` on its members");
        } else if (condition == Condition::blocked) {
            is_unclear_ |= group.voters_up < group.voters;
            tell("blocked", group,
                 "has a leader, but takes no writes, and " + votes_of(group) +
                     ": run `debros health` on its voters before you stop one");
        } else if (condition == Condition::away) {
            tell("away", group,
                 "has a leader, but has not reported to group 0 yet. If this stays so, "
                 "and only removed members have it, cancel a removal. If it had never "
                 "opened, end it with `debros group recover " +
                     std::to_string(group.id) +
                     " --empty` on a stopped member that was not removed");
        } else if (condition == Condition::works && group.voters_up < group.voters) {
            tell("lacks_voter", group, "works, but only " + votes_of(group));
        }
        for (const debros::SurveyReplica &replica : group.replicas) {
            if (replica.is_full) {
                tell("disk_full", group,
                     "has a full disk on " + names_.word_for(replica.member) +
                         ", so its writes can wait or fail: free some space there",
                     replica.member);
            }
            if (replica.is_damaged) {
                tell("damaged", group,
                     "has a damaged replica on " + names_.word_for(replica.member) +
                         ", or its log differs from the leader's: read `debros health` "
                         "there before you replace a member",
                     replica.member);
            }
        }
    }

    void look_at_lost(const debros::SurveyGroup &group)
    {
        const debros::SurveyReplica *best = best_replica(group);
        std::string text = "has no majority: " + votes_of(group) + ". ";
        if (best != nullptr) {
            tell("no_majority", group,
                 text + "Its best running replica is on " +
                     names_.word_for(best->member) + ", with term " +
                     std::to_string(best->term) + " and index " +
                     std::to_string(best->index),
                 best->member);
        } else {
            tell("no_replica", group,
                 text + "No replica with data runs" +
                     (group.id == 0
                          ? ". If all are lost, restore backups into a cluster "
                            "from `debros init --for-restore`"
                          : ". If a disk with groups/ was not mounted, mount it, "
                            "restart its member, and ask again"));
        }
        for (const debros::SurveyReplica &replica : group.replicas) {
            std::string state = member_of(survey_, replica.member).state;
            if (best != nullptr && may_be_best(group, replica)) {
                tell("not_compared", group,
                     "may have a better replica in a stopped folder on " +
                         names_.word_for(replica.member),
                     replica.member);
            }
            if (state == "old" || state.empty()) {
                is_unclear_ = true;
                tell("not_compared", group,
                     "may have a better replica on " + names_.word_for(replica.member) +
                         (state.empty() ? ", which the asked member does not know: ask "
                                          "the one with the best replica"
                                        : ", which is too old to tell: update it"),
                     replica.member);
            }
        }
    }

    const debros::Survey &survey_;
    MemberNames names_;
    Diagnosis out_;
    bool is_unclear_ = false; // so it advises nothing that cannot be undone
};

} // namespace

Diagnosis diagnose(const debros::Survey &survey)
{
    return Examination(survey).run();
}

} // namespace cli::doctor
