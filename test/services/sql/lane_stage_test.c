/* Large writes, with whole nodes in virtual time. The test decides when the followers can
 * write their pages. test/services/staging has the rules between the members. */
#include "sim/activity.h"

#include "group/group.h"
#include "group/status.h"
#include "sql/internal.h"

#define STAGE_PAGES 8
#define LARGE                                                                            \
    "INSERT INTO t WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c "      \
    "LIMIT 100) SELECT randomblob(3000) FROM c"
#define ROWS "SELECT count(*) FROM t"

static struct fixture f;
static int leader;

static void begin(int n_members)
{
    const struct sim_config config = {.seed = 43,
                                      .n_nodes = n_members,
                                      .stage_pages = STAGE_PAGES,
                                      .verbose = getenv("SIM_VERBOSE") != NULL};
    f.result = (struct sim_result){0};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    f.client = n_members;
    tenant_wait(&f, 2000);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"), 0);
    assert_int_equal(tx_run(&f, 0, 0, "CREATE TABLE t(id)"), 0);
    leader = sim_leader(&f.world);
}

static int up(void **state)
{
    (void)state;
    begin(3);
    return 0;
}

static void let_followers_write(bool may)
{
    for (int i = 0; i < f.client; i++) {
        f.world.nodes[i].is_bulk_held = !may && i != leader;
        sim_drain(&f.world, i);
    }
}

/* No member keeps a stage. */
static int down(void **state)
{
    (void)state;
    let_followers_write(true);
    tenant_wait(&f, 3000);
    for (int i = 0; i < f.client; i++) {
        struct dbr_staged_list *stages = NULL;
        assert_int_equal(dbr_store_stages(&stages, f.world.nodes[i].store), 0);
        assert_null(stages);
    }
    fixture_down(&f);
    return 0;
}

static const struct dbr_staging_stats *stats_of(int node)
{
    return dbr_group_staging_stats(f.world.nodes[node].core->group);
}

/* Its pages are on their way when this returns. */
static struct sim_op *start_large(int node, uint32_t timeout_ms)
{
    let_followers_write(false);
    struct sim_op *op = tx_submit(&f, tx_op(&f, node, 0, LARGE), timeout_ms);
    tenant_wait(&f, 500);
    assert_int_equal(stats_of(leader)->offered, 1);
    assert_false(op->done);
    return op;
}

static void assert_rows_everywhere(int64_t n)
{
    let_followers_write(true);
    assert_int_equal(tx_run(&f, f.client, 0, "INSERT INTO t VALUES(1)"), 0);
    tenant_wait(&f, 8000);
    for (int i = 0; i < f.client; i++) {
        struct sim_op *op = tenant_op(&f, i, DBR_REQUEST_QUERY, "shop");
        op->statements[0].sql = ROWS;
        op->request.level = DEBROS_NONE;
        assert_int_equal(tx_finish(&f, tx_submit(&f, op, TX_TIMEOUT_MS)), n + 1);
    }
}

static void only_its_namespace_waits_for_the_transfer(void **state)
{
    (void)state;
    struct sim_op *large = start_large(f.client, TX_TIMEOUT_MS);
    struct sim_op *list = activity_ask(&f, f.client, DBR_REQUEST_ACTIVITY_LIST, "");
    assert_int_equal(list->request.activity->list.items[0].state, DBR_ACTIVITY_STAGING);
    sim_op_free(list);
    struct sim_op *next = tx_start(&f, leader, 0, "INSERT INTO t " ROWS " RETURNING id");
    assert_int_equal(tenant_sql(&f, leader, DBR_REQUEST_EXEC, "default", "DELETE FROM t"),
                     0);
    assert_int_equal(tx_query(&f, leader, ROWS), 0);
    assert_false(large->done || next->done);
    let_followers_write(true);
    assert_int_equal(tx_finish(&f, large), 0);
    assert_int_equal(tx_finish(&f, next), 100);
    assert_int_equal(stats_of(leader)->offered, 1);
    assert_rows_everywhere(101);
}

static void a_canceled_one_never_commits(void **state)
{
    (void)state;
    struct sim_op *large = start_large(f.client, TX_TIMEOUT_MS);
    struct sim_op *list = activity_ask(&f, leader, DBR_REQUEST_ACTIVITY_LIST, "");
    assert_int_equal(
        activity_cancel(&f, leader, list->request.activity->list.items[0].id), 0);
    sim_op_free(list);
    assert_true(tx_finish(&f, large) < 0);
    assert_rows_everywhere(0);
}

static void nor_one_whose_time_is_over(void **state)
{
    (void)state;
    assert_true(tx_finish(&f, start_large(leader, 2000)) < 0);
    assert_rows_everywhere(0);
}

static void nor_one_whose_key_is_revoked(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    assert_int_equal(tenant_grant(&f, leader, "default", "reader"), 0);
    struct sim_op *large = start_large(f.client, TX_TIMEOUT_MS);
    assert_int_equal(tenant_grant(&f, leader, "shop", ""), 0);
    tx_fails(&f, large, DEBROS_EACCES, DEBROS_REASON_MISSING_ROLE, "");
    let_followers_write(true);
    tenant_wait(&f, 2000);
    assert_int_equal(tx_query(&f, leader, ROWS), 0);
}

static void nor_one_whose_namespace_is_dropped(void **state)
{
    (void)state;
    struct sim_op *large = start_large(leader, TX_TIMEOUT_MS);
    assert_int_equal(tenant_drop(&f, leader, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(tx_finish(&f, large), DEBROS_ENOTFOUND);
}

static void it_happens_once_when_its_leader_dies(void **state)
{
    (void)state;
    struct sim_op *large = start_large(f.client, TX_TIMEOUT_MS);
    sim_crash_node(&f.world, leader, false);
    let_followers_write(true);
    assert_int_equal(tx_finish(&f, large), 0);
    sim_start_node(&f.world, leader);
    assert_rows_everywhere(100);
}

/* The disk fills up after the leader has looked at it. */
static void a_voter_without_room_refuses_it(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct sim_node *full = &f.world.nodes[(leader + 1) % 3];
    struct sim_op *large = start_large(f.client, TX_TIMEOUT_MS);
    sim_disk_set_size(full->disk, sim_disk_used(full->disk) + 100000);
    full->is_bulk_held = false;
    sim_drain(&f.world, (leader + 1) % 3);
    tx_fails(&f, large, DEBROS_ENOSPC, DEBROS_REASON_DISK_FULL,
             dbr_peer_id_text(&full->id, id));
    sim_disk_set_size(full->disk, 0);
    tenant_wait(&f, 2000);
    assert_rows_everywhere(0);
}

static void a_cluster_of_one_stages_alone(void **state)
{
    (void)state;
    begin(1);
    assert_int_equal(tx_run(&f, 0, 0, LARGE), 0);
    assert_int_equal(stats_of(0)->offered, 1);
    sim_crash_node(&f.world, 0, false);
    sim_start_node(&f.world, 0);
    assert_rows_everywhere(100);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_its_namespace_waits_for_the_transfer),
        TEST(a_canceled_one_never_commits),
        TEST(nor_one_whose_time_is_over),
        TEST(nor_one_whose_key_is_revoked),
        TEST(nor_one_whose_namespace_is_dropped),
        TEST(it_happens_once_when_its_leader_dies),
        TEST(a_voter_without_room_refuses_it),
        cmocka_unit_test_teardown(a_cluster_of_one_stages_alone, down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
