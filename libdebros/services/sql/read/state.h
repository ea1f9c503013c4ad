/* What a replica keeps for the reads that it answers. For sql/ only. */
#ifndef DBR_SQL_READ_STATE_H
#define DBR_SQL_READ_STATE_H

#include "base/clock.h"
#include "base/list.h"
#include "command/job.h"
#include "sql/read/watch.h"

struct dbr_sql_reads {
    struct dbr_list batches;    /* dbr_sql_batch: they wait for a read index */
    uint64_t last_token;        /* of such a batch */
    struct dbr_query_job *jobs; /* to be polled, in order */
    struct dbr_query_job **jobs_tail;
    struct dbr_watch_log changes;
    dbr_time fresh_at; /* of the databases' own state; 0: never */
    dbr_time next_fresh_at;
    uint64_t next_fresh_index; /* which they hold then */
    uint64_t last_command;     /* see dbr_sql_set_given() */
    uint64_t given_index;      /* the same */
    uint64_t own_asked;        /* the last entry for which reads.c has asked the leader */
    dbr_time own_until;        /* no later than that of any read; NEVER: none has one */
    dbr_time sweep_at;         /* for results that nobody reads; NEVER: none */
};

/* Takes `job`, for a reader. */
static inline void dbr_sql_reads_push(struct dbr_sql_reads *reads,
                                      struct dbr_query_job *job)
{
    dbr_assert(job->next == NULL && *reads->jobs_tail == NULL);
    *reads->jobs_tail = job;
    reads->jobs_tail = &job->next;
}

#endif
