#include "runtime/workers/readers.h"

#include "base/alloc.h"
#include "driver/loop.h"
#include "driver/wake.h"
#include "os/clock.h"
#include "os/mutex.h"
#include "os/thread.h"
#include "sql/read/lanes.h"

#define US_PER_MS 1000u

struct reader {
    struct dbr_readers *all;
    size_t number;
    struct dbr_thread thread;
    struct dbr_cond wake;
    /* Guarded by the lock. */
    bool is_busy;
    uint64_t wakes_at; /* an idle thread looks for a job then */
    /* Used only by its thread. */
    bool has_looked;
    uint64_t look_at;
};

struct dbr_readers {
    struct dbr_readers_config config;
    struct dbr_wake *wake;
    struct dbr_mutex lock;
    struct dbr_cond turn; /* paused reads wait for it */
    /* Guarded by the lock. */
    struct dbr_read_lanes lanes;
    struct reader readers[DBR_READERS];
    size_t n_started;
    bool is_told; /* the node thread will look for jobs that are done */
    bool is_ending;
    /* Used only by the node thread. */
    bool has_large;
    dbr_time large_at; /* the next large result waits until then */
};

static void wait_for(struct dbr_readers *all, struct dbr_cond *cond, uint64_t time_us)
{
    (void)dbr_cond_wait_until(cond, &all->lock, dbr_clock_now_us() + time_us);
}

/* ---- The threads ---- */

static void *reader_main(void *data);

static int start_thread(struct dbr_readers *all)
{
    struct reader *r = &all->readers[all->n_started];
    int err = dbr_thread_start(&r->thread, "debros-read", reader_main, r);
    all->n_started += err == 0;
    return err;
}

/* Unlocks, and wakes whoever has work now. The first idle thread is preferred, so that
 * the others open no connections. Without a thread, the job waits for a busy one. */
static void unlock(struct dbr_readers *all)
{
    struct reader *idle = NULL;
    uint64_t at = all->is_ending ? DBR_READ_NEVER : dbr_read_lanes_deadline(&all->lanes);
    for (size_t i = 0; i < all->n_started && idle == NULL && at != DBR_READ_NEVER; i++) {
        idle = all->readers[i].is_busy ? NULL : &all->readers[i];
    }
    if (idle == NULL && at != DBR_READ_NEVER && all->n_started < DBR_READERS) {
        (void)start_thread(all);
    }
    bool wakes = idle != NULL && at < idle->wakes_at;
    if (wakes) {
        idle->wakes_at = 0;
    }
    bool tells =
        !all->is_told && (all->lanes.done.head != NULL || all->lanes.large.head != NULL);
    all->is_told = all->is_told || tells;
    dbr_mutex_unlock(&all->lock);
    if (wakes) {
        dbr_cond_signal(&idle->wake);
    }
    if (tells) {
        dbr_wake_send(all->wake);
    }
}

/* SQLite calls it every thousand steps. The first call does not count: a short read may
 * be old then only because its thread has had no processor. */
static bool may_go_on(void *data)
{
    struct reader *r = data;
    struct dbr_readers *all = r->all;
    if (!r->has_looked || dbr_loop_now_us() < r->look_at) {
        r->has_looked = true;
        return true;
    }
    dbr_mutex_lock(&all->lock);
    enum dbr_read_verdict verdict =
        dbr_read_lanes_look(&all->lanes, r->number, dbr_loop_now_us());
    dbr_cond_broadcast(&all->turn);
    unlock(all);
    if (verdict == DBR_READ_PAUSE) {
        dbr_mutex_lock(&all->lock);
        while ((verdict = dbr_read_lanes_look(&all->lanes, r->number,
                                              dbr_loop_now_us())) == DBR_READ_PAUSE) {
            wait_for(all, &all->turn, DBR_READ_BUDGET_US);
        }
        dbr_mutex_unlock(&all->lock);
    }
    r->look_at = verdict == DBR_READ_GO ? dbr_loop_now_us() + DBR_READ_BUDGET_US : 0;
    return verdict == DBR_READ_GO;
}

/* Called with the lock, and returns with it. Returns the time of the end. */
static uint64_t run_job(struct reader *r, struct dbr_query_job *job, uint64_t now)
{
    struct dbr_readers *all = r->all;
    r->is_busy = true;
    unlock(all);
    r->has_looked = false;
    r->look_at = now + DBR_READ_BUDGET_US;
    job->lane = (struct dbr_query_lane){.may_go_on = may_go_on, .data = r};
    all->config.run(all->config.data, job, r->number);
    dbr_mutex_lock(&all->lock);
    if (all->lanes.readers[r->number].state != DBR_READER_SHORT) {
        dbr_cond_broadcast(&all->turn);
    }
    now = dbr_loop_now_us();
    dbr_read_lanes_end(&all->lanes, r->number, now);
    r->is_busy = false;
    return now;
}

/* A thread that has only stood in for a busy one gives the work back. */
static bool is_first_idle(const struct reader *r)
{
    size_t i = 0;
    while (r->all->readers[i].is_busy) {
        i++;
    }
    return i == r->number || r->number < DBR_READ_QUICK_RUNNING;
}

