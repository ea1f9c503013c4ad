#include "pubsub/pubsub.h"

#include "base/alloc.h"
#include "pubsub/beats.h"
#include "pubsub/internal.h"
#include "pubsub/uplink.h"
#include "pubsub/wire/greeting.h"

#define EVENTS_MAX (1u << 20)

void dbr_pubsub_limits_default(struct dbr_pubsub_limits *limits)
{
    *limits = (struct dbr_pubsub_limits){.recent = 64u << 20,
                                         .sequences = 65536,
                                         .patterns = 4096,
                                         .subscriptions = 16384,
                                         .unanswered = 32u << 20,
                                         .replayed = DBR_PUBSUB_LAST_MAX,
                                         .settle_ms = 1000,
                                         .patience_ms = 2000};
}

int dbr_pubsub_create(struct dbr_pubsub **out, const struct dbr_pubsub_config *config,
                      struct dbr_rng *rng, dbr_time now)
{
    struct dbr_pubsub *pubsub = dbr_calloc(1, sizeof(*pubsub));
    if (pubsub == NULL) {
        return DEBROS_ENOMEM;
    }
    pubsub->config = *config;
    pubsub->rng = rng;
    pubsub->born = pubsub->whole_until = now;
    pubsub->is_young = true;
    pubsub->expected = SIZE_MAX; /* until the number is known */
    pubsub->boot = dbr_rng_u64(rng);
    pubsub->session = dbr_rng_u64(rng);
    dbr_patterns_init(&pubsub->interest);
    pubsub->patterns.kind = DBR_POOL_PATTERNS;
    pubsub->presence =
        (struct dbr_pool){.kind = DBR_POOL_PRESENCE, .size = DBR_PRESENCE_MAX};
    dbr_sequences_init(&pubsub->seen, config->limits.sequences);
    dbr_sequences_init(&pubsub->own, config->limits.sequences);
    dbr_sequences_init(&pubsub->authors, config->limits.sequences);
    dbr_recent_init(&pubsub->recent, config->limits.recent);
    dbr_list_init(&pubsub->unsent);
    dbr_list_init(&pubsub->sent);
    dbr_list_init(&pubsub->acked);
    dbr_list_init(&pubsub->waiters);
    dbr_list_init(&pubsub->replays);
    dbr_list_init(&pubsub->catch_ups);
    dbr_list_init(&pubsub->incarnations);
    pubsub->tail_at = pubsub->beat_at = pubsub->catch_up_at = DBR_TIME_NEVER;
    dbr_ring_init(&pubsub->events, sizeof(struct dbr_pubsub_event), EVENTS_MAX);
    *out = pubsub;
    return 0;
}

static void finish_application(struct dbr_pubsub *pubsub)
{
    struct dbr_pubsub_event event;
    struct dbr_subscription *subscription;
    struct dbr_subscription *tmp;
    struct dbr_list *item;
    while (dbr_ring_pop(&pubsub->events, &event)) {
        dbr_event_destroy(event.event);
        dbr_free(event.topics);
        dbr_free(event.refusal);
    }
    dbr_ring_finish(&pubsub->events);
    while ((item = dbr_list_pop_front(&pubsub->waiters)) != NULL) {
        dbr_pubsub_pending_drop(pubsub,
                                DBR_LIST_ENTRY(item, struct dbr_pubsub_pending, node));
    }
    while (!dbr_list_is_empty(&pubsub->replays)) {
        dbr_replay_destroy(DBR_LIST_ENTRY(pubsub->replays.next, struct dbr_replay, node));
    }
    HASH_ITER(hh, pubsub->subscriptions, subscription, tmp)
    {
        HASH_DELETE(hh, pubsub->subscriptions, subscription);
        dbr_free(subscription);
    }
}

void dbr_pubsub_destroy(struct dbr_pubsub *pubsub)
{
    struct dbr_pubsub_stream *link;
    struct dbr_pubsub_stream *tmp;
    if (pubsub == NULL) {
        return;
    }
    dbr_uplink_clear(pubsub);
    dbr_presence_finish(pubsub);
    dbr_incarnations_finish(pubsub);
    finish_application(pubsub);
    dbr_catch_ups_drop(pubsub, NULL);
    HASH_ITER(hh, pubsub->links, link, tmp)
    {
        HASH_DELETE(hh, pubsub->links, link);
        dbr_pubsub_stream_destroy(link);
    }
    dbr_patterns_finish(&pubsub->interest);
    dbr_pool_finish(&pubsub->patterns);
    dbr_pool_finish(&pubsub->presence);
    dbr_sequences_finish(&pubsub->seen);
    dbr_sequences_finish(&pubsub->own);
    dbr_sequences_finish(&pubsub->authors);
    dbr_recent_finish(&pubsub->recent);
    dbr_buf_finish(&pubsub->batch);
    dbr_free(pubsub);
}

void dbr_pubsub_wall(struct dbr_pubsub *pubsub, int64_t wall_ms)
{
    pubsub->wall_ms = wall_ms;
}

