#include "pubsub/replay/missed.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "pubsub/replay/search.h"

/* The answers have at most so many times limits.sequences announcements. */
#define TAILS_FACTOR 4u
/* Besides a replay, a peer gets so many bytes of messages that came during its wait, and
 * of announcements. All three fit into DBR_PUBSUB_REPLIES_MAX. */
#define FRESH_SIZE (16u << 20)
#define TAILS_SIZE (36u << 20)
#define ITEM_COST  170u /* of a waiting reply, besides its message */

struct item {
    uint64_t time_ms;
    uint64_t session;
    uint64_t number;
    struct dbr_tail_times times;
    bool is_tail;
    bool is_needless;
    bool is_fresh;
    debros_bytes ns; /* these three point into `data` */
    debros_bytes topic;
    debros_bytes frame;
    uint8_t data[];
};

static size_t count(const struct dbr_missed *missed)
{
    return missed->items.len / sizeof(struct item *);
}

static struct item *item_at(const struct dbr_missed *missed, size_t i)
{
    return ((struct item **)(void *)missed->items.data)[i];
}

void dbr_missed_finish(struct dbr_missed *missed)
{
    for (size_t i = 0; i < count(missed); i++) {
        dbr_free(item_at(missed, i));
    }
    dbr_buf_finish(&missed->items);
    *missed = (struct dbr_missed){0};
}

/* Copies `from` and its texts. Without memory, `items` has failed. */
static void add(struct dbr_missed *missed, const struct item *from)
{
    struct item *item =
        dbr_malloc(sizeof(*item) + from->ns.len + from->topic.len + from->frame.len + 3);
    missed->items.failed |= item == NULL;
    dbr_buf_add(&missed->items, (const void *)&item, sizeof(struct item *));
    if (item == NULL || missed->items.failed) {
        dbr_free(item);
        return;
    }
    uint8_t *to = item->data;
    *item = *from;
    item->ns.data = (uint8_t *)dbr_pubsub_copy_text(&to, from->ns);
    item->topic.data = (uint8_t *)dbr_pubsub_copy_text(&to, from->topic);
    item->frame.data = (uint8_t *)dbr_pubsub_copy_text(&to, from->frame);
    missed->size += item->is_tail ? 0 : item->frame.len;
    missed->n_tails += item->is_tail;
}

static struct item describe(const struct dbr_pubsub_message *message, debros_bytes frame,
                            struct dbr_tail_times times, bool is_tail)
{
    return (struct item){.time_ms = message->time_ms,
                         .session = message->session,
                         .number = message->number,
                         .times = times,
                         .is_tail = is_tail,
                         .ns = message->ns,
                         .topic = message->topic,
                         .frame = frame};
}

/* ---- What this node has ------------------------------------------------------------ */

static void add_tail(struct dbr_missed *missed, struct dbr_pubsub_message message,
                     struct dbr_tail_times times)
{
    uint8_t room[DBR_RECENT_ROOM];
    message.n_headers = message.payload.len = 0;
    const struct item item =
        describe(&message, dbr_recent_encode(room, &message), times, true);
    add(missed, &item);
}

/* `follows_cut`: the previous message on the topic was missed too, but is left out. */
static void add_post(struct dbr_missed *missed, const struct dbr_pubsub *pubsub,
                     const struct dbr_recent_message *post, bool follows_cut,
                     bool is_fresh)
{
    const struct dbr_sequence *sequence =
        dbr_sequences_find(&pubsub->seen, post->session, post->ns, post->topic);
    dbr_time first_at = sequence != NULL ? sequence->first_at : 0;
    uint8_t room[DBR_RECENT_ROOM];
    const struct item item = {.time_ms = post->time_ms,
                              .session = post->session,
                              .number = post->number,
                              .times = {post->first_at, first_at},
                              .is_fresh = is_fresh,
                              .ns = post->ns,
                              .topic = post->topic,
                              .frame = dbr_recent_frame(room, post)};
    struct dbr_pubsub_frame frame;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    if (follows_cut && dbr_pubsub_frame_decode(&frame, &arena, item.frame) == 0) {
        frame.message.number--;
        frame.message.place--;
        add_tail(missed, frame.message,
                 (struct dbr_tail_times){post->previous_at, first_at});
    }
    dbr_arena_finish(&arena);
    add(missed, &item);
}

