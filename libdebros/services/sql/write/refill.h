/* The leader's own write that fills stale indexes again (store/write/refill.h). Only a
 * request that meets such an index starts it, so an idle namespace costs nothing. */
#ifndef DBR_SQL_WRITE_REFILL_H
#define DBR_SQL_WRITE_REFILL_H

#include "base/clock.h"

/* While the members differ, a new leader waits so long. It may be about to hand over to
 * the voter with the oldest SQLite, which would have to fill them once more. */
#define DBR_REFILL_GRACE_MS 2000U

struct dbr_sql;

/* Starts it, if this member leads and can. The caller asks again later. */
void dbr_refill_ask(struct dbr_sql *sql, const char *ns, dbr_time now);

#endif
