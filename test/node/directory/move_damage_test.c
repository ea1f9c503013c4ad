/* `ns move` with a bad disk at its founder. The namespace arrives whole, or it stays. */
#include "frame/wake.h"
#include "group/export.h"
#include "membership/membership.h"
#include "sim/groups_cluster.h"
#include "sim/spoil.h"
#include "sim/transactions.h"
#include "store/folder.h"
#include "vfs/page.h"

#include "shop.h"

#define NEW_FILE "groups/1-1/db/shop.db"

static struct sim_op *moving;

static int up(void **state)
{
    (void)state;
    assert_int_equal(tenant_up(&f), 0);
    assert_int_equal(shop_exec(0, SPOIL_TABLE), 0);
    spoil_prepare(&f);
    return 0;
}

/* Returns the founder. */
static int begin_move(void)
{
    moving = tenant_op(&f, f.client, DBR_REQUEST_NS_MOVE, "");
    moving->request.subject = "shop";
    (void)begin(moving, 100000);
    for (int ms = 0; ms < 5000; ms++) {
        const struct dbr_directory *table = sim_directory(&f.world);
        for (size_t i = 0; table != NULL && i < table->n_assignments; i++) {
            if (table->assignments[i].state == DBR_ASSIGNMENT_FOUNDER) {
                return sim_node_of(&f.world, &table->assignments[i].peer);
            }
        }
        groups_pass(&f, 1);
    }
    fail_msg("the move has no founder");
    return 0;
}

static uint32_t group_of_shop(void)
{
    return dbr_access_group(f.world.nodes[0].core->access, dbr_bytes_str("shop"));
}

static void check_arrival(void)
{
    (void)tx_finish(&f, moving); /* its member may have stopped */
    for (int i = 0; i < 150 && group_of_shop() == 0; i++) {
        groups_pass(&f, 100);
    }
    assert_int_equal(group_of_shop(), 1);
    for (int node = 0; node < 3; node++) {
        struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_QUERY, "shop");
        op->statements[0].sql = "SELECT n FROM frail WHERE mark = '" SPOIL_MARK "'";
        op->request.level = DEBROS_NONE;
        assert_int_equal(tx_finish(&f, begin(op, 10000)), 7);
    }
    assert_int_equal(shop_exec(f.client, INSERT), 0);
}

/* As after a lost write: each page is sound in itself, and one has other content. */
static bool forge(int node, const char *path)
{
    size_t len = 0;
    uint8_t *data = sim_disk_data(f.world.nodes[node].disk, path, &len);
    if (spoil_marked(&f, node, path) == 0) {
        return false;
    }
    for (size_t page = 1; page < len / DBR_PAGE_SIZE; page++) {
        dbr_page_seal(data + page * DBR_PAGE_SIZE, (uint32_t)page + 1);
    }
    return true;
}

/* Returns the founder when its replica runs, and no other one has the file. */
static int await_birth(void)
{
    int founder = begin_move();
    for (int ms = 0; groups_at(&f, founder, 1) == NULL; ms++) {
        assert_true(ms < 5000);
        groups_pass(&f, 1);
    }
    return founder;
}

static void a_wrong_page_of_the_source_does_not_move(void **state)
{
    (void)state;
    assert_true(forge(begin_move(), "db/shop.db"));
    check_arrival();
}

static void a_source_without_a_good_copy_keeps_its_files(void **state)
{
    (void)state;
    for (int node = 0; node < 3; node++) {
        assert_true(forge(node, "db/shop.db"));
    }
    (void)begin_move();
    assert_int_equal(tx_finish(&f, moving), DEBROS_EIO);
    assert_int_equal(group_of_shop(), 0);
    assert_int_equal(shop_exec(f.client, INSERT), 0);
}

static void a_source_that_lacks_its_file_founds_nothing(void **state)
{
    (void)state;
    int founder = begin_move();
    spoil_remove(&f, founder, "db/shop.db");
    sim_start_node(&f.world, founder);
    check_arrival();
}

static void a_copy_with_another_sum_does_not_count(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX] = "";
    int founder = begin_move();
    for (int ms = 0; !forge(founder, path); ms++) {
        assert_true(ms < 5000);
        groups_pass(&f, 1);
        dbr_folder_export_path(path, dbr_export_of(groups_at(&f, founder, 0))->number,
                               dbr_bytes_str("shop"));
    }
    check_arrival();
}

