#include "runtime/calls/completion.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "driver/thread.h"
#include "runtime/calls/tx_scope.h"
#include "runtime/cond.h"
#include "runtime/fork.h"

void dbr_completion_mark_inner(debros_req *req)
{
    req->reserved[2] = req->reserved; /* there is no outcome yet */
}

static bool is_inner(const debros_req *req)
{
    return req->reserved[2] == req->reserved;
}

#define ALL_CONDS UINT32_MAX

static unsigned cond_of(const struct dbr_call *call)
{
    return (unsigned)((uintptr_t)call * UINT64_C(0x9e3779b97f4a7c15) >> 40) %
           DBR_COMPLETION_CONDS;
}

/* `conds` has a bit for each. */
static void wake_conds(struct dbr_completion *c, uint32_t conds)
{
    for (unsigned i = 0; conds != 0; i++, conds >>= 1) {
        if ((conds & 1) != 0) {
            pthread_cond_broadcast(&c->changed[i]);
        }
    }
}

/* The caller holds the lock. True: the caller has to call send_signal(), if possible
 * after releasing the lock. */
static bool needs_signal(struct dbr_completion *c)
{
    bool is_needed = !c->signaled && c->fds[1] >= 0;
    c->signaled = c->signaled || is_needed;
    return is_needed;
}

static void send_signal(const struct dbr_completion *c)
{
    char byte = 1;
    (void)send(c->fds[1], &byte, 1, MSG_NOSIGNAL | MSG_DONTWAIT);
}

static void signal_ready(struct dbr_completion *c)
{
    if (needs_signal(c)) {
        send_signal(c);
    }
}

/* The application may have read the byte through a duplicate of the descriptor, or the
 * byte may still be on its way. */
static void clear_signal(struct dbr_completion *c)
{
    char bytes[64];
    (void)recv(c->fds[0], bytes, sizeof(bytes), MSG_DONTWAIT);
    c->signaled = false;
}

/* Signals again for calls that a dispatch has left, because the application may have read
 * the byte before. */
