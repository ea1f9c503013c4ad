#include "doctor/steps.hpp"

#include "doctor/facts.hpp"
#include "shell_word.hpp"

#include <algorithm>
#include <map>

namespace cli::doctor
{
namespace
{

// As conf/debros.service has them.
constexpr const char *stop_node = "systemctl stop debros";
constexpr const char *start_node = "systemctl start debros";
constexpr const char *usual_folder = "/var/lib/debros";
constexpr const char *usual_config = "/etc/debros/node.yaml";

std::string folder_of(const debros::SurveyMember &member)
{
    return member.data_dir.empty() ? usual_folder : shell_word(member.data_dir);
}

std::string folder_flags(const debros::SurveyMember &member)
{
    return " --data-dir " + folder_of(member) +
           (member.data_dir.empty() ? std::string(" --config ") + usual_config : "");
}

void append(std::string &to, const char *separator, const std::string &more)
{
    to += (to.empty() || more.empty() ? "" : separator) + more;
}

void append(Step &to, const Step &more)
{
    append(to.command, " && ", more.command);
    append(to.note, "; ", more.note);
    append(to.can_lose, "; ", more.can_lose);
}

bool has_replica(const debros::SurveyGroup &group, const std::string &member)
{
    return std::any_of(group.replicas.begin(), group.replicas.end(),
                       [&](const auto &replica) { return replica.member == member; });
}

class Plan
{
  public:
    explicit Plan(const debros::Survey &survey)
        : survey_(survey), names_(names_of(survey)),
          home_(member_of(survey, survey.member))
    {
    }

    std::vector<Step> to_return()
    {
        for (const debros::SurveyMember &member : survey_.members) {
            bool is_awaited = false;
            bool is_needed = member.is_listed;
            for (const debros::SurveyGroup &group : survey_.groups) {
                if (condition_of(group) == Condition::lost &&
                    has_replica(group, member.id)) {
                    is_awaited |= group.state != "open";
                    is_needed = true;
                }
            }
            bool is_foreign = member.state == "foreign";
            if (!is_up(member) && !member.is_listed && (is_awaited || is_foreign)) {
                add_join(member, is_foreign);
            } else if (is_foreign) {
                add_trust(member);
            } else if (!is_up(member) && !is_foreign && is_needed) {
                steps_.push_back({"start", member.id, start_node});
            }
        }
        return steps_;
    }

    std::vector<Step> to_go_on()
    {
        const debros::SurveyGroup *first = nullptr;
        for (const debros::SurveyGroup &group : survey_.groups) {
            if (condition_of(group) != Condition::lost) {
                continue;
            }
            if (group.id == 0) {
                first = &group;
            } else if (first == nullptr) { // only group 0 knows which folders count
                request_best(group);
            } else if (const debros::SurveyReplica *best = best_replica(group)) {
                request(group, *best);
            }
        }
        if (first == nullptr) {
            recover_groups();
        } else if (best_replica(*first) != nullptr) {
            recover_cluster(*first);
        }
        return steps_;
    }

  private:
    // The part of a step that recovers one group. It runs on another member, whose
    // version may lack `group recover`.
    Step recovery(const debros::SurveyGroup &group, const std::string &member,
                  const std::string &flags, const std::string &can_lose) const
    {
        std::string id = std::to_string(group.id);
        return {"recover", member,
                "debros cluster recover" + (group.id != 0 ? " --group " + id : "") +
                    flags + folder_flags(member_of(survey_, member)),
                "recover group " + id, can_lose};
    }

    static std::string loss_of(const debros::SurveyGroup &group,
                               const debros::SurveyReplica &from)
    {
        return "writes to group " + std::to_string(group.id) +
               (from.index > 0 ? " after index " + std::to_string(from.index)
                               : " since this folder has stopped");
    }

    void request(const debros::SurveyGroup &group, const debros::SurveyReplica &from)
    {
        bool is_named = from.seat.empty() || from.state == "stopped";
        std::string flags = is_named ? " --replica " + std::to_string(from.number) : "";
        append(requests_[from.member],
               recovery(group, from.member, flags, loss_of(group, from)));
    }

