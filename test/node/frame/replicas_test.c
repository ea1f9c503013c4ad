/* Members with several replicas. */
#include "groups.h"

#include "files/subfolder.h"
#include "group/news.h"
#include "runtime/replicas/folders.h"
#include "sample.h"

#define INSERT "INSERT INTO t VALUES(1)"

static struct fixture f;

static int set_up(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static struct dbr_core *core_of(int node)
{
    return f.world.nodes[node].core;
}

static bool has_path(int node, const char *path)
{
    struct dbr_fs *fs = sim_disk_fs(f.world.nodes[node].disk);
    return dbr_fs_is_there(fs, path);
}

static void restart(int node)
{
    sim_crash_node(&f.world, node, true);
    sim_start_node(&f.world, node);
}

static void insert(uint32_t id, int n)
{
    for (int i = 0; i < n; i++) {
        assert_true(groups_write(&f, id, INSERT));
        groups_pass(&f, 30);
    }
    groups_pass(&f, 300);
}

static void each_group_has_its_own_data_also_after_a_power_failure(void **state)
{
    (void)state;
    assert_false(has_path(0, DBR_GROUPS_FOLDER));
    groups_up(&f, 1);
    groups_up(&f, 2);
    insert(1, 3);
    insert(2, 5);
    for (int i = 0; i < 3; i++) {
        restart(i);
    }
    groups_pass(&f, 4000);
    insert(1, 1);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(groups_rows(&f, i, 1), 4);
        assert_int_equal(groups_rows(&f, i, 2), 5);
        assert_int_equal(dbr_replicas_made(core_of(i)), 20 + i);
        assert_int_equal(dbr_group_server(groups_at(&f, i, 2)), 20 + i);
        assert_non_null(dbr_access_namespace(dbr_group_access(groups_at(&f, i, 2)),
                                             dbr_bytes_str("default")));
    }
    assert_int_equal(groups_create(&f, 0, 3, 20, true), DEBROS_EEXISTS);
    assert_int_equal(groups_create(&f, 0, 2, 30, false), DEBROS_EBUSY);
}

static void a_log_that_hangs_delays_no_other_group(void **state)
{
    (void)state;
    groups_up(&f, 1);
    groups_up(&f, 2);
    for (int i = 0; i < 3; i++) {
        f.world.nodes[i].hanging_group = 1;
        f.world.nodes[i].group_hangs_until = f.world.now + 1500;
    }
    insert(1, 1);
    insert(2, 1);
    assert_int_equal(groups_rows(&f, 0, 1), 0);
    assert_int_equal(groups_rows(&f, 0, 2), 1);
}

/* The log has moved on, so the new replica needs a snapshot. It has the same member as a
 * server that is still in the group. */
static void a_deleted_replica_is_replaced_by_a_snapshot(void **state)
{
    const struct dbr_group_assignment assignments[] = {{10, f.world.nodes[0].id, false},
                                                       {11, f.world.nodes[1].id, false},
                                                       {13, f.world.nodes[2].id, false}};
    (void)state;
    groups_up(&f, 1);
    assert_true(groups_write(&f, 1, INSERT));
    groups_pass(&f, 10); /* with jobs on their way */
    dbr_replicas_delete(core_of(2), 12, f.world.now);
    sim_drain(&f.world, 2);
    assert_null(groups_at(&f, 2, 1));
    insert(1, 100);
    assert_int_equal(dbr_replicas_state(core_of(2), 12), DBR_REPLICA_NONE);
    assert_false(has_path(2, "groups/1-12"));
    restart(2);
    assert_int_equal(groups_create(&f, 2, 1, 12, false), DEBROS_EEXISTS);
    assert_int_equal(groups_create(&f, 2, 1, 13, false), 0);
    assert_true(groups_assignment(&f, 1, assignments, 3, 20000));
    groups_pass(&f, 300);
    assert_int_equal(groups_rows(&f, 2, 1), 101);
    assert_int_equal(dbr_group_stats(groups_at(&f, 2, 1))->snapshots_received, 1);
}

