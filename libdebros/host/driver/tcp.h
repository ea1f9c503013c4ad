/* TCP on the loop: listens, connects, and gives each connection an id.
 *
 * Reading never waits for writing. dbr_tcp_flush() sends the bytes of one turn with one
 * system call for each connection. All functions may only be called on the loop's thread,
 * or before the loop runs on the thread that will run it. */
#ifndef DBR_DRIVER_TCP_H
#define DBR_DRIVER_TCP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/dial_source.h"
#include "driver/loop.h"

/* After a connection was closed, so much time is left to send the rest and to wait until
 * the peer closes. */
#define DBR_TCP_LEAVE_MS 1000u
#define DBR_TCP_BACKLOG  511
/* After so long without an answer from one address of a name, the next address is
 * tried. */
#define DBR_TCP_TRY_MS   3000u
#define DBR_TCP_ADDRS    8 /* of one name */
/* Bytes that the kernel did not accept at once are given to it in pieces of this size, so
 * that the owner learns of progress. */
#define DBR_TCP_SLICE    (64u << 10)
/* After so many bytes from one connection, its owner handles them and answers before more
 * is read. The peer can send meanwhile, and the bytes are still in the processor's
 * cache. */
#define DBR_TCP_READ_TURN (128u << 10)

/* With port 0 the kernel chooses a port and `endpoint` receives it. Errors, with detail:
 * EBUSY the port is in use, EINVAL this machine does not have the address, EACCES, EIO,
 * ENOMEM. */
int dbr_tcp_listen(struct dbr_loop *loop, struct dbr_endpoint *endpoint,
                   debros_detail *detail);
/* Closes all listening sockets. */
void dbr_tcp_stop_listening(struct dbr_loop *loop);
/* `dialed` or `dial_failed` follows, perhaps during this call. */
void dbr_tcp_dial(struct dbr_loop *loop, uint64_t conn,
                  const struct dbr_endpoint *endpoint);
void dbr_tcp_dial_from(struct dbr_loop *loop, uint64_t conn,
                       const struct dbr_endpoint *endpoint, enum dbr_dial_source source);
/* The same for a host name: its addresses are tried one after the other until one
 * answers. If the DNS does not answer, the loop cannot end before the resolver's timeout,
 * which the system configures. */
void dbr_tcp_dial_name(struct dbr_loop *loop, uint64_t conn, const struct dbr_name *name,
                       enum dbr_dial_source source);
/* Takes over the content of `bytes`. For an unknown connection the bytes are dropped. */
void dbr_tcp_write(struct dbr_loop *loop, uint64_t conn, struct dbr_buf *bytes);
/* Sends what was written. True: this caused new events. */
bool dbr_tcp_flush(struct dbr_loop *loop);
/* The owner gives up `conn`: the id may be used again at once, and no event follows. The
 * socket sends the rest, closes its side, and is gone within DBR_TCP_LEAVE_MS. */
void dbr_tcp_close(struct dbr_loop *loop, uint64_t conn);
void dbr_tcp_close_all(struct dbr_loop *loop);
/* The number of connections, including those that are being closed. */
size_t dbr_tcp_count(const struct dbr_loop *loop);

/* The addresses of this machine that a wildcard endpoint stands for, with its port.
 * Addresses that other machines can reach come first, loopback last. Returns how many,
 * or SIZE_MAX if the system does not tell, as without a free descriptor. */
size_t dbr_tcp_interfaces(struct dbr_endpoint *out, size_t max,
                          const struct dbr_endpoint *wildcard);

#endif
