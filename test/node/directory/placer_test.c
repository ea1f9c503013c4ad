/* Placement in simulated clusters. cluster/placement_test.c has its rules. */
#include "shop.h"

#include <stdio.h>

#include "files/fs.h"
#include "group/status.h"
#include "membership/advertised.h"
#include "membership/membership.h"
#include "runtime/calls/ns_info.h"
#include "runtime/replicas/folders.h"
#include "sample.h"
#include "sim/disaster.h"
#include "sim/groups_cluster.h"

#define MIB ((uint64_t)1 << 20)

static int set(const char *setting, uint64_t value)
{
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_NS_SET, "*");
    op->request.subject = setting;
    op->request.number = value;
    return tenant_run(&f, op);
}

static int move(uint64_t group, int from, int to)
{
    char ids[2][DBR_PEER_ID_TEXT_SIZE];
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_GROUP_MOVE, "");
    op->request.number = group;
    op->request.subject = dbr_peer_id_text(&f.world.nodes[from].id, ids[0]);
    op->request.note = dbr_peer_id_text(&f.world.nodes[to].id, ids[1]);
    return tenant_run(&f, op);
}

/* Valid until the next call. */
static const debros_ns_info *list_at(int node)
{
    static struct dbr_arena arena;
    const debros_ns_info *info = NULL;
    dbr_arena_finish(&arena);
    dbr_arena_init(&arena, 0);
    if (node >= 0) {
        struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_GROUP_LIST, "");
        assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
        assert_int_equal(dbr_ns_info_decode(&info, &arena, op->request.sql), 0);
        sim_op_free(op);
    }
    return info;
}

static int down(void **state)
{
    (void)list_at(-1);
    return shop_down(state);
}

static void settle(void)
{
    groups_pass(&f, 1000);
    sim_settle(&f.world, 60000);
    groups_pass(&f, 1000);
}

static bool has_replica(int node)
{
    return groups_at(&f, node, 1) != NULL;
}

static bool has_path(int node, const char *path)
{
    struct dbr_fs *fs = sim_disk_fs(f.world.nodes[node].disk);
    return dbr_fs_is_there(fs, path);
}

static void path_of(char out[DBR_PATH_MAX], int node)
{
    dbr_replica_folder_path(out, 1, dbr_group_server(groups_at(&f, node, 1)));
}

static void each_member_holds_half_and_leads_one_group(void **state)
{
    (void)state;
    static char names[12][8];
    uint64_t held[6] = {0};
    int led[6] = {0};
    fixture_up(&f, 6);
    assert_int_equal(set("groups", 2), DEBROS_EINVAL);
    assert_int_equal(set("max_size", 1 << 30), DEBROS_EINVAL);
    assert_int_equal(set("groups", 1), 0);
    for (int i = 0; i < 12; i++) {
        snprintf(names[i], sizeof(names[i]), "n%d", i);
        assert_int_equal(fixture_status(&f, i % 7, DBR_REQUEST_NS_CREATE, names[i]), 0);
    }
    settle();
    const debros_ns_info *info = list_at(5);
    assert_true(info->auto_groups);
    assert_int_equal(info->n_groups, 7);
    for (size_t i = 1; i < info->n_groups; i++) {
        const debros_group *group = &info->groups[i];
        assert_string_equal(group->waits, "");
        for (size_t k = 0; k < group->n_replicas; k++) {
            const debros_replica *replica = &group->replicas[k];
            struct dbr_peer_id peer;
            assert_int_equal(
                dbr_peer_id_parse(&peer, replica->peer, strlen(replica->peer)), 0);
            assert_int_equal(replica->role, replica->should_lead ? DEBROS_ROLE_LEADER
                                                                 : DEBROS_ROLE_FOLLOWER);
            held[sim_node_of(&f.world, &peer)] += group->n_namespaces;
            led[sim_node_of(&f.world, &peer)] += replica->should_lead;
        }
    }
    for (int i = 0; i < 6; i++) {
        assert_true(held[i] == 6 && led[i] == 1);
    }
    uint64_t index = dbr_group_applied(groups_at(&f, 0, 0));
    for (int i = 0; i < 12; i++) {
        assert_int_equal(
            tenant_sql(&f, i % 7, DBR_REQUEST_EXEC, names[i], "CREATE TABLE t(id)"), 0);
        groups_pass(&f, 200);
    }
    assert_int_equal(dbr_group_applied(groups_at(&f, 0, 0)), index);
    assert_int_equal(set("groups", 0), 0);
    assert_int_equal(create_in(0, "plain", DEBROS_ANY_GROUP), 0);
    assert_int_equal(list_at(0)->groups[0].n_namespaces, 2);
}

