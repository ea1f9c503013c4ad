// cluster members, remove, transfer, add-admin, recover: manage the members of a cluster.
#include "commands/commands.hpp"
#include "config/config_args.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <algorithm>
#include <charconv>
#include <ctime>
#include <filesystem>
#include <iostream>
#include <memory>
#include <sstream>

#include <thread>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace cli::cmd_members
{
namespace
{

struct Args : Options {
    ConfigArgs folder; // for add-admin and recover
    std::string peer;
    bool force = false;
    bool wait = false;
    std::string group;
    std::string replica;
    bool alone = false;
    bool empty = false;
    bool dry_run = false;
};

debros::Value seconds(std::optional<std::chrono::milliseconds> time)
{
    return time ? debros::Value(static_cast<double>(time->count()) / 1000.0)
                : debros::Value();
}

int members(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    Sheet sheet{{"id", "role", "connected", "lag", "silent_s", "addrs"}, {}};
    std::vector<debros::Member> all = session.node().members().get();
    // Programs always get these columns, and people only if they tell something.
    bool shows_url = format != Format::table ||
                     std::any_of(all.begin(), all.end(),
                                 [](const auto &m) { return !m.http_url.empty(); });
    if (shows_url) {
        sheet.columns.emplace_back("http_url");
    }
    bool shows_route =
        format != Format::table || std::any_of(all.begin(), all.end(), [](const auto &m) {
            return m.needs_relay || (!m.route.empty() && m.route != "tcp");
        });
    if (shows_route) {
        sheet.columns.insert(sheet.columns.end(), {"route", "needs_relay"});
    }
    bool shows_groups =
        std::any_of(all.begin(), all.end(), [](const auto &m) { return m.replicas > 0; });
    if (shows_groups) {
        sheet.columns.insert(sheet.columns.end(), {"replicas", "leads"});
    }
    bool shows_zone = format != Format::table ||
                      std::any_of(all.begin(), all.end(),
                                  [](const auto &m) { return !m.zone.empty(); });
    if (shows_zone) {
        sheet.columns.emplace_back("zone");
    }
    sheet.columns.emplace_back("name");
    for (const auto &m : all) {
        bool has_log = m.role != DEBROS_ROLE_LEARNER;
        sheet.cells.insert(
            sheet.cells.end(),
            {debros::Value(m.id), debros::Value(debros_role_name(m.role)), m.connected,
             has_log ? debros::Value(static_cast<std::int64_t>(m.lag)) : debros::Value(),
             seconds(m.silent), m.addrs});
        if (shows_url) {
            sheet.cells.emplace_back(debros::Value(m.http_url));
        }
        if (shows_route) {
            sheet.cells.insert(sheet.cells.end(),
                               {debros::Value(m.route), m.needs_relay});
        }
        if (shows_groups) {
            sheet.cells.insert(sheet.cells.end(),
                               {debros::Value(std::int64_t{m.replicas}),
                                debros::Value(std::int64_t{m.leads})});
        }
        if (shows_zone) {
            sheet.cells.emplace_back(debros::Value(m.zone));
        }
        sheet.cells.emplace_back(debros::Value(m.name));
    }
    write_stdout(render(format, sheet));
    return exit_done;
}

// Whether the key of this client is the operator.key of `member`, an id or an address.
bool has_key_of(debros::Node &client, const std::string &member)
{
    auto keys = client.show_namespace("*").wait();
    if (!keys && keys.error().err() != DEBROS_ESTATE) { // an old member lists no keys
        throw keys.error();
    }
    return keys && std::any_of(keys->grants.begin(), keys->grants.end(), [&](auto &key) {
               return key.peer == client.peer_id() && key.note == "operator.key" &&
                      member.find(key.by) != member.npos;
           });
}

// Whether `member` has a replica of a group above 0.
bool is_in_other_group(const std::vector<debros::Group> &groups,
                       const std::string &member)
{
    auto is_its = [&](const debros::Replica &replica) {
        return replica.number != 0 && member.find(replica.peer) != member.npos;
    };
    return std::any_of(groups.begin(), groups.end(), [&](auto &group) {
        return std::any_of(group.replicas.begin(), group.replicas.end(), is_its);
    });
}

// The removed member may have led group 0, so the list can fail for a moment.
void wait_for_replicas(debros::Node &client, const std::string &member)
{
    constexpr int max_failures = 30;
    for (int failures = 0; failures < max_failures;) {
        auto groups = client.groups().wait();
        if (groups && !is_in_other_group(*groups, member)) {
            return;
        }
        failures = groups ? 0 : failures + 1;
        std::this_thread::sleep_for(std::chrono::milliseconds(500));
    }
    throw Failure(exit_failed, "removed " + member +
                                   ", but its replicas are not known: stop its node when "
                                   "`debros group list` no longer shows it");
}

int remove(const Args &args)
{
    Session session(args);
    bool key_stays = has_key_of(session.node(), args.peer);
    auto groups = session.node().groups().wait();
    bool is_old = !groups && (groups.error().err() == DEBROS_EINVAL ||
                              groups.error().reason() == DEBROS_REASON_OLD_VERSION);
    // An old member has no groups. After another error, they are not known.
    bool is_needed = groups ? is_in_other_group(*groups, args.peer) : !is_old;
    bool had_replicas = is_needed;
    session.node().remove_member(args.peer).get();
    if (args.wait && !is_old) {
        wait_for_replicas(session.node(), args.peer);
        is_needed = false;
    }
    std::cerr << "removed " << args.peer
              << (is_needed ? ": stop its node when `debros group list` no longer shows "
                              "it, because its groups may need its vote until then\n"
                  : had_replicas ? ": its replicas have left, so stop its node now\n"
                                 : ": stop its node now; its folder does not change\n");
    if (key_stays) {
        std::cerr << "Its operator.key is still an admin, because this command used it. "
                     "To end it, run with another admin key: debros ns revoke '*' "
                  << session.node().peer_id() << "\n";
    }
    return exit_done;
}

int transfer(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    session.node().transfer_leadership(args.peer).get();
    debros::Status status = session.node().status().get();
    write_stdout(render_record(format, {{"leader"}, {debros::Value(status.leader)}}));
    return exit_done;
}

// The node of the folder that the flags or the configuration file name.
debros::Config folder_config(const Args &args)
{
    Configuration values = configuration_of(args.folder);
    values.check();
    debros::Config config = values.node();
    need_data_dir(config.data_dir);
    return config;
}

// A member has all rights. So this runs the member for one grant, without a port.
int add_admin(const Args &args)
{
    Format format = parse_format(args.format);
    debros::Config config = folder_config(args);
    need_cluster(config.data_dir);
    config.listen.clear();
    config.advertise.clear();
    config.invite.clear();
    config.callback_thread = false;
    if (!args.timeout.empty()) {
        config.request_timeout = parse_duration(args.timeout, "--timeout");
    }
    configure_log(config);
    debros::Node node(config);
    node.start().get();
    auto granted = node.grant("*", "admin", args.peer, "cluster add-admin").wait();
    node.stop().wait();
    std::move(granted).value();
    report_done(format, args.peer + " is admin of *: start the node again",
                {{"peer_id"}, {debros::Value(args.peer)}});
    return exit_done;
}

// ---- recover

// Holds the lock of the data folder, so that no node starts meanwhile.
class FolderLock
{
  public:
    explicit FolderLock(const std::string &folder)
        : fd_(open((folder + "/lock").c_str(), O_RDWR | O_CLOEXEC))
    {
        if (fd_ >= 0 && flock(fd_, LOCK_EX | LOCK_NB) != 0) {
            close(fd_);
            throw Failure(exit_unavailable,
                          folder + " is in use by a node: stop it first");
        }
    }
    ~FolderLock()
    {
        if (fd_ >= 0) {
            close(fd_);
        }
    }
    FolderLock(const FolderLock &) = delete;
    FolderLock &operator=(const FolderLock &) = delete;

  private:
    int fd_;
};

// Copies the folder to DIR.before-recover, or the same with a number.
std::string copy_folder(std::string folder)
{
    while (folder.size() > 1 && folder.back() == '/') {
        folder.pop_back();
    }
    FolderLock lock(folder);
    std::string copy = folder + ".before-recover";
    for (int n = 2; exists(copy); n++) {
        copy = folder + ".before-recover-" + std::to_string(n);
    }
    std::error_code error;
    std::filesystem::copy(folder, copy, std::filesystem::copy_options::recursive, error);
    if (error) {
        throw Failure(exit_failed,
                      "the copy " + copy + " cannot be created: " + error.message());
    }
    return copy;
}

// A member that answers may have writes that the recovery would lose.
void check_gone(const Args &args, const std::string &addresses)
{
    ClientSettings settings = client_settings(args);
    settings.request_timeout = std::chrono::seconds(2);
    Target target;
    std::istringstream lines(addresses);
    std::unique_ptr<Session> session;
    for (std::string addr; std::getline(lines, addr);) {
        if (!session) {
            session = std::make_unique<Session>(target, settings);
        }
        try {
            session->node().ping(addr).get();
        } catch (const debros::Error &) {
            continue;
        }
        throw Failure(exit_conflict,
                      "the member at " + addr +
                          " answers: stop it, or start enough other members. --force "
                          "recovers anyway, without the data of that member");
    }
}

std::string time_text(std::int64_t ms)
{
    std::time_t at = static_cast<std::time_t>(ms / 1000);
    std::tm parts{};
    char text[40] = "unknown";
    if (ms != 0 && gmtime_r(&at, &parts)) {
        std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S UTC", &parts);
    }
    return text;
}

Sheet describe(const debros_recovery &found)
{
    return {{"last_index", "last_write"},
            {debros::Value(static_cast<std::int64_t>(found.index)),
             debros::Value(time_text(found.time_ms))}};
}

// 0 if the option is not given.
std::uint64_t number_of(const std::string &text, const char *usage)
{
    std::uint64_t number = 0;
    const char *end = text.data() + text.size();
    auto [rest, error] = std::from_chars(text.data(), end, number);
    if (!text.empty() && (error != std::errc() || rest != end)) {
        throw UsageError(usage);
    }
    return number;
}

std::uint64_t named_replica(const Args &args)
{
    const char *usage = "--replica needs the second number in the name of a folder, such "
                        "as 41 for groups/7-41";
    std::uint64_t replica = number_of(args.replica, usage);
    if (replica == 0 && !args.replica.empty()) {
        throw UsageError(usage);
    }
    return replica;
}

std::uint64_t lost_group(const Args &args)
{
    std::uint64_t group =
        number_of(args.group, "--group needs a number from `debros group list`");
    if (!args.replica.empty() && (group == 0 || args.empty)) {
        throw UsageError("--replica needs --group with a group above 0, and does not go "
                         "with --empty");
    }
    if (group == 0 ? args.empty : args.alone) {
        throw UsageError("--empty needs --group with a group above 0, and --alone is for "
                         "the whole cluster");
    }
    return group;
}

// It changes no replica, so the folder needs no copy.
int recover_group(const Args &args, const debros::Config &config, std::uint64_t group)
{
    Format format = parse_format(args.format);
    debros_recovery found =
        debros::recover(config, args.dry_run, args.empty, group, named_replica(args));
    write_stdout(render_record(format, describe(found)));
    if (!args.dry_run) {
        std::cerr << "Start the node within an hour. Unless group " << group
                  << " has a majority then, "
                  << (found.n_lost_groups > 0
                          ? "its namespaces begin empty in a new group: restore them "
                            "from backups"
                          : "the replica in this folder founds a new group with its "
                            "namespaces")
                  << ". See `debros group list`\n";
    }
    return exit_done;
}

void tell_next_steps(const Args &args, const std::string &folder,
                     const debros_recovery &found)
{
    bool has_groups = found.n_lost_groups > 0 || exists(folder + "/groups");
    std::cerr << "Created a new cluster of one node, with all data of this node. To "
                 "start it: debros node --data-dir "
              << folder
              << "\nAll other machines must join again, with the folders that they have: "
                 "debros invite, debros join --keep-groups\nTheir operator.key files "
                 "end, unless no other admin key is left. Check who has a role: debros "
                 "ns grants\n";
    if (has_groups && !args.alone) {
        std::cerr << "Each group above 0 goes on when a majority of its members has "
                     "joined. If they are lost: debros cluster recover --group N, or "
                     "--alone for all groups\n";
    } else if (found.n_lost_groups > 0) {
        std::cerr << "Groups without a replica in this folder: " << found.n_lost_groups
                  << ". Their namespaces begin empty: restore them from backups\n";
    }
}

// The years of services/cluster/leap.h.
void warn_of_clock()
{
    constexpr std::int64_t first_s = 1735689600;
    constexpr std::int64_t last_s = 3786912000;
    std::int64_t now_s = std::time(nullptr);
    if (now_s < first_s || now_s > last_s) {
        std::cerr << "debros: warning: the clock says " << time_text(now_s * 1000)
                  << ", which is not in the years 2025 to 2089. New versions and lock "
                     "numbers come from it. Set the clock, and recover from the folder "
                     "as it was before\n";
    }
}

// Returns what is wrong with a database of the folder, or nothing.
std::string recover_folder(debros_recovery &found, const debros::Config &config,
                           bool may_lose_groups)
{
    debros_detail detail{};
    debros::detail::ConfigView view(config, nullptr);
    found = {};
    found.may_lose_groups = may_lose_groups;
    if (int err = debros_recover(view.get(), &found, &detail)) {
        throw debros::Error(err, detail);
    }
    return detail.text;
}

// Without a leap, a recovery only adds two entries.
void warn_of_fault(const debros::Config &config, std::uint64_t index_before,
                   const std::string &fault)
{
    if (debros::recover(config, true).index <= index_before + 2) {
        std::cerr << "debros: warning: a database in this folder is damaged or differs, "
                     "and `debros health` will name it. Its namespace does not work. In "
                     "the others, versions and lock numbers can fall. Recover from "
                     "another folder, or restore backups into a cluster from `debros "
                     "init --for-restore`\n";
    } else if (!fault.empty()) {
        std::cerr << "debros: warning: " << fault
                  << ". Its namespace does not work. Recover from another folder, or "
                     "drop and restore this namespace\n";
    }
}

int recover(const Args &args)
{
    Format format = parse_format(args.format);
    std::uint64_t group = lost_group(args);
    debros::Config node = folder_config(args);
    debros::Config config;
    config.data_dir = node.data_dir;
    config.identity_path = node.identity_path;
    warn_of_clock();
    if (group != 0) {
        return recover_group(args, config, group);
    }
    debros_recovery found = debros::recover(config, true);
    if (args.dry_run) {
        write_stdout(render_record(format, describe(found)));
        return exit_done;
    }
    if (args.alone && found.n_lost_groups > 0 && !args.force) {
        throw Failure(exit_conflict,
                      config.data_dir + " has no replica of " +
                          std::to_string(found.n_lost_groups) +
                          " of the groups: leave out --alone, and let their members join "
                          "again. With --force, their namespaces begin empty");
    }
    if (!args.force) {
        check_gone(args, found.members);
    }
    std::string copy = copy_folder(config.data_dir);
    std::string fault = recover_folder(found, config, args.alone);
    Sheet sheet = describe(found);
    sheet.columns.emplace_back("copy");
    sheet.cells.emplace_back(debros::Value(copy));
    write_stdout(render_record(format, sheet));
    tell_next_steps(args, config.data_dir, found);
    warn_of_fault(config, found.index, fault);
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command group = app.group("cluster", "the members of the cluster");

    Command command =
        group.command("members", "list all members, as the leader sees them");
    add_client_options(command, *args);
    command.run(members, args);

    command = group.command("remove", "remove a member from the cluster");
    command.option("PEER", args->peer, "the peer id of the member").required();
    command.flag("--wait", args->wait,
                 "end only when its replicas have left their groups, and it may stop");
    add_client_options(command, *args);
    command.run(remove, args);

    command = group.command("transfer", "make another voter the leader");
    command.option("PEER", args->peer,
                   "the name or peer id of the voter (default: the best one)");
    add_client_options(command, *args);
    command.run(transfer, args);

    cmd_verify::add_commands(group);

    command = group.command("add-admin",
                            "make a key an admin, through the folder of a stopped node");
    command.option("PEER", args->peer, "the peer id of the key").required();
    add_folder_options(command, args->folder);
    command.option("-t,--timeout", args->timeout, "for example 30s").type("TIME");
    add_format_option(command, *args);
    command.footer("Use it when all admin keys are lost. The other members must run.");
    command.run(add_admin, args);

    command = group.command(
        "recover",
        "create a new cluster from one folder, if a majority of the voters is lost");
    add_folder_options(command, args->folder);
    command.flag("--alone", args->alone,
                 "no other member is left: recover all groups from this folder too");
    command
        .option("--group", args->group,
                "recover only this group, which has lost its majority")
        .type("N");
    command
        .option("--replica", args->replica,
                "recover the group from the stopped folder groups/GROUP-N")
        .type("N");
    command.flag("--empty", args->empty,
                 "if the folder has no replica of the group, its namespaces begin empty");
    command.flag("--dry-run", args->dry_run,
                 "only show how far the log of the folder is");
    command.flag("--force", args->force,
                 "do it even if another member answers, or --alone lacks a group");
    add_format_option(command, *args);
    command.run(recover, args);
}

} // namespace cli::cmd_members
