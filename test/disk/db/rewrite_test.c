#include "db/rewrite/rewrite.h"

#include <sqlite3.h>

#include "lib/test.h"

static void the_original_serves_until_something_is_replaced(void **state)
{
    static const char original[] = "a b c";
    const char *sql = original;
    struct dbr_rewrite rewrite;
    (void)state;
    dbr_rewrite_begin(&rewrite, sql);
    assert_int_equal(dbr_rewrite_end(&rewrite, &sql), SQLITE_OK);
    assert_ptr_equal(sql, original);
    dbr_rewrite_replace(&rewrite, original, 1, "xy");
    dbr_rewrite_replace(&rewrite, original + 3, 0, ")");
    assert_int_equal(dbr_rewrite_end(&rewrite, &sql), SQLITE_OK);
    assert_string_equal(sql, "xy b) c");
    dbr_buf_finish(&rewrite.text);
}

static void what_the_schema_keeps_is_not_rewritten(void **state)
{
    (void)state;
    assert_true(dbr_rewrite_is_allowed("SELECT 1"));
    assert_true(dbr_rewrite_is_allowed("create temp table if not exists t as select 1"));
    assert_false(dbr_rewrite_is_allowed("CREATE TABLE t(a AS (1))"));
    assert_false(dbr_rewrite_is_allowed("CREATE TEMP VIEW v AS SELECT 1"));
    assert_false(dbr_rewrite_is_allowed("CREATE TABLE"));
    assert_false(dbr_rewrite_is_allowed("/**/ ALTER TABLE t ADD a"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_original_serves_until_something_is_replaced),
        cmocka_unit_test(what_the_schema_keeps_is_not_rewritten),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
