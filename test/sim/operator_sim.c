/* See operator.h. The seed chooses the groups, the first members and the faults. */
#include <stdio.h>
#include <stdlib.h>

#include "frame/frame.h"
#include "membership/membership.h"
#include "operator.h"

#define SPACES     2
#define REPLACE_MS 8000
#define AWAY_MS    6000
#define DAY_MS     INT64_C(86400000)
#define MANY_SEEDS 100    /* in so many, each command must succeed */
#define FULL_SEEDS 100000 /* from this one on, disks get full */

enum layout { NO_GROUPS, OWN_GROUP, AUTO_GROUPS };

static struct sim_scenario scenario;
static int n_done[SIM_COMMANDS];

static enum layout layout_of(uint64_t seed)
{
    return seed % 2 == 0 ? NO_GROUPS : seed % 8 == 7 ? AUTO_GROUPS : OWN_GROUP;
}

static void configure(struct sim_config *config)
{
    enum layout layout = layout_of(config->seed);
    config->n_nodes = SIM_OPERATOR_NODES;
    config->n_late = config->seed % 7 < 4 ? 3 : (int)(config->seed % 7) - 4;
    config->voters = config->seed % 11 == 0 ? 5 : 0;
    config->nemesis = config->seed % 9 < 3 ? SIM_NEMESIS_MIXED : SIM_NEMESIS_NONE;
    config->stage_pages = 0;
    config->is_lean = config->seed % 13 != 0;
    if (config->seed >= FULL_SEEDS) {
        config->disk_reserve = SIM_OPERATOR_RESERVE;
        config->nemesis = SIM_NEMESIS_NONE; /* the judge must know what a leader hears */
    }
    scenario.groups[1] = layout == OWN_GROUP ? DEBROS_NEW_GROUP : DEBROS_ANY_GROUP;
}

static void start(struct sim_trial *t)
{
    static const int64_t errors_ms[] = {600000, -600000, 30 * DAY_MS, -30 * DAY_MS};
    struct sim_operator *o = t->data;
    struct sim_world *w = &t->w;
    struct dbr_keypair key;
    struct dbr_peer_id admin;
    for (int i = 0; i < SIM_OPERATOR_NODES; i++) {
        dbr_peer_id_text(&w->nodes[i].id, o->machines[i].id);
    }
    o->has_groups = layout_of(w->config.seed) != NO_GROUPS;
    o->wrong_clock = sim_trial_pick(t, SIM_OPERATOR_NODES);
    o->wrong_ms = errors_ms[sim_trial_pick(t, DBR_COUNT(errors_ms))];
    sim_set_for_all(w, "replace_after", REPLACE_MS);
    sim_set_for_all(w, "groups", layout_of(w->config.seed) == AUTO_GROUPS);
    /* Else node 0 would have the last admin key. */
    struct sim_op *op = sim_ns_op(w, 0, DBR_REQUEST_NS_GRANT, "*");
    dbr_keypair_generate(&key, &t->rng);
    dbr_peer_id_from_key(&admin, key.public_key);
    op->request.subject = dbr_peer_id_text(&admin, o->names);
    op->request.rights = DBR_RIGHTS_ALL;
    sim_op_must(w, op);
    sim_op_must(w, sim_ns_op(w, 0, DBR_REQUEST_NS_CREATE, SIM_OPERATOR_NS));
    op = sim_ns_op(w, 0, DBR_REQUEST_EXEC, SIM_OPERATOR_NS);
    op->statements[0].sql = "CREATE TABLE t(x)";
    sim_op_must(w, op);
    if (w->config.seed >= FULL_SEEDS) {
        sim_full_disks_start(t);
    }
}

/* ---- Machines ---------------------------------------------------------------------- */

/* Returns how many are away. */
static int tick_machines(struct sim_trial *t)
{
    struct sim_operator *o = t->data;
    int n_away = 0;
    sim_full_disks_tick(t);
    for (int i = 0; i < SIM_OPERATOR_NODES; i++) {
        struct sim_machine *machine = &o->machines[i];
        struct sim_node *node = &t->w.nodes[i];
        bool was_held = node->is_bulk_held;
        node->clock_ms = i == o->wrong_clock ? o->wrong_ms : 0;
        node->is_bulk_held = !t->is_healed && machine->fetches_until > t->w.now;
        if (was_held && !node->is_bulk_held && node->phase == SIM_MEMBER) {
            sim_bulk_start(&t->w, i);
        }
        if (machine->back_at != 0 && (machine->back_at <= t->w.now || t->is_healed)) {
            machine->back_at = 0;
            node->is_lost = false;
            sim_start_node(&t->w, i);
        }
        /* With a wrong clock, an invite can expire at once. */
        if (node->phase == SIM_JOINING && node->is_stopping) {
            sim_crash_node(&t->w, i, false);
            free(node->invite);
            node->invite = NULL;
        }
        n_away += machine->back_at != 0;
    }
    return n_away;
}

