/* Filters the addresses of peers before they are stored. A peer can invent addresses to
 * waste our dials, or to make us connect to somebody else. */
#ifndef DBR_SWARM_PEER_STORE_ADDR_FILTER_H
#define DBR_SWARM_PEER_STORE_ADDR_FILTER_H

#include <stdbool.h>

#include "multi/multiaddr.h"
#include "multi/peer_id.h"

enum dbr_addr_filter {
    DBR_ADDR_FILTER_PASS,
    DBR_ADDR_FILTER_FOREIGN,  /* it ends in the id of another peer */
    DBR_ADDR_FILTER_STRANGE,  /* neither TCP nor QUIC; or a DNS name, if names are not
                                 allowed */
    DBR_ADDR_FILTER_NOWHERE,  /* wildcard, multicast or broadcast, or port 0 */
    DBR_ADDR_FILTER_LOOPBACK, /* loopback, on whatever machine it is received */
    DBR_ADDR_FILTER_PRIVATE   /* RFC 1918, 3927, 4193, 4291, 6598 */
};
#define DBR_ADDR_FILTER_RESULTS 6u

struct dbr_addr_filter_rules {
    bool names;      /* allow /dns.../tcp/N */
    bool loopback;   /* allow loopback addresses */
    bool is_private; /* allow private addresses */
};

/* Removes a /p2p of `id`. */
enum dbr_addr_filter dbr_addr_filter_check(struct dbr_multiaddr *addr,
                                           const struct dbr_peer_id *id,
                                           struct dbr_addr_filter_rules rules);

#endif
