#include "system.hpp"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cmath>
#include <cstdlib>
#include <fstream>
#include <string>

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <unistd.h>
#ifndef DBR_LINUX
#include <uv.h>
#endif

namespace cli
{

#ifdef DBR_LINUX

static int socket_flags(Blocking blocking)
{
    return SOCK_CLOEXEC | (blocking == Blocking::no ? SOCK_NONBLOCK : 0);
}

int open_socket(int family, int type, Blocking blocking)
{
    return ::socket(family, type | socket_flags(blocking), 0);
}

int accept_socket(int listener, sockaddr *from, socklen_t *size)
{
    return ::accept4(listener, from, size, socket_flags(Blocking::no));
}

int open_socket_pair(int ends[2], Blocking blocking)
{
    return ::socketpair(AF_UNIX, SOCK_STREAM | socket_flags(blocking), 0, ends);
}

// It stays this version after an upgrade has replaced the file.
const char *program_path()
{
    return "/proc/self/exe";
}

std::uint64_t resident_bytes()
{
    std::uint64_t size = 0;
    std::uint64_t resident = 0;
    std::ifstream("/proc/self/statm") >> size >> resident;
    return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

#else

static int set_socket_flags(int fd, Blocking blocking)
{
    if (fd >= 0) {
        ::fcntl(fd, F_SETFD, FD_CLOEXEC);
        ::fcntl(fd, F_SETFL, blocking == Blocking::no ? O_NONBLOCK : 0);
    }
    return fd;
}

int open_socket(int family, int type, Blocking blocking)
{
    return set_socket_flags(::socket(family, type, 0), blocking);
}

int accept_socket(int listener, sockaddr *from, socklen_t *size)
{
    return set_socket_flags(::accept(listener, from, size), Blocking::no);
}

int open_socket_pair(int ends[2], Blocking blocking)
{
    if (::socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) {
        return -1;
    }
    set_socket_flags(ends[0], blocking);
    set_socket_flags(ends[1], blocking);
    return 0;
}

const char *program_path()
{
    static const std::string path = [] {
        char text[PATH_MAX];
        std::size_t size = sizeof text;
        return std::string(uv_exepath(text, &size) == 0 ? text : "");
    }();
    return path.c_str();
}

std::uint64_t resident_bytes()
{
    std::size_t bytes = 0;
    return uv_resident_set_memory(&bytes) == 0 ? bytes : 0;
}

#endif

// poll() of macOS does not work on each terminal.
bool await_stdin(int timeout_ms)
{
    fd_set input;
    FD_ZERO(&input);
    FD_SET(STDIN_FILENO, &input);
    timeval time{timeout_ms / 1000, static_cast<suseconds_t>(timeout_ms % 1000) * 1000};
    return ::select(STDIN_FILENO + 1, &input, nullptr, nullptr, &time) != 0;
}

// Every namespace and every connection needs open files. The usual soft limit is 1,024,
// and 256 on macOS. There the hard limit is infinite, but a high value can be refused.
void raise_file_limit()
{
    constexpr rlim_t plenty = 1U << 20U;
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return;
    }
    rlim_t before = limit.rlim_cur;
    limit.rlim_cur = limit.rlim_max == RLIM_INFINITY ? plenty : limit.rlim_max;
    while (limit.rlim_cur > before && ::setrlimit(RLIMIT_NOFILE, &limit) != 0) {
        limit.rlim_cur /= 2;
    }
}

std::from_chars_result read_number(const char *begin, const char *end, double &out)
{
#if defined(DBR_LINUX) && (defined(__cpp_lib_to_chars) || _LIBCPP_VERSION >= 200000)
    return std::from_chars(begin, end, out);
#else
    // The program leaves LC_NUMERIC at "C".
    std::string text(begin, end);
    text.resize(std::min(text.find_first_not_of("0123456789+-.eE"), text.size()));
    char *stop = nullptr;
    errno = 0;
    double value = std::strtod(text.c_str(), &stop);
    if (stop == text.c_str() || text[0] == '+') {
        return {begin, std::errc::invalid_argument};
    }
    bool fits = errno != ERANGE || (value != 0 && std::isfinite(value));
    out = fits ? value : out;
    return {begin + (stop - text.c_str()),
            fits ? std::errc() : std::errc::result_out_of_range};
#endif
}

} // namespace cli
