/* When a request of `cluster recover` counts, and which folders can found a successor.
 * Members 0 to 4 have group 0, 5 to 7 have the group of "shop", and 8 has no replica. */
#include "sim/activity.h"

#include "shop.h"

#include "command/archive.h"
#include "group/internal.h"
#include "runtime/replicas/folders.h"
#include "sample.h"
#include "sim/disaster.h"

#define FIRST  5
#define SECOND 6
#define BARE   8

static struct sim_world *const w = &f.world;

static int up(void **state)
{
    (void)state;
    int err = shop_up_with(BARE + 1) || shop_exec(0, INSERT);
    groups_pass(&f, 1000);
    for (int i = 0; i <= BARE; i++) {
        assert_int_equal(groups_at(&f, i, 1) != NULL, i >= FIRST && i < BARE);
    }
    return err;
}

static void turn_off(int from, int to)
{
    for (int i = from; i < to; i++) {
        sim_turn_off(w, i);
    }
}

static void turn_on(int from, int to)
{
    for (int i = from; i < to; i++) {
        sim_turn_on(w, i);
    }
}

static bool has_mark(int node, const char *path)
{
    struct dbr_fs *fs = sim_disk_fs(w->nodes[node].disk);
    return dbr_fs_is_there(fs, path);
}

/* ---- Recovery requests ------------------------------------------------------------- */

/* It returns when the member has heard of group 0, and has not decided yet. */
static void give_up_the_group(void)
{
    turn_off(FIRST, BARE + 1);
    assert_int_equal(sim_recover(w, BARE, 1, true), 0);
    sim_turn_on(w, BARE);
    groups_pass(&f, 1500);
    assert_true(has_mark(BARE, "groups/1.empty.anyway"));
}

static void the_group_returns(void)
{
    turn_on(FIRST, BARE);
    groups_pass(&f, 6000);
    assert_int_equal(shop_exec(FIRST, INSERT), 0);
}

static void the_group_has_stayed(void)
{
    groups_pass(&f, 12000);
    assert_int_equal(sim_group_of(w, "shop"), 1);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 2);
    assert_false(has_mark(BARE, "groups/1.empty.anyway"));
}

static void a_group_that_returns_while_group_0_is_down_stays(void **state)
{
    (void)state;
    give_up_the_group();
    turn_off(0, FIRST);
    groups_pass(&f, 3000);
    the_group_returns();
    turn_on(0, FIRST);
    the_group_has_stayed();
}

static void a_group_that_returns_while_the_member_is_cut_off_stays(void **state)
{
    (void)state;
    give_up_the_group();
    w->group[BARE] = 1;
    the_group_returns();
    turn_off(FIRST, BARE); /* for a moment, just when it hears group 0 again */
    w->group[BARE] = 0;
    assert_int_equal(tenant_sql(&f, BARE, DBR_REQUEST_QUERY, "default", "SELECT 1"), 0);
    groups_pass(&f, 700);
    turn_on(FIRST, BARE);
    the_group_has_stayed();
}

/* Its namespaces must not wait for streams until it reaches all its new replicas. */
static void an_empty_successor_begins_at_the_level_of_group_0(void **state)
{
    (void)state;
    give_up_the_group();
    dbr_time end = w->now + 30000;
    while (groups_at(&f, BARE, 2) == NULL) {
        assert_true(sim_step(w, end));
    }
    assert_int_equal(groups_at(&f, BARE, 2)->feature_level.used, DBR_FEATURE_KNOWN);
}

static void the_archiver_waits_until_a_successor_has_the_roles(void **state)
{
    (void)state;
    const struct dbr_archive_request request = {
        .step = DBR_ARCHIVE_LOG, .group = 2, .archiver = 1};
    uint8_t bytes[DBR_ARCHIVE_REQUEST_MAX];
    give_up_the_group();
    dbr_time end = w->now + 30000;
    while (groups_at(&f, BARE, 2) == NULL) {
        assert_true(sim_step(w, end));
    }
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_QUERY, "_system");
    op->params[0] = dbr_sql_blob(bytes, dbr_archive_request_encode(bytes, &request));
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_ARCHIVE), op->params, 1};
    assert_int_equal(tenant_run(&f, op), 0);
}

