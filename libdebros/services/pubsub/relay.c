#include "pubsub/inbox.h"
#include "pubsub/internal.h"

void dbr_relay_tell(struct dbr_pubsub *pubsub, struct dbr_subscription *subscription,
                    enum debros_event_type type, const struct dbr_pubsub_message *message,
                    uint64_t count)
{
    struct dbr_event *event = dbr_pubsub_event_make(pubsub, type, message);
    if (event != NULL) {
        event->event.count = count;
    }
    if (subscription->replay != NULL && event != NULL) {
        dbr_replay_hold(pubsub, subscription->replay, event);
    } else {
        dbr_pubsub_event_push(pubsub, subscription, event);
    }
}

/* Delivers a message to the subscriptions of this node; returns how many have received
 * it. Subscriptions that already existed at `turn`, when the last message on the topic
 * came, are also told how many messages are missing since then. */
static uint32_t deliver(struct dbr_pubsub *pubsub,
                        const struct dbr_pubsub_message *message, uint64_t lost,
                        uint64_t turn)
{
    struct dbr_pattern *pattern = NULL;
    uint32_t n = 0;
    while ((pattern = dbr_patterns_match(&pubsub->interest, message->ns, message->topic,
                                         pattern)) != NULL) {
        struct dbr_list *item;
        struct dbr_list *tmp;
        DBR_LIST_FOREACH(item, tmp, &pattern->users)
        {
            struct dbr_subscription *subscription =
                DBR_LIST_ENTRY(item, struct dbr_subscription, node);
            if (subscription->wish.is_inbox) {
                dbr_inbox_take(pubsub, message);
                continue;
            }
            if (lost > 0 && subscription->since < turn) {
                dbr_relay_tell(pubsub, subscription, DEBROS_EVENT_GAP, message, lost);
            }
            dbr_relay_tell(pubsub, subscription, DEBROS_EVENT_MESSAGE, message, 0);
            n++;
        }
    }
    return n;
}

/* How many messages the subscription has lost, up to that of a tail announcement. `last`
 * is the last message that this node knows, or NULL. If the subscription has not had it,
 * only the times tell: it has lost all messages, or at least the announced one. */
static uint64_t count_lost(const struct dbr_pubsub *pubsub,
                           const struct dbr_subscription *subscription,
                           const struct dbr_sequence *last, uint64_t place,
                           struct dbr_tail_times times)
{
    if (last != NULL && subscription->since < last->turn) {
        return place - last->place;
    }
    if (times.at == 0 || subscription->began_at > times.at) {
        return 0;
    }
    bool is_first = last == NULL && !dbr_sequences_is_full(&pubsub->seen);
    return is_first && subscription->began_at <= times.first_at ? place : 1;
}

static void tell_gap(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                     const struct dbr_sequence *last, struct dbr_tail_times times)
{
    struct dbr_pubsub_message next = *message;
    struct dbr_pattern *pattern = NULL;
    next.number++; /* lost messages are reported before the next one */
    while ((pattern = dbr_patterns_match(&pubsub->interest, message->ns, message->topic,
                                         pattern)) != NULL) {
        struct dbr_list *item;
        struct dbr_list *tmp;
        DBR_LIST_FOREACH(item, tmp, &pattern->users)
        {
            struct dbr_subscription *subscription =
                DBR_LIST_ENTRY(item, struct dbr_subscription, node);
            uint64_t count =
                count_lost(pubsub, subscription, last, message->place, times);
            if (count > 0 && !subscription->wish.is_inbox) {
                dbr_relay_tell(pubsub, subscription, DEBROS_EVENT_GAP, &next, count);
            }
        }
    }
}

static void note_tail(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                      dbr_time now)
{
    struct dbr_sequence *last =
        dbr_sequences_take(&pubsub->seen, message->session, message->ns, message->topic);
    if (last != NULL) {
        last->used_at = now;
        last->place = message->place;
        last->number = message->number; /* peers refuse one that is below the place */
        last->author = message->author;
        last->turn = ++pubsub->turn;
    }
}

static void take_tail(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                      struct dbr_tail_times times, dbr_time now)
{
    const struct dbr_sequence *last =
        dbr_sequences_find(&pubsub->seen, message->session, message->ns, message->topic);
    if (last != NULL && (last->place >= message->place ||
                         !dbr_peer_id_equal(&last->author, &message->author))) {
        return;
    }
    if (last != NULL || times.at != 0) {
        tell_gap(pubsub, message, last, times);
        note_tail(pubsub, message, now);
    }
    dbr_tail_to_clients(pubsub, message, times, now);
}

void dbr_relay_tail(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                    dbr_time now)
{
    take_tail(pubsub, message, (struct dbr_tail_times){0}, now);
}

/* Only members and servers tell the times. */
static struct dbr_tail_times times_of(const struct dbr_pubsub_stream *link,
                                      const struct dbr_pubsub_frame *frame, dbr_time now)
{
    struct dbr_tail_times times = {0};
    if (link->kind != DBR_PUBSUB_CLIENT && frame->age_ms != 0) {
        times.at = dbr_pubsub_ago(now, frame->age_ms - 1);
        times.first_at =
            frame->first_age_ms != 0 ? dbr_pubsub_ago(now, frame->first_age_ms - 1) : 0;
    }
    return times;
}

