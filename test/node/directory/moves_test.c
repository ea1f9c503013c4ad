/* `ns move` in a simulated cluster: the steps, and what requests see of them. */
#include "shop.h"

#include "cluster/moves/mover.h"
#include "command/command.h"
#include "frame/replicas.h"
#include "sample.h"
#include "sim/groups_cluster.h"

#define FILL                                                                             \
    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100) "     \
    "INSERT INTO t SELECT randomblob(4000) FROM n"

static struct sim_op *move_op(int node, const char *names)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_NS_MOVE, "");
    op->request.subject = names;
    return op;
}

/* Runs the world until the request has ended, and frees it. */
static int end(struct sim_op *op)
{
    for (int i = 0; i < 100000 && !op->done; i++) {
        groups_pass(&f, 1);
    }
    assert_true(op->done);
    int status = op->request.status;
    sim_op_free(op);
    return status;
}

static int move(const char *names)
{
    return end(begin(move_op(f.client, names), 60000));
}

static const struct dbr_access_namespace *row_at(int node, uint32_t group, const char *ns)
{
    const struct dbr_group *replica = groups_at(&f, node, group);
    return replica != NULL
               ? dbr_access_namespace(dbr_group_access(replica), dbr_bytes_str(ns))
               : NULL;
}

static uint32_t group_of(const char *ns)
{
    return row_at(groups_leader(&f, 0), 0, ns)->group;
}

static int founder_node(void)
{
    const struct dbr_directory *table = sim_directory(&f.world);
    for (size_t i = 0; table != NULL && i < table->n_assignments; i++) {
        if (table->assignments[i].state == DBR_ASSIGNMENT_FOUNDER) {
            return sim_node_of(&f.world, &table->assignments[i].peer);
        }
    }
    return -1;
}

/* Begins to move "shop", and returns when the leader of `source` holds its writes. */
static struct sim_op *hold_shop(uint32_t source)
{
    struct sim_op *op = begin(move_op(f.client, "shop"), 90000);
    for (int i = 0; row_at(groups_leader(&f, source), source, "shop")->moving == 0; i++) {
        assert_true(i < 5000);
        groups_pass(&f, 1);
    }
    return op;
}

/* The hold then lasts until the founder is missed. Returns a member that runs. */
static int lose_founder(void)
{
    int founder = founder_node();
    sim_crash_node(&f.world, founder, false);
    groups_pass(&f, 3000);
    return (founder + 1) % 3;
}

static struct sim_op *exec_op(int node, const char *ns, const char *sql)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_EXEC, ns);
    op->statements[0].sql = sql;
    return op;
}

static uint64_t index_of(int node, enum dbr_request_type type, const char *sql)
{
    struct sim_op *op = tenant_op(&f, node, type, "shop");
    op->statements[0].sql = sql;
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    uint64_t index = op->request.sql->index;
    sim_op_free(op);
    return index;
}

static size_t file_size(int node, const char *path)
{
    size_t len = 0;
    return sim_disk_data(f.world.nodes[node].disk, path, &len) != NULL ? len : 0;
}

static int up_in_group_0(void **state)
{
    (void)state;
    return tenant_up(&f);
}

#define HOME_TEST(name) cmocka_unit_test_setup_teardown(name, up_in_group_0, shop_down)

/* ---- The usual way ----------------------------------------------------------------- */

static void a_namespace_leaves_group_0_with_its_rows_and_its_room(void **state)
{
    (void)state;
    assert_int_equal(shop_exec(f.client, FILL), 0);
    uint64_t before = index_of(f.client, DBR_REQUEST_EXEC, INSERT);
    assert_int_equal(move("shop default shop"), 0);
    assert_int_equal(group_of("shop"), 1);
    assert_int_equal(group_of("default"), 1);
    assert_true(index_of(f.client, DBR_REQUEST_EXEC, INSERT) > before);
    groups_pass(&f, 30000);
    for (int node = 0; node < 3; node++) {
        assert_int_equal(shop_rows(node, DEBROS_NONE), 102);
        assert_true(file_size(node, "db/shop.db") + file_size(node, "db/shop.db-wal") <
                    100000);
        assert_false(f.world.nodes[node].core->access->has_moves);
    }
}

