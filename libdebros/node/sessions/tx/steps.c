#include "sessions/tx/steps.h"

#include "command/description.h"
#include "command/token.h"
#include "command/writes.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "frame/wake.h"
#include "sql/router.h"

/* Without the lease, a short history travels with each call. That saves a round trip if
 * the leader has rolled the trial back. */
#define SHORT_SIZE   8192u
#define SLOW_MS      250u /* of a trial that costs more than this round trip */
#define RESTARTS_MAX 4u   /* of one call, after the leader has lost what it held open */
#define SQLITE_ERROR 1
#define SQLITE_AUTH  23 /* sqlite3.h is only for the databases */

#define HEARTBEAT_TIMEOUT_MS 2000u

#define TOO_LARGE_TO_REPLAY                                                              \
    "the transaction is larger than 16 MiB or 250,000 statements, so it cannot be "      \
    "replayed" DBR_TX_AGAIN
#define OTHER_RESULT                                                                     \
    "the snapshot is gone, and a new one gives an earlier read another "                 \
    "result" DBR_TX_AGAIN

static const debros_statement no_op = {.sql = "SELECT 1"};

struct dbr_transaction *dbr_transaction_find(const struct dbr_core *core, debros_tx id)
{
    struct dbr_transaction *tx;
    HASH_FIND(hh, core->transactions, &id, sizeof(id), tx);
    return tx;
}

/* ---- Requests to the leader -------------------------------------------------------- */

static struct dbr_lease_scope scope_of(const struct dbr_transaction *tx,
                                       const struct dbr_operation *op)
{
    struct dbr_lease_scope scope = {0};
    if (op != NULL && !tx->is_remote) {
        scope = op->request->scope;
    }
    scope.tag = tx->tag;
    scope.max_pause_ms = tx->is_remote ? DBR_TX_REMOTE_PAUSE_MS : 0;
    return scope;
}

static debros_bytes predecessors_of(const struct dbr_transaction *tx)
{
    return dbr_bytes(tx->predecessors.data, tx->predecessors.len);
}

/* READ needs two parameters for itself. */
static bool is_read(const struct dbr_transaction *tx, const struct dbr_request *request)
{
    return tx->n == tx->n_reads && !request->is_write && request->n_statements == 1 &&
           request->statements->n_params + 2 <= DBR_SQL_MAX_PARAMS;
}

/* It can ask about the connection, so a trial would not give a snapshot's result. */
static bool needs_reader(const struct dbr_request *request)
{
    static const char prefix[] = "PRAGMA";
    const size_t len = sizeof(prefix) - 1;
    struct dbr_sql_token t = dbr_sql_token(request->statements->sql);
    bool asks = dbr_sql_token_is(t, "EXPLAIN");
    for (; !asks && t.type != DBR_TOKEN_END; t = dbr_sql_token_after(t)) {
        size_t quote = t.type == DBR_TOKEN_QUOTED;
        asks = (t.len >= quote + len && dbr_sql_is_word(t.at + quote, len, prefix)) ||
               dbr_sql_token_is(t, "TOTAL_CHANGES");
    }
    return asks;
}

static bool is_tried_read(const struct dbr_transaction *tx,
                          const struct dbr_request *request)
{
    return tx->tries_reads && is_read(tx, request) &&
           dbr_sql_is_select(request->statements->sql);
}

/* The earlier reads run again on it. The leader may have one with their time already. */
static enum dbr_tx_step go_to_snapshot(struct dbr_transaction *tx)
{
    tx->tries_reads = false;
    tx->tried_ms = tx->time_ms;
    tx->n_checked = 0;
    tx->state = 0;
    return DBR_TX_READ;
}

/* It is the END of a transaction that never was, so a member before 0.9.4 does nothing.
 * `resumes` has the real seed, and `first` the milliseconds of the pause. */
