/* A write stops when nobody waits for it any more: at its deadline, after a cancel, or
 * some time after its connection has ended. The leader runs it before it is in the log,
 * so it leaves no trace. The other writes of its batch run again. */
#ifndef DBR_SQL_WRITE_ABANDON_H
#define DBR_SQL_WRITE_ABANDON_H

#include "command/job.h"
#include "sql/pending.h"

/* A client that has lost its connection, or finds a member slow, sends the write again by
 * another way. The running copy waits so long for that. */
#define DBR_ABANDON_ORPHAN_MS 5000u

struct dbr_sql;
struct dbr_sql_batch;

/* Fills the request for a run of `p`. */
void dbr_abandon_describe(struct dbr_sql *sql, struct dbr_apply_request *request,
                          const struct dbr_pending *p);
/* Whether there is memory for the next function. */
bool dbr_abandon_has_room(struct dbr_sql *sql);
/* Gives the job a request for each item of the batch. */
void dbr_abandon_begin(struct dbr_sql *sql, const struct dbr_sql_batch *batch,
                       struct dbr_apply_job *job);
/* `p` ends without the outcome of its write. */
void dbr_abandon_one(struct dbr_sql *sql, struct dbr_pending *p);
/* A copy of the trial `p` that has not run; NULL: there is none. */
struct dbr_pending *dbr_abandon_waiting_copy(struct dbr_sql *sql,
                                             const struct dbr_pending *p);
/* A write is refused for room. If a copy of it could find room later, its client cannot
 * be told that nothing has changed. True: so the next run of `p` puts the refusal into
 * the log, where it holds for all copies. */
bool dbr_abandon_refuse_in_log(struct dbr_sql *sql, struct dbr_pending *p,
                               const char *why);
/* This node stops, or leads no more. */
void dbr_abandon_all(struct dbr_sql *sql);
/* Whether `p`, or a copy of it, runs now. */
bool dbr_abandon_is_running(const struct dbr_sql *sql, const struct dbr_pending *p);
/* Whether `p` itself runs now. If not, it may be in the log while a copy of it runs. */
bool dbr_abandon_runs_itself(const struct dbr_sql *sql, const struct dbr_pending *p);
/* True only if no log can have the write `p`, or a copy of it. */
bool dbr_abandon_is_new(const struct dbr_sql *sql, const struct dbr_pending *p);
/* The stream of this write has ended. */
void dbr_abandon_orphan(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

#endif
