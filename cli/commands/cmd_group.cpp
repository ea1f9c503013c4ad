// group list: the Raft groups of a cluster.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <memory>

namespace cli::cmd_group
{
namespace
{

int list(const Options &options)
{
    Format format = parse_format(options.format);
    Sheet sheet{{"group", "state", "namespaces", "member", "role", "replica", "seat"},
                {}};
    for (const debros::Group &group : Session(options).node().groups().get()) {
        std::vector<debros::Value> head{integer(group.id), debros::Value(group.state),
                                        integer(group.namespaces)};
        if (group.replicas.empty()) { // the leader has not placed it yet
            sheet.cells.insert(sheet.cells.end(), head.begin(), head.end());
            sheet.cells.resize(sheet.cells.size() + sheet.columns.size() - head.size());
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
                 debros::Value(replica.state)});
        }
    }
    write_stdout(render(format, sheet));
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto options = std::make_shared<Options>();
    Command group = app.group("group", "the Raft groups of the cluster");
    Command command = group.command("list", "list the groups, one line for each replica");
    add_client_options(command, *options);
    command.run(list, options);
}

} // namespace cli::cmd_group
