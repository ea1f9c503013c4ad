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
/* Whether the member could misread a copy of the group's files. Only a replica that is
 * known to be as old proves that no other SQLite has filled their indexes. After a
 * recovery, nothing is known of the lost members. */
bool dbr_group_could_mislead(const struct dbr_group *group,
                             const struct dbr_consensus_status *status,
                             const struct dbr_peer_id *peer);

#endif
