#include "requests/transaction.h"

#include <stdio.h>

#include "base/alloc.h"
#include "cluster/commands.h"
#include "core/frame.h"
#include "core/operations.h"
#include "core/request.h"
#include "sql/like_mark.h"
#include "sql/sql.h"
#include "sql/tx.h"

/* A short history travels with each call. That saves a round trip if the leader has
 * rolled the trial back. */
#define SHORT_SIZE     8192u
#define SLOW_MS        250u /* of a trial that costs more than this round trip */
#define SIZE_MAX_BYTES (DBR_SQL_MAX_REQUEST - 4096)
#define OVERHEAD       16u /* bytes of a statement or a value on the wire, at most */
#define SQLITE_AUTH    23  /* sqlite3.h is only for the databases */

struct dbr_transaction {
    UT_hash_handle hh;
    debros_tx id;
    char ns[DBR_SQL_MAX_NAME + 1];
    bool is_read_only;
    bool is_case_sensitive; /* LIKE: sql/like_mark.h */
    dbr_time ends_at;
    uint64_t call;         /* the operation that runs now, if it still exists */
    enum dbr_tx_step step; /* of that call */
    dbr_time sent_at;      /* the same */
    bool is_slow;          /* a trial took SLOW_MS */
    bool has_snapshot;     /* perhaps */
    int status;            /* not 0: it has failed, and only waits for its end */
    uint64_t seed;
    int64_t time_ms;
    uint64_t index;
    uint64_t state;   /* of the last trial; 0: the leader needs all statements */
    uint32_t n;       /* statements that have run, */
    uint32_t n_reads; /* and how many of them on the snapshot */
    /* The history; a read-only transaction needs none. */
    struct dbr_buf statements; /* debros_statement, which point into `arena` */
    struct dbr_buf digests;
    size_t size;
    struct dbr_arena arena;
};

static struct dbr_transaction *find(const struct dbr_core *core, debros_tx id)
{
    struct dbr_transaction *tx;
    HASH_FIND(hh, core->transactions, &id, sizeof(id), tx);
    return tx;
}

static void destroy(struct dbr_core *core, struct dbr_transaction *tx)
{
    HASH_DELETE(hh, core->transactions, tx);
    dbr_buf_finish(&tx->statements);
    dbr_buf_finish(&tx->digests);
    dbr_arena_finish(&tx->arena);
    dbr_free(tx);
}

void dbr_transactions_finish(struct dbr_core *core)
{
    while (core->transactions != NULL) {
        destroy(core, core->transactions);
    }
}

static size_t size_of(const debros_statement *statements, size_t n)
{
    size_t size = 0;
    for (const debros_statement *s = statements; s < statements + n; s++) {
        size += OVERHEAD + DBR_TX_DIGEST_SIZE + strlen(s->sql);
        for (const debros_value *v = s->params;
             s->n_params > 0 && v < s->params + s->n_params; v++) {
            size +=
                OVERHEAD +
                (v->type == DEBROS_TEXT || v->type == DEBROS_BLOB ? v->as.bytes.len : 0);
        }
    }
    return size;
}

/* ---- Requests to the leader -------------------------------------------------------- */

/* READ with `statement`, END without. */
static int send_query(struct dbr_core *core, struct dbr_transaction *tx,
                      const debros_statement *statement, uint64_t token,
                      dbr_time deadline, dbr_time now)
{
    struct dbr_tx_head head = {.step = statement != NULL ? DBR_TX_READ : DBR_TX_END,
                               .seed = tx->seed,
                               .time_ms = tx->time_ms,
                               .first = tx->n};
    struct dbr_buf bytes = {0};
    struct dbr_buf params = {0};
    dbr_tx_head_encode(&bytes, &head);
    debros_value value = dbr_sql_blob(bytes.data, bytes.len);
    dbr_buf_add(&params, &value, sizeof(value));
    if (statement != NULL) {
        value = dbr_sql_text(statement->sql);
        dbr_buf_add(&params, &value, sizeof(value));
        dbr_buf_add(&params, statement->params, statement->n_params * sizeof(value));
    }
    /* The first read chooses the state. The others only have to find the leader. */
    struct dbr_sql_read read = {
        .ns = tx->ns,
        .statement = {DBR_SQL_TX, (const void *)params.data, params.len / sizeof(value)},
        .level = tx->time_ms == 0 ? DEBROS_LINEARIZABLE : DEBROS_WEAK};
    int err = bytes.failed || params.failed
                  ? DEBROS_ENOMEM
                  : dbr_sql_query(core->sql, token, &read, false, deadline, now);
    dbr_buf_finish(&bytes);
    dbr_buf_finish(&params);
    return err;
}