/* Only the node can read _system, so the count goes to a row of the access table. */
static uint64_t count_rows_of_placement(void)
{
    static const debros_statement count = {
        .sql = "REPLACE INTO cluster SELECT 'ns:shop:last_backup', count(*) FROM cluster "
               "WHERE key GLOB 'placement:*'"};
    assert_int_equal(dbr_sql_exec(dbr_group_sql(groups_at(&f, 0, 0)), GROUPS_TOKEN,
                                  DBR_SQL_SYSTEM_NAMESPACE, &count, 1, NULL,
                                  DBR_SQL_OF_NODE, f.world.now + 1000, f.world.now),
                     0);
    sim_drain(&f.world, 0);
    groups_pass(&f, 1000);
    return row_at(0, 0, "shop")->last_backup;
}

static void moves_in_a_row_end_the_groups_that_they_have_emptied(void **state)
{
    (void)state;
    for (uint32_t group = 2; group <= 5; group++) {
        assert_int_equal(shop_exec(f.client, INSERT), 0);
        assert_int_equal(move("shop"), 0);
        assert_int_equal(group_of("shop"), group);
        groups_pass(&f, 500); /* the source erases its file */
    }
    sim_settle(&f.world, 30000);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 4);
    assert_int_equal(sim_directory(&f.world)->n_groups, 2);
    assert_int_equal(count_rows_of_placement(), 2);
    assert_int_equal(create_in(0, "other", DEBROS_NEW_GROUP), 0);
    assert_int_equal(group_of("other"), 4);
}

static void an_erased_name_stays_in_its_new_group(void **state)
{
    (void)state;
    assert_int_equal(move("shop"), 0);
    uint64_t before = index_of(0, DBR_REQUEST_EXEC, INSERT);
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(move("default"), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"), 0);
    assert_true(index_of(0, DBR_REQUEST_EXEC, "CREATE TABLE t(id)") > before);
    assert_int_equal(group_of("shop"), 1);
}

static size_t count_backups(int node)
{
    struct dbr_pool_view views[DBR_STORE_POOLS];
    dbr_store_view_pools(views, f.world.nodes[node].store, NULL);
    return views[DBR_POOL_BACKUPS].used;
}

/* All groups of a member share its pools, and the backup begins again in the new one. */
static void a_backup_that_is_left_behind_frees_its_slot(void **state)
{
    (void)state;
    static const char *const names[] = {"shop", "default"};
    int node = groups_leader(&f, 0);
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        assert_int_equal(tenant_sql(&f, node, DBR_REQUEST_QUERY, names[i],
                                    DBR_COMMAND(DBR_CMD_BACKUP_BEGIN)),
                         0);
    }
    assert_int_equal(count_backups(node), 2);
    assert_int_equal(move("shop"), 0);
    groups_pass(&f, 2000);
    assert_int_equal(count_backups(node), 1);
}

static void bad_names_are_refused(void **state)
{
    (void)state;
    assert_int_equal(move("shop default"), DEBROS_EINVAL);
    assert_int_equal(move("shop nothing"), DEBROS_ENOTFOUND);
    assert_int_equal(move("_system"), DEBROS_ENOTFOUND);
    assert_int_equal(move("  "), DEBROS_EINVAL);
    assert_int_equal(tenant_run(&f, tenant_op(&f, 0, DBR_REQUEST_NS_MOVE_CANCEL, "shop")),
                     DEBROS_ESTATE);
    assert_int_equal(sim_directory(&f.world)->n_groups, 1);
}

/* ---- While the writes wait --------------------------------------------------------- */