bool dbr_tx_steps_heartbeat(struct dbr_core *core, const struct dbr_transaction *tx,
                            dbr_time now)
{
    if (tx->lease != DBR_LEASE_HELD || tx->tag == 0 || tx->status != 0) {
        return false;
    }
    bool runs = dbr_operation_find(core, tx->call) != NULL;
    if (!runs && tx->ends_at <= now) {
        return false;
    }
    if (now - tx->sent_at < DBR_TX_HEARTBEAT_MS) {
        return true;
    }
    struct dbr_tx_head head = {.step = DBR_TX_END,
                               .seed = 2,
                               .first = runs ? 0 : (uint32_t)(now - tx->idle_since),
                               .resumes = tx->seed,
                               .keeps_predecessors = tx->predecessors.len > 0,
                               .predecessors = predecessors_of(tx)};
    struct dbr_buf bytes = {0};
    debros_value params[DBR_TX_HEAD_PARAMS];
    dbr_tx_head_encode(&bytes, &head);
    struct dbr_sql_read read = {.ns = tx->ns,
                                .caller = tx->caller,
                                .statement = dbr_tx_head_statement(params, &head, &bytes),
                                .level = DEBROS_WEAK,
                                .scope = scope_of(tx, NULL),
                                .lease = DBR_LEASE_ALIVE};
    if (!bytes.failed) { /* else the next one may get through */
        (void)dbr_router_query(core->router, 0, &read, false,
                               dbr_time_add(now, HEARTBEAT_TIMEOUT_MS), now);
    }
    dbr_buf_finish(&bytes);
    return true;
}

/* The first read chooses the state. The others only have to find the leader. Who wants
 * the lease is promised the newest state. */
static enum debros_level level_of(const struct dbr_transaction *tx)
{
    bool may_be_old = tx->has_weak_reads && tx->lease == DBR_LEASE_NONE;
    return tx->time_ms != 0 || may_be_old ? DEBROS_WEAK : DEBROS_LINEARIZABLE;
}

/* READ with `statement`, END without. */
static int send_query(struct dbr_core *core, const struct dbr_transaction *tx,
                      const debros_statement *statement, enum dbr_lease_request lease,
                      const struct dbr_operation *op, dbr_time now)
{
    struct dbr_tx_head head = {.step = statement != NULL ? DBR_TX_READ : DBR_TX_END,
                               .seed = tx->seed,
                               .time_ms = tx->time_ms,
                               .may_try = statement != NULL && tx->may_try,
                               .resumes = (uint64_t)tx->tried_ms,
                               .first = tx->n_checked};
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
    struct dbr_sql_read read = {.ns = tx->ns,
                                .caller = tx->caller,
                                .statement = {DBR_COMMAND(DBR_CMD_TX),
                                              (const void *)params.data,
                                              params.len / sizeof(value)},
                                .level = level_of(tx),
                                .scope = scope_of(tx, op),
                                .lease = lease};
    dbr_time deadline =
        op != NULL ? op->deadline : dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS);
    int err = bytes.failed || params.failed
                  ? DEBROS_ENOMEM
                  : dbr_router_query(core->router, op != NULL ? op->token : 0, &read,
                                     false, deadline, now);
    dbr_buf_finish(&bytes);
    dbr_buf_finish(&params);
    return err;
}

void dbr_tx_steps_end(struct dbr_core *core, struct dbr_transaction *tx, dbr_time now)
{
    /* The leader lists a transaction that has written until it hears of its end. */
    bool is_open = tx->lease != DBR_LEASE_NONE ||
                   (tx->step == DBR_TX_TRY && tx->n > tx->n_reads && !tx->has_ended);
    if (tx->has_snapshot || is_open) {
        (void)send_query(core, tx, NULL, is_open ? DBR_LEASE_DONE : DBR_LEASE_NONE, NULL,
                         now);
    }
    tx->has_ended = true;
    tx->has_snapshot = false;
    tx->lease = DBR_LEASE_NONE;
}

static void release_snapshot(struct dbr_core *core, struct dbr_transaction *tx,
                             dbr_time now)
{
    if (tx->has_snapshot) {
        tx->has_snapshot = false;
        (void)send_query(core, tx, NULL, DBR_LEASE_NONE, NULL, now);
    }
}

