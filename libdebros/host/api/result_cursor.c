/* debros_sql_stream(): checks its arguments, creates a feed for the rows and submits a
 * call. */
#include "api/sql.h"
#include "base/check.h"
#include "runtime/handle.h"

/* Only the number of events is limited, because the core asks for no more rows than
 * fit. */
static struct dbr_feed *create_feed(debros_node *node, const debros_stream *req)
{
    debros_pubsub like = {.event = req->event,
                          .event_data = req->event_data,
                          .overflow = DEBROS_BLOCK,
                          .queue_events = DBR_STREAM_QUEUE_EVENTS,
                          .queue_bytes = SIZE_MAX / 2};
    return dbr_handle_create_feed(node, &like);
}

int debros_sql_stream(debros_node *node, debros_stream *req, debros_stream_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    debros_sql like = {.statements = req->statement,
                       .n_statements = 1,
                       .level = req->level,
                       .freshness = req->freshness};
    const char *wrong = dbr_sql_check(&like, DBR_REQUEST_QUERY);
    if (wrong != NULL) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL, wrong);
    }
    struct dbr_call *call = dbr_call_create(DBR_CALL_STREAM, &req->base);
    struct dbr_feed *feed = call == NULL ? NULL : create_feed(node, req);
    if (feed == NULL) {
        if (call != NULL) {
            dbr_call_destroy(call);
        }
        return dbr_call_refuse(&req->base, DEBROS_ENOMEM, "out of memory");
    }
    debros_feed id = feed->id;
    call->callback.stream = cb;
    call->has_callback = cb != NULL;
    call->request.type = DBR_REQUEST_STREAM;
    call->request.ns = req->ns == NULL ? DBR_API_NAMESPACE : req->ns;
    call->request.statements = req->statement;
    call->request.n_statements = 1;
    call->request.level = req->level;
    call->request.freshness_ms = req->freshness;
    call->request.feed = id;
    int err = dbr_sql_submit(node, call);
    if (err != 0) {
        dbr_handle_drop_feed(node, id);
    }
    return err;
}
