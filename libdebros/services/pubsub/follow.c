#include "pubsub/follow.h"

/* False: the message is not the newest of its author and topic. */
static bool find(struct dbr_follow *out, struct dbr_pubsub *pubsub,
                 const struct dbr_pubsub_message *m)
{
    debros_bytes author = dbr_bytes(m->author.bytes, m->author.len);
    out->author = dbr_sequences_find(&pubsub->seen, m->session, dbr_bytes("", 0), author);
    out->topic = dbr_sequences_find(&pubsub->seen, m->session, m->ns, m->topic);
    return out->author != NULL && out->author->place == m->number && out->topic != NULL &&
           out->topic->place == m->place && out->topic->number == m->number &&
           out->topic->time_ms == m->time_ms && out->topic->boot == m->boot &&
           dbr_peer_id_equal(&out->topic->author, &m->author);
}

/* `sent` is the position on the member that sent the message. */
static void note(const struct dbr_follow *follow, struct dbr_pubsub *pubsub,
                 const struct dbr_pubsub_message *message, uint64_t sent)
{
    follow->author->place = follow->topic->number = message->number;
    follow->author->turn = ++pubsub->turn;
    follow->topic->place = message->place;
    follow->topic->position = sent;
    follow->topic->turn = ++pubsub->turn;
}

/* ---- Own messages ------------------------------------------------------------------ */

static bool has_receivers_here(const struct dbr_pubsub *pubsub,
                               const struct dbr_pubsub_message *m)
{
    const struct dbr_pattern *pattern = NULL;
    bool has_some =
        dbr_patterns_match_group(&pubsub->interest, m->ns, m->topic, NULL) != NULL;
    while (!has_some && (pattern = dbr_patterns_match(&pubsub->interest, m->ns, m->topic,
                                                      pattern)) != NULL) {
        has_some = !dbr_list_is_empty(&pattern->users);
    }
    for (const struct dbr_pubsub_stream *link = pubsub->links; link != NULL && !has_some;
         link = link->hh.next) {
        has_some = dbr_patterns_match_group(&link->wants, m->ns, m->topic, NULL) != NULL;
    }
    return has_some;
}

bool dbr_follow_ours(struct dbr_follow *out, struct dbr_pubsub *pubsub,
                     const struct dbr_pubsub_message *first)
{
    return !dbr_pubsub_needs_server(pubsub) && first->n_headers == 0 &&
           !has_receivers_here(pubsub, first) && find(out, pubsub, first);
}

struct dbr_recent_message *dbr_follow_publish(const struct dbr_follow *follow,
                                              struct dbr_pubsub *pubsub,
                                              struct dbr_pubsub_message *message,
                                              dbr_time now)
{
    message->position = 0;
    struct dbr_recent_message *post = dbr_recent_add_next(&pubsub->recent, message, now);
    if (post == NULL) {
        return NULL;
    }
    dbr_relay_note_post(follow->topic, post, message->place);
    note(follow, pubsub, message, post->position);
    pubsub->stats.published++;
    if (!message->has_next || dbr_relay_has_batch(pubsub)) {
        dbr_pubsub_streams_pump(pubsub, now);
    }
    return post;
}

/* ---- Messages of a batch ----------------------------------------------------------- */

/* Gives the subscription all messages behind the present one of `batch`. */
static void tell_rest(struct dbr_pubsub *pubsub, struct dbr_subscription *subscription,
                      struct dbr_batch_reader batch)
{
    bool has_one = dbr_batch_next(&batch);
    if (subscription->wish.takes_series && subscription->replay == NULL &&
        batch.left > 0) {
        const struct dbr_series rest = {
            .rest = batch.rest, .n = batch.left, .payload_len = batch.payload_len};
        struct dbr_event *event = dbr_pubsub_series_make(pubsub, &batch.message, &rest);
        subscription->dropped += event == NULL ? batch.left : 0;
        dbr_pubsub_event_push(pubsub, subscription, event);
        return;
    }
    for (; has_one; has_one = dbr_batch_next(&batch)) {
        dbr_relay_tell(pubsub, subscription, DEBROS_EVENT_MESSAGE, &batch.message, 0);
    }
}

static void deliver_rest(struct dbr_pubsub *pubsub, const struct dbr_batch_reader *batch)
{
    const struct dbr_pubsub_message *m = &batch->message;
    struct dbr_pattern *pattern = NULL;
    while ((pattern = dbr_patterns_match(&pubsub->interest, m->ns, m->topic, pattern)) !=
           NULL) {
        struct dbr_list *item;
        struct dbr_list *tmp;
        DBR_LIST_FOREACH(item, tmp, &pattern->users)
        {
            tell_rest(pubsub, DBR_LIST_ENTRY(item, struct dbr_subscription, node),
                      *batch);
        }
    }
}

static bool is_for_inbox(const struct dbr_pubsub *pubsub,
                         const struct dbr_pubsub_message *m)
{
    struct dbr_pattern *pattern = NULL;
    while ((pattern = dbr_patterns_match(&pubsub->interest, m->ns, m->topic, pattern)) !=
           NULL) {
        struct dbr_list *item;
        struct dbr_list *tmp;
        DBR_LIST_FOREACH(item, tmp, &pattern->users)
        {
            if (DBR_LIST_ENTRY(item, struct dbr_subscription, node)->wish.is_inbox) {
                return true;
            }
        }
    }
    return false;
}

void dbr_follow_batch(struct dbr_pubsub *pubsub, struct dbr_batch_reader *batch,
                      dbr_time now)
{
    struct dbr_pubsub_message *message = &batch->message;
    struct dbr_follow follow;
    if (batch->left == 0 || !find(&follow, pubsub, message) ||
        is_for_inbox(pubsub, message)) {
        return;
    }
    deliver_rest(pubsub, batch);
    pubsub->stats.received += batch->left;
    bool is_in_ring = true; /* the message before */
    while (dbr_batch_next(batch)) {
        uint64_t sent = message->position;
        note(&follow, pubsub, message, sent);
        if (!pubsub->config.is_client) {
            struct dbr_recent_message *post =
                is_in_ring ? dbr_recent_add_next(&pubsub->recent, message, now)
                           : dbr_recent_add(&pubsub->recent, message, false, now);
            dbr_relay_note_post(follow.topic, post, message->place);
            is_in_ring = post != NULL;
            message->position = sent; /* the ring has put its own there */
        }
        if (dbr_relay_has_batch(pubsub)) {
            dbr_pubsub_streams_pump(pubsub, now);
        }
    }
}