static void sleep_until_needed(struct reader *r, uint64_t now)
{
    struct dbr_readers *all = r->all;
    r->wakes_at =
        is_first_idle(r) ? dbr_read_lanes_deadline(&all->lanes) : DBR_READ_NEVER;
    uint64_t at = r->wakes_at;
    unlock(all);
    dbr_mutex_lock(&all->lock);
    if (all->is_ending || r->wakes_at != at || at <= now) {
        return;
    }
    if (at == DBR_READ_NEVER) {
        dbr_cond_wait(&r->wake, &all->lock);
    } else {
        wait_for(all, &r->wake, at - now);
    }
}

static void *reader_main(void *data)
{
    struct reader *r = data;
    struct dbr_readers *all = r->all;
    dbr_mutex_lock(&all->lock);
    uint64_t now = dbr_loop_now_us();
    while (!all->is_ending) {
        struct dbr_query_job *job =
            is_first_idle(r) ? dbr_read_lanes_start(&all->lanes, r->number, now) : NULL;
        if (job != NULL) {
            now = run_job(r, job, now);
        } else {
            sleep_until_needed(r, now);
            now = dbr_loop_now_us();
        }
    }
    dbr_mutex_unlock(&all->lock);
    return NULL;
}

/* ---- The node thread ---- */

/* After a large result, the node thread has as much time for other work as it has spent
 * on this result. */
bool dbr_readers_expire(struct dbr_readers *all)
{
    if (all == NULL || !all->has_large || dbr_loop_now() < all->large_at) {
        return false;
    }
    dbr_mutex_lock(&all->lock);
    struct dbr_query_job *job = dbr_read_lanes_take_large(&all->lanes);
    all->has_large = all->lanes.large.head != NULL;
    unlock(all);
    uint64_t begin = dbr_loop_now_us();
    all->config.done(all->config.data, job);
    all->large_at = dbr_loop_now() + (dbr_loop_now_us() - begin) / US_PER_MS;
    return true;
}

dbr_time dbr_readers_deadline(const struct dbr_readers *all)
{
    return all != NULL && all->has_large ? all->large_at : DBR_TIME_NEVER;
}

static void on_wake(void *data)
{
    struct dbr_readers *all = data;
    dbr_mutex_lock(&all->lock);
    struct dbr_query_job *jobs = dbr_read_lanes_take_done(&all->lanes);
    all->has_large = all->lanes.large.head != NULL;
    all->is_told = false;
    dbr_mutex_unlock(&all->lock);
    if (jobs != NULL) {
        all->config.done(all->config.data, jobs);
    }
}

void dbr_readers_add(struct dbr_readers *all, struct dbr_chain *jobs)
{
    dbr_mutex_lock(&all->lock);
    uint64_t now = dbr_loop_now_us();
    while (jobs->head != NULL) {
        dbr_read_lanes_add(&all->lanes, dbr_chain_pop(jobs), now);
    }
    unlock(all);
}

bool dbr_readers_are_idle(struct dbr_readers *all)
{
    dbr_mutex_lock(&all->lock);
    bool is_idle = dbr_read_lanes_is_empty(&all->lanes);
    dbr_mutex_unlock(&all->lock);
    return is_idle;
}

int dbr_readers_create(struct dbr_readers **out, struct dbr_loop *loop,
                       const struct dbr_readers_config *config)
{
    struct dbr_readers *all = dbr_calloc(1, sizeof(*all));
    *out = all;
    if (all == NULL) {
        return DEBROS_ENOMEM;
    }
    all->config = *config;
    dbr_read_lanes_init(&all->lanes);
    dbr_mutex_init(&all->lock);
    dbr_cond_init(&all->turn);
    for (size_t i = 0; i < DBR_READERS; i++) {
        all->readers[i].all = all;
        all->readers[i].number = i;
        dbr_cond_init(&all->readers[i].wake);
    }
    int err = dbr_wake_open(&all->wake, loop, on_wake, all);
    while (err == 0 && all->n_started < DBR_READERS_AT_START) {
        dbr_mutex_lock(&all->lock);
        err = start_thread(all);
        dbr_mutex_unlock(&all->lock);
    }
    return err;
}

void dbr_readers_destroy(struct dbr_readers *all)
{
    if (all == NULL) {
        return;
    }
    dbr_mutex_lock(&all->lock);
    all->is_ending = true; /* no thread starts from now on */
    dbr_mutex_unlock(&all->lock);
    for (size_t i = 0; i < all->n_started; i++) {
        dbr_cond_signal(&all->readers[i].wake);
        dbr_thread_join(all->readers[i].thread);
    }
    for (size_t i = 0; i < DBR_READERS; i++) {
        dbr_cond_finish(&all->readers[i].wake);
    }
    dbr_read_lanes_finish(&all->lanes);
    dbr_wake_free(all->wake);
    dbr_cond_finish(&all->turn);
    dbr_mutex_finish(&all->lock);
    dbr_free(all);
}
