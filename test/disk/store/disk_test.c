#include "store/disk.h"

#include "store/leading.h"

#define MIB ((uint64_t)1 << 20)

static struct fixture f;

static struct dbr_disk measure(void)
{
    assert_int_equal(fixture_job(&f, DBR_APPLY_MEASURE, 0), 0);
    return f.job->report.disk;
}

static void the_reserve_follows_the_size_of_the_disk(void **state)
{
    (void)state;
    assert_int_equal(dbr_disk_reserve(0, 64 * MIB), 8 * MIB + 1);
    assert_int_equal(dbr_disk_reserve(0, 300 * MIB), 32 * MIB);
    assert_int_equal(dbr_disk_reserve(0, 2000 * MIB), 100 * MIB);
    assert_int_equal(dbr_disk_reserve(0, 1000000 * MIB), 1024 * MIB);
}

static void the_log_follows_the_room_of_the_disk(void **state)
{
    (void)state;
    fixture_init(&f);
    f.config.disk_reserve = 100 * MIB;
    assert_int_equal(dbr_disk_log_bytes(&f.config, 0), 64 * MIB);
    assert_int_equal(dbr_disk_log_bytes(&f.config, 20 * MIB), 20 * MIB);
    assert_int_equal(dbr_disk_log_bytes(&f.config, MIB), 16 * MIB);
    sim_disk_set_size(f.disk, sim_disk_used(f.disk) + 2148 * MIB);
    assert_int_equal(dbr_disk_log_bytes(&f.config, 0), 32 * MIB);
    sim_disk_set_size(f.disk, 300 * MIB);
    assert_int_equal(dbr_disk_log_bytes(&f.config, 0), 16 * MIB);
    fixture_finish(&f);
}

static void a_measurement_belongs_to_an_entry(void **state)
{
    (void)state;
    leading_open(&f);
    sim_disk_set_size(f.disk, sim_disk_used(f.disk) + 100 * MIB);
    struct dbr_disk before = measure();
    assert_int_equal(before.free, 100 * MIB);
    assert_false(before.is_full);
    leading_write(&f, NULL, LEADING_LARGE);
    struct dbr_disk after = measure();
    assert_int_equal(after.index, f.index);
    assert_in_range(before.free - after.free, 200000, 400000);
    assert_in_range(after.owed - before.owed, 200000, 400000); /* to the checkpoint */
    sim_disk_set_size(f.disk, sim_disk_used(f.disk) + 1000);
    assert_true(measure().is_full);
    fixture_finish(&f);
}

/* New pages are in the log, the WAL and the database; changed ones in the first two. */
static void a_write_tells_what_it_needs(void **state)
{
    (void)state;
    leading_open(&f);
    leading_write(&f, NULL, "DELETE FROM t"); /* the first has all pages */
    struct dbr_apply_job *job = leading_run(&f, LEADING_LARGE);
    assert_in_range(job->write.need.growth, 200000, 220000);
    assert_in_range(job->write.need.bytes, 600000, 660000);
    assert_int_equal(leading_commit(&f, job), 0);
    dbr_apply_job_destroy(job);
    job = leading_run(&f, "UPDATE t SET b = randomblob(2000)");
    assert_int_equal(job->write.need.growth, 0);
    assert_in_range(job->write.need.bytes, 400000, 450000);
    dbr_apply_job_destroy(job);
    fixture_finish(&f);
}

static void temporary_files_leave_room_for_committed_entries(void **state)
{
    (void)state;
    leading_open(&f);
    sim_disk_set_size(f.disk, sim_disk_used(f.disk) + 8 * MIB);
    uint64_t kept = measure().reserve / 8;
    struct dbr_apply_job *job = leading_run_entry(
        &f, fixture_statement(&f, f.index + 1, "default",
                              "INSERT INTO t(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION "
                              "ALL SELECT i + 1 FROM n LIMIT 20000) SELECT "
                              "randomblob(2000) FROM n"));
    assert_int_equal(job->status, DEBROS_ENOSPC);
    assert_true(sim_disk_least_free(f.disk) >= kept / 2);
    dbr_apply_job_destroy(job);
    assert_true(measure().free > 7 * MIB);
    leading_write(&f, NULL, LEADING_LARGE);
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "100");
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_reserve_follows_the_size_of_the_disk),
        cmocka_unit_test(the_log_follows_the_room_of_the_disk),
        cmocka_unit_test(a_measurement_belongs_to_an_entry),
        cmocka_unit_test(a_write_tells_what_it_needs),
        cmocka_unit_test(temporary_files_leave_room_for_committed_entries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
