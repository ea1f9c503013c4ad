#include "base/alloc.h"
#include "pubsub/internal.h"

int dbr_subscription_add(struct dbr_pubsub *pubsub, debros_feed feed, debros_bytes ns,
                         debros_bytes pattern, const struct dbr_pubsub_wish *wish,
                         dbr_time now)
{
    struct dbr_subscription *subscription = dbr_calloc(1, sizeof(*subscription));
    if (subscription == NULL) {
        return DEBROS_ENOMEM;
    }
    subscription->feed = feed;
    subscription->wish = *wish;
    subscription->since = ++pubsub->turn;
    subscription->began_at = now;
    int err =
        dbr_interest_add(pubsub, &subscription->pattern, NULL, ns, pattern,
                         dbr_bytes_str(wish->group != NULL ? wish->group : ""), now, now);
    if (err == 0) {
        HASH_ADD(hh, pubsub->subscriptions, feed, sizeof(feed), subscription);
        if (!dbr_hash_added(subscription)) {
            dbr_interest_drop(pubsub, subscription->pattern, now);
            err = DEBROS_ENOMEM;
        }
    }
    if (err != 0) {
        dbr_free(subscription);
        return err;
    }
    dbr_list_init(&subscription->node);
    dbr_list_push_back(&subscription->pattern->users, &subscription->node);
    dbr_replay_create(pubsub, subscription);
    dbr_presence_begin(pubsub, subscription, now);
    subscription->wish.group = subscription->wish.member = NULL; /* these belong to the
                                                                    caller */
    return 0;
}

int dbr_pubsub_subscribe(struct dbr_pubsub *pubsub, uint64_t token, debros_feed feed,
                         const char *ns_text, const char *pattern_text,
                         const struct dbr_pubsub_wish *wish, const char **why,
                         dbr_time now)
{
    debros_bytes ns = dbr_bytes_str(ns_text);
    debros_bytes pattern = dbr_bytes_str(pattern_text);
    *why = dbr_topic_check_namespace(ns);
    *why = *why != NULL ? *why : dbr_topic_check_pattern(pattern);
    if (*why == NULL && wish->group != NULL) {
        *why = wish->last == 0 && wish->since_ms == 0
                   ? dbr_group_check(dbr_bytes_str(wish->group))
                   : "a subscription in a queue group cannot replay messages";
    }
    *why = *why != NULL ? *why : dbr_presence_check(wish);
    if (*why != NULL) {
        return DEBROS_EINVAL;
    }
    if (HASH_COUNT(pubsub->subscriptions) >= pubsub->config.limits.subscriptions) {
        *why = "this node has reached the limit of 16,384 subscriptions";
        return DEBROS_ELIMIT;
    }
    struct dbr_pubsub_pending *waiter =
        dbr_pubsub_pending_add(pubsub, DBR_PUBSUB_SUBSCRIBED);
    int err = waiter != NULL ? dbr_subscription_add(pubsub, feed, ns, pattern, wish, now)
                             : DEBROS_ENOMEM;
    if (err != 0) {
        *why = err != DEBROS_ELIMIT ? "out of memory"
               : pubsub->config.is_client
                   ? "this client has reached the limit of 4,096 different patterns"
                   : DBR_PUBSUB_NO_SHARE;
        if (waiter != NULL) {
            dbr_pubsub_pending_drop(pubsub, waiter);
        }
        return err;
    }
    waiter->token = token;
    waiter->feed = feed;
    dbr_pubsub_pending_await(pubsub, waiter, now);
    dbr_pubsub_pending_look(pubsub, now);
    dbr_publish_unpark(pubsub, now); /* a queue group may have room now */
    return 0;
}

void dbr_subscription_end(struct dbr_pubsub *pubsub, debros_feed feed, dbr_time now)
{
    struct dbr_subscription *subscription = dbr_subscription_find(pubsub, feed);
    if (subscription == NULL) {
        return;
    }
    HASH_DELETE(hh, pubsub->subscriptions, subscription);
    dbr_list_remove(&subscription->node);
    dbr_presence_end(pubsub, feed, now);
    dbr_interest_drop(pubsub, subscription->pattern, now);
    dbr_replay_destroy(subscription->replay);
    dbr_free(subscription);
}

void dbr_pubsub_unsubscribe(struct dbr_pubsub *pubsub, debros_feed feed, dbr_time now)
{
    dbr_subscription_end(pubsub, feed, now);
    dbr_publish_unpark(pubsub, now); /* publishers do not wait for this subscription any
                                        more */
}

void dbr_pubsub_drained(struct dbr_pubsub *pubsub, debros_feed feed, size_t events,
                        size_t size, dbr_time now)
{
    struct dbr_subscription *subscription = dbr_subscription_find(pubsub, feed);
    if (subscription != NULL) {
        subscription->is_awaited = false;
        subscription->n_out -=
            events < subscription->n_out ? events : subscription->n_out;
        subscription->size_out -=
            size < subscription->size_out ? size : subscription->size_out;
        dbr_publish_unpark(pubsub, now);
    }
}

static void close_all(struct dbr_pubsub *pubsub, debros_feed below, int status,
                      const char *why, dbr_time now)
{
    struct dbr_subscription *subscription;
    struct dbr_subscription *tmp;
    HASH_ITER(hh, pubsub->subscriptions, subscription, tmp)
    {
        if (subscription->feed >= below) {
            continue;
        }
        struct dbr_event *event =
            dbr_event_create(DEBROS_EVENT_CLOSED, subscription->feed, 0);
        const struct dbr_pubsub_event out = {.type = DBR_PUBSUB_EVENT, .event = event};
        if (event == NULL || !dbr_ring_push(&pubsub->events, &out)) {
            dbr_event_destroy(event);
            continue; /* the subscription stays, and is closed the next time */
        }
        event->event.status = status;
        event->event.detail = why; /* a static string */
        dbr_subscription_end(pubsub, subscription->feed, now);
    }
}

void dbr_pubsub_end_local(struct dbr_pubsub *pubsub, debros_feed below, int status,
                          const char *why, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &pubsub->waiters)
    {
        struct dbr_pubsub_pending *waiter =
            DBR_LIST_ENTRY(item, struct dbr_pubsub_pending, node);
        if (waiter->stream != 0 || waiter->kind == DBR_PUBSUB_OVER ||
            waiter->feed >= below) {
            continue;
        }
        if (waiter->kind == DBR_PUBSUB_SUBSCRIBED) {
            dbr_subscription_end(pubsub, waiter->feed, now);
        }
        dbr_pubsub_pending_done(pubsub, waiter, status, why);
    }
    close_all(pubsub, below, status, why, now);
}

void dbr_pubsub_give_up(struct dbr_pubsub *pubsub, int status, const char *why,
                        dbr_time now)
{
    dbr_pubsub_end_local(pubsub, UINT64_MAX, status, why, now);
    dbr_pubsub_streams_end(pubsub, now);
}
