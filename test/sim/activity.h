/* The running requests and the log of a simulated cluster (transactions.h). */
#ifndef SIM_ACTIVITY_H
#define SIM_ACTIVITY_H

#include "base/buf.h"
#include "frame/frame.h"
#include "requests/activity_requests.h"
#include "sim/transactions.h"

/* LIST or SLOW at `node`. The caller frees it. */
static inline struct sim_op *activity_ask(struct fixture *f, int node,
                                          enum dbr_request_type type, const char *ns)
{
    struct sim_op *op = tx_submit(f, tenant_op(f, node, type, ns), TX_TIMEOUT_MS);
    (void)tx_await(f, op);
    assert_int_equal(op->request.status, 0);
    return op;
}

static inline size_t activity_count(struct fixture *f, int node,
                                    enum dbr_request_type type, const char *ns)
{
    struct sim_op *op = activity_ask(f, node, type, ns);
    size_t n = op->request.activity->list.n;
    sim_op_free(op);
    return n;
}

/* The list has one item, like this. Returns it without its texts. */
static inline struct dbr_activity
activity_only(struct fixture *f, int node, enum dbr_activity_state state, const char *sql)
{
    bool is_slow = state == DBR_ACTIVITY_ENDED;
    struct sim_op *op = activity_ask(
        f, node, is_slow ? DBR_REQUEST_ACTIVITY_SLOW : DBR_REQUEST_ACTIVITY_LIST, "");
    assert_int_equal(op->request.activity->list.n, 1);
    struct dbr_activity item = op->request.activity->list.items[0];
    assert_int_equal(item.state, state);
    assert_string_equal(item.sql, sql);
    assert_string_equal(item.ns, "shop");
    item.ns = item.sql = NULL;
    sim_op_free(op);
    return item;
}

static inline int64_t activity_cancel(struct fixture *f, int node, uint64_t id)
{
    struct sim_op *op = tenant_op(f, node, DBR_REQUEST_ACTIVITY_CANCEL, "");
    op->request.number = id;
    return tx_finish(f, tx_submit(f, op, TX_TIMEOUT_MS));
}

/* The next job of its applier takes until activity_resume(). */
static inline void activity_hold(struct fixture *f, int node)
{
    tenant_wait(f, 500);
    assert_null(f->world.nodes[node].apply_head);
    f->world.nodes[node].apply_running = true;
}

static inline void activity_resume(struct fixture *f, int node)
{
    sim_apply_done(&f->world, node);
    sim_drain(&f->world, node);
}

static inline void activity_keep_line(void *data, const debros_log_record *record,
                                      const char *site)
{
    (void)site;
    dbr_buf_printf(data, "%s\n", record->message);
}

/* From now on, the lines of all nodes go to `log`. */
static inline void activity_listen(struct fixture *f, struct dbr_buf *log)
{
    f->world.logger = (struct dbr_logger){DEBROS_LOG_INFO, activity_keep_line, log};
}

static inline size_t activity_count_lines(const struct dbr_buf *log, const char *words)
{
    size_t n = 0;
    size_t len = strlen(words);
    for (size_t i = 0; i + len <= log->len; i++) {
        n += memcmp(&log->data[i], words, len) == 0;
    }
    return n;
}

#endif
