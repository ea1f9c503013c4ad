/* debros_kv_watch(): checks its arguments, creates a feed, and reads the state of the
 * namespace: whether it exists, and its present position. */
#include "api/seal_attach.h"
#include "base/check.h"
#include "command/change.h"
#include "command/command.h"
#include "runtime/handle.h"
#include "sql/read/watch.h"

#define KEY_MAX    1024u
#define DEFAULT_NS "default"

static const char *check(const debros_watch *req, int *err)
{
    struct dbr_moment after;
    *err = DEBROS_EINVAL;
    if (req->key.len > 0 && req->key.data == NULL) {
        return "a key has a length, but its data is NULL";
    }
    if (req->exact && req->key.len == 0) {
        return "the key to watch is missing";
    }
    if (req->after.len > 0 &&
        (req->after.data == NULL || !dbr_moment_read(&after, req->after))) {
        return "the version is not valid: use a version from a pair or an event";
    }
    *err = DEBROS_ELIMIT;
    return req->key.len > KEY_MAX ? "a key has at most 1,024 bytes" : NULL;
}

/* Events for which there is no room wait on the members, as states. */
static struct dbr_feed *create_feed(debros_node *node, const debros_watch *req)
{
    debros_pubsub like = {.event = req->event,
                          .event_data = req->event_data,
                          .overflow = DEBROS_BLOCK,
                          .queue_events = DBR_WATCH_QUEUE_EVENTS,
                          .queue_bytes = DBR_WATCH_QUEUE_SIZE};
    struct dbr_feed *feed = dbr_handle_create_feed(node, &like);
    if (feed != NULL) {
        feed->report_size = DBR_WATCH_SMALL_SIZE;
    }
    return feed;
}

static bool fill(struct dbr_call *call)
{
    static const debros_value first_key = {.type = DEBROS_BLOB,
                                           .as.bytes = {(const uint8_t *)"", 1}};
    debros_statement *look =
        dbr_arena_calloc(&call->request.arena, 1, sizeof(*look));
    if (look != NULL) {
        *look = (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), &first_key, 1};
    }
    call->request.statements = look;
    call->request.n_statements = 1;
    return look != NULL;
}

int debros_kv_watch(debros_node *node, debros_watch *req, debros_watch_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    int err = 0;
    const char *wrong = check(req, &err);
    if (wrong != NULL) {
        return dbr_call_refuse(&req->base, err, wrong);
    }
    struct dbr_call *call = dbr_call_create(DBR_CALL_WATCH, &req->base);
    struct dbr_feed *feed =
        call != NULL && fill(call) ? create_feed(node, req) : NULL;
    if (feed == NULL) {
        if (call != NULL) {
            dbr_call_destroy(call);
        }
        return dbr_call_refuse(&req->base, DEBROS_ENOMEM, "out of memory");
    }
    debros_feed id = feed->id;
    call->callback.watch = cb;
    call->has_callback = cb != NULL;
    call->request.type = DBR_REQUEST_WATCH;
    call->request.ns = req->ns == NULL ? DEFAULT_NS : req->ns;
    call->request.watch = req;
    call->request.feed = id;
    err = dbr_seal_attach(call, req->ns, req->seal);
    err = err != 0 ? err : dbr_call_submit(node, call);
    if (err != 0) {
        dbr_handle_drop_feed(node, id);
    }
    return err;
}
