/* Pieces of SQL about the rows of recovery.h, for the files of this folder. */
#ifndef DBR_CLUSTER_RECOVERY_SQL_H
#define DBR_CLUSTER_RECOVERY_SQL_H

#include "cluster/internal.h"
#include "cluster/recovery/recovery.h"

/* clang-format off */
#define OLD_NUMBERS "ifnull(" VALUE_OF("'old_numbers'") ", 0)"
#define LAST_LEAP   "ifnull(" VALUE_OF("'gap_to'") ", 0)"
#define ROWID_OF(key) "(SELECT r.rowid FROM cluster AS r WHERE r.key = " key ")"

/* No group has copied so high a `changed`. So each SYNC waits until it has reported. */
#define HIGH_CHANGED "max(unixepoch('now') << 20, " LAST_LEAP ")"

/* A group that group 0 has never heard of. */
#define IS_UNKNOWN(group) \
    "(" group " NOT IN (SELECT id FROM groups) AND " SUCCESSOR_OF_GROUP(group)           \
    " IS NULL "                                                                          \
    "AND " group " <= " OLD_NUMBERS ")"
/* clang-format on */

/* Creates the triggers that keep the rows `absent` and `ended` true. */
void dbr_recovery_triggers(struct dbr_commands *c);
/* Adds the rows `absent` for the assignments of those who are no members. `group`
 * has reported; 0: group 0 is recovered. */
void dbr_recovery_note_absent(struct dbr_commands *c, uint32_t group);
/* Ends the group in the row `lost`, which must exist: its successor gets its
 * namespaces. */
void dbr_recovery_retire(struct dbr_commands *c, uint32_t group);

#endif