/* The group has a majority only while group 0 has none. */
static void a_request_ends_also_without_group_0(void **state)
{
    (void)state;
    turn_off(0, FIRST + 1);
    assert_int_equal(sim_recover(w, FIRST, 1, false), 0);
    sim_turn_on(w, FIRST);
    groups_pass(&f, 6000);
    assert_false(has_mark(FIRST, "groups/1.recover.anyway"));
}

/* Together with SECOND, which has a later write, it is a majority. */
static void a_replica_that_opens_slowly_is_awaited(void **state)
{
    (void)state;
    sim_turn_off(w, FIRST);
    assert_int_equal(shop_exec(0, INSERT), 0);
    sim_turn_off(w, SECOND + 1);
    assert_int_equal(sim_recover(w, FIRST, 1, false), 0);
    w->nodes[FIRST].group_hangs_until = w->now + 6000;
    sim_turn_on(w, FIRST);
    the_group_has_stayed();
}

/* The member starts much later, when the group is down for a moment. */
static void an_old_request_does_not_count(void **state)
{
    (void)state;
    assert_int_equal(shop_exec(0, INSERT), 0);
    turn_off(FIRST, BARE + 1);
    w->nodes[BARE].clock_ms = -3600 * 1000;
    assert_int_equal(sim_recover(w, BARE, 1, true), 0);
    w->nodes[BARE].clock_ms = 0;
    sim_turn_on(w, BARE);
    groups_pass(&f, 6000);
    turn_on(FIRST, BARE);
    the_group_has_stayed();
}

/* Else a restart would bring it back. */
static void a_request_that_is_decided_does_not_wait_for_the_others(void **state)
{
    (void)state;
    int node = (groups_leader(&f, 1) + 1) % 3;
    sim_turn_off(w, node);
    assert_int_equal(sim_recover(w, node, 1, false), 0);
    assert_int_equal(sim_recover(w, node, 7, true), 0);
    sim_turn_on(w, node);
    groups_pass(&f, 2400);
    assert_false(has_mark(node, "groups/1.recover.anyway"));
    assert_true(has_mark(node, "groups/7.empty.anyway"));
}

/* The operator has found the other members after all, and they have a later write. */
static void a_recovery_of_group_0_ends_the_earlier_recovery_requests(void **state)
{
    (void)state;
    groups_pass(&f, 1000);
    sim_turn_off(w, 0);
    groups_pass(&f, 2000);
    assert_int_equal(shop_exec(1, INSERT), 0);
    turn_off(1, w->n_nodes);
    assert_int_equal(sim_recover(w, 0, 0, true), 0);
    assert_int_equal(sim_recover(w, 0, 0, false), 0);
    sim_turn_on(w, 0);
    groups_pass(&f, 5000);
    sim_rejoin(w, 1, 0);
    sim_rejoin(w, 2, 0);
    groups_pass(&f, 8000);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 1);
}

static void only_the_last_replica_recovers_its_group(void **state)
{
    (void)state;
    turn_off(SECOND, BARE + 1);
    assert_int_equal(sim_recover_guarded(w, BARE, 1, true), 0);
    sim_turn_on(w, BARE);
    groups_pass(&f, 9000);
    assert_false(has_mark(BARE, "groups/1.empty"));
    assert_int_equal(sim_group_of(w, "shop"), 1);
    sim_turn_off(w, FIRST);
    assert_int_equal(sim_recover_guarded(w, FIRST, 1, false), 0);
    sim_turn_on(w, FIRST);
    groups_pass(&f, 9000);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 1);
}

/* ---- Stopped folders --------------------------------------------------------------- */

