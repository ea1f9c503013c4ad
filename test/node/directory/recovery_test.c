/* The recovery of one group, and of group 0. The group of "shop" is on the nodes 0 to 2,
 * unless a test has more of them. */
#include "shop.h"

#include "cluster/groups.h"
#include "cluster/moves/ns_move.h"
#include "cluster/placement/placement.h"
#include "cluster/recovery/recovery.h"
#include "directory/questions.h"
#include "sample.h"
#include "sim/disaster.h"

static struct sim_world *const w = &f.world;
static int holders[SIM_NODES_MAX];
static int other; /* has no replica of the group */

static int seven_up(void **state)
{
    (void)state;
    int err = shop_up_with(7);
    sim_settle(w, 30000);
    assert_int_equal(sim_holders(holders, w, 1), 3);
    for (other = 0; groups_at(&f, other, 1) != NULL;) {
        other++;
    }
    return err;
}

#define SEVEN_TEST(name) cmocka_unit_test_setup_teardown(name, seven_up, shop_down)

static int exec(int node, const char *ns, const char *sql)
{
    return tenant_sql(&f, node, DBR_REQUEST_EXEC, ns, sql);
}

static uint64_t insert_index(int node)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_EXEC, "shop");
    op->statements[0].sql = INSERT;
    assert_int_equal(sim_test_run(w, op, 20000), 0);
    uint64_t index = op->request.sql->index;
    sim_op_free(op);
    return index;
}

static bool may_write(const char *ns)
{
    const struct dbr_access *access = w->nodes[sim_group_leader(w, 0)].core->access;
    return (dbr_access_rights(access, &w->nodes[f.client].id, dbr_bytes_str(ns)) &
            DBR_RIGHT_WRITE) != 0;
}

static void lose_all_holders(void)
{
    for (int i = 0; i < 3; i++) {
        sim_turn_off(w, holders[i]);
    }
}

static void recover(int node, uint32_t group, bool may_lose_groups)
{
    assert_int_equal(sim_recover(w, node, group, may_lose_groups), 0);
    sim_turn_on(w, node);
}

static bool has_request(int node)
{
    struct dbr_fs *fs = sim_disk_fs(w->nodes[node].disk);
    return dbr_fs_is_there(fs, "groups/1.recover.anyway") ||
           dbr_fs_is_there(fs, "groups/1.empty.anyway");
}

/* ---- One group is lost ------------------------------------------------------------- */

static void
a_successor_goes_on_above_the_lost_indexes_and_without_revoked_roles(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    (void)insert_index(other);
    groups_pass(&f, 500);
    sim_turn_off(w, holders[0]);
    assert_int_equal(tenant_grant(&f, other, "shop", ""), 0);
    uint64_t last = 0;
    for (int i = 0; i < 10; i++) {
        last = insert_index(other);
    }
    lose_all_holders();
    recover(holders[0], 1, false);
    assert_true(insert_index(other) > last);
    assert_int_equal(shop_rows(other, DEBROS_LINEARIZABLE), 2);
    assert_int_equal(sim_group_of(w, "shop"), 2);
    assert_false(has_request(holders[0]));
    const struct dbr_access *copy = dbr_group_access(groups_at(&f, holders[0], 2));
    assert_false(dbr_access_admits(copy, &w->nodes[f.client].id));
    sim_settle(w, 60000);
}

static void a_write_that_waits_for_the_successor_happens_once(void **state)
{
    (void)state;
    int leader = sim_group_leader(w, 1);
    for (other = 6; groups_at(&f, other, 1) != NULL;) {
        other--; /* group 0 does not need its vote */
    }
    assert_int_equal(shop_exec(other, INSERT), 0);
    for (int i = 0; i < 3; i++) {
        if (holders[i] != leader) {
            sim_turn_off(w, holders[i]);
        }
    }
    struct sim_op *op = tenant_op(&f, other, DBR_REQUEST_EXEC, "shop");
    op->statements[0].sql = INSERT;
    (void)begin(op, 60000);
    groups_pass(&f, 300); /* it is in the log of the leader */
    struct sim_op *later = tenant_op(&f, leader, DBR_REQUEST_EXEC, "shop");
    later->statements[0].sql = INSERT;
    assert_int_equal(sim_test_run(w, later, 200), DEBROS_ETIMEDOUT);
    sim_op_free(later);
    sim_turn_off(w, leader);
    w->nodes[other].paused_until = w->nodes[other].not_before = w->now + 20000;
    recover(leader, 1, false);
    /* Each new row of requests prunes older ones, but leaves the last of them. */
    (void)insert_index(leader);
    assert_false(op->done);
    groups_pass(&f, 35000);
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
    assert_int_equal(shop_rows(other, DEBROS_LINEARIZABLE), 4);
}

