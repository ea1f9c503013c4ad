/* Interactive transactions: what travels for one call.
 *
 * The caller's node keeps the statements and a digest of each result
 * (sessions/tx/history.h). The leader keeps nothing that it could not lose.
 *
 *   READ    a read before the first write, on a snapshot (store/read/tx_snapshot.c)
 *   END     the snapshot is not needed any more
 *   TRY     the leader replays the earlier statements on its newest state, runs the new
 *           ones, and commits nothing (store/write/tx_trial.c)
 *   COMMIT  an ordinary write that replays all statements
 *
 * Both skip the replay if the last trial is still open: nothing was written since then.
 * If a replayed statement has another digest, the answer is ECONFLICT. So a committed
 * transaction has seen exactly what it would have seen alone, at its place in the log.
 *
 * A request begins with the command DBR_CMD_TX, whose first parameter is the head. READ
 * has the text and its parameters after that; TRY and COMMIT have more statements.
 *
 * An early answer (sql/write/trials.h) names the predecessors of the transaction: the
 * uncommitted writes of its namespace. A holder of the lease sends them back with TRY,
 * COMMIT and heartbeats, after an empty text. Members before 0.9.8 ignore both. */
#ifndef DBR_COMMAND_TX_H
#define DBR_COMMAND_TX_H

#include "base/buf.h"
#include "command/types.h"

#define DBR_TX_DIGEST_SIZE 8u
#define DBR_TX_AGE_MS      300000 /* of a transaction */
#define DBR_TX_AGAIN       ": run the transaction again"
#define DBR_TX_TOO_EARLY   "interactive transactions need libdebros 0.7 on all replicas"
#define DBR_TX_ONLY_SQL    "an interactive transaction takes only SQL"
#define DBR_TX_TOO_OLD     "the transaction is open for more than 5 minutes"

/* Each has two le64: the index of its entry, and the name of its request. */
#define DBR_TX_PREDECESSOR_SIZE 16u
#define DBR_TX_PREDECESSORS_MAX 64u
#define DBR_TX_HEAD_PARAMS      3u

enum dbr_tx_step { DBR_TX_NONE, DBR_TX_READ, DBR_TX_END, DBR_TX_TRY, DBR_TX_COMMIT };

struct dbr_tx_head {
    enum dbr_tx_step step;
    bool hides_insert_id; /* of the new statements, so that it cannot conflict */
    bool may_try;         /* READ, in the same byte: see sql/lease/first_read.h */
    uint64_t seed;   /* names the transaction; statement i gets random() from seed + i */
    int64_t time_ms; /* 'now' for all statements; 0: the leader chooses */
    uint32_t first;  /* so many earlier statements are not in the request */
    /* So many statements at the start have run on the snapshot. A TRY that stands for a
     * READ counts itself too. */
    uint32_t n_reads;
    /* The last `state`, or 0. With first > 0 the leader needs it open: else TRY gets
     * EAGAIN, and COMMIT a conflict. A first READ has the 'now' of earlier trials. */
    uint64_t resumes;
    debros_bytes digests;    /* of the statements to replay */
    bool keeps_predecessors; /* the request has the parameter for them */
    debros_bytes predecessors;
};

/* The `state` after a READ whose statement has failed: the transaction goes on, and no
 * trial has this name. */
#define DBR_TX_NO_TRIAL 2u

/* The first result of a reply to READ or TRY. The results of the new statements follow.
 */
struct dbr_tx_outcome {
    int64_t time_ms;
    uint64_t state; /* names what the leader holds open; 0: SQLite has rolled it back */
    debros_bytes digests; /* of the new statements that have run */
    int status;           /* of the last one */
    int reason;
    debros_bytes detail;
    debros_bytes predecessors; /* in a second cell */
};

/* DBR_TX_NONE: `statement` is not a head. */
enum dbr_tx_step dbr_tx_step_of(const debros_statement *statement);
void dbr_tx_head_encode(struct dbr_buf *out, const struct dbr_tx_head *head);
/* The first statement of a request without a text. `encoded` is `head`. */
debros_statement dbr_tx_head_statement(debros_value params[DBR_TX_HEAD_PARAMS],
                                       const struct dbr_tx_head *head,
                                       const struct dbr_buf *encoded);
/* The decoders borrow from their input. False: it is malformed. */
bool dbr_tx_head_decode(struct dbr_tx_head *out, const debros_statement *statement);
/* Whether it is the head of a COMMIT that does not carry the history. */
bool dbr_tx_commits_open_trial(const debros_statement *statement);
/* False: out of memory. */
bool dbr_tx_outcome_encode(debros_result *out, struct dbr_arena *arena,
                           const struct dbr_tx_outcome *outcome);
/* Adds them to the outcome of `reply`. False: out of memory. */
bool dbr_tx_outcome_add_predecessors(struct dbr_sql_reply *reply, debros_bytes list);
bool dbr_tx_outcome_decode(struct dbr_tx_outcome *out, const struct dbr_sql_reply *reply);

/* The beginning of a conflict's message, for DEBROS_REASON_LEASE_LOST or LEADER_CHANGED.
 */
const char *dbr_tx_loss_words(int reason);

/* Of all that the caller sees of a statement. A failed one has an empty `result`. */
uint64_t dbr_tx_digest(int status, int reason, const debros_result *result);
/* One that also covers `text`. */
uint64_t dbr_tx_digest_with(uint64_t digest, const char *text);

#endif
