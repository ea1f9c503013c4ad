/* The routes of a client under faults: a trial (trial.h) with five namespaces in four
 * groups, in which the client makes most requests. When all is at rest again, none of its
 * requests is forwarded. */
#include "trial.h"

#include <stdio.h>

#include "frame/frame.h"
#include "group/status.h"
#include "sql/activity/stats.h"

#define QUIET_MS 1000
#define LEARN_MS 40000 /* the faults have made the pauses between dials long */

static uint64_t forwards(const struct sim_world *w)
{
    uint64_t n = 0;
    for (int i = 0; i < w->config.n_nodes; i++) {
        if (w->nodes[i].phase == SIM_MEMBER) {
            n += dbr_router_stats(w->nodes[i].core->router)->forwards;
        }
    }
    return n;
}

static void start(struct sim_trial *t)
{
    t->client_percent = 70;
}

static void read_all(struct sim_trial *t)
{
    struct sim_world *w = &t->w;
    for (int space = 0; space < t->n_ready; space++) {
        struct sim_op *op =
            sim_ns_op(w, w->n_nodes - 1, DBR_REQUEST_QUERY, t->spaces[space].name);
        op->statements[0].sql = "SELECT 1";
        sim_op_must(w, op);
    }
    sim_step_until(w, w->now + 400);
}

static void check(struct sim_trial *t)
{
    struct sim_world *w = &t->w;
    dbr_time began = w->now;
    dbr_time quiet_since = w->now;
    while (w->now < quiet_since + QUIET_MS && w->result->why[0] == '\0') {
        uint64_t before = forwards(w);
        read_all(t);
        quiet_since = forwards(w) == before ? quiet_since : w->now;
        if (w->now > began + LEARN_MS) {
            sim_fail(w, "the requests of the client are still forwarded");
        }
    }
    (void)snprintf(t->summary, sizeof(t->summary), "no forwards after %llu ms",
                   (unsigned long long)(quiet_since - began));
}

int main(int argc, char **argv)
{
    static const struct sim_scenario scenario = {
        .n_spaces = 5,
        .groups = {DEBROS_NEW_GROUP, DEBROS_NEW_GROUP, DEBROS_NEW_GROUP, 1, 0},
        .start = start,
        .check = check};
    return sim_trial_main(&scenario, argc, argv);
}
