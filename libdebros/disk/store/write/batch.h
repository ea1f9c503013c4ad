/* What the three entrances of the write path share:
 *
 *   execute.c  the leader runs a batch of requests, and gets the pages for the log
 *   apply.c    committed entries with pages
 *   legacy.c   committed entries with statements, which are replayed
 *
 * Statements run in one transaction of SQLite for each namespace and batch. What a
 * statement does wrong is an answer. A storage error undoes the batch, and goes to the
 * status of the job. */
#ifndef DBR_STORE_WRITE_BATCH_H
#define DBR_STORE_WRITE_BATCH_H

#include "db/dedup/dedup.h"
#include "db/run.h"
#include "store/internal.h"

/* A statement has rolled back the whole batch: run it again, one request at a time. */
#define DBR_APPLY_ONE_BY_ONE 1
/* A failed statement has left changes: run the batch again with savepoints. */
#define DBR_APPLY_WITH_SAVEPOINTS 2
/* It takes too long for this thread, and nothing stays. After the node thread, the
 * applier thread runs it; after that one, a writer thread. */
#define DBR_APPLY_LATER 3

#define DBR_APPLY_WAL_PAGES 2048 /* 8 MiB: time for a checkpoint of the WAL */

/* An answer whose namespace has not committed yet. */
struct dbr_apply_pending {
    struct dbr_apply_pending *next;
    struct dbr_apply_outcome *outcome;
    const struct dbr_namespace *ns; /* NULL: nothing to commit */
};

struct dbr_apply;
struct dbr_apply_item;

/* How statements run: before the log has them (execute.c), or after it (legacy.c). */
struct dbr_apply_mode {
    int (*run)(struct dbr_apply *a, const struct dbr_apply_item *item);
    /* Before a transaction of SQLite: 0, or why there is none. May be NULL. */
    int (*admit)(struct dbr_apply *a, struct dbr_namespace *ns);
    /* The first work in it. SQLite's code. */
    int (*begun)(struct dbr_apply *a, struct dbr_namespace *ns);
    void (*committed)(struct dbr_apply *a, struct dbr_namespace *ns);
    void (*rolled_back)(struct dbr_apply *a); /* may be NULL */
    /* Only the leader can do these, because other members would decide differently. */
    bool limits_time;   /* and the rest of db/usage.h */
    bool limits_size;   /* reserve.h */
    bool saves_answers; /* db/dedup/saved_answers.h */
    /* SQLite cannot commit after a ROLLBACK TO that has undone a virtual table. */
    bool rolls_back_schema;
};

struct dbr_apply {
    struct dbr_store *store;
    struct dbr_apply_job *job;
    const struct dbr_apply_mode *mode; /* NULL: no statement has run */
    bool is_inline;       /* on the node thread: in a moment, or not at all */
    bool is_long;         /* on a writer thread: it may use only `hold` */
    bool with_savepoints; /* one for each request */
    bool one_by_one;      /* and each request commits on its own */
    bool system_ran;      /* a transaction on _system */
    bool lost_changes;    /* of keys */
    uint64_t proposes;    /* the entry that the log is to get; 0: it has them */
    struct dbr_apply_pending *pending; /* the newest first */
    struct dbr_hold *hold;             /* of a long write; else NULL */
    size_t n_namespaces;               /* budget.c: that this run has met */
    bool lacks_room;                   /* budget.c: this run opens no more databases */
    struct dbr_namespace *turn_of;     /* budget.c: the time counts for it, */
    int64_t turn_ms;                   /* since then */
};

/* One transaction of a batch or an entry. */
struct dbr_apply_item {
    uint64_t index;
    uint32_t feature_level;
    uint16_t number; /* in the entry, from 0 */
    uint64_t seed;
    uint64_t clock_ms;
    int64_t time_ms;
    bool wanted;
    const struct dbr_sql_transaction *transaction;
    struct dbr_apply_request *request; /* where the leader runs it; may be NULL */
};

static inline struct dbr_apply_request *dbr_apply_request_at(const struct dbr_apply *a,
                                                             size_t i)
{
    bool has_one = dbr_apply_job_is_write(a->job) && i < a->job->write.n_requests;
    return has_one ? &a->job->write.requests[i] : NULL;
}

static inline bool dbr_apply_is_abandoned(const struct dbr_apply_item *item)
{
    return item->request != NULL && atomic_load(&item->request->is_abandoned);
}

/* batch.c. Functions return 0, a DBR_APPLY_* code, or an error with the job's detail. */
int dbr_apply_begin(struct dbr_apply *a, struct dbr_namespace *ns);
/* Like that, but the open trial of `ns` becomes the transaction of the batch. */
int dbr_apply_adopt_trial(struct dbr_apply *a, struct dbr_namespace *ns);
/* Gives the connection the caller, the clocks and the limits of the transaction. */
void dbr_apply_use_item(const struct dbr_apply *a, const struct dbr_apply_item *item,
                        struct dbr_db *db);
int dbr_apply_commit(struct dbr_apply *a);
void dbr_apply_rollback(struct dbr_apply *a);
/* Calls `run` for the whole job, and again with savepoints or one by one if it asks for
 * that. After an error the caller rolls back. */
int dbr_apply_retry(struct dbr_apply *a, int (*run)(struct dbr_apply *a));
/* Rolls back the open transaction of SQLite, in a time that does not grow with it. */
void dbr_apply_discard(struct dbr_namespace *ns);
/* Rolls back the open trial (tx_trial.h), if there is one. */
void dbr_tx_drop(struct dbr_namespace *ns);

/* batch_error.c: they set the job's detail, and return the error. */
int dbr_apply_storage_error(struct dbr_apply *a, const struct dbr_namespace *ns, int rc);
/* The same for the pages of a committed entry. ENOTFOUND: the database differs. */
int dbr_apply_pages_error(struct dbr_apply *a, struct dbr_namespace *ns, int rc);
/* ECANCELED: the other writes of the batch run again. */
int dbr_apply_abandon(struct dbr_apply *a, const struct dbr_namespace *ns);

/* apply_outcomes.c */
/* Whether an earlier attempt at this job has answered. */
bool dbr_apply_has_outcome(const struct dbr_apply *a, const struct dbr_apply_item *item);
/* An answer to be filled. 0 or ENOMEM. */
int dbr_apply_add_outcome(struct dbr_apply *a, const struct dbr_apply_item *item,
                          const struct dbr_namespace *ns, struct dbr_sql_reply **out);
/* Answers with what `ns` knows of the request. */
int dbr_apply_recall(struct dbr_apply *a, const struct dbr_apply_item *item,
                     struct dbr_namespace *ns, const struct dbr_dedup_record *request);
/* The database gets the answer, NULL or filled, where the leader runs the request and
 * later leaders may need it. 0 or a storage error. */
int dbr_apply_save(struct dbr_apply *a, const struct dbr_apply_item *item,
                   struct dbr_namespace *ns, const struct dbr_sql_reply *reply);
/* The answers of a committed namespace go to the job; those of a rolled back one go. */
void dbr_apply_keep_outcomes(struct dbr_apply *a, const struct dbr_namespace *ns);
void dbr_apply_drop_outcomes(struct dbr_apply *a);

/* ---- checkpoint/one.c ---- */

/* Before `ns` commits an image, which may erase it. After a power cut, _system must not
 * list a namespace whose rows are gone. */
int dbr_apply_sync_system(struct dbr_apply *a, const struct dbr_namespace *ns);

#endif
