/* Finds the waiting requests that can go on, and takes their next step. */
#include <stdio.h>

#include "pubsub/inbox.h"
#include "pubsub/internal.h"

/* Returns the id up to which all peers know our subscriptions. */
static uint64_t known_by_all(const struct dbr_pubsub *pubsub)
{
    uint64_t least = pubsub->sync;
    if (dbr_pubsub_needs_server(pubsub) && dbr_pubsub_stream_of_server(pubsub) == NULL) {
        return 0;
    }
    for (const struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        if (link->kind != DBR_PUBSUB_CLIENT && !link->is_dead && link->synced < least) {
            least = link->synced;
        }
    }
    return least;
}

/* Whether all expected members have sent their subscriptions, or have had enough time for
 * it. */
static bool is_settled(const struct dbr_pubsub *pubsub)
{
    return pubsub->config.is_client ||
           (pubsub->n_awaited == 0 &&
            (!pubsub->is_young || pubsub->n_members >= pubsub->expected));
}

/* Counts peers that will receive the message as soon as their streams have room. */
static uint32_t count_behind(const struct dbr_pubsub *pubsub,
                             const struct dbr_recent_message *post, uint64_t position)
{
    uint32_t n = 0;
    for (const struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        n += link->has_greeted && !link->is_dead && link->kind != DBR_PUBSUB_SERVER &&
             link->position < position && link->stream != post->leaf &&
             dbr_patterns_want(&link->wants, post->ns, post->topic, post->at);
    }
    return n;
}

static void count(const struct dbr_pubsub *pubsub, struct dbr_pubsub_pending *waiter)
{
    for (uint64_t i = waiter->first; i <= waiter->last; i++) {
        const struct dbr_recent_message *post = dbr_recent_at(&pubsub->recent, i);
        if (post != NULL && post->is_ours) {
            waiter->subscribers += post->subscribers;
            waiter->peers += post->peers;
            if (post->subscribers + post->peers == 0) { /* this does not mean that nobody
                                                           subscribes */
                waiter->peers += count_behind(pubsub, post, i);
            }
        }
    }
}

static void answer_client(struct dbr_pubsub *pubsub, struct dbr_pubsub_pending *waiter,
                          enum dbr_pubsub_frame_type type, dbr_time now)
{
    struct dbr_pubsub_stream *link = dbr_pubsub_stream_find(pubsub, waiter->stream);
    const char *refusal = waiter->refusal != NULL ? waiter->refusal : "";
    const struct dbr_pubsub_frame frame = {.type = type,
                                           .refusal = dbr_bytes_str(refusal),
                                           .id = waiter->id,
                                           .subscribers = waiter->subscribers,
                                           .peers = waiter->peers,
                                           .missing_ms =
                                               dbr_missing_ms(pubsub, link, now)};
    if (link != NULL) {
        link->answered = type == DBR_PUBSUB_SYNCED ? waiter->id : link->answered;
        dbr_pubsub_stream_reply(pubsub, link, &frame, now);
    }
    dbr_pubsub_pending_drop(pubsub, waiter);
}

static void client_is_synced(struct dbr_pubsub *pubsub, struct dbr_pubsub_pending *waiter,
                             dbr_time now)
{
    struct dbr_pubsub_stream *client = dbr_pubsub_stream_find(pubsub, waiter->stream);
    if (client != NULL && client->is_catching_up && !client->is_owed) {
        dbr_catch_up_add(pubsub, client, 0, client->missing_since, true, now);
    }
    answer_client(pubsub, waiter, DBR_PUBSUB_SYNCED, now);
}

/* It is not certain that there will be another check, so the receivers are counted
 * now. */
static void publish_question(struct dbr_pubsub *pubsub, struct dbr_pubsub_pending *waiter,
                             dbr_time now)
{
    char tail[32];
    char text[DBR_INBOX_TOPIC_SIZE];
    snprintf(tail, sizeof(tail), "%llu", (unsigned long long)waiter->id);
    waiter->kind = DBR_PUBSUB_PUBLISHED;
    dbr_pubsub_pending_synced(pubsub, waiter);
    int err =
        dbr_publish_pending(pubsub, waiter, dbr_inbox_topic(text, pubsub, tail), now);
    if (err != 0) {
        dbr_pubsub_pending_done(pubsub, waiter, err, NULL);
    } else if (!dbr_pubsub_needs_server(pubsub)) {
        count(pubsub, waiter);
        dbr_pubsub_pending_sent(pubsub, waiter);
    }
}

