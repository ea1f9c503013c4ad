#include "db/dedup/fences.h"

#include "dedup_fixture.h"

static struct db_fixture f;

static struct dbr_sql_key key_of(uint32_t client, uint64_t seq)
{
    struct dbr_sql_key key = {.seq = seq};
    memcpy(key.client, &client, sizeof(client));
    return key;
}

static void repeat(struct dbr_sql_key key, uint64_t confirmed, uint64_t index,
                   uint64_t old)
{
    const struct dbr_sql_transaction t = {.key = key, .confirmed = confirmed};
    assert_int_equal(dbr_dedup_raise_fence(f.db, &t, index, old), SQLITE_OK);
}

static bool stops(struct dbr_sql_key key, uint64_t old)
{
    int rc = dbr_dedup_is_fenced(f.db, &key, old);
    assert_true(rc == SQLITE_ROW || rc == SQLITE_DONE);
    return rc == SQLITE_ROW;
}

static void it_stops_answered_and_old_writes_of_its_client(void **state)
{
    (void)state;
    dedup_begin(&f);
    repeat(key_of(1, 7), 5, 100, 0);
    dedup_restart(&f);
    for (uint64_t seq = 0; seq < 10; seq++) {
        assert_int_equal(stops(key_of(1, seq), 100), seq < 5);
        assert_int_equal(stops(key_of(1, seq), 101), seq <= 7);
        assert_false(stops(key_of(2, seq), 101));
    }
    repeat(key_of(1, 9), 5, 200, 101); /* write 5 is a long one, elsewhere */
    assert_true(stops(key_of(1, 7), 101));
    assert_false(stops(key_of(1, 8), 101));
    db_close(&f);
}

/* Each write is repeated, and the client always waits for `lag` earlier ones. */
static void endless_repeats_stop_forgotten_writes_and_no_waiting_one(void **state)
{
    (void)state;
    enum { HORIZON = 100 };
    dedup_begin(&f);
    for (uint32_t lag = 1; lag < 3 * HORIZON; lag *= 3) {
        for (uint64_t n = 1000; n < 1400; n++) {
            repeat(key_of(lag, n), n - lag, n, n - HORIZON);
            dedup_restart(&f);
            assert_true(n <= 1000 + HORIZON ||
                        stops(key_of(lag, n - HORIZON - 1), n - HORIZON));
            assert_true(lag > HORIZON / 2 || !stops(key_of(lag, n - lag), n - HORIZON));
        }
    }
    db_close(&f);
}

static void it_holds_in_the_other_role_of_a_key(void **state)
{
    (void)state;
    const struct dbr_sql_transaction t = {.key = key_of(2, 7), .alias = key_of(1, 7)};
    dedup_begin(&f);
    repeat(t.alias, 7, 100, 0);
    assert_int_equal(dbr_dedup_find_alias(f.db, &t, 101, 200), SQLITE_DONE);
    assert_true(stops(t.key, 101));
    db_close(&f);
}

static int64_t count_pages(void)
{
    sqlite3_stmt *stmt = NULL;
    assert_int_equal(dbr_builtin_get(f.db, DBR_BUILTIN_PAGES, &stmt), SQLITE_OK);
    assert_int_equal(dbr_builtin_step(f.db, stmt), SQLITE_ROW);
    int64_t n = sqlite3_column_int64(stmt, 0);
    (void)sqlite3_reset(stmt);
    return n;
}

static void the_newest_ones_stay_and_fit_into_a_blank_database(void **state)
{
    (void)state;
    const uint32_t n = 10 * DBR_FENCES_MAX;
    const uint64_t first = UINT64_C(1) << 60; /* the longest rows */
    struct dbr_fences kept;
    uint32_t n_stopped = 0;
    dedup_begin(&f);
    int64_t n_blank = count_pages();
    assert_int_equal(dbr_builtin_run(f.db, DBR_BUILTIN_BEGIN), SQLITE_OK);
    for (uint32_t i = 0; i < n; i++) {
        repeat(key_of(i, 7), 7, first + i, 0);
    }
    dedup_restart(&f);
    for (uint32_t i = 0; i < n; i++) {
        n_stopped += stops(key_of(i, 6), 0);
        assert_true(stops(key_of(i, 6), 0) || i < n - (DBR_FENCES_MAX / 2));
    }
    assert_int_equal(n_stopped, DBR_FENCES_MAX);
    assert_int_equal(dbr_builtin_run(f.db, DBR_BUILTIN_COMMIT), SQLITE_OK);
    assert_int_equal(dbr_fences_save(&kept, f.db), SQLITE_OK);
    db_close(&f);

    dedup_begin(&f);
    assert_int_equal(dbr_fences_restore(f.db, &kept), SQLITE_OK);
    repeat(key_of(n, 1), 1, first + n, 0); /* the erasure itself */
    assert_int_equal(dbr_dedup_set_filled_by(f.db, INT64_MAX), SQLITE_OK);
    assert_int_equal(count_pages(), n_blank);
    for (uint32_t i = n - DBR_FENCES_KEPT; i < n; i++) {
        assert_true(stops(key_of(i, 7), 0));
        assert_false(stops(key_of(i, 8), UINT64_MAX));
    }
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_stops_answered_and_old_writes_of_its_client),
        cmocka_unit_test(endless_repeats_stop_forgotten_writes_and_no_waiting_one),
        cmocka_unit_test(it_holds_in_the_other_role_of_a_key),
        cmocka_unit_test(the_newest_ones_stay_and_fit_into_a_blank_database),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
