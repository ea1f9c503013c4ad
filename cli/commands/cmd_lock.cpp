// kv lock: runs a command while this process holds a distributed lock.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "options.hpp"
#include "process/supervisor.hpp"
#include "session.hpp"

#include <chrono>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <sys/wait.h>

namespace cli::cmd_lock
{
namespace
{

using std::chrono::milliseconds;

constexpr int exit_by_signal = 128; // plus the number of the signal, as in shells

struct Args : Options {
    std::string name;
    std::string ttl = "10s";
    std::string patience;
    std::vector<std::string> command;
};

int code_of(int status)
{
    return WIFEXITED(status) ? WEXITSTATUS(status) : exit_by_signal + WTERMSIG(status);
}

// After a while, prints once what the command is waiting for. A value with a time to live
// under the name of the lock counts as a lock, because earlier versions lock that key.
class Waiting
{
  public:
    Waiting(debros::Kv kv, std::string name) : kv_(std::move(kv)), name_(std::move(name))
    {
    }
    bool operator()()
    {
        if (++turns_ == long_wait) {
            auto value = kv_.get(name_).wait();
            bool is_key = value && value.value().value.size() != owner_size;
            std::cerr << "debros: kv lock: waiting for the lock " << name_
                      << (is_key ? ": the key of this name has a value that expires in " +
                                       std::to_string(value.value().ttl.count() / 1000) +
                                       " s"
                                 : ", which another holder has")
                      << std::endl;
        }
        return true;
    }

  private:
    static constexpr int long_wait = 20; // tenths of a second
    static constexpr std::size_t owner_size = 32;
    debros::Kv kv_;
    std::string name_;
    int turns_ = 0;
};

int watch_over(const Supervisor &supervisor, debros::Lock &lock)
{
    std::optional<Supervisor::End> end;
    lock.on_lost([&supervisor] { supervisor.renew(milliseconds{0}); });
    while (!(end = supervisor.wait(milliseconds{100}))) {
        supervisor.renew(lock.left());
    }
    if (!lock.release() || end->is_lost) {
        std::string fate = end->is_lost ? "was ended"
                                        : "has run to its end, with the exit code " +
                                              std::to_string(code_of(end->status));
        throw Failure(exit_unavailable,
                      "the lock was lost because it could not be renewed: the command " +
                          fate);
    }
    return code_of(end->status);
}

int lock(const Args &args)
{
    auto ttl = parse_duration(args.ttl, "--ttl", hundred_years);
    auto patience = args.patience.empty()
                        ? milliseconds{-1}
                        : parse_duration(args.patience, "--wait", hundred_years);
    if (ttl < std::chrono::seconds{1}) {
        throw UsageError("--ttl " + args.ttl +
                         ": at least 1s, so that it can be renewed");
    }
    Supervisor supervisor(args.command, ttl);
    Session session(args);
    auto kv = session.node().ns(args.ns).kv();
    debros::Lock held(kv, args.name, ttl, patience, Waiting(kv, args.name));
    supervisor.start(held.number(), held.left());
    return watch_over(supervisor, held);
}

} // namespace

void add_commands(Command kv)
{
    auto args = std::make_shared<Args>();
    Command command = kv.command("lock", "run a command while it holds a lock");
    command.option("NAME", args->name, "the name of the lock").required();
    command
        .option("COMMAND", args->command,
                "the command with its arguments, after --; its exit code is returned")
        .required();
    command
        .option("--ttl", args->ttl,
                "if the holder fails, the lock is free after this time (default: 10s)")
        .type("TIME")
        .warn_if_empty();
    command
        .option("--wait", args->patience,
                "stop waiting for the lock after this time (default: never)")
        .type("TIME")
        .warn_if_empty();
    add_client_options(command, *args);
    add_namespace_option(command, *args);
    command.run(lock, args);
}

} // namespace cli::cmd_lock
