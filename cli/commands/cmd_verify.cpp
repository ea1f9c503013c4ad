// cluster verify: all replicas check their pages now.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "member_names.hpp"
#include "output/output.hpp"
#include "output/progress.hpp"
#include "session.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <thread>

namespace cli::cmd_verify
{
namespace
{

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds first_pause{10};
constexpr milliseconds longest_pause{500};
constexpr milliseconds patience{2000}; // a busy member can miss a question
constexpr int max_failures = 5;
constexpr std::uint64_t bar_steps = 1000;

struct Args : Options {
    std::string name;
};

std::uint64_t count(const debros::Verification &found, debros_verify_state state)
{
    return static_cast<std::uint64_t>(
        std::count_if(found.replicas.begin(), found.replicas.end(),
                      [&](const auto &replica) { return replica.state == state; }));
}

std::uint64_t steps_done(const debros::Verification &found)
{
    std::uint64_t pages = 0;
    std::uint64_t total = 1;
    for (const auto &replica : found.replicas) {
        pages += replica.pages;
        total += replica.total;
    }
    return pages * bar_steps / total;
}

// A run can take hours, so one failed call does not end it.
debros::Verification ask_again(debros::Node &node, const std::string &name,
                               std::uint64_t run)
{
    for (int failures = 1; failures < max_failures; failures++) {
        if (auto found = node.verify(name, run).wait()) {
            return *found;
        }
        std::this_thread::sleep_for(longest_pause);
    }
    return node.verify(name, run).get();
}

debros::Verification run_to_end(debros::Node &node, const std::string &name)
{
    Progress progress("verifying", bar_steps);
    debros::Verification found = node.verify(name).get();
    auto active_at = Clock::now();
    for (auto pause = first_pause;; pause = std::min(pause * 5 / 4, longest_pause)) {
        if (count(found, DEBROS_VERIFY_CHECKING) + count(found, DEBROS_VERIFY_REPAIRING) >
            0) {
            active_at = Clock::now();
        } else if (count(found, DEBROS_VERIFY_UNCHECKED) == 0 ||
                   Clock::now() - active_at > patience) {
            return found;
        }
        progress.reach(steps_done(found));
        std::this_thread::sleep_for(pause);
        found = ask_again(node, name, found.run);
    }
}

Sheet describe(const debros::Verification &found)
{
    constexpr std::array states{"checking", "repairing", "ok", "damaged", "unchecked"};
    Sheet sheet{{"group", "member", "pages", "damaged", "repaired", "state", "detail"},
                {}};
    for (const auto &r : found.replicas) {
        sheet.cells.insert(sheet.cells.end(),
                           {integer(r.group), debros::Value(r.member), integer(r.pages),
                            integer(r.damaged), integer(r.repaired),
                            debros::Value(states.at(r.state)), debros::Value(r.detail)});
    }
    return sheet;
}

int verify(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    debros::Verification found = run_to_end(session.node(), args.name);
    std::vector<std::string> ids;
    ids.reserve(found.replicas.size());
    for (const auto &replica : found.replicas) {
        ids.push_back(replica.member);
    }
    write_stdout(render(format, with_names(describe(found), ids, session.node())));
    if (std::uint64_t n = count(found, DEBROS_VERIFY_DAMAGED)) {
        throw Failure(exit_failed, "damage remains on " + plural(n, "replica") +
                                       ": `debros health` there says what to do");
    }
    if (std::uint64_t n = count(found, DEBROS_VERIFY_UNCHECKED)) {
        throw Failure(exit_failed,
                      plural(n, "replica") +
                          " could not be checked: see `debros cluster members`");
    }
    return exit_done;
}

} // namespace

void add_commands(Command cluster)
{
    auto args = std::make_shared<Args>();
    Command command =
        cluster.command("verify", "check all pages on all replicas now, and repair them");
    command.option("NAME", args->name, "only this namespace (default: all data)");
    add_client_options(command, *args);
    command.footer("The exit code is 1 if damage remains, or a replica was not checked.");
    command.run(verify, args);
}

} // namespace cli::cmd_verify