static void a_new_file_that_changes_is_not_sent(void **state)
{
    (void)state;
    assert_true(forge(await_birth(), NEW_FILE));
    assert_true(tx_await(&f, moving) < 15000); /* its founder does not wait for a stall */
    check_arrival();
}

static void a_new_file_that_is_lost_gives_no_empty_namespace(void **state)
{
    (void)state;
    int founder = await_birth();
    spoil_remove(&f, founder, NEW_FILE);
    sim_start_node(&f.world, founder);
    check_arrival();
}

static void the_old_files_stay_while_only_the_founder_has_a_copy(void **state)
{
    (void)state;
    int founder = await_birth();
    for (int i = 1; i < 3; i++) {
        f.world.nodes[(founder + i) % 3].hanging_group = 1;
        f.world.nodes[(founder + i) % 3].group_hangs_until = f.world.now + 11000;
    }
    groups_pass(&f, 10000);
    assert_int_equal(group_of_shop(), 0);
    assert_int_equal(tx_query(&f, f.client, "SELECT n FROM frail"), 7);
    check_arrival();
}

/* As during a repair of _system. */
static void take_table_of(int leader, int node)
{
    struct sim_op *op = tenant_op(&f, leader, DBR_REQUEST_QUERY, "default");
    op->request.reads_system = true;
    op->statements[0].sql = dbr_members_access_query;
    (void)tx_await(&f, begin(op, 10000));
    assert_int_equal(op->request.status, 0);
    dbr_membership_take(f.world.nodes[node].core, op->request.sql->results,
                        op->request.sql->index, f.world.now);
    dbr_wake_all(f.world.nodes[node].core);
    sim_drain(&f.world, node);
    sim_op_free(op);
}

static void a_founder_that_knows_of_the_hold_waits_for_its_files(void **state)
{
    (void)state;
    int founder = begin_move();
    int leader = sim_group_leader(&f.world, 0);
    struct sim_node *node = &f.world.nodes[founder];
    assert_int_not_equal(founder, leader);
    for (int ms = 0; dbr_export_of(node->core->group)->state == DBR_EXPORT_NONE; ms++) {
        assert_true(ms < 5000);
        groups_pass(&f, 1);
    }
    node->disk_hangs_until = f.world.now + 3000;
    assert_int_equal(shop_exec(leader, "CREATE TABLE late AS SELECT 5"), 0);
    groups_pass(&f, 500);
    take_table_of(leader, founder);
    assert_true(dbr_access_namespace(node->core->access, dbr_bytes_str("shop"))->moving >
                dbr_group_applied(node->core->group));
    check_arrival();
    assert_int_equal(tx_query(&f, f.client, "SELECT * FROM late"), 5);
}

static void a_new_role_does_not_read_the_namespace_that_had_its_name(void **state)
{
    (void)state;
    int leader = sim_group_leader(&f.world, 0);
    int behind = (leader + 1) % 3;
    f.world.nodes[behind].disk_hangs_until = f.world.now + 3000;
    assert_int_equal(tenant_drop(&f, leader, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(tenant_run(&f, tenant_op(&f, leader, DBR_REQUEST_NS_CREATE, "shop")),
                     0);
    take_table_of(leader, behind);
    struct sim_op *op = tenant_op(&f, behind, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = "SELECT n FROM frail";
    op->request.level = DEBROS_NONE;
    assert_int_equal(tx_finish(&f, begin(op, 10000)), DEBROS_ESQL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, shop_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_wrong_page_of_the_source_does_not_move),
        TEST(a_source_without_a_good_copy_keeps_its_files),
        TEST(a_source_that_lacks_its_file_founds_nothing),
        TEST(a_copy_with_another_sum_does_not_count),
        TEST(a_new_file_that_changes_is_not_sent),
        TEST(a_new_file_that_is_lost_gives_no_empty_namespace),
        TEST(a_founder_that_knows_of_the_hold_waits_for_its_files),
        TEST(a_new_role_does_not_read_the_namespace_that_had_its_name),
        TEST(the_old_files_stay_while_only_the_founder_has_a_copy)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
