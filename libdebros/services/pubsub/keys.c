/* The subscriptions and requests that the application of a member has for other keys end
 * when their rights do. */
#include "access/losses.h"
#include "pubsub/internal.h"

static int check_subscription(const struct dbr_pubsub *pubsub,
                              const struct dbr_access *before,
                              const struct dbr_subscription *subscription,
                              debros_detail *why)
{
    const struct dbr_peer_id *key = &subscription->wish.key;
    const struct dbr_pattern *pattern = subscription->pattern;
    const struct dbr_interest interest = {
        .ns = pattern->ns, .pattern = pattern->pattern, .group = pattern->group};
    int err =
        dbr_access_check_kept(before, pubsub->config.access, key, 0, interest.ns, why);
    return err != 0 ? err : dbr_pubsub_check_interest(pubsub, key, &interest, why);
}

/* A message that was not sent yet, or a request that waits for its reply. */
static bool has_lost_right(const struct dbr_pubsub *pubsub,
                           const struct dbr_pubsub_pending *waiter, debros_detail *why)
{
    bool is_open = waiter->kind == DBR_PUBSUB_PARKED ||
                   (waiter->is_ask && waiter->kind != DBR_PUBSUB_OVER);
    return is_open && !dbr_peer_id_is_none(&waiter->key) &&
           pubsub->config.check(pubsub->config.wire.user, &waiter->key,
                                DBR_PUBSUB_TO_PUBLISH, dbr_bytes_str(waiter->ns),
                                why) == DEBROS_EACCES;
}

void dbr_pubsub_access_changed(struct dbr_pubsub *pubsub, const struct dbr_access *before,
                               dbr_time now)
{
    struct dbr_subscription *subscription;
    struct dbr_subscription *next;
    struct dbr_list *item;
    struct dbr_list *tmp;
    debros_detail why;
    HASH_ITER(hh, pubsub->subscriptions, subscription, next)
    {
        if (!dbr_peer_id_is_none(&subscription->wish.key) &&
            check_subscription(pubsub, before, subscription, &why) == DEBROS_EACCES) {
            dbr_refusal_of_subscription(pubsub, subscription, &why, now);
        }
    }
    DBR_LIST_FOREACH(item, tmp, &pubsub->waiters)
    {
        struct dbr_pubsub_pending *waiter =
            DBR_LIST_ENTRY(item, struct dbr_pubsub_pending, node);
        if (has_lost_right(pubsub, waiter, &why)) {
            dbr_pubsub_pending_deny(pubsub, waiter, dbr_bytes_str(why.text));
        }
    }
    dbr_publish_unpark(pubsub, now);
}

bool dbr_pubsub_key_has_share(const struct dbr_pubsub *pubsub,
                              const struct dbr_peer_id *key)
{
    size_t used = HASH_COUNT(pubsub->subscriptions);
    size_t size = pubsub->config.limits.subscriptions;
    size_t held = 0;
    if (dbr_peer_id_is_none(key) || dbr_pool_allows(used, used, size)) {
        return true;
    }
    for (const struct dbr_subscription *subscription = pubsub->subscriptions;
         subscription != NULL; subscription = subscription->hh.next) {
        held += dbr_peer_id_equal(&subscription->wish.key, key);
    }
    return dbr_pool_allows(held, used, size);
}