static void a_silent_member_is_replaced_and_deletes_its_folder_later(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX];
    assert_int_equal(shop_up_with(4) || shop_exec(0, INSERT), 0);
    assert_int_equal(set("replace_after", 999), DEBROS_EINVAL);
    assert_int_equal(set("replace_after", 8000), 0);
    int lost = groups_leader(&f, 1);
    path_of(path, lost);
    sim_crash_node(&f.world, lost, true);
    groups_pass(&f, 6000);
    assert_false(has_replica(3));
    assert_non_null(strstr(list_at(3)->groups[1].waits, "is silent"));
    groups_pass(&f, 12000);
    assert_int_equal(shop_rows(3, DEBROS_NONE), 1);
    assert_true(has_replica(3) && has_path(lost, path));
    sim_start_node(&f.world, lost);
    assert_int_equal(shop_exec(lost, INSERT), 0);
    groups_pass(&f, 8000);
    assert_false(has_path(lost, path));
    assert_int_equal(directory_at(3)->n_assignments, 3);
}

#define OLD     "debros/0.9.1 sqlite/3.40.1 math/0"
#define UPDATED "debros/0.9.6 sqlite/3.53.4 math/0"

static void restart_as(int node, const char *agent)
{
    sim_crash_node(&f.world, node, false);
    f.world.nodes[node].agent = agent;
    sim_start_node(&f.world, node);
    groups_pass(&f, 3000);
}

/* Only the last member is old, and it has no replica of "shop". */
static void update_all_but(int last, const char *agent)
{
    fixture_up_as(&f, (struct sim_config){.n_nodes = last + 1, .agent = UPDATED});
    groups_pass(&f, 2000);
    assert_int_equal(create_in(f.client, "shop", DEBROS_NEW_GROUP), 0);
    assert_int_equal(shop_exec(0, "CREATE TABLE t(id)") || shop_exec(0, INSERT), 0);
    for (int i = 0; i <= last; i++) {
        restart_as(i, i < last ? UPDATED : agent);
    }
}

static int move_namespace(const char *name)
{
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_NS_MOVE, "");
    op->request.subject = name;
    return tenant_run(&f, op);
}

static void an_old_member_gets_no_files_of_an_updated_group(void **state)
{
    (void)state;
    update_all_but(3, OLD);
    assert_int_equal(move_namespace("shop"), DEBROS_ESTATE);
    assert_int_equal(move_namespace("default"), 0); /* it has a replica of group 0 */
    assert_int_equal(move(1, 0, 3), 0);
    groups_pass(&f, 8000);
    assert_true(has_replica(0));
    assert_false(dbr_group_has_rows(groups_at(&f, 3, 1)));
    assert_int_equal(shop_exec(3, INSERT), 0);
    restart_as(3, UPDATED);
    settle();
    assert_false(has_replica(0));
    assert_int_equal(shop_rows(3, DEBROS_NONE), 2);
}

static void gets_files_after_its_update(int node)
{
    groups_pass(&f, 10000);
    const struct dbr_group *group = groups_at(&f, node, sim_group_of(&f.world, "shop"));
    assert_non_null(group);
    assert_false(dbr_group_has_rows(group));
    restart_as(node, UPDATED);
    groups_pass(&f, 3000);
    assert_true(dbr_group_has_rows(groups_at(&f, node, sim_group_of(&f.world, "shop"))));
}

/* Also with the founder's SQLite: a lost member may have had another one. */
static void an_old_member_gets_no_files_of_a_recovered_group(void **state)
{
    (void)state;
    update_all_but(3, "debros/0.9.5 sqlite/3.53.4 math/0");
    assert_int_equal(set("replace_after", 5000), 0);
    for (int i = 0; i < f.world.n_nodes; i++) {
        sim_turn_off(&f.world, i);
    }
    assert_int_equal(sim_recover(&f.world, 0, 0, true), 0);
    sim_turn_on(&f.world, 0);
    groups_pass(&f, 8000);
    sim_rejoin(&f.world, 1, 0);
    sim_rejoin(&f.world, 3, 0);
    groups_pass(&f, 3000);
    assert_false(dbr_group_has_replica(f.world.nodes[3].core->group));
    gets_files_after_its_update(3);
}

/* The recovered cluster does not know the version of member 2. */
static void an_old_member_does_not_replace_a_lost_one(void **state)
{
    (void)state;
    update_all_but(3, OLD);
    assert_int_equal(set("replace_after", 5000), 0);
    for (int i = 0; i < f.world.n_nodes; i++) {
        sim_turn_off(&f.world, i);
    }
    assert_int_equal(sim_recover(&f.world, 0, 0, false), 0);
    sim_turn_on(&f.world, 0);
    groups_pass(&f, 3000);
    sim_rejoin(&f.world, 1, 0);
    sim_rejoin(&f.world, 3, 0);
    gets_files_after_its_update(3);
}