/* Nobody waits for the answer. If the request is lost, the snapshot expires. */
static void release_snapshot(struct dbr_core *core, struct dbr_transaction *tx,
                             dbr_time now)
{
    if (tx->has_snapshot) {
        tx->has_snapshot = false;
        (void)send_query(core, tx, NULL, 0, dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS),
                         now);
    }
}

/* TRY with the statements of the request, or COMMIT. */
static int send_write(struct dbr_core *core, struct dbr_transaction *tx,
                      const struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *request = op->request;
    bool is_trial = tx->step == DBR_TX_TRY;
    tx->state = is_trial && (tx->size > SHORT_SIZE || tx->is_slow) ? tx->state : 0;
    bool resumes = tx->state != 0;
    struct dbr_tx_head head = {
        .step = tx->step,
        .hides_insert_id = (request->tx_flags & DEBROS_TX_NO_INSERT_ID) != 0,
        .seed = tx->seed,
        .time_ms = tx->time_ms,
        .first = resumes ? tx->n : 0,
        .n_reads = tx->n_reads,
        .resumes = tx->state,
        .digests = dbr_bytes(tx->digests.data, resumes ? 0 : tx->digests.len)};
    struct dbr_buf bytes = {0};
    struct dbr_buf list = {0};
    dbr_tx_head_encode(&bytes, &head);
    debros_value param = dbr_sql_blob(bytes.data, bytes.len);
    debros_statement first = {DBR_SQL_TX, &param, 1};
    dbr_buf_add(&list, &first, sizeof(first));
    dbr_buf_add(&list, tx->statements.data, resumes ? 0 : tx->statements.len);
    dbr_buf_add(&list, request->statements,
                is_trial ? request->n_statements * sizeof(first) : 0);
    int err = bytes.failed || list.failed
                  ? DEBROS_ENOMEM
                  : dbr_sql_exec(core->sql, op->token, tx->ns, (const void *)list.data,
                                 list.len / sizeof(first), NULL, DBR_SQL_OF_USER,
                                 op->deadline, now);
    dbr_buf_finish(&bytes);
    dbr_buf_finish(&list);
    return err;
}

static void answered(struct dbr_core *core, struct dbr_operation *op, dbr_time now);

static void send_step(struct dbr_core *core, struct dbr_transaction *tx,
                      struct dbr_operation *op, enum dbr_tx_step step, dbr_time now)
{
    if (step == DBR_TX_TRY && tx->is_read_only) {
        op->request->reason = DEBROS_REASON_READ_ONLY;
        dbr_operation_done(
            core, op, DEBROS_EACCES,
            "the transaction is read-only: each call takes one statement that reads",
            now);
        return;
    }
    tx->step = step;
    tx->call = op->token;
    tx->sent_at = now;
    tx->has_snapshot = tx->has_snapshot || step == DBR_TX_READ;
    op->state = DBR_OPERATION_IN_SQL;
    op->then = step == DBR_TX_COMMIT ? dbr_operation_sql_done : answered;
    int err = step == DBR_TX_READ ? send_query(core, tx, op->request->statements,
                                               op->token, op->deadline, now)
                                  : send_write(core, tx, op, now);
    if (err != 0) {
        dbr_operation_done(core, op, err,
                           err == DEBROS_EBUSY ? DBR_OPERATION_TOO_MANY : NULL, now);
    }
}

/* ---- Answers ----------------------------------------------------------------------- */

/* False: out of memory. */
static bool remember(struct dbr_transaction *tx, const debros_statement *statements,
                     size_t n, debros_bytes digests)
{
    for (size_t i = 0; i < n; i++) {
        debros_statement copy = {0};
        if (!dbr_sql_statement_copy(&tx->arena, &copy, &statements[i])) {
            return false;
        }
        dbr_buf_add(&tx->statements, &copy, sizeof(copy));
    }
    dbr_buf_add(&tx->digests, digests.data, digests.len);
    tx->size += size_of(statements, n);
    return !tx->statements.failed && !tx->digests.failed;
}