static void a_group_with_a_majority_stays_as_it_is(void **state)
{
    (void)state;
    sim_turn_off(w, holders[0]);
    recover(holders[0], 1, false);
    sim_turn_off(w, other);
    recover(other, 1, true);
    groups_pass(&f, 10000);
    assert_int_equal(sim_group_of(w, "shop"), 1);
    assert_false(has_request(holders[0]) || has_request(other));
}

static void only_the_first_of_two_recoveries_counts(void **state)
{
    (void)state;
    (void)insert_index(other);
    groups_pass(&f, 500);
    lose_all_holders();
    uint64_t folders = sim_folders(w, holders[1]);
    assert_int_equal(sim_recover(w, holders[1], 1, false), 0);
    recover(holders[0], 1, false);
    (void)insert_index(other);
    sim_turn_on(w, holders[1]);
    sim_turn_off(w, other);
    recover(other, 1, true);
    groups_pass(&f, 10000);
    assert_int_equal(sim_group_of(w, "shop"), 2);
    assert_int_equal(shop_rows(holders[1], DEBROS_LINEARIZABLE), 2);
    assert_null(groups_at(&f, holders[1], 1));
    assert_int_equal(sim_folders(w, holders[1]) & folders, folders);
    assert_false(has_request(holders[1]) || has_request(other));
}

/* They are a majority, and need a while to reach group 0. */
static void old_replicas_that_return_take_no_write(void **state)
{
    (void)state;
    lose_all_holders();
    recover(holders[0], 1, false);
    (void)insert_index(other);
    for (int i = 1; i < 3; i++) {
        w->group[holders[i]] = 1;
        sim_turn_on(w, holders[i]);
    }
    groups_pass(&f, 100);
    struct sim_op *op = tenant_op(&f, holders[1], DBR_REQUEST_EXEC, "shop");
    op->statements[0].sql = INSERT;
    (void)begin(op, 30000);
    groups_pass(&f, 1900);
    assert_false(op->done);
    assert_true(groups_at(&f, holders[1], 1) != NULL);
    sim_heal(w);
    w->group[holders[1]] = w->group[holders[2]] = 0;
    groups_pass(&f, 10000);
    assert_true(op->done);
    sim_op_free(op);
    assert_null(groups_at(&f, holders[1], 1));
    assert_null(groups_at(&f, holders[2], 1));
}

/* Its disk keeps group 0 from electing a leader. */
static void after_a_start_a_group_waits_a_while_for_group_0(void **state)
{
    (void)state;
    groups_pass(&f, 1000);
    for (int i = 0; i < 3; i++) {
        sim_turn_off(w, i);
    }
    for (int i = 0; i < 3; i++) {
        w->nodes[i].disk_hangs_until = w->now + 20000;
        sim_turn_on(w, i);
    }
    groups_pass(&f, 1800);
    assert_true(groups_leader(&f, 1) >= 0);
    struct sim_op *op = tenant_op(&f, groups_leader(&f, 1), DBR_REQUEST_EXEC, "shop");
    op->statements[0].sql = INSERT;
    (void)begin(op, 10000);
    groups_pass(&f, 500);
    assert_false(op->done);
    groups_pass(&f, 1000);
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    assert_true(groups_leader(&f, 0) < 0);
    sim_op_free(op);
}

static void without_any_replica_the_namespaces_begin_empty(void **state)
{
    (void)state;
    tenant_become(&f, "*", "writer");
    uint64_t last = insert_index(other);
    lose_all_holders();
    assert_int_equal(tenant_grant(&f, other, "*", ""), DEBROS_ETIMEDOUT);
    sim_turn_off(w, other);
    assert_int_equal(sim_recover(w, other, 1, false), DEBROS_ESTATE);
    recover(other, 1, true);
    groups_pass(&f, 6000);
    assert_int_equal(tenant_grant(&f, other, "*", ""), DEBROS_ENOTFOUND);
    assert_int_equal(shop_exec(other, "CREATE TABLE t(id)"), 0);
    assert_true(insert_index(other) > last);
}

