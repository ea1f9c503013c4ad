/* An old member has a program before 0.9.6, and another SQLite than this one. It would
 * misread some indexes that this one writes (db/reindex/old_replicas.h). */
#ifndef DBR_GROUP_VERSIONS_OLD_REPLICAS_H
#define DBR_GROUP_VERSIONS_OLD_REPLICAS_H

#include <stdbool.h>

struct dbr_consensus_status;
struct dbr_group;
struct dbr_peer_id;

/* Also true if that is not known. */
bool dbr_group_is_old_member(const struct dbr_group *group,
                             const struct dbr_peer_id *peer);
bool dbr_group_has_old_replica(const struct dbr_group *group,
                               const struct dbr_consensus_status *status);

#endif
