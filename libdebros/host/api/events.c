/* The calls that take events from a feed, and that close it. */
#include "base/check.h"
#include "driver/mailbox.h"
#include "os/clock.h"
#include "os/mutex.h"
#include "os/thread.h"
#include "runtime/handle.h"

/* A thread that waits for an event. */
struct taker {
    struct dbr_completion *c;
    uint64_t until_us;
    bool has_time;
};

static void sleep_for_event(void *data)
{
    struct taker *t = data;
    if (t->until_us == UINT64_MAX) {
        dbr_cond_wait(&t->c->feeds.arrived, &t->c->lock);
    } else {
        t->has_time = dbr_cond_wait_until(&t->c->feeds.arrived, &t->c->lock, t->until_us);
    }
}

static void on_taker_canceled(void *data)
{
    const struct taker *t = data;
    t->c->feeds.takers--;
    dbr_mutex_unlock(&t->c->lock);
}

/* False: the time is over. */
static bool await_event(struct dbr_completion *c, uint64_t until_us)
{
    struct taker t = {c, until_us, true};
    c->feeds.takers++;
    dbr_thread_run_cancelably(&t, sleep_for_event, on_taker_canceled);
    c->feeds.takers--;
    return t.has_time;
}

int debros_next(debros_node *node, debros_feed id, const debros_event **event,
                int timeout_ms)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    uint64_t until_us =
        timeout_ms > 0 ? dbr_clock_after_ms((uint32_t)timeout_ms) : UINT64_MAX;
    struct dbr_feed *feed;
    bool has_time = timeout_ms != 0;
    int err = c->feeds.in_child ? DEBROS_ESTATE : 0;
    *event = NULL;
    dbr_mutex_lock(&c->lock);
    dbr_assert(!has_time || !dbr_completion_is_here(c)); /* the event would never
                                                            arrive */
    while (err == 0 && *event == NULL) {
        feed = dbr_handle_find_feed(node, id);
        if (feed == NULL || feed->callback != NULL) {
            err = feed == NULL ? DEBROS_ENOTFOUND : DEBROS_EINVAL;
        } else if ((*event = dbr_feed_next(&c->feeds, feed)) == NULL && !has_time) {
            err = DEBROS_ETIMEDOUT;
        } else if (*event == NULL) {
            has_time = await_event(c, until_us);
        }
    }
    dbr_mutex_unlock(&c->lock);
    return err;
}

int debros_next_ready(debros_node *node, debros_feed id, debros_ready_cb ready,
                      void *data)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    int err = 0;
    if (c->feeds.in_child) {
        return DEBROS_ESTATE;
    }
    dbr_mutex_lock(&c->lock);
    struct dbr_feed *feed = dbr_handle_find_feed(node, id);
    if (feed == NULL || feed->callback != NULL) {
        err = feed == NULL ? DEBROS_ENOTFOUND : DEBROS_EINVAL;
    } else if (ready != NULL && dbr_feed_has_event(feed)) {
        err = DEBROS_EEXISTS;
    } else if (ready != NULL && feed->ready != NULL) {
        err = DEBROS_EBUSY;
    } else {
        feed->ready = ready;
        feed->ready_data = data;
    }
    dbr_mutex_unlock(&c->lock);
    return err;
}

void debros_feed_close(debros_node *node, debros_feed id)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    dbr_mutex_lock(&c->lock);
    struct dbr_feed *feed = dbr_handle_find_feed(node, id);
    if (feed != NULL && feed->has_ended) {
        dbr_feed_close(&c->feeds, feed); /* the core has forgotten it */
    } else if (feed != NULL && !c->feeds.in_child) {
        dbr_feed_close(&c->feeds, feed);
        feed->refs++; /* for the message */
        if (dbr_completion_is_here(c)) {
            dbr_mailbox_put(c->feeds.mailbox, &feed->close.link);
        } else {
            dbr_mailbox_post(c->feeds.mailbox, &feed->close.link);
        }
        if (!dbr_list_is_empty(&c->feeds.ready)) {
            dbr_completion_wake(c);
        }
    }
    dbr_mutex_unlock(&c->lock);
}

void debros_close(debros_node *node, debros_feed id)
{
    debros_feed_close(node, id);
}
