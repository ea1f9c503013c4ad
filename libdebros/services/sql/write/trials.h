/* When the answer of a trial (command/tx.h) goes out. A trial sees the entries of its
 * namespace that are only proposed. Nobody may learn of these before they are committed,
 * so the answer shares the fate of the last one.
 *
 * Where commits are slow, the trial also runs on the committed state
 * (store/write/shadow.h). If its results are the same there, the answer is early: it goes
 * out at once. Then the commits of a namespace overlap. */
#ifndef DBR_SQL_WRITE_TRIALS_H
#define DBR_SQL_WRITE_TRIALS_H

#include "sql/batch.h"

/* A shadow costs more than a shorter commit, on average. */
#define DBR_SLOW_COMMIT_US 750U
#define DBR_LATE_COMMIT_MS 10U /* a single one is slow, whatever the average is */

/* From when on commits count as slow, and as longer than `ms`; or DBR_TIME_NEVER. */
dbr_time dbr_trials_slow_at(const struct dbr_sql *sql, dbr_time ms);
/* Whether one could run now. */
bool dbr_trials_wait(const struct dbr_sql *sql, dbr_time now);
/* Tells the job of the running batch which of its requests get a shadow. */
void dbr_trials_begin(const struct dbr_sql *sql, struct dbr_apply_job *job, dbr_time now);
/* The job of the running batch is back. What stays in that batch must run again. */
void dbr_trials_done(struct dbr_sql *sql, const struct dbr_apply_job *job, dbr_time now);
/* All entries that the trials of `batch` have seen are applied. */
void dbr_trials_answer(struct dbr_sql *sql, struct dbr_sql_batch *batch, dbr_time now);

#endif
