#include "process/process.hpp"

#include "errors.hpp"
#include "files.hpp"
#include "system.hpp"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <thread>

#include <fcntl.h>
#ifdef DBR_LINUX
#include <sys/prctl.h>
#endif
#include <sys/wait.h>
#include <unistd.h>

namespace cli
{
namespace
{

// Only Linux signals the end of a parent. Elsewhere the child looks for it.
[[maybe_unused]] constexpr const char *parent_variable = "_DEBROS_PARENT";
[[maybe_unused]] constexpr std::chrono::milliseconds parent_look_interval{200};

// Between fork and exec, only functions that are safe there may be called.
[[noreturn]] void become(const char *path, char *const *argv, char *const *variables,
                         int log, pid_t parent)
{
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    // Ctrl-C is only for the parent process, which then stops its children in order.
    setpgid(0, 0);
#ifdef DBR_LINUX
    prctl(PR_SET_PDEATHSIG, SIGTERM);
#endif
    if (getppid() == parent && dup2(log, STDOUT_FILENO) >= 0 &&
        dup2(log, STDERR_FILENO) >= 0) {
        execve(path, argv, variables);
    }
    _exit(exit_failed);
}

// npx starts the program by a shell, and passes SIGTERM only to that shell.
bool is_child_of_npx()
{
    const char *event = std::getenv("npm_lifecycle_event");
    const char *script = std::getenv("npm_lifecycle_script");
    if (event == nullptr || script == nullptr || std::strcmp(event, "npx") != 0) {
        return false;
    }
    std::string name = script;
    return name == "debros" || name == "'debros'" || name == "\"debros\"";
}

} // namespace

pid_t spawn_self(const std::vector<std::string> &args, const std::string &log)
{
    std::vector<char *> argv = {const_cast<char *>("debros")};
    for (const auto &arg : args) {
        argv.push_back(const_cast<char *>(arg.c_str()));
    }
    argv.push_back(nullptr);
    const char *path = program_path();
    std::vector<char *> variables;
#ifndef DBR_LINUX
    std::string own = parent_variable + ("=" + std::to_string(getpid()));
    variables.push_back(own.data());
#endif
    for (char **at = environ; at && *at; at++) {
        variables.push_back(*at);
    }
    variables.push_back(nullptr);
    int fd = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (fd < 0) {
        throw_errno("cannot write", log);
    }
    pid_t parent = getpid();
    pid_t pid = ::fork();
    if (pid == 0) {
        become(path, argv.data(), variables.data(), fd, parent);
    }
    ::close(fd);
    if (pid < 0) {
        throw Failure(exit_failed,
                      std::string("cannot start a process: ") + std::strerror(errno));
    }
    return pid;
}

void follow_parent()
{
    bool is_of_npx = is_child_of_npx();
    if (is_of_npx) {
        ::unsetenv("npm_lifecycle_script"); // descendants have other parents
    }
#ifdef DBR_LINUX
    if (is_of_npx) {
        prctl(PR_SET_PDEATHSIG, SIGTERM);
    }
#else
    const char *number = std::getenv(parent_variable);
    if (number == nullptr && !is_of_npx) {
        return;
    }
    pid_t parent = number != nullptr ? std::atoi(number) : ::getppid();
    ::unsetenv(parent_variable);
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    std::thread([parent] {
        while (::getppid() == parent) {
            std::this_thread::sleep_for(parent_look_interval);
        }
        ::kill(::getpid(), SIGTERM);
    }).detach();
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
#endif
}

std::string describe_end(int wait_status)
{
    if (WIFSIGNALED(wait_status)) {
        int number = WTERMSIG(wait_status);
        return "was killed by signal " + std::to_string(number) + " (" +
               strsignal(number) + ")";
    }
    return "exited with " + std::to_string(WEXITSTATUS(wait_status));
}

} // namespace cli