/* ---- Group 0 is lost --------------------------------------------------------------- */

static void leave_behind(int node)
{
    groups_pass(&f, 1000);
    sim_turn_off(w, node);
    groups_pass(&f, 2000);
}

static void lose_group_0(int node, bool is_alone)
{
    for (int i = 0; i < w->n_nodes; i++) {
        sim_turn_off(w, i);
    }
    w->group[node] = 0;
    recover(node, 0, is_alone);
    groups_pass(&f, 2000);
}

/* A second recovery before the others return must change no result. */
static bool recovers_twice;

static int twice_up(void **state)
{
    recovers_twice = true;
    return shop_up(state);
}

static int twice_down(void **state)
{
    recovers_twice = false;
    return shop_down(state);
}

#define TWICE_TEST(name) {#name "_twice", name, twice_up, twice_down, NULL}

static void rejoin_all(int at)
{
    if (recovers_twice) {
        lose_group_0(at, false);
    }
    for (int i = 0; i < f.client; i++) {
        if (i != at) {
            sim_rejoin(w, i, at);
        }
    }
    groups_pass(&f, 12000);
    sim_settle(w, 60000);
}

/* Node 2 has the new group in its log, but has not applied it. */
static void a_repeated_recovery_still_believes_the_groups(void **state)
{
    (void)state;
    leave_behind(1); /* so each commit needs node 2 */
    struct sim_op *op = create_op(0, "young", DEBROS_NEW_GROUP);
    (void)begin(op, 20000);
    while (sim_group_of(w, "young") != 2 && !op->done) {
        groups_pass(&f, 1);
    }
    sim_turn_off(w, 2);
    sim_turn_on(w, 1);
    groups_pass(&f, 21000);
    sim_op_free(op);
    assert_int_equal(create_in(0, "later", 2), 0);
    assert_int_equal(exec(0, "later", "CREATE TABLE t(id)"), 0);
    assert_int_equal(sim_recover(w, 2, 0, false), 0);
    lose_group_0(2, false);
    rejoin_all(2);
    assert_int_equal(exec(2, "later", "INSERT INTO t VALUES(1)"), 0);
}

static void the_groups_know_better_than_a_group_0_that_was_behind(void **state)
{
    (void)state;
    assert_int_equal(create_in(0, "again", 1), 0);
    assert_int_equal(create_in(0, "dropped", 1), 0);
    assert_int_equal(tenant_drop(&f, 0, "again", DBR_DROP_KEEP), 0);
    tenant_become(&f, "*", "writer");
    leave_behind(0);
    assert_int_equal(tenant_grant(&f, 1, "*", ""), 0);
    assert_int_equal(tenant_drop(&f, 1, "dropped", DBR_DROP_KEEP), 0);
    assert_int_equal(tenant_drop(&f, 1, "again", DBR_DROP_ERASE), 0);
    assert_int_equal(create_in(1, "again", 1), 0);
    assert_int_equal(create_in(1, "late", DEBROS_NEW_GROUP), 0);
    assert_int_equal(create_in(1, "hidden", 2), 0);
    assert_int_equal(tenant_grant(&f, 1, "late", "writer"), 0);
    assert_int_equal(exec(1, "again", "CREATE TABLE t(id)"), 0);
    assert_int_equal(exec(1, "late", "CREATE TABLE t(id)"), 0);
    assert_int_equal(exec(1, "hidden", "CREATE TABLE t(id)"), 0);
    assert_int_equal(tenant_drop(&f, 1, "hidden", DBR_DROP_KEEP), 0);
    assert_int_equal(shop_exec(1, INSERT), 0);
    lose_group_0(0, false);
    assert_true(may_write("shop"));
    assert_int_equal(create_in(0, "newer", DEBROS_NEW_GROUP), 0);
    assert_true(sim_group_of(w, "newer") > DBR_RECOVERY_LEAP);
    rejoin_all(0);
    assert_false(may_write("shop"));
    assert_true(may_write("late"));
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 1);
    assert_int_equal(exec(0, "again", INSERT), 0);
    assert_int_equal(exec(0, "late", INSERT), 0);
    assert_int_equal(exec(0, "dropped", "CREATE TABLE t(id)"), DEBROS_ENOTFOUND);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_UNDROP, "hidden"), 0);
    assert_int_equal(exec(0, "hidden", INSERT), 0);
}

