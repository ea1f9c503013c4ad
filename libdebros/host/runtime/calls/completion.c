#include "runtime/calls/completion.h"

#include "base/check.h"
#include "driver/loop.h"
#include "driver/mailbox.h"
#include "os/mutex.h"
#include "os/thread.h"
#include "runtime/calls/tx_scope.h"
#include "runtime/fork.h"

void dbr_completion_mark_inner(debros_req *req)
{
    req->reserved[2] = req->reserved; /* there is no outcome yet */
}

static bool is_inner(const debros_req *req)
{
    return req->reserved[2] == req->reserved;
}

void dbr_completion_mark_awaited(debros_req *req)
{
    if (!is_inner(req)) {
        req->reserved[2] = &req->reserved[1]; /* the outcome replaces it */
    }
}

static bool is_awaited(const debros_req *req)
{
    return req->reserved[2] == &req->reserved[1];
}

#define ALL_CONDS UINT32_MAX

static unsigned cond_of(const struct dbr_call *call)
{
    unsigned hash = (unsigned)((uintptr_t)call * UINT64_C(0x9e3779b97f4a7c15) >> 40);
    return 1 + hash % (DBR_COMPLETION_CONDS - 1); /* 0 is that of the callback thread */
}

/* `conds` has a bit for each. */
static void wake_conds(struct dbr_completion *c, uint32_t conds)
{
    for (unsigned i = 0; conds != 0; i++, conds >>= 1) {
        if ((conds & 1) != 0) {
            dbr_cond_broadcast(&c->changed[i]);
        }
    }
}

/* The caller holds the lock. True: the caller has to signal the pair, if possible
 * after releasing the lock. */
static bool needs_signal(struct dbr_completion *c)
{
    bool is_needed = !c->signaled && c->pair.writer >= 0;
    c->signaled = c->signaled || is_needed;
    return is_needed;
}

static void signal_ready(struct dbr_completion *c)
{
    if (needs_signal(c)) {
        dbr_wake_pair_signal(&c->pair);
    }
}

/* The application may have read the byte through a duplicate of the descriptor, or the
 * byte may still be on its way. */
static void clear_signal(struct dbr_completion *c)
{
    dbr_wake_pair_clear(&c->pair);
    c->signaled = false;
}

/* Signals again for calls that a dispatch has left, because the application may have read
 * the byte before. */
