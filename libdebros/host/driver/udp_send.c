/* The output of a UDP socket. */
#define _GNU_SOURCE /* struct in6_pktinfo */
#include <errno.h>
#include <netinet/in.h>
#include <string.h>

#include "base/alloc.h"
#include "driver/address.h"
#include "driver/udp_socket.h"

/* After a message of ICMP, the next call on the socket fails, whatever it sends. */
#define TRIES 3

struct waiting {
    struct dbr_list link;
    struct dbr_datagrams rest;
    uint8_t bytes[];
};

union control {
    struct cmsghdr aligned;
    uint8_t bytes[CMSG_SPACE(sizeof(struct in6_pktinfo)) + CMSG_SPACE(sizeof(uint16_t))];
};

static void add_control(struct msghdr *message, int level, int type, const void *data,
                        size_t len)
{
    struct cmsghdr head = {
        .cmsg_len = CMSG_LEN(len), .cmsg_level = level, .cmsg_type = type};
    uint8_t *at = (uint8_t *)message->msg_control + message->msg_controllen;
    memcpy(at, &head, sizeof(head));
    memcpy(at + CMSG_LEN(0), data, len);
    message->msg_controllen += CMSG_SPACE(len);
}

/* A peer takes only answers from the address that it has dialed. */
static void add_source(struct msghdr *message, const struct dbr_endpoint *local)
{
    if (local->is_ip6) {
        struct in6_pktinfo info = {0};
        memcpy(&info.ipi6_addr, local->ip, sizeof(info.ipi6_addr));
        add_control(message, IPPROTO_IPV6, IPV6_PKTINFO, &info, sizeof(info));
    } else {
        struct in_pktinfo info = {0};
        memcpy(&info.ipi_spec_dst, local->ip, sizeof(info.ipi_spec_dst));
        add_control(message, IPPROTO_IP, IP_PKTINFO, &info, sizeof(info));
    }
}

/* One system call, unless it fails. Returns 0 or errno. */
static int send_once(const struct udp_socket *socket, const struct dbr_path *path,
                     debros_bytes bytes, size_t segment)
{
    struct sockaddr_storage to;
    union control control = {0};
    struct iovec data = {.iov_len = bytes.len};
    struct msghdr message = {.msg_iov = &data, .msg_iovlen = 1, .msg_control = &control};
    memcpy((void *)&data.iov_base, (const void *)&bytes.data, sizeof(data.iov_base));
    if (dbr_udp_socket_listens(socket)) {
        dbr_address_from_endpoint(&to, &path->remote);
        message.msg_name = &to;
        message.msg_namelen = sizeof(to);
    }
    if (dbr_endpoint_is_wildcard(&socket->bound) &&
        !dbr_endpoint_is_wildcard(&path->local)) {
        add_source(&message, &path->local);
    }
    if (segment < bytes.len) {
        uint16_t size = (uint16_t)segment;
        add_control(&message, IPPROTO_UDP, UDP_SEGMENT, &size, sizeof(size));
    }
    int err = 0;
    for (int i = 0; i < TRIES && err != EAGAIN; i++) {
        if (sendmsg(socket->fd, &message, 0) >= 0) {
            return 0;
        }
        err = errno;
    }
    return err;
}

/* Removes from `rest` what is sent or lost. False: the socket is full. */
static bool send_some(struct udp_socket *socket, struct dbr_datagrams *rest)
{
    if (socket->can_segment && rest->segment < rest->bytes.len) {
        int err = send_once(socket, &rest->path, rest->bytes, rest->segment);
        /* EIO: the device cannot do it. The other two: not with these sizes. */
        socket->can_segment = err != EIO;
        if (err != EIO && err != EINVAL && err != EMSGSIZE) {
            return err != EAGAIN;
        }
    }
    while (rest->bytes.len > 0) {
        debros_bytes one = dbr_datagrams_at(rest, 0);
        if (send_once(socket, &rest->path, one, one.len) == EAGAIN) {
            return false;
        }
        rest->bytes = dbr_bytes(one.data + one.len, rest->bytes.len - one.len);
    }
    return true;
}

static size_t size_of(const struct dbr_datagrams *datagrams)
{
    return sizeof(struct waiting) + datagrams->bytes.len;
}

void dbr_udp_send_or_queue(struct udp_socket *socket,
                           const struct dbr_datagrams *datagrams)
{
    struct dbr_datagrams rest = *datagrams;
    if ((socket->queued == 0 && send_some(socket, &rest)) ||
        socket->queued + size_of(&rest) > DBR_UDP_QUEUE_MAX) {
        return;
    }
    struct waiting *waiting = dbr_malloc(size_of(&rest));
    if (waiting != NULL) {
        waiting->rest = rest;
        waiting->rest.bytes.data =
            memcpy(waiting->bytes, rest.bytes.data, rest.bytes.len);
        dbr_list_init(&waiting->link);
        dbr_list_push_back(&socket->queue, &waiting->link);
        socket->queued += size_of(&rest);
    }
}

void dbr_udp_send_queued(struct udp_socket *socket)
{
    while (!dbr_list_is_empty(&socket->queue)) {
        struct waiting *first = DBR_LIST_ENTRY(socket->queue.next, struct waiting, link);
        socket->queued -= size_of(&first->rest);
        if (!send_some(socket, &first->rest)) {
            socket->queued += size_of(&first->rest);
            return;
        }
        (void)dbr_list_pop_front(&socket->queue);
        dbr_free(first);
    }
}

void dbr_udp_drop_queued(struct udp_socket *socket)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(&socket->queue)) != NULL) {
        dbr_free(DBR_LIST_ENTRY(item, struct waiting, link));
    }
    socket->queued = 0;
}
