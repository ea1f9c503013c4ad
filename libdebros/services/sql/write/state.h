/* What a replica keeps for the writes that it runs as the leader. For sql/ only. */
#ifndef DBR_SQL_WRITE_STATE_H
#define DBR_SQL_WRITE_STATE_H

#include "sql/lease/lease.h"
#include "sql/sql.h"
#include "sql/write/answers.h"
#include "sql/write/batch_size.h"
#include "sql/write/delays.h"
#include "sql/write/lane.h"
#include "sql/write/stuck.h"

/* A batch that runs before it is in the log; see execute.c. */
struct dbr_sql_execution {
    struct dbr_list running;   /* that batch, or none */
    struct dbr_apply_job *job; /* to be polled */
    uint64_t term;             /* of the leadership */
    uint64_t index;            /* of the next part that goes into the log */
    uint64_t last;     /* the newest entry that is there whole; 0: none of this term */
    bool has_more;     /* parts come when those before are committed */
    uint32_t single;   /* so many batches have one request */
    bool is_shared;    /* the batch began with several; some may have ended since */
    bool is_cut;       /* the last entry has no end in the log */
    dbr_time retry_at; /* the next one that nobody waits for, not before */
    struct dbr_apply_request *requests; /* room for a whole batch; NULL: not needed yet */
    size_t n_requests;                  /* of the job that the applier has */
    struct dbr_room_need need;          /* of the batch that goes into the log */
    struct dbr_stage_id offer;          /* whose commit record it is; or none */
    struct dbr_arena refusals;          /* of `requests` */
    struct dbr_batch_size size;
};

/* The leader's; see expiry.c. */
struct dbr_sql_clock {
    uint64_t term; /* of which the next three are; 0: none yet */
    uint64_t base_ms;
    dbr_time since;
    uint64_t first_save_ms;
    uint64_t ready_term;  /* of which the next one is */
    uint64_t ready_index; /* the last command of other leaders */
    struct dbr_delays delays;
    bool is_running;   /* a removal is on its way */
    dbr_time retry_at; /* the next one, not before */
};

struct dbr_sql_writes {
    struct dbr_list entries; /* dbr_sql_batch: those in the log */
    struct dbr_sql_execution execution;
    struct dbr_lanes lanes;
    struct dbr_stuck stuck;
    struct dbr_answers answers;
    struct dbr_sql_clock clock;
    struct dbr_expiry expiry;                 /* as the databases say */
    uint64_t lost_leases[DBR_LEASE_LOST_MAX]; /* the seeds of their holders; a ring */

    /* Why it may refuse one. */
    int short_of;
    struct dbr_full *full;
    struct dbr_room_debts debts;
    dbr_time room_told_at;        /* the next warning of a refusal, not before */
    struct dbr_sql_builds builds; /* of the members */
};

void dbr_sql_execution_init(struct dbr_sql_execution *execution);
void dbr_sql_execution_finish(struct dbr_sql *sql);

#endif