/* As if it had replaced another member, after the founder's check. */
static void an_old_member_gets_no_files_late_in_a_move(void **state)
{
    (void)state;
    update_all_but(3, UPDATED);
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_MOVE, "");
    op->request.subject = "shop";
    (void)begin(op, 100000);
    for (int ms = 0; groups_at(&f, 3, 2) == NULL; ms++) {
        assert_true(ms < 5000);
        groups_pass(&f, 1);
    }
    /* Until identify, the founder would judge it by the version of its last life. */
    for (int i = 0; i < 3; i++) {
        f.world.nodes[i].hanging_group = 2;
        f.world.nodes[i].group_hangs_until = f.world.now + 500;
    }
    restart_as(3, OLD);
    for (int s = 0; !op->done; s++) {
        assert_true(s < 100);
        assert_true(groups_at(&f, 3, 2) == NULL ||
                    !dbr_group_has_rows(groups_at(&f, 3, 2)));
        groups_pass(&f, 1000);
    }
    sim_op_free(op);
    assert_true(groups_at(&f, 3, 2) == NULL || !dbr_group_has_rows(groups_at(&f, 3, 2)));
    assert_int_equal(shop_exec(0, INSERT), 0);
}

static void an_old_member_gets_a_replica_of_a_new_group(void **state)
{
    (void)state;
    fixture_up_as(&f, (struct sim_config){.n_nodes = 3, .agent = UPDATED});
    for (int i = 0; i < 3; i++) {
        restart_as(i, i < 2 ? UPDATED : OLD);
    }
    assert_int_equal(create_in(0, "shop", DEBROS_NEW_GROUP), 0);
    groups_pass(&f, 3000);
    assert_true(dbr_group_has_rows(groups_at(&f, 2, 1)));
}

static void an_operator_moves_the_replica_of_the_leader(void **state)
{
    (void)state;
    assert_int_equal(shop_up_with(4) || shop_exec(0, INSERT), 0);
    int leader = groups_leader(&f, 1);
    assert_int_equal(move(0, leader, 3), DEBROS_EINVAL);
    assert_int_equal(move(2, leader, 3), DEBROS_ENOTFOUND);
    assert_int_equal(move(1, 3, leader), DEBROS_ENOTFOUND);
    assert_int_equal(move(1, leader, f.client), DEBROS_ENOTFOUND);
    assert_int_equal(move(1, leader, 0), DEBROS_EEXISTS);
    f.world.nodes[3].hanging_group = 1;
    f.world.nodes[3].group_hangs_until = f.world.now + 3000;
    assert_int_equal(move(1, leader, 3), 0);
    assert_int_equal(move(1, 0, 3), DEBROS_EEXISTS);
    groups_pass(&f, 2000);
    assert_non_null(strstr(list_at(1)->groups[1].waits, "replica 4 "));
    assert_int_equal(groups_leader(&f, 1), leader);
    settle();
    assert_true(has_replica(3) && !has_replica(leader));
    assert_true(directory_at(0)->groups[0].is_pinned);
    assert_int_equal(shop_rows(3, DEBROS_NONE), 1);
}

static void a_member_that_has_lost_all_folders_gets_new_numbers(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX];
    assert_int_equal(shop_up_with(3) || shop_exec(0, INSERT), 0);
    struct dbr_fs *fs = sim_disk_fs(f.world.nodes[1].disk);
    uint64_t number = dbr_group_server(groups_at(&f, 1, 1));
    path_of(path, 1);
    sim_crash_node(&f.world, 1, false);
    sim_disk_revive(f.world.nodes[1].disk);
    assert_int_equal(dbr_replica_folder_delete(fs, path), 0);
    assert_int_equal(fs->ops->remove(fs, "groups/made"), 0);
    assert_int_equal(fs->ops->remove(fs, "log/made"), 0);
    sim_start_node(&f.world, 1);
    groups_pass(&f, 2000);
    settle();
    assert_true(dbr_group_server(groups_at(&f, 1, 1)) > number);
    assert_int_equal(shop_rows(1, DEBROS_NONE), 1);
}

static void a_full_disk_gets_no_replica(void **state)
{
    (void)state;
    assert_int_equal(shop_up_with(4), 0);
    struct sim_disk *disk = f.world.nodes[3].disk;
    sim_disk_set_size(disk, sim_disk_used(disk) + MIB / 16);
    groups_pass(&f, 3000);
    assert_int_equal(move(1, 0, 3), DEBROS_ELIMIT);
    assert_int_equal(create_in(0, "next", DEBROS_NEW_GROUP), 0);
    assert_null(groups_at(&f, 3, 2));
    sim_disk_set_size(disk, 1000 * MIB);
    groups_pass(&f, 8000);
    assert_int_equal(move(1, 0, 3), 0);
    settle();
    assert_true(has_replica(3));
}

/* The data fits, but then the disk is too full for a new replica. When the folder is
 * deleted, the disk has room again. */
