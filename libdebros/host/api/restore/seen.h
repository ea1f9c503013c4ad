/* Ties the writes of a restore to its namespace (struct dbr_sql_seen). The name can go to
 * another one meanwhile, which must get none of the data. */
#ifndef DBR_API_RESTORE_SEEN_H
#define DBR_API_RESTORE_SEEN_H

#include "access/partitions.h"
#include "api/talk.h"
#include "command/types.h"

/* Set `life` and `n_partitions`. */
struct dbr_restore_seen {
    uint64_t life; /* life.h */
    uint32_t n_partitions;
    struct dbr_sql_seen parent;
    struct dbr_sql_seen partitions[DBR_PARTITIONS_MAX];
};

/* Asks the group of each part, and then checks the life. So no entry is of a later one.
 * ECONFLICT: the namespace was dropped, or may be. A `life` of 0 is not checked. */
int dbr_restore_see(const struct dbr_talk *t, struct dbr_restore_seen *seen);

#endif
