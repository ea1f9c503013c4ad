// ns create, list, show, set, drop, undrop, copy: manage namespaces.
#include "commands/commands.hpp"
#include "config/config_value.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "output/output.hpp"
#include "partitions.hpp"
#include "process/signals.hpp"
#include "session.hpp"

#include <algorithm>
#include <iostream>
#include <map>
#include <memory>

#include <unistd.h>

namespace cli::cmd_ns
{
namespace
{

constexpr size_t max_answer = 4096;

struct Args : Options {
    std::string name;
    std::string new_name;
    std::string group;
    std::string partitions;
    std::vector<std::string> settings;
    bool grants = false;
    bool limits = false;
    bool dropped = false;
    bool now = false;
    bool yes = false;
};

int done(Format format, const std::string &did, const std::string &name,
         const std::string &more = "")
{
    report_done(format, did + " the namespace " + name + more,
                {{"name"}, {debros::Value(name)}});
    return exit_done;
}

std::uint64_t parse_group(const std::string &text)
{
    if (text == "new") {
        return debros::new_group;
    }
    if (text.size() > 9 || text.find_first_not_of("0123456789") != text.npos) {
        throw UsageError("--group cannot be " + text +
                         ": use a number from `debros group list`, or new");
    }
    return text.empty() ? 0 : std::stoull(text);
}

int create_with_partitions(const Args &args, Format format)
{
    const std::string &text = args.partitions;
    if (text.size() > 9 || text.find_first_not_of("0123456789") != text.npos ||
        std::stoull(text) == 0) {
        throw UsageError("--partitions cannot be " + text +
                         ": use a power of two from 2 to 256");
    }
    std::uint64_t count = std::stoull(text);
    std::uint64_t group =
        args.group.empty() ? debros::any_group : parse_group(args.group);
    group = Session(args).node().create_namespace(args.name, group, count).get();
    report_done(format,
                "created the namespace " + args.name + " with " + std::to_string(count) +
                    " partitions",
                {{"name", "group", "partitions"},
                 {debros::Value(args.name), integer(group), integer(count)}});
    return exit_done;
}

int create(const Args &args)
{
    Format format = parse_format(args.format);
    if (!args.partitions.empty()) {
        return create_with_partitions(args, format);
    }
    if (args.group.empty()) {
        Session(args).node().create_namespace(args.name).get();
        return done(format, "created", args.name);
    }
    std::uint64_t group = parse_group(args.group);
    group = Session(args).node().create_namespace(args.name, group).get();
    report_done(format,
                "created the namespace " + args.name + " in group " +
                    std::to_string(group),
                {{"name", "group"}, {debros::Value(args.name), integer(group)}});
    return exit_done;
}

int list_dropped(const Args &args)
{
    Format format = parse_format(args.format);
    Sheet sheet{{"name", "dropped", "expires"}, {}};
    for (const auto &ns : Session(args).node().dropped_namespaces().get()) {
        sheet.cells.insert(
            sheet.cells.end(),
            {debros::Value(ns.name), time_value(ns.dropped), time_value(ns.expires)});
    }
    write_stdout(render(format, sheet));
    return exit_done;
}

// On stderr, because scripts use each name on stdout as a namespace.
void mention_dropped(Session &session)
{
    auto dropped = session.node().dropped_namespaces().wait();
    if (!dropped) { // the member is older than this call
        return;
    }
    for (const auto &ns : *dropped) {
        std::cerr << ns.name << " is dropped: `debros ns undrop` can bring it back until "
                  << cell_text(time_value(ns.expires)) << "\n";
    }
}

int list(const Args &args)
{
    if (args.dropped) {
        return list_dropped(args);
    }
    Format format = parse_format(args.format);
    Session session(args);
    Sheet sheet{{"name"}, {}};
    for (const auto &name : session.node().namespaces().get()) {
        sheet.cells.push_back(debros::Value(name));
    }
    write_stdout(render(format, sheet));
    if (format == Format::table) {
        mention_dropped(session);
    }
    return exit_done;
}

debros::Value unless_zero(std::uint64_t n)
{
    return n != 0 ? integer(n) : debros::Value();
}

Sheet sheet_of_limits(const std::vector<debros::NamespaceLimit> &limits)
{
    Sheet sheet{{"limit", "value", "ceiling", "unit", "default"}, {}};
    for (const debros::NamespaceLimit &limit : limits) {
        sheet.cells.insert(sheet.cells.end(),
                           {debros::Value(limit.name), unless_zero(limit.value),
                            unless_zero(limit.ceiling), debros::Value(limit.unit),
                            limit.is_default});
    }
    return sheet;
}

debros::Value value_of(const debros::NamespaceInfo &info, const std::string &name)
{
    for (const debros::NamespaceLimit &limit : info.limits) {
        if (limit.name == name) {
            return unless_zero(limit.value);
        }
    }
    return {};
}

void tell_cluster_settings(const debros::NamespaceInfo &info)
{
    if (info.auto_groups) {
        std::cerr << "The cluster has the setting groups=auto.\n";
    }
    if (!info.leader_zone.empty()) {
        std::cerr << "The cluster has the setting leader_zone=" << info.leader_zone
                  << ".\n";
    }
}

int show(const Args &args)
{
    Format format = parse_format(args.format);
    debros::NamespaceInfo info = Session(args).node().show_namespace(args.name).get();
    if (args.limits) {
        write_stdout(render(format, sheet_of_limits(info.limits)));
        return exit_done;
    }
    if (args.grants || args.name == "*") {
        write_stdout(render(format, sheet_of(info.grants)));
        if (format == Format::table) {
            tell_cluster_settings(info);
        }
        return exit_done;
    }
    Sheet record{{"name", "bytes", "tables", "keys", "max_size", "backup_ms", "read_only",
                  "last_backup", "dropped", "grants", "max_time_ms", "max_memory",
                  "max_temp"},
                 {debros::Value(args.name), integer(info.size), integer(info.tables),
                  integer(info.keys), unless_zero(info.max_size),
                  unless_zero(static_cast<std::uint64_t>(info.backup.count())),
                  info.read_only, time_value(info.last_backup), time_value(info.dropped),
                  integer(info.grants.size()), value_of(info, "max_time"),
                  value_of(info, "max_memory"), value_of(info, "max_temp")}};
    if (info.rqlite_no_foreign_keys) {
        record.columns.emplace_back("rqlite_no_foreign_keys");
        record.cells.emplace_back(true);
    }
    if (info.group != 0) {
        record.columns.emplace_back("group");
        record.cells.push_back(integer(info.group));
    }
    if (info.moves_to != 0) {
        record.columns.emplace_back("moves_to");
        record.cells.push_back(integer(info.moves_to));
    }
    if (!info.partition_groups.empty()) {
        std::string groups;
        for (std::uint64_t group : info.partition_groups) {
            groups += (groups.empty() ? "" : " ") + std::to_string(group);
        }
        record.columns.insert(record.columns.end(), {"partitions", "partition_groups"});
        record.cells.insert(record.cells.end(), {integer(info.partition_groups.size()),
                                                 debros::Value(groups)});
    }
    write_stdout(render_record(format, record));
    if (format == Format::table && !info.grants.empty()) {
        write_stdout("\n" + render(format, sheet_of(info.grants)));
    }
    std::vector<debros::NamespaceLimit> own;
    std::copy_if(info.limits.begin(), info.limits.end(), std::back_inserter(own),
                 [](const auto &limit) { return !limit.is_default; });
    if (format == Format::table && !own.empty()) {
        write_stdout("\n" + render(format, sheet_of_limits(own)));
    }
    return exit_done;
}

enum class Unit { none, time, size, number, truth, automatic };

bool is_ceiling(const std::string &key)
{
    return key.find('.') != key.npos && key.substr(key.find('.')) == ".ceiling";
}

Unit unit_of(const std::string &key)
{
    static const std::map<std::string, Unit> units = {
        {"backup", Unit::time},          {"read_only", Unit::truth},
        {"max_time", Unit::time},        {"max_memory", Unit::size},
        {"max_temp", Unit::size},        {"max_size", Unit::size},
        {"max_snapshots", Unit::number}, {"max_streams", Unit::number},
        {"max_backups", Unit::number},   {"max_requests", Unit::number},
        {"max_watches", Unit::number},   {"max_patterns", Unit::number},
        {"max_codes", Unit::number},     {"max_connections", Unit::number},
        {"max_grants", Unit::number},    {"groups", Unit::automatic},
        {"replace_after", Unit::time},   {"rqlite_no_foreign_keys", Unit::truth},
        {"max_pause", Unit::time},       {"archived_until", Unit::number}};
    bool is_of_limit = is_ceiling(key) && key.rfind("max_", 0) == 0;
    auto found = units.find(is_of_limit ? key.substr(0, key.find('.')) : key);
    return found != units.end() ? found->second : Unit::none;
}

// Reads KEY=VALUE. The number 0 removes the setting.
std::pair<std::string, std::uint64_t> parse_setting(const std::string &text)
{
    size_t at = text.find('=');
    std::string key = text.substr(0, at);
    Unit unit = text == "last_backup=" ? Unit::number : unit_of(key);
    if (at == text.npos || unit == Unit::none) {
        throw UsageError(text + " is not a setting of a namespace: use max_size=SIZE, "
                                "backup=TIME, read_only=true, "
                                "rqlite_no_foreign_keys=true, or a limit of `debros ns "
                                "show NAME --limits`; for '*', groups=auto, "
                                "replace_after=TIME or leader_zone=ZONE");
    }
    std::string value = text.substr(at + 1);
    std::uint64_t bytes = 0;
    if (value.empty() || value == "0") {
        return {key, 0};
    }
    if (unit == Unit::time) {
        return {key, parse_duration(value, key.c_str()).count()};
    }
    if (unit == Unit::size && read_size(value, bytes)) {
        return {key, bytes};
    }
    if (unit == Unit::number && value.size() < 19 &&
        value.find_first_not_of("0123456789") == value.npos) {
        return {key, std::stoull(value)};
    }
    if (unit == Unit::truth && (value == "true" || value == "1" || value == "false")) {
        return {key, value != "false"};
    }
    if (unit == Unit::automatic && (value == "auto" || value == "off")) {
        return {key, value == "auto"};
    }
    throw UsageError(key + " cannot be " + value + ": use " +
                     (unit == Unit::size        ? "a size such as 2GiB"
                      : unit == Unit::number    ? "a number"
                      : unit == Unit::automatic ? "auto or off"
                                                : "true or false"));
}

int set(const Args &args)
{
    Format format = parse_format(args.format);
    std::vector<std::pair<std::string, std::uint64_t>> settings;
    const std::string zone_key = "leader_zone=";
    std::optional<std::string> zone;
    for (const auto &text : args.settings) {
        if (args.name == "*" && text.rfind(zone_key, 0) == 0) {
            zone = text.substr(zone_key.size());
        } else {
            settings.push_back(parse_setting(text));
        }
    }
    // A higher value may need its new ceiling.
    std::stable_partition(settings.begin(), settings.end(),
                          [](const auto &setting) { return is_ceiling(setting.first); });
    Session session(args);
    std::string changed;
    for (const auto &[key, value] : settings) {
        session.node().set_namespace(args.name, key, value).get();
        changed += (changed.empty() ? "changed " : ", ") + key;
        set_done_so_far(changed);
    }
    if (zone) {
        session.node().set_leader_zone(*zone).get();
    }
    if (args.name == "*") {
        report_done(format, "changed the settings of the cluster",
                    {{"name"}, {debros::Value(args.name)}});
        return exit_done;
    }
    return done(format, "changed", args.name);
}

void confirm_drop(const Args &args)
{
    std::string what = args.now ? "this erases the namespace " + args.name + " for ever"
                                : "this drops the namespace " + args.name;
    if (!isatty(STDIN_FILENO)) {
        throw UsageError(what + ": confirm it with --yes");
    }
    std::cerr << what << "; type its name to confirm: " << std::flush;
    if (read_stdin_line(max_answer) != args.name) {
        throw Failure(exit_failed,
                      "the answer is not " + args.name + ": nothing was dropped");
    }
}

int drop(const Args &args)
{
    Format format = parse_format(args.format);
    if (!args.yes) {
        confirm_drop(args);
    }
    Session(args).node().drop_namespace(args.name, args.now).get();
    return args.now ? done(format, "erased", args.name)
                    : done(format, "dropped", args.name,
                           "; `debros ns undrop` can bring it back for 7 days");
}

int undrop(const Args &args)
{
    Format format = parse_format(args.format);
    Session(args).node().undrop_namespace(args.name).get();
    return done(format, "brought back", args.name);
}

// Like Node::copy_namespace(), which takes no timeout.
void copy_through_file(debros::Node &node, const Args &args)
{
    debros::detail::TemporaryFile temporary;
    debros::Backup file{temporary.path(), args.name};
    file.progress = [](std::uint64_t, std::uint64_t) { return !interrupted(); };
    if (!args.timeout.empty()) {
        file.timeout = parse_duration(args.timeout, "--timeout");
    }
    std::uint64_t group =
        args.group.empty() ? debros::any_group : parse_group(args.group);
    std::uint64_t partitions = args.partitions.empty()
                                   ? node.count_partitions(args.name)
                                   : parse_partitions(args.partitions);
    node.backup(file);
    if (args.group.empty() && partitions == 0) {
        node.create_namespace(args.new_name).get();
    } else {
        node.create_namespace(args.new_name, group, partitions).get();
    }
    file.ns = args.new_name;
    try {
        node.restore(file);
    } catch (const debros::Error &error) {
        if (error.err() == DEBROS_ECONFLICT || error.err() == DEBROS_ENOTFOUND) {
            throw; // the name may be another's by now
        }
        std::string why = interrupted() ? "interrupted" : describe(error);
        throw Failure(interrupted() ? exit_interrupted : exit_code(error.err()),
                      why + "; the copy is not complete: erase it with `debros ns drop " +
                          args.new_name + " --now`");
    }
}

int copy(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    note_interrupt(); // the temporary file has to be removed
    try {
        copy_through_file(session.node(), args);
    } catch (const debros::Error &) {
        if (interrupted()) {
            throw Failure(exit_interrupted, "interrupted: the copy is not complete");
        }
        throw;
    }
    return done(format, "created", args.new_name, " as a copy of " + args.name);
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command group = app.group("ns", "namespaces and roles");
    auto add = [&](const char *name, const char *help, int (*function)(const Args &)) {
        Command command = group.command(name, help);
        command.option("NAME", args->name, "the namespace: a-z, 0-9, - and _").required();
        add_client_options(command, *args);
        command.run(function, args);
        return command;
    };
    const char *group_help = "its Raft group: a number, or new (default: 0)";
    Command command = add("create", "create a namespace", create);
    command.option("--group", args->group, group_help).type("N");
    command
        .option("--partitions", args->partitions,
                "spread its keys over the groups: a power of two from 2 to 256")
        .type("N");

    command = group.command("list", "list the namespaces");
    command.flag("--dropped", args->dropped,
                 "list those that `ns undrop` can bring back");
    add_client_options(command, *args);
    command.run(list, args);

    command = add("show", "print the size, settings and roles of a namespace", show);
    command.flag("--grants", args->grants, "print only who has which role");
    command.flag("--limits", args->limits, "print only all limits, with their ceilings");
    add("set", "change settings of a namespace", set)
        .option("SETTING", args->settings,
                "such as max_size=2GiB, max_size.ceiling=8GiB, max_time=5m, backup=6h or "
                "read_only=true; for '*', groups=auto, replace_after=10m or "
                "leader_zone=ZONE; KEY= removes "
                "one")
        .required();

    command = add("drop", "drop a namespace; it is erased after 7 days", drop);
    command.flag("--now", args->now, "erase it at once; you cannot undo this");
    command.flag("--yes", args->yes, "do not ask");
    add("undrop", "bring a dropped namespace back, with its roles", undrop);

    command = add("copy", "copy tables and keys into a new namespace", copy);
    command.option("NEW", args->new_name, "the name of the copy").required();
    command.option("--group", args->group, group_help).type("N");
    command
        .option("--partitions", args->partitions,
                "of the copy; 0: none (default: the same)")
        .type("N");
    command.footer("It does not copy roles and settings. It needs room in TMPDIR.");
    cmd_move::add_commands(group);
    cmd_roles::add_commands(group);
}

} // namespace cli::cmd_ns
