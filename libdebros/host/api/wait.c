/* The calls that wait for a request, cancel it, and free its results. */
#include "driver/mailbox.h"
#include "runtime/handle.h"

int debros_event_fd(const debros_node *node)
{
    return dbr_handle_completion(node)->pair.reader;
}

int debros_dispatch(debros_node *node, size_t max)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    if (c->mode != DBR_CALLBACKS_RING || c->feeds.in_child) {
        return DEBROS_ESTATE;
    }
    return dbr_completion_dispatch(c, max);
}

/* The caller holds the lock. */
static bool is_of_other_key(const debros_node *node, const debros_req *req)
{
    const struct dbr_call *call = req->reserved[0];
    return call != NULL && !dbr_handle_owns(node, &call->request.as);
}

static bool is_foreign(const debros_node *node, const debros_req *req)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    bool is_other = false;
    if (dbr_is_handle(node)) {
        dbr_mutex_lock(&c->lock);
        is_other = is_of_other_key(node, req);
        dbr_mutex_unlock(&c->lock);
    }
    return is_other;
}

int debros_wait(debros_node *node, debros_req *req)
{
    return is_foreign(node, req) ? DEBROS_EACCES
                                 : dbr_completion_wait(dbr_handle_completion(node), req);
}

bool debros_wait_for(debros_node *node, debros_req *req, debros_msec timeout_ms)
{
    return is_foreign(node, req) ||
           dbr_completion_await(dbr_handle_completion(node), req, timeout_ms);
}

void debros_will_wait(debros_req *req)
{
    dbr_completion_mark_awaited(req);
}

void debros_will_wait_alone(debros_req *req)
{
    dbr_completion_mark_inner(req);
}

bool debros_may_wait(const debros_node *node)
{
    const struct dbr_completion *c = dbr_handle_completion(node);
    return c->mode != DBR_CALLBACKS_INLINE || !dbr_callback_is_in(&c->feeds);
}

int debros_reason(const debros_req *req)
{
    return dbr_call_last_reason(req);
}

void debros_sql_counters(debros_node *node, const debros_sql *req, debros_counters *out)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    dbr_mutex_lock(&c->lock);
    const struct dbr_call *call = dbr_completion_find(c, &req->base);
    bool has_reply =
        call != NULL &&
        (call->state == DBR_CALL_DELIVERING || call->state == DBR_CALL_DELIVERED) &&
        dbr_handle_owns(node, &call->request.as) && call->request.sql != NULL;
    *out = has_reply ? call->request.sql->counters : (debros_counters){0};
    dbr_mutex_unlock(&c->lock);
}

void debros_release(debros_node *node, debros_req *req)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    dbr_mutex_lock(&c->lock);
    if (!is_of_other_key(node, req)) {
        (void)dbr_completion_release(req);
    }
    dbr_mutex_unlock(&c->lock);
}

void debros_cancel(debros_node *node, debros_req *req)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    dbr_mutex_lock(&c->lock);
    struct dbr_call *call = req->reserved[0];
    if (call != NULL && call->state == DBR_CALL_FLYING && !call->canceling &&
        !c->feeds.in_child && !is_of_other_key(node, req)) {
        call->canceling = true;
        call->refs++; /* for the message */
        dbr_mailbox_post(c->feeds.mailbox, &call->cancel.link);
    }
    dbr_mutex_unlock(&c->lock);
}
