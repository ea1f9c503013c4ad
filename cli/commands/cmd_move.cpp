// ns move: moves namespaces to a new Raft group.
#include "commands/commands.hpp"
#include "deadline.hpp"
#include "errors.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <future>
#include <iostream>
#include <map>
#include <memory>

namespace cli::cmd_move
{
namespace
{

struct Args : Options {
    std::vector<std::string> names;
    bool cancel = false;
};

std::string list_of(const std::vector<std::string> &names)
{
    std::string list;
    for (const std::string &name : names) {
        list += (list.empty() ? "" : " ") + name;
    }
    return list;
}

int cancel(const Args &args, Format format)
{
    if (args.names.size() != 1) {
        throw UsageError("--cancel takes one namespace, and cancels its whole move");
    }
    Session(args).node().cancel_move(args.names.front()).get();
    report_done(format, "canceled the move of the namespace " + args.names.front(),
                {{"name"}, {debros::Value(args.names.front())}});
    return exit_done;
}

// Tells on stderr what the new groups wait for, until the move has ended.
void show_progress(debros::Node &node, std::future<void> ended)
{
    constexpr std::chrono::seconds pause{2};
    std::map<std::uint64_t, std::string> last;
    while (ended.wait_for(pause) == std::future_status::timeout) {
        auto groups = node.groups().timeout(pause).wait();
        for (const debros::Group &group :
             groups ? *groups : std::vector<debros::Group>{}) {
            if (group.state != "open" && !group.waits.empty() &&
                group.waits != last[group.id]) {
                last[group.id] = group.waits;
                std::cerr << "group " << group.id << ": " << group.waits << "\n";
            }
        }
    }
}

int run(const Args &args)
{
    Format format = parse_format(args.format);
    if (args.cancel) {
        return cancel(args, format);
    }
    Session session(args);
    std::future<void> progress;
    std::promise<void> ended; // its end comes first, also after an error
    progress = std::async(std::launch::async, show_progress, std::ref(session.node()),
                          ended.get_future());
    std::uint64_t group = session.node()
                              .move_namespaces(args.names)
                              .timeout(long_write_timeout(args))
                              .get();
    ended.set_value();
    progress.wait();
    std::string list = list_of(args.names);
    report_done(format, "moved " + list + " to group " + std::to_string(group),
                {{"names", "group"}, {debros::Value(list), integer(group)}});
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command command = app.command("move", "move namespaces to a new Raft group");
    command.option("NAME", args->names, "namespaces or partitions of one group")
        .required();
    command.flag("--cancel", args->cancel, "cancel the move that has this namespace");
    add_client_options(command, *args);
    command.footer("Their writes wait until the move ends. It goes on after Ctrl-C.");
    command.run(run, args);
}

} // namespace cli::cmd_move
