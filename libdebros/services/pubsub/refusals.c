/* Subscriptions that are refused: by the member of this client, or because a key has lost
 * its right. They end, and so do the requests that need them. */
#include "pubsub/internal.h"

/* Ends the requests that need the subscription. False: there was none. */
static bool end_requests(struct dbr_pubsub *pubsub,
                         const struct dbr_subscription *subscription,
                         debros_bytes refusal)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    bool has_ended = false;
    DBR_LIST_FOREACH(item, tmp, &pubsub->waiters)
    {
        struct dbr_pubsub_pending *waiter =
            DBR_LIST_ENTRY(item, struct dbr_pubsub_pending, node);
        bool subscribes =
            waiter->kind == DBR_PUBSUB_SUBSCRIBED && waiter->feed == subscription->feed;
        bool asks = subscription->wish.is_inbox && waiter->is_ask &&
                    waiter->kind != DBR_PUBSUB_OVER &&
                    dbr_bytes_equal(dbr_bytes_str(waiter->ns), subscription->pattern->ns);
        if (subscribes || asks) {
            dbr_pubsub_pending_deny(pubsub, waiter, refusal);
            has_ended = true;
        }
    }
    return has_ended;
}

/* False: out of memory. */
static bool close_feed(struct dbr_pubsub *pubsub, debros_feed feed, int reason,
                       debros_bytes refusal)
{
    struct dbr_event *event =
        dbr_event_create(DEBROS_EVENT_CLOSED, feed, refusal.len + 1);
    const struct dbr_pubsub_event out = {.type = DBR_PUBSUB_EVENT, .event = event};
    if (event == NULL || !dbr_ring_push(&pubsub->events, &out)) {
        dbr_event_destroy(event);
        return false;
    }
    uint8_t *to = (uint8_t *)event->data;
    event->event.status = DEBROS_EACCES;
    event->event.reason = reason;
    event->event.detail = dbr_pubsub_copy_text(&to, refusal);
    return true;
}

void dbr_refusal_of_interests(struct dbr_pubsub *pubsub,
                              const struct dbr_pubsub_frame *frame, dbr_time now)
{
    for (size_t i = 0; i < frame->n_interests; i++) {
        const struct dbr_interest *refused = &frame->interests[i];
        const struct dbr_pattern *pattern;
        /* The pattern is removed with its last subscription. */
        while ((pattern = dbr_patterns_find(&pubsub->interest, refused->ns,
                                            refused->pattern, refused->group)) != NULL) {
            const struct dbr_subscription *subscription =
                DBR_LIST_ENTRY(pattern->users.next, struct dbr_subscription, node);
            if (!end_requests(pubsub, subscription, frame->refusal) &&
                !subscription->wish.is_inbox &&
                !close_feed(pubsub, subscription->feed, DEBROS_REASON_MISSING_ROLE,
                            frame->refusal)) {
                dbr_pubsub_streams_end(pubsub, now); /* it will be refused again */
                return;
            }
            dbr_subscription_end(pubsub, subscription->feed, now);
        }
    }
    dbr_publish_unpark(pubsub, now);
}

/* Without memory the feed gets no last event, but it gets no more messages either. */
void dbr_refusal_of_subscription(struct dbr_pubsub *pubsub,
                                 const struct dbr_subscription *subscription,
                                 const debros_detail *why, dbr_time now)
{
    debros_bytes text = dbr_bytes_str(why->text);
    if (!end_requests(pubsub, subscription, text)) {
        (void)close_feed(pubsub, subscription->feed, debros_detail_reason(why), text);
    }
    dbr_subscription_end(pubsub, subscription->feed, now);
}

void dbr_refusal_of_sync(struct dbr_pubsub *pubsub, uint64_t sync, int status,
                         dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &pubsub->waiters)
    {
        struct dbr_pubsub_pending *waiter =
            DBR_LIST_ENTRY(item, struct dbr_pubsub_pending, node);
        if (waiter->kind == DBR_PUBSUB_SUBSCRIBED && waiter->sync == sync) {
            dbr_subscription_end(pubsub, waiter->feed, now);
            dbr_pubsub_pending_done(
                pubsub, waiter, status,
                status == DEBROS_ELIMIT
                    ? DBR_PUBSUB_NO_SHARE
                    : "the member accepts no more subscriptions from this client");
        }
    }
}
