#include "process/signals.hpp"

#include "errors.hpp"
#include "system.hpp"

#include <cerrno>
#include <cstring>
#include <thread>

#include <poll.h>
#ifdef DBR_LINUX
#include <sys/signalfd.h>
#endif
#include <sys/stat.h>
#include <unistd.h>

namespace cli
{

#ifdef DBR_LINUX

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

#else

static volatile std::sig_atomic_t signal_writer = -1;
static volatile std::sig_atomic_t signal_owner = 0;

static void write_signal(int number)
{
    int err = errno;
    auto byte = static_cast<unsigned char>(number);
    if (::getpid() == signal_owner) {
        (void)::send(signal_writer, &byte, 1, 0);
    } else { // a child before its exec
        std::signal(number, SIG_DFL);
        std::raise(number);
    }
    errno = err;
}

Signals::Signals(std::initializer_list<int> numbers, std::initializer_list<int> later)
{
    int ends[2];
    if (open_socket_pair(ends, Blocking::no) != 0) {
        throw Failure(exit_failed, std::string("socketpair: ") + std::strerror(errno));
    }
    fd_ = ends[0];
    signal_writer = ends[1];
    signal_owner = ::getpid();
    sigemptyset(&all_);
    auto take = [this](std::initializer_list<int> some, int how) {
        struct sigaction action = {};
        action.sa_handler = write_signal;
        action.sa_flags = SA_RESTART;
        sigemptyset(&action.sa_mask);
        for (int number : some) {
            sigaddset(&all_, number);
            sigaddset(&action.sa_mask, number);
            sigaction(number, &action, nullptr);
        }
        pthread_sigmask(how, &action.sa_mask, nullptr);
    };
    take(later, SIG_BLOCK);
    take(numbers, SIG_UNBLOCK);
}

// The descriptors stay open for signals that arrive late.
Signals::~Signals() = default;

void Signals::take_all()
{
    pthread_sigmask(SIG_UNBLOCK, &all_, nullptr);
}

int Signals::next(int timeout_ms)
{
    pollfd waiting{fd_, POLLIN, 0};
    unsigned char number = 0;
    (void)::poll(&waiting, 1, timeout_ms); // the signal itself can interrupt it
    return ::recv(fd_, &number, 1, 0) == 1 ? number : 0;
}

#endif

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
        // Linux always reports it. macOS must be asked, and would take a socket that is
        // closed only in the other direction for closed.
        struct stat file = {};
        bool is_fifo = ::fstat(STDOUT_FILENO, &file) == 0 && S_ISFIFO(file.st_mode);
        pollfd out{STDOUT_FILENO, static_cast<short>(is_fifo ? POLLHUP : 0), 0};
        while (::poll(&out, 1, -1) < 0 && errno == EINTR) {
        }
        if ((out.revents & (POLLERR | POLLHUP)) != 0) {
            std::signal(SIGPIPE, SIG_DFL);
            std::raise(SIGPIPE);
        }
    }).detach();
}

} // namespace cli
