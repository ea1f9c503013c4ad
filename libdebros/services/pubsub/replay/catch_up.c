/* A client or leaf that connects again catches up. Its member asks the other members once
 * for all that wait: a round. Then it serves them one after the other.
 *
 * A round is partial if a member is absent, silent or behind. The client gets what is
 * there, and new messages. Its catch-up stays open, and joins another round when there is
 * news of a member. */
#include "base/alloc.h"
#include "pubsub/internal.h"
#include "pubsub/replay/missed.h"

#define QUESTIONS_MAX 4096u  /* of one leaf; a client asks none */
#define DOUBLINGS_MAX 3u     /* of the patience, while answers come too late */
#define WORK_MAX      65536u /* entries that are looked at before a pause */
#define PAUSE_MS      1u
#define FULL_MS       100u  /* until the next look at a full stream */
#define REPEAT_MS     4000u /* between the second and the third round of a catch-up */
/* No client is served while those of the last READ_MS have so many bytes to read. */
#define UNREAD_MAX (64u << 20)
#define READ_MS    5000u
/* A round ends early, while its clients can still get all that came meanwhile. */
#define HELD_MAX (8u << 20)
#define HELD_MS  10u

struct catch_up {
    struct dbr_list node;
    struct dbr_pubsub_stream *link;
    struct dbr_missed_wish wish;
    uint64_t news; /* at the start of its last round */
    bool is_in_round;
    bool is_urgent;    /* new messages wait for it, here or at the leaf */
    uint32_t pause_ms; /* after its next round; it grows, so there are few */
    dbr_time next_at;
};

struct dbr_round {
    uint64_t id;
    uint64_t offset; /* of the ring, at its start */
    size_t n_asked;
    size_t n_pending;
    bool is_partial;
    dbr_time asked_at;
    dbr_time heard_at;
    struct dbr_missed answers;
};

static void drop(struct catch_up *catch_up)
{
    catch_up->link->n_catch_ups--;
    dbr_list_remove(&catch_up->node);
    dbr_free(catch_up);
}

static void end_round(struct dbr_pubsub *pubsub)
{
    if (pubsub->round != NULL) {
        dbr_missed_finish(&pubsub->round->answers);
        dbr_free(pubsub->round);
        pubsub->round = NULL;
    }
}

void dbr_catch_ups_drop(struct dbr_pubsub *pubsub, const struct dbr_pubsub_stream *link)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &pubsub->catch_ups)
    {
        struct catch_up *catch_up = DBR_LIST_ENTRY(item, struct catch_up, node);
        if (link == NULL || catch_up->link == link) {
            drop(catch_up);
        }
    }
    if (dbr_list_is_empty(&pubsub->catch_ups)) {
        end_round(pubsub);
    }
}

static void wake(struct dbr_pubsub *pubsub, dbr_time at)
{
    pubsub->catch_up_at = dbr_time_min(pubsub->catch_up_at, at);
}

/* ---- Serving ----------------------------------------------------------------------- */

static void complete(struct dbr_pubsub *pubsub, struct catch_up *catch_up, dbr_time now)
{
    catch_up->link->is_owed = false;
    dbr_missing_tell(pubsub, catch_up->link, now);
    drop(catch_up);
}

/* It must not overtake the messages that the ring still has for the stream. */
static bool must_wait(const struct catch_up *catch_up)
{
    const struct dbr_pubsub_stream *link = catch_up->link;
    return link->is_catching_up ? catch_up->wish.id != 0 : link->is_blocked;
}

