/* The batches of a replica. */
#ifndef DBR_SQL_BATCH_H
#define DBR_SQL_BATCH_H

#include "sql/pending.h"
#include "sql/write/delays.h"

struct dbr_sql;

/* Requests that share one log entry, or one read index. */
struct dbr_sql_batch {
    struct dbr_list link;
    uint64_t index; /* of the entry, or the token of the read */
    uint64_t term;
    dbr_time proposed_at;
    bool committed; /* the outcomes are on their way */
    bool writes_system;
    struct dbr_delays deadlines; /* that it gives to keys */
    bool is_trial;    /* steps TRY of command/tx.h: it has no entry of its own */
    bool is_executed; /* it ran before it was in the log */
    /* Unless it is committed, its requests run again then: this node leads no longer, or
     * the commit is slow enough for a shadow. */
    dbr_time leave_at;
    size_t n_run;          /* requests; those that end leave `items` */
    struct dbr_list items; /* dbr_pending.batch */
};

/* An empty one at the end of `list`; NULL: out of memory. */
struct dbr_sql_batch *dbr_sql_batch_create(struct dbr_list *list, dbr_time now);
/* Frees the batch and gives its requests back to the queue. */
void dbr_sql_batch_retry(struct dbr_sql *sql, struct dbr_sql_batch *batch,
                         dbr_time retry_at);
/* Its requests are on their way into the log. */
void dbr_sql_batch_sent(struct dbr_sql_batch *batch);
struct dbr_sql_batch *dbr_sql_running(const struct dbr_sql *sql); /* or NULL */
bool dbr_sql_is_executing(const struct dbr_sql *sql);
/* Whether the leader can run writes now, or has to hear of others first. */
bool dbr_sql_can_execute(const struct dbr_sql *sql);
/* Only the number of uncommitted entries forbids that. Trials need no entry. */
bool dbr_sql_log_is_full(const struct dbr_sql *sql);
/* The newest entry of this leadership that is not applied, and may change `ns`; or 0. */
uint64_t dbr_sql_last_change(const struct dbr_sql *sql, const char *ns);
/* When the oldest uncommitted entry began to run, or DBR_TIME_NEVER. */
dbr_time dbr_sql_commits_since(const struct dbr_sql *sql);

#endif
