#include "runtime/calls/feed.h"

#include <stdio.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/series.h"
#include "driver/mailbox.h"
#include "os/mutex.h"
#include "pubsub/need.h"

#define EVENTS_DEFAULT 16384u
#define SIZE_DEFAULT   (8u << 20)

void dbr_feeds_init(struct dbr_feeds *feeds)
{
    *feeds = (struct dbr_feeds){0};
    dbr_list_init(&feeds->ready);
    dbr_list_init(&feeds->past);
    dbr_cond_init(&feeds->arrived);
}

/* The application may still read an earlier message of this event. */
static void discard(struct dbr_feed *feed, struct dbr_event *event)
{
    if (event != NULL && event == feed->shown) {
        dbr_assert(feed->taken == NULL);
        feed->taken = event;
        feed->shown = NULL;
    } else {
        dbr_event_destroy(event);
    }
}

static void clear(struct dbr_feed *feed)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(&feed->events)) != NULL) {
        discard(feed, DBR_LIST_ENTRY(item, struct dbr_event, link));
    }
    feed->n_events = feed->size = 0;
    feed->dropped = 0;
}

void dbr_feed_unref(struct dbr_feed *feed)
{
    if (--feed->refs == 0) {
        clear(feed);
        dbr_event_destroy(feed->taken);
        dbr_free(feed);
    }
}

/* Removes a feed that has delivered all its events. */
static void forget(struct dbr_feeds *feeds, struct dbr_feed *feed)
{
    HASH_DELETE(hh, feeds->all, feed);
    dbr_list_remove(&feed->link);
    dbr_feed_unref(feed);
}

static void drop_past(struct dbr_feeds *feeds)
{
    struct dbr_list *item = dbr_list_pop_front(&feeds->past);
    feeds->n_past--;
    dbr_feed_unref(DBR_LIST_ENTRY(item, struct dbr_feed, link));
}

void dbr_feeds_finish(struct dbr_feeds *feeds)
{
    struct dbr_feed *feed;
    struct dbr_feed *tmp;
    HASH_ITER(hh, feeds->all, feed, tmp)
    {
        forget(feeds, feed);
    }
    while (feeds->n_past > 0) {
        drop_past(feeds);
    }
    dbr_cond_finish(&feeds->arrived);
}

struct dbr_feed *dbr_feed_create(struct dbr_feeds *feeds, const debros_pubsub *req)
{
    struct dbr_feed *feed = dbr_calloc(1, sizeof(*feed));
    if (feed == NULL) {
        return NULL;
    }
    feed->id = ++feeds->last_id;
    feed->callback = req->event;
    feed->data = req->event_data;
    feed->overflow = req->overflow;
    feed->max_events = req->queue_events != 0 ? req->queue_events : EVENTS_DEFAULT;
    feed->max_size = req->queue_bytes != 0 ? req->queue_bytes : SIZE_DEFAULT;
    feed->refs = 1;
    feed->close = (struct dbr_mail){.type = DBR_MAIL_CLOSE, .feed = feed};
    feed->drained = (struct dbr_mail){.type = DBR_MAIL_DRAINED, .feed = feed};
    dbr_list_init(&feed->link);
    dbr_list_init(&feed->events);
    HASH_ADD(hh, feeds->all, id, sizeof(feed->id), feed);
    if (!dbr_hash_added(feed)) {
        dbr_free(feed);
        return NULL;
    }
    return feed;
}

struct dbr_feed *dbr_feeds_find(const struct dbr_feeds *feeds, debros_feed id)
{
    struct dbr_feed *feed;
    HASH_FIND(hh, feeds->all, &id, sizeof(id), feed);
    return feed;
}

/* ---- Callbacks --------------------------------------------------------------------- */

static _Thread_local const struct dbr_callback *callbacks; /* the innermost one */

void dbr_callback_enter(struct dbr_callback *callback, const struct dbr_feeds *of)
{
    *callback = (struct dbr_callback){of, callbacks};
    callbacks = callback;
}