/* Adds what has run to the history, and makes the reply that of these statements. */
static void take_outcome(struct dbr_transaction *tx, struct dbr_request *request)
{
    struct dbr_sql_reply *reply = request->sql;
    struct dbr_tx_outcome outcome;
    if (!dbr_tx_outcome_decode(&outcome, reply) ||
        reply->n_results - 1 > request->n_statements) {
        tx->status =
            dbr_sql_reply_fail(reply, DEBROS_EPROTO, "the member's answer is malformed");
        return;
    }
    size_t n = --reply->n_results;
    reply->results++;
    if (!tx->is_read_only && !remember(tx, request->statements, n, outcome.digests)) {
        tx->status = dbr_sql_reply_fail(reply, DEBROS_ENOMEM, "out of memory");
        return;
    }
    tx->n += (uint32_t)n;
    tx->n_reads += tx->step == DBR_TX_READ;
    tx->time_ms = outcome.time_ms;
    tx->state = outcome.state;
    tx->index = reply->index;
    if (outcome.status != 0) {
        dbr_sql_reply_fail(reply, outcome.status, "statement %zu: %.*s", n,
                           (int)outcome.detail.len, (const char *)outcome.detail.data);
        reply->reason = outcome.reason;
        reply->failed = n;
        tx->status = outcome.state == 0 ? DEBROS_ESTATE : 0;
    }
}

/* The statements of a call without an outcome are not in the history, so they have no
 * effect, whatever became of the request. */
static void take_error(struct dbr_transaction *tx, struct dbr_sql_reply *reply)
{
    tx->state = 0;
    tx->status = reply->status == DEBROS_ECONFLICT ? reply->status : 0;
    if (tx->step == DBR_TX_TRY) {
        reply->failed = 0; /* it would count the history too */
    }
    if (reply->reason == DEBROS_REASON_OUTCOME_UNKNOWN) {
        dbr_sql_reply_fail(
            reply, reply->status,
            "%s: the statement has no effect, and the transaction is still open",
            debros_strerror(reply->status));
    } else if (reply->reason == DEBROS_REASON_OLD_VERSION) {
        dbr_sql_reply_fail(reply, DEBROS_ESTATE, DBR_TX_TOO_EARLY);
        reply->reason = DEBROS_REASON_OLD_VERSION;
    }
}

static void answered(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_transaction *tx = find(core, op->request->tx);
    struct dbr_sql_reply *reply = op->request->sql;
    if (tx == NULL) {
        dbr_sql_reply_fail(reply, DEBROS_ECANCELED, "the transaction was rolled back");
        dbr_operation_sql_done(core, op, now);
        return;
    }
    tx->is_slow = tx->is_slow || (tx->step == DBR_TX_TRY && now - tx->sent_at >= SLOW_MS);
    /* The age is for transactions that were forgotten, not for long statements. */
    if (tx->step == DBR_TX_TRY) {
        tx->ends_at = dbr_time_add(tx->ends_at, now - tx->sent_at);
    }
    /* A reader also refuses savepoints, and settings that hold for a transaction. */
    bool writes = reply->reason == DEBROS_REASON_STATEMENT_WRITES ||
                  (reply->reason == SQLITE_AUTH && !tx->is_read_only);
    if (tx->step == DBR_TX_READ ? writes
                                : reply->status == DEBROS_EAGAIN && tx->state != 0) {
        tx->state = 0;
        send_step(core, tx, op, DBR_TX_TRY, now);
        return;
    }
    if (reply->status == 0) {
        take_outcome(tx, op->request);
    } else {
        take_error(tx, reply);
    }
    if (tx->n > tx->n_reads || tx->status != 0) {
        release_snapshot(core, tx, now);
    }
    dbr_operation_sql_done(core, op, now);
}

/* ---- Calls ------------------------------------------------------------------------- */

