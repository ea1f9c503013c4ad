#define _GNU_SOURCE /* SO_REUSEPORT */
#include "driver/socket.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "files/clofork.h"

void dbr_socket_opened(const uv_handle_t *handle)
{
    uv_os_fd_t fd;
    if (uv_fileno(handle, &fd) == 0) {
        dbr_clofork_set(fd);
    }
}

void dbr_socket_close(uv_handle_t *handle, uv_close_cb closed)
{
    uv_os_fd_t fd;
    if (uv_fileno(handle, &fd) == 0) {
        dbr_clofork_clear(fd);
    }
    uv_close(handle, closed);
}

void dbr_socket_close_listener(uv_handle_t *handle, uv_close_cb closed)
{
    uv_os_fd_t fd;
    if (uv_fileno(handle, &fd) == 0) {
        (void)shutdown(fd, SHUT_RDWR);
    }
    dbr_socket_close(handle, closed);
}

int dbr_socket_set(const uv_handle_t *handle, int level, int option, const void *value,
                   size_t size)
{
    uv_os_fd_t fd;
    int err = uv_fileno(handle, &fd);
    if (err == 0 && setsockopt(fd, level, option, value, (socklen_t)size) != 0) {
        err = uv_translate_sys_error(errno);
    }
    return err;
}

int dbr_socket_share_port(const uv_handle_t *handle)
{
    int on = 1;
    return dbr_socket_set(handle, SOL_SOCKET, SO_REUSEPORT, &on, sizeof(on));
}

static bool turn_on(int fd, int level, int option)
{
    int on = 1;
    return setsockopt(fd, level, option, &on, sizeof(on)) == 0;
}

/* macOS sends SIGPIPE to any thread of the process, so a mask does not help. libuv gives
 * its own sockets the same option, and accepted ones inherit it. */
static int create_socket(int family)
{
#ifdef DBR_LINUX
    int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
#else
    int fd = socket(family, SOCK_STREAM, 0);
    if (fd >= 0) {
        (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
#endif
#ifdef SO_NOSIGPIPE
    if (fd >= 0) {
        (void)turn_on(fd, SOL_SOCKET, SO_NOSIGPIPE);
    }
#endif
    return fd;
}

/* With SO_REUSEADDR, the next process can listen while this socket is in TIME_WAIT. */
int dbr_socket_bind_shared(uv_tcp_t *handle, const struct sockaddr *address)
{
    bool is_ip6 = address->sa_family == AF_INET6;
    socklen_t len = is_ip6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    int fd = create_socket(address->sa_family);
    if (fd < 0) {
        return uv_translate_sys_error(errno);
    }
    bool is_bound = turn_on(fd, SOL_SOCKET, SO_REUSEADDR) &&
                    turn_on(fd, SOL_SOCKET, SO_REUSEPORT) &&
                    (!is_ip6 || turn_on(fd, IPPROTO_IPV6, IPV6_V6ONLY)) &&
                    bind(fd, address, len) == 0;
    int err = is_bound ? uv_tcp_open(handle, fd) : uv_translate_sys_error(errno);
    if (err != 0) {
        (void)close(fd);
    }
    return err;
}

int dbr_socket_try_write(uv_tcp_t *handle, uv_buf_t buf)
{
    uv_os_fd_t fd = -1;
    (void)uv_fileno((uv_handle_t *)handle, &fd);
    ssize_t n = send(fd, buf.base, buf.len, MSG_NOSIGNAL);
    if (n >= 0) {
        return (int)n;
    }
    return errno == EINTR || errno == ENOBUFS ? UV_EAGAIN : uv_translate_sys_error(errno);
}

uint32_t dbr_socket_interface_index(const char *name)
{
    return if_nametoindex(name);
}

const char *dbr_socket_list_command(bool is_udp)
{
#ifdef __linux__
    return is_udp ? "ss -lunp" : "ss -ltnp";
#else
    return is_udp ? "lsof -nP -iUDP" : "lsof -nP -iTCP";
#endif
}
