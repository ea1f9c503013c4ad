#include "gateway/http/connection.hpp"

#include "gateway/http/limits.hpp"

#include <cerrno>

#include <fcntl.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace gateway
{
namespace
{

// A client such as `nc` closes its half after the request, and still reads the answer.
const int hang_up_delay_ms = 250;

// libmicrohttpd tells nothing before a head is complete, so the kernel counts.
std::uint64_t bytes_received(int fd)
{
    tcp_info info{};
    socklen_t size = sizeof info;
    ::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    return info.tcpi_bytes_received;
}

} // namespace

Connection::Connection(Loop &loop, int fd) : loop_(loop), fd_(fd), hang_up_(loop)
{
    watch_hang_up();
}

void Connection::watch_hang_up()
{
    loop_.watch(fd_, EPOLLRDHUP | EPOLLONESHOT, [this] {
        has_hung_up_ = true;
        report_hang_up();
    });
}

Connection::~Connection()
{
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
    bytes_before_head_.reset();
    head_began_.reset();
}

void Connection::report_hang_up()
{
    if (has_hung_up_ && is_in_request_) {
        hang_up_.start(hang_up_delay_ms, on_hang_up_);
    }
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
    } else if (!bytes_before_head_) {
        bytes_before_head_ = bytes_received(fd_);
    } else if (bytes_received(fd_) != *bytes_before_head_) {
        head_began_ = now;
    }
}

void Connection::cut()
{
    is_cut_ = true;
    if (resets_) { // see connect(2): it resets the connection, and keeps the descriptor
        sockaddr nobody{};
        nobody.sa_family = AF_UNSPEC;
        // NOLINTNEXTLINE(bugprone-unused-return-value): it is shut down in any case
        (void)::connect(fd_, &nobody, sizeof nobody);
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
    bool is_watched = loop_.watch(fd_, EPOLLIN, [own = fd_, ended] {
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
