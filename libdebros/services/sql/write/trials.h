/* When the answer of a trial (command/tx.h) goes out. A trial sees the entries of its
 * namespace that are only proposed. Nobody may learn of these before they are committed,
 * so the answer shares the fate of the last one. */
#ifndef DBR_SQL_WRITE_TRIALS_H
#define DBR_SQL_WRITE_TRIALS_H

#include "sql/batch.h"

/* Whether one could run now. */
bool dbr_trials_wait(const struct dbr_sql *sql, dbr_time now);
/* The job of the running batch is back. What stays in that batch must run again. */
void dbr_trials_done(struct dbr_sql *sql, const struct dbr_apply_job *job, dbr_time now);
/* All entries that the trials of `batch` have seen are applied. */
void dbr_trials_answer(struct dbr_sql *sql, struct dbr_sql_batch *batch, dbr_time now);

#endif
