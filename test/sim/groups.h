/* Groups above 0 in a simulated cluster, made by hand and without the directory. */
#ifndef DBR_TEST_SIM_GROUPS_H
#define DBR_TEST_SIM_GROUPS_H

#include "fixture.h"

#include "cluster/commands.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/group.h"
#include "group/status.h"

#define GROUPS_TOKEN (UINT64_C(1) << 61) /* of nobody's operation */

static inline void groups_pass(struct fixture *f, dbr_time ms)
{
    sim_step_until(&f->world, f->world.now + ms);
    assert_string_equal(f->result.why, "");
}

static inline struct dbr_group *groups_at(struct fixture *f, int node, uint32_t id)
{
    const struct dbr_core *core = f->world.nodes[node].core;
    return core != NULL ? dbr_groups_find(core, id) : NULL;
}

/* The founder has the namespace `default`. */
static inline int groups_create(struct fixture *f, int node, uint32_t id, uint64_t number,
                                bool founds)
{
    struct sim_node *n = &f->world.nodes[node];
    struct dbr_commands first;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&first, &arena);
    dbr_commands_bootstrap(&first, f->world.cluster_id, &n->id, &n->id);
    int err =
        dbr_replicas_create(n->core, id, number, founds ? &first : NULL, f->world.now);
    dbr_arena_finish(&arena);
    sim_drain(&f->world, node);
    return err;
}

/* The node of the newest leader that is ready; -1: none. */
static inline int groups_leader(struct fixture *f, uint32_t id)
{
    struct dbr_consensus_status status;
    uint64_t term = 0;
    int leader = -1;
    for (int i = 0; i < f->client; i++) {
        if (groups_at(f, i, id) != NULL) {
            dbr_group_raft_status(groups_at(f, i, id), &status);
            leader = status.ready && status.term > term ? i : leader;
            term = leader == i ? status.term : term;
        }
    }
    return leader;
}

/* Whether exactly the assignments that stay are the servers, and all vote. */
static inline bool groups_are_assigned(const struct dbr_group *group,
                                       const struct dbr_group_assignment *assignments,
                                       size_t n)
{
    struct dbr_consensus_status status;
    size_t staying = 0;
    size_t voting = 0;
    dbr_group_raft_status(group, &status);
    for (size_t i = 0; i < n; i++) {
        const struct dbr_server *server = dbr_group_find(&status, assignments[i].number);
        staying += !assignments[i].is_leaving;
        voting += !assignments[i].is_leaving && server != NULL &&
                  server->role == DBR_SERVER_VOTER;
    }
    return voting == staying && status.n_servers == staying && !status.changing;
}

/* False: the group has not followed them within `ms`. */
static inline bool groups_assignment(struct fixture *f, uint32_t id,
                                     const struct dbr_group_assignment *assignments,
                                     size_t n, dbr_time ms)
{
    for (dbr_time end = f->world.now + ms; f->world.now < end; groups_pass(f, 50)) {
        int leader = groups_leader(f, id);
        if (leader >= 0 &&
            groups_are_assigned(groups_at(f, leader, id), assignments, n)) {
            return true;
        }
        if (leader >= 0) {
            dbr_group_fill_assignments(groups_at(f, leader, id), assignments, n,
                                       f->world.now);
            sim_drain(&f->world, leader);
        }
    }
    return false;
}

/* Gives a write for `default` to the leader, and does not wait. False: there is none. */
static inline bool groups_write(struct fixture *f, uint32_t id, const char *sql)
{
    static uint64_t token = GROUPS_TOKEN;
    const debros_statement statement = {.sql = sql};
    int leader = groups_leader(f, id);
    if (leader >= 0) {
        assert_int_equal(dbr_sql_exec(dbr_group_sql(groups_at(f, leader, id)), ++token,
                                      "default", &statement, 1, NULL, DBR_SQL_OF_NODE,
                                      f->world.now + 5000, f->world.now),
                         0);
        sim_drain(&f->world, leader);
    }
    return leader >= 0;
}

/* The rows of the table `t` in the databases of one replica; -1: it has no such table. */
static inline int64_t groups_rows(struct fixture *f, int node, uint32_t id)
{
    const debros_statement statement = {.sql = "SELECT count(*) FROM t"};
    struct dbr_query_job *job = dbr_query_job_create(1, "default", &statement);
    assert_non_null(sim_replica_store(&f->world, node, id));
    dbr_store_query(sim_replica_store(&f->world, node, id), job, 0);
    int64_t n = job->reply->status == 0 ? job->reply->results[0].cells[0].as.integer : -1;
    dbr_query_job_destroy(job);
    return n;
}

/* A group with the table `t` and three voters. Node `i` has the number 10 * id + i, and
 * node 0 founds it. */
static inline void groups_up(struct fixture *f, uint32_t id)
{
    struct dbr_group_assignment assignments[3];
    for (int i = 0; i < 3; i++) {
        assignments[i] = (struct dbr_group_assignment){.number = 10 * id + (uint64_t)i,
                                                       .peer = f->world.nodes[i].id};
        assert_int_equal(groups_create(f, i, id, assignments[i].number, i == 0), 0);
    }
    assert_true(groups_assignment(f, id, assignments, 3, 10000));
    assert_true(groups_write(f, id, "CREATE TABLE t(x)"));
    groups_pass(f, 300);
}

#endif
