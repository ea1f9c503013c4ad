#include "command/statement_limits.h"

#include "access/access.h"
#include "test.h"

/* "set" has all three settings, "top" has their ceilings, and "plain" has nothing. */
static struct dbr_statement_limits of(enum dbr_caller_kind kind, const char *ns,
                                      bool for_user, bool is_query)
{
    static const char *const names[] = {"set:max_time",           "set:max_memory",
                                        "set:max_temp",           "top:max_time.ceiling",
                                        "top:max_memory.ceiling", "top:max_temp.ceiling"};
    debros_value cells[18];
    for (size_t i = 0; i < 6; i++) {
        cells[3 * i] = dbr_sql_integer(DBR_ACCESS_SETTING);
        cells[3 * i + 1] = dbr_sql_text(names[i]);
        cells[3 * i + 2] = dbr_sql_integer(2000000 + (int64_t)i);
    }
    struct dbr_access *access = dbr_access_create(
        &(debros_result){.cells = cells, .n_columns = 3, .n_rows = 6}, 1);
    struct dbr_sql_transaction t = {.ns = ns, .caller.kind = kind, .for_user = for_user};
    struct dbr_statement_limits limits = dbr_statement_limits_of(
        dbr_access_namespace(access, dbr_bytes_str(ns)), &t, is_query);
    dbr_access_destroy(access);
    return limits;
}

static void assert_limits(struct dbr_statement_limits limits, uint64_t time_ms,
                          uint64_t memory, uint64_t temp)
{
    assert_int_equal(limits.time_ms, time_ms);
    assert_int_equal(limits.memory, memory);
    assert_int_equal(limits.temp, temp);
}

static void tenants_have_the_settings_or_the_defaults(void **state)
{
    (void)state;
    assert_limits(of(DBR_CALLER_TENANT, "set", true, false), 2000000, 2000001, 2000002);
    assert_limits(of(DBR_CALLER_TENANT, "set", true, true), 2000000, 2000001, 2000002);
    assert_limits(of(DBR_CALLER_TENANT, "plain", true, false), DBR_MAX_TIME_DEFAULT_MS,
                  DBR_MAX_MEMORY_DEFAULT, 0);
    assert_limits(of(DBR_CALLER_TENANT, "plain", true, true), DBR_READ_TIME_DEFAULT_MS,
                  DBR_MAX_MEMORY_DEFAULT, 0);
}

static void a_ceiling_alone_only_lowers_the_default(void **state)
{
    (void)state;
    assert_limits(of(DBR_CALLER_TENANT, "top", true, false), DBR_MAX_TIME_DEFAULT_MS,
                  2000004, 2000005);
    assert_limits(of(DBR_CALLER_TENANT, "top", true, true), 2000003, 2000004, 2000005);
    assert_int_equal(of(DBR_CALLER_TENANT, "top", true, true).temp_beyond_size,
                     DBR_MAX_TEMP_DEFAULT);
    assert_int_equal(of(DBR_CALLER_TENANT, "set", true, true).temp_beyond_size, 0);
}

static void operators_have_no_defaults_and_no_limit_for_time(void **state)
{
    (void)state;
    assert_limits(of(DBR_CALLER_OPERATOR, "plain", true, false), 0, 0, 0);
    assert_limits(of(DBR_CALLER_OPERATOR, "set", true, false), 0, 2000001, 2000002);
    assert_limits(of(DBR_CALLER_MEMBER, "set", true, true), 0, 2000001, 2000002);
}

static void the_cluster_has_no_limits(void **state)
{
    (void)state;
    assert_limits(of(DBR_CALLER_MEMBER, "set", false, false), 0, 0, 0);
    assert_limits(of(DBR_CALLER_TENANT, "_system", true, false), 0, 0, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tenants_have_the_settings_or_the_defaults),
        cmocka_unit_test(a_ceiling_alone_only_lowers_the_default),
        cmocka_unit_test(operators_have_no_defaults_and_no_limit_for_time),
        cmocka_unit_test(the_cluster_has_no_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
