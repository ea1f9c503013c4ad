/* `debros requests cancel`: ends a request, a transaction or a streamed result by its id.
 *
 * Three rules keep a canceled write out of the log:
 * - Its answer is not ECANCELED on the wire, because every version sends a request again
 *   after that. The node of the caller makes ECANCELED of DBR_SQL_REASON_CANCELED.
 * - Members remember the id, and refuse copies and later calls that have it.
 * - If the applier has finished it before it saw the cancel, its batch runs again. */
#ifndef DBR_SQL_ACTIVITY_CANCEL_H
#define DBR_SQL_ACTIVITY_CANCEL_H

#include "base/hash.h"
#include "command/job.h"
#include "sql/activity/activity.h"
#include "sql/pending.h"

#define DBR_CANCELS_MS      600000U /* an id is remembered so long, */
#define DBR_CANCELS_MAX     16384U  /* so many of them, */
#define DBR_CANCELS_PER_KEY 1024U   /* and so many for one tenant key that cancels */

struct dbr_router;
struct dbr_sql;

/* What was canceled, for the other members. */
struct dbr_cancel {
    uint64_t id;
    struct dbr_caller by;
    struct dbr_peer_id caller;
    bool may_have_happened; /* a write that an earlier leader may have committed */
};

/* Zeroed: none. */
struct dbr_cancels {
    struct dbr_canceled *table; /* by id, the oldest first */
    uint64_t callers; /* a bit for each: it saves most requests the hash of their id */
};

void dbr_cancels_finish(struct dbr_cancels *cancels);

/* Needs `id` and `by`, and fills in the rest. 0; ENOTFOUND: nothing that `by` may see has
 * the id here; ESTATE: it is in the log; ETIMEDOUT: it has ended here, but a log may have
 * a copy of it; ENOMEM. */
int dbr_cancel_request(struct dbr_router *router, struct dbr_cancel *cancel,
                       dbr_time now);
/* Another member has canceled it. */
void dbr_cancel_learn(struct dbr_router *router, const struct dbr_cancel *cancel,
                      dbr_time now);

/* `p` is new, or begins again. True: its id was canceled, and `p` has ended. */
bool dbr_cancel_refuse(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* Whether the pages of this job, which has run, may hold a canceled write. */
bool dbr_cancel_forbids(const struct dbr_sql *sql, const struct dbr_apply_job *job);
/* Ends the canceled writes that its batch still has, so that the next run can commit. */
void dbr_cancel_clear_batch(struct dbr_sql *sql, dbr_time now);

#endif
