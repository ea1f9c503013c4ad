/* The attempts to reach one peer: the order of its addresses in a round, and when each is
 * dialed. An address that does not answer delays the next one only for a moment, as in
 * RFC 8305. The requests and the timer are with the oldest attempt. */
#ifndef DBR_SWARM_ATTEMPTS_H
#define DBR_SWARM_ATTEMPTS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/clock.h"
#include "multi/multiaddr.h"

#define DBR_ATTEMPT_DELAY_MS 250U
/* Before the other transport, beside a handshake, and before an address that has refused.
 * It is enough for a repeated SYN. */
#define DBR_ATTEMPT_PATIENCE_MS 1500U
/* No second attempt begins while this part of limits.connections is being dialed. */
#define DBR_ATTEMPT_SHARE 4U

struct dbr_conn;
struct dbr_peer;
struct dbr_swarm;

/* Without memory, the round is empty. `addrs`: NULL for those of the peer store. */
void dbr_round_begin(struct dbr_swarm *swarm, struct dbr_peer *peer,
                     const struct dbr_multiaddr *addrs, size_t n);
void dbr_round_end(struct dbr_peer *peer);
bool dbr_round_has_more(const struct dbr_peer *peer);

void dbr_attempts_add(struct dbr_swarm *swarm, struct dbr_peer *peer,
                      struct dbr_conn *conn);
/* False: it was no attempt. */
bool dbr_attempts_remove(struct dbr_swarm *swarm, struct dbr_peer *peer,
                         struct dbr_conn *conn);
bool dbr_attempt_is_answered(const struct dbr_conn *conn);
/* The timer has run out. Returns the address to dial beside the others now, or NULL. */
const struct dbr_multiaddr *dbr_attempts_take_due(struct dbr_swarm *swarm,
                                                  struct dbr_peer *peer);

#endif