void dbr_callback_leave(const struct dbr_callback *callback)
{
    callbacks = callback->outer;
}

bool dbr_callback_is_in(const struct dbr_feeds *of)
{
    const struct dbr_callback *callback = callbacks;
    while (callback != NULL && callback->of != of) {
        callback = callback->outer;
    }
    return callback != NULL;
}

/* ---- Events in --------------------------------------------------------------------- */

bool dbr_feed_has_event(const struct dbr_feed *feed)
{
    return feed->n_events > 0 || feed->dropped > 0 || feed->has_ended;
}

/* Tells the consumer of this feed that there is an event. */
static void arrive(struct dbr_feeds *feeds, struct dbr_feed *feed)
{
    if (!feed->is_open || !dbr_feed_has_event(feed)) {
        return;
    }
    if (feed->callback == NULL && feeds->takers > 0) {
        dbr_cond_broadcast(&feeds->arrived);
    }
    if ((feed->callback != NULL || feed->ready != NULL) && !feed->is_busy &&
        dbr_list_is_empty(&feed->link)) {
        dbr_list_push_back(&feeds->ready, &feed->link);
    }
}

static void finish(struct dbr_feeds *feeds, struct dbr_feed *feed, int status, int reason,
                   const char *detail)
{
    if (!feed->has_ended) {
        feed->has_ended = true;
        feed->status = status;
        feed->reason = reason;
        snprintf(feed->detail, sizeof(feed->detail), "%s", detail);
        debros_hide_secrets(feed->detail);
        arrive(feeds, feed);
    }
}

void dbr_feed_open(struct dbr_feeds *feeds, debros_feed id, bool is_wanted)
{
    struct dbr_feed *feed = dbr_feeds_find(feeds, id);
    if (feed == NULL) {
        return;
    }
    if (!is_wanted) {
        forget(feeds, feed);
        return;
    }
    feed->is_open = true;
    arrive(feeds, feed);
}

static struct dbr_event *oldest(const struct dbr_feed *feed)
{
    return DBR_LIST_ENTRY(feed->events.next, struct dbr_event, link);
}

/* NULL: the oldest event was a message of a series, whose other ones stay. */
static struct dbr_event *pop(struct dbr_feed *feed)
{
    struct dbr_event *event = oldest(feed);
    feed->n_events--;
    feed->size -= event->size;
    feed->drained_events++;
    feed->drained_size += event->size;
    if (event->series != NULL) {
        dbr_series_next(event);
        return NULL;
    }
    dbr_list_remove(&event->link);
    return event;
}

/* Tells the core that the queue has room, so that waiting publishers can continue. */
static void report(struct dbr_feeds *feeds, struct dbr_feed *feed)
{
    if (feed->overflow == DEBROS_BLOCK && !feed->is_telling && !feed->has_ended) {
        feed->is_telling = true;
        feed->is_awaited = false;
        feed->refs++; /* for the message */
        dbr_mailbox_post(feeds->mailbox, &feed->drained.link);
    }
}

/* Reports once for each half of the queue, and an empty queue for which a publisher
 * waits. See also `report_size`. */
static void tell_drained(struct dbr_feeds *feeds, struct dbr_feed *feed)
{
    bool is_empty =
        feed->n_events == 0 && (feed->taken == NULL || feed->callback != NULL);
    bool is_due =
        is_empty && feed->report_size != 0 && feed->drained_size >= feed->report_size;
    if (is_due || (feed->is_awaited && feed->n_events == 0) ||
        feed->drained_events >= (feed->max_events + 1) / 2 ||
        feed->drained_size >= feed->max_size / 2) {
        report(feeds, feed);
    }
}

static bool is_full(const struct dbr_feed *feed, const struct dbr_event *event)
{
    return feed->n_events > 0 && (feed->n_events >= feed->max_events ||
                                  feed->size + event->size > feed->max_size);
}

