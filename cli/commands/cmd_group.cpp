// group list, move: the Raft groups of a cluster.
#include "commands/commands.hpp"
#include "doctor/outage.hpp"
#include "errors.hpp"
#include "member_names.hpp"
#include "output/output.hpp"
#include "output/terminal.hpp"
#include "session.hpp"

#include <map>
#include <memory>

namespace cli::cmd_group
{
namespace
{

struct Args : Options {
    std::string group;
    std::string from;
    std::string to;
    bool forget_names = false;
};

std::vector<Cell> cells_of(const debros::Group &group, const debros::Replica &replica)
{
    auto text = [](const std::string &value) {
        return value.empty() ? debros::Value() : debros::Value(value);
    };
    return {integer(group.id),
            text(group.state),
            integer(group.namespaces),
            text(replica.peer),
            text(replica.role != DEBROS_ROLE_NONE ? debros_role_name(replica.role) : ""),
            replica.number != 0 ? integer(replica.number) : debros::Value(),
            text(replica.state),
            replica.number != 0 ? debros::Value(replica.should_lead) : debros::Value(),
            text(group.waits)};
}

Sheet groups_sheet(Format format, const std::vector<debros::Group> &groups,
                   const std::vector<debros::Member> &members)
{
    Sheet sheet{{"group", "state", "namespaces", "member", "role", "replica", "seat",
                 "should_lead", "waits", "name"},
                {}};
    MemberNames names(members);
    std::map<std::string, Cell> connected; // NULL for a removed member
    bool shows_connected = format != Format::table;
    for (const debros::Member &member : members) {
        connected[member.id] = member.connected;
        shows_connected |= !member.connected;
    }
    if (shows_connected) {
        sheet.columns.insert(sheet.columns.end() - 1, "connected");
    }
    const std::vector<debros::Replica> unplaced(1);
    for (const debros::Group &group : groups) {
        for (const auto &replica : group.replicas.empty() ? unplaced : group.replicas) {
            std::vector<Cell> cells = cells_of(group, replica);
            sheet.cells.insert(sheet.cells.end(), cells.begin(), cells.end());
            if (shows_connected) {
                sheet.cells.push_back(connected[replica.peer]);
            }
            sheet.cells.emplace_back(debros::Value(names.name_of(replica.peer)));
        }
    }
    return sheet;
}

int list(const Args &options)
{
    Format format = parse_format(options.format);
    Session session(options);
    auto current = [&](std::vector<debros::Member> members) {
        std::vector<debros::Group> groups = session.node().groups().get();
        if (members.empty()) {
            auto again = session.node().members().wait();
            members = again ? *again : members;
        }
        return groups_sheet(format, groups, members);
    };
    // Scripts wait with this command for members that they have just started.
    bool is_watched = stdout_is_terminal() && options.timeout.empty();
    auto patience = is_watched ? std::chrono::seconds(10) : doctor::endless;
    doctor::print_list(session.node(), options, patience, current,
                       doctor::last_known_groups);
    return exit_done;
}

std::uint64_t named_group(const Args &args)
{
    if (args.group.empty() || args.group.size() > 9 ||
        args.group.find_first_not_of("0123456789") != std::string::npos) {
        throw UsageError("GROUP cannot be " + args.group +
                         ": use a number from `debros group list`");
    }
    return std::stoull(args.group);
}

int end(const Args &args)
{
    Format format = parse_format(args.format);
    std::uint64_t group = named_group(args);
    Session(args).node().end_group(group, args.forget_names).get();
    report_done(format, "group " + args.group + " has ended",
                {{"group"}, {integer(group)}});
    return exit_done;
}

int move(const Args &args)
{
    Format format = parse_format(args.format);
    std::uint64_t group = named_group(args);
    Session(args).node().move_replica(group, args.from, args.to).get();
    report_done(format,
                "the replica of group " + args.group + " moves to " + args.to +
                    ": `debros group list` shows the progress",
                {{"group", "from", "to"},
                 {integer(group), debros::Value(args.from), debros::Value(args.to)}});
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto options = std::make_shared<Args>();
    Command group = app.group("group", "the Raft groups of the cluster");
    Command command = group.command("list", "list the groups, one line for each replica");
    add_client_options(command, *options);
    command.run(list, options);

    command = group.command("move", "move a replica to another member");
    command.option("GROUP", options->group, "the number of the group").required();
    command.option("FROM", options->from, "the member that has the replica: name or id")
        .required();
    command.option("TO", options->to, "the member that gets it: name or id").required();
    add_client_options(command, *options);
    command.run(move, options);

    command = group.command("end", "end a group without namespaces");
    command.option("GROUP", options->group, "the number of the group").required();
    command.flag("--forget-names", options->forget_names,
                 "the names of its erased namespaces may get old versions again");
    add_client_options(command, *options);
    command.run(end, options);

    cmd_recover::add_group_command(group);
}

} // namespace cli::cmd_group
