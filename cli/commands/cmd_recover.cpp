// cluster recover, group recover: they go on without their lost majority.
#include "commands/commands.hpp"
#include "config/config_args.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "folder_owner.hpp"
#include "output/output.hpp"
#include "shell_word.hpp"

#include <charconv>
#include <ctime>
#include <filesystem>
#include <iostream>
#include <memory>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

extern "C" {
#include "files/calls_posix.h"
}

namespace cli::cmd_recover
{
namespace
{

struct Args : Options {
    ConfigArgs folder;
    std::string group;
    std::string replica;
    bool alone = false;
    bool old_copy = false;
    bool empty = false;
    bool dry_run = false;
    bool lose_data = false;
};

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

void flush_path(const std::filesystem::path &path)
{
    int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
    int number = fd < 0 ? errno : dbr_posix_sync(fd);
    if (fd >= 0) {
        close(fd);
    }
    if (number != 0) {
        throw std::system_error(number, std::generic_category());
    }
}

// The copy is on the disk before the original changes, and gets its name when it is
// whole. A failed one gives its room back.
void copy_durably(const std::string &from, const std::string &to)
{
    namespace fs = std::filesystem;
    std::string part = to + ".unfinished";
    try {
        fs::remove_all(part); // of an interrupted run, which has changed nothing
        fs::create_directory(part, from);
        fs::copy(from, part, fs::copy_options::recursive);
        for (const auto &entry : fs::recursive_directory_iterator(part)) {
            flush_path(entry);
        }
        flush_path(part);
        fs::rename(part, to);
        if (int number = dbr_posix_sync_parent(AT_FDCWD, to.c_str())) {
            throw std::system_error(number, std::generic_category());
        }
    } catch (const std::system_error &error) {
        std::error_code ignored;
        fs::remove_all(part, ignored);
        throw Failure(exit_failed,
                      "the copy " + to + " cannot be created: " + error.code().message());
    }
}

// Copies the folder to DIR.before-recover, or the same with a number.
std::string copy_folder(std::string folder)
{
    while (folder.size() > 1 && folder.back() == '/') {
        folder.pop_back();
    }
    auto name = std::filesystem::path(folder).filename();
    if (name == "." || name == "..") { // the copy would be inside it
        folder = std::filesystem::canonical(folder).string();
    }
    FolderLock lock(folder);
    std::string copy = folder + ".before-recover";
    for (int n = 2; exists(copy); n++) {
        copy = folder + ".before-recover-" + std::to_string(n);
    }
    copy_durably(folder, copy);
    return copy;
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

// Programs read the columns by their position too, so the newest is the last one.
Sheet describe(const debros_recovery &found, const std::string &copy = "")
{
    Sheet sheet{{"last_index", "last_write"},
                {debros::Value(static_cast<std::int64_t>(found.index)),
                 debros::Value(time_text(found.time_ms))}};
    if (!copy.empty()) {
        sheet.columns.emplace_back("copy");
        sheet.cells.emplace_back(debros::Value(copy));
    }
    sheet.columns.emplace_back("last_term");
    sheet.cells.emplace_back(integer(found.term));
    return sheet;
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
        throw UsageError(group == 0 ? "--replica needs --group with a group above 0"
                                    : "use only one of --replica and --empty");
    }
    if (args.old_copy && (group != 0 || args.alone)) {
        throw UsageError("--old-copy lets the groups wait for the other members, so it "
                         "does not go with --alone or --group");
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
    debros_recovery found = debros::recover(config, args.dry_run, args.empty, group,
                                            named_replica(args), args.lose_data);
    write_stdout(render_record(format, describe(found)));
    if (!args.dry_run) {
        std::cerr << "Start the node within an hour. Unless group " << group
                  << (args.lose_data
                          ? " has a majority then, "
                          : " has a majority or a better replica in reach then, ")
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
              << shell_word(folder)
              << "\nAll other machines must join again, with the folders that they have: "
                 "debros invite, debros join --keep-groups\nTheir operator.key files "
                 "end, unless no other admin key is left. Check who has a role: debros "
                 "ns grants\n";
    if (has_groups && !args.alone) {
        std::cerr << "Each group above 0 goes on when a majority of its members has "
                     "joined. If they are lost: debros group recover N, or "
                     "debros cluster recover --alone for all groups\n";
    } else if (found.n_lost_groups > 0) {
        std::cerr << "Groups without a replica in this folder: " << found.n_lost_groups
                  << ". Their namespaces begin empty: restore them from backups\n";
    }
}

// The years of services/cluster/recovery/leap.h.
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

// No other member is left to ask, but the log has the clock of the last leader.
void compare_clock(std::int64_t last_write_ms)
{
    constexpr std::int64_t minute_s = 60;
    constexpr std::int64_t week_s = 604800;
    std::int64_t now_s = std::time(nullptr);
    std::int64_t age_s = now_s - last_write_ms / 1000;
    if (last_write_ms != 0 && (age_s < -minute_s || age_s > week_s)) {
        std::cerr << "debros: warning: the clock says " << time_text(now_s * 1000)
                  << ", and the last write was at " << time_text(last_write_ms)
                  << ". New versions and lock numbers come from the clock. If it is "
                     "wrong, set it, and recover from the folder as it was before\n";
    }
}

// Returns what is wrong with a database of the folder, or nothing.
std::string recover_folder(debros_recovery &found, const debros::Config &config)
{
    debros_detail detail{};
    debros::detail::ConfigView view(config, nullptr);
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
    }
    if (!fault.empty()) {
        std::cerr << "debros: warning: " << fault
                  << ". A namespace that needs such a database does not work. Recover "
                     "from another folder, or drop and restore that namespace\n";
    }
}

void warn_of_lone_groups(std::uint32_t count, const std::string &copy)
{
    std::cerr << "debros: warning: groups whose only voter is in this folder: " << count
              << ". They go on with its data, and the replicas of other members stop. If "
                 "those are newer, put "
              << shell_word(copy) << " back, and recover with --old-copy\n";
}

int recover(const Args &args)
{
    Format format = parse_format(args.format);
    std::uint64_t group = lost_group(args);
    Configuration values = configuration_of(args.folder);
    values.check();
    NodeSettings node = values.node();
    need_data_dir(node.data_dir);
    OwnerKeeper keeper(node.data_dir);
    debros::Config config;
    config.data_dir = node.data_dir;
    config.identity_path = node.identity_path;
    warn_of_clock();
    if (group != 0) {
        return recover_group(args, config, group);
    }
    debros_recovery found{};
    found.only_look = true;
    found.asks_members = !args.dry_run;
    found.may_lose_writes = args.lose_data;
    found.may_lose_groups = args.alone;
    found.is_old_copy = args.old_copy;
    recover_folder(found, config);
    compare_clock(found.time_ms);
    if (args.dry_run) {
        write_stdout(render_record(format, describe(found)));
        return exit_done;
    }
    if (args.alone && found.n_lost_groups > 0 && !args.lose_data) {
        throw Failure(exit_conflict,
                      config.data_dir + " has no replica of " +
                          std::to_string(found.n_lost_groups) +
                          " of the groups: leave out --alone, and let their members join "
                          "again. With --lose-data, their namespaces begin empty. For a "
                          "stopped folder, see `debros cluster doctor`");
    }
    std::string copy = copy_folder(config.data_dir);
    found.only_look = false;
    std::string fault = recover_folder(found, config);
    write_stdout(render_record(format, describe(found, copy)));
    tell_next_steps(args, config.data_dir, found);
    if (found.n_lone_groups > 0 && !args.alone) {
        warn_of_lone_groups(found.n_lone_groups, copy);
    }
    warn_of_fault(config, found.index, fault);
    return exit_done;
}

// For recover(), group 0 and an empty text would mean the whole cluster.
int recover_named_group(const Args &args)
{
    std::string usage = "GROUP cannot be '" + args.group +
                        "': use a number above 0 from `debros group list`. For group 0, "
                        "use `debros cluster recover`";
    if (number_of(args.group, usage.c_str()) == 0) {
        throw UsageError(usage);
    }
    return recover(args);
}

void add_recovery_options(Command command, Args &args, const std::string &other_loss)
{
    command
        .option("--replica", args.replica,
                "recover the group from the stopped folder groups/GROUP-N")
        .type("N")
        .not_empty();
    command.flag("--empty", args.empty,
                 "if the folder has no replica of the group, its namespaces begin empty");
    command.flag("--dry-run", args.dry_run, "only show how far the log of the folder is");
    command.flag("--lose-data,--force", args.lose_data,
                 "do it even if a member that answers has more" + other_loss);
    command.footer("`debros cluster doctor` says where to run it.");
    add_format_option(command, args);
}

} // namespace

void add_commands(Command cluster)
{
    auto args = std::make_shared<Args>();
    Command command = cluster.command(
        "recover",
        "create a new cluster from one folder, if a majority of the voters is lost");
    add_folder_options(command, args->folder);
    command.flag("--alone", args->alone,
                 "no other member is left: recover all groups from this folder too");
    command.flag("--old-copy", args->old_copy,
                 "other members have newer folders: each group above 0 waits for them");
    command.option("--group", args->group, "the same as `group recover N`")
        .type("N")
        .not_empty();
    add_recovery_options(command, *args, ", or --alone lacks a group");
    command.run(recover, args);
}

void add_group_command(Command group)
{
    auto args = std::make_shared<Args>();
    Command command = group.command(
        "recover", "recover a group that has lost its majority, from one folder");
    command.option("GROUP", args->group, "the number of the group").required();
    add_folder_options(command, args->folder);
    add_recovery_options(command, *args, "");
    command.run(recover_named_group, args);
}

} // namespace cli::cmd_recover