static size_t serve(struct dbr_pubsub *pubsub, struct catch_up *catch_up, dbr_time now)
{
    const struct dbr_round *round = pubsub->round;
    struct dbr_pubsub_stream *link = catch_up->link;
    struct dbr_missed_wish wish = catch_up->wish;
    catch_up->is_in_round = false;
    if (must_wait(catch_up)) {
        catch_up->news = pubsub->news - 1;
        return 0;
    }
    /* The times in an answer are late by its way. */
    wish.until = dbr_time_add(wish.until, round->heard_at - round->asked_at);
    size_t work = dbr_missed_tell(pubsub, link, &round->answers, &wish, now);
    link->served_at = now;
    if (wish.id != 0) {
        const struct dbr_pubsub_frame end = {.type = DBR_PUBSUB_REPLAYED,
                                             .id = wish.id,
                                             .is_end = true,
                                             .is_partial = round->is_partial};
        dbr_pubsub_stream_reply(pubsub, link, &end, now);
        link->lacks_answer |= round->is_partial;
        if (catch_up->news != pubsub->news) {
            dbr_missing_invite(pubsub, link, now);
        }
        drop(catch_up);
        return work;
    }
    if (link->is_catching_up) {
        link->is_catching_up = catch_up->is_urgent = false;
        link->position = pubsub->recent.next - 1;
        catch_up->wish.until = now + DBR_PUBSUB_UNDER_WAY_MS;
    }
    catch_up->next_at = now + catch_up->pause_ms;
    catch_up->pause_ms = 3 * catch_up->pause_ms + REPEAT_MS;
    if (!round->is_partial) {
        complete(pubsub, catch_up, now);
    }
    return work;
}

static size_t count_unread(const struct dbr_pubsub *pubsub, dbr_time now)
{
    size_t size = 0;
    for (const struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        size += link->served_at + READ_MS > now ? link->replies_size : 0;
    }
    return size;
}

/* Whether new messages wait for this round or the next. */
static bool holds_messages(const struct dbr_pubsub *pubsub)
{
    const struct dbr_list *item = pubsub->catch_ups.next;
    while (item != &pubsub->catch_ups &&
           !DBR_LIST_ENTRY(item, struct catch_up, node)->is_urgent) {
        item = item->next;
    }
    return item != &pubsub->catch_ups;
}

/* The next look at a round that lacks answers. `now` or earlier: it waits no longer. */
static dbr_time waits_until(const struct dbr_pubsub *pubsub, dbr_time now)
{
    const struct dbr_round *round = pubsub->round;
    uint32_t patience_ms = dbr_replay_patience_ms(pubsub);
    if (!holds_messages(pubsub)) {
        return round->heard_at + (patience_ms << pubsub->doublings);
    }
    return pubsub->recent.offset - round->offset > HELD_MAX
               ? now
               : dbr_time_min(round->heard_at + patience_ms, now + HELD_MS);
}

/* False: the round goes on later. */
static bool serve_round(struct dbr_pubsub *pubsub, dbr_time now)
{
    struct dbr_round *round = pubsub->round;
    struct dbr_list *item;
    struct dbr_list *tmp;
    size_t work = 0;
    dbr_time until = waits_until(pubsub, now);
    if (round->n_pending > 0 && until > now) {
        wake(pubsub, until);
        return false;
    }
    round->is_partial |= round->n_pending > 0;
    round->n_pending = 0;
    size_t unread = count_unread(pubsub, now);
    DBR_LIST_FOREACH(item, tmp, &pubsub->catch_ups)
    {
        struct catch_up *catch_up = DBR_LIST_ENTRY(item, struct catch_up, node);
        const struct dbr_pubsub_stream *link = catch_up->link;
        if (!catch_up->is_in_round) {
            continue;
        }
        if (work >= WORK_MAX || unread >= UNREAD_MAX) {
            wake(pubsub, now + (work > 0 ? PAUSE_MS : FULL_MS));
            return false;
        }
        work += serve(pubsub, catch_up, now);
        unread += link->replies_size;
    }
    end_round(pubsub);
    return true;
}

/* ---- Asking ------------------------------------------------------------------------ */

/* Without ages in the answers, only catch-ups with about the same start share a round. */
static bool all_tell_ages(const struct dbr_pubsub *pubsub)
{
    const struct dbr_pubsub_stream *link = pubsub->links;
    while (link != NULL &&
           (!dbr_replay_is_asked(link) || link->revision >= DBR_AGES_REVISION)) {
        link = link->hh.next;
    }
    return link == NULL;
}

