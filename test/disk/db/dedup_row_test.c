#include "db/dedup/row.h"

#include "dedup_fixture.h"

static const char dedup_two[DBR_SQL_CLIENT_SIZE + 1] = "another of these";

static void the_newest_row_grows(void **state)
{
    (void)state;
    struct db_fixture f;
    dedup_begin(&f);
    for (uint64_t i = 1; i <= 1000; i++) {
        dedup_add_alone(f.db, dedup_one, i);
        if (i % 100 == 0) {
            dedup_restart(&f); /* another process goes on with the same row */
        }
    }
    assert_true(dedup_rows(f.db) <= 1000 * 5 / DBR_DEDUP_MAX_GROWN + 1);
    for (uint64_t i = 1; i <= 1000; i++) {
        dedup_check(f.db, dedup_one, i, 3 * i);
    }
    db_close(&f);
}

static void only_the_newest_row_grows(void **state)
{
    (void)state;
    struct db_fixture f;
    dedup_begin(&f);
    dedup_add_alone(f.db, dedup_one, 1);
    dedup_add_alone(f.db, dedup_two, 7);
    dedup_add_alone(f.db, dedup_one, 2);
    dedup_add_alone(f.db, dedup_one, 4);
    assert_int_equal(dedup_rows(f.db), 4);
    dedup_check(f.db, dedup_one, 1, 3);
    dedup_check(f.db, dedup_one, 2, 6);
    dedup_check(f.db, dedup_one, 4, 12);
    dedup_check(f.db, dedup_two, 7, 21);
    db_close(&f);
}

static void a_row_that_was_rolled_back_has_not_grown(void **state)
{
    (void)state;
    struct db_fixture f;
    dedup_begin(&f);
    dedup_add_alone(f.db, dedup_one, 1);
    assert_int_equal(dbr_builtin_run(f.db, DBR_BUILTIN_BEGIN), SQLITE_OK);
    dedup_add_alone(f.db, dedup_one, 2);
    assert_int_equal(dbr_builtin_run(f.db, DBR_BUILTIN_ROLLBACK), SQLITE_OK);
    dbr_dedup_drop(f.db);
    dedup_add_alone(f.db, dedup_one, 2);
    dedup_add_alone(f.db, dedup_one, 3);
    assert_int_equal(dedup_rows(f.db), 1);
    for (uint64_t i = 1; i <= 3; i++) {
        dedup_check(f.db, dedup_one, i, 3 * i);
    }
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_newest_row_grows),
        cmocka_unit_test(only_the_newest_row_grows),
        cmocka_unit_test(a_row_that_was_rolled_back_has_not_grown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
