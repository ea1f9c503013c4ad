/* Groups under faults: a trial (trial.h) with three namespaces in two groups. In half of
 * the runs a member is removed, so that its replicas move. */
#include "trial.h"

#define REMOVED 2 /* the node */

struct removal {
    char peer[DBR_PEER_ID_TEXT_SIZE];
    bool is_wanted, is_busy;
};

static void start(struct sim_trial *t)
{
    struct removal *removal = t->data;
    removal->is_wanted = t->w.config.n_nodes > 3 && t->w.config.seed % 2 == 0;
    t->w.nodes[REMOVED].is_removed = removal->is_wanted;
    dbr_peer_id_text(&t->w.nodes[REMOVED].id, removal->peer);
}

static void on_removed(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct removal *removal = t->data;
    (void)call;
    removal->is_busy = false;
    removal->is_wanted = status != 0 && status != DEBROS_ENOTFOUND;
}

static void tick(struct sim_trial *t)
{
    struct removal *removal = t->data;
    if (!removal->is_wanted || removal->is_busy || t->n_ready < t->scenario->n_spaces ||
        sim_trial_pick(t, 100) != 0) {
        return;
    }
    struct sim_call *call = sim_trial_call(t, DBR_REQUEST_REMOVE, 0);
    if (call != NULL) {
        call->op->request.target = removal->peer;
        removal->is_busy = true;
        sim_trial_send(t, call, on_removed);
    }
}

static bool is_done(struct sim_trial *t)
{
    const struct removal *removal = t->data;
    return !removal->is_wanted;
}

int main(int argc, char **argv)
{
    static const struct sim_scenario scenario = {
        .n_spaces = 3,
        .groups = {DEBROS_NEW_GROUP, DEBROS_NEW_GROUP, 1},
        .data_size = sizeof(struct removal),
        .start = start,
        .tick = tick,
        .is_done = is_done};
    return sim_trial_main(&scenario, argc, argv);
}
