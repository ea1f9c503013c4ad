#include "sessions/tx/transaction.h"

#include <stdio.h>

#include "access/losses.h"
#include "base/alloc.h"
#include "cluster/commands.h"
#include "command/like_mark.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "sessions/tx/steps.h"
#include "sql/router.h"

static void destroy(struct dbr_core *core, struct dbr_transaction *tx)
{
    HASH_DELETE(hh, core->transactions, tx);
    dbr_tx_history_finish(&tx->history);
    dbr_buf_finish(&tx->predecessors);
    dbr_free(tx);
}

void dbr_transactions_finish(struct dbr_core *core)
{
    while (core->transactions != NULL) {
        destroy(core, core->transactions);
    }
}

dbr_time dbr_transactions_deadline(const struct dbr_core *core)
{
    return core->heartbeat_at != 0 ? core->heartbeat_at : DBR_TIME_NEVER;
}

void dbr_transactions_expire(struct dbr_core *core, dbr_time now)
{
    if (dbr_transactions_deadline(core) > now) {
        return;
    }
    core->heartbeat_at = 0;
    for (struct dbr_transaction *tx = core->transactions; tx != NULL; tx = tx->hh.next) {
        if (dbr_tx_steps_heartbeat(core, tx, now)) {
            core->heartbeat_at = dbr_time_add(now, DBR_TX_HEARTBEAT_MS);
        }
    }
}

void dbr_transaction_refuse(struct dbr_core *core, debros_tx id)
{
    struct dbr_transaction *tx = dbr_transaction_find(core, id);
    if (tx != NULL) {
        tx->status = DEBROS_EACCES;
    }
}

size_t dbr_transactions_count(const struct dbr_core *core)
{
    return HASH_COUNT(core->transactions);
}

bool dbr_transaction_exists(const struct dbr_core *core, debros_tx id)
{
    return dbr_transaction_find(core, id) != NULL;
}

dbr_time dbr_transaction_open_until(const struct dbr_core *core, debros_tx id)
{
    const struct dbr_transaction *tx = dbr_transaction_find(core, id);
    if (tx == NULL || tx->status != 0) {
        return 0;
    }
    return dbr_transaction_is_outside(tx) ? DBR_TIME_NEVER : tx->ends_at;
}

/* The oldest are the first. One that has not begun holds nothing, and stays while there
 * is room. */
static void drop_old(struct dbr_core *core, dbr_time now)
{
    struct dbr_transaction *tx;
    struct dbr_transaction *tmp;
    bool is_full = HASH_COUNT(core->transactions) >= DBR_TRANSACTIONS_MAX;
    HASH_ITER(hh, core->transactions, tx, tmp)
    {
        if (dbr_transaction_is_outside(tx) && !is_full) {
            continue;
        }
        if (tx->ends_at <= now && dbr_operation_find(core, tx->call) == NULL) {
            destroy(core, tx);
        } else if (!is_full) {
            return;
        }
    }
}

/* One key that this member acts for must leave room for the others. */
static bool has_share(const struct dbr_core *core, const struct dbr_caller *caller)
{
    size_t used = HASH_COUNT(core->transactions);
    size_t held = 0;
    if (caller->kind == DBR_CALLER_MEMBER ||
        dbr_pool_allows(used, used, DBR_TRANSACTIONS_MAX)) {
        return true;
    }
    for (const struct dbr_transaction *tx = core->transactions; tx != NULL;
         tx = tx->hh.next) {
        held += dbr_peer_id_equal(&tx->caller.peer, &caller->peer);
    }
    return dbr_pool_allows(held, used, DBR_TRANSACTIONS_MAX);
}