static void check_hold(uint32_t source)
{
    assert_int_equal(create_in(0, "other", source), 0);
    struct sim_op *op = hold_shop(source);
    int node = lose_founder();
    struct sim_op *waits = begin(exec_op(f.client, "shop", INSERT), 60000);
    struct sim_op *hasty = exec_op(groups_leader(&f, source), "shop", INSERT);
    assert_int_equal(sim_test_run(&f.world, hasty, 500), DEBROS_EBUSY);
    assert_int_equal(hasty->request.reason, DEBROS_REASON_MOVING);
    sim_op_free(hasty);
    assert_int_equal(end(begin(exec_op(node, "other", "CREATE TABLE t(x)"), 500)), 0);
    assert_int_equal(shop_rows(node, DEBROS_LINEARIZABLE), 0);
    assert_int_equal(tenant_drop(&f, node, "shop", DBR_DROP_ERASE), DEBROS_EBUSY);
    assert_int_equal(end(begin(move_op(node, "shop other"), 500)), DEBROS_EBUSY);
    assert_int_equal(end(begin(move_op(node, "shop"), 500)), DEBROS_ETIMEDOUT);
    assert_false(waits->done);
    assert_int_equal(end(begin(move_op(node, "shop"), 60000)), 0);
    assert_int_equal(end(waits), 0);
    assert_int_equal(shop_rows(node, DEBROS_LINEARIZABLE), 1);
    assert_int_equal(group_of("shop"), source + 1);
    (void)end(op); /* its member may have been the founder */
}

static void writes_wait_in_group_0_and_follow_another_founder(void **state)
{
    (void)state;
    check_hold(0);
}

static void writes_wait_in_another_group_and_follow_another_founder(void **state)
{
    (void)state;
    check_hold(1);
}

/* Its connections stay open for longer than the writes may wait. */
static void another_founder_follows_one_that_hangs(void **state)
{
    (void)state;
    struct sim_op *op = hold_shop(1);
    struct sim_node *founder = &f.world.nodes[founder_node()];
    int other = (founder_node() + 1) % 3;
    assert_int_not_equal(founder_node(), groups_leader(&f, 0));
    founder->paused_until = founder->not_before = f.world.now + 40000;
    groups_pass(&f, 3000);
    uint32_t ms = DBR_NS_MOVE_ABSENCE_MS + 4000;
    assert_int_equal(end(begin(exec_op(other, "shop", INSERT), ms)), 0);
    (void)end(op);
}

/* A watch goes on from the index of a read. */
static void no_read_tells_an_index_that_the_target_will_use(void **state)
{
    (void)state;
    struct sim_op *op = hold_shop(0);
    int node = lose_founder();
    uint64_t first = index_of(node, DBR_REQUEST_QUERY, "SELECT 1");
    assert_int_equal(first, row_at(node, 0, "shop")->moving);
    assert_int_equal(end(begin(exec_op(node, "default", "CREATE TABLE more(x)"), 500)),
                     0);
    assert_int_equal(index_of(node, DBR_REQUEST_QUERY, "SELECT 1"), first);
    (void)end(op);
}

/* Group 1 cannot commit `moved`, and so it would go on with reads. */
static struct sim_op *halt_before_switch(void)
{
    struct sim_op *op = hold_shop(1);
    for (int i = 0; i < 5000 && groups_leader(&f, 2) < 0; i++) {
        groups_pass(&f, 1);
    }
    for (int node = 0; node < 3; node++) {
        dbr_group_halt(groups_at(&f, node, 1));
    }
    groups_pass(&f, 4000);
    assert_true(row_at(0, 0, "shop")->moved);
    assert_int_equal(group_of("shop"), 1);
    return op;
}

static void restart_and_write(struct sim_op *op)
{
    for (int node = 0; node < 3; node++) {
        sim_crash_node(&f.world, node, true);
        sim_start_node(&f.world, node);
    }
    (void)end(op);
    assert_int_equal(end(begin(exec_op(0, "shop", INSERT), 30000)), 0);
}

static void the_target_opens_only_when_the_source_has_stopped(void **state)
{
    (void)state;
    restart_and_write(halt_before_switch());
    assert_int_equal(group_of("shop"), 2);
}

/* As a recovery of group 0 leaves a group of which it has no replica. */
static void a_target_that_has_lost_its_data_gets_no_namespace(void **state)
{
    (void)state;
    static const debros_statement lose = {
        .sql = "UPDATE groups SET state = 'new', changed = changed + 1 WHERE id = 2"};
    struct sim_op *op = halt_before_switch();
    assert_int_equal(dbr_sql_exec(dbr_group_sql(groups_at(&f, 0, 0)), GROUPS_TOKEN,
                                  DBR_SQL_SYSTEM_NAMESPACE, &lose, 1, NULL,
                                  DBR_SQL_OF_NODE, f.world.now + 1000, f.world.now),
                     0);
    sim_drain(&f.world, 0);
    groups_pass(&f, 300);
    restart_and_write(op);
    assert_int_equal(group_of("shop"), 1);
}