static uint64_t number_at(int node, uint32_t group)
{
    return dbr_group_server(groups_at(&f, node, group));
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

/* FIRST founds group 2, which takes a write, and is lost before another member has its
 * data. It returns the index of this write. */
static uint64_t lose_the_successor(void)
{
    turn_off(FIRST, BARE);
    for (int i = 0; i <= BARE; i++) {
        w->nodes[i].hanging_group = 2;
        w->nodes[i].group_hangs_until = i == FIRST ? 0 : w->now + 8000;
    }
    assert_int_equal(sim_recover(w, FIRST, 1, false), 0);
    sim_turn_on(w, FIRST);
    uint64_t index = insert_index(FIRST);
    assert_int_equal(sim_group_of(w, "shop"), 2);
    sim_turn_off(w, FIRST);
    return index;
}

static void stop_the_old_replica(int node)
{
    sim_turn_on(w, node);
    groups_pass(&f, 2000);
    assert_null(groups_at(&f, node, 1));
    sim_turn_off(w, node);
}

static void a_stopped_folder_founds_the_successor_of_a_lost_successor(void **state)
{
    (void)state;
    uint64_t second = number_at(SECOND, 1);
    uint64_t third = number_at(SECOND + 1, 1);
    uint64_t last = lose_the_successor();
    stop_the_old_replica(SECOND);
    assert_int_equal(sim_recover(w, SECOND, 1, false), DEBROS_ESTATE);
    assert_int_equal(sim_recover(w, SECOND, 2, false), DEBROS_ESTATE);
    assert_int_equal(sim_recover_from(w, SECOND, 2, third), DEBROS_ESTATE);
    assert_int_equal(sim_recover_from(w, SECOND, 2, second), 0);
    sim_turn_on(w, SECOND);
    assert_true(insert_index(BARE) > last);
    assert_int_equal(sim_group_of(w, "shop"), 3);
    assert_int_equal(shop_rows(BARE, DEBROS_LINEARIZABLE), 2);
    sim_settle(w, 60000);
}

/* Its member has not run since the first loss, so the folder has no mark. */
static void only_the_first_of_two_old_folders_counts(void **state)
{
    (void)state;
    const uint64_t numbers[] = {number_at(SECOND, 1), number_at(SECOND + 1, 1)};
    (void)lose_the_successor();
    assert_int_equal(sim_recover_from(w, SECOND, 2, numbers[0]), 0);
    assert_int_equal(sim_recover_from(w, SECOND + 1, 2, numbers[1]), 0);
    sim_turn_on(w, SECOND);
    (void)insert_index(BARE);
    uint64_t folders = sim_folders(w, SECOND + 1);
    sim_turn_off(w, SECOND);
    sim_turn_on(w, SECOND + 1);
    groups_pass(&f, 6000);
    sim_turn_on(w, SECOND);
    assert_int_equal(shop_rows(BARE, DEBROS_LINEARIZABLE), 2);
    assert_int_equal(sim_group_of(w, "shop"), 3);
    assert_int_equal(sim_folders(w, SECOND + 1) & folders, folders);
}

static void the_folder_of_another_group_founds_no_successor(void **state)
{
    (void)state;
    int holders[SIM_NODES_MAX];
    assert_int_equal(create_in(0, "other", DEBROS_NEW_GROUP), 0);
    assert_int_equal(sim_holders(holders, w, 2), 3);
    int node = FIRST;
    while (groups_at(&f, node, 2) != NULL) {
        node++;
    }
    uint64_t number = number_at(node, 1);
    for (int i = 1; i < 3; i++) {
        sim_turn_off(w, holders[i]);
    }
    sim_turn_off(w, node);
    assert_int_equal(sim_recover_from(w, node, 2, number), 0);
    sim_turn_on(w, node);
    groups_pass(&f, 6000);
    char path[DBR_PATH_MAX];
    dbr_recovery_request_path(
        path, &(struct dbr_recovery_request){.group = 2, .replica = number});
    assert_false(has_mark(node, path));
    assert_int_equal(sim_group_of(w, "other"), 2);
    assert_int_equal(number_at(node, 1), number);
}

/* So the new successor reports in place of the lost one, with the rows of the first
 * group. */
static void a_stopped_folder_serves_also_after_a_recovery_of_group_0(void **state)
{
    (void)state;
    uint64_t second = number_at(SECOND, 1);
    (void)lose_the_successor();
    stop_the_old_replica(SECOND);
    turn_off(0, w->n_nodes);
    assert_int_equal(sim_recover(w, 0, 0, false), 0);
    sim_turn_on(w, 0);
    groups_pass(&f, 2000);
    sim_rejoin(w, SECOND, 0);
    groups_pass(&f, 6000);
    sim_turn_off(w, SECOND);
    assert_int_equal(sim_recover_from(w, SECOND, 2, second), 0);
    sim_turn_on(w, SECOND);
    (void)insert_index(0);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 2);
}

