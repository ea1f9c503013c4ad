/* One socket of udp.h: its options, and its input and output. */
#ifndef DBR_DRIVER_UDP_SOCKET_H
#define DBR_DRIVER_UDP_SOCKET_H

#include <netinet/udp.h>

#include "base/hash.h"
#include "driver/internal.h"
#include "driver/udp.h"

/* The headers of glibc 2.28 lack them. */
#ifndef UDP_SEGMENT
#define UDP_SEGMENT 103
#endif
#ifndef UDP_GRO
#define UDP_GRO 104
#endif

struct udp_socket {
    UT_hash_handle hh; /* of loop->udp_sockets */
    uint64_t id;       /* odd: it listens; even: the id of its dial */
    struct dbr_loop *loop;
    uv_poll_t poll;
    int fd; /* -1: closed; the memory is freed in a later turn */
    struct dbr_endpoint bound;
    bool can_segment;      /* UDP_SEGMENT works */
    struct dbr_list queue; /* what waits for room in the kernel */
    size_t queued;         /* bytes */
};

static inline bool dbr_udp_socket_listens(const struct udp_socket *socket)
{
    return socket->id % 2 == 1;
}

/* Takes `fd`, also after an error. It is bound or connected. Returns 0 or an error of
 * libuv. */
int dbr_udp_socket_open(struct udp_socket **out, struct dbr_loop *loop, uint64_t id,
                        int fd);
/* NULL is allowed. */
void dbr_udp_socket_close(struct udp_socket *socket);
struct udp_socket *dbr_udp_socket_find(const struct dbr_loop *loop, uint64_t id);

/* ---- udp_receive.c -------------------------------------------------------------- */

/* Passes the datagrams that have arrived to the handler, up to a limit for one turn. */
void dbr_udp_receive(struct udp_socket *socket);
/* The same for the messages of ICMP. */
void dbr_udp_receive_errors(struct udp_socket *socket);

/* ---- udp_send.c ----------------------------------------------------------------- */

/* Sends now, or adds to the queue. */
void dbr_udp_send_or_queue(struct udp_socket *socket,
                           const struct dbr_datagrams *datagrams);
/* Sends from the queue until the socket is full. */
void dbr_udp_send_queued(struct udp_socket *socket);
void dbr_udp_drop_queued(struct udp_socket *socket);

#endif
