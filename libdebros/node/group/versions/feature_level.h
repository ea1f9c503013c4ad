/* The feature level of the cluster, and which members support it. */
#ifndef DBR_GROUP_VERSIONS_FEATURE_LEVEL_H
#define DBR_GROUP_VERSIONS_FEATURE_LEVEL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "multi/peer_id.h"

struct dbr_group;
struct dbr_consensus_status;

struct dbr_feature_level {
    uint32_t used;    /* by new entries */
    bool is_raising;  /* a higher level is proposed */
    dbr_time told_at; /* the earliest time for the next warning */
    dbr_time room_told_at; /* and for one about room */
};

/* The leader proposes a higher level if all replicas support it. */
void dbr_feature_level_raise(struct dbr_group *group,
                             const struct dbr_consensus_status *status, dbr_time now);
/* See dbr_group_peer_agent(). */
const char *dbr_feature_level_agent(const struct dbr_group *group,
                                    const struct dbr_peer_id *peer);
/* Whether a member's program supports the level, so that it may hold a replica. */
bool dbr_feature_level_is_supported(struct dbr_group *group,
                                    const struct dbr_peer_id *peer, dbr_time now);
/* Sets the level that the databases contain. */
void dbr_feature_level_set(struct dbr_group *group, uint32_t feature_level);

#endif
