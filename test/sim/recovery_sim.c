/* Both recoveries in a trial (trial.h), with power failures all the time. No acknowledged
 * write is lost, no revoked key writes again, and no folder is deleted.
 *
 * An even seed loses group 0, and recovers it from a member that was cut off for a while.
 * An odd one loses all replicas of a group but its leader; they return later. */
#include "disaster.h"
#include "trial.h"

#define LATE "late" /* is made while that member is cut off */

struct disaster {
    uint64_t folders[SIM_NODES_MAX];
};

static bool goes_on(const struct sim_trial *t)
{
    return t->w.result->why[0] == '\0';
}

/* The load runs, and the power of `node` fails now and then. */
static void shake(struct sim_trial *t, int node, int times)
{
    for (int i = 0; i < times; i++) {
        sim_trial_pass(t, 10 + (dbr_time)sim_trial_pick(t, 4000), true);
        if (t->w.nodes[node].phase == SIM_MEMBER) {
            sim_crash_node(&t->w, node, true);
            sim_start_node(&t->w, node);
        }
    }
}

static void recover(struct sim_trial *t, int node, uint32_t group)
{
    if (sim_recover(&t->w, node, group, false) != 0) {
        sim_fail(&t->w, "node %d cannot recover group %u", node, group);
    }
    sim_turn_on(&t->w, node);
}

static void note_folders(struct sim_trial *t)
{
    struct disaster *d = t->data;
    for (int i = 0; i < t->w.config.n_nodes; i++) {
        d->folders[i] = sim_folders(&t->w, i);
    }
}

static void late_sql(struct sim_trial *t, int node, enum dbr_request_type type,
                     const char *sql)
{
    struct sim_op *op = sim_ns_op(&t->w, node, type, LATE);
    op->request.number = type == DBR_REQUEST_NS_CREATE_IN ? DEBROS_NEW_GROUP : 0;
    op->statements[0].sql = sql;
    sim_op_must(&t->w, op);
}

static void lose_group_0(struct sim_trial *t)
{
    struct sim_world *w = &t->w;
    int n = w->config.n_nodes;
    int behind = sim_trial_pick(t, 3);
    sim_trial_pass(t, 500, true); /* the load expects its namespaces */
    w->group[behind] = 1;
    sim_trial_pass(t, 4000, true);
    sim_turn_off(w, behind);
    sim_trial_pass(t, 1000, true);
    late_sql(t, (behind + 1) % n, DBR_REQUEST_NS_CREATE_IN, "");
    late_sql(t, (behind + 1) % n, DBR_REQUEST_EXEC, "CREATE TABLE t(id)");
    sim_trial_pass(t, 10 + (dbr_time)sim_trial_pick(t, 3000), true);
    for (int i = 0; i < w->n_nodes; i++) {
        sim_turn_off(w, i);
    }
    note_folders(t);
    w->group[behind] = 0;
    recover(t, behind, 0);
    shake(t, behind, 2);
    if (w->config.seed % 4 == 0) { /* once more, before any group has reported */
        sim_turn_off(w, behind);
        recover(t, behind, 0);
        shake(t, behind, 1);
    }
    for (int k = 0, first = sim_trial_pick(t, n); k < n && goes_on(t); k++) {
        if ((first + k) % n != behind) {
            sim_rejoin(w, (first + k) % n, behind);
            shake(t, (first + k) % n, 1);
        }
    }
}

static void lose_group_1(struct sim_trial *t)
{
    struct sim_world *w = &t->w;
    struct disaster *d = t->data;
    int holders[SIM_NODES_MAX];
    sim_settle(w, 60000);
    int n = sim_holders(holders, w, 1);
    int leader = sim_group_leader(w, 1);
    note_folders(t);
    d->folders[leader] = 0; /* its folder gets another name */
    for (int i = 0; i < n; i++) {
        sim_turn_off(w, holders[i]);
    }
    recover(t, leader, 1);
    for (int i = 0; i < 40 && sim_group_of(w, "a") <= 1 && goes_on(t); i++) {
        shake(t, leader, 1);
    }
    for (int i = 0; i < 4; i++) { /* while it makes the folder of the successor */
        sim_trial_pass(t, 10 + (dbr_time)sim_trial_pick(t, 600), true);
        sim_crash_node(w, leader, true);
        sim_start_node(w, leader);
    }
    sim_trial_pass(t, (dbr_time)sim_trial_pick(t, 8000), true);
    for (int i = 0; i < n; i++) {
        if (holders[i] != leader) {
            sim_turn_on(w, holders[i]);
        }
    }
    sim_trial_pass(t, 5000, true);
}

static void torment(struct sim_trial *t)
{
    (t->w.config.seed % 2 == 0 ? lose_group_0 : lose_group_1)(t);
}

/* Group 0 must keep its majority when three members are off. */
static void configure(struct sim_config *config)
{
    config->n_nodes = config->seed % 2 != 0 && config->n_nodes < 7 ? 7 : config->n_nodes;
}

static void check(struct sim_trial *t)
{
    const struct disaster *d = t->data;
    for (int i = 0; i < t->w.config.n_nodes; i++) {
        if ((d->folders[i] & ~sim_folders(&t->w, i)) != 0) {
            sim_fail(&t->w, "node %d has deleted a folder", i);
        }
    }
    if (t->w.config.seed % 2 == 0) {
        late_sql(t, sim_trial_node(t), DBR_REQUEST_EXEC, "INSERT INTO t VALUES(1)");
    }
}

int main(int argc, char **argv)
{
    static const struct sim_scenario scenario = {.n_spaces = 2,
                                                 .groups = {DEBROS_NEW_GROUP, 1},
                                                 .data_size = sizeof(struct disaster),
                                                 .configure = configure,
                                                 .torment = torment,
                                                 .check = check};
    return sim_trial_main(&scenario, argc, argv);
}