static size_t count_voters(int node, uint32_t group)
{
    struct dbr_consensus_status status;
    size_t n = 0;
    dbr_group_raft_status(groups_at(&f, node, group), &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        n += status.servers[i].role == DBR_SERVER_VOTER;
    }
    return n;
}

/* Nothing of it is flushed before its first checkpoint. */
static void lose_system_of_founder(int node)
{
    struct dbr_fs *fs = sim_disk_fs(f.world.nodes[node].disk);
    sim_crash_node(&f.world, node, true);
    sim_disk_revive(f.world.nodes[node].disk);
    assert_int_equal(fs->ops->remove(fs, "groups/1-1/db/_system.db"), 0);
    (void)fs->ops->remove(fs, "groups/1-1/db/_system.db-wal");
}

/* The founder leads again, and cannot commit. So its _system lists no namespace yet when
 * the third replica needs a snapshot. */
static void a_founder_sends_no_snapshot_without_its_files(void **state)
{
    (void)state;
    assert_int_equal(shop_exec(f.client, FILL), 0);
    struct sim_op *op = hold_shop(0);
    int founder = founder_node();
    int third = (founder + 1) % 3;
    int second = (founder + 2) % 3;
    for (int i = 0; i < 5000 && groups_leader(&f, 1) < 0; i++) {
        groups_pass(&f, 1);
    }
    f.world.nodes[third].is_bulk_held = true;
    for (int i = 0; i < 9000 && count_voters(founder, 1) < 2; i++) {
        groups_pass(&f, 1);
    }
    groups_pass(&f, 30);
    sim_crash_node(&f.world, second, false);
    lose_system_of_founder(founder);
    sim_crash_node(&f.world, third, false);
    f.world.nodes[third].is_bulk_held = false;
    sim_start_node(&f.world, third);
    sim_start_node(&f.world, founder);
    groups_pass(&f, 5000);
    sim_start_node(&f.world, second);
    for (int i = 0; i < 9000 && !dbr_group_leads(groups_at(&f, founder, 1)); i++) {
        groups_pass(&f, 1);
    }
    f.world.nodes[second].paused_until = f.world.now + 300;
    (void)end(op);
    groups_pass(&f, 15000);
    assert_int_equal(group_of("shop"), 1);
    for (int node = 0; node < 3; node++) {
        assert_int_equal(shop_rows(node, DEBROS_NONE), 100);
    }
}

static struct sim_op *key_op(int node, enum dbr_request_type type, const char *key,
                             uint64_t ttl_ms)
{
    struct sim_op *op = tenant_op(&f, node, type, "shop");
    op->params[0] = op->params[1] = dbr_sql_blob(key, strlen(key));
    op->params[2] = dbr_sql_integer(ttl_ms);
    op->statements[0] =
        ttl_ms != 0 ? (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT_TTL), op->params, 3}
                    : (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), op->params, 1};
    return op;
}

static bool has_key(const char *key)
{
    struct sim_op *op = key_op(0, DBR_REQUEST_QUERY, key, 0);
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    bool is_there = op->request.sql->results->n_rows > 0;
    sim_op_free(op);
    return is_there;
}

/* The other replicas of the target are 6 s late. */
static void keys_stand_still_during_a_move_and_go_on_afterwards(void **state)
{
    (void)state;
    assert_int_equal(tenant_run(&f, key_op(0, DBR_REQUEST_EXEC, "short", 500)), 0);
    assert_int_equal(tenant_run(&f, key_op(0, DBR_REQUEST_EXEC, "lock", 10000)), 0);
    groups_pass(&f, 7000);
    struct sim_op *op = hold_shop(0);
    int founder = founder_node();
    for (int i = 0; i < 5000 && groups_leader(&f, 1) < 0; i++) {
        groups_pass(&f, 1);
    }
    f.world.nodes[(founder + 1) % 3].paused_until = f.world.now + 6000;
    f.world.nodes[(founder + 2) % 3].paused_until = f.world.now + 6000;
    groups_pass(&f, 6000);
    (void)end(op);
    assert_int_equal(end(begin(exec_op(0, "shop", INSERT), 30000)), 0);
    assert_int_equal(group_of("shop"), 1);
    groups_pass(&f, 1000);
    assert_true(has_key("lock"));
    assert_false(has_key("short"));
    groups_pass(&f, 5000);
    assert_false(has_key("lock"));
}

