/* A trial (trial.h) with groups=auto, in which all things change at once. Replicas and
 * namespaces are told to move, namespaces are born and erased, and a member stays away
 * until it is replaced. It comes back with its old replicas, or is lost for ever. */
#include <stdio.h>

#include "frame/frame.h"
#include "frame/groups.h"
#include "group/status.h"
#include "trial_erasures.h"
#include "trial_partitions.h"

#define SPACES     5
#define REPLACE_MS 10000

struct spread {
    struct sim_erasures erasures;
    struct sim_partitions partitions;
    int away; /* the node + 1; 0: none yet */
    dbr_time back_at;
    bool is_needed;
    bool is_moving_replica, is_moving_space;
    char from[DBR_PEER_ID_TEXT_SIZE], to[DBR_PEER_ID_TEXT_SIZE];
    uint32_t groups[SPACES]; /* the highest in which each was seen */
    int n_replica_moves, n_space_moves;
};

static void configure(struct sim_config *config)
{
    config->fault_ms += REPLACE_MS;
}

static void start(struct sim_trial *t)
{
    sim_set_for_all(&t->w, "replace_after", REPLACE_MS);
    sim_set_for_all(&t->w, "groups", 1);
}

/* ---- A member stays away ----------------------------------------------------------- */

/* A group opens with two voters if its third member does not answer. Until that one
 * votes, only `recover` helps after the loss of another. */
static bool is_one_of_two_voters(const struct sim_world *w, int node)
{
    const struct dbr_directory *directory = sim_directory(w);
    const struct dbr_core *core = w->nodes[node].core;
    for (const struct dbr_group *group = dbr_groups_next(core, core->group);
         group != NULL; group = dbr_groups_next(core, group)) {
        struct dbr_consensus_status status = {0};
        size_t voters = 0;
        if (dbr_group_has_replica(group)) {
            dbr_group_raft_status(group, &status);
        }
        for (size_t i = 0; i < status.n_servers; i++) {
            voters += status.servers[i].role == DBR_SERVER_VOTER;
        }
        const struct dbr_server *self = dbr_group_find(&status, status.id);
        const struct dbr_directory_group *row =
            directory != NULL ? dbr_directory_find(directory, dbr_group_id(group)) : NULL;
        if (voters == 2 && self != NULL && self->role == DBR_SERVER_VOTER &&
            (row == NULL || row->is_open || row->is_ready)) {
            return true;
        }
    }
    return false;
}

static void send_away(struct sim_trial *t)
{
    struct spread *spread = t->data;
    struct sim_world *w = &t->w;
    int node = sim_trial_pick(t, w->config.n_nodes);
    if (w->nodes[node].core != NULL) {
        spread->away = node + 1;
        spread->back_at = w->now + REPLACE_MS + (dbr_time)sim_trial_pick(t, REPLACE_MS);
        spread->is_needed = is_one_of_two_voters(w, node);
        sim_crash_node(w, node, true);
        w->nodes[node].is_lost = true;
    }
}

static void tick_absence(struct sim_trial *t)
{
    struct spread *spread = t->data;
    struct sim_world *w = &t->w;
    if (spread->away == 0 && w->faults && w->config.seed % 2 == 0 &&
        sim_trial_pick(t, 200) == 0) {
        send_away(t);
    }
    /* The last member of three has no successor, and the client knows only two. */
    bool returns = w->config.seed % 4 == 0 || w->config.n_nodes < 4 ||
                   spread->away <= 2 || spread->is_needed;
    if (spread->away != 0 && returns && spread->back_at <= w->now) {
        spread->back_at = DBR_TIME_NEVER;
        w->nodes[spread->away - 1].is_lost = false;
        sim_start_node(w, spread->away - 1);
    } else if (spread->away != 0 && !returns) {
        spread->back_at = DBR_TIME_NEVER;
    }
}

/* ---- Moves ------------------------------------------------------------------------- */

