/* Tail announcements tell the last sequence number of an author on a topic. Normally the
 * next message on the topic shows that an earlier one is missing; when no message
 * follows, a tail announcement does it. It is sent to a peer whose messages were removed
 * before it could receive them, to a peer that asks about a lost member, and to a client
 * as a part of its catch-up. A client that has lost its member sends it too, because the
 * last messages may have reached nobody.
 *
 * A subscription that has had no message of the author on the topic has no number to
 * compare. For it, the announcement of a removed message says when that was published. */
#include "pubsub/internal.h"

#define OLD_TAILS_MAX   4096u /* in a replay before DBR_TAILS_REVISION */
#define CLIENT_MAX      1024u
#define CLIENT_AFTER_MS 10000 /* by then the others have sent what they had */

static const struct dbr_tail_times no_times;

uint64_t dbr_tail_age(dbr_time at, dbr_time now)
{
    return at != 0 ? now - at + 1 : 0;
}

struct dbr_tail_times dbr_tail_times_of(const struct dbr_pubsub_frame *frame,
                                        dbr_time now)
{
    struct dbr_tail_times times = {0};
    if (frame->age_ms != 0) {
        times.at = dbr_pubsub_ago(now, frame->age_ms - 1);
        times.first_at =
            frame->first_age_ms != 0 ? dbr_pubsub_ago(now, frame->first_age_ms - 1) : 0;
    }
    return times;
}

static void send(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                 const struct dbr_pubsub_frame *question,
                 const struct dbr_pubsub_message *message, struct dbr_tail_times times,
                 dbr_time now)
{
    struct dbr_pubsub_frame inner = {.type = DBR_PUBSUB_MESSAGE, .message = *message};
    struct dbr_buf bytes = {0};
    if (question != NULL && link->replies_size > DBR_PUBSUB_ANSWERS_MAX) {
        return; /* many answers at once must not end the stream */
    }
    inner.message.headers = NULL;
    inner.message.n_headers = 0;
    inner.message.payload = dbr_bytes(NULL, 0);
    if (dbr_pubsub_frame_encode(&bytes, &inner) == 0) {
        const struct dbr_pubsub_frame tail = {
            .type = DBR_PUBSUB_REPLAYED,
            .id = question != NULL ? question->id : 0,
            .boot = question != NULL ? question->boot : 0,
            .is_tail = true,
            .age_ms = dbr_tail_age(times.at, now),
            .first_age_ms = dbr_tail_age(times.first_at, now),
            .inner = dbr_bytes(bytes.data, bytes.len)};
        dbr_pubsub_stream_reply(pubsub, link, &tail, now);
    }
    dbr_buf_finish(&bytes);
}

struct dbr_pubsub_message dbr_tail_describe(const struct dbr_sequence *sequence)
{
    return (struct dbr_pubsub_message){.position = sequence->position,
                                       .session = dbr_sequence_session(sequence),
                                       .number = sequence->number,
                                       .place = sequence->place,
                                       .time_ms = sequence->time_ms,
                                       .author = sequence->author,
                                       .ns = dbr_sequence_ns(sequence),
                                       .topic = dbr_sequence_topic(sequence)};
}

static bool wants(const struct dbr_pubsub_stream *link, debros_bytes ns,
                  debros_bytes topic)
{
    return !link->is_dead && dbr_patterns_match(&link->wants, ns, topic, NULL) != NULL;
}

/* ---- For who was too slow, or asks ------------------------------------------------- */

/* Whether the peer had subscribed when a message came into the ring. */
static bool wanted(const struct dbr_pubsub_stream *link, debros_bytes ns,
                   debros_bytes topic, dbr_time at)
{
    return at != 0 && dbr_patterns_want(&link->wants, ns, topic, at);
}

/* A slow peer reads an age late, and takes the message for younger than it is. So it gets
 * no time from before its subscription. */
struct dbr_tail_times dbr_tail_times_for(const struct dbr_pubsub_stream *link,
                                         debros_bytes ns, debros_bytes topic,
                                         struct dbr_tail_times times)
{
    times.first_at = wanted(link, ns, topic, times.first_at) ? times.first_at : 0;
    return wanted(link, ns, topic, times.at) ? times : no_times;
}

