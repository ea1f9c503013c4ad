#include "driver/worker.h"

#include "base/alloc.h"
#include "base/check.h"
#include "debros.h"
#include "driver/wake.h"
#include "os/clock.h"
#include "os/mutex.h"
#include "os/thread.h"

struct worker_thread {
    struct dbr_worker *worker;
    size_t number;
    struct dbr_thread thread;
};

struct dbr_worker {
    struct dbr_worker_config config;
    struct dbr_wake *wake;
    struct dbr_mutex lock;
    struct dbr_cond changed;
    /* The following fields are protected by `lock`. */
    struct dbr_chain waiting;
    struct dbr_chain done;
    size_t n_waiting; /* counted only with several threads */
    size_t n_running;
    bool finishing; /* ends when no job waits */
    bool ending;    /* ends now */
    /* Used only by the loop's thread. */
    struct worker_thread threads[DBR_WORKER_MAX_THREADS];
    size_t n_started;
};

/* False: the thread has to end. */
static bool next_batch(struct dbr_worker *worker, struct dbr_chain *batch)
{
    while (worker->waiting.head == NULL && !worker->finishing && !worker->ending) {
        dbr_cond_wait(&worker->changed, &worker->lock);
    }
    if (worker->ending || worker->waiting.head == NULL) {
        return false;
    }
    if (worker->config.n_threads > 1) {
        dbr_chain_push(batch, dbr_chain_pop(&worker->waiting));
        worker->n_waiting--;
    } else {
        dbr_chain_append(batch, &worker->waiting);
    }
    return true;
}

static void *thread_main(void *data)
{
    struct worker_thread *self = data;
    struct dbr_worker *worker = self->worker;
    struct dbr_chain batch;
    dbr_chain_init(&batch, worker->config.link_offset);
    dbr_mutex_lock(&worker->lock);
    while (next_batch(worker, &batch)) {
        worker->n_running++;
        dbr_mutex_unlock(&worker->lock);
        worker->config.run(worker->config.data, worker, self->number, batch.head);
        dbr_mutex_lock(&worker->lock);
        worker->n_running--;
        bool first = worker->done.head == NULL;
        dbr_chain_append(&worker->done, &batch);
        if (first) {
            /* Release the lock first, so that the woken thread can take it at once. */
            dbr_mutex_unlock(&worker->lock);
            dbr_wake_send(worker->wake);
            dbr_mutex_lock(&worker->lock);
        }
    }
    dbr_mutex_unlock(&worker->lock);
    return NULL;
}

static void on_wake(void *data)
{
    struct dbr_worker *worker = data;
    struct dbr_chain jobs;
    dbr_chain_init(&jobs, worker->config.link_offset);
    dbr_mutex_lock(&worker->lock);
    if (!worker->finishing && !worker->ending) {
        dbr_chain_append(&jobs, &worker->done);
    }
    dbr_mutex_unlock(&worker->lock);
    if (jobs.head != NULL) {
        worker->config.done(worker->config.data, jobs.head);
    }
}

/* Until there are `n`. */
static int start_threads(struct dbr_worker *worker, size_t n)
{
    for (size_t i = worker->n_started; i < n && i < worker->config.n_threads; i++) {
        struct worker_thread *t = &worker->threads[i];
        t->worker = worker;
        t->number = i;
        const char *name = worker->config.name;
        int err = worker->config.has_small_stacks
                      ? dbr_thread_start_small(&t->thread, name, thread_main, t)
                      : dbr_thread_start(&t->thread, name, thread_main, t);
        if (err != 0) {
            return err;
        }
        worker->n_started++;
    }
    return 0;
}

int dbr_worker_create(struct dbr_worker **out, struct dbr_loop *loop,
                      const struct dbr_worker_config *config)
{
    *out = NULL;
    dbr_assert(config->n_threads >= 1 && config->n_threads <= DBR_WORKER_MAX_THREADS);
    struct dbr_worker *worker = dbr_calloc(1, sizeof(*worker));
    if (worker == NULL) {
        return DEBROS_ENOMEM;
    }
    worker->config = *config;
    dbr_chain_init(&worker->waiting, config->link_offset);
    dbr_chain_init(&worker->done, config->link_offset);
    int err = dbr_wake_open(&worker->wake, loop, on_wake, worker);
    if (err != 0) {
        dbr_free(worker);
        return err;
    }
    dbr_mutex_init(&worker->lock);
    dbr_cond_init(&worker->changed);
    /* From here on the loop also uses the wake object. After an error the caller gets a
     * stopped worker and frees it as usual. */
    *out = worker;
    err = start_threads(worker, config->n_threads - config->n_later);
    if (err != 0) {
        dbr_worker_stop(worker, false);
    }
    return err;
}

int dbr_worker_start(struct dbr_worker *worker)
{
    return start_threads(worker, 1);
}

void dbr_worker_add(struct dbr_worker *worker, struct dbr_chain *jobs)
{
    size_t n = 0;
    for (const void *job = jobs->head; job != NULL && worker->config.n_threads > 1;
         job = dbr_chain_next(jobs, job)) {
        n++;
    }
    dbr_mutex_lock(&worker->lock);
    dbr_chain_append(&worker->waiting, jobs);
    worker->n_waiting += n;
    size_t needed = worker->finishing ? 0 : worker->n_waiting + worker->n_running;
    dbr_mutex_unlock(&worker->lock);
    (void)start_threads(worker, needed); /* without one, the job waits for a busy one */
    if (worker->config.n_threads > 1) {
        dbr_cond_broadcast(&worker->changed);
    } else {
        dbr_cond_signal(&worker->changed);
    }
}

bool dbr_worker_is_idle(struct dbr_worker *worker)
{
    dbr_mutex_lock(&worker->lock);
    bool idle = worker->waiting.head == NULL && worker->n_running == 0 &&
                worker->done.head == NULL && !worker->finishing && !worker->ending;
    dbr_mutex_unlock(&worker->lock);
    return idle;
}

bool dbr_worker_pause(struct dbr_worker *worker, uint32_t ms)
{
    uint64_t until_us = dbr_clock_after_ms(ms);
    dbr_mutex_lock(&worker->lock);
    bool has_time = true;
    while (!worker->finishing && !worker->ending && has_time) {
        has_time = dbr_cond_wait_until(&worker->changed, &worker->lock, until_us);
    }
    bool go_on = !worker->finishing && !worker->ending;
    dbr_mutex_unlock(&worker->lock);
    return go_on;
}

void dbr_worker_stop(struct dbr_worker *worker, bool finish)
{
    dbr_mutex_lock(&worker->lock);
    worker->finishing = true;
    worker->ending = worker->ending || !finish;
    dbr_cond_broadcast(&worker->changed);
    dbr_mutex_unlock(&worker->lock);
    for (size_t i = 0; i < worker->n_started; i++) {
        dbr_thread_join(worker->threads[i].thread);
    }
    worker->n_started = 0;
}

void *dbr_worker_take(struct dbr_worker *worker)
{
    dbr_assert(worker->n_started == 0);
    void *job = dbr_chain_pop(&worker->done);
    return job != NULL ? job : dbr_chain_pop(&worker->waiting);
}

void dbr_worker_free(struct dbr_worker *worker)
{
    if (worker == NULL) {
        return;
    }
    dbr_assert(worker->n_started == 0);
    dbr_assert(worker->done.head == NULL && worker->waiting.head == NULL);
    dbr_wake_free(worker->wake);
    dbr_cond_finish(&worker->changed);
    dbr_mutex_finish(&worker->lock);
    dbr_free(worker);
}