static void on_replica_moves(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct spread *spread = t->data;
    (void)call;
    spread->is_moving_replica = false;
    spread->n_replica_moves += status == 0;
}

static void move_replica(struct sim_trial *t)
{
    struct spread *spread = t->data;
    const struct dbr_directory *directory = sim_directory(&t->w);
    if (spread->is_moving_replica || directory == NULL || directory->n_assignments == 0) {
        return;
    }
    const struct dbr_assignment *assignment =
        &directory->assignments[sim_trial_pick(t, (int)directory->n_assignments)];
    const struct sim_node *to = &t->w.nodes[sim_trial_pick(t, t->w.config.n_nodes)];
    struct sim_call *call = sim_trial_call(t, DBR_REQUEST_GROUP_MOVE, 0);
    if (call != NULL) {
        call->op->request.target = "";
        call->op->request.number = assignment->group;
        call->op->request.subject = dbr_peer_id_text(&assignment->peer, spread->from);
        call->op->request.note = dbr_peer_id_text(&to->id, spread->to);
        spread->is_moving_replica = true;
        sim_trial_send(t, call, on_replica_moves);
    }
}

static void on_space_moved(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct spread *spread = t->data;
    (void)call;
    (void)status;
    spread->is_moving_space = false;
}

/* Most moves take longer than their request. */
static void count_space_moves(struct sim_trial *t)
{
    struct spread *spread = t->data;
    for (int i = 0; i < t->n_ready; i++) {
        uint32_t group = sim_group_of(&t->w, t->spaces[i].name);
        if (group > spread->groups[i]) {
            spread->n_space_moves += spread->groups[i] != 0;
            spread->groups[i] = group;
        }
    }
}

/* After a timeout, the move goes on beside the next one. */
static void move_space(struct sim_trial *t)
{
    struct spread *spread = t->data;
    int space = sim_trial_pick(t, t->n_ready + 1);
    struct sim_call *call =
        spread->is_moving_space ? NULL : sim_trial_call(t, DBR_REQUEST_NS_MOVE, 0);
    if (call != NULL) {
        call->op->request.target = "";
        call->op->request.subject =
            space < t->n_ready ? t->spaces[space].name : SIM_PARTED "~01";
        spread->is_moving_space = true;
        sim_trial_send(t, call, on_space_moved);
    }
}

/* ---- The scenario ------------------------------------------------------------------ */

static void tick(struct sim_trial *t)
{
    struct spread *spread = t->data;
    tick_absence(t);
    if (!t->is_healed) {
        sim_erasures_tick(t, &spread->erasures);
    }
    if (!t->is_healed && sim_trial_pick(t, 50) == 0) {
        move_replica(t);
    }
    if (!t->is_healed && sim_trial_pick(t, 200) == 0) {
        move_space(t);
    }
    count_space_moves(t);
    sim_partitions_tick(t, &spread->partitions);
}

static bool is_done(struct sim_trial *t)
{
    const struct spread *spread = t->data;
    return spread->away == 0 || spread->back_at == DBR_TIME_NEVER;
}

static void check(struct sim_trial *t)
{
    const struct spread *spread = t->data;
    count_space_moves(t);
    sim_erasures_check(t, &spread->erasures);
    sim_partitions_check(t, &spread->partitions);
    (void)snprintf(t->summary, sizeof(t->summary),
                   "%d keys, %d erasures, %d moves of replicas, %d of namespaces",
                   spread->partitions.n_acked, spread->erasures.n,
                   spread->n_replica_moves, spread->n_space_moves);
}

int main(int argc, char **argv)
{
    struct sim_scenario scenario = {.n_spaces = SPACES,
                                    .data_size = sizeof(struct spread),
                                    .configure = configure,
                                    .start = start,
                                    .tick = tick,
                                    .is_done = is_done,
                                    .check = check};
    for (int i = 0; i < SPACES; i++) {
        scenario.groups[i] = DEBROS_ANY_GROUP;
    }
    return sim_trial_main(&scenario, argc, argv);
}
