/* The calls that take events from a feed, and that close it. */
#include <errno.h>

#include "base/check.h"
#include "driver/mailbox.h"
#include "runtime/cond.h"
#include "runtime/handle.h"

/* False: the time is over. */
static bool wait(struct dbr_completion *c, const struct timespec *until)
{
    c->feeds.takers++;
    int err = until == NULL ? pthread_cond_wait(&c->feeds.arrived, &c->lock)
                            : pthread_cond_timedwait(&c->feeds.arrived, &c->lock, until);
    c->feeds.takers--;
    return err != ETIMEDOUT;
}

int debros_next(debros_node *node, debros_feed id, const debros_event **event,
                int timeout_ms)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    struct timespec until = dbr_cond_time_after(timeout_ms > 0 ? timeout_ms : 0);
    struct dbr_feed *feed;
    bool has_time = timeout_ms != 0;
    int err = c->feeds.in_child ? DEBROS_ESTATE : 0;
    *event = NULL;
    pthread_mutex_lock(&c->lock);
    dbr_assert(!has_time || !dbr_completion_is_here(c)); /* the event would never
                                                            arrive */
    while (err == 0 && *event == NULL) {
        feed = dbr_handle_find_feed(node, id);
        if (feed == NULL || feed->callback != NULL) {
            err = feed == NULL ? DEBROS_ENOTFOUND : DEBROS_EINVAL;
        } else if ((*event = dbr_feed_next(&c->feeds, feed)) == NULL && !has_time) {
            err = DEBROS_ETIMEDOUT;
        } else if (*event == NULL) {
            has_time = wait(c, timeout_ms < 0 ? NULL : &until);
        }
    }
    pthread_mutex_unlock(&c->lock);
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
    pthread_mutex_lock(&c->lock);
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
    pthread_mutex_unlock(&c->lock);
    return err;
}

void debros_feed_close(debros_node *node, debros_feed id)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    pthread_mutex_lock(&c->lock);
    struct dbr_feed *feed = dbr_handle_find_feed(node, id);
    if (feed != NULL && !feed->has_ended && !c->feeds.in_child) {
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
    pthread_mutex_unlock(&c->lock);
}

void debros_close(debros_node *node, debros_feed id)
{
    debros_feed_close(node, id);
}