static void a_replica_that_has_filled_a_disk_does_not_come_again(void **state)
{
    (void)state;
    assert_int_equal(shop_up_with(4), 0);
    for (int i = 0; i < 8; i++) {
        assert_int_equal(shop_exec(0, "INSERT INTO t VALUES(randomblob(500000))"), 0);
    }
    struct sim_disk *disk = f.world.nodes[3].disk;
    /* Its reserve is an eighth, and the mark begins at twice the reserve. */
    sim_disk_set_size(disk, (sim_disk_used(disk) + 4 * MIB) / 27 * 32);
    groups_pass(&f, 3000);
    assert_int_equal(move(1, 0, 3), 0);
    settle();
    groups_pass(&f, 5000);
    assert_true(has_replica(0) && !has_replica(3));
    assert_int_equal(move(1, 0, 3), DEBROS_ELIMIT);
    sim_disk_set_size(disk, 1000 * MIB);
    groups_pass(&f, 8000);
    assert_int_equal(move(1, 0, 3), 0);
}

static bool lacks_room_for_snapshot(int node)
{
    struct dbr_replica_status status = {0};
    if (has_replica(node)) {
        dbr_group_replica_status(groups_at(&f, node, 1), &status);
    }
    return status.snapshot.in_missing > 0;
}

/* The snapshot and group 0 measure the free space at different times. */
static void a_disk_that_gets_room_during_a_snapshot_loses_its_mark(void **state)
{
    (void)state;
    assert_int_equal(shop_up_with(4), 0);
    for (int i = 0; i < 100; i++) { /* more than the log keeps */
        assert_int_equal(shop_exec(0, "INSERT INTO t VALUES(randomblob(30000))"), 0);
    }
    struct sim_disk *disk = f.world.nodes[3].disk;
    sim_disk_set_size(disk, sim_disk_used(disk) + 2 * MIB);
    groups_pass(&f, 3000);
    assert_int_equal(move(1, 0, 3), 0);
    for (int ms = 0; !lacks_room_for_snapshot(3); ms++) {
        assert_true(ms < 10000);
        groups_pass(&f, 1);
    }
    sim_disk_set_size(disk, 1000 * MIB);
    groups_pass(&f, 8000);
    assert_false(f.world.nodes[3].core->advertised->lacks_room);
}

/* Something takes the leadership from it each time. */
static void the_leader_hands_back_ever_more_rarely(void **state)
{
    (void)state;
    int n_returns = 0;
    assert_int_equal(shop_up_with(3), 0);
    int wanted = groups_leader(&f, 1);
    for (int s = 0; s < (test_is_brief() ? 25 : 140); s++) {
        if (groups_leader(&f, 1) == wanted) {
            n_returns += s > 0;
            assert_int_equal(dbr_group_transfer(groups_at(&f, wanted, 1),
                                                dbr_group_server(groups_at(&f, 0, 1)),
                                                f.world.now),
                             0);
            sim_drain(&f.world, wanted);
        }
        groups_pass(&f, 1000);
    }
    assert_int_equal(n_returns, test_is_brief() ? 1 : 2);
}

static void a_list_of_many_groups_has_all_leaders(void **state)
{
    (void)state;
    fixture_up(&f, 36);
    assert_int_equal(set("groups", 1), 0);
    groups_pass(&f, 5000);
    settle();
    const debros_ns_info *info = list_at(35);
    assert_int_equal(info->n_groups, 37);
    for (size_t i = 0; i < info->n_groups; i++) {
        assert_string_not_equal(info->groups[i].leader, "");
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, down)
    const struct CMUnitTest tests[] = {
        TEST_SOAK(TEST(each_member_holds_half_and_leads_one_group)),
        TEST(a_disk_that_gets_room_during_a_snapshot_loses_its_mark),
        TEST_SOAK(TEST(a_silent_member_is_replaced_and_deletes_its_folder_later)),
        TEST_SOAK(TEST(an_operator_moves_the_replica_of_the_leader)),
        TEST(an_old_member_gets_no_files_of_an_updated_group),
        TEST_SOAK(TEST(an_old_member_gets_no_files_of_a_recovered_group)),
        TEST(an_old_member_does_not_replace_a_lost_one),
        TEST_SOAK(TEST(an_old_member_gets_no_files_late_in_a_move)),
        TEST(an_old_member_gets_a_replica_of_a_new_group),
        TEST(a_member_that_has_lost_all_folders_gets_new_numbers),
        TEST_SOAK(TEST(a_full_disk_gets_no_replica)),
        TEST_SOAK(TEST(a_replica_that_has_filled_a_disk_does_not_come_again)),
        TEST_SOAK(TEST(the_leader_hands_back_ever_more_rarely)),
        TEST_SOAK(TEST(a_list_of_many_groups_has_all_leaders))};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