void dbr_transaction_begin(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *request = op->request;
    if (!dbr_namespace_is_valid(request->ns)) {
        dbr_operation_done(core, op, DEBROS_EINVAL,
                           "this is not the name of a namespace: use a-z, 0-9, _ and -",
                           now);
        return;
    }
    drop_old(core, now);
    if (HASH_COUNT(core->transactions) >= DBR_TRANSACTIONS_MAX) {
        dbr_operation_done(core, op, DEBROS_EBUSY,
                           "4,096 transactions are open: commit or roll back some", now);
        return;
    }
    if (!has_share(core, &op->caller)) {
        op->request->reason = DEBROS_REASON_QUOTA;
        dbr_operation_done(
            core, op, DEBROS_EBUSY,
            "this key has its whole share of the open transactions of this "
            "member: commit or roll back some",
            now);
        return;
    }
    struct dbr_transaction *tx = dbr_calloc(1, sizeof(*tx));
    if (tx != NULL) {
        tx->id = request->tx;
        tx->caller = op->caller;
        tx->tag = request->scope.tag;
        tx->is_remote = (request->tx_flags & DEBROS_TX_REMOTE) != 0;
        tx->has_weak_reads = (request->tx_flags & DEBROS_TX_WEAK_READS) != 0;
        tx->mode = request->tx_flags & ~(unsigned)(DEBROS_TX_NO_INSERT_ID |
                                                   DEBROS_TX_WEAK_READS |
                                                   DEBROS_TX_REMOTE);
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

/* For a key, the transactions of other keys do not exist. */
static struct dbr_transaction *find_own(const struct dbr_core *core,
                                        const struct dbr_operation *op)
{
    struct dbr_transaction *tx = dbr_transaction_find(core, op->request->tx);
    if (tx == NULL || op->caller.kind == DBR_CALLER_MEMBER) {
        return tx;
    }
    return tx->caller.kind != DBR_CALLER_MEMBER &&
                   dbr_peer_id_equal(&tx->caller.peer, &op->caller.peer)
               ? tx
               : NULL;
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
    } else if (tx->reason == DEBROS_REASON_STALE_RECEIPT) {
        op->request->reason = tx->reason;
        dbr_operation_done(core, op, tx->status,
                           "the transaction was rolled back after a stale receipt: go on "
                           "with the next message",
                           now);
    } else if (tx->status != 0) {
        op->request->reason = tx->reason;
        dbr_operation_done(
            core, op, tx->status,
            "the transaction was rolled back after an earlier error" DBR_TX_AGAIN, now);
    } else if (tx->ends_at <= now && !dbr_transaction_is_outside(tx)) {
        dbr_operation_done(core, op, DEBROS_ELIMIT, DBR_TX_TOO_OLD, now);
    } else {
        return true;
    }
    return false;
}

static bool has_memory(const struct dbr_core *core, const struct dbr_transaction *tx,
                       const struct dbr_request *request)
{
    size_t held = 0;
    size_t used = 0;
    if (tx->caller.kind == DBR_CALLER_MEMBER || tx->history.is_dropped ||
        tx->history.size +
                dbr_tx_history_size_of(request->statements, request->n_statements) <=
            DBR_SMALL_HISTORY_SIZE) {
        return true;
    }
    for (const struct dbr_transaction *t = core->transactions; t != NULL;
         t = t->hh.next) {
        size_t size = t->caller.kind != DBR_CALLER_MEMBER ? t->history.size : 0;
        used += size;
        held += dbr_peer_id_equal(&t->caller.peer, &tx->caller.peer) ? size : 0;
    }
    return dbr_pool_allows(held, used, DBR_HANDLE_HISTORIES_SIZE);
}

void dbr_transaction_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_transaction *tx = find_own(core, op);
    if (!may_go_on(core, tx, op, now)) {
        return;
    }
    if (!has_memory(core, tx, request)) {
        request->reason = DEBROS_REASON_QUOTA;
        dbr_operation_done(
            core, op, DEBROS_EBUSY,
            "the open transactions of this key have its whole share of the "
            "memory of this member: commit or roll back some",
            now);
        return;
    }
    bool is_case_sensitive = tx->is_case_sensitive; /* a describe does not change it */
    if (!dbr_like_mark(&request->statements, request->n_statements,
                       request->describes ? &is_case_sensitive : &tx->is_case_sensitive,
                       &request->arena)) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
        return;
    }
    if (request->n_statements == 0) {
        dbr_operation_done(core, op, 0, NULL, now);
        return;
    }
    if (dbr_transaction_is_outside(tx)) {
        tx->ends_at = dbr_time_add(now, DBR_TX_AGE_MS);
    }
    if (request->describes) {
        dbr_tx_steps_describe(core, tx, op, now);
    } else {
        dbr_tx_steps_run(core, tx, op, now);
    }
}

static void end(struct dbr_core *core, struct dbr_transaction *tx, dbr_time now)
{
    if (tx == NULL) {
        return;
    }
    /* A call that waits would take the lease, and nobody would give it back. */
    if (tx->step != DBR_TX_COMMIT && dbr_operation_find(core, tx->call) != NULL) {
        dbr_router_cancel(core->router, tx->call, now);
    }
    dbr_tx_steps_end(core, tx, now);
    destroy(core, tx);
}

void dbr_transactions_stop(struct dbr_core *core, dbr_time now)
{
    while (core->transactions != NULL) {
        end(core, core->transactions, now);
    }
}

void dbr_transaction_commit(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_transaction *tx = find_own(core, op);
    if (!may_go_on(core, tx, op, now)) {
        end(core, tx, now);
        return;
    }
    if (tx->n > tx->n_reads) {
        dbr_tx_steps_commit(core, tx, op, now);
    } else {
        request->sql = dbr_sql_reply_create();
        if (request->sql != NULL) {
            request->sql->index = tx->index;
        }
        dbr_operation_done(core, op, 0, NULL, now);
    }
    end(core, tx, now);
}

void dbr_transaction_refuse_call(struct dbr_core *core, const struct dbr_operation *op,
                                 dbr_time now)
{
    struct dbr_transaction *tx = find_own(core, op);
    if (op->request->type == DBR_REQUEST_TX_COMMIT) {
        end(core, tx, now);
    } else if (tx != NULL) {
        tx->status = DEBROS_EACCES;
        tx->reason = op->request->reason;
    }
}

void dbr_transactions_access_changed(struct dbr_core *core,
                                     const struct dbr_access *before)
{
    debros_detail why;
    for (struct dbr_transaction *tx = core->transactions; tx != NULL; tx = tx->hh.next) {
        uint32_t needs = tx->n > tx->n_reads ? DBR_RIGHT_WRITE : DBR_RIGHT_READ;
        if (tx->caller.kind != DBR_CALLER_MEMBER &&
            dbr_access_check_kept(before, core->access, &tx->caller.peer, needs,
                                  dbr_bytes_str(tx->ns), &why) != 0) {
            tx->status = DEBROS_EACCES;
            tx->reason = debros_detail_reason(&why);
        }
    }
}

void dbr_transaction_rollback(struct dbr_core *core, struct dbr_operation *op,
                              dbr_time now)
{
    end(core, find_own(core, op), now);
    dbr_operation_done(core, op, 0, NULL, now);
}
