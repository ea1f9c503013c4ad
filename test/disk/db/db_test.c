#include "db_fixture.h"

#include <stdio.h>

static void a_statement_is_prepared_once(void **state)
{
    (void)state;
    struct db_fixture f;
    sqlite3_stmt *first = NULL;
    sqlite3_stmt *again = NULL;
    bool more = true;
    db_open(&f);
    assert_int_equal(dbr_db_prepare(f.db, "SELECT 1", &first, &more), SQLITE_OK);
    assert_false(more);
    assert_int_equal(dbr_db_prepare(f.db, "SELECT 1", &again, &more), SQLITE_OK);
    assert_ptr_equal(first, again);
    db_close(&f);
}

static void the_least_recently_used_goes(void **state)
{
    (void)state;
    struct db_fixture f;
    sqlite3_stmt *kept = NULL;
    sqlite3_stmt *stmt = NULL;
    bool more = false;
    char text[32];
    db_open(&f);
    assert_int_equal(dbr_db_prepare(f.db, "SELECT 'kept'", &kept, &more), SQLITE_OK);
    for (unsigned i = 0; i < 1000; i++) {
        (void)snprintf(text, sizeof(text), "SELECT %u", i);
        assert_int_equal(dbr_db_prepare(f.db, text, &stmt, &more), SQLITE_OK);
        assert_int_equal(dbr_db_prepare(f.db, "SELECT 'kept'", &stmt, &more), SQLITE_OK);
        assert_ptr_equal(stmt, kept);
    }
    db_close(&f);
}

/* Returns how many of `n` texts were prepared already. */
static int use_texts(struct dbr_db *db, int n, int width)
{
    struct dbr_buf text = {0};
    int n_kept = 0;
    for (int i = 0; i < n; i++) {
        sqlite3_stmt *stmt = NULL;
        bool more = false;
        text.len = 0;
        dbr_buf_printf(&text, "SELECT %d; -- %*d%c", i, width, 0, 0);
        assert_int_equal(dbr_db_prepare(db, (const char *)text.data, &stmt, &more),
                         SQLITE_OK);
        n_kept += sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_RUN, 0) > 0;
        assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
        assert_int_equal(sqlite3_column_int(stmt, 0), i);
        (void)sqlite3_reset(stmt);
        dbr_usage_end(db);
    }
    dbr_buf_finish(&text);
    return n_kept;
}

static void the_cache_grows_only_for_texts_that_come_again(void **state)
{
    (void)state;
    struct db_fixture f;
    db_open(&f);
    assert_int_equal(use_texts(f.db, 400, 1), 0);
    assert_in_range(f.db->cache.bytes, 1, DBR_CACHE_OWN);
    for (int i = 0; i < 6; i++) {
        (void)use_texts(f.db, 400, 1);
    }
    assert_int_equal(use_texts(f.db, 1, DBR_CACHE_READER), 0); /* it displaces none */
    assert_int_equal(use_texts(f.db, 400, 1), 400);
    db_close(&f);
}

static void all_caches_together_have_a_bound(void **state)
{
    (void)state;
    struct db_fixture f;
    struct dbr_cache caches[20];
    int64_t sum = 0;
    db_open(&f);
    _Atomic int64_t *pool = f.db->cache.pool;
    char *text = test_calloc(DBR_CACHE_READER, 1);
    memset(text, ' ', DBR_CACHE_READER - 10000);
    struct dbr_cache_key key = dbr_cache_key_of(text, 0);
    for (size_t i = 0; i < DBR_COUNT(caches); i++) {
        dbr_cache_init(&caches[i], pool, DBR_CACHE_READER);
        for (int k = 0; k < 2; k++) {
            sqlite3_stmt *stmt = NULL;
            (void)sqlite3_prepare_v2(f.db->sql, "SELECT 1", -1, &stmt, NULL);
            assert_non_null(dbr_cache_add(&caches[i], &key, stmt));
            dbr_cache_trim(&caches[i]);
        }
        sum += caches[i].bytes;
    }
    assert_in_range(sum, DBR_CACHE_POOL / 2,
                    DBR_CACHE_POOL + DBR_COUNT(caches) * DBR_CACHE_OWN);
    (void)use_texts(f.db, 32, 1);
    assert_int_equal(use_texts(f.db, 32, 1), 32); /* each still has its own bytes */
    text[0] = 'x'; /* another text with the same hash */
    assert_null(dbr_cache_find(&caches[0], &key));
    for (size_t i = 0; i < DBR_COUNT(caches); i++) {
        dbr_cache_clear(&caches[i]);
    }
    assert_int_equal(atomic_load(pool), 0);
    test_free(text);
    db_close(&f);
}

static void two_statements_are_never_kept(void **state)
{
    (void)state;
    struct db_fixture f;
    sqlite3_stmt *stmt = NULL;
    bool more = false;
    db_open(&f);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(dbr_db_prepare(f.db, "SELECT 1; SELECT 2", &stmt, &more),
                         SQLITE_OK);
        assert_true(more);
        assert_null(stmt);
    }
    assert_int_equal(dbr_db_prepare(f.db, " /* x */ ; -- y", &stmt, &more), SQLITE_OK);
    assert_false(more);
    assert_null(stmt);
    db_close(&f);
}

static void a_reader_needs_a_file(void **state)
{
    (void)state;
    struct db_fixture f;
    debros_detail detail = {{0}};
    struct dbr_db *db = NULL;
    db_open(&f);
    assert_int_equal(dbr_db_open(&db, f.vfs, DBR_DB_READER, "db/none.db", false, &detail),
                     DEBROS_EIO);
    assert_string_equal(detail.text,
                        "db/none.db: cannot be opened: unable to open database file");
    dbr_db_close(NULL);
    db_close(&f);
}

static void a_file_is_opened_or_nothing_is_left(void **state)
{
    (void)state;
    struct db_fixture f;
    db_open(&f);
    for (uint64_t n = 0; n < 8; n++) {
        struct dbr_db *db = NULL;
        sim_disk_fail_after(f.disk, n, DEBROS_ENOSPC);
        int err = dbr_db_open(&db, f.vfs, DBR_DB_APPLIER, "db/y.db", false, NULL);
        assert_true(err == 0 || err == DEBROS_ENOSPC || err == DEBROS_EIO);
        sim_disk_fail_after(f.disk, UINT64_MAX, 0);
        dbr_db_close(db);
    }
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_statement_is_prepared_once),
        cmocka_unit_test(the_least_recently_used_goes),
        cmocka_unit_test(the_cache_grows_only_for_texts_that_come_again),
        cmocka_unit_test(all_caches_together_have_a_bound),
        cmocka_unit_test(two_statements_are_never_kept),
        cmocka_unit_test(a_reader_needs_a_file),
        cmocka_unit_test(a_file_is_opened_or_nothing_is_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
