/* Work for the databases, done off the node thread in life and in virtual time in a
 * simulation. Whoever makes a job owns it again when it comes back done. */
#ifndef DBR_COMMAND_JOB_H
#define DBR_COMMAND_JOB_H

#include <stdatomic.h>

#include "access/access.h"
#include "base/buf.h"
#include "command/change.h"
#include "command/damage.h"
#include "command/staged.h"
#include "command/statement_limits.h"
#include "command/store_report.h"
#include "command/types.h"

/* ---- Applier: one at a time, in order --------------------------------------- */

/* A committed entry. */
struct dbr_apply_entry {
    struct dbr_apply_entry *next;
    uint64_t index;
    uint64_t term;
    bool wanted; /* somebody here waits: build replies with rows */
    debros_bytes data;
    struct dbr_shared *memory; /* of `data`; NULL: it follows the struct */
};

/* Transactions that the leader runs together. It holds their memory, because a request
 * may end while the applier works on it. */
struct dbr_apply_batch {
    uint64_t index; /* that its entry gets in the log; 0: the job has no batch */
    struct dbr_sql_entry entry;
    size_t size;     /* of all transactions: dbr_sql_transaction_size() */
    size_t capacity; /* of entry.transactions */
};

/* What became of one transaction of a wanted entry. */
struct dbr_apply_outcome {
    struct dbr_apply_outcome *next;
    struct dbr_sql_key key;
    struct dbr_sql_reply *reply; /* the receiver's */
    uint64_t after; /* a trial: the newest uncommitted entry that it has seen; or 0 */
    bool is_early;  /* but its shadow agrees: store/write/shadow.h */
    bool fits_shadow; /* it had none, and could run again with one */
};

/* The two lanes of writes: see store/write/budget.h and sql/write/lane.h. */
#define DBR_LANE_BUDGET_MS 20u /* of one request on the applier */
#define DBR_LANE_SHARE_MS  10u /* of one namespace in a batch */
#define DBR_LANE_WRITERS   4u  /* threads of the long lane */

/* One transaction of an entry that the leader runs; see abandon.h. */
struct dbr_apply_request {
    struct dbr_sql_key key;
    struct dbr_statement_limits limits;
    struct dbr_excess excess; /* the applier's: it has passed one of them */
    const char *refusal; /* it does not run, and fails with this: a disk has no room */
    bool is_first;       /* no log can have a copy of it */
    bool refills;        /* sql/write/refill.h */
    bool wants_shadow;   /* sql/write/trials.h */
    bool has_old_replica; /* db/reindex/old_replicas.h */
    bool awaits_refill;  /* out, with the next one: it needs that write first */
    bool is_long;        /* out: it needs the long lane */
    bool is_put_off;     /* out: it has not run, and needs the next batch */
    /* The one field that the node thread writes while the applier has the job. */
    atomic_bool is_abandoned;
    /* The one that it reads: the statements run, and must end soon
     * (sql/write/stuck.h). */
    atomic_bool is_in_budget;
};

/* Of a read that would use a stale index. It never leaves the member: sql/damaged.h. */
enum { DBR_SQL_REASON_STALE_INDEX = 1001001 };
#define DBR_SQL_OLD_REPLICA                                                              \
    "database is locked: a member before 0.9.6 has another SQLite, and could misread "   \
    "an index that this request needs: start that member, update it, or remove it"

/* An entry to be proposed. */
struct dbr_apply_part {
    struct dbr_apply_part *next;
    struct dbr_buf data;
};

enum dbr_apply_job_type {
    DBR_APPLY_ENTRIES, /* run `entries`; those that a database has already are skipped */
    DBR_APPLY_CHECKPOINT, /* make all databases durable: everything applied so far */
    /* For the checkpoint thread: one step of store/checkpoint/background.h. */
    DBR_APPLY_CHECKPOINT_STEP,
    DBR_APPLY_PLAN_WALS, /* finish its tasks that have ended, and plan the next ones */
    /* Run `batch`: `parts` are the entries that the leader proposes for it. Without a
     * batch: more parts of the last one. */
    DBR_APPLY_EXECUTE,
    DBR_APPLY_HOLD,    /* lend the namespace of `batch` to `lane`; EAGAIN: it cannot */
    DBR_APPLY_LONG,    /* for a writer thread: run `batch` there; EAGAIN: hold it again */
    DBR_APPLY_RELEASE, /* take the namespace back, and forget the write of `lane` */
    DBR_APPLY_STAGE,   /* begin to receive `staged`: see staged.h */
    DBR_APPLY_UNSTAGE, /* drop it */
    /* No other server can have lost pages: store/staging/lost_stage.h. */
    DBR_APPLY_SKIP_LOST,
    DBR_APPLY_PREPARE, /* for a snapshot by ranges: store/catch_up.h */
    DBR_APPLY_RESTORE, /* a received snapshot takes the databases' place */
    DBR_APPLY_FREEZE,  /* keep the present state of all databases readable */
    DBR_APPLY_EXPORT,  /* the same for namespaces that move: store/snapshot_jobs.h */
    DBR_APPLY_ARCHIVE, /* the same for one of them, or a list of all */
    /* Databases that differ try to go on, after their pages were repaired: damage.h. */
    DBR_APPLY_RESUME,
    DBR_APPLY_SHRINK, /* cut files that are too long */
    DBR_APPLY_MEASURE /* look at the disk, and for damage */
};

