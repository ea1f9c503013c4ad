/* A member looks at each request that it works on, at the beginning and at the end. It
 * logs slow ones and refusals, and keeps the last slow ones. One that it only passes on
 * is left to the member that runs it. */
#ifndef DBR_SQL_ACTIVITY_SLOW_H
#define DBR_SQL_ACTIVITY_SLOW_H

#include "command/redact.h"
#include "sql/activity/activity.h"
#include "sql/pending.h"

#define DBR_SLOW_LOOK_MS   100U /* at least, between two looks for slow ones that run */
#define DBR_SLOW_NOTICE_MS 250U /* between two notices for a read that runs */

struct dbr_sql;

struct dbr_slow_request {
    struct dbr_activity activity; /* its texts are these two */
    char ns[DBR_SQL_MAX_NAME + 1];
    struct dbr_redacted sql;
    uint64_t created; /* of the namespace: a later one with this name is another's */
};

struct dbr_slow {
    struct dbr_slow_request *ring; /* DBR_SLOW_MAX of them; NULL: there was none yet */
    uint64_t n;                    /* of all times */
    dbr_time look_at;
    dbr_time notice_at;
};

/* `p` is new. A copy of a write that runs takes over its age. */
void dbr_slow_begin(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* `p` ends with `reply`, which may be NULL. It also tells sessions.h. */
void dbr_slow_end(struct dbr_sql *sql, const struct dbr_pending *p,
                  const struct dbr_sql_reply *reply, dbr_time now);
/* Logs those that have become slow and have not ended, each one once. */
void dbr_slow_look(struct dbr_sql *sql, dbr_time now);

#endif
