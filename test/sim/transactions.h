/* Interactive transactions in a simulated cluster (tenant.h), in the namespace "shop". */
#ifndef SIM_TRANSACTIONS_H
#define SIM_TRANSACTIONS_H

#include "sim/tenant.h"

#define TX_TIMEOUT_MS 30000

/* Hands the request to its node, and does not wait. */
static inline struct sim_op *tx_submit(struct fixture *f, struct sim_op *op,
                                       uint32_t timeout_ms)
{
    op->request.deadline = f->world.now + timeout_ms;
    dbr_list_push_back(&f->world.nodes[op->node].ops, &op->link);
    dbr_core_request(f->world.nodes[op->node].core, &op->request, f->world.now);
    sim_drain(&f->world, op->node);
    return op;
}

/* A statement of the transaction `tx`; with 0, a write of one call. */
static inline struct sim_op *tx_op(struct fixture *f, int node, debros_tx tx,
                                   const char *sql)
{
    struct sim_op *op =
        tenant_op(f, node, tx == 0 ? DBR_REQUEST_EXEC : DBR_REQUEST_TX_RUN, "shop");
    op->request.tx = tx;
    op->request.is_write = strncmp(sql, "SELECT", 6) != 0;
    op->statements[0].sql = sql;
    return op;
}

static inline struct sim_op *tx_start(struct fixture *f, int node, debros_tx tx,
                                      const char *sql)
{
    return tx_submit(f, tx_op(f, node, tx, sql), TX_TIMEOUT_MS);
}

/* Returns the milliseconds that it has waited. */
static inline dbr_time tx_await(struct fixture *f, const struct sim_op *op)
{
    dbr_time began = f->world.now;
    while (!op->done) {
        assert_true(f->world.now - began < 4 * TX_TIMEOUT_MS);
        tenant_wait(f, 1);
    }
    return f->world.now - began;
}

/* Waits for `op`, and frees it. Returns its status, or else its first cell, or 0. */
static inline int64_t tx_finish(struct fixture *f, struct sim_op *op)
{
    (void)tx_await(f, op);
    const struct dbr_sql_reply *reply = op->request.sql;
    int64_t result = op->request.status;
    if (result == 0 && reply != NULL && reply->n_results > 0 &&
        reply->results->n_rows > 0) {
        result = reply->results->cells->as.integer;
    }
    sim_op_free(op);
    return result;
}

/* Waits for `op`, which must fail in this way, and frees it. */
static inline void tx_fails(struct fixture *f, struct sim_op *op, int status, int reason,
                            const char *words)
{
    (void)tx_await(f, op);
    assert_int_equal(op->request.status, status);
    assert_int_equal(op->request.sql->reason, reason);
    if (strstr(op->request.sql->detail, words) == NULL) {
        fail_msg("'%s' lacks '%s'", op->request.sql->detail, words);
    }
    sim_op_free(op);
}

static inline int64_t tx_run(struct fixture *f, int node, debros_tx tx, const char *sql)
{
    return tx_finish(f, tx_start(f, node, tx, sql));
}

static inline struct sim_op *tx_start_call(struct fixture *f, int node, debros_tx tx,
                                           enum dbr_request_type type, unsigned flags)
{
    struct sim_op *op = tenant_op(f, node, type, "shop");
    op->request.tx = tx;
    op->request.tx_flags = flags;
    op->request.scope.tag = (uint32_t)tx;
    return tx_submit(f, op, TX_TIMEOUT_MS);
}

static inline void tx_begin(struct fixture *f, int node, debros_tx tx, unsigned flags)
{
    assert_int_equal(
        tx_finish(f, tx_start_call(f, node, tx, DBR_REQUEST_TX_BEGIN, flags)), 0);
}

/* Like a client before 0.9.4, it sends no heartbeats. */
static inline void tx_begin_old(struct fixture *f, int node, debros_tx tx, unsigned flags)
{
    struct sim_op *op = tenant_op(f, node, DBR_REQUEST_TX_BEGIN, "shop");
    op->request.tx = tx;
    op->request.tx_flags = flags;
    assert_int_equal(tx_finish(f, tx_submit(f, op, TX_TIMEOUT_MS)), 0);
}

static inline int64_t tx_commit(struct fixture *f, int node, debros_tx tx)
{
    return tx_finish(f, tx_start_call(f, node, tx, DBR_REQUEST_TX_COMMIT, 0));
}

static inline void tx_rollback(struct fixture *f, int node, debros_tx tx)
{
    assert_int_equal(tx_finish(f, tx_start_call(f, node, tx, DBR_REQUEST_TX_ROLLBACK, 0)),
                     0);
}

static inline int64_t tx_query(struct fixture *f, int node, const char *sql)
{
    struct sim_op *op = tenant_op(f, node, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = sql;
    return tx_finish(f, tx_submit(f, op, TX_TIMEOUT_MS));
}

/* Three members, and a table counter(n) whose one row has 0. Returns the leader. */
static inline int tx_up(struct fixture *f)
{
    assert_int_equal(tenant_up(f), 0);
    assert_int_equal(tx_run(f, f->client, 0, "CREATE TABLE counter AS SELECT 0 AS n"), 0);
    return sim_leader(&f->world);
}

#endif