static struct dbr_tail_times times_for(const struct dbr_pubsub_stream *link,
                                       debros_bytes ns, debros_bytes topic, dbr_time at,
                                       dbr_time first_at)
{
    return dbr_tail_times_for(link, ns, topic, (struct dbr_tail_times){at, first_at});
}

/* Only clients get the messages of other members. Such a sequence can be ahead of the
 * ring, because this node may have lost messages too. */
static bool may_lack(const struct dbr_pubsub *pubsub,
                     const struct dbr_pubsub_stream *link,
                     const struct dbr_sequence *sequence)
{
    return sequence->boot == 0
               ? sequence->position >= link->lost_from &&
                     sequence->position < pubsub->recent.first
               : link->kind == DBR_PUBSUB_CLIENT && sequence->here >= link->lost_from;
}

/* Without a request: about messages that have left the ring. Then no reply waits, so
 * there is room for all of `seen`. */
static void look(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                 const struct dbr_pubsub_frame *question, dbr_time now)
{
    bool is_old = question != NULL && link->revision < DBR_TAILS_REVISION;
    size_t max = is_old ? OLD_TAILS_MAX : pubsub->seen.max;
    size_t n = 0;
    for (const struct dbr_list *item = pubsub->seen.oldest.prev;
         item != &pubsub->seen.oldest && n < max; item = item->prev) {
        const struct dbr_sequence *sequence =
            DBR_LIST_ENTRY(item, struct dbr_sequence, node);
        bool is_one = question == NULL ? may_lack(pubsub, link, sequence)
                                       : sequence->boot == question->boot &&
                                             sequence->position > question->had_position;
        if (!is_one) {
            continue;
        }
        const struct dbr_pubsub_message message = dbr_tail_describe(sequence);
        if ((question != NULL || sequence->here < pubsub->recent.first) &&
            wanted(link, message.ns, message.topic, sequence->at)) {
            const struct dbr_tail_times times = times_for(
                link, message.ns, message.topic, sequence->at, sequence->first_at);
            send(pubsub, link, question, &message, times, now);
            n++;
        } else if ((question != NULL || !link->is_new) &&
                   wants(link, message.ns, message.topic)) {
            send(pubsub, link, question, &message, no_times, now);
            n++;
        }
    }
}

void dbr_tail_of_ours(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      dbr_time now)
{
    look(pubsub, link, NULL, now);
    link->told_from = dbr_pubsub_stream_owes(link);
    link->told_at = now;
    link->lost_from = 0;
    link->is_new = false;
}

void dbr_tail_before(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                     const struct dbr_recent_message *post, dbr_time now)
{
    struct dbr_pubsub_frame frame;
    struct dbr_arena arena;
    if (post->previous < link->lost_from || post->previous >= pubsub->recent.first ||
        post->position == link->announced || !link->takes_tails ||
        !wanted(link, post->ns, post->topic, post->previous_at)) {
        return;
    }
    link->announced = post->position;
    const struct dbr_sequence *sequence =
        dbr_sequences_find(&pubsub->seen, post->session, post->ns, post->topic);
    const struct dbr_tail_times times =
        times_for(link, post->ns, post->topic, post->previous_at,
                  sequence != NULL ? sequence->first_at : 0);
    uint8_t room[DBR_RECENT_ROOM];
    dbr_arena_init(&arena, 0);
    if (dbr_pubsub_frame_decode(&frame, &arena, dbr_recent_frame(room, post)) == 0) {
        frame.message.number--;
        frame.message.place--;
        send(pubsub, link, NULL, &frame.message, times, now);
    }
    dbr_arena_finish(&arena);
}

void dbr_tail_of_incarnation(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                             const struct dbr_pubsub_frame *question, dbr_time now)
{
    look(pubsub, link, question, now);
}

/* ---- At the end of a replay -------------------------------------------------------- */

