#include "driver/loop.h"

#ifdef DBR_LINUX
#include <poll.h>
#endif

#include "base/alloc.h"
#include "base/check.h"
#include "driver/internal.h"
#include "driver/multicast.h"
#include "os/thread.h"

#define MAX_SLEEP_MS (60u * 60 * 1000)
#define NS_PER_MS    1000000u
#define NS_PER_US    1000u
/* From 1.44.2 on, uv_backend_timeout() tells of sockets that are not watched yet. */
#define UV_FOR_LOANS 0x012c02u

static _Thread_local struct dbr_loop *borrowed;

int dbr_loop_create(struct dbr_loop **out, const struct dbr_loop_handler *handler,
                    void *data)
{
    struct dbr_loop *loop = dbr_calloc(1, sizeof(*loop));
    if (loop == NULL) {
        return DEBROS_ENOMEM;
    }
    if (uv_loop_init(&loop->uv) != 0) {
        dbr_free(loop);
        return DEBROS_ENOMEM;
    }
    uv_timer_init(&loop->uv, &loop->timer);
    loop->handler = handler;
    loop->data = data;
    dbr_list_init(&loop->wakes);
    dbr_loan_init(&loop->loan);
    dbr_tcp_init(loop);
    *out = loop;
    return 0;
}

static void close_all(struct dbr_loop *loop)
{
    struct dbr_list *item, *tmp;
    DBR_LIST_FOREACH(item, tmp, &loop->wakes)
    {
        dbr_wake_shut(DBR_LIST_ENTRY(item, struct dbr_wake, link));
    }
    dbr_tcp_kill_all(loop);
    dbr_udp_kill_all(loop);
    dbr_multicast_close(loop);
    if (!uv_is_closing((uv_handle_t *)&loop->timer)) {
        uv_close((uv_handle_t *)&loop->timer, NULL);
    }
    /* Only close callbacks are left, and they open nothing. */
    uv_run(&loop->uv, UV_RUN_DEFAULT);
}

int dbr_loop_fork(struct dbr_loop *loop)
{
    return uv_loop_fork(&loop->uv) == 0 ? 0 : DEBROS_ENOMEM;
}

void dbr_loop_destroy(struct dbr_loop *loop)
{
    if (loop == NULL) {
        return;
    }
    close_all(loop);
    dbr_loan_finish(&loop->loan);
    int err = uv_loop_close(&loop->uv);
    dbr_assert(err == 0);
    dbr_free(loop);
}

/* A timer that is due when uv_run() begins fires before the poll. Without uv_stop() the
 * poll would then sleep as if no timer had been due. */
static void on_timer(uv_timer_t *timer)
{
    dbr_loop_woke(timer->loop->data);
    uv_stop(timer->loop);
}

static void set_timer(struct dbr_loop *loop, dbr_time now, dbr_time until)
{
    if (until == DBR_TIME_NEVER) {
        uv_timer_stop(&loop->timer);
    } else {
        uint64_t sleep = until - now < MAX_SLEEP_MS ? until - now : MAX_SLEEP_MS;
        uv_update_time(&loop->uv);
        uv_timer_start(&loop->timer, on_timer, sleep, 0);
    }
}

bool dbr_loop_has_events(const struct dbr_loop *loop)
{
#ifdef DBR_LINUX
    struct pollfd ready = {.fd = uv_backend_fd(&loop->uv), .events = POLLIN};
    return uv_backend_timeout(&loop->uv) == 0 || poll(&ready, 1, 0) != 0;
#else
    (void)loop;
    return true;
#endif
}

/* Returns when the loop has something to do, or when the window has ended. Other threads
 * may use the processor meanwhile. It runs no callbacks; the turn does that. */
static void poll_busily(struct dbr_loop *loop, const struct dbr_busy_poll *busy,
                        uint64_t begin)
{
    uint64_t end = begin + busy->us * NS_PER_US;
    uint64_t now = begin;
    if (loop->is_lent && now < loop->polls_again_at) {
        return;
    }
    while (now < end && !dbr_loop_has_events(loop)) {
        dbr_thread_yield();
        now = uv_hrtime();
    }
    if (loop->is_lent && now > end) {
        loop->polls_again_at =
            now + dbr_busy_poll_pause_us((now - end) / NS_PER_US) * NS_PER_US;
    }
}

static void run_callbacks(struct dbr_loop *loop, uv_run_mode mode)
{
    loop->woken = 0;
    loop->n_turns++;
    uv_run(&loop->uv, mode);
}

/* Sleeps until something is ready or `until` has come, and then runs the callbacks. */
static void turn(struct dbr_loop *loop, struct dbr_busy_poll *busy, dbr_time until)
{
    uint64_t begin = uv_hrtime();
    dbr_time now = begin / NS_PER_MS;
    if (until <= now) {
        run_callbacks(loop, UV_RUN_NOWAIT);
        return;
    }
    set_timer(loop, now, until);
    if (!loop->poll_paused) {
        poll_busily(loop, busy, begin);
    }
    run_callbacks(loop, UV_RUN_ONCE);
    uv_timer_stop(&loop->timer);
    if (!loop->poll_paused) {
        uint64_t end = loop->woken != 0 ? loop->woken : uv_hrtime();
        dbr_busy_poll_waited(busy, (end - begin) / NS_PER_US);
    }
}

static void expire(struct dbr_loop *loop, dbr_time now)
{
    dbr_tcp_expire(loop, now);
    dbr_multicast_expire(loop, now);
}

