/* The calls of interactive transactions: each checks its arguments and submits a call. */
#include <stdatomic.h>

#include "api/sql.h"
#include "base/check.h"
#include "runtime/calls/call.h"
#include "runtime/calls/open_transactions.h"
#include "runtime/calls/tx_scope.h"

static bool takes(enum dbr_request_type type, unsigned flags)
{
    if (type == DBR_REQUEST_TX_RUN) {
        return (flags & ~(unsigned)(DEBROS_TX_NO_INSERT_ID | DEBROS_TX_FOR_UPDATE |
                                    DEBROS_TX_DESCRIBE)) == 0;
    }
    flags &= ~(unsigned)(DEBROS_TX_REMOTE | DEBROS_TX_WEAK_READS);
    return flags == 0 || flags == DEBROS_TX_READ_ONLY || flags == DEBROS_TX_DEFERRED ||
           flags == DEBROS_TX_IMMEDIATE || flags == DEBROS_TX_READ_COMMITTED;
}

static int submit(debros_node *node, debros_sql *req, debros_sql_cb cb,
                  enum dbr_request_type type, debros_tx tx, unsigned flags)
{
    dbr_assert(node != NULL && req != NULL);
    bool is_run = type == DBR_REQUEST_TX_RUN;
    bool describes = (flags & DEBROS_TX_DESCRIBE) != 0;
    const char *wrong = describes ? dbr_sql_check_describe(req)
                        : is_run  ? dbr_sql_check(req, DBR_REQUEST_EXEC)
                                  : NULL;
    if (!takes(type, flags)) {
        wrong = "this call does not take these flags";
    }
    if (wrong != NULL) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL, wrong);
    }
    struct dbr_call *call = dbr_call_begin(DBR_CALL_SQL, &req->base, type, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->callback.sql = cb;
    call->request.ns = req->ns == NULL ? DBR_API_NAMESPACE : req->ns;
    call->request.statements = req->statements;
    call->request.n_statements = req->n_statements;
    call->request.is_write =
        is_run && req->n_statements > 0 && debros_sql_is_write(req->statements->sql);
    call->request.describes = describes;
    call->request.tx = tx;
    call->request.tx_flags = flags;
    return is_run ? dbr_sql_submit(node, call) : dbr_call_submit(node, call);
}

int debros_tx_begin(debros_node *node, debros_tx *tx, unsigned flags, debros_sql *req,
                    debros_sql_cb cb)
{
    /* One counter for all nodes, so that no node knows the transaction of another one. */
    static _Atomic debros_tx last;
    debros_tx id = *tx = atomic_fetch_add(&last, 1) + 1;
    dbr_assert(node != NULL && req != NULL);
    if (!dbr_open_transactions_add(node, id)) {
        return dbr_call_refuse(&req->base, DEBROS_ENOMEM, "out of memory");
    }
    int err = submit(node, req, cb, DBR_REQUEST_TX_BEGIN, id, flags);
    if (err != 0) {
        dbr_open_transactions_remove(node, id);
    }
    return err;
}

int debros_tx_run(debros_node *node, debros_tx tx, unsigned flags, debros_sql *req,
                  debros_sql_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_TX_RUN, tx, flags);
}

int debros_tx_commit(debros_node *node, debros_tx tx, debros_sql *req, debros_sql_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_TX_COMMIT, tx, 0);
}

int debros_tx_rollback(debros_node *node, debros_tx tx, debros_sql *req, debros_sql_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_TX_ROLLBACK, tx, 0);
}

bool debros_tx_is_open(debros_node *node, debros_tx tx)
{
    dbr_assert(node != NULL);
    return dbr_open_transactions_has(node, tx);
}

void debros_tx_scope_swap(debros_tx_scope *scope)
{
    dbr_assert(scope != NULL);
    dbr_tx_scope_swap(scope);
}

void debros_tx_scope_add(debros_tx tx)
{
    dbr_tx_scope_add(tx);
}
