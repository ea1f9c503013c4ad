/* The feed of a watch or a reader in a trial (trial.h). Its owner closes it now and then,
 * and opens it again at any node. */
#ifndef DBR_TEST_SIM_TRIAL_FEEDS_H
#define DBR_TEST_SIM_TRIAL_FEEDS_H

#include "trial.h"

struct sim_feed {
    debros_feed id;
    int node;
    uint64_t incarnation; /* of the node */
    bool is_starting, is_on;
};

/* Takes its events, or closes it. True: it must be opened. */
static inline bool sim_feed_tick(struct sim_trial *t, struct sim_feed *feed)
{
    const struct sim_node *node = &t->w.nodes[feed->node];
    if (node->core == NULL || node->incarnation != feed->incarnation) {
        feed->is_on = false;
    }
    if (feed->is_on && sim_is_usable(&t->w, feed->node) && sim_trial_pick(t, 10) == 0) {
        feed->is_on = t->is_healed || sim_trial_pick(t, 30) != 0;
        if (feed->is_on) {
            dbr_core_drained(node->core, feed->id, SIZE_MAX, SIZE_MAX, t->w.now);
        } else {
            dbr_core_close_feed(node->core, feed->id, t->w.now);
        }
        sim_drain(&t->w, feed->node);
    }
    return !feed->is_on && !feed->is_starting && sim_trial_pick(t, 30) == 0;
}

/* The ids of the owner `i` of `n` leave `i` when they are divided by `n`. */
static inline void sim_feed_open(struct sim_trial *t, struct sim_feed *feed,
                                 struct sim_op *op, debros_feed i, debros_feed n)
{
    *feed = (struct sim_feed){.id = (feed->id / n + 1) * n + i,
                              .node = op->node,
                              .incarnation = t->w.nodes[op->node].incarnation,
                              .is_starting = true};
    op->request.feed = feed->id;
}

/* Instead of the nemesis. A majority goes on, so a feed that is cut off misses much. The
 * member that fails often fails again while it catches up. */
static inline void sim_feeds_torment(struct sim_trial *t)
{
    struct sim_world *w = &t->w;
    int client = w->n_nodes - 1;
    int victim = 0;
    for (dbr_time end = w->now + w->config.fault_ms;
         w->now < end && w->result->why[0] == '\0'; w->result->n_faults++) {
        victim = sim_trial_pick(t, 2) == 0 ? victim : sim_trial_pick(t, client);
        w->group[client] = sim_trial_pick(t, 3) == 0 ? 2 : 0;
        if (sim_trial_pick(t, 3) == 0) {
            w->group[victim] = 1;
        } else if (w->nodes[victim].core != NULL) {
            sim_crash_node(w, victim, sim_trial_pick(t, 2) == 0);
        }
        sim_trial_pass(t, 10U << sim_trial_pick(t, 10), true);
        memset(w->group, 0, sizeof(w->group));
        if (w->nodes[victim].core == NULL) {
            sim_start_node(w, victim);
        }
        sim_trial_pass(t, 10U << sim_trial_pick(t, 9), true);
    }
}

/* With [--single 1], the scenario has that torment. */
static inline int sim_feeds_main(struct sim_scenario scenario, int argc, char **argv)
{
    scenario.torment =
        sim_option(argc, argv, "--single", 0) != 0 ? sim_feeds_torment : NULL;
    return sim_trial_main(&scenario, argc, argv);
}

#endif
