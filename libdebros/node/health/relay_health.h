/* What the health check `relays` knows. It comes from the marks in the table of members,
 * so all members judge alike, and a hole through two routers changes nothing. */
#ifndef DBR_HEALTH_RELAY_HEALTH_H
#define DBR_HEALTH_RELAY_HEALTH_H

#include <stdbool.h>
#include <stddef.h>

#include "multi/peer_id.h"

struct dbr_core;

struct dbr_relay_health {
    size_t n_relayed;        /* members that need a relay */
    size_t n_relayed_voters; /* and vote */
    /* Members that run and need no relay. Each can be a relay, or lead the others. */
    size_t n_direct;
    struct dbr_peer_id direct; /* one of them */
};

struct dbr_relay_health dbr_relay_health(const struct dbr_core *core);
/* Whether `n_direct` counts this member. */
bool dbr_relay_health_is_direct(const struct dbr_core *core,
                                const struct dbr_peer_id *peer);

#endif