/* Chooses the catch-ups of the next round. Returns their earliest start, or NEVER. */
static dbr_time gather(struct dbr_pubsub *pubsub, dbr_time now)
{
    bool takes_all = all_tell_ages(pubsub);
    dbr_time since = DBR_TIME_NEVER;
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &pubsub->catch_ups)
    {
        struct catch_up *catch_up = DBR_LIST_ENTRY(item, struct catch_up, node);
        const struct dbr_missed_wish *wish = &catch_up->wish;
        dbr_time end = dbr_time_add(wish->until, DBR_CATCH_UP_OPEN_MS);
        if (end <= now) {
            complete(pubsub, catch_up, now);
        } else if (catch_up->news == pubsub->news) {
            wake(pubsub, end);
        } else if (catch_up->next_at > now) {
            wake(pubsub, dbr_time_min(catch_up->next_at, end));
        } else if (must_wait(catch_up)) {
            wake(pubsub, now + FULL_MS);
        } else if (takes_all || since == DBR_TIME_NEVER ||
                   since / DBR_PUBSUB_MARGIN_MS == wish->since / DBR_PUBSUB_MARGIN_MS) {
            catch_up->is_in_round = true;
            catch_up->news = pubsub->news;
            since = dbr_time_min(since, wish->since);
        }
    }
    return since;
}

/* False: no round has begun. */
static bool begin_round(struct dbr_pubsub *pubsub, dbr_time now)
{
    struct dbr_round *round = dbr_calloc(1, sizeof(*round));
    if (round == NULL) {
        wake(pubsub, now + FULL_MS);
        return false;
    }
    dbr_time since = gather(pubsub, now);
    if (since == DBR_TIME_NEVER) {
        dbr_free(round);
        return false;
    }
    const struct dbr_pubsub_frame question = {
        .type = DBR_PUBSUB_REPLAY,
        .id = ++pubsub->last_replay,
        .is_urgent = holds_messages(pubsub),
        .since_ms = (uint32_t)dbr_time_min(now - since, UINT32_MAX)};
    round->id = question.id;
    round->offset = pubsub->recent.offset;
    round->asked_at = round->heard_at = now;
    round->n_asked = round->n_pending = dbr_replay_ask(pubsub, &question, now);
    round->is_partial = round->n_asked < (pubsub->is_leaf ? 1 : pubsub->expected);
    pubsub->round = round;
    return true;
}

void dbr_catch_ups_run(struct dbr_pubsub *pubsub, dbr_time now)
{
    pubsub->catch_up_at = DBR_TIME_NEVER;
    if ((pubsub->round == NULL || serve_round(pubsub, now)) && begin_round(pubsub, now) &&
        serve_round(pubsub, now) && !dbr_list_is_empty(&pubsub->catch_ups)) {
        wake(pubsub, now + PAUSE_MS);
    }
}

void dbr_catch_up_add(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      uint64_t id, dbr_time since, bool is_urgent, dbr_time now)
{
    uint32_t max = link->is_leaf ? QUESTIONS_MAX : 2;
    struct catch_up *catch_up =
        link->n_catch_ups < max ? dbr_malloc(sizeof(*catch_up)) : NULL;
    if (catch_up == NULL) {
        dbr_pubsub_stream_end(pubsub, link, now);
        return;
    }
    *catch_up =
        (struct catch_up){.link = link,
                          .wish = {id, since, pubsub->recent.next, DBR_TIME_NEVER},
                          .news = pubsub->news - 1,
                          .is_urgent = is_urgent};
    dbr_list_init(&catch_up->node);
    dbr_list_push_back(&pubsub->catch_ups, &catch_up->node);
    link->n_catch_ups++;
    link->is_owed |= id == 0;
    if (pubsub->round == NULL) {
        dbr_catch_ups_run(pubsub, now);
    } else {
        wake(pubsub, now + PAUSE_MS); /* the patience may be shorter now */
    }
}

int dbr_catch_ups_recv(struct dbr_pubsub *pubsub, const struct dbr_pubsub_frame *frame,
                       dbr_time now)
{
    struct dbr_round *round = pubsub->round;
    if (round == NULL || round->id != frame->id || round->n_pending == 0) {
        if (frame->is_end) {
            pubsub->doublings +=
                frame->id != DBR_PUBSUB_INVITATION && pubsub->doublings < DOUBLINGS_MAX;
            dbr_missing_news(pubsub, now);
        }
        return 0;
    }
    round->heard_at = now;
    if (!frame->is_end) {
        return dbr_missed_take(pubsub, &round->answers, round->n_asked, frame, now);
    }
    round->is_partial |= frame->is_partial;
    if (--round->n_pending == 0) {
        pubsub->doublings = 0;
        dbr_catch_ups_run(pubsub, now);
    }
    return 0;
}