static struct dbr_assignment await_successor(int node)
{
    for (int ms = 0;; ms++) {
        const struct dbr_directory *table = directory_at(node);
        if (table->n_assignments > 0 &&
            table->assignments[table->n_assignments - 1].founds_successor) {
            return table->assignments[table->n_assignments - 1];
        }
        assert_true(ms < 20000);
        groups_pass(&f, 1);
    }
}

/* It is away, and stays so: it has lost its folder before its report. */
static void a_successor_without_its_folder_waits_for_the_operator(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX];
    struct dbr_buf log = {0};
    turn_off(0, w->n_nodes);
    assert_int_equal(sim_recover(w, 0, 0, true), 0);
    sim_turn_on(w, 0);
    const struct dbr_assignment founder = await_successor(0);
    assert_true(dbr_directory_find(directory_at(0), founder.group)->is_away);
    sim_turn_off(w, 0);
    struct dbr_fs *fs = sim_disk_fs(w->nodes[0].disk);
    dbr_replica_folder_path(path, 1, founder.successor_of);
    assert_int_equal(dbr_replica_folder_delete(fs, path), 0);
    dbr_replica_folder_path(path, founder.group, founder.number);
    assert_int_equal(dbr_replica_folder_delete(fs, path), 0);
    activity_listen(&f, &log);
    sim_turn_on(w, 0);
    groups_pass(&f, 5000);
    assert_int_equal(activity_count_lines(&log, "is gone"), 0);
    sim_turn_off(w, 0);
    assert_int_equal(sim_recover(w, 0, founder.group, true), 0);
    sim_turn_on(w, 0);
    groups_pass(&f, 6000);
    assert_int_equal(shop_exec(0, "CREATE TABLE t(id)"), 0);
    sim_turn_off(w, 0);
    w->logger = (struct dbr_logger){0};
    dbr_buf_finish(&log);
}

#define NINE_TEST(name) cmocka_unit_test_setup_teardown(name, up, shop_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        NINE_TEST(a_group_that_returns_while_group_0_is_down_stays),
        NINE_TEST(an_empty_successor_begins_at_the_level_of_group_0),
        NINE_TEST(the_archiver_waits_until_a_successor_has_the_roles),
        TEST_SOAK(NINE_TEST(a_group_that_returns_while_the_member_is_cut_off_stays)),
        TEST_SOAK(NINE_TEST(a_request_ends_also_without_group_0)),
        TEST_SOAK(NINE_TEST(a_replica_that_opens_slowly_is_awaited)),
        TEST_SOAK(NINE_TEST(an_old_request_does_not_count)),
        SHOP_TEST(a_request_that_is_decided_does_not_wait_for_the_others),
        TEST_SOAK(SHOP_TEST(a_recovery_of_group_0_ends_the_earlier_recovery_requests)),
        NINE_TEST(only_the_last_replica_recovers_its_group),
        NINE_TEST(a_stopped_folder_founds_the_successor_of_a_lost_successor),
        TEST_SOAK(NINE_TEST(only_the_first_of_two_old_folders_counts)),
        TEST_SOAK(NINE_TEST(the_folder_of_another_group_founds_no_successor)),
        TEST_SOAK(NINE_TEST(a_stopped_folder_serves_also_after_a_recovery_of_group_0)),
        TEST_SOAK(SHOP_TEST(a_successor_without_its_folder_waits_for_the_operator)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
