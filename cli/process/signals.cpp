#include "process/signals.hpp"

#include "errors.hpp"

#include <cerrno>
#include <cstring>
#include <thread>

#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

namespace cli
{

Signals::Signals(std::initializer_list<int> numbers, std::initializer_list<int> later)
{
    sigset_t set;
    sigemptyset(&set);
    for (int number : numbers) {
        sigaddset(&set, number);
    }
    all_ = set;
    for (int number : later) {
        sigaddset(&all_, number);
    }
    sigprocmask(SIG_BLOCK, &all_, nullptr);
    fd_ = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    if (fd_ < 0) {
        throw Failure(exit_failed, std::string("signalfd: ") + std::strerror(errno));
    }
}

Signals::~Signals()
{
    ::close(fd_);
}

void Signals::take_all()
{
    signalfd(fd_, &all_, 0);
}

int Signals::next(int timeout_ms)
{
    pollfd waiting{fd_, POLLIN, 0};
    signalfd_siginfo info;
    if (::poll(&waiting, 1, timeout_ms) <= 0 ||
        ::read(fd_, &info, sizeof info) != static_cast<ssize_t>(sizeof info)) {
        return 0;
    }
    return static_cast<int>(info.ssi_signo);
}

static void end_at_once(int)
{
    static const char text[] =
        "\ndebros: interrupted; an unfinished write may or may not have been applied\n";
    ssize_t ignored = ::write(STDERR_FILENO, text, sizeof text - 1);
    (void)ignored;
    ::_exit(exit_interrupted);
}

static volatile std::sig_atomic_t seen = 0;

static void note(int)
{
    seen = 1;
    exit_on_interrupt(); // a second Ctrl-C ends the program at once
}

void note_interrupt()
{
    struct sigaction action {
    };
    action.sa_handler = note;
    sigaction(SIGINT, &action, nullptr);
}

bool interrupted()
{
    return seen != 0;
}

void exit_on_interrupt()
{
    struct sigaction action {
    };
    action.sa_handler = end_at_once;
    sigaction(SIGINT, &action, nullptr);
}

void exit_quietly_on_interrupt()
{
    struct sigaction action {
    };
    action.sa_handler = [](int) { ::_exit(exit_interrupted); };
    sigaction(SIGINT, &action, nullptr);
}

void end_without_reader()
{
    std::thread([] {
        pollfd out{STDOUT_FILENO, 0, 0}; // errors are always reported
        while (::poll(&out, 1, -1) < 0 && errno == EINTR) {
        }
        if ((out.revents & (POLLERR | POLLHUP)) != 0) {
            std::signal(SIGPIPE, SIG_DFL);
            std::raise(SIGPIPE);
        }
    }).detach();
}

} // namespace cli
