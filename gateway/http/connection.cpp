#include "gateway/http/connection.hpp"

#include "gateway/http/limits.hpp"
#include "system.hpp"

#include <cerrno>

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>
#ifdef DBR_LINUX
#include <linux/tcp.h>
#include <sys/epoll.h>
#endif

namespace gateway
{
namespace
{

// A client such as `nc` closes its half after the request, and still reads the answer.
const int hang_up_delay_ms = 250;

} // namespace

#ifdef DBR_LINUX

// libmicrohttpd tells nothing before a head is complete, so the kernel counts.
std::uint64_t Connection::input_so_far() const
{
    tcp_info info{};
    socklen_t size = sizeof info;
    ::getsockopt(fd_, IPPROTO_TCP, TCP_INFO, &info, &size);
    return info.tcpi_bytes_received;
}

// See connect(2): it resets the connection, and keeps the descriptor.
void Connection::send_reset() const
{
    sockaddr nobody{};
    nobody.sa_family = AF_UNSPEC;
    // NOLINTNEXTLINE(bugprone-unused-return-value): it is shut down in any case
    (void)::connect(fd_, &nobody, sizeof nobody);
}

void Connection::watch_hang_up()
{
    loop_.watch(fd_, EPOLLRDHUP | EPOLLONESHOT, [this] {
        has_hung_up_ = true;
        report_hang_up();
    });
}

void Connection::report_hang_up()
{
    if (has_hung_up_ && is_in_request_) {
        hang_up_.start(hang_up_delay_ms, on_hang_up_);
    }
}

void Connection::ask_for_turn()
{
}

#else

constexpr int hang_up_look_ms = 100;
#ifdef POLLRDHUP
constexpr short half_closed = POLLRDHUP;
#else
constexpr short half_closed = POLLHUP;
#endif

std::uint64_t Connection::input_so_far() const
{
    return n_inputs_;
}

// Only closing resets it. libmicrohttpd owns the descriptor, so that gets a dead socket.
void Connection::send_reset() const
{
    int ends[2];
    if (cli::open_socket_pair(ends, cli::Blocking::no) == 0) {
        ::dup2(ends[0], fd_);
        ::fcntl(fd_, F_SETFD, FD_CLOEXEC);
        ::close(ends[0]);
        ::close(ends[1]);
    }
}

// poll() cannot wait for a hang-up behind unread bytes, so report_hang_up() looks for it.
void Connection::watch_hang_up()
{
}

void Connection::report_hang_up()
{
    if (has_hung_up_) {
        hang_up_.start(hang_up_delay_ms, on_hang_up_);
        return;
    }
    hang_up_.start(hang_up_look_ms, [this] {
        pollfd own{fd_, POLLIN | half_closed, 0};
        has_hung_up_ = ::poll(&own, 1, 0) > 0 && (own.revents & ~POLLIN) != 0;
        report_hang_up();
    });
}

void Connection::ask_for_turn()
{
    loop_.skip_wait();
}

#endif

Connection::Connection(Loop &loop, int fd) : loop_(loop), fd_(fd), hang_up_(loop)
{
    watch_hang_up();
}

Connection::~Connection()
{
    ask_for_turn();
    loop_.unwatch(fd_);
}

bool Connection::await(std::uint32_t events, Task ready)
{
    loop_.unwatch(fd_);
    return loop_.watch(fd_, events, [this, ready = std::move(ready)] {
        loop_.unwatch(fd_);
        ready();
        watch_hang_up();
    });
}

void Connection::begin_request(Task on_hang_up)
{
    is_in_request_ = true;
    on_hang_up_ = std::move(on_hang_up);
    report_hang_up();
}

void Connection::end_request()
{
    is_in_request_ = false;
    hang_up_.stop();
    input_before_head_.reset();
    head_began_.reset();
}

void Connection::check_head(Clock::time_point now)
{
    if (is_in_request_) {
        return;
    }
    if (head_began_) {
        if (now - *head_began_ >= std::chrono::milliseconds(head_timeout_ms)) {
            cut();
        }
    } else if (!input_before_head_) {
        input_before_head_ = input_so_far();
    } else if (input_so_far() != *input_before_head_) {
        head_began_ = now;
    }
}

void Connection::cut()
{
    is_cut_ = true;
    if (resets_) {
        send_reset();
    }
    ::shutdown(fd_, SHUT_RDWR);
}

void Connection::reset_at_close(bool is_on)
{
    if (resets_ != is_on) {
        resets_ = is_on;
        const linger at_once{is_on ? 1 : 0, 0};
        ::setsockopt(fd_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    }
}

Lingering::Lingering(Loop &loop, int fd, Task ended)
    : loop_(loop), fd_(::fcntl(fd, F_DUPFD_CLOEXEC, 0)), timeout_(loop)
{
    ::shutdown(fd_, SHUT_WR);
    bool is_watched = loop_.watch(fd_, POLLIN, [own = fd_, ended] {
        char bytes[64 * 1024];
        ssize_t size = ::recv(own, bytes, sizeof bytes, MSG_DONTWAIT);
        if (size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR)) {
            ended();
        }
    });
    timeout_.start(is_watched ? discard_timeout_ms : 0, std::move(ended));
}

Lingering::~Lingering()
{
    loop_.unwatch(fd_);
    ::close(fd_);
}

} // namespace gateway
