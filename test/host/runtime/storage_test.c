#include "runtime/storage.h"

#include "runtime/replicas/folders.h"
#include "runtime/replicas/log_leap.h"
#include "store/fixture.h"

static void put_garbage(struct fixture *f, const char *path)
{
    uint8_t garbage[8192];
    memset(garbage, 'x', sizeof(garbage));
    debros_bytes bytes = dbr_bytes(garbage, sizeof(garbage));
    assert_int_equal(dbr_fs_write_file(f->config.fs, path, bytes), 0);
}

static void assert_closed(const struct fixture *f)
{
    assert_null(f->log);
    assert_null(f->store);
    assert_null(f->peer_cache.fs);
}

static void all_parts_come_back(void **state)
{
    (void)state;
    struct fixture f;
    struct dbr_log_op term = {.type = DBR_LOG_TERM, .value = 7};
    struct dbr_peer_cache_job job = {0};
    struct dbr_dht_row row = {.type = DBR_DHT_ROW_PUT,
                              .key = dbr_bytes("key", 3),
                              .value = dbr_bytes("value", 5)};
    fixture_init_default(&f);
    assert_int_equal(dbr_log_write(f.log, &term, NULL), 0);
    assert_int_equal(dbr_peer_cache_batch_add(&job.changes, DBR_PEER_CACHE_VALUES, &row),
                     0);
    dbr_peer_cache_db_write(&f.peer_cache, &job);
    assert_int_equal(job.status, 0);
    dbr_peer_cache_batch_finish(&job.changes);
    fixture_close(&f);
    assert_closed(&f);
    fixture_reopen(&f);
    assert_int_equal(dbr_log_state(f.log)->term, 7);
    assert_int_equal(dbr_store_committed(f.store), f.index);
    assert_int_equal(f.peer_cache.found.n, 1);
    fixture_finish(&f);
}

/* A start that fails because of the databases leaves the peer cache as it is. */
static void the_databases_come_before_the_peer_cache(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    struct dbr_fs *fs = f.config.fs;
    fixture_close(&f);
    sim_disk_revive(f.disk);
    put_garbage(&f, DBR_PEER_CACHE_DB_FILE);
    put_garbage(&f, "image/swap");
    assert_int_equal(fixture_try_open(&f), DEBROS_EIO);
    assert_closed(&f);
    assert_false(dbr_fs_is_there(fs, DBR_PEER_CACHE_DB_OLD));

    assert_int_equal(fs->ops->remove(fs, "image/swap"), 0);
    fixture_reopen(&f);
    assert_true(dbr_fs_is_there(fs, DBR_PEER_CACHE_DB_OLD));
    fixture_finish(&f);
}

/* A start fails with the name of the file, or has all rows. The next one has them. */
static void a_failed_look_is_no_missing_file(void **state)
{
    (void)state;
    bool has_struck = true;
    for (uint64_t n = 0; has_struck; n++) {
        struct fixture f;
        assert_true(n < 1000);
        fixture_init_default(&f);
        fixture_must(&f, "default", "CREATE TABLE t AS SELECT 'row' AS a");
        fixture_close(&f);
        sim_disk_revive(f.disk);
        (void)sim_disk_fail_finds(f.disk, n, 2, DEBROS_EIO);
        int err = fixture_try_open(&f);
        has_struck = sim_disk_fail_finds(f.disk, 0, 0, 0) < 2;
        if (err != 0) {
            assert_null(strstr(f.detail.text, "restore this node"));
            fixture_reopen(&f);
        }
        assert_string_equal(fixture_rows(&f, "default", "SELECT a FROM t"), "row");
        fixture_finish(&f);
    }
}

static void a_failed_look_hides_no_recovery(void **state)
{
    (void)state;
    struct sim_disk *disk = sim_disk_create(1);
    (void)sim_disk_fail_finds(disk, 0, 1, DEBROS_EIO);
    assert_int_equal(dbr_log_leap_check(sim_disk_fs(disk), NULL), 0); /* it asks again */
    (void)sim_disk_fail_finds(disk, 0, 2, DEBROS_EIO);
    assert_int_equal(dbr_log_leap_check(sim_disk_fs(disk), NULL), DEBROS_EIO);
    sim_disk_destroy(disk);
}

static void too_many_open_files_end_no_recovery_request(void **state)
{
    (void)state;
    const struct dbr_recovery_request request = {.group = 1, .wall_ms = 7000};
    for (uint64_t n = 0; n < 10; n++) {
        struct dbr_replica_folders all;
        struct sim_disk *disk = sim_disk_create(1);
        assert_int_equal(dbr_recovery_request_set(sim_disk_fs(disk), &request), 0);
        sim_disk_count_reads(disk);
        sim_disk_fail_after(disk, n, DEBROS_ELIMIT);
        if (dbr_replica_folders_find(&all, sim_disk_fs(disk), NULL) == 0) {
            assert_int_equal(all.recovery_requests[0].wall_ms, request.wall_ms);
        }
        dbr_replica_folders_finish(&all);
        sim_disk_destroy(disk);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_parts_come_back),
        cmocka_unit_test(the_databases_come_before_the_peer_cache),
        cmocka_unit_test(a_failed_look_is_no_missing_file),
        cmocka_unit_test(a_failed_look_hides_no_recovery),
        cmocka_unit_test(too_many_open_files_end_no_recovery_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
