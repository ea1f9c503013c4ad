#include "process/dev_cluster.hpp"

#include "errors.hpp"
#include "files.hpp"
#include "process/node_http.hpp"
#include "process/process.hpp"
#include "shell_word.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <future>
#include <iostream>

#include <sys/wait.h>
#include <unistd.h>

namespace cli
{
namespace
{

using Clock = std::chrono::steady_clock;

const std::chrono::seconds start_timeout{120};
const std::chrono::seconds kill_after{10};
const std::chrono::milliseconds probe_timeout{2000};
const int probe_interval_ms = 100;
const size_t voters_wanted = 3;
const size_t bootstrap_peers = 8; // for each node
const size_t raft_members = 5;
const size_t joins_at_once = 5;
const size_t asked_at_once = 10;

std::string node_dir(const DevArgs &args, size_t number)
{
    return args.data_dir + "/node" + std::to_string(number);
}

// A node that has run before has an address and need not join again.
bool has_run(const std::string &dir)
{
    return exists(dir + "/peer.info");
}

// The cluster expects all nodes that it has.
size_t count_nodes(const DevArgs &args)
{
    size_t n = args.nodes;
    while (has_run(node_dir(args, n + 1))) {
        n++;
    }
    return n;
}

ClientSettings probe_settings()
{
    ClientSettings settings;
    settings.request_timeout = probe_timeout;
    return settings;
}

bool is_refusal(const std::exception &problem)
{
    const auto *failure = dynamic_cast<const Failure *>(&problem);
    const auto *error = dynamic_cast<const debros::Error *>(&problem);
    return (failure && failure->code() == exit_refused) ||
           (error && error->err() == DEBROS_EACCES);
}

std::string last_line(const std::string &path)
{
    std::string text = exists(path) ? read_all(path) : "";
    while (!text.empty() && text.back() == '\n') {
        text.pop_back();
    }
    return text.substr(text.rfind('\n') + 1);
}

} // namespace

DevCluster::DevCluster(const DevArgs &args, const Configuration &config, Signals &signals)
    : args_(args), signals_(signals), members_(count_nodes(args)),
      http_(args.http, members_.size(), args.data_dir, config)
{
    size_t n = members_.size();
    if (n > args.nodes) {
        std::cerr << "debros: dev: " << args.data_dir << " holds " << n
                  << " nodes: starting all of them\n";
    }
    for (size_t i = 1; i <= n; i++) {
        members_[i - 1].dir = node_dir(args, i);
        members_[i - 1].joined = has_run(node_dir(args, i));
    }
}

DevCluster::~DevCluster()
{
    for (auto &member : members_) {
        if (member.pid > 0) {
            ::kill(member.pid, SIGKILL);
            ::waitpid(member.pid, nullptr, 0);
        }
    }
}

// The nodes read the same file and environment, so settings that must differ are set
// here.
std::vector<std::string> DevCluster::node_args(const Member &member) const
{
    std::vector<std::string> args = {"node",
                                     "--data-dir",
                                     member.dir,
                                     "--set",
                                     "node.invite=",
                                     "--set",
                                     "node.advertise_addresses=",
                                     "--set",
                                     "security.identity_file=",
                                     "--set",
                                     "logging.output_file=",
                                     "--set",
                                     "discovery.bootstrap_peers="};
    auto index = static_cast<size_t>(&member - members_.data());
    args.insert(args.end(), {"--name", "node" + std::to_string(index + 1)});
    auto http = http_.node_args(index);
    args.insert(args.end(), http.begin(), http.end());
    // 0: the port of the last run, or any
    size_t port = args_.base_port != 0 ? args_.base_port + index : 0;
    args.insert(args.end(), {"--listen", "/ip4/127.0.0.1/tcp/" + std::to_string(port)});
    if (!args_.config.empty()) {
        args.insert(args.end(), {"--config", args_.config});
    }
    if (args_.open) {
        args.push_back("--open");
    }
    return args;
}

// Without a file of settings, a short command has the same effect.
std::string DevCluster::restart_command(const Member &member) const
{
    std::string text = "debros";
    if (args_.config.empty()) {
        text += " node --data-dir " + shell_word(member.dir) + " --name node" +
                std::to_string(&member - members_.data() + 1) +
                (args_.open ? " --open" : "");
        return text + http_.restart_args(member.url);
    }
    for (const std::string &word : node_args(member)) {
        text += " " + shell_word(word);
    }
    return text + http_.restart_args(member.url);
}

void DevCluster::launch(Member &member, const std::string &invite)
{
    make_directory(member.dir);
    std::vector<std::string> args = node_args(member);
    size_t n = 0;
    for (const auto &other : members_) {
        std::string addr = &other == &member ? "" : read_line(other.dir + "/peer.info");
        if (!addr.empty() && n++ < bootstrap_peers) {
            args.insert(args.end(), {"--bootstrap", addr});
        }
    }
    if (!invite.empty()) {
        args.insert(args.end(), {"--invite", invite});
    }
    member.pid = spawn_self(args, member.dir + "/node.log");
}

// node.pid is written when the node listens.
void DevCluster::await_pid(Member &member)
{
    auto end = Clock::now() + start_timeout;
    while (read_pid(member.dir + "/node.pid") != member.pid) {
        pause(20);
        if (Clock::now() > end) {
            throw Failure(exit_unavailable, member.dir + " does not start: see " +
                                                member.dir + "/node.log");
        }
    }
    member.url = read_line(url_file(member.dir));
}

std::vector<std::string> DevCluster::invites(size_t count)
{
    auto end = Clock::now() + start_timeout;
    std::vector<std::string> texts;
    while (texts.size() < count) {
        try {
            Options options;
            options.node = members_[0].dir;
            Session session(resolve_target(options), probe_settings());
            while (texts.size() < count) {
                texts.push_back(session.node().invite().get());
            }
        } catch (const std::exception &problem) {
            if (is_refusal(problem) || Clock::now() > end) {
                throw;
            }
        }
        pause(texts.size() < count ? probe_interval_ms : 0);
    }
    return texts;
}

// The first members join one after the other, because each of them changes the Raft
// group.
void DevCluster::add_members()
{
    std::vector<Member *> coming;
    for (auto &member : members_) {
        if (!member.joined) {
            coming.push_back(&member);
        }
    }
    auto texts = invites(coming.size());
    for (size_t i = 0; i < coming.size();) {
        bool is_first = coming[i] < members_.data() + raft_members;
        size_t end = std::min(coming.size(), i + (is_first ? 1 : joins_at_once));
        for (size_t n = i; n < end; n++) {
            launch(*coming[n], texts[n]);
        }
        for (; i < end; i++) {
            await_pid(*coming[i]);
        }
    }
}

bool DevCluster::answers(Member &member, bool &votes)
{
    // Its operator has taken the key away, so the node cannot be asked. It runs.
    if (!exists(member.dir + "/operator.key")) {
        votes = true;
        return true;
    }
    try {
        if (!member.session) {
            Options options;
            options.node = member.dir;
            member.session =
                std::make_unique<Session>(resolve_target(options), probe_settings());
        }
        auto &node = member.session->node();
        auto one = node.sql().query("SELECT 1").timeout(probe_timeout).wait();
        if (!one && one.error().err() != DEBROS_ENOTFOUND) { // `default` can be dropped
            throw debros::Error(one.error());
        }
        debros::Status status = node.status().timeout(probe_timeout).get();
        // A member without a vote sends its client to the leader, which then answers.
        std::string address = read_all(member.dir + "/peer.info");
        if (address.find(status.node_id) == std::string::npos) {
            member.session.reset();
            return true;
        }
        debros_role role = status.role;
        votes = role == DEBROS_ROLE_LEADER || role == DEBROS_ROLE_FOLLOWER ||
                role == DEBROS_ROLE_CANDIDATE;
        return true;
    } catch (const std::exception &problem) {
        member.session.reset();
        // The same if the key was revoked. A new member may only not know its key yet.
        votes = member.joined && is_refusal(problem);
        return votes;
    }
}

void DevCluster::await_all()
{
    auto end = Clock::now() + start_timeout;
    for (;;) {
        size_t n_answer = 0, n_voters = 0;
        for (size_t i = 0; i < members_.size(); i += asked_at_once) {
            struct Answer {
                bool is_there = false, votes = false;
            };
            std::vector<std::future<Answer>> asked;
            for (size_t n = i; n < std::min(members_.size(), i + asked_at_once); n++) {
                asked.push_back(std::async(std::launch::async, [this, n] {
                    Answer answer;
                    answer.is_there = answers(members_[n], answer.votes);
                    return answer;
                }));
            }
            for (auto &one : asked) {
                Answer answer = one.get();
                n_answer += answer.is_there;
                n_voters += answer.votes;
            }
            pause(0);
        }
        if (n_answer == members_.size() &&
            n_voters >= std::min(members_.size(), voters_wanted)) {
            break;
        }
        if (Clock::now() > end) {
            throw Failure(exit_unavailable,
                          "the cluster does not start: " + std::to_string(n_answer) +
                              " of " + std::to_string(members_.size()) +
                              " nodes answer, " + std::to_string(n_voters) +
                              " of them vote; see node.log in their folders");
        }
        pause(probe_interval_ms);
    }
    for (auto &member : members_) {
        member.session.reset();
    }
}

// False: the operator has taken away the right to do it, or the namespace.
bool DevCluster::grant_tokens()
{
    auto end = Clock::now() + start_timeout;
    for (;;) {
        try {
            Options options;
            options.node = members_[0].dir;
            Session session(resolve_target(options), probe_settings());
            http_.grant(session.node());
            return true;
        } catch (const std::exception &problem) {
            const auto *error = dynamic_cast<const debros::Error *>(&problem);
            if (is_refusal(problem) || (error && error->err() == DEBROS_ENOTFOUND) ||
                !exists(members_[0].dir + "/operator.key")) {
                std::cerr << "debros: dev: warning: the tokens in " << args_.data_dir
                          << " may have no roles: " << problem.what() << "\n";
                return false;
            }
            if (Clock::now() > end) {
                throw;
            }
        }
        pause(probe_interval_ms);
    }
}

void DevCluster::await_http()
{
    auto end = Clock::now() + start_timeout;
    for (const auto &member : members_) {
        while (!http_.accepts_tokens(member.url)) {
            if (Clock::now() > end) {
                throw Failure(exit_unavailable, member.url +
                                                    " does not accept the tokens: see " +
                                                    member.dir + "/node.log");
            }
            pause(probe_interval_ms);
        }
    }
}

std::string DevCluster::http_lines() const
{
    std::vector<std::string> urls;
    for (const auto &member : members_) {
        urls.push_back(member.url);
    }
    return http_.announcement(urls);
}

void DevCluster::start()
{
    Member &first = members_[0];
    if (!exists(first.dir + "/cluster.json")) {
        for (const Member &other : members_) {
            if (other.joined && &other != &first) {
                throw Failure(
                    exit_conflict,
                    other.dir + " belongs to a cluster, but " + first.dir +
                        " does not: put that folder back, or choose another --data-dir");
            }
        }
        make_directory(args_.data_dir);
        debros::Config config;
        config.data_dir = first.dir;
        debros::init(config);
    }
    http_.keep_tokens();
    first.joined = true;
    for (auto &member : members_) {
        if (member.joined) {
            launch(member, "");
        }
    }
    for (auto &member : members_) {
        if (member.joined) {
            await_pid(member);
        }
    }
    add_members();
    await_all();
    if (http_.is_on() && grant_tokens()) {
        await_http();
    }
}

// Waits, and checks for nodes that have ended and for a signal to stop.
void DevCluster::pause(int ms)
{
    reap(true);
    int number = signals_.next(ms);
    if (number != 0 && number != SIGCHLD) {
        throw Interrupted();
    }
}

// Collects ended child processes and returns whether there were any. `starting`: an ended
// process is an error.
bool DevCluster::reap(bool starting)
{
    bool any = false;
    int status = 0;
    for (auto &member : members_) {
        if (member.pid <= 0 || ::waitpid(member.pid, &status, WNOHANG) != member.pid) {
            continue;
        }
        any = true;
        std::string text = member.dir + " (pid " + std::to_string(member.pid) + ") " +
                           describe_end(status);
        member.pid = 0;
        if (starting) {
            int code = WIFEXITED(status) ? WEXITSTATUS(status) : exit_failed;
            throw Failure(code ? code : exit_failed,
                          text + ": " + last_line(member.dir + "/node.log"));
        }
        std::cerr << "debros: dev: " << text
                  << "; the other nodes continue. Its log: " << member.dir
                  << "/node.log; start it again: " << restart_command(member)
                  << std::endl;
    }
    return any;
}

bool DevCluster::running() const
{
    return std::any_of(members_.begin(), members_.end(),
                       [](const Member &member) { return member.pid > 0; });
}

void DevCluster::watch()
{
    for (;;) {
        int number = signals_.next(1000);
        reap(false);
        if (number != 0 && number != SIGCHLD) {
            return;
        }
    }
}

void DevCluster::stop()
{
    for (auto &member : members_) {
        member.session.reset();
        if (member.pid > 0) {
            ::kill(member.pid, SIGTERM);
        }
    }
    auto end = Clock::now() + kill_after;
    while (running() && Clock::now() < end) {
        for (auto &member : members_) {
            if (member.pid > 0 && ::waitpid(member.pid, nullptr, WNOHANG) == member.pid) {
                member.pid = 0;
            }
        }
        ::usleep(20000);
    }
    for (auto &member : members_) {
        if (member.pid > 0) {
            std::cerr << "debros: dev: " << member.dir
                      << " does not stop: killing it (pid " << member.pid << ")\n";
            ::kill(member.pid, SIGKILL);
            ::waitpid(member.pid, nullptr, 0);
            member.pid = 0;
        }
    }
}

} // namespace cli
