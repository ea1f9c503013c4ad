/* What the swarm and the driver tell each other about QUIC.
 *
 * A dial begins with the event DIAL and ends with CLOSE, as for TCP. The driver answers
 * DIAL with a path, or with dbr_swarm_dial_failed(). It knows nothing of inbound
 * connections, and ignores their CLOSE. */
#ifndef DBR_SWARM_UDP_H
#define DBR_SWARM_UDP_H

#include "multi/datagrams.h"
#include "swarm/swarm.h"

/* The dial `conn` has a socket. `has_more`: its name has more addresses, and another
 * DIAL of `conn` gets the next one. */
void dbr_swarm_routed(struct dbr_swarm *swarm, uint64_t conn, const struct dbr_path *path,
                      bool has_more, dbr_time now);
/* Anybody can have sent them, also from a false address. */
void dbr_swarm_datagram(struct dbr_swarm *swarm, const struct dbr_datagrams *datagrams,
                        dbr_time now);
/* ICMP says that a datagram has not arrived; `sent` has its first bytes. `reason` and
 * `detail` are those of dbr_swarm_dial_failed(). */
void dbr_swarm_unreachable(struct dbr_swarm *swarm, const struct dbr_datagrams *sent,
                           int reason, const char *detail, dbr_time now);
/* What to send next, valid until the next call on the swarm; NULL: nothing. Call it when
 * dbr_swarm_poll() has returned false, so that a packet carries as much as possible. */
const struct dbr_datagrams *dbr_swarm_take_datagrams(struct dbr_swarm *swarm,
                                                     dbr_time now);
/* Whether dbr_swarm_take_datagrams() has left work for dbr_swarm_poll(). Then the
 * deadline is now. */
bool dbr_swarm_must_poll(const struct dbr_swarm *swarm);
/* For the end of a node, because no kernel tells the peers of QUIC about it. Ends all
 * these connections. Take the datagrams, and call it again after each input and at the
 * time that it returns. NEVER: all are closed. Events need not be polled any more. */
dbr_time dbr_swarm_leave(struct dbr_swarm *swarm, dbr_time now);

#endif
