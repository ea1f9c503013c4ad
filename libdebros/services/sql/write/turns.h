/* The requests of a batch that the applier has left out (store/write/budget.h) wait
 * again. The writes of a namespace keep their order, and the namespaces take turns. */
#ifndef DBR_SQL_WRITE_TURNS_H
#define DBR_SQL_WRITE_TURNS_H

#include "command/job.h"
#include "sql/pending.h"

struct dbr_sql;

/* The job of the running batch is back. */
void dbr_turns_sort_out(struct dbr_sql *sql, const struct dbr_apply_job *job,
                        dbr_time now);

#endif
