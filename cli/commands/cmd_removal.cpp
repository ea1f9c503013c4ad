// cluster remove, can-stop: let members go without the loss of a majority.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "member_names.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <algorithm>
#include <iostream>
#include <memory>
#include <thread>

namespace cli::cmd_removal
{
namespace
{

using Clock = std::chrono::steady_clock;
using Obstacles = std::vector<debros::Obstacle>;

constexpr std::chrono::milliseconds look_pause{200};
constexpr std::chrono::seconds tell_pause{2};
constexpr std::chrono::seconds short_wait{3};  // for group 0, without --wait
constexpr std::chrono::seconds stuck_wait{60}; // a member may only restart

struct Args : Options {
    std::string peer;
    std::vector<std::string> members;
    bool wait = false;
    bool force = false;
    bool cancel = false;
};

class Progress
{
  public:
    void tell(const std::string &text)
    {
        if (text != last_ && Clock::now() >= next_) {
            std::cerr << text << "\n";
            last_ = text;
            next_ = Clock::now() + tell_pause;
        }
    }

  private:
    std::string last_;
    Clock::time_point next_ = Clock::now() + look_pause;
};

// Whether the key of this client is the operator.key of `member`, an id or an address.
bool has_key_of(debros::Node &client, const std::string &member)
{
    auto keys = client.show_namespace("*").wait();
    if (!keys && keys.error().err() != DEBROS_ESTATE) { // an old member lists no keys
        throw debros::Error(keys.error());
    }
    return keys && std::any_of(keys->grants.begin(), keys->grants.end(), [&](auto &key) {
               return key.peer == client.peer_id() && key.note == "operator.key" &&
                      member.find(key.by) != member.npos;
           });
}

bool is_too_old(const debros::Error &error)
{
    return error.reason() == DEBROS_REASON_OLD_VERSION;
}

// For members before 0.9.6. Those without groups take a vote at once.
Obstacles listed_replicas(debros::Node &client, const std::string &member)
{
    Obstacles found;
    auto groups = client.groups().wait();
    if (!groups && is_too_old(groups.error())) {
        return found;
    }
    for (const auto &group : groups.value()) {
        for (const auto &replica : group.replicas) {
            if (member.find(replica.peer) != std::string::npos) {
                found.push_back({group.id, "its replica has not left yet", true, false});
            }
        }
    }
    return found;
}

// The groups that still have a replica of a removed member.
Obstacles replicas_left(debros::Node &client, const std::string &member)
{
    auto found = client.stop_obstacles({member}).wait();
    if (!found && is_too_old(found.error())) {
        return listed_replicas(client, member);
    }
    // An older member notes no removal.
    return !found && found.error().err() == DEBROS_ENOTFOUND ? Obstacles()
                                                             : found.value();
}

// Puts the group first that tells most.
std::string describe_rest(Obstacles &rest)
{
    std::stable_partition(rest.begin(), rest.end(), [](auto &o) { return o.is_stuck; });
    return std::to_string(rest.size()) + (rest.size() == 1 ? " replica" : " replicas") +
           " must still leave; group " + std::to_string(rest[0].group) + ": " +
           rest[0].detail;
}

// After a cancel, no obstacle only means that a member may stop. The list can be a moment
// behind the removal.
void check_not_canceled(debros::Node &client, const std::string &member)
{
    auto is_it = [&](const auto &m) {
        return m.name == member || member.find(m.id) != std::string::npos;
    };
    for (auto end = Clock::now() + short_wait; Clock::now() < end;
         std::this_thread::sleep_for(look_pause)) {
        std::vector<debros::Member> all = client.members().get();
        if (std::none_of(all.begin(), all.end(), is_it)) {
            return;
        }
    }
    throw Failure(exit_conflict,
                  "the removal of " + member + " was canceled: let it run");
}

// False: replicas are left. The member may have led group 0, so questions can fail.
bool wait_for_replicas(debros::Node &client, const std::string &member, bool is_patient)
{
    Progress progress;
    std::string state;
    for (auto end = Clock::now() + (is_patient ? stuck_wait : short_wait);
         Clock::now() < end; std::this_thread::sleep_for(look_pause)) {
        try {
            Obstacles rest = replicas_left(client, member);
            if (rest.empty() || !rest[0].is_removal) {
                check_not_canceled(client, member);
            }
            if (rest.empty() || (!is_patient && rest.back().group != 0)) {
                return rest.empty();
            }
            state = describe_rest(rest);
            if (is_patient) {
                progress.tell(state);
                end = rest[0].is_stuck ? end : Clock::now() + stuck_wait;
            }
        } catch (const debros::Error &error) {
            state = describe(error);
        }
    }
    if (is_patient) {
        throw Failure(exit_failed,
                      "removed " + member + ", but do not stop it yet: " + state +
                          ". Wait again with `debros cluster remove --wait " + member +
                          "`, or use --cancel");
    }
    return false;
}

// With --wait it also waits for its turn, and goes on with an earlier removal.
void begin_removal(debros::Node &client, const std::string &member, const Args &args)
{
    for (Progress progress;; std::this_thread::sleep_for(look_pause)) {
        auto done = (args.force ? client.force_remove_member(member)
                                : client.remove_member(member))
                        .wait();
        int err = done ? 0 : done.error().err();
        if (err == DEBROS_ENOTFOUND && args.wait) {
            auto rest = client.stop_obstacles({member}).wait();
            if (rest && rest->empty()) {
                check_not_canceled(client, member);
                throw Failure(exit_not_found,
                              member + " is not a member any more: its replicas have "
                                       "left, so its node may stop");
            }
            err = rest && rest->front().is_removal ? 0 : err;
        }
        if (err == 0) {
            return;
        }
        if (err != DEBROS_EBUSY || !args.wait) {
            throw debros::Error(done.error());
        }
        progress.tell(describe(done.error()));
    }
}

// The list of members lacks a removed one that still has this name. The cluster knows it.
void check_name(debros::Node &client, const std::string &name)
{
    auto found = client.stop_obstacles({name}).wait();
    if (!found && found.error().err() == DEBROS_EINVAL) {
        throw debros::Error(found.error());
    }
}

void warn_of_silent(const std::vector<debros::Member> &all, const std::string &member)
{
    MemberNames names(all);
    std::string silent;
    bool runs = false;
    for (const auto &m : all) {
        if (member.find(m.id) != std::string::npos) {
            runs = m.connected;
        } else if (!m.connected) {
            silent += " " + names.word_for(m.id);
        }
    }
    if (runs && !silent.empty()) {
        std::cerr << "warning: " << names.word_for(member)
                  << " runs, but other members are silent:" << silent
                  << ". While it has a replica, `debros cluster remove --cancel "
                  << member << "` takes the removal back\n";
    }
}

int cancel(const Args &args)
{
    if (args.force) {
        throw UsageError("--cancel does not go with --force");
    }
    Session(args).node().cancel_removal(args.peer).get();
    std::cerr << args.peer << " is a member again\n";
    return exit_done;
}

int remove(const Args &args)
{
    if (args.cancel) {
        return cancel(args);
    }
    Session session(args);
    debros::Node &client = session.node();
    auto listed = client.members().wait();
    std::vector<debros::Member> all = listed ? *listed : std::vector<debros::Member>();
    std::string member = MemberNames(all).id_of(args.peer);
    if (member != args.peer) {
        check_name(client, args.peer);
    }
    bool key_stays = has_key_of(client, member);
    bool has_groups = std::any_of(all.begin(), all.end(), [&](const auto &m) {
        return m.replicas > 0 && member.find(m.id) != std::string::npos;
    });
    begin_removal(client, member, args);
    warn_of_silent(all, member);
    bool has_left =
        (args.wait || !has_groups) && wait_for_replicas(client, member, args.wait);
    std::cerr << "removed " << args.peer
              << (!has_left ? ": stop its node when `debros group list` no longer shows "
                              "it, because its groups may need its vote until then\n"
                  : has_groups ? ": its replicas have left, so stop its node now\n"
                               : ": stop its node now; its folder does not change\n");
    if (key_stays) {
        std::cerr << "Its operator.key is still an admin, because this command used it. "
                     "To end it, run with another admin key: debros ns revoke '*' "
                  << client.peer_id() << "\n";
    }
    return exit_done;
}

int can_stop(const Args &args)
{
    Format format = parse_format(args.format);
    Obstacles all = Session(args).node().stop_obstacles(args.members).get();
    Sheet sheet{{"group", "obstacle"}, {}};
    for (const auto &obstacle : all) {
        sheet.cells.insert(sheet.cells.end(),
                           {debros::Value(static_cast<std::int64_t>(obstacle.group)),
                            debros::Value(obstacle.detail)});
    }
    if (!all.empty() || format != Format::table) {
        write_stdout(render(format, sheet));
    }
    std::cerr << (all.empty() ? "yes: each group keeps its majority\n"
                              : "no: these groups need one of the members\n");
    return all.empty() ? exit_done : exit_conflict;
}

} // namespace

void add_commands(Command cluster)
{
    auto args = std::make_shared<Args>();
    Command command = cluster.command("remove", "remove a member from the cluster");
    command.option("PEER", args->peer, "the peer id or the name of the member")
        .required();
    command.flag("--wait", args->wait,
                 "end only when its replicas have left their groups, and it may stop");
    command.flag("--force", args->force,
                 "end its rights although its replicas cannot leave yet");
    command.flag("--cancel", args->cancel,
                 "take the removal back, while the member still has a replica");
    add_client_options(command, *args);
    command.run(remove, args);

    command = cluster.command("can-stop", "tell whether members may stop together now");
    command.option("MEMBER", args->members, "a peer id or a name").required();
    add_client_options(command, *args);
    command.footer("The exit code is 0 if each group keeps its majority, and 6 if not.");
    command.run(can_stop, args);
}

} // namespace cli::cmd_removal