/* To another hub, a hub speaks only for itself and for lost members. */
static bool speaks_for(const struct dbr_search *search,
                       const struct dbr_sequence *sequence)
{
    if (search->ours == NULL) {
        return true;
    }
    return sequence->boot != 0
               ? !dbr_incarnation_is_connected(search->ours, sequence->boot)
               : sequence->here != 0 && sequence->here < search->unsent;
}

/* Returns the number of entries that it has looked at. */
static size_t collect(struct dbr_missed *missed, const struct dbr_pubsub *pubsub,
                      const struct dbr_search *search, uint64_t fresh)
{
    const struct dbr_recent *recent = &pubsub->recent;
    const struct dbr_sequence *sequence = NULL;
    struct dbr_recent earlier = *recent;
    earlier.next = fresh > recent->first ? fresh : recent->first;
    uint64_t begin = dbr_search_begin(&earlier, search);
    size_t n = (size_t)(recent->next - begin);
    for (uint64_t i = begin; i < recent->next; i++) {
        const struct dbr_recent_message *post = dbr_recent_at(recent, i);
        if (dbr_search_fits(search, post)) {
            add_post(missed, pubsub, post,
                     post->previous < begin && post->previous_at > search->since,
                     i >= fresh);
        }
    }
    while ((sequence = dbr_sequences_since(&pubsub->seen, sequence, search->since)) !=
           NULL) {
        n++;
        if (dbr_patterns_match(search->wants, dbr_sequence_ns(sequence),
                               dbr_sequence_topic(sequence), NULL) != NULL &&
            speaks_for(search, sequence)) {
            dbr_time at = sequence->at >= search->since ? sequence->at : 0;
            add_tail(missed, dbr_tail_describe(sequence),
                     (struct dbr_tail_times){at, sequence->first_at});
        }
    }
    return n;
}

/* ---- Between members --------------------------------------------------------------- */

static void send(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link, uint64_t id,
                 const struct item *item, dbr_time now)
{
    const struct dbr_pubsub_frame frame = {.type = DBR_PUBSUB_REPLAYED,
                                           .id = id,
                                           .is_tail = item->is_tail,
                                           .age_ms = dbr_tail_age(item->times.at, now),
                                           .first_age_ms =
                                               dbr_tail_age(item->times.first_at, now),
                                           .inner = item->frame};
    if (item->is_needless ||
        (item->is_tail &&
         (id != 0 ? link->revision < DBR_TAILS_REVISION : !link->takes_tails))) {
        return;
    }
    if (id == 0 && !item->is_tail && link->revision < DBR_AGES_REVISION) {
        dbr_pubsub_stream_reply_bytes(pubsub, link, item->frame, now);
    } else {
        dbr_pubsub_stream_reply(pubsub, link, &frame, now);
    }
}

void dbr_missed_answer(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                       const struct dbr_pubsub_frame *question, dbr_time now)
{
    struct dbr_pubsub_frame end = {
        .type = DBR_PUBSUB_REPLAYED, .id = question->id, .is_end = true};
    struct dbr_search search = dbr_search_make(question, &link->wants, now);
    struct dbr_missed missed = {0};
    search.ours = pubsub;
    search.last = dbr_replay_limit(pubsub, search.last);
    search.unsent = link->position + 1;
    if (link->replies_size <= DBR_PUBSUB_ANSWERS_MAX) {
        (void)collect(&missed, pubsub, &search, pubsub->recent.next);
    }
    for (size_t i = 0; i < count(&missed) && link->replies_size <= DBR_PUBSUB_ANSWERS_MAX;
         i++) {
        send(pubsub, link, question->id, item_at(&missed, i), now);
    }
    /* The ring may hold back messages from before a subscription arrived. */
    end.is_partial = search.unsent < link->wants_from || missed.items.failed ||
                     link->replies_size > DBR_PUBSUB_ANSWERS_MAX;
    link->lacks_answer |= end.is_partial;
    dbr_missed_finish(&missed);
    dbr_pubsub_stream_reply(pubsub, link, &end, now);
}

