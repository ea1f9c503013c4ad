#include "driver/source_port.h"

#include <asm/socket.h> /* SO_REUSEPORT, which POSIX does not have */
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "driver/address.h"
#include "driver/conn.h"

/* The descriptor and the endpoint of the first listener of this family that other
 * machines can reach. -1: there is none. */
static int outer_listener(struct dbr_endpoint *endpoint, const struct dbr_loop *loop,
                          bool is_ip6)
{
    const struct dbr_list *all = &loop->listeners;
    for (const struct dbr_list *item = all->next; item != all; item = item->next) {
        const struct tcp_listener *listener =
            DBR_LIST_ENTRY(item, struct tcp_listener, link);
        uv_os_fd_t fd;
        if (listener->endpoint.is_ip6 == is_ip6 &&
            !dbr_endpoint_is_loopback(&listener->endpoint) &&
            uv_fileno((const uv_handle_t *)&listener->handle, &fd) == 0) {
            *endpoint = listener->endpoint;
            return fd;
        }
    }
    return -1;
}

static bool turn_on(int fd, int level, int option)
{
    int on = 1;
    return setsockopt(fd, level, option, &on, sizeof(on)) == 0;
}

/* The kernel chooses the source address by its routes, as for any other dial. With
 * SO_REUSEADDR, the next process can listen while this socket is in TIME_WAIT. */
static int bind_shared(int fd, const struct dbr_endpoint *listen)
{
    struct dbr_endpoint wildcard = {.is_ip6 = listen->is_ip6, .port = listen->port};
    struct sockaddr_storage address;
    socklen_t len =
        listen->is_ip6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    dbr_address_from_endpoint(&address, &wildcard);
    bool is_bound = turn_on(fd, SOL_SOCKET, SO_REUSEADDR) &&
                    turn_on(fd, SOL_SOCKET, SO_REUSEPORT) &&
                    (!listen->is_ip6 || turn_on(fd, IPPROTO_IPV6, IPV6_V6ONLY)) &&
                    bind(fd, (const struct sockaddr *)&address, len) == 0;
    return is_bound ? 0 : uv_translate_sys_error(errno);
}

int dbr_source_port_bind(struct dbr_loop *loop, uv_tcp_t *handle,
                         const struct sockaddr *remote)
{
    struct dbr_endpoint to;
    struct dbr_endpoint listen;
    if (!dbr_address_to_endpoint(&to, remote) || dbr_endpoint_is_loopback(&to)) {
        return UV_EADDRNOTAVAIL;
    }
    /* A listener gets SO_REUSEPORT only here, after its bind. A second node binds without
     * it, whatever its version, and so it still finds the port in use. */
    int listener = outer_listener(&listen, loop, to.is_ip6);
    if (listener < 0 || !turn_on(listener, SOL_SOCKET, SO_REUSEPORT)) {
        return UV_EADDRNOTAVAIL;
    }
    int fd = socket(remote->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return uv_translate_sys_error(errno);
    }
    int err = bind_shared(fd, &listen);
    if (err == 0) {
        err = uv_tcp_open(handle, fd);
    }
    if (err != 0) {
        (void)close(fd);
    }
    return err;
}

bool dbr_source_port_is_remote(const uv_tcp_t *handle, const struct sockaddr *remote)
{
    struct sockaddr_storage address;
    int len = sizeof(address);
    struct dbr_endpoint from = {0};
    struct dbr_endpoint to = {0};
    return uv_tcp_getsockname(handle, (struct sockaddr *)&address, &len) == 0 &&
           dbr_address_to_endpoint(&from, (const struct sockaddr *)&address) &&
           dbr_address_to_endpoint(&to, remote) && from.port == to.port &&
           memcmp(from.ip, to.ip, sizeof(to.ip)) == 0;
}

void dbr_source_port_give_up(const uv_tcp_t *handle)
{
    const struct linger never = {.l_onoff = 1, .l_linger = 0};
    uv_os_fd_t fd;
    if (uv_fileno((const uv_handle_t *)handle, &fd) == 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &never, sizeof(never));
    }
}
