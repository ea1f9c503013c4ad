/* Observed addresses: addresses at which peers have reached this node, although it does
 * not listen there. This happens if a router forwards a port.
 *
 * Only peers that dialed this node know such an address. If this node dials, the peer
 * sees a temporary port. An address counts when four hosts have reported it within an
 * hour, as in go-libp2p. */
#ifndef DBR_SWARM_IDENTIFY_OBSERVED_H
#define DBR_SWARM_IDENTIFY_OBSERVED_H

#include <stdbool.h>
#include <stddef.h>

#include "base/clock.h"
#include "multi/multiaddr.h"
#include "swarm/gate.h"

#define DBR_OBSERVED_ADDRS  8 /* then the oldest one is replaced */
#define DBR_OBSERVED_ENOUGH 4
#define DBR_OBSERVED_MS     3600000

struct dbr_observer {
    struct dbr_gate_key host;
    dbr_time at;
};

struct dbr_observed_addr {
    struct dbr_multiaddr addr;
    struct dbr_observer observers[DBR_OBSERVED_ENOUGH];
    size_t n_observers;
    dbr_time at; /* the latest */
};

struct dbr_observed {
    struct dbr_observed_addr addrs[DBR_OBSERVED_ADDRS];
    size_t n;
};

/* The peer at `observer` has dialed this node at `addr`. True: the set of confirmed
 * addresses has changed. */
bool dbr_observed_add(struct dbr_observed *observed, const struct dbr_multiaddr *addr,
                      const struct dbr_multiaddr *observer, dbr_time now);
/* Removes addresses that were not reported for an hour. True: the set of confirmed
 * addresses has changed. */
bool dbr_observed_expire(struct dbr_observed *observed, dbr_time now);
bool dbr_observed_is_confirmed(const struct dbr_observed_addr *addr);

#endif
