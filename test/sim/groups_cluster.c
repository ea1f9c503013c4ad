#include "groups_cluster.h"

#include <stdio.h>
#include <stdlib.h>

#include "directory/state.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/status.h"

#define COMMAND_MS 30000
#define VOTERS     3

/* ---- Commands ---------------------------------------------------------------------- */

struct sim_op *sim_ns_op(struct sim_world *w, int node, enum dbr_request_type type,
                         const char *ns)
{
    struct sim_op *op = sim_test_op(w, node, type);
    op->request.ns = ns;
    op->request.target = ns;
    op->request.subject = "";
    op->request.note = "";
    return op;
}

void sim_op_begin(struct sim_world *w, struct sim_op *op, uint32_t timeout_ms)
{
    op->request.deadline = w->now + timeout_ms;
    dbr_list_push_back(&w->nodes[op->node].ops, &op->link);
    sim_act(w, op->node);
    if (w->config.has_true_clocks) { /* else the node has the time of its last event */
        dbr_core_wall(w->nodes[op->node].core, sim_wall(w, op->node));
    }
    dbr_core_request(w->nodes[op->node].core, &op->request, w->now);
    sim_drain(w, op->node);
}

bool sim_op_is_over(const struct sim_op *op)
{
    return op->done || dbr_list_is_empty(&op->link);
}

void sim_op_must(struct sim_world *w, struct sim_op *op)
{
    int status = sim_test_run(w, op, COMMAND_MS);
    if (status != 0) {
        sim_fail(w, "request %d about %s at node %d: %s: %s", (int)op->request.type,
                 op->request.ns, op->node, debros_err_name(status),
                 op->request.detail != NULL ? op->request.detail : "");
    }
    if (!sim_op_is_over(op)) {
        sim_crash_node(w, op->node, false); /* it still has the request */
    }
    sim_op_free(op);
}

void sim_set_for_all(struct sim_world *w, const char *setting, uint64_t value)
{
    struct sim_op *op = sim_ns_op(w, w->n_nodes - 1, DBR_REQUEST_NS_SET, "*");
    op->request.subject = setting;
    op->request.number = value;
    sim_op_must(w, op);
}

/* ---- Nodes and groups -------------------------------------------------------------- */

bool sim_is_usable(const struct sim_world *w, int node)
{
    const struct sim_node *n = &w->nodes[node];
    return n->core != NULL && n->phase != SIM_JOINING && !n->is_stopping &&
           n->paused_until <= w->now;
}

int sim_node_of(const struct sim_world *w, const struct dbr_peer_id *peer)
{
    for (int i = 0; i < w->n_nodes; i++) {
        if (dbr_peer_id_equal(&w->nodes[i].id, peer)) {
            return i;
        }
    }
    return -1;
}

static const struct dbr_group *group_at(const struct sim_world *w, int node, uint32_t id)
{
    bool runs = node >= 0 && w->nodes[node].phase == SIM_MEMBER;
    return runs ? dbr_groups_find(w->nodes[node].core, id) : NULL;
}

int sim_group_leader(const struct sim_world *w, uint32_t group)
{
    struct dbr_consensus_status status;
    uint64_t term = 0;
    int leader = -1;
    for (int i = 0; i < w->config.n_nodes; i++) {
        if (group_at(w, i, group) != NULL) {
            dbr_group_raft_status(group_at(w, i, group), &status);
            leader = status.ready && status.term > term ? i : leader;
            term = leader == i ? status.term : term;
        }
    }
    return leader;
}

const struct dbr_directory *sim_directory(const struct sim_world *w)
{
    int leader = sim_group_leader(w, 0);
    return leader >= 0 ? &w->nodes[leader].core->directory->table : NULL;
}

uint32_t sim_group_of(const struct sim_world *w, const char *ns)
{
    int leader = sim_group_leader(w, 0);
    return leader >= 0
               ? dbr_access_group(w->nodes[leader].core->access, dbr_bytes_str(ns))
               : 0;
}

/* ---- Is all at rest? --------------------------------------------------------------- */

static bool votes(const struct sim_world *w, const struct dbr_assignment *assignment)
{
    const struct dbr_group *group =
        group_at(w, sim_node_of(w, &assignment->peer), assignment->group);
    struct dbr_consensus_status status;
    if (group == NULL) {
        return false;
    }
    dbr_group_raft_status(group, &status);
    const struct dbr_server *self = dbr_group_place(group, &status);
    return status.id == assignment->number && self != NULL &&
           self->role == DBR_SERVER_VOTER;
}

