/* A write that passes its budget leaves the applier (lane.h). If nothing can stop it, as
 * in one long call of a function or in a read of a disk that hangs, all namespaces wait.
 * Then the leader hands over. This write fails, because the next leader would be stuck
 * too. The others of its batch go to that leader.
 *
 * Looks are counted instead of time, so that a pause of the whole process is no reason.
 */
#ifndef DBR_SQL_WRITE_STUCK_H
#define DBR_SQL_WRITE_STUCK_H

#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"

#define DBR_STUCK_MS      4000U
#define DBR_STUCK_LOOK_MS 500U

struct dbr_sql;

/* Of the batch that the applier has. */
struct dbr_stuck {
    dbr_time look_at;
    size_t request; /* the one that ran at the last look, */
    uint64_t ms;    /* and for how long */
};

void dbr_stuck_begin(struct dbr_sql *sql, dbr_time now);
dbr_time dbr_stuck_deadline(const struct dbr_sql *sql);
void dbr_stuck_expire(struct dbr_sql *sql, dbr_time now);
/* For how long the applier has been stuck; 0: it is not. */
uint64_t dbr_stuck_ms(const struct dbr_sql *sql);

#endif
