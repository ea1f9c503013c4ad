/* The number of connections of a node. With fewer than the low water mark, it dials known
 * peers. With more than the high water mark, it closes unused connections.
 *
 * The swarm keeps some connections in any case, and dials these peers again and again:
 * bootstrap peers, the raft group, and on a hub all other hubs. If one of them
 * does not answer, or has no known address, other nodes may know a new one: at each check
 * the DHT is asked for one such peer. In a closed cluster, only members count. */
#ifndef DBR_DISCOVERY_DISCOVERY_H
#define DBR_DISCOVERY_DISCOVERY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/rng.h"
#include "frame/config.h"
#include "multi/peer_id.h"

#define DBR_DISCOVERY_TRIED_MAX 64u
#define DBR_DISCOVERY_PAUSE_MS  1000u /* minimum time between two checks */

/* Replaces zeroes with the defaults. */
void dbr_discovery_limits_default(struct dbr_discovery_limits *limits);

struct dbr_discovery {
    struct dbr_discovery_limits limits;
    dbr_time at;        /* the next check */
    dbr_time looked_at; /* the last check */
    uint32_t n_dials;   /* running dials */
    struct dbr_peer_id tried[DBR_DISCOVERY_TRIED_MAX]; /* since the last check */
    uint32_t n_tried;
    bool is_searching;   /* a DHT lookup for a kept peer is running */
};

struct dbr_core;
struct dbr_operation;
struct dbr_swarm_event;

void dbr_discovery_start(struct dbr_core *core, dbr_time now);
/* There can be a new peer to dial. */
void dbr_discovery_soon(struct dbr_core *core, dbr_time now);
void dbr_discovery_dialed(struct dbr_core *core, struct dbr_operation *op,
                          const struct dbr_swarm_event *event, dbr_time now);
dbr_time dbr_discovery_deadline(const struct dbr_core *core);
void dbr_discovery_expire(struct dbr_core *core, dbr_time now);

#endif
