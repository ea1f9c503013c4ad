/* The input of a UDP socket: datagrams, and messages of ICMP about those that it sent. */
#define _GNU_SOURCE /* recvmmsg */
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <time.h>

#include <linux/errqueue.h>

#include "driver/address.h"
#include "driver/conn.h"
#include "driver/udp_socket.h"

#ifndef __GLIBC__
#pragma GCC diagnostic ignored "-Wsign-compare" /* in CMSG_NXTHDR of musl */
#endif

/* After so many calls or bytes, the owner answers, and other sockets get their turn. */
#define TURN_CALLS  4
#define TURN_BYTES  (256u << 10)
#define TURN_ERRORS 64
#define QUOTE_SIZE  64

struct envelope {
    struct sockaddr_storage address;
    struct iovec data;
    _Alignas(struct cmsghdr) uint8_t control[256];
};

static struct msghdr prepare(struct envelope *envelope, void *buffer, size_t size)
{
    envelope->address.ss_family = AF_UNSPEC;
    envelope->data = (struct iovec){.iov_base = buffer, .iov_len = size};
    return (struct msghdr){.msg_name = &envelope->address,
                           .msg_namelen = sizeof(envelope->address),
                           .msg_iov = &envelope->data,
                           .msg_iovlen = 1,
                           .msg_control = envelope->control,
                           .msg_controllen = sizeof(envelope->control)};
}

/* Copies the control message of this type. False: there is none. */
static bool find_control(void *out, size_t size, struct msghdr *message, int level,
                         int type)
{
    for (struct cmsghdr *c = CMSG_FIRSTHDR(message); c != NULL;
         c = CMSG_NXTHDR(message, c)) {
        if (c->cmsg_level == level && c->cmsg_type == type &&
            c->cmsg_len >= CMSG_LEN(size)) {
            memcpy(out, CMSG_DATA(c), size);
            return true;
        }
    }
    return false;
}

/* False: it went to a group of machines, which must not all answer. */
static bool read_destination(struct dbr_endpoint *local, struct msghdr *message)
{
    struct in_pktinfo ip4;
    struct in6_pktinfo ip6;
    if (find_control(&ip4, sizeof(ip4), message, IPPROTO_IP, IP_PKTINFO)) {
        memcpy(local->ip, &ip4.ipi_addr, sizeof(ip4.ipi_addr));
        return ip4.ipi_spec_dst.s_addr == ip4.ipi_addr.s_addr ||
               ip4.ipi_spec_dst.s_addr == 0;
    }
    if (find_control(&ip6, sizeof(ip6), message, IPPROTO_IPV6, IPV6_PKTINFO)) {
        memcpy(local->ip, &ip6.ipi6_addr, sizeof(ip6.ipi6_addr));
        return local->ip[0] != 0xff;
    }
    return true;
}

static bool read_path(struct dbr_path *path, const struct udp_socket *socket,
                      const struct msghdr *message)
{
    *path = (struct dbr_path){.socket = socket->id,
                              .is_listener = dbr_udp_socket_listens(socket),
                              .local = socket->bound};
    bool is_ip = dbr_address_to_endpoint(&path->remote, message->msg_name);
    path->remote.is_quic = true;
    return is_ip && path->remote.port != 0;
}

static void deliver(const struct udp_socket *socket, struct mmsghdr *received)
{
    struct msghdr *message = &received->msg_hdr;
    struct dbr_datagrams datagrams = {
        .bytes = dbr_bytes(message->msg_iov->iov_base, received->msg_len)};
    int segment = 0;
    (void)find_control(&segment, sizeof(segment), message, IPPROTO_UDP, UDP_GRO);
    datagrams.segment = segment > 0 ? (size_t)segment : datagrams.bytes.len;
    if (datagrams.bytes.len > 0 && read_path(&datagrams.path, socket, message) &&
        read_destination(&datagrams.path.local, message)) {
        socket->loop->handler->datagrams(socket->loop->data, &datagrams);
    }
}

void dbr_udp_receive(struct udp_socket *socket)
{
    struct envelope envelopes[DBR_UDP_READ_BATCH];
    struct mmsghdr messages[DBR_UDP_READ_BATCH];
    size_t bytes = 0;
    for (int call = 0; call < TURN_CALLS && bytes < TURN_BYTES && socket->fd >= 0;
         call++) {
        for (size_t i = 0; i < DBR_UDP_READ_BATCH; i++) {
            messages[i].msg_hdr =
                prepare(&envelopes[i], socket->loop->udp_buffer + (i * DBR_READ_SIZE),
                        DBR_READ_SIZE);
        }
        int n = recvmmsg(socket->fd, messages, DBR_UDP_READ_BATCH, 0, NULL);
        /* Other errors are about an earlier datagram: see dbr_udp_receive_errors(). */
        bool is_empty = n < 0 ? errno == EAGAIN : n < DBR_UDP_READ_BATCH;
        for (int i = 0; i < n && socket->fd >= 0; i++) {
            bytes += messages[i].msg_len;
            deliver(socket, &messages[i]);
        }
        if (is_empty) {
            break;
        }
    }
}

void dbr_udp_receive_errors(struct udp_socket *socket)
{
    const struct dbr_loop *loop = socket->loop;
    for (int i = 0; i < TURN_ERRORS && socket->fd >= 0; i++) {
        struct envelope envelope;
        struct sock_extended_err error;
        uint8_t quote[QUOTE_SIZE];
        struct dbr_datagrams sent;
        struct msghdr message = prepare(&envelope, quote, sizeof(quote));
        ssize_t len = recvmsg(socket->fd, &message, MSG_ERRQUEUE);
        if (len < 0) {
            return;
        }
        bool has_error =
            find_control(&error, sizeof(error), &message, IPPROTO_IP, IP_RECVERR) ||
            find_control(&error, sizeof(error), &message, IPPROTO_IPV6, IPV6_RECVERR);
        /* EMSGSIZE is about one datagram that was too large, and not about the peer. */
        if (has_error && error.ee_errno != EMSGSIZE && len > 0 &&
            read_path(&sent.path, socket, &message)) {
            int err = -(int)error.ee_errno;
            sent.bytes = dbr_bytes(quote, (size_t)len);
            sent.segment = sent.bytes.len;
            loop->handler->unreachable(loop->data, &sent, dbr_conn_reason(err),
                                       uv_strerror(err));
        }
    }
}