static void a_revocation_after_the_recovery_waits_for_the_group_and_stays(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    leave_behind(0);
    assert_int_equal(create_in(1, "late", 1), 0);
    lose_group_0(0, false);
    assert_int_equal(tenant_grant(&f, 0, "shop", ""), DEBROS_ETIMEDOUT);
    rejoin_all(0);
    assert_int_equal(exec(0, "late", "CREATE TABLE t(id)"), 0);
    assert_false(may_write("shop"));
}

static int set_read_only(int node, bool value)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_NS_SET, "shop");
    op->request.subject = "read_only";
    op->request.number = value;
    return tenant_run(&f, op);
}

static void a_role_or_setting_that_only_the_group_knows_can_end(void **state)
{
    (void)state;
    tenant_become(&f, "default", "reader");
    leave_behind(0);
    assert_int_equal(tenant_grant(&f, 1, "shop", "writer"), 0);
    assert_int_equal(set_read_only(1, true), 0);
    lose_group_0(0, false);
    assert_int_equal(tenant_grant(&f, 0, "shop", ""), DEBROS_ETIMEDOUT);
    assert_int_equal(set_read_only(0, false), DEBROS_ETIMEDOUT);
    uint64_t applied = dbr_group_applied(w->nodes[0].core->group);
    rejoin_all(0);
    /* A leader of long standing gives new standbys the time to answer. */
    assert_in_range(dbr_group_applied(w->nodes[0].core->group) - applied, 1, 40);
    assert_false(may_write("shop"));
    assert_int_equal(shop_exec(0, INSERT), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", ""), DEBROS_ENOTFOUND);
}

static void so_can_a_role_in_a_namespace_that_only_the_group_knows(void **state)
{
    (void)state;
    tenant_become(&f, "default", "reader");
    leave_behind(0);
    assert_int_equal(create_in(1, "late", 1), 0);
    assert_int_equal(tenant_grant(&f, 1, "late", "writer"), 0);
    lose_group_0(0, false);
    assert_int_equal(tenant_grant(&f, 0, "late", ""), 0);
    rejoin_all(0);
    assert_int_equal(exec(0, "late", "CREATE TABLE t(id)"), 0);
    assert_false(may_write("late"));
}

static void a_new_namespace_outlasts_the_report_of_an_erased_one(void **state)
{
    (void)state;
    leave_behind(0);
    assert_int_equal(create_in(1, "late", DEBROS_NEW_GROUP), 0);
    assert_int_equal(tenant_drop(&f, 1, "late", DBR_DROP_ERASE), 0);
    groups_pass(&f, 2000);
    lose_group_0(0, false);
    assert_int_equal(create_in(0, "late", 0), 0);
    assert_int_equal(exec(0, "late", "CREATE TABLE t(id)"), 0);
    rejoin_all(0);
    assert_int_equal(exec(0, "late", INSERT), 0);
}

/* The copies are newer than the first recovery, so its rows must not count. */
static void a_later_recovery_believes_the_groups_again(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    assert_int_equal(create_in(0, "more", 1), 0);
    groups_pass(&f, 1000);
    lose_group_0(0, false);
    rejoin_all(0);
    assert_int_equal(tenant_grant(&f, 0, "more", "writer"), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", ""), 0);
    leave_behind(0);
    assert_int_equal(tenant_grant(&f, 1, "shop", "writer"), 0);
    assert_int_equal(tenant_grant(&f, 1, "more", ""), 0);
    lose_group_0(0, false);
    rejoin_all(0);
    assert_true(may_write("shop"));
    assert_false(may_write("more"));
}

/* The operator has taken the wrong folder first. */
static void another_folder_takes_the_groups_of_the_first_recovery(void **state)
{
    (void)state;
    lose_group_0(0, false);
    assert_int_equal(create_in(0, "newer", DEBROS_NEW_GROUP), 0);
    assert_int_equal(exec(0, "newer", "CREATE TABLE t(id)"), 0);
    groups_pass(&f, 30000);
    lose_group_0(1, false);
    assert_int_equal(create_in(1, "newest", DEBROS_NEW_GROUP), 0);
    rejoin_all(1);
    assert_int_equal(exec(1, "newer", INSERT), 0);
}

static void a_report_gives_no_role_to_a_namespace_that_is_erased(void **state)
{
    (void)state;
    tenant_become(&f, "default", "reader");
    leave_behind(0);
    assert_int_equal(tenant_grant(&f, 1, "shop", "writer"), 0);
    lose_group_0(0, false);
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_DROP, "shop");
    op->request.number = DBR_DROP_ERASE;
    (void)begin(op, 60000);
    groups_pass(&f, 200);
    rejoin_all(0);
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
    assert_int_equal(create_in(0, "shop", 1), 0);
    assert_false(may_write("shop"));
}

/* To placement, its group has no data and a founder that is away. */
static void a_group_that_seems_new_keeps_its_folders(void **state)
{
    (void)state;
    struct sim_op *op = begin(create_op(0, "late", DEBROS_NEW_GROUP), 20000);
    for (int i = 0;
         i < 2000 && !dbr_directory_has_peer(directory_at(0), 2, &w->nodes[0].id); i++) {
        groups_pass(&f, 1);
    }
    assert_false(dbr_directory_find(directory_at(0), 2)->is_open);
    w->group[0] = 1;
    groups_pass(&f, 21000);
    sim_op_free(op);
    assert_int_equal(exec(1, "late", "CREATE TABLE t(id)"), 0);
    uint64_t folders[] = {sim_folders(w, 1), sim_folders(w, 2)};
    lose_group_0(0, false);
    rejoin_all(0);
    assert_int_equal(exec(0, "late", INSERT), 0);
    assert_int_equal(sim_folders(w, 1) & folders[0], folders[0]);
    assert_int_equal(sim_folders(w, 2) & folders[1], folders[1]);
}

static struct sim_op *begin_move(int node, const char *names)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_NS_MOVE, "");
    op->request.subject = names;
    return begin(op, 60000);
}

