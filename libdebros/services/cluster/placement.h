/* Decides which members have the replicas of the groups above 0. The leader of group 0
 * calls it, and commits one step at a time. */
#ifndef DBR_CLUSTER_PLACEMENT_H
#define DBR_CLUSTER_PLACEMENT_H

#include "cluster/commands.h"
#include "cluster/directory.h"

/* A member of the cluster, as the leader of group 0 sees it. */
struct dbr_place {
    struct dbr_peer_id peer;
    bool has_group_0;
    bool is_online;
};

/* Adds the next step to `c`. False: there is none. */
bool dbr_placement_next(struct dbr_commands *c, const struct dbr_directory *directory,
                        const struct dbr_place *places, size_t n_places, size_t voters);
/* Adds all seats of a group whose founder, one of `places`, begins with data. False: the
 * founder has no room, or the seats would be no majority of the usual voters. */
bool dbr_placement_seed(struct dbr_commands *c, const struct dbr_directory *directory,
                        const struct dbr_place *places, size_t n_places, size_t voters,
                        uint32_t group, const struct dbr_place *founder);

#endif
