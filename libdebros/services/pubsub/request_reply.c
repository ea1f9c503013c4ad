/* Requests and replies: a request is a message with the header `reply-to`, which names a
 * topic that only this node subscribes to. The first message on that topic is the
 * reply. */
#include "pubsub/inbox.h"
#include "pubsub/internal.h"

/* One subscription for each namespace, for as long as the node runs. */
static int listen(struct dbr_pubsub *pubsub, debros_bytes ns, dbr_time now)
{
    char text[DBR_INBOX_TOPIC_SIZE];
    const struct dbr_pubsub_wish wish = {.is_inbox = true};
    debros_bytes pattern = dbr_bytes_str(dbr_inbox_topic(text, pubsub, "*"));
    if (dbr_patterns_find(&pubsub->interest, ns, pattern, dbr_bytes("", 0)) != NULL) {
        return 0;
    }
    return dbr_subscription_add(pubsub, UINT64_MAX - pubsub->n_inboxes++, ns, pattern,
                                &wish, now);
}

int dbr_pubsub_ask(struct dbr_pubsub *pubsub, uint64_t token,
                   const struct dbr_peer_id *key, const char *ns_text,
                   const debros_post *post, const char **why, dbr_time now)
{
    debros_bytes ns = dbr_bytes_str(ns_text);
    int err = dbr_publish_check(pubsub, ns, post, 1, why);
    if (err != 0) {
        return err;
    }
    *why = "out of memory, or too many different subscriptions";
    err = listen(pubsub, ns, now);
    struct dbr_pubsub_pending *waiter =
        err == 0 ? dbr_pubsub_pending_add(pubsub, DBR_PUBSUB_REQUESTING) : NULL;
    if (waiter == NULL) {
        return err != 0 ? err : DEBROS_ENOMEM;
    }
    waiter->token = token;
    if (key != NULL) {
        waiter->key = *key;
    }
    waiter->id = token;
    waiter->is_ask = true;
    dbr_pubsub_pending_await(pubsub, waiter, now);
    waiter->posts = post;
    waiter->n_posts = 1;
    memcpy(waiter->ns, ns.data, ns.len);
    dbr_pubsub_pending_look(pubsub, now);
    return 0;
}
