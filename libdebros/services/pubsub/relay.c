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
 * came, are also told how many messages are missing since then. Only they get a message
 * that `is_old`. */
static uint32_t deliver(struct dbr_pubsub *pubsub,
                        const struct dbr_pubsub_message *message, uint64_t lost,
                        uint64_t turn, bool is_old)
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
            if (is_old && subscription->since > turn) {
                continue;
            }
            if (subscription->wish.is_inbox) {
                dbr_inbox_take(pubsub, message);
                continue;
            }
            if (lost > 0 && subscription->since <= turn) {
                dbr_relay_tell(pubsub, subscription, DEBROS_EVENT_GAP, message, lost);
            }
            dbr_relay_tell(pubsub, subscription, DEBROS_EVENT_MESSAGE, message, 0);
            n++;
        }
    }
    return n;
}

/* How many of the skipped messages the subscription has lost. If it has not had the one
 * before them, only the times tell: it has lost all, or at least the announced one.
 * A delay on the way makes a time too late, so the earliest one counts. */
static uint64_t count_lost(const struct dbr_pubsub *pubsub,
                           const struct dbr_subscription *subscription,
                           const struct dbr_skipped *skipped, bool is_new,
                           struct dbr_tail_times times)
{
    uint64_t all = skipped->last - skipped->after;
    if (subscription->since <= skipped->after_turn) {
        return is_new ? all : 0;
    }
    if (times.at == 0 || subscription->began_at > times.at ||
        subscription->began_at > skipped->published_by ||
        (!is_new && subscription->since > skipped->before_turn)) {
        return 0;
    }
    bool is_first = skipped->after == 0 && !dbr_sequences_is_full(&pubsub->seen);
    return is_first && subscription->began_at <= times.first_at ? all : 1;
}

/* Older subscriptions are told first, so one turn says which have been told. */
static void tell_gap(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                     struct dbr_skipped *skipped, bool is_new,
                     struct dbr_tail_times times)
{
    struct dbr_pubsub_message next = *message;
    struct dbr_pattern *pattern = NULL;
    uint64_t told = skipped->after_turn;
    next.number = skipped->next_number;
    while ((pattern = dbr_patterns_match(&pubsub->interest, message->ns, message->topic,
                                         pattern)) != NULL) {
        struct dbr_list *item;
        struct dbr_list *tmp;
        DBR_LIST_FOREACH(item, tmp, &pattern->users)
        {
            struct dbr_subscription *subscription =
                DBR_LIST_ENTRY(item, struct dbr_subscription, node);
            uint64_t count = count_lost(pubsub, subscription, skipped, is_new, times);
            if (count > 0 && !subscription->wish.is_inbox) {
                dbr_relay_tell(pubsub, subscription, DEBROS_EVENT_GAP, &next, count);
                told = subscription->since > told ? subscription->since : told;
            }
        }
    }
    skipped->after_turn = told;
}

/* The places behind `last` up to `place` will not be delivered. */
static struct dbr_skipped skip(const struct dbr_pubsub *pubsub,
                               const struct dbr_sequence *last, uint64_t place,
                               uint64_t next_number)
{
    return (struct dbr_skipped){.after = last->place,
                                .last = place,
                                .next_number = next_number,
                                .after_turn = last->turn,
                                .before_turn = pubsub->disturbed,
                                .published_by = DBR_TIME_NEVER};
}

static void note_tail(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                      struct dbr_tail_times times, dbr_time now)
{
    struct dbr_sequence *last =
        dbr_sequences_take(&pubsub->seen, message->session, message->ns, message->topic);
    if (last == NULL) {
        return;
    }
    struct dbr_skipped skipped = skip(pubsub, last, message->place, message->number + 1);
    tell_gap(pubsub, message, &skipped, true, times);
    if (last->turn < pubsub->disturbed) {
        last->skipped = skipped;
    }
    last->used_at = now;
    last->place = message->place;
    last->number = message->number; /* peers refuse one that is below the place */
    last->time_ms = message->time_ms;
    last->author = message->author;
    last->turn = skipped.after_turn; /* younger subscriptions cannot count from it */
    last->at = times.at != 0 ? times.at : last->at;
    last->first_at = last->first_at != 0 ? last->first_at : times.first_at;
    last->is_announced = true;
    last->lacks_time = times.at == 0;
}