static const struct dbr_access_namespace *shop_in(uint32_t group)
{
    const struct dbr_group *leader = groups_at(&f, groups_leader(&f, group), group);
    return dbr_access_namespace(dbr_group_access(leader), dbr_bytes_str("shop"));
}

/* Runs until the source holds back the writes (0) or the reads (1), or to the end (2). */
static void move_until(const struct sim_op *op, int step)
{
    for (int i = 0; !op->done && !(step == 0 && shop_in(1)->moving != 0) &&
                    !(step == 1 && shop_in(1)->moved);
         i++) {
        assert_true(i < 60000);
        groups_pass(&f, 1);
    }
    assert_int_equal(op->done, step == 2);
}

static void a_namespace_returns_from_each_step_of_a_move(void **state)
{
    for (int i = 0; i < 6; i++) {
        assert_int_equal(i == 0 ? 0 : shop_down(state) || shop_up(state), 0);
        assert_int_equal(shop_exec(1, INSERT), 0);
        if (i % 2 == 0) {
            leave_behind(0);
        }
        struct sim_op *op = begin_move(1, "shop");
        move_until(op, i / 2);
        assert_int_equal(op->done ? shop_exec(1, INSERT) : 0, 0);
        lose_group_0(0, false);
        sim_op_free(op);
        sim_rejoin(w, 1, 0);
        sim_rejoin(w, 2, 0);
        groups_pass(&f, 12000);
        assert_int_equal(sim_group_of(w, "shop"), i < 2 ? 1 : 2);
        assert_int_equal(shop_exec(0, INSERT), 0);
        assert_int_equal(shop_rows(2, DEBROS_LINEARIZABLE), i < 4 ? 2 : 3);
    }
}

