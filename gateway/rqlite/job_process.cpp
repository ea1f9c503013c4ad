#include "gateway/rqlite/job_process.hpp"

#include "gateway/rqlite/job_protocol.hpp"
#include "system.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

namespace gateway::rqlite
{
namespace
{

constexpr std::size_t max_job_answer_bytes = 4096;
constexpr int collect_interval_ms = 2;

// Returns 0 or an errno. Unlike fork(), it does not copy the page tables of the node.
int spawn_this_program(pid_t &pid, std::vector<std::string> &args, int input)
{
    std::vector<char *> argv;
    argv.reserve(args.size() + 1);
    for (std::string &arg : args) {
        argv.push_back(arg.data());
    }
    argv.push_back(nullptr);
    sigset_t none;
    sigemptyset(&none);
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_t actions;
    posix_spawnattr_init(&attributes);
    posix_spawn_file_actions_init(&actions);
    // With a group of its own, it gets no Ctrl-C: the node stops it in order.
    short flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP;
#ifdef __APPLE__ // there a new socket is inheritable for a moment
    flags |= POSIX_SPAWN_CLOEXEC_DEFAULT;
    posix_spawn_file_actions_addinherit_np(&actions, STDOUT_FILENO);
    posix_spawn_file_actions_addinherit_np(&actions, STDERR_FILENO);
#endif
    posix_spawnattr_setflags(&attributes, flags);
    posix_spawnattr_setsigmask(&attributes, &none);
    int err = posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    if (err == 0) {
        err = posix_spawn(&pid, cli::program_path(), &actions, &attributes, argv.data(),
                          environ);
    }
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return err;
}

std::string no_process(int err)
{
    return "the node cannot start a process for the file: " +
           std::generic_category().message(err);
}

// 0: there is no process, and `input` has got an answer in its place.
pid_t spawn_or_answer(std::vector<std::string> &args, int input) noexcept
{
    try {
        pid_t pid = 0;
        int err = spawn_this_program(pid, args, input);
        if (err == 0) {
            return pid;
        }
        std::string answer = std::to_string(DEBROS_EBUSY) + " 0 " + no_process(err);
        ::send(input, answer.data(), answer.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
        return 0;
    } catch (const std::bad_alloc &) {
        return 0;
    }
}

bool take_number(std::string_view &text, int &number)
{
    auto read = std::from_chars(text.data(), text.data() + text.size(), number);
    text.remove_prefix(static_cast<std::size_t>(read.ptr - text.data()));
    if (read.ec != std::errc() || text.substr(0, 1) != " ") {
        return false;
    }
    text.remove_prefix(1);
    return true;
}

Error outcome_of_job(std::string_view answer)
{
    Error error;
    if (!take_number(answer, error.code) || !take_number(answer, error.reason)) {
        return {DEBROS_EIO, DEBROS_REASON_OUTCOME_UNKNOWN,
                "the process for the file has ended without an answer: a load is either "
                "complete, or has changed no table"};
    }
    error.message = answer;
    return error;
}

} // namespace

JobProcess::JobProcess(Context &context, std::vector<std::string> args,
                       const std::string &token, Ended ended)
    : context_(context), ended_(std::move(ended)), next_look_(context.loop)
{
    args.insert(args.begin(), {"debros", job::command});
    std::string line = token + "\n";
    std::replace(line.begin(), line.end() - 1, '\n', ' '); // a token can have white space
    int pair[2] = {-1, -1};
    int err = cli::open_socket_pair(pair, cli::Blocking::yes) == 0 ? 0 : errno;
    socket_ = pair[0];
    if (err != 0) {
        throw Refusal(DEBROS_EBUSY, no_process(err));
    }
    ::fcntl(socket_, F_SETFL, O_NONBLOCK); // send() of macOS ignores MSG_DONTWAIT
    auto spawn = [pid = pid_, args = std::move(args), input = pair[1]]() mutable {
        *pid = spawn_or_answer(args, input);
        ::close(input);
    };
    try {
        if (::send(socket_, line.data(), line.size(), 0) !=
                static_cast<ssize_t>(line.size()) ||
            !context_.loop.watch(socket_, POLLIN, [this] { read_answer(); })) {
            throw Refusal(DEBROS_EBUSY, no_process(ENOMEM));
        }
        context_.disk.run(std::move(spawn)); // the system reads the program's file
    } catch (const std::exception &) {
        context_.loop.unwatch(socket_);
        ::close(socket_);
        ::close(pair[1]);
        throw;
    }
    context_.n_pending++;
}

JobProcess::~JobProcess()
{
    context_.n_pending--;
    context_.loop.unwatch(socket_);
    ::close(socket_);
}

void JobProcess::stop() const
{
    ::shutdown(socket_, SHUT_WR);
}

void JobProcess::read_answer()
{
    char bytes[max_job_answer_bytes];
    ssize_t size = ::recv(socket_, bytes, sizeof bytes, MSG_DONTWAIT);
    if (size > 0) {
        answer_.append(bytes, static_cast<std::size_t>(size));
        answer_.resize(std::min(answer_.size(), max_job_answer_bytes));
    } else if (size == 0 || (errno != EAGAIN && errno != EINTR)) {
        next_look_.start(0, [this] { collect(); });
        context_.loop.unwatch(socket_);
    }
}

// The socket closes a moment before the process has ended.
void JobProcess::collect()
{
    if (*pid_ != 0 && ::waitpid(*pid_, nullptr, WNOHANG) == 0) {
        next_look_.start(collect_interval_ms, [this] { collect(); });
        return;
    }
    Ended ended = std::move(ended_);
    ended(outcome_of_job(answer_));
}

} // namespace gateway::rqlite