void dbr_relay_tail(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                    struct dbr_tail_times times, dbr_time now)
{
    struct dbr_sequence *last =
        dbr_sequences_find(&pubsub->seen, message->session, message->ns, message->topic);
    if (last != NULL && !dbr_peer_id_equal(&last->author, &message->author)) {
        return;
    }
    if (last != NULL && last->place >= message->place) {
        if (last->lacks_time && last->place == message->place && times.at != 0) {
            last->at = times.at;
            last->lacks_time = false;
            /* A client can have subscriptions that are younger than its pattern here. */
            dbr_tail_to_clients(pubsub, message, times, now);
        }
        /* Of a later message, only the time of the first one says something. */
        times.at = message->place > last->skipped.last ? times.first_at : times.at;
        if (times.at == 0 || last->skipped.last == 0 ||
            message->place <= last->skipped.after) {
            return;
        }
        tell_gap(pubsub, message, &last->skipped, false, times);
    } else if (last != NULL || times.at != 0) {
        note_tail(pubsub, message, times, now);
    }
    dbr_tail_to_clients(pubsub, message, times, now);
}

/* The latest time at which a late message can have been published. The author's clock
 * says how much older it is than the author's newest message. */
static dbr_time published_by(const struct dbr_pubsub *pubsub,
                             const struct dbr_pubsub_message *message, dbr_time now)
{
    debros_bytes author = dbr_bytes(message->author.bytes, message->author.len);
    const struct dbr_sequence *newest =
        dbr_sequences_find(&pubsub->seen, message->session, dbr_bytes("", 0), author);
    return newest != NULL && newest->time_ms >= message->time_ms
               ? dbr_pubsub_ago(newest->at, newest->time_ms - message->time_ms)
               : now;
}

/* Replies need no order, and a request takes only its first one. */
static void take_late_reply(struct dbr_pubsub *pubsub,
                            const struct dbr_pubsub_message *message)
{
    struct dbr_pattern *pattern = NULL;
    struct dbr_list *item;
    struct dbr_list *tmp;
    while (pubsub->n_inboxes > 0 &&
           (pattern = dbr_patterns_match(&pubsub->interest, message->ns, message->topic,
                                         pattern)) != NULL) {
        DBR_LIST_FOREACH(item, tmp, &pattern->users)
        {
            if (DBR_LIST_ENTRY(item, struct dbr_subscription, node)->wish.is_inbox) {
                dbr_inbox_take(pubsub, message);
            }
        }
    }
}

/* A message that is not delivered may be new, but too late. `post` may be NULL. */
static void take_late(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                      struct dbr_recent_message *post, dbr_time now)
{
    struct dbr_tail_times times = {0};
    take_late_reply(pubsub, message);
    if (post != NULL && post->is_ours) {
        times.at = post->first_at;
    } else if (message->is_live) {
        times.at = published_by(pubsub, message, now);
    }
    dbr_relay_tail(pubsub, message, times, now);
    struct dbr_sequence *last =
        dbr_sequences_find(&pubsub->seen, message->session, message->ns, message->topic);
    if (post == NULL || last == NULL ||
        !dbr_peer_id_equal(&last->author, &message->author)) {
        return;
    }
    /* Peers still get it from the ring, and may lose the one before it. */
    if (last->late.place < message->place) {
        post->previous = last->late.here;
        post->previous_at = last->late.at;
    }
    last->late.place = message->place;
    last->late.here = post->position;
    last->late.at = post->first_at;
    last->here = last->place == message->place ? post->position : last->here;
}

/* The messages of an author arrive in the order of their numbers. Any other message is a
 * duplicate, or so late that it was reported as lost. False: it is one of these. */
static bool note_number(struct dbr_pubsub *pubsub,
                        const struct dbr_pubsub_message *message, dbr_time now)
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
    last->time_ms = message->time_ms;
    last->at = dbr_pubsub_ago(now, message->repeat_ms);
    last->turn = ++pubsub->turn;
    return true;
}

void dbr_relay_note_post(struct dbr_sequence *last, struct dbr_recent_message *post,
                         uint64_t place)
{
    if (post != NULL && last->at != 0 && last->place > 0) {
        post->previous = last->here;
        post->previous_at = last->at;
    }
    last->here = post != NULL ? post->position : 0;
    last->at = post != NULL ? post->first_at : 0;
    last->first_at = place == 1 ? last->at : last->first_at;
}

#define DATED_AFTER_MS 250u

/* Each message dates the one before it. An unknown delay makes that time too late, so it
 * can cause a needless gap. On a busy topic, that would hit most new subscriptions. So
 * for those younger than DATED_AFTER_MS, only announcements count, unless a failure has
 * come after their start. */