void dbr_transaction_begin(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *request = op->request;
    if (!dbr_namespace_is_valid(request->ns)) {
        dbr_operation_done(core, op, DEBROS_EINVAL,
                           "this is not the name of a namespace: use a-z, 0-9, _ and -",
                           now);
        return;
    }
    while (core->transactions != NULL && core->transactions->ends_at <= now &&
           dbr_operation_find(core, core->transactions->call) == NULL) {
        destroy(core, core->transactions); /* the oldest is the first */
    }
    if (HASH_COUNT(core->transactions) >= DBR_TRANSACTIONS_MAX) {
        dbr_operation_done(core, op, DEBROS_EBUSY,
                           "4,096 transactions are open: commit or roll back some", now);
        return;
    }
    struct dbr_transaction *tx = dbr_calloc(1, sizeof(*tx));
    if (tx != NULL) {
        tx->id = request->tx;
        tx->is_read_only = (request->tx_flags & DEBROS_TX_READ_ONLY) != 0;
        tx->ends_at = dbr_time_add(now, DBR_TX_AGE_MS);
        tx->seed = dbr_rng_u64(core->rng) | 1;
        (void)snprintf(tx->ns, sizeof(tx->ns), "%s", request->ns);
        HASH_ADD(hh, core->transactions, id, sizeof(tx->id), tx);
    }
    bool is_added = tx != NULL && dbr_hash_added(tx);
    if (!is_added) {
        dbr_free(tx);
    }
    dbr_operation_done(core, op, is_added ? 0 : DEBROS_ENOMEM, NULL, now);
}

/* False: the request has ended. */
static bool may_go_on(struct dbr_core *core, const struct dbr_transaction *tx,
                      struct dbr_operation *op, dbr_time now)
{
    if (tx == NULL) {
        dbr_operation_done(core, op, DEBROS_ESTATE,
                           "the transaction has ended, or was open for more than 5 "
                           "minutes: begin a new one",
                           now);
    } else if (dbr_operation_find(core, tx->call) != NULL) {
        dbr_operation_done(
            core, op, DEBROS_ESTATE,
            "another call of this transaction is running: wait for its result", now);
    } else if (tx->status != 0) {
        dbr_operation_done(
            core, op, tx->status,
            "the transaction was rolled back after an earlier error" DBR_TX_AGAIN, now);
    } else if (tx->ends_at <= now) {
        dbr_operation_done(core, op, DEBROS_ELIMIT, DBR_TX_TOO_OLD, now);
    } else {
        return true;
    }
    return false;
}

void dbr_transaction_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_transaction *tx = find(core, request->tx);
    if (!may_go_on(core, tx, op, now)) {
        return;
    }
    if (!dbr_like_mark(&request->statements, request->n_statements,
                       &tx->is_case_sensitive, &request->arena)) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
        return;
    }
    if (request->n_statements == 0) {
        dbr_operation_done(core, op, 0, NULL, now);
        return;
    }
    if (!tx->is_read_only &&
        (tx->n + request->n_statements >= DBR_SQL_MAX_STATEMENTS ||
         tx->size + size_of(request->statements, request->n_statements) >
             SIZE_MAX_BYTES)) {
        request->reason = DEBROS_REASON_TRANSACTION_TOO_LARGE;
        dbr_operation_done(core, op, DEBROS_ELIMIT,
                           "a transaction has less than 250,000 statements and 16 MiB: "
                           "commit, and begin another one",
                           now);
        return;
    }
    /* READ needs two parameters for itself. */
    bool may_read = tx->n == tx->n_reads && !request->is_write &&
                    request->n_statements == 1 &&
                    request->statements->n_params + 2 <= DBR_SQL_MAX_PARAMS;
    send_step(core, tx, op, may_read ? DBR_TX_READ : DBR_TX_TRY, now);
}

static void end(struct dbr_core *core, struct dbr_transaction *tx, dbr_time now)
{
    if (tx != NULL) {
        release_snapshot(core, tx, now);
        destroy(core, tx);
    }
}

void dbr_transaction_commit(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_transaction *tx = find(core, request->tx);
    if (!may_go_on(core, tx, op, now)) {
        end(core, tx, now);
        return;
    }
    if (tx->n > tx->n_reads) {
        send_step(core, tx, op, DBR_TX_COMMIT, now);
    } else {
        request->sql = dbr_sql_reply_create();
        if (request->sql != NULL) {
            request->sql->index = tx->index;
        }
        dbr_operation_done(core, op, 0, NULL, now);
    }
    end(core, tx, now);
}

void dbr_transaction_rollback(struct dbr_core *core, struct dbr_operation *op,
                              dbr_time now)
{
    end(core, find(core, op->request->tx), now);
    dbr_operation_done(core, op, 0, NULL, now);
}