void dbr_pubsub_expect(struct dbr_pubsub *pubsub, size_t members, dbr_time now)
{
    pubsub->expected = members;
    dbr_pubsub_pending_look(pubsub, now);
}

void dbr_pubsub_set_leaf(struct dbr_pubsub *pubsub, bool is_leaf, dbr_time now)
{
    if (is_leaf == pubsub->is_leaf) {
        return;
    }
    dbr_greeting_start_over(pubsub, now);
    dbr_incarnations_finish(pubsub);
    dbr_missing_since(pubsub, pubsub->whole_until, now);
    pubsub->is_leaf = is_leaf;
    if (is_leaf) {
        dbr_uplink_add_recent(pubsub, now);
        return;
    }
    dbr_time since = dbr_pubsub_ago(pubsub->whole_until, DBR_UPLINK_KEEP_MS);
    pubsub->sent_as_leaf = dbr_recent_since(&pubsub->recent, since) - 1;
    pubsub->born = now;
    pubsub->is_young = true;
    dbr_uplink_clear(pubsub);
    dbr_topics_resume(pubsub, now);
}

void dbr_pubsub_forget(struct dbr_pubsub *pubsub, debros_bytes ns)
{
    for (uint64_t i = pubsub->recent.first; i < pubsub->recent.next; i++) {
        struct dbr_recent_message *post = dbr_recent_at(&pubsub->recent, i);
        if (dbr_bytes_equal(post->ns, ns)) {
            post->ns.len = 0; /* no subscription matches it */
            post->is_ours = false;
        }
    }
}

void dbr_pubsub_cancel(struct dbr_pubsub *pubsub, uint64_t token, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &pubsub->waiters)
    {
        struct dbr_pubsub_pending *waiter =
            DBR_LIST_ENTRY(item, struct dbr_pubsub_pending, node);
        if (waiter->token != token || waiter->stream != 0 ||
            waiter->kind == DBR_PUBSUB_OVER) {
            continue;
        }
        if (waiter->kind == DBR_PUBSUB_SUBSCRIBED) {
            dbr_subscription_end(pubsub, waiter->feed, now);
        }
        dbr_pubsub_pending_drop(pubsub, waiter);
    }
    dbr_publish_unpark(pubsub, now);
}

bool dbr_pubsub_is_used(const struct dbr_pubsub *pubsub)
{
    return pubsub->subscriptions != NULL || pubsub->unanswered_size > 0 ||
           !dbr_list_is_empty(&pubsub->waiters);
}

bool dbr_pubsub_poll(struct dbr_pubsub *pubsub, struct dbr_pubsub_event *event)
{
    dbr_pubsub_pending_sweep(pubsub);
    return dbr_ring_pop(&pubsub->events, event);
}

/* ---- Time ------------------------------------------------------------------------ */

dbr_time dbr_pubsub_deadline(const struct dbr_pubsub *pubsub)
{
    const struct dbr_pubsub_stream *link;
    dbr_time at = pubsub->is_young
                      ? dbr_time_add(pubsub->born, pubsub->config.limits.settle_ms)
                      : DBR_TIME_NEVER;
    at = dbr_time_min(at, dbr_replays_deadline(pubsub));
    at = dbr_time_min(at, dbr_pubsub_pending_deadline(pubsub));
    at = dbr_time_min(at, dbr_presence_deadline(pubsub));
    at = dbr_time_min(at, dbr_incarnations_deadline(pubsub));
    at = dbr_time_min(at, dbr_missing_deadline(pubsub));
    at = dbr_time_min(at, pubsub->tail_at);
    at = dbr_time_min(at, pubsub->catch_up_at);
    at = dbr_time_min(at, pubsub->beat_at);
    for (link = pubsub->n_awaited > 0 ? pubsub->links : NULL; link != NULL;
         link = link->hh.next) {
        at = link->is_awaited ? dbr_time_min(at, link->greet_by) : at;
    }
    return at;
}

void dbr_pubsub_expire(struct dbr_pubsub *pubsub, dbr_time now)
{
    struct dbr_pubsub_stream *link;
    if (dbr_pubsub_deadline(pubsub) > now) {
        return;
    }
    if (dbr_time_add(pubsub->born, pubsub->config.limits.settle_ms) <= now) {
        pubsub->is_young = false;
    }
    for (link = pubsub->links; link != NULL; link = link->hh.next) {
        if (link->is_awaited && link->greet_by <= now) {
            link->is_awaited = false;
            pubsub->n_awaited--;
        }
    }
    dbr_replays_expire(pubsub, now);
    if (pubsub->catch_up_at <= now) {
        dbr_catch_ups_run(pubsub, now);
    }
    dbr_presence_expire(pubsub, now);
    dbr_replay_incarnations(pubsub, now);
    dbr_missing_expire(pubsub, dbr_incarnations_deadline(pubsub) != DBR_TIME_NEVER, now);
    dbr_tail_expire(pubsub, now);
    dbr_beats_expire(pubsub, now);
    dbr_pubsub_pending_look(pubsub, now);
}