/* Losses count from here. An earlier message may have passed before peers knew. */
static void subscribed(struct dbr_pubsub *pubsub, struct dbr_pubsub_pending *waiter,
                       dbr_time now)
{
    struct dbr_subscription *subscription = dbr_subscription_find(pubsub, waiter->feed);
    if (subscription != NULL) {
        subscription->began_at = now;
    }
    dbr_replay_begin(pubsub, waiter->feed, now);
    dbr_pubsub_pending_done(pubsub, waiter, 0, NULL);
}

static void look_at(struct dbr_pubsub *pubsub, struct dbr_pubsub_pending *waiter,
                    uint64_t known, bool holds_acks, dbr_time now)
{
    switch (waiter->kind) {
    case DBR_PUBSUB_SUBSCRIBED:
        if (waiter->sync <= known || waiter->until <= now) {
            subscribed(pubsub, waiter, now);
        }
        break;
    case DBR_PUBSUB_CLIENT_SYNCED:
        if (waiter->sync <= known || waiter->until <= now) {
            client_is_synced(pubsub, waiter, now);
        }
        break;
    case DBR_PUBSUB_PUBLISHED:
        if (!pubsub->config.is_client) { /* otherwise its member answers */
            count(pubsub, waiter);
            dbr_pubsub_pending_sent(pubsub, waiter);
        }
        break;
    case DBR_PUBSUB_CLIENT_ACKED:
        /* When all receivers are behind, publishers wait here. */
        if (!holds_acks) {
            count(pubsub, waiter);
            answer_client(pubsub, waiter, DBR_PUBSUB_ACK, now);
        }
        break;
    case DBR_PUBSUB_REQUESTING:
        if (waiter->sync <= known || waiter->until <= now) {
            publish_question(pubsub, waiter, now);
        }
        break;
    case DBR_PUBSUB_REQUESTED:
    case DBR_PUBSUB_OVER:
    case DBR_PUBSUB_LISTED:
    case DBR_PUBSUB_PARKED:
        break;
    }
}

dbr_time dbr_pubsub_pending_deadline(const struct dbr_pubsub *pubsub)
{
    dbr_time at = DBR_TIME_NEVER;
    struct dbr_list *item;
    struct dbr_list *tmp;
    if (pubsub->n_syncing == 0 || !is_settled(pubsub)) {
        return at;
    }
    DBR_LIST_FOREACH(item, tmp, &pubsub->waiters)
    {
        const struct dbr_pubsub_pending *waiter =
            DBR_LIST_ENTRY(item, struct dbr_pubsub_pending, node);
        if (waiter->is_syncing) {
            at = dbr_time_min(at, waiter->until);
        }
    }
    return at;
}

void dbr_pubsub_pending_look(struct dbr_pubsub *pubsub, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    if (dbr_list_is_empty(&pubsub->waiters) || !is_settled(pubsub)) {
        return;
    }
    uint64_t known = known_by_all(pubsub);
    bool has_host =
        !pubsub->config.is_client || dbr_pubsub_stream_of_server(pubsub) != NULL;
    bool holds_acks = !pubsub->is_leaf && dbr_pubsub_streams_are_flooded(pubsub);
    if (!has_host || (holds_acks && pubsub->n_syncing == 0)) {
        return; /* the publishers wait, and there may be many */
    }
    DBR_LIST_FOREACH(item, tmp, &pubsub->waiters)
    {
        struct dbr_pubsub_pending *waiter =
            DBR_LIST_ENTRY(item, struct dbr_pubsub_pending, node);
        if (dbr_list_is_empty(&waiter->unacked)) {
            look_at(pubsub, waiter, known, holds_acks, now);
        } else if (pubsub->n_syncing == 0) {
            break; /* the ACK of the server brings the next look */
        } else {
            holds_acks = true; /* a client expects them in order */
        }
    }
}
