/* The addresses of one peer in the peer store, each with its source. */
#ifndef DBR_SWARM_PEER_STORE_ADDRS_H
#define DBR_SWARM_PEER_STORE_ADDRS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "multi/multiaddr.h"

#define DBR_ADDRS_LEARNED 8u /* the default of `max` below, and its limit */
/* Twice as many given ones come on top: those of the cluster and of the configuration. */
#define DBR_ADDRS_GIVEN(max) (2 * (size_t)(max))
#define DBR_ADDRS_MAX        (DBR_ADDRS_LEARNED + DBR_ADDRS_GIVEN(DBR_ADDRS_LEARNED))

/* In the order of their value, the best last. */
enum dbr_addr_source {
    DBR_ADDR_HINT,       /* from another peer: used for one dial, and never passed on */
    DBR_ADDR_IDENTIFIED, /* from the peer itself, or the peer was reached there */
    DBR_ADDR_SIGNED,     /* from its signed peer record */
    DBR_ADDR_GIVEN       /* from the configuration or the cluster: it does not expire */
};

/* In one block of memory, because most addresses are short. */
struct dbr_addr {
    dbr_time until;
    uint8_t source;
    bool worked;    /* the peer was reached there, and no dial has failed since */
    bool is_last_good; /* of its transport, whatever has failed since */
    bool is_quic;
    uint16_t fails; /* failed dials in a row */
    uint16_t len;
    uint8_t bytes[];
};

/* Zeroed: empty. The oldest address is first. */
struct dbr_addrs {
    struct dbr_addr *items[DBR_ADDRS_MAX];
    size_t n;
};

enum dbr_addrs_added {
    DBR_ADDRS_ADDED, /* or it was there already, with the same or a better source */
    DBR_ADDRS_FULL,  /* all others have a better source */
    DBR_ADDRS_NO_MEMORY
};

void dbr_addrs_finish(struct dbr_addrs *addrs);
/* Keeps at most `max` addresses beside the given ones, so a peer that has moved can be
 * found. The oldest one with the worst source is replaced. */
enum dbr_addrs_added dbr_addrs_add(struct dbr_addrs *addrs, size_t max,
                                   const struct dbr_multiaddr *addr,
                                   enum dbr_addr_source source, dbr_time until);
/* NULL: not found. */
struct dbr_addr *dbr_addrs_find(const struct dbr_addrs *addrs,
                                const struct dbr_multiaddr *addr);
void dbr_addrs_remove(struct dbr_addrs *addrs, struct dbr_addr *addr);
/* Removes the addresses from `source` that are not in `kept`. An address at which the
 * peer was reached stays, as IDENTIFIED. */
void dbr_addrs_replace(struct dbr_addrs *addrs, enum dbr_addr_source source,
                       const struct dbr_multiaddr *kept, size_t n);
/* Removes expired addresses. */
void dbr_addrs_expire(struct dbr_addrs *addrs, dbr_time now);
/* The addresses with at least the source `least` that have not expired, the best to dial
 * first: TCP, with the fewest failures, at which the peer was reached, with the best
 * source, the newest. At most `n`. Returns their number. */
size_t dbr_addrs_best(const struct dbr_addrs *addrs, struct dbr_multiaddr *out, size_t n,
                      enum dbr_addr_source least, dbr_time now);
/* The best source of all addresses; HINT if there are none. */
enum dbr_addr_source dbr_addrs_source(const struct dbr_addrs *addrs);

#endif