void dbr_tail_keep(struct dbr_replay *replay, const struct dbr_pubsub_message *message,
                   struct dbr_tail_times times)
{
    struct dbr_sequence *tail =
        dbr_sequences_take(&replay->tails, message->session, message->ns, message->topic);
    if (tail != NULL && tail->place < message->place) {
        tail->place = message->place;
        tail->number = message->number;
        tail->time_ms = message->time_ms;
        tail->position = message->position;
        tail->author = message->author;
        tail->at = times.at;
        tail->first_at = times.first_at;
    }
}

/* ---- A client's own ---------------------------------------------------------------- */

void dbr_tail_plan(struct dbr_pubsub *pubsub, dbr_time now)
{
    if (pubsub->n_past > 0 && pubsub->own.all != NULL) {
        pubsub->tail_at = dbr_time_add(now, CLIENT_AFTER_MS);
    }
}

void dbr_tail_expire(struct dbr_pubsub *pubsub, dbr_time now)
{
    struct dbr_pubsub_stream *server = dbr_pubsub_stream_of_server(pubsub);
    size_t n = 0;
    if (pubsub->tail_at > now) {
        return;
    }
    if (server != NULL && !dbr_list_is_empty(&pubsub->unsent)) {
        /* An announcement must not overtake its message. */
        pubsub->tail_at = dbr_time_add(now, CLIENT_AFTER_MS);
        return;
    }
    pubsub->tail_at = DBR_TIME_NEVER; /* there is no member now; the next one will be
                                         told */
    for (const struct dbr_list *item = pubsub->own.oldest.prev;
         server != NULL && server->takes_tails && item != &pubsub->own.oldest &&
         n++ < CLIENT_MAX;
         item = item->prev) {
        const struct dbr_pubsub_message message =
            dbr_tail_describe(DBR_LIST_ENTRY(item, struct dbr_sequence, node));
        send(pubsub, server, NULL, &message, no_times, now);
    }
}

/* ---- Passing on -------------------------------------------------------------------- */

/* An announcement must not overtake a message that the stream will still get. */
static void spread(struct dbr_pubsub *pubsub, enum dbr_pubsub_peer kind,
                   const struct dbr_pubsub_message *message, struct dbr_tail_times times,
                   dbr_time now)
{
    const struct dbr_sequence *last =
        dbr_sequences_find(&pubsub->seen, message->session, message->ns, message->topic);
    for (struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        if (link->kind != kind || !wants(link, message->ns, message->topic) ||
            (last != NULL && link->is_catching_up)) {
            continue;
        }
        if (last == NULL || last->here <= link->position) {
            send(pubsub, link, NULL, message, times, now);
        } else if (link->tails_since == 0) {
            link->tails_since = now;
        }
    }
}

void dbr_tail_release(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      dbr_time now)
{
    const struct dbr_sequence *last = NULL;
    while ((last = dbr_sequences_since(&pubsub->seen, last, link->tails_since)) != NULL) {
        const struct dbr_pubsub_message m = dbr_tail_describe(last);
        if (last->is_announced && wants(link, m.ns, m.topic) &&
            (link->kind == DBR_PUBSUB_CLIENT || last->boot == 0)) {
            send(pubsub, link, NULL, &m,
                 times_for(link, m.ns, m.topic, last->at, last->first_at), now);
        }
    }
    link->tails_since = 0;
}

void dbr_tail_to_clients(struct dbr_pubsub *pubsub,
                         const struct dbr_pubsub_message *message,
                         struct dbr_tail_times times, dbr_time now)
{
    spread(pubsub, DBR_PUBSUB_CLIENT, message, times, now);
}

void dbr_tail_to_members(struct dbr_pubsub *pubsub,
                         const struct dbr_pubsub_message *message, dbr_time now)
{
    struct dbr_pubsub_stream *hub = dbr_pubsub_stream_of_server(pubsub);
    if (hub != NULL && hub->takes_posts && dbr_list_is_empty(&pubsub->unsent)) {
        send(pubsub, hub, NULL, message, no_times, now);
    }
    spread(pubsub, DBR_PUBSUB_MEMBER, message, no_times, now);
}
