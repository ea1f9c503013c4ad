/* Bootstrap peers that belong to another cluster. This happens if somebody creates a new
 * cluster with the configuration of a node that should join one. Then there are two
 * clusters, and both look healthy. */
#ifndef DBR_MEMBERSHIP_OTHER_CLUSTERS_H
#define DBR_MEMBERSHIP_OTHER_CLUSTERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "multi/peer_id.h"

#define DBR_OTHER_CLUSTERS_MAX 8u /* peers that are remembered */

struct dbr_core;
struct dbr_cluster_frame;
struct dbr_swarm_event;
struct dbr_operation;

struct dbr_other_clusters {
    dbr_time ask_at; /* when to ask the next bootstrap peer; NEVER: the members are not
                        known yet */
    size_t next;     /* its number */
    uint32_t pause_ms;
    uint64_t token;  /* of the running request; 0: none */
    uint64_t stream; /* the stream for the answer; 0: not connected yet */
    struct dbr_peer_id peers[DBR_OTHER_CLUSTERS_MAX]; /* peers of other clusters */
    size_t n;
    /* One of this cluster, which knows this node as a member. It may have newer tables:
     * directory/tables_follower.h takes it from here. */
    struct dbr_peer_id unlisted;
};

/* The members are known: starts to ask the bootstrap peers that are not among them. */
void dbr_other_clusters_start(struct dbr_core *core, dbr_time now);
dbr_time dbr_other_clusters_deadline(const struct dbr_core *core);
void dbr_other_clusters_expire(struct dbr_core *core, dbr_time now);
/* The dial has succeeded or failed. Ends the operation. */
void dbr_other_clusters_dialed(struct dbr_core *core, struct dbr_operation *op,
                               const struct dbr_swarm_event *event, dbr_time now);
/* False: the frame or the stream does not belong to this part. */
bool dbr_other_clusters_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                             const struct dbr_cluster_frame *frame, dbr_time now);
bool dbr_other_clusters_closed(struct dbr_core *core, uint64_t stream, dbr_time now);

#endif