/* The target has the files from before the last write, and no roles. */
static void the_successor_of_a_target_that_never_opened_takes_no_namespace(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    leave_behind(0);
    struct sim_op *op = begin_move(1, "shop");
    for (int i = 0; sim_holders(holders, w, 2) == 0 ||
                    dbr_group_access(groups_at(&f, holders[0], 2))->copied == 0;
         i++) {
        assert_true(i < 60000);
        groups_pass(&f, 1);
    }
    int founder = holders[0];
    lose_group_0(0, false);
    sim_op_free(op);
    sim_rejoin(w, 1, 0);
    sim_rejoin(w, 2, 0);
    groups_pass(&f, 12000);
    assert_int_equal(shop_exec(0, INSERT), 0);
    sim_turn_off(w, founder);
    recover(founder, 2, true);
    groups_pass(&f, 15000);
    assert_null(dbr_directory_find(directory_at(0), 2));
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 1);
    assert_true(may_write("shop"));
}

static void ignore(struct dbr_core *core, const struct dbr_operation *op,
                   struct dbr_sql_reply *reply, dbr_time now)
{
    (void)core;
    (void)op;
    (void)now;
    dbr_sql_reply_destroy(reply);
}

/* The command without its first read, which needs a majority. */
static void plan_move(int node, const char *names)
{
    struct dbr_commands commands;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    (void)dbr_ns_move_plan(&commands, names, DBR_ASSIGNMENTS_MAX);
    assert_true(dbr_question_propose(w->nodes[node].core, &commands, 0, ignore, w->now));
    dbr_arena_finish(&arena);
    sim_drain(w, node);
}

/* A move ends a group without namespaces. Only the old leader has this entry. */
static void an_entry_that_was_never_committed_deletes_no_folder(void **state)
{
    (void)state;
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_SET, "*");
    op->request.subject = "groups";
    op->request.number = 1;
    assert_int_equal(tenant_run(&f, op), 0);
    groups_pass(&f, 1000);
    sim_settle(w, 60000);
    int old = sim_group_leader(w, 0);
    other = (old + 1) % 3;
    w->group[old] = 1;
    plan_move(old, "shop");
    groups_pass(&f, 5000);
    assert_int_equal(create_in(other, "late", 2), 0);
    assert_int_equal(exec(other, "late", "CREATE TABLE t(id)"), 0);
    uint64_t folders = sim_folders(w, other);
    lose_group_0(old, false);
    sim_rejoin(w, other, old);
    sim_rejoin(w, (old + 2) % 3, old);
    groups_pass(&f, 12000);
    assert_int_equal(sim_folders(w, other) & folders, folders);
    assert_int_equal(exec(old, "late", INSERT), 0);
}

static void a_move_ends_when_its_source_is_lost(void **state)
{
    (void)state;
    assert_int_equal(shop_exec(other, INSERT), 0);
    struct sim_op *op = begin_move(other, "shop");
    move_until(op, 0);
    lose_all_holders();
    recover(holders[0], 1, false);
    groups_pass(&f, 15000);
    assert_true(op->done);
    sim_op_free(op);
    assert_int_equal(shop_exec(other, INSERT), 0);
    assert_int_equal(shop_rows(other, DEBROS_LINEARIZABLE), 2);
}

static void partitions_return_with_their_parent(void **state)
{
    (void)state;
    leave_behind(0);
    assert_int_equal(create_in(1, "late", DEBROS_NEW_GROUP), 0);
    struct sim_op *op = create_op(1, "kv", 0);
    op->request.partitions = 4;
    assert_int_equal(tenant_run(&f, op), 0);
    uint32_t groups[] = {sim_group_of(w, "kv~00"), sim_group_of(w, "kv~01")};
    assert_int_equal(groups[0] + groups[1], 3);
    lose_group_0(0, false);
    rejoin_all(0);
    assert_int_equal(sim_group_of(w, "kv~00"), groups[0]);
    assert_int_equal(sim_group_of(w, "kv~01"), groups[1]);
    const struct dbr_access_namespace *parent =
        dbr_access_namespace(w->nodes[0].core->access, dbr_bytes_str("kv"));
    assert_true(parent->created != 0 && parent->partitions == 4);
}

static void the_assignment_of_a_member_that_stays_away_is_replaced_late(void **state)
{
    (void)state;
    lose_group_0(0, false);
    sim_rejoin(w, 1, 0);
    groups_pass(&f, 20000);
    assert_int_equal(shop_exec(0, INSERT), 0);
    assert_int_equal(directory_at(0)->n_assignments, 3);
    groups_pass(&f, DBR_PLACEMENT_REPLACE_MS);
    assert_int_equal(directory_at(0)->n_assignments, 2);
}