static void a_failed_replica_ends_the_node_unless_its_log_was_deleted(void **state)
{
    (void)state;
    groups_up(&f, 1);
    for (int i = 1; i <= 2; i++) {
        struct sim_node *node = &f.world.nodes[i];
        uint64_t incarnation = node->incarnation;
        if (i == 2) {
            assert_int_equal(dbr_fs_remove_tree(sim_disk_fs(node->disk), "groups/1-12"),
                             0);
        }
        dbr_group_fail(groups_at(&f, i, 1), DEBROS_EIO, "a file cannot be read");
        (void)dbr_group_sql(groups_at(&f, i, 1)); /* wakes it */
        sim_drain(&f.world, i);
        groups_pass(&f, 4000);
        assert_int_equal(node->incarnation == incarnation, i == 2);
        assert_int_equal(dbr_replicas_state(core_of(i), 10 + i),
                         i == 2 ? DBR_REPLICA_STOPPED : DBR_REPLICA_RUNNING);
        insert(1, 1);
    }
    assert_int_equal(groups_rows(&f, 1, 1), 2);
    restart(2);
    assert_int_equal(dbr_replicas_state(core_of(2), 12), DBR_REPLICA_STOPPED);
}

#define FILL                                                                             \
    "INSERT INTO t WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "      \
    "LIMIT 300) SELECT randomblob(4000) FROM n"
#define FILL_BYTES (300 * 4000)

static void await_rows(int node, int64_t rows)
{
    for (int n = 0; groups_rows(&f, node, 1) != rows; n++) {
        assert_true(n < 200);
        groups_pass(&f, 100);
    }
}

static void a_large_change_is_staged_and_a_snapshot_skips_it(void **state)
{
    (void)state;
    f.world.config.stage_pages = 32;
    groups_up(&f, 1);
    /* The leader does not wait for a follower that is much slower than the other one. */
    for (struct sim_link *link = f.world.links; link != NULL; link = link->next) {
        link->delay_ms = 5;
    }
    f.world.config.is_shipped = true; /* no hiccups */
    assert_true(groups_write(&f, 1, FILL));
    for (int i = 1; i < 3; i++) {
        await_rows(i, 300);
        assert_int_equal(dbr_group_staging_stats(groups_at(&f, i, 1))->received, 1);
    }
    f.world.config.is_shipped = false;
    sim_crash_node(&f.world, 2, false);
    insert(1, 150);
    sim_start_node(&f.world, 2);
    groups_pass(&f, 100);
    await_rows(2, 450);
    const struct dbr_group_stats *stats = dbr_group_stats(groups_at(&f, 2, 1));
    assert_int_equal(stats->snapshots_received, 1);
    assert_in_range(stats->snapshot_bytes_received, 1, FILL_BYTES / 3);

    struct dbr_group_stats all = {0};
    struct dbr_staging_stats staged = {0};
    dbr_replicas_stop(core_of(1), 11, f.world.now);
    sim_drain(&f.world, 1);
    dbr_groups_count_transfers(core_of(1), &all, &staged);
    assert_true(staged.received == 1 && staged.received_bytes >= FILL_BYTES);
}

static void a_leader_that_leaves_goes_last_and_only_for_a_successor(void **state)
{
    const struct dbr_group_assignment assignments[] = {{10, f.world.nodes[0].id, true},
                                                       {11, f.world.nodes[1].id, false}};
    struct dbr_consensus_status status;
    (void)state;
    assert_int_equal(groups_create(&f, 0, 1, 10, true), 0);
    /* 11 does not exist yet */
    assert_false(groups_assignment(&f, 1, assignments, 2, 3000));
    dbr_group_raft_status(groups_at(&f, 0, 1), &status);
    assert_true(status.ready);
    assert_int_equal(dbr_group_find(&status, 11)->role, DBR_SERVER_STANDBY);
    assert_int_equal(groups_create(&f, 1, 1, 11, false), 0);
    assert_true(groups_assignment(&f, 1, assignments, 2, 10000));
    assert_int_equal(groups_leader(&f, 1), 1);
}

static void a_stopped_replica_stays_stopped_and_keeps_its_folder(void **state)
{
    (void)state;
    groups_up(&f, 1);
    assert_true(groups_write(&f, 1, INSERT)); /* it waits in the group that ends */
    dbr_replicas_stop(core_of(0), 10, f.world.now);
    sim_drain(&f.world, 0);
    groups_pass(&f, 100);
    restart(0);
    groups_pass(&f, 3000);
    assert_int_equal(dbr_replicas_state(core_of(0), 10), DBR_REPLICA_STOPPED);
    assert_null(groups_at(&f, 0, 1));
    assert_true(has_path(0, "groups/1-10/db/default.db"));
    assert_true(groups_leader(&f, 1) > 0);
    assert_int_equal(groups_create(&f, 0, 1, 13, false), 0);
    dbr_replicas_delete(core_of(0), 10, f.world.now);
    sim_drain(&f.world, 0);
    groups_pass(&f, 100);
    assert_false(has_path(0, "groups/1-10") || has_path(0, "groups/1-10.stopped"));
    assert_int_equal(dbr_group_server(groups_at(&f, 0, 1)), 13);
}