int dbr_missed_take(const struct dbr_pubsub *pubsub, struct dbr_missed *answers,
                    size_t n_peers, const struct dbr_pubsub_frame *frame, dbr_time now)
{
    const struct dbr_tail_times times = dbr_tail_times_of(frame, now);
    struct dbr_pubsub_frame inner;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    int err = dbr_pubsub_frame_decode(&inner, &arena, frame->inner);
    err = err == 0 && inner.type != DBR_PUBSUB_MESSAGE ? DEBROS_EPROTO : err;
    if (err == 0 && !frame->is_tail && answers->size < DBR_REPLAY_SIZE * n_peers) {
        const struct item item = describe(&inner.message, frame->inner, times, false);
        add(answers, &item);
    } else if (err == 0 && answers->n_tails < TAILS_FACTOR * pubsub->seen.max) {
        add_tail(answers, inner.message, times);
    }
    dbr_arena_finish(&arena);
    return err;
}

/* ---- For a client or leaf ---------------------------------------------------------- */

/* The order of the authors. A message stands before its announcement. */
static int compare(const void *a, const void *b)
{
    const struct item *x = *(const struct item *const *)a;
    const struct item *y = *(const struct item *const *)b;
    if (x->time_ms != y->time_ms) {
        return x->time_ms < y->time_ms ? -1 : 1;
    }
    if (x->session != y->session) {
        return x->session < y->session ? -1 : 1;
    }
    if (x->number != y->number) {
        return x->number < y->number ? -1 : 1;
    }
    return x->is_tail - y->is_tail;
}

static bool is_same(const struct item *x, const struct item *y)
{
    return x->session == y->session && x->number == y->number &&
           dbr_bytes_equal(x->topic, y->topic) && dbr_bytes_equal(x->ns, y->ns);
}