    // A running member does not open a stopped folder, so it cannot tell how good it is.
    void request_best(const debros::SurveyGroup &group)
    {
        std::vector<debros::SurveyReplica> folders;
        std::copy_if(group.replicas.begin(), group.replicas.end(),
                     std::back_inserter(folders), [&](const auto &replica) {
                         return &replica == best_replica(group) ||
                                may_be_best(group, replica);
                     });
        if (folders.empty()) {
            append(requests_[home_.id],
                   recovery(group, home_.id, " --empty",
                            "ALL data of group " + std::to_string(group.id) +
                                ", so restore its namespaces from backups afterwards"));
        } else if (folders.size() == 1) {
            request(group, folders.front());
        }
        for (std::size_t i = 0; folders.size() > 1 && i < folders.size(); i++) {
            std::string flags =
                " --dry-run --replica " + std::to_string(folders[i].number);
            Step step{"compare", folders[i].member, stop_node};
            append(step, recovery(group, step.member, flags, ""));
            append(step.command, "; ", start_node); // also if the folder has no data
            step.note = "if this folder has the highest last_term, and then "
                        "last_index, repeat the line with --lose-data for --dry-run";
            steps_.push_back(step);
        }
    }

    // The member is stopped at the end of `step`.
    void add_with_start(Step step)
    {
        if (auto found = requests_.find(step.member); found != requests_.end()) {
            append(step, found->second);
        }
        append(step.command, " && ", start_node);
        steps_.push_back(step);
    }

    void add_at_home(const char *action, const std::string &words,
                     const std::string &note)
    {
        steps_.push_back(
            {action, home_.id, "debros " + words + " --node " + folder_of(home_), note});
    }

    void add_join(const debros::SurveyMember &member, bool runs)
    {
        Step step{"join", member.id, runs ? stop_node : "",
                  "paste the token of the step before"};
        append(step.command, " && ",
               "debros join - --keep-groups" + folder_flags(member));
        add_at_home("invite", "invite", "");
        add_with_start(step);
    }

    // It changes nothing for a member of another cluster, or with a newer table.
    void add_trust(const debros::SurveyMember &member)
    {
        if (!home_.is_listed || home_.addrs.empty()) {
            return;
        }
        Step step{"trust", member.id, "printf '%s\\n'",
                  "if it was down while the members changed: let it trust " +
                      names_.word_for(home_.id) + ". The file belongs in its folder"};
        for (const std::string &addr : home_.addrs) {
            append(step.command, " ", shell_word(addr));
        }
        append(step.command, " | ",
               "install -m 644 /dev/stdin " + folder_of(member) + "/trust.info");
        append(step.command, " && ", stop_node);
        add_with_start(step);
    }

    void add_wait()
    {
        add_at_home("wait", "cluster doctor --wait 2m", "wait until each group works");
    }

    // The cancel counts at once, but then waits in vain for the lost group.
    void add_cancel(const std::string &member)
    {
        add_at_home("cancel",
                    "cluster remove " + shell_word(member) + " --cancel --timeout 10s",
                    "the best replica is on a removed member, which needs its rights "
                    "again. The lost group will not confirm this");
        steps_.back().command += " || test $? = 5";
    }

    // A removal comes last: it needs the groups, and the member cannot return after it.
    void recover_groups()
    {
        for (const auto &request : requests_) {
            if (!member_of(survey_, request.first).is_listed) {
                add_cancel(request.first);
            }
            add_with_start({"recover", request.first, stop_node});
        }
        if (!steps_.empty()) {
            add_wait();
        }
        for (const debros::SurveyMember &member : survey_.members) {
            if (!is_up(member) && member.is_listed) {
                add_at_home("remove",
                            "cluster remove " + shell_word(names_.word_for(member.id)),
                            "the removed member can then return only as a new one");
            }
        }
    }

    void recover_cluster(const debros::SurveyGroup &first)
    {
        const debros::SurveyReplica &best = first.replicas.front();
        std::vector<debros::SurveyMember> others;
        home_ = member_of(survey_, best.member);
        for (const debros::SurveyMember &member : survey_.members) {
            if (is_up(member) && member.id != home_.id) {
                others.push_back(member);
                steps_.push_back({"stop", member.id, stop_node});
            }
        }
        Step step{"recover", home_.id, stop_node};
        append(step, recovery(first, home_.id, "",
                              loss_of(first, best) + ", also revocations of keys"));
        step.note +=
            " as a new cluster, so applications need a restart and a new access code";
        add_with_start(step);
        for (const debros::SurveyMember &member : others) {
            add_join(member, false);
            append(steps_.back().note, "; ",
                   member.is_listed ? ""
                                    : "if you had removed it, this lets it in again");
        }
        add_wait();
    }

    const debros::Survey &survey_;
    MemberNames names_;
    debros::SurveyMember home_;            // runs the commands for the whole cluster
    std::map<std::string, Step> requests_; // by member
    std::vector<Step> steps_;
};

} // namespace

std::vector<Step> steps_to_return(const debros::Survey &survey)
{
    return Plan(survey).to_return();
}

std::vector<Step> steps_to_go_on(const debros::Survey &survey)
{
    return Plan(survey).to_go_on();
}

} // namespace cli::doctor
