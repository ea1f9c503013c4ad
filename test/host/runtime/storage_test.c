#include "runtime/storage.h"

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
    assert_false(fs->ops->exists(fs, DBR_PEER_CACHE_DB_OLD));

    assert_int_equal(fs->ops->remove(fs, "image/swap"), 0);
    fixture_reopen(&f);
    assert_true(fs->ops->exists(fs, DBR_PEER_CACHE_DB_OLD));
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_parts_come_back),
        cmocka_unit_test(the_databases_come_before_the_peer_cache),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
