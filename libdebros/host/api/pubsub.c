/* Pub/sub calls: each checks its arguments and submits a call. */
#include "api/seal_attach.h"
#include "base/check.h"
#include "runtime/handle.h"

#define DEFAULT_NAMESPACE "default"

static const char *check(const debros_pubsub *req, enum dbr_request_type type)
{
    if (type == DBR_REQUEST_ASK && req->n_posts != 1) {
        return "a request has exactly one message";
    }
    if (req->seal != NULL && req->ns != NULL && strcmp(req->ns, DEBROS_RAW_TOPICS) == 0) {
        return "raw topics have no seals";
    }
    if (type != DBR_REQUEST_SUBSCRIBE) {
        return NULL; /* messages are checked when they are read */
    }
    if (req->pattern == NULL) {
        return "the pattern of the subscription is missing";
    }
    if (req->last > DBR_PUBSUB_LAST_MAX) {
        return "a subscription can replay at most 16,384 recent messages";
    }
    return req->overflow < DEBROS_DROP_OLDEST || req->overflow > DEBROS_CLOSE_WHEN_FULL
               ? "the value of `overflow` is not valid"
               : NULL;
}

static struct dbr_call *create(debros_node *node, debros_pubsub *req,
                               enum dbr_request_type type)
{
    struct dbr_call *call = dbr_call_create(DBR_CALL_PUBSUB, &req->base);
    struct dbr_feed *feed = NULL;
    if (call == NULL || type != DBR_REQUEST_SUBSCRIBE) {
        return call;
    }
    feed = dbr_handle_create_feed(node, req);
    if (feed == NULL) {
        dbr_call_destroy(call);
        return NULL;
    }
    call->request.feed = feed->id;
    call->request.wish.last = req->last;
    call->request.wish.since_ms = req->since_ms;
    call->request.wish.group = req->group;
    call->request.wish.presence = req->presence;
    call->request.wish.member = req->member;
    call->request.wish.meta = req->meta;
    /* The other queues could keep a whole series in memory for each of their events. */
    call->request.wish.takes_series =
        req->seal == NULL &&
        (req->overflow == DEBROS_DROP_OLDEST || req->overflow == DEBROS_BLOCK);
    if (req->overflow == DEBROS_BLOCK) {
        call->request.wish.block_events = feed->max_events;
        call->request.wish.block_size = feed->max_size;
    }
    return call;
}

static int submit(debros_node *node, debros_pubsub *req, debros_pubsub_cb cb,
                  enum dbr_request_type type)
{
    dbr_assert(node != NULL && req != NULL);
    const char *why = check(req, type);
    if (why != NULL) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL, why);
    }
    struct dbr_call *call = create(node, req, type);
    if (call == NULL) {
        return dbr_call_refuse(&req->base, DEBROS_ENOMEM, "out of memory");
    }
    debros_feed feed = call->request.feed;
    call->callback.pubsub = cb;
    call->has_callback = cb != NULL;
    call->request.type = type;
    call->request.ns = req->ns == NULL ? DEFAULT_NAMESPACE : req->ns;
    call->request.target = req->pattern;
    call->request.posts = req->posts;
    call->request.n_posts = req->n_posts;
    int err = dbr_seal_attach_pubsub(call, req->seal);
    err = err != 0 ? err : dbr_call_submit(node, call);
    if (err != 0 && feed != 0) {
        dbr_handle_drop_feed(node, feed);
    }
    return err;
}

int debros_subscribe(debros_node *node, debros_pubsub *req, debros_pubsub_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_SUBSCRIBE);
}

int debros_publish(debros_node *node, debros_pubsub *req, debros_pubsub_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_PUBLISH);
}

int debros_ask(debros_node *node, debros_pubsub *req, debros_pubsub_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_ASK);
}

int debros_topics(debros_node *node, debros_pubsub *req, debros_pubsub_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_TOPICS);
}

int debros_gossip_peers(debros_node *node, debros_pubsub *req, debros_pubsub_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_GOSSIP_PEERS);
}
