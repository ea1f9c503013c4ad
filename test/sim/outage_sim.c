/* Two outages that a cluster with groups=auto must ride out, as a trial (trial.h):
 *
 *   --restart 0  group 0 has no leader for a minute. The others read, write and elect.
 *   --restart 1  a third of the members restart.
 *
 * No replica moves in either. */
#include <stdio.h>

#include "frame/frame.h"
#include "frame/groups.h"
#include "group/status.h"
#include "trial.h"

#define SPACES    8
#define OUTAGE_MS 60000
#define PROBE_MS  15000
#define DOWN_MOST_MS                                                                     \
    40000 /* of a member that restarts; group 0 replaces voters earlier */
#define GROUPS_MAX 128

struct outage {
    uint64_t assignments;       /* their hash */
    uint32_t group_of[SPACES];  /* before it */
    int n_down[GROUPS_MAX + 1]; /* replicas, by group */
};

static void start(struct sim_trial *t)
{
    sim_set_for_all(&t->w, "groups", 1);
    sim_rest(&t->w, 10000, 900000);
}

static uint64_t hash_assignments(const struct sim_world *w)
{
    const struct dbr_directory *directory = sim_directory(w);
    uint64_t hash = SIM_HASH_START;
    for (size_t i = 0; directory != NULL && i < directory->n_assignments; i++) {
        hash = sim_hash(hash, &directory->assignments[i].number, sizeof(uint64_t));
    }
    return hash;
}

static void begin(struct sim_trial *t)
{
    struct outage *outage = t->data;
    sim_trial_pass(t, SIM_TRIAL_OP_MS, false);
    sim_rest(&t->w, 5000, 300000);
    outage->assignments = hash_assignments(&t->w);
}

static void check(struct sim_trial *t)
{
    const struct outage *outage = t->data;
    sim_rest(&t->w, 10000, 300000);
    if (hash_assignments(&t->w) != outage->assignments) {
        sim_fail(&t->w, "a replica has moved");
    }
}

/* ---- Group 0 has no leader --------------------------------------------------------- */

static bool votes_in_group_0(const struct sim_world *w, int node)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(w->nodes[node].core->group, &status);
    const struct dbr_server *self = dbr_group_place(w->nodes[node].core->group, &status);
    return self != NULL && self->role == DBR_SERVER_VOTER;
}

static void take_down(struct sim_trial *t, int node)
{
    struct outage *outage = t->data;
    DBR_FOREACH_GROUP(group, t->w.nodes[node].core)
    {
        outage->n_down[dbr_group_id(group)]++;
    }
    sim_crash_node(&t->w, node, true);
}

/* Every node writes and reads in each group that has a majority. Returns their number. */
static int probe(struct sim_trial *t, int restarted)
{
    const struct outage *outage = t->data;
    int n = 0;
    for (int space = 0; space < SPACES; space++) {
        if (outage->group_of[space] == 0 || outage->n_down[outage->group_of[space]] > 1) {
            continue;
        }
        n++;
        for (int i = 0; i < 2 * t->w.n_nodes && t->w.result->why[0] == '\0'; i++) {
            if (sim_is_usable(&t->w, i / 2) && i / 2 != restarted) {
                struct sim_op *op = sim_ns_op(
                    &t->w, i / 2, i % 2 == 0 ? DBR_REQUEST_EXEC : DBR_REQUEST_QUERY,
                    t->spaces[space].name);
                op->statements[0].sql = i % 2 == 0 ? "UPDATE t SET pad = 1 WHERE row = 1"
                                                   : "SELECT count(*) FROM t";
                sim_op_must(&t->w, op);
            }
        }
    }
    return n;
}

/* Its group may have a majority only when it is back. So it must find its peers and vote
 * without group 0. It need not know the routes then. */
static int restart_a_leader(struct sim_trial *t)
{
    const struct outage *outage = t->data;
    int first = sim_trial_pick(t, SPACES);
    for (int i = 0; i < SPACES; i++) {
        uint32_t group = outage->group_of[(first + i) % SPACES];
        int node = sim_group_leader(&t->w, group);
        if (node >= 0) {
            sim_crash_node(&t->w, node, true);
            sim_restart_in(&t->w, node, 3000);
            return node;
        }
    }
    return -1;
}

static void lose_group_0(struct sim_trial *t)
{
    struct outage *outage = t->data;
    struct sim_world *w = &t->w;
    int restarted = -1;
    begin(t);
    for (int space = 0; space < SPACES; space++) {
        outage->group_of[space] = sim_group_of(w, t->spaces[space].name);
    }
    int leader = sim_group_leader(w, 0);
    int other = sim_trial_pick(t, w->config.n_nodes);
    while (w->result->why[0] == '\0' &&
           (other == leader || !votes_in_group_0(w, other))) {
        other = (other + 1) % w->config.n_nodes;
    }
    if (w->result->why[0] != '\0') {
        return;
    }
    take_down(t, leader);
    take_down(t, other);
    for (int round = 0; round < OUTAGE_MS / PROBE_MS; round++) {
        restarted = round == 1 ? restart_a_leader(t) : restarted;
        sim_trial_pass(t, PROBE_MS, true);
        int n = probe(t, restarted);
        if (n == 0 || sim_group_leader(w, 0) >= 0) {
            sim_fail(w, "the outage is not the one that was planned");
        }
        (void)snprintf(t->summary, sizeof(t->summary), "%d namespaces went on", n);
    }
}

/* ---- A third restart --------------------------------------------------------------- */

static void restart_a_third(struct sim_trial *t)
{
    struct sim_world *w = &t->w;
    begin(t);
    int node = sim_group_leader(w, 0);
    for (int left = (w->config.n_nodes + 2) / 3; left > 0 && node >= 0; left--) {
        while (w->nodes[node].core == NULL) {
            node = sim_trial_pick(t, w->config.n_nodes);
        }
        sim_crash_node(w, node, true);
        sim_restart_in(w, node, 1000 + (dbr_time)sim_trial_pick(t, DOWN_MOST_MS));
    }
    sim_trial_pass(t, DOWN_MOST_MS + 10000, true);
}

static void configure(struct sim_config *config)
{
    config->is_lean = true;
    config->is_shipped = true;
    config->stage_pages = 0;
}

int main(int argc, char **argv)
{
    struct sim_scenario scenario = {.n_spaces = SPACES,
                                    .data_size = sizeof(struct outage),
                                    .configure = configure,
                                    .start = start,
                                    .torment = sim_option(argc, argv, "--restart", 0) != 0
                                                   ? restart_a_third
                                                   : lose_group_0,
                                    .check = check};
    for (int i = 0; i < SPACES; i++) {
        scenario.groups[i] = DEBROS_ANY_GROUP;
    }
    return sim_trial_main(&scenario, argc, argv);
}