/* What the application misses without this event. A gap counts as its messages. */
static uint64_t count_missing(const struct dbr_event *event)
{
    bool is_gap = event->event.type == DEBROS_EVENT_GAP;
    return event->dropped + (is_gap ? event->event.count : 1);
}

static void drop(struct dbr_feeds *feeds, struct dbr_event *event)
{
    feeds->dropped_messages += event->event.type == DEBROS_EVENT_MESSAGE;
    dbr_event_destroy(event);
}

/* The next event reports how many were dropped before it, so that the application learns
 * it at the right place. */
static void drop_oldest(struct dbr_feeds *feeds, struct dbr_feed *feed)
{
    struct dbr_event *event = oldest(feed);
    uint64_t n = count_missing(event);
    feeds->dropped_messages += event->event.type == DEBROS_EVENT_MESSAGE;
    event->dropped = 0;
    discard(feed, pop(feed));
    oldest(feed)->dropped += n;
}

static void take_need(struct dbr_feeds *feeds, struct dbr_feed *feed,
                      const struct dbr_need *need)
{
    feed->max_events = need->max_events;
    feed->max_size = need->max_size;
    feed->is_awaited |= need->is_awaited;
    if (need->is_awaited && feed->drained_events > 0) {
        report(feeds, feed);
    }
}

bool dbr_feeds_push(struct dbr_feeds *feeds, struct dbr_event *event)
{
    struct dbr_feed *feed = dbr_feeds_find(feeds, event->event.feed);
    feeds->is_fed = true;
    if (feed == NULL || feed->has_ended) {
        dbr_event_destroy(event);
        return false;
    }
    if (event->event.type == DEBROS_EVENT_CLOSED) {
        finish(feeds, feed, event->event.status, event->event.reason,
               event->event.detail);
        dbr_event_destroy(event);
        return true;
    }
    if (event->event.type == DBR_EVENT_NEED) {
        take_need(feeds, feed, (const void *)event->data);
        dbr_event_destroy(event);
        return true;
    }
    if (is_full(feed, event) && feed->overflow == DEBROS_DROP_NEWEST) {
        feed->dropped += count_missing(event);
        drop(feeds, event);
        return true;
    }
    if (is_full(feed, event) && feed->overflow == DEBROS_CLOSE_WHEN_FULL) {
        drop(feeds, event);
        finish(feeds, feed, DEBROS_EBUSY, 0,
               "the queue was full: events arrive faster than the program reads them");
        return false;
    }
    event->dropped += feed->dropped;
    feed->dropped = 0;
    /* Granted events can exceed the limits. Others then drop only for their own room. */
    size_t max_events =
        feed->n_events > feed->max_events ? feed->n_events : feed->max_events;
    size_t max_size =
        feed->n_events > 1 && feed->size > feed->max_size ? feed->size : feed->max_size;
    bool is_granted = event->is_granted;
    feed->n_events += dbr_series_count(event);
    feed->size += dbr_series_size(event);
    dbr_list_push_back(&feed->events, &event->link);
    while (!is_granted && feed->n_events > 1 &&
           (feed->n_events > max_events || feed->size > max_size)) {
        drop_oldest(feeds, feed);
    }
    tell_drained(feeds, feed);
    arrive(feeds, feed);
    return true;
}

void dbr_feeds_end_all(struct dbr_feeds *feeds, int status, const char *detail)
{
    feeds->is_fed = true;
    for (struct dbr_feed *feed = feeds->all; feed != NULL; feed = feed->hh.next) {
        finish(feeds, feed, status, 0, detail);
    }
}

/* ---- Events out -------------------------------------------------------------------- */

static const debros_event *note(struct dbr_feed *feed, enum debros_event_type type,
                                uint64_t count)
{
    feed->note = (debros_event){
        .type = type, .feed = feed->id, .count = count, .detail = feed->detail};
    feed->note.status = type == DEBROS_EVENT_CLOSED ? feed->status : 0;
    feed->note.reason = type == DEBROS_EVENT_CLOSED ? feed->reason : 0;
    return &feed->note;
}