static bool sends_history(const struct dbr_transaction *tx)
{
    if (tx->history.is_dropped || tx->state == 0 || tx->step == DBR_TX_COMMIT) {
        return !tx->history.is_dropped;
    }
    return tx->history.size <= SHORT_SIZE && !tx->is_slow && tx->lease == DBR_LEASE_NONE;
}

/* TRY with `statements`, or COMMIT. */
static int send_write(struct dbr_core *core, const struct dbr_transaction *tx,
                      const debros_statement *statements, size_t n,
                      const struct dbr_operation *op, dbr_time now)
{
    static const uint8_t no_digest[DBR_TX_DIGEST_SIZE];
    const struct dbr_tx_history *history = &tx->history;
    bool is_whole = sends_history(tx);
    struct dbr_tx_head head = {
        .step = tx->step,
        .hides_insert_id = (op->request->tx_flags & DEBROS_TX_NO_INSERT_ID) != 0,
        .seed = tx->seed,
        .time_ms = tx->time_ms,
        .first = is_whole ? 0 : tx->n,
        .n_reads = tx->n_reads + (n > 0 && is_tried_read(tx, op->request)),
        .resumes = tx->state,
        .keeps_predecessors = tx->lease != DBR_LEASE_NONE,
        .predecessors = predecessors_of(tx),
        .digests = dbr_bytes(history->digests.data, is_whole ? history->digests.len : 0)};
    if (tx->step == DBR_TX_COMMIT && !is_whole) {
        /* A leader before 0.8 would commit nothing and report success. This digest gives
         * it a conflict. */
        head.digests = dbr_bytes(no_digest, sizeof(no_digest));
        statements = &no_op;
        n = 1;
    }
    struct dbr_buf bytes = {0};
    struct dbr_buf list = {0};
    enum dbr_lease_request lease = history->is_dropped ? DBR_LEASE_NEEDED : tx->lease;
    dbr_tx_head_encode(&bytes, &head);
    debros_value params[DBR_TX_HEAD_PARAMS];
    debros_statement first = dbr_tx_head_statement(params, &head, &bytes);
    dbr_buf_add(&list, &first, sizeof(first));
    dbr_buf_add(&list, history->statements.data, is_whole ? history->statements.len : 0);
    dbr_buf_add(&list, statements, n * sizeof(first));
    const struct dbr_sql_transaction step = {.caller = tx->caller,
                                             .ns = tx->ns,
                                             .statements = (const void *)list.data,
                                             .n_statements = list.len / sizeof(first),
                                             .scope = scope_of(tx, op),
                                             .lease = lease};
    int err = bytes.failed || list.failed ? DEBROS_ENOMEM
                                          : dbr_router_exec_for(core->router, op->token,
                                                                &step, op->deadline, now);
    dbr_buf_finish(&bytes);
    dbr_buf_finish(&list);
    return err;
}

static int send_trial(struct dbr_core *core, struct dbr_transaction *tx,
                      const struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *request = op->request;
    if (tx->lease == DBR_LEASE_NONE && tx->mode != 0) {
        tx->lease = DBR_LEASE_WANTED;
    }
    tx->is_opening =
        sends_history(tx) &&
        !dbr_tx_history_fits(&tx->history, request->statements, request->n_statements);
    return tx->is_opening ? send_write(core, tx, &no_op, 1, op, now)
                          : send_write(core, tx, request->statements,
                                       request->n_statements, op, now);
}

static int send_request(struct dbr_core *core, struct dbr_transaction *tx,
                        const struct dbr_operation *op, dbr_time now)
{
    const debros_statement *statement = op->request->statements;
    if (tx->step == DBR_TX_NONE) {
        struct dbr_sql_read read = {.ns = tx->ns,
                                    .caller = tx->caller,
                                    .statement = *statement,
                                    .level = level_of(tx)};
        return dbr_router_query(core->router, op->token, &read, false, op->deadline, now);
    }
    if (tx->step == DBR_TX_READ) {
        tx->may_try = tx->lease == DBR_LEASE_WANTED && tx->n == 0 && !tx->has_snapshot &&
                      tx->n_restarts == 0 && dbr_sql_is_select(statement->sql) &&
                      !needs_reader(op->request);
        tx->has_snapshot = true;
        if (tx->n_checked < tx->n) {
            statement = dbr_tx_history_at(&tx->history, tx->n_checked);
        }
        return send_query(core, tx, statement, tx->lease, op, now);
    }
    return tx->step == DBR_TX_TRY ? send_trial(core, tx, op, now)
                                  : send_write(core, tx, NULL, 0, op, now);
}

