/* Accepts or refuses a call on the caller's thread, and sends it to the node thread. */
#include "base/check.h"
#include "base/deadline.h"
#include "runtime/calls/call.h"
#include "runtime/calls/tx_scope.h"
#include "runtime/fork.h"
#include "runtime/node.h"

#define MEMBER_PART 8u    /* one of so many pending calls is never that of a handle */
#define MORE_ENDS   4096u /* commits and rollbacks beyond max_pending */

/* A transaction whose end is refused would keep its lease, and a destructor cannot try
 * again. */
static size_t max_pending_for(const debros_node *node, const struct dbr_call *call)
{
    bool is_end = call->request.type == DBR_REQUEST_TX_COMMIT ||
                  call->request.type == DBR_REQUEST_TX_ROLLBACK;
    return node->config.c.max_pending + (is_end ? MORE_ENDS : 0);
}

/* The caller holds the lock. Returns 0, or why the node accepts no request now. */
static int check_state(const debros_node *node, struct dbr_call *call, const char **why)
{
    if (call->kind == DBR_CALL_START) {
        *why = "a node can start only once: create a new one";
        return node->state == DBR_NODE_NEW ? 0 : DEBROS_ESTATE;
    }
    if (node->state == DBR_NODE_NEW) {
        *why = "the node has not been started";
        return DEBROS_ESTATE;
    }
    if (node->state == DBR_NODE_STOPPED && node->failure != 0) {
        *why = node->failure_detail.text;
        call->request.reason = debros_detail_reason(&node->failure_detail);
        return DEBROS_ESTATE;
    }
    if (node->state >= DBR_NODE_STOPPING) {
        *why = "the node is stopping or has stopped";
        return DEBROS_ESTATE;
    }
    if (call->kind == DBR_CALL_STOP) {
        return 0;
    }
    if (node->state == DBR_NODE_STARTING) {
        *why = "the node is starting: wait for the start callback";
        return DEBROS_ESTATE;
    }
    *why = "there are already max_pending requests";
    return node->completion.pending < max_pending_for(node, call) ? 0 : DEBROS_EBUSY;
}

/* The caller holds the lock. A key gets a slot as a namespace does (access/pools.h), and
 * all handles together leave a part of the slots to the member. A rollback needs no
 * slot: it only frees what the key holds. A commit can take long, so it needs one. */
static int take_share(debros_node *node, const struct dbr_handle *handle,
                      struct dbr_call *call, const char **why)
{
    struct dbr_pool *pool = &node->completion.shares;
    debros_bytes key = dbr_bytes_str(handle->key_text);
    size_t size = node->config.c.max_pending - node->config.c.max_pending / MEMBER_PART;
    if (!dbr_pool_allows(dbr_pool_held(pool, key), pool->used, size)) {
        *why = "this key has its whole share of the max_pending requests of the member";
        call->request.reason = DEBROS_REASON_QUOTA;
        return DEBROS_EBUSY;
    }
    *why = "out of memory";
    call->share = dbr_pool_add(pool, key, 1);
    return call->share != NULL ? 0 : DEBROS_ENOMEM;
}

static int submit(debros_node *node, const struct dbr_handle *handle,
                  struct dbr_call *call)
{
    struct dbr_completion *c = &node->completion;
    debros_req *req = call->req;
    const char *why = NULL;
    if (dbr_fork_is_child(node)) { /* the request may be running in the parent */
        dbr_call_destroy(call);
        return dbr_call_refuse(req, DEBROS_ESTATE, DBR_FORK_REFUSAL);
    }
    uint32_t timeout = req->timeout == 0 ? node->config.c.request_timeout : req->timeout;
    call->request.deadline = call->kind == DBR_CALL_SQL && timeout == DEBROS_NO_DEADLINE
                                 ? DBR_TIME_NEVER
                                 : dbr_time_add(dbr_loop_now(), timeout);
    call->request.min_index = req->min_index;
    dbr_tx_scope_submit(call, timeout);
    dbr_mutex_lock(&c->lock);
    bool is_free = dbr_completion_release(req);
    dbr_assert(is_free); /* the request was submitted twice */
    int err = check_state(node, call, &why);
    if (err == 0 && handle != NULL && call->request.type != DBR_REQUEST_TX_ROLLBACK) {
        err = take_share(node, handle, call, &why);
    }
    if (err != 0) {
        dbr_mutex_unlock(&c->lock);
        if (err == DEBROS_EBUSY) {
            dbr_node_count_refusal(node, &call->request, err);
        }
        (void)dbr_call_refuse(req, err, why);
        dbr_call_set_outcome(req, err, call->request.reason);
        dbr_call_destroy(call);
        return err;
    }
    req->detail = NULL;
    req->reserved[0] = call;
    c->pending++;
    if (call->kind == DBR_CALL_START) {
        node->state = DBR_NODE_STARTING;
        node->start_call = call; /* the new thread will find it */
    } else {
        if (call->kind == DBR_CALL_STOP) {
            node->state = DBR_NODE_STOPPING;
            call->submit.type = DBR_MAIL_STOP;
        }
        /* Keep the lock, so that whoever closes the node finds the messages of all
         * accepted calls. */
        dbr_completion_send(c, call);
    }
    dbr_mutex_unlock(&c->lock);
    return 0;
}

int dbr_call_submit(debros_node *node, struct dbr_call *call)
{
    const struct dbr_handle *handle = dbr_handle_of(node);
    if (!dbr_is_handle(node)) {
        return submit(node, NULL, call);
    }
    bool is_life = call->kind == DBR_CALL_START || call->kind == DBR_CALL_STOP;
    if (is_life || call->sealed != NULL) {
        debros_req *req = call->req;
        dbr_call_destroy(call);
        return dbr_call_refuse(req, DEBROS_EACCES,
                               is_life
                                   ? "a handle for a key cannot start or stop its member"
                                   : DBR_NEEDS_PRIVATE_KEY);
    }
    call->request.as = handle->key;
    return submit(handle->member, handle, call);
}

bool dbr_call_answered(debros_node *node, struct dbr_call *call)
{
    struct dbr_completion *c = &node->completion;
    const char *why;
    dbr_mutex_lock(&c->lock);
    bool is_free = dbr_completion_release(call->req);
    dbr_assert(is_free); /* the request was submitted twice */
    bool is_taken = check_state(node, call, &why) == 0;
    if (is_taken) {
        dbr_completion_keep(c, call);
    }
    dbr_mutex_unlock(&c->lock);
    if (!is_taken) {
        dbr_call_destroy(call);
    }
    return is_taken;
}