/* Each hop makes a time later, so the earlier one is the better one. */
static dbr_time better(dbr_time a, dbr_time b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

/* An announcement may have only the time of an earlier message. */
static void merge(struct item *to, struct item *from)
{
    if (!from->is_tail) {
        to->times.at = better(to->times.at, from->times.at);
    } else if (to->is_tail && to->times.at < from->times.at) {
        to->times.at = from->times.at;
    }
    to->times.first_at = better(to->times.first_at, from->times.first_at);
    to->is_fresh |= from->is_fresh;
    from->is_needless = true;
}

/* Adds the item to `size`. False: that is above `max` now. */
static bool fits(size_t *size, const struct item *item, size_t cost, size_t max)
{
    *size += item->frame.len + cost;
    return *size <= max;
}

/* Turns a message into its announcement. The payload is the end of its frame. */
static void strip(struct item *item)
{
    struct dbr_pubsub_frame frame;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    if (dbr_pubsub_frame_decode(&frame, &arena, item->frame) == 0) {
        item->frame.len -= frame.message.payload.len;
    }
    item->is_tail = true;
    dbr_arena_finish(&arena);
}

/* Keeps the newest messages. Of the others, the last one of each topic is announced. */
static void sift(struct dbr_missed *missed, const struct dbr_pubsub *pubsub)
{
    struct dbr_sequences cut;
    size_t n = 0;
    size_t size = 0;
    size_t fresh_size = 0;
    size_t tails_size = 0;
    dbr_sequences_init(&cut, pubsub->seen.max);
    if (count(missed) > 0) {
        qsort(missed->items.data, count(missed), sizeof(struct item *), compare);
    }
    for (size_t i = count(missed); i-- > 0;) {
        struct item *item = item_at(missed, i);
        struct item *before = i > 0 ? item_at(missed, i - 1) : NULL;
        if (before != NULL && is_same(before, item)) {
            merge(before, item);
            continue;
        }
        bool is_kept =
            item->is_tail ||
            (item->is_fresh && fits(&fresh_size, item, ITEM_COST, FRESH_SIZE)) ||
            (++n <= pubsub->config.limits.replayed &&
             fits(&size, item, 0, DBR_REPLAY_SIZE));
        if (!is_kept) {
            struct dbr_sequence *topic =
                dbr_sequences_take(&cut, item->session, item->ns, item->topic);
            item->is_needless = topic != NULL && topic->place++ > 0;
            strip(item);
        }
        if (item->is_tail && !item->is_needless) {
            item->is_needless = !fits(&tails_size, item, ITEM_COST, TAILS_SIZE);
        }
    }
    dbr_sequences_finish(&cut);
}

/* The topics that the peer may have got from this node since then. Adds to `work`. */
static size_t count_topics(const struct dbr_sequences *seen,
                           const struct dbr_search *search, size_t *work)
{
    const struct dbr_sequence *sequence = NULL;
    size_t n = 0;
    while ((sequence = dbr_sequences_since(seen, sequence, 0)) != NULL &&
           sequence->used_at >= search->since) {
        (*work)++;
        n += dbr_patterns_match(search->wants, dbr_sequence_ns(sequence),
                                dbr_sequence_topic(sequence), NULL) != NULL;
    }
    return sequence == NULL && dbr_sequences_is_full(seen) ? seen->max : n;
}

/* A peer that has forgotten a topic takes a dated announcement for a loss, and a repeated
 * message for a new one. Each topic can cost it two sequences, with that of the author.
 * `n_newer` topics are not among the items. */
static void undate_oldest(struct dbr_missed *missed, size_t n_newer, size_t sequences)
{
    size_t n = n_newer;
    for (size_t i = count(missed); i-- > 0;) {
        struct item *item = item_at(missed, i);
        if (item->is_needless || ++n <= sequences / 2) {
            continue;
        }
        if (!item->is_tail && n_newer > 0) {
            strip(item);
        }
        if (item->is_tail) {
            item->times = (struct dbr_tail_times){0};
        }
    }
}

/* The answers are for all clients of this node. An older member tells no times. */
static bool is_wished(const struct item *item, const struct dbr_missed_wish *wish)
{
    dbr_time at = item->times.at;
    if (at == 0) {
        return item->is_tail || wish->until == DBR_TIME_NEVER;
    }
    return at >= wish->since && (item->is_tail || at <= wish->until);
}

/* A subscriber gets no message from long before its subscription. */
static void adapt(struct item *item, const struct dbr_pubsub_stream *link)
{
    item->is_needless |= !item->is_tail && item->times.at != 0 &&
                         !dbr_patterns_want(&link->wants, item->ns, item->topic,
                                            item->times.at + DBR_PUBSUB_MARGIN_MS);
    item->times = dbr_tail_times_for(link, item->ns, item->topic, item->times);
}

size_t dbr_missed_tell(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                       const struct dbr_missed *answers,
                       const struct dbr_missed_wish *wish, dbr_time now)
{
    const struct dbr_search search = {.wants = &link->wants,
                                      .since = wish->since,
                                      .last = pubsub->config.limits.replayed};
    struct dbr_missed missed = {0};
    bool is_first = wish->until == DBR_TIME_NEVER;
    size_t n = is_first ? collect(&missed, pubsub, &search, wish->fresh) : 0;
    size_t n_newer = is_first ? 0 : count_topics(&pubsub->seen, &search, &n);
    for (size_t i = 0; i < count(answers); i++) {
        const struct item *item = item_at(answers, i);
        if (is_wished(item, wish) &&
            dbr_patterns_match(&link->wants, item->ns, item->topic, NULL) != NULL) {
            add(&missed, item);
        }
    }
    if (missed.items.failed || answers->items.failed) {
        dbr_pubsub_stream_end(pubsub, link, now); /* the peer asks again */
    }
    sift(&missed, pubsub);
    undate_oldest(&missed, n_newer, pubsub->seen.max);
    for (size_t i = 0; i < count(&missed); i++) {
        if (wish->id == 0) {
            adapt(item_at(&missed, i), link);
        }
        send(pubsub, link, wish->id, item_at(&missed, i), now);
    }
    dbr_missed_finish(&missed);
    return n + count(answers);
}
