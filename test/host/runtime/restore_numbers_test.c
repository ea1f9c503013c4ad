#include "api/restore/numbers.h"

#include "cluster/recovery/leap.h"
#include "test.h"

#define NOW_MS    INT64_C(1800000000000)
#define CLUSTER   "11111111111111112222222222222222"
#define RECOVERED "33333333333333332222222222222222"
#define OTHER     "44444444444444445555555555555555"

static struct dbr_backup_origin from;

static int up(void **state)
{
    (void)state;
    from = (struct dbr_backup_origin){
        .ns = "shop", .cluster_id = CLUSTER, .time_ms = NOW_MS, .indexes = {100, 300}};
    return 0;
}

static bool rise(const char *cluster, const char *ns, uint64_t group, uint64_t index)
{
    const struct dbr_restore_place to = {.ns = ns,
                                         .cluster_id = cluster,
                                         .system_index = 500,
                                         .group = group,
                                         .index = index};
    return dbr_restore_numbers_rise(&from, &to);
}

static void another_cluster_must_have_leapt_after_the_backup(void **state)
{
    (void)state;
    assert_false(rise(OTHER, "shop", 0, 5000));
    assert_true(rise(OTHER, "shop", 0, dbr_recovery_index_at(NOW_MS)));
    from.indexes[0] = dbr_recovery_index_at(NOW_MS - 2000);
    assert_false(rise(OTHER, "shop", 0, dbr_recovery_index_at(NOW_MS - 1000)));
    assert_true(rise(OTHER, "shop", 0, dbr_recovery_index_at(NOW_MS + 1000)));
}

static void in_the_same_cluster_the_group_counts(void **state)
{
    (void)state;
    assert_true(rise(CLUSTER, "beside", 0, 200));
    assert_false(rise(CLUSTER, "shop", 1, 200));
    assert_true(rise(CLUSTER, "shop", 1, 600));
    from.groups[0] = 1;
    assert_true(rise(RECOVERED, "shop", 2, 200));
    assert_false(rise(RECOVERED, "shop", 2, 50));
    assert_false(rise(CLUSTER, "beside", 2, 600));
}

static void each_partition_counts(void **state)
{
    (void)state;
    struct dbr_restore_place to = {
        .ns = "shop", .cluster_id = CLUSTER, .partitions = 2, .group = 1, .index = 200};
    from.partitions = 2;
    assert_false(dbr_restore_numbers_rise(&from, &to)); /* it was in group 0 */
    from.groups[0] = from.groups[1] = 1;
    assert_true(dbr_restore_numbers_rise(&from, &to));
    to.number = 1;
    assert_false(dbr_restore_numbers_rise(&from, &to));
    from.indexes[1] = dbr_recovery_index_at(NOW_MS);
    assert_false(rise(OTHER, "shop", 0, from.indexes[1] - 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(another_cluster_must_have_leapt_after_the_backup, up),
        cmocka_unit_test_setup(in_the_same_cluster_the_group_counts, up),
        cmocka_unit_test_setup(each_partition_counts, up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