/* Returns the next event, which is valid until the next call; NULL: none. */
static const debros_event *take(struct dbr_feeds *feeds, struct dbr_feed *feed)
{
    uint64_t dropped;
    dbr_event_destroy(feed->taken);
    feed->taken = NULL;
    feed->shown = NULL;
    if (feed->n_events == 0) {
        tell_drained(feeds, feed);
        dropped = feed->dropped;
        feed->dropped = 0;
        return dropped > 0       ? note(feed, DEBROS_EVENT_DROPPED, dropped)
               : feed->has_ended ? note(feed, DEBROS_EVENT_CLOSED, 0)
                                 : NULL;
    }
    struct dbr_event *first = oldest(feed);
    dropped = first->dropped;
    first->dropped = 0;
    if (dropped > 0) {
        return note(feed, DEBROS_EVENT_DROPPED, dropped);
    }
    if (first->series != NULL) { /* the node thread may move it on meanwhile */
        feed->message = *first->event.message;
        feed->note = first->event;
        feed->note.message = &feed->message;
        feed->shown = first;
    }
    feed->taken = pop(feed);
    tell_drained(feeds, feed);
    return feed->taken != NULL ? &feed->taken->event : &feed->note;
}

/* `ready` may free the feed. */
static size_t say_ready(struct dbr_feeds *feeds, struct dbr_feed *feed,
                        struct dbr_mutex *lock)
{
    debros_ready_cb ready = feed->ready;
    if (ready != NULL && dbr_feed_has_event(feed)) {
        feed->ready = NULL;
        void *data = feed->ready_data;
        struct dbr_callback frame;
        dbr_mutex_unlock(lock);
        dbr_callback_enter(&frame, feeds);
        ready(data);
        dbr_callback_leave(&frame);
        dbr_mutex_lock(lock);
    }
    return 1;
}

size_t dbr_feeds_deliver(struct dbr_feeds *feeds, struct dbr_mutex *lock, size_t max)
{
    struct dbr_list *item = dbr_list_pop_front(&feeds->ready);
    struct dbr_feed *feed = DBR_LIST_ENTRY(item, struct dbr_feed, link);
    const debros_event *event = NULL;
    bool is_over = false;
    size_t n = 0;
    if (feed->callback == NULL) {
        return say_ready(feeds, feed, lock);
    }
    max = max < DBR_FEED_TURN ? max : DBR_FEED_TURN;
    feed->is_busy = true;
    while (n < max && !is_over && !feeds->in_child &&
           (event = take(feeds, feed)) != NULL) {
        is_over = event->type == DEBROS_EVENT_CLOSED;
        n++;
        struct dbr_callback frame;
        dbr_mutex_unlock(lock);
        dbr_callback_enter(&frame, feeds);
        feed->callback(feed->data, event);
        dbr_callback_leave(&frame);
        dbr_mutex_lock(lock);
    }
    feed->is_busy = false;
    if (is_over) {
        forget(feeds, feed);
    } else {
        arrive(feeds, feed);
    }
    return n;
}

/* Keeps the feed for some time, because its last event must stay valid. */
static void retire(struct dbr_feeds *feeds, struct dbr_feed *feed)
{
    HASH_DELETE(hh, feeds->all, feed);
    dbr_list_remove(&feed->link);
    dbr_list_push_back(&feeds->past, &feed->link);
    feed->ready = NULL;
    if (++feeds->n_past > DBR_FEEDS_PAST) {
        drop_past(feeds);
    }
}

const debros_event *dbr_feed_next(struct dbr_feeds *feeds, struct dbr_feed *feed)
{
    dbr_assert(feed->callback == NULL);
    const debros_event *event = take(feeds, feed);
    if (event != NULL && event->type == DEBROS_EVENT_CLOSED) {
        retire(feeds, feed);
    }
    return event;
}

void dbr_feed_close(struct dbr_feeds *feeds, struct dbr_feed *feed)
{
    clear(feed);
    finish(feeds, feed, 0, 0, "closed");
}
