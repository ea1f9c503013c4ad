/* The call for the metrics. */
#include "base/check.h"
#include "runtime/handle.h"

int debros_metrics_get(debros_node *node, debros_metrics *req, debros_metrics_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    struct dbr_call *call =
        dbr_call_begin(DBR_CALL_METRICS, &req->base, DBR_REQUEST_METRICS, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->callback.metrics = cb;
    return dbr_call_submit(node, call);
}
