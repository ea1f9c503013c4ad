/* What this member works on, as `viewer` may see it. */
#ifndef DBR_SQL_ACTIVITY_RUNNING_H
#define DBR_SQL_ACTIVITY_RUNNING_H

#include "access/roles.h"
#include "base/clock.h"
#include "sql/activity/activity.h"

struct dbr_router;

struct dbr_activity_filter {
    struct dbr_caller viewer;
    const char *ns; /* "": all */
};

/* Requests, transactions and streamed results. 0 or ENOMEM. */
int dbr_running_list(struct dbr_activities *out, struct dbr_arena *arena,
                     struct dbr_router *router, const struct dbr_activity_filter *filter,
                     dbr_time now);
/* The last slow requests. 0 or ENOMEM. */
int dbr_running_list_slow(struct dbr_activities *out, struct dbr_arena *arena,
                          const struct dbr_router *router,
                          const struct dbr_activity_filter *filter);
/* The oldest request whose statements run now, without its SQL; all zero: there is none.
 * False: `viewer` may see only its age. */
bool dbr_running_oldest(struct dbr_activity *out, const struct dbr_router *router,
                        const struct dbr_caller *viewer, dbr_time now);

#endif
