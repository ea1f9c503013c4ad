/* What one call of an interactive transaction sends to the leader, and what it makes of
 * the answers. A call can take several steps (command/tx.h): after a leader change it
 * repeats the earlier reads, or sends the whole history. */
#ifndef DBR_SESSIONS_TX_STEPS_H
#define DBR_SESSIONS_TX_STEPS_H

#include "base/clock.h"
#include "base/hash.h"
#include "command/tx.h"
#include "sessions/tx/history.h"
#include "sql/connection_state.h"

#define DBR_TX_HEARTBEAT_MS    250u  /* of a holder of the lease */
#define DBR_TX_REMOTE_PAUSE_MS 5000u /* with DEBROS_TX_REMOTE */

struct dbr_core;
struct dbr_operation;

struct dbr_transaction {
    UT_hash_handle hh;
    debros_tx id;
    struct dbr_caller caller; /* all its steps have these rights */
    char ns[DBR_SQL_MAX_NAME + 1];
    unsigned mode;          /* the flag of debros_tx_begin(), or 0 */
    bool is_case_sensitive; /* LIKE: command/like_mark.h */
    bool has_weak_reads;    /* DEBROS_TX_WEAK_READS */
    dbr_time ends_at;
    int status; /* not 0: it has failed, and only waits for its end */
    int reason; /* of `status`, if that is EACCES */
    uint64_t seed;
    int64_t time_ms;
    uint64_t index;
    uint64_t state;      /* of the last trial; 0: the leader needs all statements */
    bool is_slow;        /* a trial has cost more than a round trip */
    bool has_snapshot;   /* perhaps */
    bool has_own_schema; /* perhaps: then only its trial can describe a statement */
    bool has_ended;      /* the leader was told */
    bool tries_reads;    /* trials stand for its snapshot: sql/lease/first_read.h */
    int64_t tried_ms;    /* their 'now', if a snapshot has taken their place; or 0 */
    uint32_t n;          /* statements that have run, */
    uint32_t n_reads;    /* how many of them on a snapshot, */
    uint32_t n_checked;  /* and on the present one */
    enum dbr_lease_request lease;
    uint32_t tag;        /* see struct dbr_lease_scope */
    bool is_remote;      /* DEBROS_TX_REMOTE */
    dbr_time idle_since; /* its last answer */
    int lease_lost;      /* the reason that came with the loss of the snapshot */
    struct dbr_tx_history history;
    struct dbr_buf predecessors; /* of its last answer */
    struct dbr_earlier earlier;
    /* The call that runs now: */
    uint64_t call;         /* its operation, if that still exists */
    enum dbr_tx_step step; /* DBR_TX_NONE: a read outside the transaction */
    dbr_time sent_at;
    uint32_t n_restarts;
    bool may_try;    /* the leader may ask for trials in the place of this READ */
    bool is_opening; /* the step sends only the history: the call is too large for both */
};

/* NULL: it has ended. */
struct dbr_transaction *dbr_transaction_find(const struct dbr_core *core, debros_tx id);

/* With DEBROS_TX_READ_COMMITTED, nothing of it has begun. */
static inline bool dbr_transaction_is_outside(const struct dbr_transaction *tx)
{
    return tx->mode == DEBROS_TX_READ_COMMITTED && tx->lease == DBR_LEASE_NONE;
}

/* All three end the operation, now or later. `tx` may be destroyed after the last. */
void dbr_tx_steps_describe(struct dbr_core *core, struct dbr_transaction *tx,
                           struct dbr_operation *op, dbr_time now);
void dbr_tx_steps_run(struct dbr_core *core, struct dbr_transaction *tx,
                      struct dbr_operation *op, dbr_time now);
void dbr_tx_steps_commit(struct dbr_core *core, struct dbr_transaction *tx,
                         struct dbr_operation *op, dbr_time now);
/* Tells the leader that a holder is alive, if that is due. False: `tx` is no holder. */
bool dbr_tx_steps_heartbeat(struct dbr_core *core, const struct dbr_transaction *tx,
                            dbr_time now);
/* Gives back the snapshot and the lease. Nobody waits: if it is lost, they expire. */
void dbr_tx_steps_end(struct dbr_core *core, struct dbr_transaction *tx, dbr_time now);

#endif