static int proposal_status = DEBROS_ETIMEDOUT;

static void keep_status(struct dbr_core *core, const struct dbr_operation *op,
                        struct dbr_sql_reply *reply, dbr_time now)
{
    proposal_status = reply->status;
    ignore(core, op, reply, now);
}

static void a_new_founder_leaves_a_lost_assignment_as_it_is(void **state)
{
    (void)state;
    static const struct dbr_refusal has_left = {DEBROS_ECONFLICT, 0, ""};
    struct dbr_commands c;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&c, &arena);
    dbr_commands_add(
        &c, NULL, "INSERT INTO groups(id, state, changed) VALUES(9, 'new', 1)", NULL, 0);
    dbr_groups_add_assignment(&c, 9, &w->nodes[1].id, DBR_ASSIGNMENT_LOST);
    dbr_groups_add_assignment(&c, 9, &w->nodes[0].id, DBR_ASSIGNMENT_FOUNDER);
    dbr_commands_add(&c, &has_left, "DELETE FROM replicas WHERE state = 'lost'", NULL, 0);
    assert_true(dbr_question_propose(w->nodes[0].core, &c, 0, keep_status, w->now));
    dbr_arena_finish(&arena);
    sim_drain(w, 0);
    groups_pass(&f, 1000);
    assert_int_equal(proposal_status, 0);
}

/* An interrupted recovery may have applied an end that was never committed. The test
 * gives the second one what it would then read. */
static void a_repeated_recovery_ends_no_group(void **state)
{
    (void)state;
    struct dbr_commands c;
    struct dbr_arena arena;
    leave_behind(0);
    assert_int_equal(create_in(1, "late", DEBROS_NEW_GROUP), 0);
    assert_int_equal(exec(1, "late", "CREATE TABLE t(id)"), 0);
    assert_int_equal(sim_recover(w, 0, 0, false), 0);
    lose_group_0(0, false);
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&c, &arena);
    dbr_recovery_send_away(&c, "(2,-1)");
    proposal_status = DEBROS_ETIMEDOUT;
    assert_true(dbr_question_propose(w->nodes[0].core, &c, 0, keep_status, w->now));
    dbr_arena_finish(&arena);
    sim_drain(w, 0);
    rejoin_all(0);
    assert_int_equal(proposal_status, 0);
    assert_int_equal(exec(0, "late", INSERT), 0);
}

static void a_first_recovery_by_version_0_10_2_counts_too(void **state)
{
    (void)state;
    static const struct dbr_refusal has_none = {DEBROS_ECONFLICT, 0, ""};
    struct dbr_commands c;
    struct dbr_arena arena;
    tenant_become(&f, "shop", "writer");
    leave_behind(0);
    assert_int_equal(create_in(1, "late", 1), 0);
    lose_group_0(0, false);
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&c, &arena);
    dbr_commands_add(&c, &has_none, "DELETE FROM cluster WHERE key GLOB 'recovery:*'",
                     NULL, 0);
    proposal_status = DEBROS_ETIMEDOUT;
    assert_true(dbr_question_propose(w->nodes[0].core, &c, 0, keep_status, w->now));
    dbr_arena_finish(&arena);
    sim_drain(w, 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", ""), DEBROS_ETIMEDOUT);
    assert_int_equal(proposal_status, 0);
    lose_group_0(0, false);
    rejoin_all(0);
    assert_false(may_write("shop"));
}

static int plain_up(void **state)
{
    (void)state;
    return tenant_up(&f);
}

static void groups_return_to_a_group_0_that_has_no_directory(void **state)
{
    (void)state;
    leave_behind(0);
    assert_int_equal(create_in(1, "late", DEBROS_NEW_GROUP), 0);
    assert_int_equal(exec(1, "late", "CREATE TABLE t(id)"), 0);
    lose_group_0(0, false);
    rejoin_all(0);
    assert_int_equal(exec(0, "late", INSERT), 0);
    assert_int_equal(create_in(0, "newer", DEBROS_NEW_GROUP), 0);
    assert_true(sim_group_of(w, "newer") > DBR_RECOVERY_LEAP);
}

