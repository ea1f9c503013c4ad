// group list, move: the Raft groups of a cluster.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <memory>

namespace cli::cmd_group
{
namespace
{

struct Args : Options {
    std::string group;
    std::string from;
    std::string to;
};

int list(const Args &options)
{
    Format format = parse_format(options.format);
    Sheet sheet{{"group", "state", "namespaces", "member", "role", "replica", "seat",
                 "should_lead", "waits"},
                {}};
    for (const debros::Group &group : Session(options).node().groups().get()) {
        std::vector<debros::Value> head{integer(group.id), debros::Value(group.state),
                                        integer(group.namespaces)};
        debros::Value waits =
            group.waits.empty() ? debros::Value() : debros::Value(group.waits);
        if (group.replicas.empty()) { // the leader has not placed it yet
            sheet.cells.insert(sheet.cells.end(), head.begin(), head.end());
            sheet.cells.resize(sheet.cells.size() + sheet.columns.size() - head.size());
            sheet.cells.back() = waits;
        }
        for (const debros::Replica &replica : group.replicas) {
            sheet.cells.insert(sheet.cells.end(), head.begin(), head.end());
            sheet.cells.insert(
                sheet.cells.end(),
                {debros::Value(replica.peer),
                 replica.role != DEBROS_ROLE_NONE
                     ? debros::Value(debros_role_name(replica.role))
                     : debros::Value(),
                 replica.number != 0 ? integer(replica.number) : debros::Value(),
                 debros::Value(replica.state),
                 group.id != 0 ? debros::Value(replica.should_lead) : debros::Value(),
                 waits});
        }
    }
    write_stdout(render(format, sheet));
    return exit_done;
}

int move(const Args &args)
{
    Format format = parse_format(args.format);
    if (args.group.empty() || args.group.size() > 9 ||
        args.group.find_first_not_of("0123456789") != std::string::npos) {
        throw UsageError("GROUP cannot be " + args.group +
                         ": use a number from `debros group list`");
    }
    std::uint64_t group = std::stoull(args.group);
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
}

} // namespace cli::cmd_group