static void signal_rest(struct dbr_completion *c)
{
    if (c->signaled && !dbr_wake_pair_is_signaled(&c->pair)) {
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
        dbr_mutex_unlock(&c->lock);
        dbr_callback_enter(&frame, &c->feeds);
        dbr_tx_scope_swap(&call->scope);
        dbr_call_run(call);
        dbr_tx_scope_swap(&call->scope);
        dbr_callback_leave(&frame);
        dbr_mutex_lock(&c->lock);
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
    dbr_mutex_lock(&c->lock);
    while ((max == 0 || n < max) && !is_quiet(c)) {
        n += deliver_next(c, max == 0 ? SIZE_MAX : max - n);
    }
    if (!is_quiet(c)) {
        signal_rest(c);
    } else if (n == 0 || c->signaled) {
        /* The byte came late, or a waiter took the last call during a callback. */
        clear_signal(c);
    }
    dbr_mutex_unlock(&c->lock);
    return (int)n;
}

bool dbr_completion_is_here(const struct dbr_completion *c)
{
    return c->mode == DBR_CALLBACKS_INLINE && c->in_callback &&
           c->thread.id == dbr_thread_self();
}

static void deliver_here(struct dbr_completion *c)
{
    if (dbr_loop_recall()) { /* they were promised the node's own thread */
        c->feeds.is_fed = true;
        return;
    }
    dbr_completion_wake_waiters(c);
    c->thread.id = dbr_thread_self();
    c->in_callback = true;
    while (!is_quiet(c)) {
        (void)deliver_next(c, SIZE_MAX);
    }
    c->in_callback = false;
}

/* Whether `call` can skip the ring: no callback has to run before it, and no program
 * expects it at the descriptor. */
static bool may_skip_ring(const struct dbr_completion *c, const struct dbr_call *call)
{
    return !call->has_callback && is_quiet(c) && !c->in_callback &&
           (call->waiters > 0 || c->mode != DBR_CALLBACKS_RING);
}

void dbr_completion_wake_waiters(struct dbr_completion *c)
{
    wake_conds(c, c->owed);
    c->owed = 0;
}

void dbr_completion_publish(struct dbr_completion *c, struct dbr_list *list)
{
    if (dbr_list_is_empty(list) && !c->feeds.is_fed) {
        return;
    }
    c->feeds.is_fed = false;
    dbr_mutex_lock(&c->lock);
    struct dbr_list *item;
    uint32_t conds = 0;
    while ((item = dbr_list_pop_front(list)) != NULL) {
        struct dbr_call *call = DBR_LIST_ENTRY(item, struct dbr_call, link);
        if (is_inner(call->req) || may_skip_ring(c, call)) {
            conds |= hand_over(c, call);
        } else {
            conds |= 1u << cond_of(call);
            call->state = DBR_CALL_READY;
            dbr_list_push_back(&c->ready, item);
        }
    }
    if (c->mode == DBR_CALLBACKS_INLINE && !is_quiet(c)) {
        wake_conds(c, c->waiting > 0 ? conds : 0);
        deliver_here(c);
    }
    if (c->feeds.in_child) { /* a callback has called fork(), and this is the child */
        dbr_mutex_unlock(&c->lock);
        dbr_thread_exit();
    }
    bool wake = c->waiting > 0 || c->has_thread;
    bool signal = !wake && !is_quiet(c) && needs_signal(c);
    if (wake && !is_quiet(c)) {
        conds |= c->has_thread ? 1 : ALL_CONDS;
    }
    wake = wake || c->apart > 0;
    dbr_mutex_unlock(&c->lock);
    /* Release the lock first, so that the woken thread can take it at once. */
    if (wake && c->borrow.loop != NULL && !dbr_loop_is_lent(c->borrow.loop)) {
        c->owed |= conds;
    } else if (wake) {
        wake_conds(c, conds);
    }
    if (signal) {
        dbr_wake_pair_signal(&c->pair);
    }
}

/* Callbacks are ready. A waiter that runs the loop sleeps on no condition. */
static void wake_borrower(struct dbr_completion *c)
{
    if (c->borrow.is_running && c->waiting > 0 && c->mode == DBR_CALLBACKS_RING) {
        dbr_mailbox_wake(c->feeds.mailbox);
    }
}

void dbr_completion_wake(struct dbr_completion *c)
{
    wake_borrower(c);
    if (c->waiting > 0 || c->has_thread) {
        wake_conds(c, c->has_thread ? 1 : ALL_CONDS);
    } else if (c->mode == DBR_CALLBACKS_RING) {
        signal_ready(c);
    }
}

static void *thread_main(void *data)
{
    struct dbr_completion *c = data;
    dbr_mutex_lock(&c->lock);
    while (!c->quitting) {
        c->in_callback = true;
        size_t n = deliver_next(c, SIZE_MAX);
        c->in_callback = false;
        if (n == 0) {
            dbr_cond_wait(&c->changed[0], &c->lock);
        }
        c->is_blocked = false;
    }
    dbr_mutex_unlock(&c->lock);
    return NULL;
}

/* ---- Life ------------------------------------------------------------------------- */

int dbr_completion_init(struct dbr_completion *c, enum dbr_callbacks mode)
{
    *c = (struct dbr_completion){.mode = mode, .pair = {-1, -1}};
    dbr_list_init(&c->ready);
    dbr_list_init(&c->delivering);
    dbr_list_init(&c->kept);
    dbr_feeds_init(&c->feeds);
    dbr_mutex_init(&c->lock);
    for (unsigned i = 0; i < DBR_COMPLETION_CONDS; i++) {
        dbr_cond_init(&c->changed[i]);
    }
    dbr_cond_init(&c->all_back);
    bool done = true;
    if (mode == DBR_CALLBACKS_THREAD) {
        c->has_thread = true; /* set it before the thread checks it */
        done = dbr_thread_start(&c->thread, "debros-callback", thread_main, c) == 0;
        c->has_thread = done;
    } else if (mode == DBR_CALLBACKS_RING) {
        done = dbr_wake_pair_open(&c->pair);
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
    dbr_assert(c->thread.id != dbr_thread_self());
    dbr_mutex_lock(&c->lock);
    c->quitting = true;
    wake_conds(c, ALL_CONDS);
    dbr_mutex_unlock(&c->lock);
    dbr_thread_join(c->thread);
    c->has_thread = false;
}

void dbr_completion_finish(struct dbr_completion *c)
{
    /* Threads that still wait have their answers, but they need the lock to return. */
    dbr_mutex_lock(&c->lock);
    c->quitting = true;
    while (c->n_away > 0) {
        dbr_cond_wait(&c->all_back, &c->lock);
    }
    dbr_mutex_unlock(&c->lock);
    dbr_assert(dbr_list_is_empty(&c->ready) && dbr_list_is_empty(&c->delivering));
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(&c->kept)) != NULL) {
        dbr_completion_unref(DBR_LIST_ENTRY(item, struct dbr_call, link));
    }
    dbr_feeds_finish(&c->feeds);
    dbr_pool_finish(&c->shares);
    dbr_wake_pair_close(&c->pair);
    for (unsigned i = 0; i < DBR_COMPLETION_CONDS; i++) {
        dbr_cond_finish(&c->changed[i]);
    }
    dbr_cond_finish(&c->all_back);
    dbr_mutex_finish(&c->lock);
}

