/* Replicas follow the directory. */
#include "shop.h"

#include "messaging/pubsub_link.h"
#include "runtime/replicas/folders.h"
#include "sample.h"
#include "sim/groups_cluster.h"

/* Of the group's leader. */
static size_t count_voters(uint32_t id)
{
    struct dbr_consensus_status status;
    size_t n = 0;
    int leader = groups_leader(&f, id);
    assert_true(leader >= 0);
    dbr_group_raft_status(groups_at(&f, leader, id), &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        n += status.servers[i].role == DBR_SERVER_VOTER;
    }
    assert_int_equal(n, status.n_servers);
    return n;
}

static void path_of(char out[DBR_PATH_MAX], int node)
{
    dbr_replica_folder_path(out, 1, dbr_group_server(groups_at(&f, node, 1)));
}

static bool has_path(int node, const char *path)
{
    struct dbr_fs *fs = sim_disk_fs(f.world.nodes[node].disk);
    return dbr_fs_is_there(fs, path);
}

static int remove_member(int by, int node)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    return fixture_status(&f, by, DBR_REQUEST_REMOVE,
                          dbr_peer_id_text(&f.world.nodes[node].id, id));
}

/* The last step needs the vote of the member that goes. */
static void a_cluster_shrinks_to_one_member(void **state)
{
    (void)state;
    assert_int_equal(remove_member(0, 2), 0);
    assert_int_equal(remove_member(0, 1), 0);
    groups_pass(&f, 10000);
    assert_int_equal(count_voters(1), 1);
    assert_int_equal(shop_exec(0, INSERT), 0);
    assert_int_equal(directory_at(0)->n_assignments, 1);
    struct dbr_peer_info info;
    assert_false(
        dbr_swarm_peer_info(f.world.nodes[0].core->swarm, &f.world.nodes[1].id, &info) &&
        info.cls == DBR_PEER_MEMBER);
}

/* Its successor may need hours for the data. Until then it votes, but does not lead. */
static void a_removed_member_has_no_rights_while_its_replica_leaves(void **state)
{
    (void)state;
    assert_int_equal(shop_up_with(4), 0);
    int gone = groups_leader(&f, 1);
    assert_int_not_equal(gone, 0);
    f.world.nodes[3].hanging_group = 1;
    f.world.nodes[3].group_hangs_until = f.world.now + 20000;
    assert_int_equal(remove_member(0, gone), 0);
    groups_pass(&f, 5000);
    assert_int_not_equal(groups_leader(&f, 1), gone);
    assert_non_null(groups_at(&f, gone, 1));
    assert_true(
        dbr_swarm_is_connected(f.world.nodes[0].core->swarm, &f.world.nodes[gone].id));
    assert_false(
        dbr_pubsub_has(f.world.nodes[0].core->pubsub->machine, &f.world.nodes[gone].id));

    struct sim_op *ops[] = {tenant_op(&f, gone, DBR_REQUEST_NS_CREATE, "mine"),
                            tenant_op(&f, gone, DBR_REQUEST_EXEC, "default"),
                            tenant_op(&f, gone, DBR_REQUEST_QUERY, "default"),
                            tenant_op(&f, gone, DBR_REQUEST_QUERY, "shop"),
                            tenant_op(&f, gone, DBR_REQUEST_TRANSFER, "")};
    ops[3]->request.level = DEBROS_NONE;
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        ops[i]->statements[0].sql = "SELECT 1";
        assert_int_not_equal(sim_test_run(&f.world, ops[i], 1000), 0);
        sim_op_free(ops[i]);
    }
    assert_int_equal(create_in(0, "mine", 1), 0);
    assert_int_equal(shop_exec(0, INSERT), 0);

    groups_pass(&f, 20000);
    assert_int_equal(count_voters(1), 3);
    assert_int_equal(directory_at(0)->n_assignments, 3);
    assert_int_equal(shop_rows(3, DEBROS_NONE), 1);
    fixture_down(&f);
}

static void a_replica_whose_folder_is_gone_gets_a_new_number(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX];
    assert_int_equal(shop_exec(0, INSERT), 0);
    int node = groups_leader(&f, 1);
    uint64_t number = dbr_group_server(groups_at(&f, node, 1));
    path_of(path, node);
    sim_crash_node(&f.world, node, false);
    sim_disk_revive(f.world.nodes[node].disk);
    assert_int_equal(
        dbr_replica_folder_delete(sim_disk_fs(f.world.nodes[node].disk), path), 0);
    sim_start_node(&f.world, node);
    groups_pass(&f, 10000);
    assert_non_null(groups_at(&f, node, 1));
    assert_true(dbr_group_server(groups_at(&f, node, 1)) > number);
    assert_int_equal(count_voters(1), 3);
    assert_int_equal(shop_rows(node, DEBROS_NONE), 1);
    assert_int_equal(directory_at(0)->n_assignments, 3);
}

/* Old tables can have such an assignment. The member has had no replica since its
 * start. */
static void a_replica_that_begins_after_the_end_of_its_assignment_stops(void **state)
{
    (void)state;
    assert_int_equal(shop_up_with(4), 0);
    struct dbr_core *core = f.world.nodes[3].core;
    assert_null(groups_at(&f, 3, 1));
    assert_int_equal(dbr_replicas_create(core, 1, 9, NULL, f.world.now), 0);
    sim_drain(&f.world, 3);
    groups_pass(&f, 3000);
    assert_int_equal(dbr_replicas_state(core, 9), DBR_REPLICA_STOPPED);
    fixture_down(&f);
}