static void fail_machine(struct sim_trial *t)
{
    struct sim_operator *o = t->data;
    int i = sim_trial_pick(t, SIM_OPERATOR_NODES);
    if (t->w.nodes[i].phase != SIM_MEMBER || o->calm_until > t->w.now) {
        return;
    }
    if (sim_trial_pick(t, 2) == 0 && o->n_open == 0 && sim_judge_may_lose(t, i)) {
        sim_operator_end_machine(t, i);
        return;
    }
    o->machines[i].back_at = t->w.now + (dbr_time)sim_trial_pick(t, AWAY_MS);
    t->w.nodes[i].is_lost = true;
    sim_crash_node(&t->w, i, true);
}

/* ---- The scenario ------------------------------------------------------------------ */

/* Afterwards the operator removes the members that are gone, and waits for all removals.
 * False: nothing is left to do about this one. */
static bool tidy_up(struct sim_trial *t, int i)
{
    struct sim_operator *o = t->data;
    struct sim_machine *machine = &o->machines[i];
    struct sim_node *node = &t->w.nodes[i];
    int leader = sim_group_leader(&t->w, 0);
    if (leader < 0 || o->n_open > 0 || node->phase == SIM_JOINING) {
        return true;
    }
    node->is_removed = dbr_members_find(&t->w.nodes[leader].core->membership->members,
                                        &node->id) == NULL;
    if (node->is_removed != (machine->is_gone || !node->has_cluster)) {
        sim_operator_give(t, node->is_removed ? SIM_WAIT : SIM_REMOVE, i);
        return true;
    }
    return false;
}

static void tick(struct sim_trial *t)
{
    struct sim_operator *o = t->data;
    bool is_calm = tick_machines(t) == 0 && t->w.config.nemesis == SIM_NEMESIS_NONE &&
                   !o->fills_disks;
    int node = sim_trial_pick(t, SIM_OPERATOR_NODES);
    sim_judge_majorities(t, "a change of the voters");
    sim_judge_room(t, 0);
    if (t->is_healed) {
        sim_doctor_tick(t);
        (void)tidy_up(t, node);
    } else if (!t->w.faults) {
        return;
    } else if (sim_trial_pick(t, 20) == 0) {
        sim_operator_give_any(t);
    } else if (sim_trial_pick(t, 300) == 0) {
        fail_machine(t);
    } else if (o->fills_disks && sim_trial_pick(t, 200) == 0) {
        sim_doctor_ask_for_disks(t);
    } else if (is_calm && o->has_groups && sim_trial_pick(t, 1500) == 0) {
        sim_operator_recover_group(t);
    } else if (is_calm && o->n_open == 0 && o->wrong_clock >= 0 &&
               o->calm_until < t->w.now && sim_trial_pick(t, 5000) == 0) {
        sim_operator_recover_cluster(t);
    } else if (o->machines[node].is_awaited && sim_trial_pick(t, 3) == 0) {
        sim_operator_give(t, SIM_WAIT, node);
    }
}

static bool is_done(struct sim_trial *t)
{
    (void)tick_machines(t);
    for (int i = 0; i < SIM_OPERATOR_NODES; i++) {
        if (tidy_up(t, i)) {
            return false;
        }
    }
    return !sim_doctor_is_needed(t);
}

static void check(struct sim_trial *t)
{
    const struct sim_operator *o = t->data;
    struct sim_world *w = &t->w;
    int node = sim_trial_node(t);
    struct sim_op *op = sim_ns_op(w, node, DBR_REQUEST_NS_UNDROP, SIM_OPERATOR_NS);
    (void)sim_test_run(w, op, 20000);
    sim_op_free(op);
    op = sim_ns_op(w, node, DBR_REQUEST_EXEC, SIM_OPERATOR_NS);
    op->statements[0].sql = "INSERT INTO t VALUES(1)";
    if (sim_test_run(w, op, 20000) != 0) {
        sim_fail(w, "a dropped namespace does not come back: %s", op->request.detail);
    } else if (op->request.sql->results->last_insert_id <= o->n_done[SIM_WRITE]) {
        sim_fail(w, "a dropped namespace has lost a write");
    }
    sim_op_free(op);
    for (int i = 0; i < SIM_COMMANDS; i++) {
        n_done[i] += o->n_done[i];
    }
    (void)snprintf(t->summary, sizeof(t->summary), "%d joins, %d removals",
                   o->n_done[SIM_JOIN],
                   o->n_done[SIM_REMOVE] + o->n_done[SIM_FORCE_REMOVE]);
}

int main(int argc, char **argv)
{
    scenario = (struct sim_scenario){.n_spaces = SPACES,
                                     .data_size = sizeof(struct sim_operator),
                                     .configure = configure,
                                     .start = start,
                                     .tick = tick,
                                     .is_done = is_done,
                                     .check = check};
    int code = sim_trial_main(&scenario, argc, argv);
    bool recovers = sim_option(argc, argv, "--first", 1) < FULL_SEEDS;
    for (enum sim_command i = 0; i < (recovers ? SIM_COMMANDS : SIM_REQUESTS); i++) {
        bool lacks = n_done[i] == 0 && sim_option(argc, argv, "--count", 1) >= MANY_SEEDS;
        printf("%6d %s%s\n", n_done[i], sim_command_name(i),
               lacks ? "; FAILED: it has never succeeded" : "");
        code |= lacks;
    }
    return code;
}
