#define _GNU_SOURCE /* the options of Linux */
#include "driver/udp_socket.h"

#include <errno.h>
#include <netinet/in.h>
#include <unistd.h>

#include "base/alloc.h"
#include "driver/address.h"
#include "files/clofork.h"

struct udp_socket *dbr_udp_socket_find(const struct dbr_loop *loop, uint64_t id)
{
    struct udp_socket *socket;
    HASH_FIND(hh, loop->udp_sockets, &id, sizeof(id), socket);
    return socket;
}

static void on_ready(uv_poll_t *poll, int status, int events);

static void watch(struct udp_socket *socket)
{
    int events = UV_READABLE | (socket->queued > 0 ? UV_WRITABLE : 0);
    (void)uv_poll_start(&socket->poll, events, on_ready);
}

/* A message of ICMP is an error for libuv, which then stops the handle. Each call of the
 * handler can close the socket. */
static void on_ready(uv_poll_t *poll, int status, int events)
{
    struct udp_socket *socket = poll->data;
    bool can_send = status == 0 && (events & UV_WRITABLE) != 0;
    dbr_loop_woke(socket->loop);
    if (can_send) {
        dbr_udp_send_queued(socket);
    }
    /* What the peer has sent before it ended comes first. */
    if (status != 0 || (events & UV_READABLE) != 0) {
        dbr_udp_receive(socket);
    }
    if (status != 0) {
        dbr_udp_receive_errors(socket);
    }
    if (socket->fd >= 0 && (status != 0 || (can_send && socket->queued == 0))) {
        watch(socket);
    }
}

void dbr_udp_send(struct dbr_loop *loop, const struct dbr_datagrams *datagrams)
{
    struct udp_socket *socket = dbr_udp_socket_find(loop, datagrams->path.socket);
    if (socket == NULL) {
        return;
    }
    bool was_empty = socket->queued == 0;
    dbr_udp_send_or_queue(socket, datagrams);
    if (was_empty && socket->queued > 0) {
        watch(socket);
    }
}

static bool set(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof(value)) == 0;
}

/* A socket works without each of these options. QUIC finds the size of its datagrams
 * itself, and forbids fragments (RFC 9000 14). */
static void set_options(struct udp_socket *socket)
{
    int fd = socket->fd;
    if (socket->bound.is_ip6) {
        (void)set(fd, IPPROTO_IPV6, IPV6_RECVERR, 1);
        (void)set(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
        (void)set(fd, IPPROTO_IPV6, IPV6_DONTFRAG, 1);
    } else {
        (void)set(fd, IPPROTO_IP, IP_RECVERR, 1);
        (void)set(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
    }
    (void)set(fd, SOL_SOCKET, SO_RCVBUF, DBR_UDP_BUFFER);
    (void)set(fd, SOL_SOCKET, SO_SNDBUF, DBR_UDP_BUFFER);
    (void)set(fd, IPPROTO_UDP, UDP_GRO, 1);
    socket->can_segment = set(fd, IPPROTO_UDP, UDP_SEGMENT, 0);
}

static void on_closed(uv_handle_t *handle)
{
    dbr_free(handle->data);
}

int dbr_udp_socket_open(struct udp_socket **out, struct dbr_loop *loop, uint64_t id,
                        int fd)
{
    struct sockaddr_storage address = {0};
    socklen_t len = sizeof(address);
    struct udp_socket *socket = dbr_calloc(1, sizeof(*socket));
    int err = socket == NULL ? UV_ENOMEM
              : getsockname(fd, (struct sockaddr *)&address, &len) != 0
                  ? -errno
                  : uv_poll_init(&loop->uv, &socket->poll, fd);
    if (socket == NULL || err != 0) {
        dbr_free(socket);
        dbr_clofork_clear(fd);
        (void)close(fd);
        return err;
    }
    socket->id = id;
    socket->loop = loop;
    socket->fd = fd;
    socket->poll.data = socket;
    dbr_list_init(&socket->queue);
    (void)dbr_address_to_endpoint(&socket->bound, (const struct sockaddr *)&address);
    socket->bound.is_quic = true;
    set_options(socket);
    HASH_ADD(hh, loop->udp_sockets, id, sizeof(socket->id), socket);
    if (!dbr_hash_added(socket)) {
        dbr_udp_socket_close(socket);
        return UV_ENOMEM;
    }
    watch(socket);
    *out = socket;
    return 0;
}

void dbr_udp_socket_close(struct udp_socket *socket)
{
    if (socket == NULL) {
        return;
    }
    if (dbr_hash_added(socket)) {
        HASH_DEL(socket->loop->udp_sockets, socket);
    }
    dbr_udp_send_queued(socket);
    dbr_udp_drop_queued(socket);
    uv_close((uv_handle_t *)&socket->poll, on_closed);
    dbr_clofork_clear(socket->fd);
    (void)close(socket->fd);
    socket->fd = -1;
}
