/* Placement under faults: a trial (trial.h) with the setting groups=auto. Members are
 * replaced after a short silence, and an operator moves replicas at random. At the end
 * each member must have its share of the replicas and of the leaders. */
#include <stdio.h>

#include "trial.h"

#define REPLACE_MS 2000
#define EVEN_MS    240000

struct mover {
    char peers[2][DBR_PEER_ID_TEXT_SIZE];
    bool is_busy;
    int n_moves;
};

static void set(struct sim_trial *t, const char *setting, uint64_t value)
{
    struct sim_op *op = sim_ns_op(&t->w, sim_trial_node(t), DBR_REQUEST_NS_SET, "*");
    op->request.subject = setting;
    op->request.number = value;
    sim_op_must(&t->w, op);
}

static void start(struct sim_trial *t)
{
    set(t, "replace_after", REPLACE_MS);
    set(t, "groups", 1);
}

static void on_moved(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct mover *mover = t->data;
    (void)call;
    mover->is_busy = false;
    mover->n_moves += status == 0;
}

static void tick(struct sim_trial *t)
{
    struct mover *mover = t->data;
    bool is_due = !mover->is_busy && !t->is_healed && sim_trial_pick(t, 50) == 0;
    struct sim_call *call = is_due ? sim_trial_call(t, DBR_REQUEST_GROUP_MOVE, 0) : NULL;
    if (call == NULL) {
        return;
    }
    for (int i = 0; i < 2; i++) {
        int node = sim_trial_pick(t, t->w.config.n_nodes);
        dbr_peer_id_text(&t->w.nodes[node].id, mover->peers[i]);
    }
    call->op->request.number = 1 + (uint64_t)sim_trial_pick(t, 6);
    call->op->request.subject = mover->peers[0];
    call->op->request.note = mover->peers[1];
    mover->is_busy = true;
    sim_trial_send(t, call, on_moved);
}

/* NULL: it is even. */
static const char *uneven(const struct sim_world *w)
{
    int assignments[SIM_NODES_MAX] = {0};
    int led[SIM_NODES_MAX] = {0};
    const struct dbr_directory *directory = sim_directory(w);
    if (sim_unsettled(w) != NULL) {
        return sim_unsettled(w);
    }
    for (size_t i = 0; i < directory->n_assignments; i++) {
        const struct dbr_assignment *assignment = &directory->assignments[i];
        int node = sim_node_of(w, &assignment->peer);
        assignments[node] += dbr_assignment_is_live(assignment);
        if (dbr_directory_find(directory, assignment->group)->leader ==
            assignment->number) {
            led[node]++;
            if (sim_group_leader(w, assignment->group) != node) {
                return "a replica should lead, and does not";
            }
        }
    }
    for (int a = 0; a < w->config.n_nodes; a++) {
        for (int b = 0; b < w->config.n_nodes; b++) {
            if (assignments[a] > assignments[b] + 1 || led[a] > led[b] + 2) {
                return "a member has too many replicas, or leads too many";
            }
        }
    }
    return NULL;
}

static void check(struct sim_trial *t)
{
    const struct mover *mover = t->data;
    set(t, "groups", 1); /* it ends the pins */
    for (int ms = 0; ms < EVEN_MS && uneven(&t->w) != NULL; ms += 1000) {
        sim_trial_pass(t, 1000, false);
    }
    if (uneven(&t->w) != NULL) {
        sim_fail(&t->w, "%s", uneven(&t->w));
        return;
    }
    const struct dbr_directory *directory = sim_directory(&t->w);
    snprintf(
        t->summary, sizeof(t->summary), "%d moves by hand, %llu replicas ever",
        mover->n_moves,
        (unsigned long long)directory->assignments[directory->n_assignments - 1].number);
}

int main(int argc, char **argv)
{
    static const struct sim_scenario scenario = {
        .n_spaces = 4,
        .groups = {DEBROS_ANY_GROUP, DEBROS_ANY_GROUP, DEBROS_ANY_GROUP,
                   DEBROS_ANY_GROUP},
        .data_size = sizeof(struct mover),
        .start = start,
        .tick = tick,
        .check = check};
    return sim_trial_main(&scenario, argc, argv);
}