static void signal_rest(struct dbr_completion *c)
{
    char byte;
    if (c->signaled && recv(c->fds[0], &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 1) {
        c->signaled = false;
    }
    dbr_completion_wake(c);
}

void dbr_completion_unref(struct dbr_call *call)
{
    dbr_assert(call->refs > 0);
    if (--call->refs == 0) {
        dbr_call_destroy(call);
    }
}

bool dbr_completion_release(debros_req *req)
{
    struct dbr_call *call = req->reserved[0];
    if (call == NULL) {
        return true;
    }
    if (call->state != DBR_CALL_DELIVERED) {
        return false;
    }
    req->reserved[0] = NULL;
    dbr_list_remove(&call->link);
    dbr_completion_unref(call);
    return true;
}

/* ---- Delivery; the lock is held on entry and exit -------------------------------- */

static bool is_quiet(const struct dbr_completion *c)
{
    return c->feeds.in_child ||
           (dbr_list_is_empty(&c->ready) && dbr_list_is_empty(&c->feeds.ready));
}

static struct dbr_call *pop_ready(struct dbr_completion *c)
{
    struct dbr_list *item = dbr_list_pop_front(&c->ready);
    if (c->signaled && is_quiet(c)) {
        clear_signal(c);
    }
    return item == NULL ? NULL : DBR_LIST_ENTRY(item, struct dbr_call, link);
}

/* `call` was delivered: its results stay with the request until release. */
static void keep(struct dbr_completion *c, struct dbr_call *call)
{
    call->req->reserved[0] = call;
    dbr_list_push_back(&c->kept, &call->link);
}

void dbr_completion_keep(struct dbr_completion *c, struct dbr_call *call)
{
    dbr_call_set_outcome(call->req, call->status, call->request.reason);
    dbr_call_show(call);
    call->state = DBR_CALL_DELIVERED;
    keep(c, call);
}

/* Returns the conditions that the caller must wake. */
static uint32_t hand_over(struct dbr_completion *c, struct dbr_call *call)
{
    uint32_t own = 1u << cond_of(call);
    debros_feed feed = call->request.feed; /* the callback may free the call */
    bool is_wanted = call->status == 0;
    c->pending--;
    if (call->share != NULL) {
        dbr_pool_remove(&c->shares, call->share, 1);
    }
    dbr_call_set_outcome(call->req, call->status, call->request.reason);
    dbr_call_show(call);
    if (call->has_callback) {
        call->req->reserved[0] = NULL;
        call->state = DBR_CALL_DELIVERING;
        dbr_list_push_back(&c->delivering, &call->link);
        struct dbr_callback frame;
        pthread_mutex_unlock(&c->lock);
        dbr_callback_enter(&frame, &c->feeds);
        dbr_tx_scope_swap(&call->scope);
        dbr_call_run(call);
        dbr_tx_scope_swap(&call->scope);
        dbr_callback_leave(&frame);
        pthread_mutex_lock(&c->lock);
        dbr_list_remove(&call->link);
        call->state = DBR_CALL_DELIVERED;
        call->unclaimed = call->waiters > 0; /* one of the waiting threads takes the
                                                results */
        if (!call->unclaimed) {
            dbr_completion_unref(call);
        }
    } else {
        call->state = DBR_CALL_DELIVERED;
        keep(c, call);
    }
    if (feed != 0) {
        dbr_feed_open(&c->feeds, feed, is_wanted);
    }
    if (feed != 0 && c->waiting + c->apart > 0) {
        return ALL_CONDS; /* its events may be ready, for any thread */
    }
    return c->waiting + c->apart > 0 ? own : 0;
}

static void deliver(struct dbr_completion *c, struct dbr_call *call)
{
    wake_conds(c, hand_over(c, call));
}

static void deliver_inner(struct dbr_completion *c, struct dbr_call *call)
{
    dbr_assert(!call->has_callback);
    deliver(c, call);
    pthread_cond_broadcast(&c->inner);
}

/* Calls and feeds take turns. The callback of debros_stop() comes last. */
static bool is_feeds_turn(const struct dbr_completion *c)
{
    const struct dbr_list *first = c->ready.next;
    if (dbr_list_is_empty(&c->ready) || dbr_list_is_empty(&c->feeds.ready)) {
        return dbr_list_is_empty(&c->ready);
    }
    return c->feeds_turn ||
           DBR_LIST_ENTRY(first, struct dbr_call, link)->kind == DBR_CALL_STOP;
}

/* Delivers one call, or up to `max` events of one feed. Returns the number of
 * callbacks. */
static size_t deliver_next(struct dbr_completion *c, size_t max)
{
    size_t n = 1;
    bool is_feed = is_feeds_turn(c);
    c->feeds_turn = !is_feed;
    if (is_quiet(c)) {
        return 0;
    }
    if (is_feed) {
        n = dbr_feeds_deliver(&c->feeds, &c->lock, max);
        if (c->signaled && is_quiet(c)) {
            clear_signal(c);
        }
    } else {
        deliver(c, pop_ready(c));
    }
    return n;
}

int dbr_completion_dispatch(struct dbr_completion *c, size_t max)
{
    size_t n = 0;
    pthread_mutex_lock(&c->lock);
    while ((max == 0 || n < max) && !is_quiet(c)) {
        n += deliver_next(c, max == 0 ? SIZE_MAX : max - n);
    }
    if (!is_quiet(c)) {
        signal_rest(c);
    } else if (n == 0 || c->signaled) {
        /* The byte came late, or a waiter took the last call during a callback. */
        clear_signal(c);
    }
    pthread_mutex_unlock(&c->lock);
    return (int)n;
}

bool dbr_completion_is_here(const struct dbr_completion *c)
{
    return c->mode == DBR_CALLBACKS_INLINE && c->in_callback &&
           pthread_equal(c->thread.id, pthread_self());
}

static void deliver_here(struct dbr_completion *c)
{
    c->thread.id = pthread_self();
    c->in_callback = true;
    while (!is_quiet(c)) {
        (void)deliver_next(c, SIZE_MAX);
    }
    c->in_callback = false;
}

void dbr_completion_publish(struct dbr_completion *c, struct dbr_list *list)
{
    if (dbr_list_is_empty(list) && !c->feeds.is_fed) {
        return;
    }
    c->feeds.is_fed = false;
    pthread_mutex_lock(&c->lock);
    struct dbr_list *item;
    uint32_t conds = 0;
    while ((item = dbr_list_pop_front(list)) != NULL) {
        struct dbr_call *call = DBR_LIST_ENTRY(item, struct dbr_call, link);
        if (is_inner(call->req)) {
            deliver_inner(c, call);
        } else if (call->waiters > 0 && !call->has_callback && is_quiet(c) &&
                   c->mode == DBR_CALLBACKS_RING) {
            conds |= hand_over(c, call); /* no callback has to run before it */
        } else {
            conds |= 1u << cond_of(call);
            call->state = DBR_CALL_READY;
            dbr_list_push_back(&c->ready, item);
        }
    }
    if (c->mode == DBR_CALLBACKS_INLINE) {
        deliver_here(c);
    }
    if (c->feeds.in_child) { /* a callback has called fork(), and this is the child */
        pthread_mutex_unlock(&c->lock);
        pthread_exit(NULL);
    }
    bool wake = c->waiting > 0 || c->has_thread;
    bool signal = !wake && !is_quiet(c) && needs_signal(c);
    if (wake && !is_quiet(c)) {
        conds |= c->has_thread ? 1 : ALL_CONDS;
    }
    wake = wake || c->apart > 0;
    pthread_mutex_unlock(&c->lock);
    /* Release the lock first, so that the woken thread can take it at once. */
    wake_conds(c, wake ? conds : 0);
    if (signal) {
        send_signal(c);
    }
}

void dbr_completion_wake(struct dbr_completion *c)
{
    if (c->waiting > 0 || c->has_thread) {
        wake_conds(c, c->has_thread ? 1 : ALL_CONDS);
    } else if (c->mode == DBR_CALLBACKS_RING) {
        signal_ready(c);
    }
}

static void *thread_main(void *data)
{
    struct dbr_completion *c = data;
    pthread_mutex_lock(&c->lock);
    while (!c->quitting) {
        if (deliver_next(c, SIZE_MAX) == 0) {
            pthread_cond_wait(&c->changed[0], &c->lock);
        }
        c->is_blocked = false;
    }
    pthread_mutex_unlock(&c->lock);
    return NULL;
}

/* ---- Life ------------------------------------------------------------------------- */

static bool open_pair(struct dbr_completion *c)
{
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, c->fds) != 0) {
        c->fds[0] = c->fds[1] = -1;
        return false;
    }
    for (int i = 0; i < 2; i++) {
        fcntl(c->fds[i], F_SETFD, FD_CLOEXEC);
        fcntl(c->fds[i], F_SETFL, O_NONBLOCK);
    }
    return true;
}

