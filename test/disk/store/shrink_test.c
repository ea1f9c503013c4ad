/* What deleting costs, and when the files give the room back. */
#include "store/internal.h"
#include "store/leading.h"

#define ROWS_OF_4_MB                                                                     \
    "INSERT INTO t(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "   \
    "LIMIT 2000) SELECT 'secret' || hex(randomblob(1000)) FROM n"
#define DB  "db/default.db"
#define WAL "db/default.db-wal"

static struct fixture leader;
static struct fixture follower;
static struct fixture *const both[] = {&leader, &follower};

static size_t size_of(struct fixture *f, const char *path)
{
    size_t len = 0;
    return sim_disk_data(f->disk, path, &len) != NULL ? len : 0;
}

static bool contains(struct fixture *f, const char *path, const char *word)
{
    size_t len = 0;
    const uint8_t *data = sim_disk_data(f->disk, path, &len);
    for (size_t i = 0; data != NULL && i + strlen(word) <= len; i++) {
        if (memcmp(data + i, word, strlen(word)) == 0) {
            return true;
        }
    }
    return false;
}

/* True: the job wants to run again. */
static bool shrink(struct fixture *f)
{
    assert_int_equal(fixture_job(f, DBR_APPLY_SHRINK, 0), 0);
    return f->job->upkeep.needs_shrink;
}

static void fill(void)
{
    leading_open(&leader);
    leading_open(&follower);
    leading_write(&leader, &follower, "DELETE FROM t"); /* the first has all pages */
    assert_false(shrink(&leader) || shrink(&follower));
    leading_write(&leader, &follower, ROWS_OF_4_MB);
}

static void finish(void)
{
    leading_write(&leader, &follower, "CREATE TABLE later(a)");
    for (size_t i = 0; i < DBR_COUNT(both); i++) {
        fixture_reopen(both[i]);
        assert_string_equal(
            fixture_rows(both[i], "default", "SELECT count(*) FROM later"), "0");
        assert_string_equal(fixture_rows(both[i], "default", "PRAGMA integrity_check"),
                            "ok");
        fixture_finish(both[i]);
    }
}

static void freed_pages_are_not_in_the_log(void **state)
{
    (void)state;
    fill();
    struct dbr_apply_job *job = leading_run(&leader, "DROP TABLE t");
    assert_false(job->write.has_more);
    assert_null(job->write.parts->next);
    assert_in_range(job->write.parts->data.len, 1, 20000);
    assert_int_equal(leading_commit(&leader, job), 0);
    assert_int_equal(leading_commit(&follower, job), 0);
    dbr_apply_job_destroy(job);
    finish();
}

static void a_long_wal_is_cut_when_the_writes_have_ended(void **state)
{
    (void)state;
    fill();
    for (size_t i = 0; i < DBR_COUNT(both); i++) {
        assert_true(shrink(both[i]));
        assert_true(size_of(both[i], WAL) > 4000000);
        assert_false(shrink(both[i]));
        assert_int_equal(size_of(both[i], WAL), 0);
        fixture_crash(both[i]);
        assert_string_equal(fixture_rows(both[i], "default", "SELECT count(*) FROM t"),
                            "2000");
    }
    finish();
}

static void vacuum_leaves_no_deleted_row_and_no_spare_page(void **state)
{
    (void)state;
    fill();
    assert_int_equal(fixture_job(&leader, DBR_APPLY_CHECKPOINT, 0), 0);
    leading_write(&leader, &follower, "DELETE FROM t");
    leading_write(&leader, &follower, "VACUUM");
    assert_true(contains(&leader, DB, "secret"));
    for (size_t i = 0; i < DBR_COUNT(both); i++) {
        assert_false(shrink(both[i]) && shrink(both[i]));
        assert_in_range(size_of(both[i], DB) + size_of(both[i], WAL), 1, 100000);
        assert_false(contains(both[i], DB, "secret") || contains(both[i], WAL, "secret"));
    }
    finish();
}

