/* The calls that list and cancel running requests: each checks its arguments and submits
 * a call. */
#include <string.h>

#include "base/check.h"
#include "runtime/calls/call.h"
#include "sql/activity/activity.h"

static int submit(debros_node *node, debros_requests *req, debros_requests_cb cb,
                  enum dbr_request_type type)
{
    dbr_assert(node != NULL && req != NULL);
    bool is_cancel = type == DBR_REQUEST_ACTIVITY_CANCEL;
    const char *ns = is_cancel || req->ns == NULL ? "" : req->ns;
    uint64_t id = 0;
    if (strlen(ns) > DBR_SQL_MAX_NAME) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "the name of a namespace has at most 63 bytes");
    }
    if (is_cancel && (req->id == NULL || !dbr_activity_id_parse(&id, req->id))) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "this is not the id of a request: use the 16 hexadecimal "
                               "digits that `debros requests` shows");
    }
    struct dbr_call *call =
        dbr_call_begin(DBR_CALL_REQUESTS, &req->base, type, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->callback.requests = cb;
    call->request.target = ns;
    call->request.number = id;
    return dbr_call_submit(node, call);
}

int debros_requests_list(debros_node *node, debros_requests *req, debros_requests_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_ACTIVITY_LIST);
}

int debros_requests_slow(debros_node *node, debros_requests *req, debros_requests_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_ACTIVITY_SLOW);
}

int debros_requests_cancel(debros_node *node, debros_requests *req, debros_requests_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_ACTIVITY_CANCEL);
}