static size_t count_members(const struct sim_world *w)
{
    size_t n = 0;
    for (int i = 0; i < w->config.n_nodes; i++) {
        n += !w->nodes[i].is_removed;
    }
    return n;
}

static const char *unsettled_group(const struct sim_world *w,
                                   const struct dbr_directory *directory, uint32_t id)
{
    struct dbr_consensus_status status;
    int leader = sim_group_leader(w, id);
    size_t n_assignments = 0;
    for (size_t i = 0; i < directory->n_assignments; i++) {
        const struct dbr_assignment *assignment = &directory->assignments[i];
        if (assignment->group != id || !dbr_assignment_is_live(assignment)) {
            continue;
        }
        if (assignment->state != DBR_ASSIGNMENT_WANTED) {
            return "has a founder, or a replica that leaves";
        }
        if (!votes(w, assignment)) {
            return "has a replica that does not vote";
        }
        n_assignments++;
    }
    if (leader < 0) {
        return "has no leader";
    }
    dbr_group_raft_status(group_at(w, leader, id), &status);
    if (n_assignments < VOTERS && n_assignments < count_members(w)) {
        return "has too few replicas";
    }
    return status.n_servers != n_assignments ? "has a server without a seat" : NULL;
}

/* A member without a row may have been removed, and then hears nothing any more. */
static uint32_t needless_replica(const struct sim_world *w,
                                 const struct dbr_directory *directory, int node)
{
    if (w->nodes[node].phase != SIM_MEMBER || w->nodes[node].is_removed) {
        return 0;
    }
    DBR_FOREACH_GROUP(group, w->nodes[node].core)
    {
        uint32_t id = dbr_group_id(group);
        if (id != 0 && !dbr_directory_has_peer(directory, id, &w->nodes[node].id)) {
            return id;
        }
    }
    return 0;
}

const char *sim_unsettled(const struct sim_world *w)
{
    static char text[96];
    const struct dbr_directory *directory = sim_directory(w);
    if (directory == NULL) {
        return "group 0 has no leader";
    }
    for (size_t i = 0; i < directory->n_groups; i++) {
        const char *why = unsettled_group(w, directory, directory->groups[i].id);
        if (why != NULL) {
            snprintf(text, sizeof(text), "group %u %s", directory->groups[i].id, why);
            return text;
        }
    }
    for (int i = 0; i < w->config.n_nodes; i++) {
        uint32_t id = needless_replica(w, directory, i);
        if (id != 0) {
            snprintf(text, sizeof(text), "node %d runs group %u without a seat", i, id);
            return text;
        }
    }
    return NULL;
}

void sim_settle(struct sim_world *w, dbr_time ms)
{
    dbr_time end = w->now + ms;
    while (sim_unsettled(w) != NULL && w->result->why[0] == '\0') {
        if (w->now >= end) {
            sim_fail(w, "after %llu ms: %s", (unsigned long long)ms, sim_unsettled(w));
        }
        sim_step_until(w, w->now + 250);
    }
}

/* 0: it is not settled. */
static uint64_t hash_layout(const struct sim_world *w)
{
    const struct dbr_directory *directory = sim_directory(w);
    uint64_t hash = SIM_HASH_START;
    if (sim_unsettled(w) != NULL) {
        return 0;
    }
    for (size_t i = 0; i < directory->n_assignments; i++) {
        hash = sim_hash(hash, &directory->assignments[i].number, sizeof(uint64_t));
    }
    for (size_t i = 0; i < directory->n_groups; i++) {
        int leader = sim_group_leader(w, directory->groups[i].id);
        hash = sim_hash(hash, &leader, sizeof(leader));
    }
    return hash;
}

void sim_rest(struct sim_world *w, dbr_time calm_ms, dbr_time ms)
{
    dbr_time end = w->now + ms;
    dbr_time since = w->now;
    uint64_t last = 0;
    while ((last == 0 || w->now < since + calm_ms) && w->result->why[0] == '\0') {
        sim_step_until(w, w->now + 500);
        uint64_t hash = hash_layout(w);
        since = hash == last ? since : w->now;
        last = hash;
        if (w->now >= end) {
            sim_fail(w, "after %llu ms: %s", (unsigned long long)ms,
                     hash == 0 ? sim_unsettled(w) : "the groups still change");
        }
    }
}

uint64_t sim_option(int argc, char **argv, const char *name, uint64_t otherwise)
{
    for (int i = 1; i + 1 < argc; i += 2) {
        if (strcmp(argv[i], name) == 0) {
            return strtoull(argv[i + 1], NULL, 10);
        }
    }
    return otherwise;
}