int dbr_completion_init(struct dbr_completion *c, enum dbr_callbacks mode)
{
    *c = (struct dbr_completion){.mode = mode, .fds = {-1, -1}};
    dbr_list_init(&c->ready);
    dbr_list_init(&c->delivering);
    dbr_list_init(&c->kept);
    dbr_feeds_init(&c->feeds);
    pthread_mutex_init(&c->lock, NULL);
    for (unsigned i = 0; i < DBR_COMPLETION_CONDS; i++) {
        dbr_cond_init(&c->changed[i]);
    }
    pthread_cond_init(&c->inner, NULL);
    bool done = true;
    if (mode == DBR_CALLBACKS_THREAD) {
        c->has_thread = true; /* set it before the thread checks it */
        done = dbr_thread_start(&c->thread, "debros-callback", thread_main, c) == 0;
        c->has_thread = done;
    } else if (mode == DBR_CALLBACKS_RING) {
        done = open_pair(c);
    }
    if (!done) {
        dbr_completion_finish(c);
        return DEBROS_ENOMEM;
    }
    return 0;
}

void dbr_completion_stop(struct dbr_completion *c)
{
    if (!c->has_thread) {
        return;
    }
    dbr_assert(!pthread_equal(c->thread.id, pthread_self()));
    pthread_mutex_lock(&c->lock);
    c->quitting = true;
    wake_conds(c, ALL_CONDS);
    pthread_mutex_unlock(&c->lock);
    dbr_thread_join(c->thread);
    c->has_thread = false;
}

void dbr_completion_finish(struct dbr_completion *c)
{
    dbr_assert(dbr_list_is_empty(&c->ready) && dbr_list_is_empty(&c->delivering));
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(&c->kept)) != NULL) {
        dbr_completion_unref(DBR_LIST_ENTRY(item, struct dbr_call, link));
    }
    dbr_feeds_finish(&c->feeds);
    dbr_pool_finish(&c->shares);
    for (int i = 0; i < 2; i++) {
        if (c->fds[i] >= 0) {
            close(c->fds[i]);
        }
    }
    for (unsigned i = 0; i < DBR_COMPLETION_CONDS; i++) {
        pthread_cond_destroy(&c->changed[i]);
    }
    pthread_cond_destroy(&c->inner);
    pthread_mutex_destroy(&c->lock);
}

/* ---- Waiting --------------------------------------------------------------------- */