static void a_full_disk_only_puts_it_off(void **state)
{
    (void)state;
    leading_open(&leader);
    leading_open(&follower);
    leading_write(&leader, &follower, LEADING_LARGE);
    sim_disk_set_full(follower.disk, true);
    assert_true(shrink(&follower));
    sim_disk_set_full(follower.disk, false);
    assert_false(shrink(&follower));
    finish();
}

/* The end of the last segment, and a WAL that has only pages of its database. */
static void a_start_on_a_full_disk_makes_room(void **state)
{
    (void)state;
    fill();
    follower.config.segment_size = 1u << 20;
    fixture_reopen(&follower);
    struct dbr_log_op op = {.type = DBR_LOG_TERM, .value = 1};
    assert_int_equal(dbr_store_write_log(follower.store, &op, NULL), 0);
    assert_false(shrink(&follower) && shrink(&follower));
    leading_write(&leader, &follower, "UPDATE t SET b = lower(b) WHERE a <= 400");
    assert_int_equal(dbr_vfs_sync(follower.store->vfs), 0);
    sim_disk_crash(follower.disk);
    fixture_close(&follower);
    sim_disk_revive(follower.disk);
    assert_true(size_of(&follower, WAL) > 800000);
    sim_disk_set_size(follower.disk, sim_disk_used(follower.disk));
    fixture_open(&follower);
    assert_int_equal(size_of(&follower, WAL), 0);
    assert_in_range(size_of(&follower, "log/0000000000000001.seg"), 1, 300000);
    finish();
}

/* No job that could cut it runs while an entry waits. */
static void an_entry_without_room_gets_that_of_a_wal(void **state)
{
    (void)state;
    fill();
    assert_false(shrink(&follower) && shrink(&follower));
    leading_write(&leader, &follower, "UPDATE t SET b = lower(b) WHERE a <= 100");
    sim_disk_set_size(follower.disk, sim_disk_used(follower.disk));
    assert_int_equal(fixture_job(&follower, DBR_APPLY_MEASURE, 0), 0); /* none waits */
    struct dbr_apply_job *job = leading_run(&leader, "DELETE FROM t WHERE a <= 20");
    assert_int_equal(leading_commit(&leader, job), 0);
    assert_int_equal(leading_commit(&follower, job), DEBROS_ENOSPC);
    dbr_store_apply(follower.store, follower.job);
    assert_int_equal(follower.job->status, 0);
    dbr_apply_job_destroy(job);
    finish();
}

/* Pages that have left tmp/ are only in the WAL, behind its last commit. */
static void the_wal_of_a_change_that_is_half_moved_stays(void **state)
{
    (void)state;
    leading_open(&leader);
    leading_open(&follower);
    leading_write(&leader, &follower, "DELETE FROM t");
    uint64_t size = sim_disk_used(follower.disk) + (8u << 20);
    sim_disk_set_size(follower.disk, size);
    struct dbr_apply_job *job = leading_run(
        &leader, "INSERT INTO t(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL "
                 "SELECT i + 1 FROM n LIMIT 20) SELECT zeroblob(1e6) FROM n");
    assert_false(job->write.has_more);
    assert_int_equal(leading_commit(&leader, job), 0);
    assert_int_equal(leading_commit(&follower, job), DEBROS_ENOSPC);
    assert_true(size_of(&follower, WAL) > (4u << 20));
    sim_disk_set_size(follower.disk, 0);
    dbr_store_apply(follower.store, follower.job);
    assert_int_equal(follower.job->status, 0);
    dbr_apply_job_destroy(job);
    finish();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(freed_pages_are_not_in_the_log),
        cmocka_unit_test(a_long_wal_is_cut_when_the_writes_have_ended),
        cmocka_unit_test(vacuum_leaves_no_deleted_row_and_no_spare_page),
        cmocka_unit_test(a_full_disk_only_puts_it_off),
        cmocka_unit_test(a_start_on_a_full_disk_makes_room),
        cmocka_unit_test(an_entry_without_room_gets_that_of_a_wal),
        cmocka_unit_test(the_wal_of_a_change_that_is_half_moved_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
