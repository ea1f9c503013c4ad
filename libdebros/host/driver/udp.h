/* UDP on the loop, for QUIC. The loop knows sockets, and no connections.
 *
 * A listening socket serves many connections. A dial uses one too, if one has a fitting
 * address. Otherwise the dial gets a socket of its own, which the kernel connects with
 * the peer: like a socket of TCP, it receives nothing from others, and it ends with its
 * connection. The rules of tcp.h for threads apply. */
#ifndef DBR_DRIVER_UDP_H
#define DBR_DRIVER_UDP_H

#include "driver/loop.h"
#include "multi/datagrams.h"

/* Bytes that wait for one full socket. More are dropped, as a full router does it. QUIC
 * then sends them again, and more slowly. */
#define DBR_UDP_QUEUE_MAX (1u << 20)
/* The size of the kernel's buffers that a socket asks for; net.core.rmem_max and
 * wmem_max limit it. */
#define DBR_UDP_BUFFER (4 << 20)

/* As dbr_tcp_listen(). */
int dbr_udp_listen(struct dbr_loop *loop, struct dbr_endpoint *endpoint,
                   debros_detail *detail);
/* `routed` or `dial_failed` follows during this call. */
void dbr_udp_dial(struct dbr_loop *loop, uint64_t conn,
                  const struct dbr_endpoint *endpoint);
/* The same for a host name; the answer can come later. Another call with the same `conn`
 * takes the next address of the name. */
void dbr_udp_dial_name(struct dbr_loop *loop, uint64_t conn, const struct dbr_name *name);
/* Sends at once, with one system call if the kernel can do that. It causes no event, and
 * reports no error: datagrams can always be lost. */
void dbr_udp_send(struct dbr_loop *loop, const struct dbr_datagrams *datagrams);
/* Frees what the dial `conn` has. Unknown ids are ignored. No event follows. */
void dbr_udp_close(struct dbr_loop *loop, uint64_t conn);
/* The same for all dials. Listening sockets stay until the loop ends. */
void dbr_udp_close_dials(struct dbr_loop *loop);

#endif