struct dbr_call *dbr_completion_find(struct dbr_completion *c, const debros_req *req)
{
    if (req->reserved[0] != NULL) {
        return req->reserved[0];
    }
    struct dbr_list *item, *tmp;
    DBR_LIST_FOREACH(item, tmp, &c->delivering)
    {
        struct dbr_call *call = DBR_LIST_ENTRY(item, struct dbr_call, link);
        if (call->req == req) {
            return call;
        }
    }
    return NULL;
}

/* Waits without running the callbacks of other calls; the thread that dispatches runs
 * them. */
static void wait_apart(struct dbr_completion *c, struct dbr_call *call)
{
    c->apart++;
    while (call->state != DBR_CALL_DELIVERED && !c->feeds.in_child) {
        if (call->state == DBR_CALL_READY) {
            dbr_list_remove(&call->link);
            deliver(c, call);
        } else {
            pthread_cond_wait(&c->changed[cond_of(call)], &c->lock);
        }
    }
    c->apart--;
}

/* A callback that waits on the callback thread delivers its call itself. It may also
 * depend on other threads, such as the holder of a lock, so these do the same. */
static bool may_overtake(struct dbr_completion *c, const struct dbr_call *call)
{
    bool is_callback = c->mode == DBR_CALLBACKS_THREAD && dbr_callback_is_in(&c->feeds);
    if (is_callback && !c->is_blocked) {
        c->is_blocked = true;
        wake_conds(c, ALL_CONDS);
    }
    return is_callback ||
           (c->is_blocked && !call->has_callback && call->kind != DBR_CALL_STOP);
}

static void wait_until_delivered(struct dbr_completion *c, struct dbr_call *call)
{
    if (is_inner(call->req)) {
        while (call->state != DBR_CALL_DELIVERED && !c->feeds.in_child) {
            pthread_cond_wait(&c->inner, &c->lock);
        }
        return;
    }
    c->waiting++;
    while (call->state != DBR_CALL_DELIVERED && !c->feeds.in_child) {
        if (may_overtake(c, call) && call->state == DBR_CALL_READY) {
            dbr_list_remove(&call->link);
            deliver(c, call);
        } else if (c->mode != DBR_CALLBACKS_RING || deliver_next(c, SIZE_MAX) == 0) {
            pthread_cond_wait(&c->changed[cond_of(call)], &c->lock);
        }
    }
    c->waiting--;
    if (c->waiting == 0 && !is_quiet(c)) {
        signal_ready(c); /* the thread that dispatches has to handle what arrived
                            meanwhile */
    }
}

bool dbr_completion_await(struct dbr_completion *c, const debros_req *req, int ms)
{
    struct timespec until = dbr_cond_time_after(ms);
    bool runs_others = c->mode == DBR_CALLBACKS_RING && !c->only_dispatch;
    size_t *waiters = c->only_dispatch ? &c->apart : &c->waiting;
    bool has_time = true;
    pthread_mutex_lock(&c->lock);
    const struct dbr_call *call = req->reserved[0];
    ++*waiters;
    while (call != NULL && call->state == DBR_CALL_FLYING && has_time &&
           !c->feeds.in_child) {
        if (!runs_others || deliver_next(c, SIZE_MAX) == 0) {
            has_time =
                pthread_cond_timedwait(&c->changed[cond_of(call)], &c->lock, &until) == 0;
        }
    }
    --*waiters;
    if (c->waiting == 0 && !is_quiet(c)) {
        signal_ready(c);
    }
    pthread_mutex_unlock(&c->lock);
    return has_time;
}

int dbr_completion_wait(struct dbr_completion *c, debros_req *req)
{
    pthread_mutex_lock(&c->lock);
    dbr_assert(!dbr_completion_is_here(c)); /* the call would never complete */
    struct dbr_call *call = dbr_completion_find(c, req);
    if (call == NULL) {
        int status = req->reserved[2] == NULL ? DEBROS_ESTATE : dbr_call_last_status(req);
        pthread_mutex_unlock(&c->lock);
        return status;
    }
    call->waiters++;
    call->refs++;
    if (c->only_dispatch) {
        wait_apart(c, call);
    } else {
        wait_until_delivered(c, call);
    }
    int status = call->status;
    if (call->state != DBR_CALL_DELIVERED) {
        status = dbr_call_refuse(req, DEBROS_ESTATE, DBR_FORK_REFUSAL);
    }
    call->waiters--;
    if (call->unclaimed) {
        call->unclaimed = false;
        if (req->reserved[0] == NULL) {
            keep(c, call);
        } else {
            dbr_completion_unref(call); /* its callback has submitted the request again */
        }
    }
    dbr_completion_unref(call);
    pthread_mutex_unlock(&c->lock);
    return status;
}
