/* A database remembers a write for DBR_SQL_REQUEST_HORIZON entries. A copy that comes
 * later would run again. So a repeated write tells the age of its first try, and each
 * replica notes when it has applied its entries. A write that is too old does not run.
 *
 * This needs no wall clock, but misses entries from before the start of the replica, or
 * in a snapshot. For those, the database checks the age too: db/dedup/dedup.h. */
#ifndef DBR_SQL_WRITE_HORIZON_H
#define DBR_SQL_WRITE_HORIZON_H

#include <stdbool.h>

#include "base/clock.h"

/* Each follows a tenth of the horizon. The last tenth is for entries on their way. */
#define DBR_HORIZON_MARKS 9U

struct dbr_pending;
struct dbr_sql;

struct dbr_horizon {
    dbr_time marks[DBR_HORIZON_MARKS]; /* the oldest first; 0: not reached yet */
    uint64_t next;                     /* the index of the next one */
};

void dbr_horizon_begin(struct dbr_sql *sql);
void dbr_horizon_note_applied(struct dbr_sql *sql, uint64_t applied, dbr_time now);
/* Before a write runs. True: it has ended with an unknown outcome. */
bool dbr_horizon_refuses(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

#endif