int dbr_relay_recv_tail(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                        const struct dbr_pubsub_frame *frame, dbr_time now)
{
    struct dbr_pubsub_frame inner;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    int err = dbr_pubsub_frame_decode(&inner, &arena, frame->inner);
    err = err == 0 && inner.type != DBR_PUBSUB_MESSAGE ? DEBROS_EPROTO : err;
    if (err == 0 && link->kind == DBR_PUBSUB_CLIENT) {
        if (!link->is_leaf) {
            inner.message.author = link->peer; /* ignore the author in the message */
        }
        dbr_tail_to_members(pubsub, &inner.message, now);
    }
    if (err == 0) {
        take_tail(pubsub, &inner.message, times_of(link, frame, now), now);
    }
    dbr_arena_finish(&arena);
    return err;
}

/* The messages of an author arrive in the order of their numbers. Any other message is a
 * duplicate, or so late that it was reported as lost. False: it is one of these. */
static bool note_number(struct dbr_pubsub *pubsub,
                        const struct dbr_pubsub_message *message)
{
    /* With the author, so that nobody can use up the numbers of another's session. */
    debros_bytes author = dbr_bytes(message->author.bytes, message->author.len);
    struct dbr_sequence *last =
        dbr_sequences_take(&pubsub->seen, message->session, dbr_bytes("", 0), author);
    if (last == NULL) {
        return true;
    }
    if (message->number <= last->place) {
        return false;
    }
    last->place = message->number;
    last->turn = ++pubsub->turn;
    return true;
}

void dbr_relay_note_post(struct dbr_sequence *last, struct dbr_recent_message *post,
                         uint64_t place)
{
    if (post != NULL && last->at != 0 && last->place > 0) {
        post->previous = last->here;
        post->previous_at = last->at;
        post->previous_is_ours = last->boot == 0;
    }
    last->here = post != NULL ? post->position : 0;
    last->at = post != NULL ? post->first_at : 0;
    last->first_at = place == 1 ? last->at : last->first_at;
}

/* Checks the numbers on one topic. `sent` is the position on the member that sent
 * the message. `post` is its entry in the ring, or NULL. */
static uint32_t take(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                     struct dbr_recent_message *post, uint64_t sent, dbr_time now)
{
    struct dbr_sequence *last =
        dbr_sequences_take(&pubsub->seen, message->session, message->ns, message->topic);
    if (last == NULL) {
        return deliver(pubsub, message, 0, 0);
    }
    last->used_at = now;
    if (!dbr_peer_id_equal(&last->author, &message->author)) {
        last->place = 0; /* the numbers of another author in this session do not count */
    }
    if (message->place <= last->place) {
        return 0; /* it was already reported as lost */
    }
    uint64_t lost = last->place > 0 ? message->place - last->place - 1 : 0;
    uint64_t turn = last->turn;
    dbr_relay_note_post(last, post, message->place);
    last->place = message->place;
    last->turn = ++pubsub->turn;
    last->number = message->number;
    last->time_ms = message->time_ms;
    last->author = message->author;
    last->boot = message->boot;
    last->position = sent;
    return deliver(pubsub, message, lost, turn);
}

struct dbr_recent_message *dbr_relay(struct dbr_pubsub *pubsub,
                                     struct dbr_pubsub_message *message, bool is_ours,
                                     dbr_time now)
{
    bool is_double = !note_number(pubsub, message);
    uint64_t sent = message->position;
    bool is_repeat = message->repeat_ms > 0;
    uint32_t subscribers = 0;
    struct dbr_recent_message *post = NULL;
    /* A message that a client sends again may not have reached all members; they check it
     * themselves. */
    if (is_double && !is_ours) {
        dbr_relay_tail(pubsub, message, now); /* it may be new, but too late */
        return NULL;
    }
    if (!pubsub->config.is_client) {
        post = dbr_recent_add(&pubsub->recent, message, is_ours, now);
    }
    if (post == NULL && is_ours) {
        return NULL;
    }
    pubsub->stats.published += is_ours && !is_double && !is_repeat;
    pubsub->stats.received += !is_ours;
    bool is_too_old =
        is_repeat && post != NULL &&
        !dbr_patterns_want(&pubsub->interest, post->ns, post->topic, post->first_at);
    if (!is_double && !is_too_old) {
        subscribers =
            take(pubsub, message, post, is_ours ? message->position : sent, now);
    }
    if (post != NULL) {
        post->subscribers = subscribers;
        if (!message->has_next || dbr_relay_has_batch(pubsub)) {
            dbr_pubsub_streams_pump(pubsub, now);
        }
        if (is_ours && !is_double && !is_repeat && !pubsub->is_leaf) {
            dbr_groups_spread(pubsub, message, post, now);
        }
    }
    return post;
}
