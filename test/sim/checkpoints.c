/* The checkpoint thread of the simulated nodes. A step runs at a moment of its own, and
 * the core hears of it later. The applier works before, between and after these two. */
#include "frame/jobs.h"
#include "world.h"

#define CRASH_ODDS 300 /* of a power failure that waits for this step */

static void push(struct sim_world *w, int i, enum sim_event_type type, dbr_time delay)
{
    sim_push(w, (struct sim_event){.at = w->now + delay,
                                   .type = type,
                                   .node = i,
                                   .incarnation = w->nodes[i].incarnation});
}

void sim_checkpoint_add(struct sim_world *w, int i, struct dbr_apply_job *job)
{
    struct sim_node *node = &w->nodes[i];
    if (node->checkpoint_step != NULL) {
        sim_fail(w, "node %d has two jobs for the checkpoint thread", i);
    }
    uint64_t spread = w->now < node->disk_slow_until ? 400 : 10;
    node->checkpoint_step = job;
    node->has_step_run = false;
    if (sim_torments(w) && dbr_rng_below(&w->aim_rng, CRASH_ODDS) == 0) {
        push(w, i, SIM_CRASH, 0);
    }
    push(w, i, SIM_CHECKPOINT_STEP, 1 + dbr_rng_below(&w->disk_rng, spread));
}

void sim_checkpoint_event(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    struct dbr_apply_job *job = node->checkpoint_step;
    if (!node->has_step_run) {
        node->has_step_run = true;
        dbr_store_checkpoint_step(node->store, job);
        sim_trace(w, "n%d move: %s", i, debros_err_name(job->status));
        if (node->is_doomed) {
            sim_crash_and_return(w, i);
        } else {
            push(w, i, SIM_CHECKPOINT_STEP, dbr_rng_below(&w->disk_rng, 4));
        }
        return;
    }
    if (job->step.needs_plan) {
        sim_seen(w, SIM_SEEN_WAL_CHECKPOINT);
    }
    node->checkpoint_step = NULL;
    sim_short(w);
    dbr_core_job_done(node->core, DBR_JOB_CHECKPOINT, job, w->now);
    sim_enough(w);
    sim_drain(w, i);
}

void sim_checkpoint_drop(struct sim_world *w, int i)
{
    dbr_apply_job_destroy(w->nodes[i].checkpoint_step);
    w->nodes[i].checkpoint_step = NULL;
}

void sim_checkpoint_crash(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    sim_seen(w, SIM_SEEN_CRASH_STEP);
    sim_disk_crash_after(node->disk, dbr_rng_below(&w->aim_rng, 6));
    dbr_store_checkpoint_step(node->store, node->checkpoint_step);
}
