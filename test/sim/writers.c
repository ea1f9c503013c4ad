/* The long lane of a node: the clock of the budget, and the writer threads. A job runs at
 * one moment, and comes back at a later one. Between the two, the applier goes on. */
#include "frame/jobs.h"
#include "world.h"

#define LOOK_MS 10 /* a thread notices so soon that its write is abandoned */

enum { RUNS, RETURNS };

int64_t sim_budget_ms(void *world)
{
    static const uint8_t steps[16] = {DBR_LANE_BUDGET_MS, DBR_LANE_SHARE_MS, 2, 1};
    struct sim_world *w = world;
    bool is_random = w->faults && w->config.seed % 2 == 1;
    w->budget_ms += is_random ? steps[dbr_rng_below(&w->writer_rng, 16)] : w->look_ms;
    return w->budget_ms;
}

static dbr_time delay(struct sim_world *w)
{
    uint64_t max = dbr_rng_below(&w->writer_rng, 16) == 0 ? 600 : 16;
    return w->faults ? dbr_rng_below(&w->writer_rng, max) : 1;
}

static void push(struct sim_world *w, int i, struct dbr_apply_job *job, size_t phase,
                 dbr_time after)
{
    sim_push(w, (struct sim_event){.at = w->now + after,
                                   .type = SIM_WRITER,
                                   .node = i,
                                   .incarnation = w->nodes[i].incarnation,
                                   .len = phase,
                                   .write = job});
}

void sim_writer_add(struct sim_world *w, int i, struct dbr_apply_job *job)
{
    if (++w->nodes[i].n_writers > DBR_LANE_WRITERS) {
        sim_fail(w, "node %d has more long writes than threads", i);
    }
    sim_seen(w, SIM_SEEN_LONG);
    push(w, i, job, RUNS, delay(w));
}

void sim_writer_event(struct sim_world *w, int i, struct dbr_apply_job *job, size_t phase)
{
    struct sim_node *node = &w->nodes[i];
    if (phase == RETURNS) {
        bool waits = w->now < w->writers_busy_until &&
                     !atomic_load(&job->write.requests->is_abandoned);
        if (waits) {
            push(w, i, job, RETURNS, LOOK_MS);
            return;
        }
        node->n_writers--;
        sim_short(w);
        dbr_core_job_done(node->core, DBR_JOB_WRITER, job, w->now);
        sim_enough(w);
        sim_drain(w, i);
        return;
    }
    dbr_store_write_long(node->store, job);
    sim_trace(w, "n%d long write: %s", i, debros_err_name(job->status));
    if (job->status == DEBROS_EAGAIN) {
        sim_seen(w, SIM_SEEN_LONG_LOST);
    }
    push(w, i, job, RETURNS, delay(w));
    if (node->is_doomed) {
        sim_crash_and_return(w, i);
    }
}

void sim_writers_drop(struct sim_world *w, int i)
{
    for (size_t k = 0; k < w->timeline.n; k++) {
        struct sim_event *event = timeline_event(&w->timeline, k);
        if (event->type == SIM_WRITER && event->node == i) {
            dbr_apply_job_destroy(event->write);
            event->write = NULL;
        }
    }
    w->nodes[i].n_writers = 0;
}
