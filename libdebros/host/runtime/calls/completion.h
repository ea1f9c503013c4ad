/* Delivers completed calls to the application: a ring with at most max_pending calls, a
 * file descriptor to poll, the callback thread, callbacks on the node thread, and
 * debros_wait(). Its lock also protects the node's state and the states of calls. */
#ifndef DBR_RUNTIME_CALLS_COMPLETION_H
#define DBR_RUNTIME_CALLS_COMPLETION_H

#include "os/mutex.h"
#include "os/thread.h"
#include "os/wake_pair.h"
#include "runtime/calls/borrow.h"
#include "runtime/calls/call.h"
#include "runtime/calls/feed.h"

#define DBR_COMPLETION_CONDS 32u /* one for each bit of a uint32_t */

/* The thread on which callbacks run. */
enum dbr_callbacks {
    DBR_CALLBACKS_RING,   /* the application's thread, in debros_dispatch() and
                             debros_wait() */
    DBR_CALLBACKS_THREAD, /* a separate thread */
    DBR_CALLBACKS_INLINE  /* the node thread */
};

struct dbr_completion {
    enum dbr_callbacks mode;
    struct dbr_mutex lock;
    /* A thread waits on the one of its call, so that an answer wakes few others. The
     * callback thread waits on the first. */
    struct dbr_cond changed[DBR_COMPLETION_CONDS];
    struct dbr_list ready;      /* completed; the oldest first */
    struct dbr_list delivering; /* calls whose callbacks are running */
    struct dbr_list kept;       /* delivered; their results are kept until they are
                                   released */
    struct dbr_feeds feeds;
    bool feeds_turn;            /* feeds are served next, before a call */
    size_t pending;             /* calls between submit and callback */
    struct dbr_pool shares;     /* those of handles, by the text of their key */
    size_t waiting;             /* threads in debros_wait() that run callbacks, */
    size_t apart;               /* and threads there that do not */
    bool only_dispatch;         /* RING: no thread in debros_wait() runs callbacks */
    struct dbr_cond all_back;    /* `n_away` has become 0 */
    bool signaled;              /* a byte is in `pair`, or was read from it */
    bool quitting;
    bool has_thread;
    bool is_blocked;  /* THREAD: the running callback has waited for a request */
    bool in_callback; /* THREAD and INLINE: `thread` is running callbacks */
    size_t n_away;    /* threads that wait for a call, or have a loan */
    uint32_t owed;    /* only for the node's own thread: conditions that it will wake */
    struct dbr_borrow borrow;
    struct dbr_thread thread;
    struct dbr_wake_pair pair; /* open only for RING: the application polls it */
};

/* Errors: ENOMEM. */
int dbr_completion_init(struct dbr_completion *c, enum dbr_callbacks mode);
/* Ends the callback thread after the callback that is running. */
void dbr_completion_stop(struct dbr_completion *c);
/* Call it when the thread has ended and the ring is empty. Frees the kept results. */
void dbr_completion_finish(struct dbr_completion *c);
/* Node thread: makes the calls of `list` ready, or runs their callbacks (INLINE). The
 * list is empty afterwards. */
void dbr_completion_publish(struct dbr_completion *c, struct dbr_list *list);
/* The node's own thread, after it has published. A client wakes the waiting threads only
 * here, so that their next calls find the loop on offer. */
void dbr_completion_wake_waiters(struct dbr_completion *c);
/* The caller holds the lock. Puts an accepted call into the mailbox. After that it may
 * release the lock for a moment, and the call may complete. */
void dbr_completion_send(struct dbr_completion *c, struct dbr_call *call);
/* The caller holds the lock. A feed has something for its callback. */
void dbr_completion_wake(struct dbr_completion *c);
/* Runs callbacks on the calling thread, for at most `max` calls (0: for all that are
 * ready). */
int dbr_completion_dispatch(struct dbr_completion *c, size_t max);
/* debros_wait(). */
int dbr_completion_wait(struct dbr_completion *c, debros_req *req);
/* Waits like debros_wait() for a request without a callback, but at most `ms`. True:
 * debros_wait() returns its status at once. */
bool dbr_completion_await(struct dbr_completion *c, const debros_req *req, uint32_t ms);
/* debros_will_wait(). */
void dbr_completion_mark_awaited(debros_req *req);
/* Marks a request that a thread of the library makes, without a callback. It never enters
 * the ring, and a thread that waits for it runs no callbacks. Call it before the request
 * is submitted. */
void dbr_completion_mark_inner(debros_req *req);
/* The caller holds the lock. `call` has no callback and is complete; its results stay
 * with the request until it is released. */
void dbr_completion_keep(struct dbr_completion *c, struct dbr_call *call);
/* The caller holds the lock. Drops one reference. */
void dbr_completion_unref(struct dbr_call *call);
/* The call of `req` that is running, kept, or in its callback; or NULL. The caller holds
 * the lock. */
struct dbr_call *dbr_completion_find(struct dbr_completion *c, const debros_req *req);
/* The caller holds the lock. Whether the calling thread is in a callback on the node
 * thread. */
bool dbr_completion_is_here(const struct dbr_completion *c);
/* The caller holds the lock. Frees the results of `req`. False: the request is still
 * being processed. */
bool dbr_completion_release(debros_req *req);

#endif