static void one_folder_is_enough_if_it_has_everything(void **state)
{
    (void)state;
    assert_int_equal(create_in(0, "more", DEBROS_NEW_GROUP), 0);
    uint64_t last = insert_index(0);
    groups_pass(&f, 1000);
    lose_group_0(0, true);
    assert_true(insert_index(0) > last);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 2);
    assert_int_equal(exec(0, "more", "CREATE TABLE t(id)"), 0);
    uint64_t folders = sim_folders(w, 1);
    rejoin_all(0);
    assert_null(groups_at(&f, 1, 1));
    assert_int_equal(sim_folders(w, 1), folders);
    assert_int_equal(shop_rows(1, DEBROS_LINEARIZABLE), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SEVEN_TEST(a_successor_goes_on_above_the_lost_indexes_and_without_revoked_roles),
        TEST_SOAK(SEVEN_TEST(a_write_that_waits_for_the_successor_happens_once)),
        TEST_SOAK(SEVEN_TEST(a_group_with_a_majority_stays_as_it_is)),
        TEST_SOAK(SEVEN_TEST(only_the_first_of_two_recoveries_counts)),
        TEST_SOAK(SEVEN_TEST(old_replicas_that_return_take_no_write)),
        TEST_SOAK(SHOP_TEST(after_a_start_a_group_waits_a_while_for_group_0)),
        TEST_SOAK(SEVEN_TEST(without_any_replica_the_namespaces_begin_empty)),
        SHOP_TEST(a_repeated_recovery_still_believes_the_groups),
        SHOP_TEST(the_groups_know_better_than_a_group_0_that_was_behind),
        TEST_SOAK(
            SHOP_TEST(a_revocation_after_the_recovery_waits_for_the_group_and_stays)),
        SHOP_TEST(a_role_or_setting_that_only_the_group_knows_can_end),
        TEST_SOAK(SHOP_TEST(so_can_a_role_in_a_namespace_that_only_the_group_knows)),
        TWICE_TEST(so_can_a_role_in_a_namespace_that_only_the_group_knows),
        TEST_SOAK(SHOP_TEST(a_new_namespace_outlasts_the_report_of_an_erased_one)),
        TEST_SOAK(TWICE_TEST(a_new_namespace_outlasts_the_report_of_an_erased_one)),
        TEST_SOAK(TWICE_TEST(the_groups_know_better_than_a_group_0_that_was_behind)),
        TEST_SOAK(
            TWICE_TEST(a_revocation_after_the_recovery_waits_for_the_group_and_stays)),
        TEST_SOAK(TWICE_TEST(a_namespace_returns_from_each_step_of_a_move)),
        TEST_SOAK(TWICE_TEST(partitions_return_with_their_parent)),
        TEST_SOAK(SHOP_TEST(a_later_recovery_believes_the_groups_again)),
        TEST_SOAK(SHOP_TEST(another_folder_takes_the_groups_of_the_first_recovery)),
        TEST_SOAK(SHOP_TEST(a_report_gives_no_role_to_a_namespace_that_is_erased)),
        TEST_SOAK(SHOP_TEST(a_group_that_seems_new_keeps_its_folders)),
        TEST_SOAK(SHOP_TEST(a_namespace_returns_from_each_step_of_a_move)),
        TEST_SOAK(
            SHOP_TEST(the_successor_of_a_target_that_never_opened_takes_no_namespace)),
        TEST_SOAK(SHOP_TEST(an_entry_that_was_never_committed_deletes_no_folder)),
        TEST_SOAK(SEVEN_TEST(a_move_ends_when_its_source_is_lost)),
        TEST_SOAK(SHOP_TEST(a_new_founder_leaves_a_lost_assignment_as_it_is)),
        TEST_SOAK(SHOP_TEST(a_repeated_recovery_ends_no_group)),
        TEST_SOAK(SHOP_TEST(a_first_recovery_by_version_0_10_2_counts_too)),
        TEST_SOAK(SHOP_TEST(partitions_return_with_their_parent)),
        TEST_SOAK(SHOP_TEST(the_assignment_of_a_member_that_stays_away_is_replaced_late)),
        TEST_SOAK(cmocka_unit_test_setup_teardown(
            groups_return_to_a_group_0_that_has_no_directory, plain_up, shop_down)),
        TEST_SOAK(SHOP_TEST(one_folder_is_enough_if_it_has_everything)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