/* ---- Sending ---------------------------------------------------------------------- */

static void come_back(struct dbr_completion *c)
{
    if (--c->n_away == 0 && c->quitting) {
        dbr_cond_broadcast(&c->all_back);
    }
}

/* Whether a thread may run the loop for `call`. `n_more`: threads that will wait soon.
 * With more calls than waiting threads, the program gains from a second thread. */
static bool may_borrow(const struct dbr_completion *c, const struct dbr_call *call,
                       size_t n_more)
{
    return c->borrow.loop != NULL && call->state == DBR_CALL_FLYING &&
           call->kind != DBR_CALL_START && call->kind != DBR_CALL_STOP &&
           (!call->has_callback || c->mode == DBR_CALLBACKS_RING) &&
           c->borrow.n_barred == 0 && c->pending <= c->waiting + c->apart + n_more;
}

/* The program may never wait, so a call without debros_will_wait() must leave now. */
void dbr_completion_send(struct dbr_completion *c, struct dbr_call *call)
{
    struct dbr_mailbox *mailbox = c->feeds.mailbox;
    dbr_borrow_note_call(&c->borrow, c->pending);
    bool blocks = !call->has_callback && may_borrow(c, call, 1);
    if (dbr_completion_is_here(c)) {
        dbr_mailbox_put(mailbox, &call->submit.link);
    } else if (blocks && is_awaited(call->req)) {
        dbr_mailbox_put(mailbox, &call->submit.link);
        call->is_unsent = true;
    } else if (blocks && c->borrow.is_serial) {
        dbr_mailbox_put(mailbox, &call->submit.link);
        c->n_away++;
        if (!dbr_borrow_send(&c->borrow, &c->lock)) {
            dbr_mailbox_wake(mailbox);
        }
        come_back(c);
    } else {
        dbr_mailbox_post(mailbox, &call->submit.link);
    }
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

/* A thread that waits for a call. */
struct waiter {
    struct dbr_completion *c;
    struct dbr_call *call;
    size_t *count;    /* `waiting` or `apart` */
    bool runs_others; /* the callbacks of other calls */
    dbr_time borrows_until;
    dbr_time sleeps_until;
};

static struct waiter begin_wait(struct dbr_completion *c, struct dbr_call *call)
{
    bool is_apart = c->only_dispatch || is_inner(call->req);
    struct waiter w = {c, call, is_apart ? &c->apart : &c->waiting,
                       !is_apart && c->mode == DBR_CALLBACKS_RING, 0, 0};
    ++*w.count;
    c->n_away++;
    call->waiters++;
    call->refs++;
    dbr_borrow_note_wait(&c->borrow);
    return w;
}

/* Releases the lock. `req` gets the results that a callback has left for a waiter. */
static void end_wait(const struct waiter *w, const debros_req *req)
{
    struct dbr_completion *c = w->c;
    struct dbr_call *call = w->call;
    --*w->count;
    call->waiters--;
    if (w->runs_others && !is_quiet(c)) { /* another thread has to run the rest */
        wake_borrower(c);
        if (c->waiting == 0) {
            signal_ready(c);
        }
    }
    if (call->unclaimed) {
        call->unclaimed = false;
        if (req != NULL && req->reserved[0] == NULL) {
            keep(c, call);
        } else {
            dbr_completion_unref(call); /* its callback has submitted the request again */
        }
    }
    dbr_completion_unref(call);
    come_back(c);
    dbr_mutex_unlock(&c->lock);
}

static void on_thread_canceled(void *data)
{
    end_wait(data, NULL);
}

static void sleep_once(void *data)
{
    const struct waiter *w = data;
    struct dbr_cond *cond = &w->c->changed[cond_of(w->call)];
    if (w->sleeps_until == DBR_TIME_NEVER) {
        dbr_cond_wait(cond, &w->c->lock);
        return;
    }
    (void)dbr_cond_wait_until(cond, &w->c->lock, w->sleeps_until * 1000);
}

static void sleep_cancelably(struct waiter *w, dbr_time until)
{
    w->sleeps_until = until;
    dbr_thread_run_cancelably(w, sleep_once, on_thread_canceled);
}

static bool has_nothing_to_do(const void *data)
{
    const struct waiter *w = data;
    return w->call->state == DBR_CALL_FLYING && (!w->runs_others || is_quiet(w->c));
}

static bool run_loop(struct waiter *w, dbr_time until)
{
    struct dbr_completion *c = w->c;
    if (!may_borrow(c, w->call, 0) || !has_nothing_to_do(w)) {
        return false;
    }
    dbr_time now = dbr_loop_now();
    if (w->borrows_until == 0) {
        w->borrows_until = dbr_time_min(until, dbr_time_add(now, DBR_BORROW_MS));
    }
    return now < w->borrows_until &&
           dbr_borrow_wait(&c->borrow, &c->lock, w->call, w->borrows_until,
                           has_nothing_to_do, w);
}

/* Runs the loop, runs a callback, or sleeps. Callbacks never run during a loan. */
static void wait_step(struct waiter *w, dbr_time until)
{
    bool is_unsent = w->call->is_unsent;
    w->call->is_unsent = false;
    if (run_loop(w, until)) {
        return;
    }
    if (is_unsent) {
        dbr_mailbox_wake(w->c->feeds.mailbox);
    }
    if (!w->runs_others || deliver_next(w->c, SIZE_MAX) == 0) {
        sleep_cancelably(w, until);
    }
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

/* False: `until` has come first. */
static bool wait_until(struct waiter *w, dbr_time until)
{
    struct dbr_completion *c = w->c;
    struct dbr_call *call = w->call;
    bool has_waited = false;
    while (call->state != DBR_CALL_DELIVERED && !c->feeds.in_child) {
        bool delivers_itself = c->only_dispatch || may_overtake(c, call);
        if (delivers_itself && call->state == DBR_CALL_READY) {
            dbr_list_remove(&call->link);
            deliver(c, call);
        } else if (has_waited && dbr_loop_now() >= until) {
            return false;
        } else {
            wait_step(w, until);
            has_waited = true;
        }
    }
    return true;
}

bool dbr_completion_await(struct dbr_completion *c, const debros_req *req, uint32_t ms)
{
    dbr_time until = dbr_time_add(dbr_loop_now(), ms);
    dbr_mutex_lock(&c->lock);
    dbr_assert(!dbr_completion_is_here(c)); /* the call would never complete */
    struct dbr_call *call = req->reserved[0];
    if (call == NULL) {
        dbr_mutex_unlock(&c->lock);
        return true;
    }
    struct waiter w = begin_wait(c, call);
    bool is_over = wait_until(&w, until);
    end_wait(&w, req);
    return is_over;
}

int dbr_completion_wait(struct dbr_completion *c, debros_req *req)
{
    dbr_mutex_lock(&c->lock);
    dbr_assert(!dbr_completion_is_here(c)); /* the call would never complete */
    struct dbr_call *call = dbr_completion_find(c, req);
    if (call == NULL) {
        int status = req->reserved[2] == NULL ? DEBROS_ESTATE : dbr_call_last_status(req);
        dbr_mutex_unlock(&c->lock);
        return status;
    }
    struct waiter w = begin_wait(c, call);
    (void)wait_until(&w, DBR_TIME_NEVER);
    int status = call->status;
    if (call->state != DBR_CALL_DELIVERED) {
        status = dbr_call_refuse(req, DEBROS_ESTATE, DBR_FORK_REFUSAL);
    }
    end_wait(&w, req);
    return status;
}