static void delete_rows(const char *sql)
{
    static uint64_t token = GROUPS_TOKEN;
    const debros_statement statement = {.sql = sql};
    assert_int_equal(dbr_sql_exec(dbr_group_sql(groups_at(&f, 0, 0)), token++,
                                  DBR_SQL_SYSTEM_NAMESPACE, &statement, 1, NULL,
                                  DBR_SQL_OF_NODE, f.world.now + 1000, f.world.now),
                     0);
    sim_drain(&f.world, 0);
    groups_pass(&f, 5000);
}

/* First its member gets a new assignment in the group, and then nobody has one. */
static void a_missing_row_deletes_no_folder(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX];
    int node = sim_node_of(&f.world, &directory_at(0)->assignments[2].peer);
    path_of(path, node);
    delete_rows("DELETE FROM replicas WHERE number = 3");
    assert_int_equal(dbr_group_server(groups_at(&f, node, 1)), 4);
    assert_true(has_path(node, path));
    path_of(path, node);
    delete_rows("DELETE FROM replicas");
    assert_int_equal(directory_at(node)->n_assignments, 0);
    assert_true(has_path(node, path));
}

static void a_group_opens_while_one_voter_is_down(void **state)
{
    (void)state;
    sim_crash_node(&f.world, 1, false);
    groups_pass(&f, 3000);
    assert_int_equal(create_in(0, "next", DEBROS_NEW_GROUP), 0);
    assert_int_equal(count_voters(2), 2);
    sim_start_node(&f.world, 1);
    groups_pass(&f, 5000);
    assert_int_equal(count_voters(2), 3);
    /* no replica has moved */
    assert_int_equal(directory_at(0)->assignments[5].number, 6);
}

/* The founder has a log of its own then. When it is back, it must not get the namespace.
 */
static void replace_a_founder(bool restarts)
{
    int founder = 1;
    struct sim_op *op = begin(create_op(0, "next", DEBROS_NEW_GROUP), 60000);
    for (int i = 0; i < 5000 && groups_leader(&f, 2) < 0; i++) {
        groups_pass(&f, 1);
    }
    assert_int_equal(groups_leader(&f, 2), founder);
    if (restarts) {
        sim_crash_node(&f.world, founder, false);
    }
    f.world.group[founder] = 1;
    for (int s = 0; s < 40 && !op->done; s++) {
        groups_pass(&f, 1000);
    }
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
    assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, "next", "CREATE TABLE t(id)"),
                     0);
    /* Its own replica of group 0 stays behind, so it does not learn of its end. */
    f.world.nodes[founder].disk_hangs_until = f.world.now + 8000;
    f.world.group[founder] = 0;
    if (restarts) {
        sim_start_node(&f.world, founder);
    }
    struct sim_op *write = tenant_op(&f, founder, DBR_REQUEST_EXEC, "next");
    write->statements[0].sql = INSERT;
    begin(write, 20000);
    groups_pass(&f, 15000);
    assert_true(write->done);
    assert_int_equal(write->request.status, 0);
    sim_op_free(write);
    assert_int_equal(count_voters(2), 3);
}

static void a_founder_that_was_replaced_never_serves(void **state)
{
    (void)state;
    replace_a_founder(false);
}

static void nor_does_it_after_a_restart(void **state)
{
    (void)state;
    replace_a_founder(true);
}

/* All members lose power at another moment in each round. */
static void a_birth_and_an_erasure_survive_power_failures(void **state)
{
    (void)state;
    for (uint32_t ms = 10; ms < 1200; ms += 20 * test_stride(12)) {
        fixture_up(&f, 3);
        for (int erases = 0; erases < 2; erases++) {
            struct sim_op *op = create_op(0, "shop", DEBROS_NEW_GROUP);
            if (erases) {
                op->request.type = DBR_REQUEST_NS_DROP;
                op->request.number = DBR_DROP_ERASE;
            }
            begin(op, 10000);
            groups_pass(&f, erases ? ms / 8 : ms);
            for (int i = 0; i < 3; i++) {
                sim_crash_node(&f.world, i, true);
                sim_start_node(&f.world, i);
            }
            sim_op_free(op);
            groups_pass(&f, 3000);
            int status = erases ? tenant_drop(&f, 1, "shop", DBR_DROP_ERASE) : 0;
            assert_true(status == 0 || status == DEBROS_ENOTFOUND);
            status = create_in(1, "shop", DEBROS_NEW_GROUP);
            assert_true(status == 0 || (status == DEBROS_EEXISTS && !erases));
            assert_int_equal(shop_exec(2, "CREATE TABLE t(id)"), 0);
            assert_int_equal(directory_at(2)->n_groups, 1);
        }
        fixture_down(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST_SOAK(SHOP_TEST(a_cluster_shrinks_to_one_member)),
        cmocka_unit_test(a_removed_member_has_no_rights_while_its_replica_leaves),
        SHOP_TEST(a_replica_whose_folder_is_gone_gets_a_new_number),
        cmocka_unit_test(a_replica_that_begins_after_the_end_of_its_assignment_stops),
        SHOP_TEST(a_missing_row_deletes_no_folder),
        TEST_SOAK(SHOP_TEST(a_group_opens_while_one_voter_is_down)),
        TEST_SOAK(SHOP_TEST(a_founder_that_was_replaced_never_serves)),
        TEST_SOAK(SHOP_TEST(nor_does_it_after_a_restart)),
        TEST_SOAK(cmocka_unit_test(a_birth_and_an_erasure_survive_power_failures))};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