static void answered(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
static void committed(struct dbr_core *core, struct dbr_operation *op, dbr_time now);

/* False: the operation has ended. */
static bool send_step(struct dbr_core *core, struct dbr_transaction *tx,
                      struct dbr_operation *op, enum dbr_tx_step step, dbr_time now)
{
    if (step == DBR_TX_TRY && tx->mode == DEBROS_TX_READ_ONLY) {
        op->request->reason = DEBROS_REASON_READ_ONLY;
        dbr_operation_done(
            core, op, DEBROS_EACCES,
            "the transaction is read-only: each call takes one statement that reads",
            now);
        return false;
    }
    tx->step = step;
    tx->call = op->token;
    tx->sent_at = now;
    tx->is_opening = false;
    op->state = DBR_OPERATION_IN_SQL;
    op->then = step == DBR_TX_COMMIT ? committed : answered;
    int err = send_request(core, tx, op, now);
    if (err != 0) {
        dbr_operation_done(core, op, err,
                           err == DEBROS_EBUSY ? DBR_OPERATION_TOO_MANY : NULL, now);
    }
    return err == 0;
}

/* ---- Answers ----------------------------------------------------------------------- */

static void conflict(struct dbr_sql_reply *reply, int reason, const char *why)
{
    if (reason == 0) {
        dbr_sql_reply_fail(reply, DEBROS_ECONFLICT, "%s", why);
    } else {
        dbr_sql_reply_fail(reply, DEBROS_ECONFLICT, "%s, and %s",
                           dbr_tx_loss_words(reason), why);
    }
    reply->reason = reason;
}

/* With foreign keys off, SQLite also takes a write to a table whose parent is missing. */
static bool changes_schema(const char *sql)
{
    struct dbr_sql_token verb = dbr_sql_token(sql);
    return dbr_sql_token_is(verb, "CREATE") || dbr_sql_token_is(verb, "ALTER") ||
           dbr_sql_token_is(verb, "DROP") || dbr_sql_token_is(verb, "ANALYZE") ||
           (dbr_sql_token_is(verb, "PRAGMA") &&
            dbr_sql_token_names(dbr_sql_token_after(verb), "FOREIGN_KEYS"));
}

/* Adds what has run to the history, and makes the reply that of these statements. */
static void take_outcome(struct dbr_transaction *tx, const struct dbr_request *request,
                         const struct dbr_tx_outcome *outcome)
{
    struct dbr_sql_reply *reply = request->sql;
    size_t n = --reply->n_results;
    reply->results++;
    const debros_statement *statements = tx->is_opening ? &no_op : request->statements;
    bool describes = request->describes && !tx->is_opening;
    size_t n_run = describes ? 0 : n;
    if (!describes &&
        !dbr_tx_history_add(&tx->history, statements, n, outcome->digests)) {
        tx->status = dbr_sql_reply_fail(reply, DEBROS_ENOMEM, "out of memory");
        return;
    }
    for (size_t i = 0; i < n_run && tx->step == DBR_TX_TRY && !tx->has_own_schema; i++) {
        tx->has_own_schema = changes_schema(statements[i].sql);
    }
    (void)dbr_earlier_follow(&tx->earlier, statements, n_run);
    tx->tries_reads = is_tried_read(tx, request);
    if (tx->tries_reads) {
        reply->counters = (debros_counters){0};
    }
    tx->n += (uint32_t)n_run;
    tx->n_reads += tx->step == DBR_TX_READ || tx->tries_reads;
    tx->n_checked = tx->n_reads;
    tx->state = tx->step == DBR_TX_TRY ? outcome->state : 0;
    if (outcome->status != 0) {
        dbr_sql_reply_fail(reply, outcome->status, "statement %zu: %.*s", n,
                           (int)outcome->detail.len, (const char *)outcome->detail.data);
        reply->reason = outcome->reason;
        reply->failed = n;
        tx->status = outcome->state == 0 ? DEBROS_ESTATE : 0;
    } else if (describes) {
        dbr_description_check(reply);
    }
}

/* True: the step has only prepared the call, which goes on. */
static bool take_success(struct dbr_transaction *tx, const struct dbr_request *request)
{
    struct dbr_sql_reply *reply = request->sql;
    struct dbr_tx_outcome outcome;
    size_t most = request->describes ? DBR_DESCRIPTION_RESULTS : request->n_statements;
    if (!dbr_tx_outcome_decode(&outcome, reply) ||
        reply->n_results - 1 > (tx->is_opening ? 1 : most)) {
        tx->status =
            dbr_sql_reply_fail(reply, DEBROS_EPROTO, "the member's answer is malformed");
        return false;
    }
    if (tx->lease == DBR_LEASE_WANTED && (tx->step == DBR_TX_TRY || tx->time_ms == 0)) {
        tx->lease = DBR_LEASE_HELD; /* a later read does not wait for it */
    }
    tx->predecessors.len = 0; /* without memory it only loses its place */
    dbr_buf_add(&tx->predecessors, outcome.predecessors.data, outcome.predecessors.len);
    tx->time_ms = outcome.time_ms;
    tx->index = reply->index;
    if (tx->step != DBR_TX_READ || tx->n_checked == tx->n) {
        take_outcome(tx, request, &outcome);
        return tx->is_opening && reply->status == 0;
    }
    if (!dbr_tx_history_saw(&tx->history, tx->n_checked++, outcome.digests)) {
        conflict(reply, tx->lease_lost, OTHER_RESULT);
        tx->status = DEBROS_ECONFLICT;
    }
    return tx->status == 0;
}

/* A reader that tries a write can go on. A key that has lost the role with which it has
 * begun cannot. */
static bool has_lost_role(const struct dbr_transaction *tx,
                          const struct dbr_sql_reply *reply)
{
    bool needs_it = tx->step == DBR_TX_READ || tx->n > tx->n_reads;
    /* A client whose key no member knows refuses the request itself. */
    bool is_unknown = reply->reason == DEBROS_REASON_UNKNOWN_KEY ||
                      (reply->reason == 0 && reply->by.len == 0);
    return reply->status == DEBROS_EACCES && tx->n > 0 &&
           (is_unknown || (reply->reason == DEBROS_REASON_MISSING_ROLE && needs_it));
}

/* By the clock of the leader, which also counts the time of the statements. */
static bool is_too_old(const struct dbr_sql_reply *reply)
{
    return reply->status == DEBROS_ELIMIT &&
           strncmp(reply->detail, DBR_TX_TOO_OLD, strlen(DBR_TX_TOO_OLD)) == 0;
}

/* A session sends its RELEASE with the next call, also with a read. */
static bool has_write(const struct dbr_request *request)
{
    for (size_t i = 0; i < request->n_statements; i++) {
        const char *sql = request->statements[i].sql;
        if (dbr_sql_is_write(sql) && !dbr_sql_token_is(dbr_sql_token(sql), "RELEASE")) {
            return true;
        }
    }
    return false;
}

/* The statements of a call without an outcome are not in the history, so they have no
 * effect, whatever became of the request. The reason must not say otherwise. */
static void say_no_effect(const struct dbr_request *request)
{
    struct dbr_sql_reply *reply = request->sql;
    bool lacks_majority =
        reply->reason == DEBROS_REASON_NO_MAJORITY && reply->status == DEBROS_ETIMEDOUT;
    if (reply->reason == DEBROS_REASON_RESULT_TOO_LARGE && has_write(request)) {
        dbr_sql_reply_fail(reply, reply->status,
                           "the results of one call are larger than 16 MiB, so its "
                           "statements have no effect: return less");
        reply->reason = DEBROS_REASON_TRANSACTION_TOO_LARGE;
    } else if (reply->reason == DEBROS_REASON_OUTCOME_UNKNOWN || lacks_majority) {
        int cause_len = (int)strcspn(reply->detail, ":;"); /* the doubt follows it */
        dbr_sql_reply_fail(
            reply, reply->status,
            "%.*s: the statement has no effect, and the transaction is still open",
            cause_len, reply->detail);
        reply->reason = lacks_majority ? DEBROS_REASON_NO_MAJORITY : 0;
    }
}

static void take_error(struct dbr_transaction *tx, struct dbr_sql_reply *reply)
{
    if (reply->status == DEBROS_EAGAIN && tx->step == DBR_TX_TRY &&
        tx->history.is_dropped) {
        int reason = reply->reason;
        conflict(reply, reason,
                 reason != 0 ? TOO_LARGE_TO_REPLAY
                             : "a call has timed out, or a key of the namespace was "
                               "renewed or has expired, and " TOO_LARGE_TO_REPLAY);
        reply->reason = reason != 0 ? reason : DEBROS_REASON_LEASE_LOST;
    }
    /* Each later read would repeat it, and fail in the same way. */
    if (reply->status == DEBROS_ESQL && tx->step == DBR_TX_READ &&
        tx->n_checked < tx->n) {
        conflict(reply, tx->lease_lost, OTHER_RESULT);
        reply->failed = 0;
    }
    /* From a member, ECANCELED is for the whole transaction: see
     * sql/activity/cancel.h. */
    bool is_canceled = reply->status == DEBROS_ECANCELED && reply->by.len > 0;
    bool ends = reply->status == DEBROS_ECONFLICT || is_canceled ||
                has_lost_role(tx, reply) || is_too_old(reply);
    tx->status = ends ? reply->status : 0;
    bool is_stale = reply->reason == DEBROS_REASON_STALE_RECEIPT;
    tx->reason = tx->status == DEBROS_EACCES || is_stale ? reply->reason : 0;
    if (tx->step == DBR_TX_TRY) {
        reply->failed = 0; /* it would count the history too */
    }
    if (reply->reason == DEBROS_REASON_LOCKED &&
        strcmp(reply->detail, DBR_SQL_OLD_REPLICA) != 0) {
        dbr_sql_reply_fail(reply, DEBROS_EBUSY,
                           "database is locked: other transactions held the writer of "
                           "the namespace %s for too long. The statement has no effect, "
                           "and the transaction is still open",
                           tx->ns);
        reply->reason = DEBROS_REASON_LOCKED;
    } else if (reply->reason == DEBROS_REASON_OLD_VERSION) {
        dbr_sql_reply_fail(reply, DEBROS_ESTATE, DBR_TX_TOO_EARLY);
        reply->reason = DEBROS_REASON_OLD_VERSION;
    }
}

/* For the answer to a tried read. A leader that was deposed can have an older state than
 * the proven one. And the errors of a read are those that a snapshot gives. */
static bool needs_snapshot(const struct dbr_transaction *tx,
                           const struct dbr_sql_reply *reply)
{
    struct dbr_tx_outcome outcome;
    if (reply->status == 0) {
        return reply->index < tx->index ||
               (dbr_tx_outcome_decode(&outcome, reply) && outcome.status != 0);
    }
    return reply->status == DEBROS_EACCES || reply->status == DEBROS_ENOSPC ||
           reply->status == DEBROS_ELIMIT || reply->status == DEBROS_ENOMEM ||
           reply->status == DEBROS_ESQL || reply->reason == DEBROS_REASON_QUOTA ||
           reply->reason == DEBROS_REASON_LEASE_LOST;
}

/* The step that can succeed where this one has failed; DBR_TX_NONE: there is none. */
static enum dbr_tx_step other_way(struct dbr_transaction *tx,
                                  const struct dbr_request *request)
{
    const struct dbr_sql_reply *reply = request->sql;
    bool is_trial = tx->step == DBR_TX_TRY;
    if (tx->n_restarts++ >= RESTARTS_MAX) {
        return DBR_TX_NONE;
    }
    /* A reader also refuses savepoints, and settings that hold for a transaction. */
    if (!is_trial &&
        (reply->reason == DEBROS_REASON_STATEMENT_WRITES ||
         (reply->reason == SQLITE_AUTH && tx->mode != DEBROS_TX_READ_ONLY))) {
        return DBR_TX_TRY;
    }
    if (tx->step == DBR_TX_READ && tx->may_try && reply->status == DEBROS_EAGAIN) {
        tx->tries_reads = true;
        tx->index = reply->index;
        return DBR_TX_TRY;
    }
    if (tx->history.is_dropped) {
        return DBR_TX_NONE;
    }
    if (is_trial && reply->status == DEBROS_EAGAIN && tx->state != 0) {
        tx->state = 0;
        return DBR_TX_TRY;
    }
    /* The leader is just taking the late snapshot. A first read waits for that. */
    bool is_early =
        reply->status == DEBROS_EBUSY && tx->n_checked == 0 && tx->time_ms != 0;
    if (tx->step == DBR_TX_READ && (reply->status == DEBROS_ECONFLICT || is_early)) {
        tx->lease_lost = is_early ? DEBROS_REASON_LEASE_LOST : reply->reason;
        tx->time_ms = 0; /* a new snapshot, on which the earlier reads run again */
        tx->n_checked = 0;
        return DBR_TX_READ;
    }
    /* FOR UPDATE of a key that may only read is a read. */
    bool may_only_read = reply->reason == DEBROS_REASON_MISSING_ROLE ||
                         reply->reason == DEBROS_REASON_READ_ONLY;
    return is_trial && may_only_read && tx->n_restarts == 1 && is_read(tx, request)
               ? DBR_TX_READ
               : DBR_TX_NONE;
}

static void answered(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_transaction *tx = dbr_transaction_find(core, op->request->tx);
    struct dbr_sql_reply *reply = op->request->sql;
    if (tx == NULL) {
        dbr_sql_reply_fail(reply, DEBROS_ECANCELED, "the transaction was rolled back");
        dbr_operation_sql_done(core, op, now);
        return;
    }
    tx->is_slow = tx->is_slow || (tx->step == DBR_TX_TRY && now - tx->sent_at >= SLOW_MS);
    /* The age is for transactions that were forgotten, not for long statements. */
    if (tx->step == DBR_TX_TRY || tx->lease == DBR_LEASE_WANTED) {
        tx->ends_at = dbr_time_add(tx->ends_at, now - tx->sent_at);
    }
    enum dbr_tx_step next = DBR_TX_NONE;
    if (is_tried_read(tx, op->request) && needs_snapshot(tx, reply)) {
        tx->n_restarts++;
        next = go_to_snapshot(tx);
    } else if (reply->status != 0) {
        next = other_way(tx, op->request);
    } else if (tx->step == DBR_TX_NONE) {
        tx->index = reply->index;
    } else if (take_success(tx, op->request)) {
        next = tx->step;
    } else {
        reply = NULL; /* its error is that of a statement */
    }
    tx->idle_since = now;
    if (tx->lease == DBR_LEASE_HELD && core->heartbeat_at == 0) {
        core->heartbeat_at = dbr_time_add(now, DBR_TX_HEARTBEAT_MS);
        dbr_wake(core, DBR_PART_TRANSACTIONS);
    }
    if (next != DBR_TX_NONE) {
        (void)send_step(core, tx, op, next, now);
        return;
    }
    if (reply != NULL && reply->status != 0) {
        take_error(tx, reply);
        say_no_effect(op->request);
        /* An old leader says that a transaction takes only SQL. */
        if (op->request->describes && reply->status == DEBROS_EINVAL) {
            dbr_description_fail_old(reply);
        }
    }
    if (tx->status != 0) {
        dbr_tx_steps_end(core, tx, now);
    } else if (tx->n > tx->n_reads) {
        release_snapshot(core, tx, now);
    }
    dbr_operation_sql_done(core, op, now);
}

/* ---- Calls ------------------------------------------------------------------------- */

/* Who holds the lease is not replayed, and who only reads needs no history. */
static bool has_room(const struct dbr_transaction *tx, const struct dbr_request *request,
                     bool is_trial)
{
    static const struct dbr_tx_history none;
    bool has_lease = tx->mode != 0 || tx->lease != DBR_LEASE_NONE;
    return tx->mode == DEBROS_TX_READ_ONLY ||
           dbr_tx_history_fits(is_trial && has_lease ? &none : &tx->history,
                               request->statements, request->n_statements);
}

void dbr_tx_steps_run(struct dbr_core *core, struct dbr_transaction *tx,
                      struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    bool for_update = (request->tx_flags & DEBROS_TX_FOR_UPDATE) != 0 &&
                      tx->mode != DEBROS_TX_READ_ONLY;
    /* A snapshot from before the lease does not show the newest state. */
    bool is_trial = !is_read(tx, request) ||
                    (for_update && tx->has_snapshot && tx->lease != DBR_LEASE_HELD);
    struct dbr_earlier earlier = tx->earlier;
    if (dbr_earlier_follow(&earlier, request->statements, request->n_statements) != 0) {
        request->reason = SQLITE_ERROR;
        dbr_operation_done(core, op, DEBROS_ESQL, DBR_SQL_NO_EARLIER_WRITE, now);
        return;
    }
    if (!has_room(tx, request, is_trial)) {
        request->reason = DEBROS_REASON_TRANSACTION_TOO_LARGE;
        dbr_operation_done(core, op, DEBROS_ELIMIT,
                           "a call, and a transaction without the lease, has less than "
                           "250,000 statements and 16 MiB: divide it",
                           now);
        return;
    }
    if (tx->lease == DBR_LEASE_NONE && (for_update || tx->mode == DEBROS_TX_IMMEDIATE)) {
        tx->lease = DBR_LEASE_WANTED;
    }
    tx->n_restarts = 0;
    enum dbr_tx_step read = dbr_transaction_is_outside(tx) ? DBR_TX_NONE : DBR_TX_READ;
    if (tx->tries_reads && !is_trial) {
        read = needs_reader(request) || tx->n == 0 ? go_to_snapshot(tx) : DBR_TX_TRY;
    }
    (void)send_step(core, tx, op, is_trial ? DBR_TX_TRY : read, now);
}

static void described(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    dbr_description_check(op->request->sql);
    dbr_operation_sql_done(core, op, now);
}

void dbr_tx_steps_describe(struct dbr_core *core, struct dbr_transaction *tx,
                           struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    request->statements = dbr_description_command(
        &request->arena, tx->has_snapshot ? tx->seed : 0, request->statements->sql);
    request->tx_flags = DEBROS_TX_DESCRIBE;
    if (request->statements == NULL) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
        return;
    }
    if (tx->has_own_schema) {
        dbr_tx_steps_run(core, tx, op, now);
        return;
    }
    /* It is no step: the transaction stays as it is, whatever the answer is. */
    struct dbr_sql_read read = {.ns = tx->ns,
                                .caller = tx->caller,
                                .statement = *request->statements,
                                .level = level_of(tx)};
    tx->call = op->token;
    op->state = DBR_OPERATION_IN_SQL;
    op->then = described;
    int err = dbr_router_query(core->router, op->token, &read, false, op->deadline, now);
    if (err != 0) {
        dbr_operation_done(core, op, err, DBR_OPERATION_TOO_MANY, now);
    }
}

static void committed(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_sql_reply *reply = op->request->sql;
    /* The leader may never hear of a commit that has failed here, as by a cancel. */
    if (op->work != NULL && reply->status != 0 && reply->by.len == 0) {
        (void)send_query(core, op->work, NULL, DBR_LEASE_DONE, NULL, now);
    }
    dbr_operation_sql_done(core, op, now);
}

void dbr_tx_steps_commit(struct dbr_core *core, struct dbr_transaction *tx,
                         struct dbr_operation *op, dbr_time now)
{
    /* For committed(): `tx` is freed before. An END uses none of its buffers. */
    if (tx->lease != DBR_LEASE_NONE) {
        op->work = dbr_arena_memdup(&op->request->arena, tx, sizeof(*tx));
    }
    if (send_step(core, tx, op, DBR_TX_COMMIT, now)) {
        tx->lease = DBR_LEASE_NONE; /* the commit ends it */
    }
}