/* What a change takes of the disk of each member, in bytes. */
struct dbr_room_need {
    uint64_t bytes;  /* at most, until it is in the databases */
    uint64_t growth; /* of the databases: this stays */
};

/* A long write is one job, which takes several types: see dbr_apply_job_advance(). */
struct dbr_job_write {
    struct dbr_apply_batch batch;
    struct dbr_apply_request *requests; /* borrowed; may be fewer, or none */
    size_t n_requests;
    uint64_t term;  /* EXECUTE: of the leadership, and */
    uint64_t after; /* the newest command that the log has */
    uint64_t lane;  /* EXECUTE: `batch` has run there, and needs its index; 0: no */
    bool is_trial;  /* steps TRY of tx.h; `outcomes` come at once, and no `parts` */
    bool may_stage; /* see staged.h for these three */
    struct dbr_staged staged;
    /* out */
    bool is_staged;
    bool has_left_out;  /* `requests` may name some. With EAGAIN nothing has run */
    bool needs_release; /* LONG: a trial has failed, and its files still take room */
    bool has_more;      /* parts, for the next job */
    struct dbr_apply_part *parts; /* each goes into the log behind the one before */
    struct dbr_room_need need;    /* of all parts of `batch`; LONG: of the stage */
    /* The status is ECANCELED and nothing has changed, because this namespace differs, or
     * a page of it is damaged; "": no. `detail` names the file. */
    char damaged[DBR_SQL_MAX_NAME + 1];
};

struct dbr_job_checkpoint {
    uint64_t index;     /* that the log has asked for */
    bool has_no_repair; /* make it also if a database differs */
    bool goes_on;       /* out: it has only begun, and a CHECKPOINT_STEP ends it */
};

struct dbr_job_step {
    bool needs_plan;      /* out: a PLAN_WALS must follow */
    bool ends_checkpoint; /* out: `status` is that of the CHECKPOINT */
};

struct dbr_job_stage {
    struct dbr_staged staged;
    bool is_prepared; /* out */
};

struct dbr_job_prepare {
    struct dbr_buf descriptor;       /* empty: no snapshot comes */
    bool has_accepted_commit_record; /* the log may have, since the start */
};

struct dbr_job_snapshot {
    uint64_t index;
    uint64_t freeze; /* FREEZE: the number by which bulk jobs name it */
};

struct dbr_job_export {
    struct dbr_buf names; /* with a space between two */
    uint64_t freeze;      /* as above; 0: the job only measures */
    /* out */
    struct dbr_buf checkpoint; /* with `freeze`: the db/checkpoint of the copies */
    uint64_t bytes;            /* of the files */
    uint64_t clock_ms;         /* 0: see `expiry` of the report */
    uint64_t gap_from, gap_to; /* the indexes that the log has skipped */
};

struct dbr_job_archive {
    uint64_t freeze; /* as above, for `ns`; 0: the job only lists */
    char ns[DBR_SQL_MAX_NAME + 1];
    uint64_t listed;
    struct dbr_buf databases; /* out, if _system has changed after `listed`: archive.h */
};

struct dbr_job_upkeep {
    uint64_t turn;            /* MEASURE: picks among databases that differ */
    bool needs_shrink;        /* out of MEASURE and SHRINK */
    struct dbr_damage damage; /* out of MEASURE and RESUME */
};

/* It owns all that it points to, except `next` and `write.requests`. */
struct dbr_apply_job {
    struct dbr_apply_job *next; /* free for the executor's queue */
    uint32_t group;             /* the raft group that it belongs to */
    enum dbr_apply_job_type type;
    union {
        struct dbr_job_write write;           /* EXECUTE, HOLD, LONG, RELEASE */
        struct dbr_apply_entry *entries;      /* ENTRIES */
        struct dbr_job_checkpoint checkpoint; /* CHECKPOINT */
        struct dbr_job_step step;             /* CHECKPOINT_STEP */
        struct dbr_job_stage stage;           /* STAGE, UNSTAGE */
        struct dbr_job_prepare prepare;       /* PREPARE */
        struct dbr_job_snapshot snapshot;     /* FREEZE, RESTORE */
        struct dbr_job_export export;         /* EXPORT */
        struct dbr_job_archive archive;       /* ARCHIVE */
        struct dbr_job_upkeep upkeep;         /* MEASURE, RESUME, SHRINK */
    };
    /* out */
    int status; /* a shortage: give the same job again; EIO: the node cannot go on */
    debros_detail detail;
    struct dbr_store_report report;
    /* Out of each type that changes rows. */
    struct dbr_apply_outcome *outcomes;
    struct dbr_changes changes; /* of keys, as committed */
    bool system_changed;        /* _system was written */
    struct dbr_access *access;  /* if so: the new table; NULL: it could not be read */
};