static void a_cancel_lets_the_writes_go_on(void **state)
{
    (void)state;
    struct sim_op *op = hold_shop(1);
    int node = lose_founder();
    struct sim_op *same = begin(move_op(node, "shop"), 60000);
    struct sim_op *waits = begin(exec_op(node, "shop", INSERT), 60000);
    groups_pass(&f, 100);
    assert_int_equal(
        tenant_run(&f, tenant_op(&f, node, DBR_REQUEST_NS_MOVE_CANCEL, "shop")), 0);
    assert_int_equal(end(waits), 0);
    assert_int_equal(end(same), DEBROS_ECANCELED);
    (void)end(op);
    sim_start_node(&f.world, (node + 2) % 3);
    sim_settle(&f.world, 30000);
    assert_int_equal(group_of("shop"), 1);
    assert_int_equal(sim_directory(&f.world)->n_groups, 1);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 1);
}

/* The founder's copy of the files stands still. */
static void other_replicas_of_the_founder_do_not_wait_for_its_copy(void **state)
{
    (void)state;
    for (int node = 0; node < 3; node++) {
        f.world.nodes[node].is_bulk_held = true;
    }
    struct sim_op *op = hold_shop(0);
    int founder = founder_node();
    struct sim_op *create = begin(create_op(0, "other", DEBROS_NEW_GROUP), 30000);
    groups_pass(&f, 2000);
    assert_non_null(groups_at(&f, founder, 2));
    assert_null(groups_at(&f, founder, 1));
    for (int node = 0; node < 3; node++) {
        f.world.nodes[node].is_bulk_held = false;
        sim_bulk_start(&f.world, node);
    }
    assert_int_equal(end(create), 0);
    assert_int_equal(end(op), 0);
    assert_int_equal(dbr_group_server(groups_at(&f, founder, 1)), 1);
}

static void a_full_disk_cancels_the_move(void **state)
{
    (void)state;
    assert_int_equal(shop_exec(f.client, FILL), 0);
    for (int node = 0; node < 3; node++) {
        struct sim_disk *disk = f.world.nodes[node].disk;
        /* The reserve of such a small disk is an eighth. */
        sim_disk_set_size(disk, (sim_disk_used(disk) + 300000) / 7 * 8);
    }
    groups_pass(&f, 3000);
    assert_int_equal(move("shop"), DEBROS_ENOSPC);
    assert_int_equal(group_of("shop"), 0);
    assert_int_equal(row_at(0, 0, "shop")->moving, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        HOME_TEST(a_namespace_leaves_group_0_with_its_rows_and_its_room),
        TEST_SOAK(SHOP_TEST(moves_in_a_row_end_the_groups_that_they_have_emptied)),
        TEST_SOAK(HOME_TEST(an_erased_name_stays_in_its_new_group)),
        HOME_TEST(a_backup_that_is_left_behind_frees_its_slot),
        SHOP_TEST(bad_names_are_refused),
        HOME_TEST(writes_wait_in_group_0_and_follow_another_founder),
        TEST_SOAK(SHOP_TEST(writes_wait_in_another_group_and_follow_another_founder)),
        TEST_SOAK(SHOP_TEST(another_founder_follows_one_that_hangs)),
        HOME_TEST(no_read_tells_an_index_that_the_target_will_use),
        SHOP_TEST(the_target_opens_only_when_the_source_has_stopped),
        HOME_TEST(keys_stand_still_during_a_move_and_go_on_afterwards),
        SHOP_TEST(a_target_that_has_lost_its_data_gets_no_namespace),
        HOME_TEST(a_founder_sends_no_snapshot_without_its_files),
        SHOP_TEST(a_cancel_lets_the_writes_go_on),
        HOME_TEST(other_replicas_of_the_founder_do_not_wait_for_its_copy),
        HOME_TEST(a_full_disk_cancels_the_move)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