/* False: a borrower must give the loop back. */
static bool tick(struct dbr_loop *loop, dbr_time now)
{
    dbr_time until = loop->handler->tick(loop->data, now);
    until = dbr_time_min(until, dbr_tcp_deadline(loop));
    loop->until = dbr_time_min(until, dbr_multicast_deadline(loop));
    return !loop->ended && !loop->is_recalled;
}

/* ---- A borrower -------------------------------------------------------------------- */

bool dbr_loop_borrow(struct dbr_loop *loop)
{
    if (borrowed != NULL || !dbr_thread_may_run_loop() || !dbr_loan_take(&loop->loan)) {
        return false;
    }
    loop->cancel_state = dbr_thread_defer_cancel();
    loop->is_lent = true;
    borrowed = loop;
    return true;
}

/* Whether the loop can do without a thread, until an event or its deadline comes. A write
 * of libuv goes on in each turn, and can raise SIGPIPE. */
static bool may_rest(const struct dbr_loop *loop)
{
    return !loop->ended && !loop->is_recalled && loop->n_writes == 0 &&
           uv_backend_timeout(&loop->uv) != 0;
}

void dbr_loop_give_back(struct dbr_loop *loop)
{
    int state = loop->cancel_state;
    dbr_time until = may_rest(loop) ? loop->until : 0;
    dbr_assert(borrowed == loop);
    borrowed = NULL;
    loop->is_lent = false;
    loop->is_recalled = false;
    dbr_loan_return(&loop->loan, until, dbr_loop_now());
    dbr_thread_allow_cancel(state);
}

bool dbr_loop_tick(struct dbr_loop *loop)
{
    return tick(loop, dbr_loop_now());
}

bool dbr_loop_turn(struct dbr_loop *loop, struct dbr_busy_poll *busy, dbr_time until)
{
    turn(loop, busy, dbr_time_min(loop->until, until));
    expire(loop, dbr_loop_now());
    dbr_time now = dbr_loop_now();
    return tick(loop, now) && now < until;
}

bool dbr_loop_recall(void)
{
    if (borrowed != NULL) {
        borrowed->is_recalled = true;
    }
    return borrowed != NULL;
}

bool dbr_loop_is_lent(const struct dbr_loop *loop)
{
    return loop->is_lent;
}

bool dbr_loop_is_recalled(const struct dbr_loop *loop)
{
    return loop->is_recalled;
}

/* ---- The loop's own thread --------------------------------------------------------- */

static bool offer(struct dbr_loop *loop, dbr_time now)
{
    return loop->until > now && may_rest(loop) && uv_version() >= UV_FOR_LOANS &&
           dbr_loan_offer(&loop->loan, uv_backend_fd(&loop->uv), loop->until, now);
}

/* Like turn(), for a loop that is offered. No borrower touches `busy`. */
static void turn_after_offer(struct dbr_loop *loop, uint64_t begin)
{
    uint64_t end = begin + loop->busy.us * NS_PER_US;
    bool polls = end > begin;
    while (!dbr_loan_reclaim(&loop->loan, !polls)) {
        if (polls) {
            dbr_thread_yield();
            polls = uv_hrtime() < end && !dbr_loan_is_taken(&loop->loan);
        }
    }
    dbr_busy_poll_waited(&loop->busy, (uv_hrtime() - begin) / NS_PER_US);
    if (!loop->ended) {
        run_callbacks(loop, UV_RUN_NOWAIT);
    }
}

/* When the poll that began at `before` woke up, or should have, if a timer was late:
 * after the whole process was stopped, the poll has slept too long. */
static uint64_t woken_at(const struct dbr_loop *loop, uint64_t before, dbr_time until)
{
    uint64_t woken = loop->woken != 0 ? loop->woken : uv_hrtime();
    bool is_late = until < woken / NS_PER_MS;
    return is_late && until * NS_PER_MS > before ? until * NS_PER_MS : woken;
}

static void tell_ticked(const struct dbr_loop *loop)
{
    if (loop->handler->ticked != NULL) {
        loop->handler->ticked(loop->data);
    }
}

void dbr_loop_run(struct dbr_loop *loop)
{
    uint64_t woken = uv_hrtime();
    while (!loop->ended && tick(loop, dbr_loop_now())) {
        uint64_t before = uv_hrtime();
        dbr_window_add(&loop->lag, (before - woken) / 1000, before / NS_PER_MS);
        dbr_histogram_add(&loop->lags, (before - woken) / 1000);
        bool is_offered = offer(loop, before / NS_PER_MS);
        tell_ticked(loop);
        if (is_offered) {
            turn_after_offer(loop, before);
        } else {
            turn(loop, &loop->busy, loop->until);
        }
        woken = woken_at(loop, before, loop->until);
        expire(loop, dbr_loop_now());
    }
    tell_ticked(loop);
    close_all(loop);
}

const struct dbr_window *dbr_loop_lag(const struct dbr_loop *loop)
{
    return &loop->lag;
}

const struct dbr_histogram *dbr_loop_lags(const struct dbr_loop *loop)
{
    return &loop->lags;
}

void dbr_loop_busy_poll(struct dbr_loop *loop, uint32_t max_us)
{
    loop->busy.max_us = max_us;
}

void dbr_loop_pause_poll(struct dbr_loop *loop, bool is_paused)
{
    loop->poll_paused = is_paused;
}

void dbr_loop_end(struct dbr_loop *loop)
{
    loop->ended = true;
}