static void creations_wait_for_room_in_their_order_up_to_the_limit(void **state)
{
    uint32_t expected = 0;
    (void)state;
    sim_disk_set_full(f.world.nodes[1].disk, true);
    for (uint32_t id = DBR_REPLICAS_MAX - 1; id > 0; id--) {
        assert_int_equal(groups_create(&f, 1, id, 100 - id, false), 0);
    }
    assert_int_equal(groups_create(&f, 1, 99, 100, false), DEBROS_ELIMIT);
    groups_pass(&f, 500);
    assert_int_equal(dbr_replicas_state(core_of(1), 85), DBR_REPLICA_STARTING);
    assert_false(has_path(1, "groups/14-86.partial"));
    sim_disk_set_full(f.world.nodes[1].disk, false);
    groups_pass(&f, 2500);
    DBR_FOREACH_GROUP(group, core_of(1))
    {
        assert_int_equal(dbr_group_id(group), expected++);
    }
    assert_int_equal(expected, DBR_REPLICAS_MAX);
}

static void a_member_that_stops_hands_over_all_its_groups(void **state)
{
    (void)state;
    groups_up(&f, 1);
    groups_up(&f, 2);
    f.world.config.is_shipped = true; /* no hiccups */
    groups_pass(&f, 200);
    uint64_t life = f.world.nodes[0].incarnation;
    dbr_time begin = f.world.now;
    dbr_core_stop(core_of(0), f.world.now);
    sim_drain(&f.world, 0);
    while (f.world.nodes[0].incarnation == life) {
        groups_pass(&f, 5);
    }
    groups_pass(&f, 250);
    assert_true(f.world.now - begin < 500); /* the election timeout */
    assert_true(groups_leader(&f, 1) > 0 && groups_leader(&f, 2) > 0);
}

/* The world fails if two replicas lead one term, or a group is not woken. */
static void power_failures_during_the_birth_and_under_load_lose_nothing(void **state)
{
    struct dbr_group_assignment assignments[3];
    struct dbr_rng rng;
    int64_t seen = 0;
    (void)state;
    dbr_rng_seed(&rng, 7);
    for (int i = 0; i < 3; i++) {
        assignments[i] =
            (struct dbr_group_assignment){10 + (uint64_t)i, f.world.nodes[i].id, false};
        for (int n = 0; dbr_replicas_made(core_of(i)) == 0; n++) {
            assert_true(n < 100);
            if (groups_create(&f, i, 1, assignments[i].number, i == 0) != 0) {
                groups_pass(&f, 20); /* the rest of the last attempt is being deleted */
            }
            restart(i);
        }
    }
    assert_true(groups_assignment(&f, 1, assignments, 3, 20000));
    assert_true(groups_write(&f, 1, "CREATE TABLE t(x)"));
    groups_pass(&f, 300);
    for (int round = 0; round < 12; round++) {
        for (int n = 0; n < 8 && groups_write(&f, 1, INSERT); n++) {
            groups_pass(&f, 1 + dbr_rng_below(&rng, 12));
        }
        int victim = (int)dbr_rng_below(&rng, 3);
        int64_t had = groups_rows(&f, victim, 1);
        seen = had > seen ? had : seen;
        restart(victim);
        groups_pass(&f, 1500);
    }
    groups_pass(&f, 2000);
    assert_true(seen > 40 && groups_rows(&f, 0, 1) >= seen);
    assert_int_equal(groups_rows(&f, 1, 1), groups_rows(&f, 0, 1));
    assert_int_equal(groups_rows(&f, 2, 1), groups_rows(&f, 0, 1));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_group_has_its_own_data_also_after_a_power_failure),
        TEST_SOAK(TEST(a_log_that_hangs_delays_no_other_group)),
        TEST(a_deleted_replica_is_replaced_by_a_snapshot),
        TEST(a_failed_replica_ends_the_node_unless_its_log_was_deleted),
        TEST(a_large_change_is_staged_and_a_snapshot_skips_it),
        TEST(a_leader_that_leaves_goes_last_and_only_for_a_successor),
        TEST(a_stopped_replica_stays_stopped_and_keeps_its_folder),
        TEST(creations_wait_for_room_in_their_order_up_to_the_limit),
        TEST(a_member_that_stops_hands_over_all_its_groups),
        TEST_SOAK(TEST(power_failures_during_the_birth_and_under_load_lose_nothing)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
