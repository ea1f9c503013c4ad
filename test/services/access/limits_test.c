#include <stdio.h>

#include "access/access.h"
#include "command/types.h"
#include "test.h"

/* The value that counts in `ns`, if "a" has this value and this ceiling. */
static uint64_t counts(enum dbr_limit limit, uint64_t value, uint64_t ceiling,
                       const char *ns)
{
    char names[2][64];
    const char *name = dbr_limit_kind(limit)->name;
    (void)snprintf(names[0], sizeof(names[0]), "a:%s", name);
    (void)snprintf(names[1], sizeof(names[1]), "a:%s.ceiling", name);
    debros_value cells[] = {dbr_sql_integer(DBR_ACCESS_SETTING),
                            dbr_sql_text(names[0]),
                            dbr_sql_integer(value),
                            dbr_sql_integer(DBR_ACCESS_SETTING),
                            dbr_sql_text(names[1]),
                            dbr_sql_integer(ceiling)};
    struct dbr_access *access = dbr_access_create(
        &(debros_result){.cells = cells, .n_columns = 3, .n_rows = 2}, 1);
    uint64_t found = dbr_access_limit(access, dbr_bytes_str(ns), limit);
    dbr_access_destroy(access);
    return found;
}

static void a_value_replaces_the_default_in_its_namespace(void **state)
{
    (void)state;
    assert_int_equal(counts(DBR_LIMIT_TIME, 0, 0, "a"), 60000);
    assert_int_equal(counts(DBR_LIMIT_TIME, 90000, 0, "a"), 90000);
    assert_int_equal(counts(DBR_LIMIT_TIME, 90000, 10, "b"), 60000);
    assert_int_equal(counts(DBR_LIMIT_SIZE, 0, 0, "a"), 0);
}

static void nothing_counts_above_the_ceiling(void **state)
{
    (void)state;
    assert_int_equal(counts(DBR_LIMIT_SIZE, 0, 500, "a"), 500);
    assert_int_equal(counts(DBR_LIMIT_SIZE, 501, 500, "a"), 500);
    assert_int_equal(counts(DBR_LIMIT_SIZE, 499, 500, "a"), 499);
    assert_int_equal(counts(DBR_LIMIT_TIME, 0, 500, "a"), 500);
    assert_int_equal(counts(DBR_LIMIT_TIME, 0, 90000, "a"), 60000);
}

static void other_settings_are_no_limits(void **state)
{
    (void)state;
    const char *names[] = {"",          ".ceiling", "backup.ceiling",
                           "max_size.", "max_siz",  "max_size.ceiling.ceiling"};
    struct dbr_limits limits = {0};
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
        assert_false(dbr_limits_put(&limits, dbr_bytes_str(names[i]), 1));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_value_replaces_the_default_in_its_namespace),
        cmocka_unit_test(nothing_counts_above_the_ceiling),
        cmocka_unit_test(other_settings_are_no_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
