/* Publishes for the application. Messages wait while a subscription of this node is
 * full. */
#include "pubsub/internal.h"
#include "pubsub/uplink.h"

static const char out_of_memory[] =
    "out of memory; some of the messages may have been published";

/* All of its subscriptions need room, but of a queue group only one. */
static bool is_full(const struct dbr_pattern *pattern, size_t n, size_t size)
{
    bool has_full = false;
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &pattern->users)
    {
        const struct dbr_subscription *user =
            DBR_LIST_ENTRY(item, struct dbr_subscription, node);
        if (!dbr_subscription_has_room(user, n, size)) {
            has_full = true;
        } else if (pattern->group.len != 0) {
            return false;
        }
    }
    return has_full;
}

/* Whether each pattern that matches one of the messages has room for all of them. */
static bool may_publish(const struct dbr_pubsub *pubsub, debros_bytes ns,
                        const debros_post *posts, size_t n, size_t size)
{
    const struct dbr_patterns *all = &pubsub->interest;
    for (size_t i = 0; i < n; i++) {
        struct dbr_pattern *pattern = NULL;
        if (i > 0 && posts[i].topic == posts[i - 1].topic) {
            continue;
        }
        debros_bytes topic = dbr_bytes_str(posts[i].topic);
        while ((pattern = dbr_patterns_match(all, ns, topic, pattern)) != NULL) {
            if (is_full(pattern, n, size)) {
                return false;
            }
        }
        while ((pattern = dbr_patterns_match_group(all, ns, topic, pattern)) != NULL) {
            if (is_full(pattern, n, size)) {
                return false;
            }
        }
    }
    return true;
}

static size_t size_of(const debros_post *posts, size_t n)
{
    size_t size = 0;
    for (size_t i = 0; i < n; i++) {
        size += posts[i].payload.len + sizeof(struct dbr_event);
    }
    return size;
}

void dbr_publish_unpark(struct dbr_pubsub *pubsub, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    if (pubsub->n_parked == 0) {
        return;
    }
    DBR_LIST_FOREACH(item, tmp, &pubsub->waiters)
    {
        struct dbr_pubsub_pending *waiter =
            DBR_LIST_ENTRY(item, struct dbr_pubsub_pending, node);
        debros_bytes ns = dbr_bytes_str(waiter->ns);
        if (waiter->kind != DBR_PUBSUB_PARKED) {
            continue;
        }
        if (!may_publish(pubsub, ns, waiter->posts, waiter->n_posts,
                         size_of(waiter->posts, waiter->n_posts))) {
            break; /* the others stay behind it */
        }
        waiter->kind = DBR_PUBSUB_PUBLISHED;
        pubsub->n_parked--;
        int err = dbr_publish_pending(pubsub, waiter, NULL, now);
        if (err != 0) {
            dbr_pubsub_pending_done(pubsub, waiter, err, out_of_memory);
        }
    }
    dbr_pubsub_pending_look(pubsub, now);
}

int dbr_pubsub_publish(struct dbr_pubsub *pubsub, uint64_t token,
                       const struct dbr_peer_id *key, const char *ns_text,
                       const debros_post *posts, size_t n_posts, const char **why,
                       dbr_time now)
{
    debros_bytes ns = dbr_bytes_str(ns_text);
    int err = dbr_publish_check(pubsub, ns, posts, n_posts, why);
    if (err != 0) {
        return err;
    }
    struct dbr_pubsub_pending *waiter =
        dbr_pubsub_pending_add(pubsub, DBR_PUBSUB_PUBLISHED);
    *why = out_of_memory;
    if (waiter == NULL) {
        return DEBROS_ENOMEM;
    }
    waiter->token = token;
    if (key != NULL) {
        waiter->key = *key;
    }
    waiter->posts = posts;
    waiter->n_posts = n_posts;
    memcpy(waiter->ns, ns.data, ns.len);
    if (pubsub->n_parked > 0 ||
        !may_publish(pubsub, ns, posts, n_posts, size_of(posts, n_posts))) {
        waiter->kind = DBR_PUBSUB_PARKED;
        pubsub->n_parked++;
        return 0;
    }
    err = dbr_publish_pending(pubsub, waiter, NULL, now);
    if (err != 0) {
        dbr_pubsub_pending_drop(pubsub, waiter);
    }
    if (!pubsub->config.is_client) {
        dbr_pubsub_pending_look(pubsub, now);
    }
    return err;
}

int dbr_pubsub_inject(struct dbr_pubsub *pubsub, const char *ns, const debros_post *post,
                      dbr_time now)
{
    struct dbr_pubsub_pending waiter = {.posts = post, .n_posts = 1};
    const char *why;
    int err = dbr_publish_check(pubsub, dbr_bytes_str(ns), post, 1, &why);
    if (err == 0) {
        dbr_list_init(&waiter.unacked);
        memcpy(waiter.ns, ns, strlen(ns));
        err = dbr_publish_pending(pubsub, &waiter, NULL, now);
        dbr_uplink_forget(pubsub, &waiter);
    }
    return err;
}
