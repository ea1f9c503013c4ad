/* The node visits only the parts that were woken, or whose deadline has come. So whoever
 * gives a part work, or makes its deadline earlier, must wake it.
 *
 * Most events are rare, and their dispatcher wakes all parts. Frequent events have
 * `wakes_exactly` in their row (parts.c, request_kinds.c): their code wakes the parts
 * that it changes. A group wakes itself on each input, and nothing else wakes it.
 * test/sim/wakeups.c finds a missing wake-up. */
#ifndef DBR_FRAME_WAKE_H
#define DBR_FRAME_WAKE_H

#include <stdbool.h>

#include "base/schedule.h"
#include "frame/replicas.h"

#define DBR_GROUP_SLOTS (DBR_REPLICAS_MAX - 1) /* for the groups above 0 */

struct dbr_core;

/* The rows of parts.c. */
enum dbr_part_id {
    DBR_PART_GROUP,
    DBR_PART_REPLICAS,
    DBR_PART_DHT,
    DBR_PART_PUBSUB,
    DBR_PART_GOSSIP,
    DBR_PART_PEER_CACHE,
    DBR_PART_MEMBERSHIP,
    DBR_PART_ADVERTISED,
    DBR_PART_CLOCKS,
    DBR_PART_OLD_IMAGE,
    DBR_PART_TENANTS,
    DBR_PART_HANDLES,
    DBR_PART_NS_SWEEP,
    DBR_PART_DIRECTORY,
    DBR_PART_TABLES,
    DBR_PART_RECOVERY,
    DBR_PART_FORWARDERS,
    DBR_PART_CLIENTS,
    DBR_PART_LEARNER,
    DBR_PART_DISCOVERY,
    DBR_PART_OFFERS,
    DBR_PART_OTHER_CLUSTERS,
    DBR_PART_WATCHES,
    DBR_PART_STREAM_READERS,
    DBR_PART_CURSORS,
    DBR_PART_TRANSACTIONS,
    DBR_PART_RPC,
    DBR_PART_CLIENT,
    DBR_PART_MDNS,
    DBR_PART_OPERATIONS,
    DBR_PARTS
};

struct dbr_wakeups {
    struct dbr_schedule schedule;
    /* The parts, and then the slots of group_table.h. Zero: the node never visits it. */
    struct dbr_task tasks[DBR_PARTS + DBR_GROUP_SLOTS];
    struct dbr_task *heap[DBR_PARTS + DBR_GROUP_SLOTS];
    uint64_t n_ended;  /* connections of the swarm, after its last turn */
    bool route_is_old; /* the group may need another gateway */
    bool has_replica;  /* of group 0, after its last turn */
};

/* Does nothing if this node does not have the part. */
void dbr_wake(struct dbr_core *core, enum dbr_part_id part);
/* All parts but the groups. */
void dbr_wake_all(struct dbr_core *core);

#endif
