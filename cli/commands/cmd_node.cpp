// node: runs a node until SIGINT or SIGTERM.
#include "commands/commands.hpp"
#include "config/config_args.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "log.hpp"
#include "process/last_ports.hpp"
#include "process/node_http.hpp"
#include "process/signals.hpp"
#include "session.hpp"
#include "target.hpp"

#include <sys/stat.h>

#include <atomic>
#include <chrono>
#include <ctime>
#include <fstream>
#include <iostream>
#include <sstream>
#include <memory>
#include <optional>

#ifdef __GLIBC__
#include <malloc.h>
#endif
#include <poll.h>
#include <unistd.h>

namespace cli::cmd_node
{
namespace
{

const int stop_timeout_ms = 9500; // less than the 10 s after which `dev` kills a node
const int http_stop_timeout_ms = 3000; // its first part; transactions get more
// how often it is checked whether the node has stopped by itself
const int check_interval_ms = 500;

const std::chrono::seconds members_timeout{5};

using Args = NodeSettings;

struct Given {
    ConfigArgs config;
    bool check_only = false;
};

std::string pid_file(const Args &args)
{
    return args.data_dir + "/node.pid";
}

// The listen addresses at the start of the last run, without /p2p/ID.
std::vector<std::string> last_listen(const Args &args)
{
    std::vector<std::string> addrs;
    std::string first = args.data_dir + "/start.info";
    std::string path = exists(first) ? first : args.data_dir + "/peer.info";
    std::istringstream in(exists(path) ? read_all(path) : "");
    for (std::string line; std::getline(in, line);) {
        addrs.push_back(line.substr(0, line.find("/p2p/")));
    }
    return addrs;
}

// The requested addresses, or else those of the last run.
std::vector<std::string> wanted_listen(const Args &args)
{
    auto last = last_listen(args);
    return args.listen_given || last.empty() ? args.listen
                                             : without_taken_udp_ports(last);
}

debros::Config node_config(const Args &args, const std::vector<std::string> &listen,
                           LogWriter &log)
{
    debros::Config config = args;
    config.listen = listen;
    config.callback_thread = false;
    config.log = [&log](const debros::LogRecord &record) { log.write(record); };
    return config;
}

using Outcome = std::optional<debros::Result<debros::Done>>;

// Runs callbacks until `operation` has its outcome. A signal ends the wait if `listens`
// is set, and so does the time limit (-1: none); then the result is empty.
Outcome await(debros::Node &node, Signals &signals,
              debros::Operation<debros::Done> operation, bool listens, int timeout_ms)
{
    auto outcome = std::make_shared<Outcome>();
    std::move(operation).then(
        [outcome](debros::Result<debros::Done> r) { outcome->emplace(std::move(r)); });
    auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(timeout_ms);
    while (!*outcome) {
        int left = timeout_ms;
        if (timeout_ms >= 0) {
            auto rest = end - std::chrono::steady_clock::now();
            left = static_cast<int>(
                std::chrono::duration_cast<std::chrono::milliseconds>(rest).count());
            if (left <= 0) {
                break;
            }
        }
        pollfd fds[] = {{node.event_fd(), POLLIN, 0},
                        {listens ? signals.fd() : -1, POLLIN, 0}};
        ::poll(fds, 2, left);
        if (fds[1].revents & POLLIN) {
            break;
        }
        node.dispatch();
    }
    return *outcome;
}

// A new node learns from the first log entries who may connect to it, or, outside the
// Raft group, from other members. Until then it would refuse even its own operator.
// Returns false when a signal came first.
bool await_members(debros::Node &node, Signals &signals)
{
    auto end = std::chrono::steady_clock::now() + members_timeout;
    while (std::chrono::steady_clock::now() < end) {
        auto status = node.status().wait();
        if (!status || status->applied_index > 0 || status->members > 0) {
            break;
        }
        if (signals.next(20) != 0) {
            return false;
        }
    }
    return true;
}

// False: the disk has no room for them. The node runs all the same, because only a node
// that runs can delete data.
bool write_files(const Args &args, const NodeHttp &http)
{
    try {
        http.write_url();
        write_file(pid_file(args), std::to_string(::getpid()) + "\n");
    } catch (const Failure &failure) {
        if (failure.code() != exit_unavailable) {
            throw;
        }
        ::unlink(pid_file(args).c_str()); // it names a process of the past
        return false;
    }
    return true;
}

// Removes the file with the process id, however the node ends.
class PidFile
{
  public:
    explicit PidFile(const Args &args) : args_(args)
    {
    }
    PidFile(const PidFile &) = delete;
    PidFile &operator=(const PidFile &) = delete;
    ~PidFile()
    {
        if (read_pid(pid_file(args_)) == ::getpid()) {
            ::unlink(pid_file(args_).c_str());
        }
    }