static void date_skipped(struct dbr_pubsub *pubsub, struct dbr_sequence *last,
                         const struct dbr_pubsub_message *message, dbr_time at,
                         dbr_time now)
{
    bool may_be_forgotten = last->place == 0 && dbr_sequences_is_full(&pubsub->seen);
    if (message->pause_ms != 0 && !may_be_forgotten) {
        dbr_time young = dbr_pubsub_ago(now, DATED_AFTER_MS);
        const struct dbr_tail_times times = {
            pubsub->failed_at > young ? pubsub->failed_at - 1 : young, last->first_at};
        last->skipped.published_by = dbr_pubsub_ago(at, message->pause_ms - 1);
        tell_gap(pubsub, message, &last->skipped, false, times);
    }
}

/* Checks the numbers on one topic. `sent` is the position on the member that sent
 * the message. `post` is its entry in the ring, or NULL. */
static uint32_t take(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                     struct dbr_recent_message *post, uint64_t sent, dbr_time now)
{
    struct dbr_sequence *last =
        dbr_sequences_take(&pubsub->seen, message->session, message->ns, message->topic);
    if (last == NULL) {
        return deliver(pubsub, message, 0, 0, false);
    }
    last->used_at = now;
    if (!dbr_peer_id_equal(&last->author, &message->author)) {
        last->place = 0; /* the numbers of another author in this session do not count */
    }
    if (message->place <= last->place) {
        take_late(pubsub, message, post, now);
        return 0; /* it was already reported as lost */
    }
    uint64_t lost = last->place > 0 ? message->place - last->place - 1 : 0;
    uint64_t turn = last->turn;
    if (message->place > last->place + 1 && turn < pubsub->disturbed) {
        last->skipped = skip(pubsub, last, message->place - 1, message->number);
    }
    if (last->skipped.last + 1 == message->place) {
        date_skipped(
            pubsub, last, message,
            post != NULL ? post->first_at : dbr_pubsub_ago(now, message->repeat_ms), now);
    }
    dbr_relay_note_post(last, post, message->place);
    last->is_announced = last->lacks_time = false;
    last->place = message->place;
    last->number = message->number;
    last->time_ms = message->time_ms;
    last->author = message->author;
    last->boot = message->boot;
    last->position = sent;
    bool is_old = /* repeated, and older than all subscriptions */
        post != NULL && post->first_at != now &&
        !dbr_patterns_want(&pubsub->interest, post->ns, post->topic, post->first_at);
    last->turn = is_old ? turn : ++pubsub->turn;
    return deliver(pubsub, message, lost, turn, is_old);
}

struct dbr_recent_message *dbr_relay(struct dbr_pubsub *pubsub,
                                     struct dbr_pubsub_message *message, bool is_ours,
                                     dbr_time now)
{
    bool is_double = !note_number(pubsub, message, now);
    uint64_t sent = message->position;
    bool is_repeat = message->repeat_ms > 0;
    uint32_t subscribers = 0;
    struct dbr_recent_message *post = NULL;
    /* A message that a client sends again may not have reached all members; they check it
     * themselves. */
    if (is_double && !is_ours) {
        take_late(pubsub, message, NULL, now);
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
    if (!is_double) {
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
        if (is_double) {
            take_late(pubsub, message, post, now);
        }
    }
    return post;
}

int dbr_relay_recv(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                   const struct dbr_pubsub_frame *frame, dbr_time now)
{
    struct dbr_tail_times times = dbr_tail_times_of(frame, now);
    struct dbr_pubsub_frame inner;
    struct dbr_pubsub_message *message = &inner.message;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    if (dbr_pubsub_frame_decode(&inner, &arena, frame->inner) != 0 ||
        inner.type != DBR_PUBSUB_MESSAGE ||
        (!frame->is_tail &&
         (link->kind != DBR_PUBSUB_SERVER || dbr_peer_id_is_none(&message->author)))) {
        dbr_arena_finish(&arena);
        return DEBROS_EPROTO;
    }
    if (link->kind == DBR_PUBSUB_CLIENT) {
        times = (struct dbr_tail_times){0}; /* only members and servers tell them */
        message->author = link->is_leaf ? message->author : link->peer;
        dbr_tail_to_members(pubsub, message, now);
    } else if (!frame->is_tail) {
        message->boot = link->boot;
        message->repeat_ms = times.at != 0 ? now - times.at : 0;
        (void)dbr_relay(pubsub, message, false, now);
    }
    dbr_relay_tail(pubsub, message, times, now); /* a message may have come too late */
    dbr_arena_finish(&arena);
    return 0;
}