/* These three take a job of any type. */

static inline bool dbr_apply_job_is_write(const struct dbr_apply_job *job)
{
    return job->type == DBR_APPLY_EXECUTE || job->type == DBR_APPLY_HOLD ||
           job->type == DBR_APPLY_LONG || job->type == DBR_APPLY_RELEASE;
}

static inline bool dbr_apply_job_met_damage(const struct dbr_apply_job *job)
{
    return dbr_apply_job_is_write(job) && job->write.damaged[0] != '\0';
}

static inline const struct dbr_apply_entry *
dbr_apply_job_entries(const struct dbr_apply_job *job)
{
    return job->type == DBR_APPLY_ENTRIES ? job->entries : NULL;
}

struct dbr_apply_job *dbr_apply_job_create(enum dbr_apply_job_type type);
void dbr_apply_job_destroy(struct dbr_apply_job *job); /* and all that it owns */
/* The only change of a job's type. That of a lane is a HOLD until it has the namespace,
 * then a LONG, and then an EXECUTE. Before that, a RELEASE can end it at any time. */
void dbr_apply_job_advance(struct dbr_apply_job *job, enum dbr_apply_job_type type);
/* Its parts, outcomes and changes go. */
void dbr_apply_job_clear(struct dbr_apply_job *job);
void dbr_apply_outcomes_destroy(struct dbr_apply_outcome *outcomes);
/* `size`: dbr_sql_transaction_size(). False: out of memory. */
bool dbr_apply_batch_add(struct dbr_apply_batch *batch,
                         const struct dbr_sql_transaction *transaction, size_t size);
/* Holds `memory`, in which `data` is. NULL: out of memory. */
struct dbr_apply_entry *dbr_apply_entry_share(uint64_t index, uint64_t term, bool wanted,
                                              debros_bytes data,
                                              struct dbr_shared *memory);
/* Copies `data`; NULL: out of memory. */
struct dbr_apply_entry *dbr_apply_entry_create(uint64_t index, uint64_t term, bool wanted,
                                               debros_bytes data);

/* ---- Readers: any number at a time ------------------------------------------- */

/* Lets a read take turns with others (sql/read/lanes.h). */
struct dbr_query_lane {
    /* Called often while the statement runs, and may block. False: it must stop. */
    bool (*may_go_on)(void *data); /* NULL: always */
    void *data;
};

struct dbr_query_job {
    struct dbr_query_job *next; /* free for the executor's queue */
    uint32_t group;             /* the raft group that it belongs to */
    uint64_t token;
    const char *ns;
    debros_statement statement;
    struct dbr_peer_id caller; /* for debros_caller() */
    int64_t wall_ms;
    uint32_t timeout_ms; /* of execution; 0: none */
    struct dbr_statement_limits limits;
    uint64_t owner;      /* owns the slot that it takes (store/slots.h); 0: nobody */
    uint64_t slot_limit; /* of its namespace in the pool of this slot; 0: none */
    bool internal;       /* the cluster's own read: _system is allowed */
    struct dbr_peer_id *signers; /* @upload.begin in a group above 0: the members */
    size_t n_signers;
    bool may_sign; /* @upload.begin: the caller is an admin of all namespaces */
    /* Nobody waits for it any more: whoever runs it ends soon, without a reply or with
     * any. The one field that is written while the executor has the job. */
    atomic_bool canceled;
    struct dbr_query_lane lane;  /* the executor's */
    uint8_t n_evictions;         /* the executor's: it has lost its only slot so often */
    struct dbr_sql_reply *reply; /* out */
    bool is_damaged; /* out: it has failed by a fault of this replica: damage.h */
    bool is_denied;  /* out: this member may not use a file that it needs */
    bool is_blocked; /* out: an earlier read of its transaction has not ended yet */
    struct dbr_arena arena;      /* owns ns, statement and signers */
};

#define DBR_ROWS_KEEP_MS 60000u /* a result in parts stays so long without a question */
#define DBR_OWNER_RETURN_MS 2000u  /* and so long after its owner has ended */

/* Copies `ns` and `statement`. */
struct dbr_query_job *dbr_query_job_create(uint64_t token, const char *ns,
                                           const debros_statement *statement);
void dbr_query_job_destroy(struct dbr_query_job *job);

#endif