  private:
    const Args &args_;
};

// Starts the node with `listen`. The result is empty when a signal came first.
std::unique_ptr<debros::Node> start(const Args &args, Signals &signals, LogWriter &log,
                                    const std::vector<std::string> &listen)
{
    auto node = std::make_unique<debros::Node>(node_config(args, listen, log));
    auto starting =
        node->start().timeout(time_to_start(args.request_timeout, args.connect_timeout));
    Outcome outcome = await(*node, signals, std::move(starting), true, -1);
    if (!outcome) {
        return nullptr;
    }
    std::move(*outcome).value();
    return node;
}

// Another program may use the port of the last run. Then any port is used, if the user
// has not requested one.
std::unique_ptr<debros::Node> start_anywhere(const Args &args, Signals &signals,
                                             LogWriter &log)
{
    auto wanted = wanted_listen(args);
    try {
        return start(args, signals, log, wanted);
    } catch (const debros::Error &error) {
        if (error.err() != DEBROS_EBUSY || wanted == args.listen) {
            throw;
        }
    }
    return start(args, signals, log, args.listen);
}

// A join token in a file or in the environment stays there after it was used, so a node
// that is already a member ignores it. A token on the command line is meant for this run.
std::unique_ptr<debros::Node> start_or_join(const Args &args, Signals &signals,
                                            LogWriter &log)
{
    if (args.invite_by_flag && !args.invite.empty()) {
        need_no_cluster(args.data_dir);
    }
    try {
        return start_anywhere(args, signals, log);
    } catch (const debros::Error &error) {
        if (error.err() != DEBROS_EEXISTS || args.invite.empty() || args.invite_by_flag) {
            throw;
        }
    }
    Args member = args;
    member.invite.clear();
    auto node = start_anywhere(member, signals, log);
    std::cerr << "debros: node: warning: node.invite is of another cluster, or from "
                 "before a recovery: this node ignores it\n";
    return node;
}

// SIGHUP means that the log file was moved, or that the certificate is new. Without both
// it ends the node, as when a terminal closes. SIGUSR1 never ends it.
bool reopens(LogWriter &log, NodeHttp &http, int signal)
{
    bool has_files = log.has_file() || http.has_certificate();
    if (signal != SIGUSR1 && (signal != SIGHUP || !has_files)) {
        return false;
    }
    http.reload();
    http.run_chore("the old log file stays in use", [&log] {
        if (!log.reopen()) {
            std::cerr << "debros: node: the log file cannot be opened again: the node "
                         "still uses the old one\n";
        }
    });
    return true;
}

// Returns memory to the system when the node has little to do after a busy time.
class Thrift
{
  public:
    Thrift()
    {
#ifdef __GLIBC__
        ::mallopt(M_ARENA_MAX, 2); // otherwise each thread would keep its own memory
#endif
    }

    void look()
    {
        auto now = std::chrono::steady_clock::now();
        if (now - looked_ < interval) {
            return;
        }
        std::clock_t used = std::clock();
#ifdef __GLIBC__
        if (used - used_ < idle_clocks) {
            ::malloc_trim(0);
        }
#endif
        looked_ = now;
        used_ = used;
    }

  private:
    static constexpr std::chrono::seconds interval{20};
    static constexpr std::clock_t idle_clocks = CLOCKS_PER_SEC; // of processor time: 5 %
    std::chrono::steady_clock::time_point looked_ = std::chrono::steady_clock::now();
    std::clock_t used_ = std::clock();
};

void stop(debros::Node &node, NodeHttp &http, Signals &signals)
{
    using std::chrono::milliseconds;
    auto end = std::chrono::steady_clock::now() + milliseconds(stop_timeout_ms);
    http.stop(http_stop_timeout_ms);
    auto left = std::chrono::ceil<milliseconds>(end - std::chrono::steady_clock::now());
    await(node, signals, node.stop(), false, std::max(1, static_cast<int>(left.count())));
}

int run_node(const Configuration &config)
{
    Args args = config.node();
    need_data_dir(args.data_dir);
    Signals signals({SIGINT, SIGTERM, SIGHUP}, {SIGUSR1}); // each signal ends a start
    ::umask(::umask(S_IRWXG | S_IRWXO) & ~S_IRWXU);       // it opens its own files again
    Thrift thrift;
    LogWriter log(args.log_file, args.log_json);
    if (args.invite.empty()) {
        need_cluster(args.data_dir);
    } else {
        make_directory(args.data_dir);
    }
    std::atomic<bool> lacks_files = false; // and no chore writes them
    NodeHttp http(config, wanted_listen(args), log);
    http.configure(args);
    auto started = start_or_join(args, signals, log);
    if (!started) {
        return exit_interrupted;
    }
    debros::Node &node = http.keep(std::move(started));
    PidFile pid(args);
    if (await_members(node, signals)) {
        http.start();
        lacks_files = !write_files(args, http);
        auto addrs = node.listen_addrs();
        std::cout << "ready " + (addrs.empty() ? "" : addrs.front()) + "\n" +
                         http.announcement()
                  << std::flush;
        signals.take_all();
        int signal = 0;
        while (signal == 0 || reopens(log, http, signal)) {
            node.check(); // throws an exception when the node has stopped by itself
            thrift.look();
            if (lacks_files.exchange(false)) {
                http.run_chore("node.pid is missing",
                               [&] { lacks_files = !write_files(args, http); });
            }
            signal = http.serve(signals, check_interval_ms);
        }
    }
    stop(node, http, signals);
    return exit_done;
}

int run(const Given &command)
{
    Configuration config = checked_configuration(command.config, "node");
    check_http(http_settings(config));
    if (command.check_only) {
        std::cout << "the configuration is valid" << std::endl;
        return exit_done;
    }
    return run_node(config);
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Given>();
    Command command = app.command("node", "run a node until Ctrl-C or SIGTERM");
    add_node_options(command, args->config);
    command.flag("--check-config", args->check_only,
                 "check the configuration and exit: 0 if it is valid, else 2");
    command.run(run, args);
}

} // namespace cli::cmd_node
