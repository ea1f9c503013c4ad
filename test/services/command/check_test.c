#include "command/check.h"

#include "test.h"

static uint8_t bytes[DBR_SQL_MAX_TEXT + 1];
_Static_assert(sizeof(bytes) > DBR_SQL_MAX_TEXT, "long enough for a text");

static debros_value blob(size_t len)
{
    return dbr_sql_blob(bytes, len);
}

static debros_value text(size_t len)
{
    return (debros_value){.type = DEBROS_TEXT, .as.bytes = dbr_bytes(bytes, len)};
}

static int check(enum dbr_command_type type, const debros_value *params, size_t n)
{
    int err = 0;
    const debros_statement statement = {DBR_COMMAND(type), params, n};
    return dbr_command_check(&statement, &err) == NULL ? 0 : err;
}

static void parameters_have_types_and_limits(void **state)
{
    (void)state;
    const debros_value none = {.type = DEBROS_NULL};
    const debros_value key = blob(1);
    const debros_value one = dbr_sql_integer(1);
    const debros_value minus = dbr_sql_integer(UINT64_MAX);
    const struct {
        enum dbr_command_type type;
        int err;
        size_t n;
        debros_value params[DBR_COMMAND_PARAMS];
    } cases[] = {
        {DBR_CMD_KV_PUT, 0, 2, {blob(DBR_KV_KEY_MAX), blob(DBR_KV_VALUE_MAX)}},
        {DBR_CMD_KV_PUT, 0, 2, {key, blob(0)}},
        {DBR_CMD_KV_PUT, DEBROS_ELIMIT, 2, {blob(DBR_KV_KEY_MAX + 1), key}},
        {DBR_CMD_KV_PUT, DEBROS_ELIMIT, 2, {key, blob(DBR_KV_VALUE_MAX + 1)}},
        {DBR_CMD_KV_PUT, DEBROS_EINVAL, 2, {blob(0), key}},
        {DBR_CMD_KV_PUT, DEBROS_EINVAL, 2, {dbr_sql_text("hidden"), key}},
        {DBR_CMD_KV_PUT, DEBROS_EINVAL, 2, {key, one}},
        {DBR_CMD_KV_PUT, DEBROS_EINVAL, 2, {key, none}},
        {DBR_CMD_KV_PUT, DEBROS_EINVAL, 1, {key}},
        {DBR_CMD_KV_PUT, DEBROS_EINVAL, 3, {key, key, one}},
        {DBR_CMD_KV_PUT_TTL, 0, 3, {key, key, dbr_sql_integer(DBR_KV_TTL_MAX)}},
        {DBR_CMD_KV_PUT_TTL, DEBROS_ELIMIT, 3, {key, key, minus}},
        {DBR_CMD_KV_PUT_TTL, DEBROS_EINVAL, 3, {key, key, dbr_sql_integer(0)}},
        {DBR_CMD_KV_PUT_TTL, DEBROS_EINVAL, 3, {key, key, none}},
        {DBR_CMD_KV_CAS, DEBROS_EINVAL, 3, {key, key, key}},
        {DBR_CMD_KV_TOUCH, 0, 3, {key, none, none}},
        {DBR_CMD_KV_TOUCH, DEBROS_EINVAL, 3, {none, one, none}},
        {DBR_CMD_KV_ADD, 0, 2, {key, minus}},
        {DBR_CMD_KV_ADD, DEBROS_EINVAL, 2, {key, key}},
        {DBR_CMD_KV_CLEAR, 0, 3, {blob(0), blob(DBR_KV_KEY_MAX + 1), one}},
        {DBR_CMD_KV_CLEAR, DEBROS_ELIMIT, 3, {key, key, minus}},
        {DBR_CMD_KV_MANY, DEBROS_EINVAL, 2, {key, key}},
        {DBR_CMD_KV_MANY, DEBROS_EINVAL, 0},
        {DBR_CMD_ROWS_BEGIN, 0, 4, {one, dbr_sql_text("SELECT ?, ?"), none, key}},
        {DBR_CMD_ROWS_BEGIN, DEBROS_EINVAL, 2, {one, key}},
        {DBR_CMD_ROWS_BEGIN, DEBROS_ELIMIT, 2, {one, text(DBR_SQL_MAX_TEXT + 1)}},
        {DBR_CMD_TX, 0, 1, {key}},
        {DBR_CMD_TX, 0, 3, {key, text(DBR_SQL_MAX_TEXT), none}},
        {DBR_CMD_TX, DEBROS_ELIMIT, 2, {key, text(DBR_SQL_MAX_TEXT + 1)}},
        {DBR_CMD_TX, DEBROS_EINVAL, 0},
        {DBR_CMD_ROWS_NEXT, DEBROS_EINVAL, 0},
        {DBR_CMD_BACKUP_COPY, DEBROS_EINVAL, 0},
        {DBR_CMD_RAW, DEBROS_EINVAL, 0},
    };
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        if (check(cases[i].type, cases[i].params, cases[i].n) != cases[i].err) {
            fail_msg("case %zu, %s", i, DBR_COMMAND(cases[i].type));
        }
    }
}

static void each_of_many_keys_is_checked(void **state)
{
    (void)state;
    debros_value keys[DBR_KV_MANY] = {blob(1)};
    assert_int_equal(check(DBR_CMD_KV_MANY, keys, DBR_KV_MANY), 0);
    keys[DBR_KV_MANY - 1] = blob(DBR_KV_KEY_MAX + 1);
    assert_int_equal(check(DBR_CMD_KV_MANY, keys, DBR_KV_MANY), DEBROS_ELIMIT);
}

static void expect(struct dbr_sql_transaction request, bool is_query, int err, int reason)
{
    debros_detail why = {0};
    size_t failed = 0;
    assert_int_equal(dbr_command_check_request(&failed, &why, &request, is_query), err);
    assert_int_equal(failed, err == 0 ? 0 : request.n_statements);
    assert_int_equal(debros_detail_reason(&why), reason);
}

static void a_command_has_its_place_and_its_right(void **state)
{
    (void)state;
    const debros_value pair[] = {blob(1), blob(1)};
    const debros_value sql = dbr_sql_text("INSERT INTO t VALUES(1)");
    debros_statement two[] = {{"SELECT 1"}, {DBR_COMMAND(DBR_CMD_KV_PUT), pair, 2}};
    struct dbr_sql_transaction request = {.statements = two, .n_statements = 2};
    expect(request, false, 0, 0);
    expect(request, true, DEBROS_EINVAL, 0);
    two[1] = (debros_statement){DBR_COMMAND(DBR_CMD_BACKUP_BEGIN)};
    expect(request, false, DEBROS_EINVAL, 0);
    two[1] = (debros_statement){"@kv.newer"};
    expect(request, false, DEBROS_ESQL, DEBROS_REASON_OLD_VERSION);
    two[1] = (debros_statement){DBR_COMMAND(DBR_CMD_RAW), &sql, 1};
    expect(request, false, 0, 0);
    request.is_restricted = true;
    expect(request, false, DEBROS_EACCES, DEBROS_REASON_MISSING_ROLE);
    two[0] = (debros_statement){DBR_COMMAND(DBR_CMD_TX), pair, 1};
    two[1] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), pair, 2};
    expect(request, false, DEBROS_EINVAL, 0);
    assert_null(dbr_command_of_members(two, 2));
    two[1] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_EXPIRE)};
    assert_ptr_equal(dbr_command_of_members(two, 2), &dbr_commands[DBR_CMD_KV_EXPIRE]);
}

/* Keys cannot move to the long lane. */
static void a_tenant_sends_no_more_keys_than_the_api_allows(void **state)
{
    (void)state;
    const debros_value range[] = {blob(1), blob(1), dbr_sql_integer(1)};
    debros_statement list[DBR_KV_MANY + 1];
    struct dbr_sql_transaction request = {.statements = list,
                                          .caller.kind = DBR_CALLER_TENANT};
    debros_detail why;
    size_t failed = 0;
    for (size_t i = 0; i < DBR_COUNT(list); i++) {
        list[i] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), range, 2};
    }
    request.n_statements = DBR_KV_MANY;
    expect(request, false, 0, 0);
    request.n_statements++;
    assert_int_equal(dbr_command_check_request(&failed, &why, &request, false),
                     DEBROS_ELIMIT);
    list[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_CLEAR), range, 3};
    request.n_statements = 1;
    expect(request, false, 0, 0);
    request.n_statements = 2;
    assert_int_equal(dbr_command_check_request(&failed, &why, &request, false),
                     DEBROS_ELIMIT);
    list[0] = (debros_statement){"SELECT 1"};
    assert_int_equal(dbr_command_check_request(&failed, &why, &request, false),
                     DEBROS_EINVAL);
}

static void a_check_and_a_delete_are_one_operation(void **state)
{
    (void)state;
    const debros_value params[] = {blob(1), blob(DBR_KV_VERSION_SIZE)};
    debros_statement list[2 * (DBR_KV_MANY + 1)];
    struct dbr_sql_transaction request = {.statements = list,
                                          .n_statements = DBR_COUNT(list) - 2,
                                          .caller.kind = DBR_CALLER_TENANT};
    debros_detail why;
    size_t failed = 0;
    for (size_t i = 0; i < DBR_COUNT(list); i += 2) {
        list[i] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_CHECK), params, 2};
        list[i + 1] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_DELETE), params, 1};
    }
    expect(request, false, 0, 0);
    request.n_statements += 2;
    assert_int_equal(dbr_command_check_request(&failed, &why, &request, false),
                     DEBROS_ELIMIT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parameters_have_types_and_limits),
        cmocka_unit_test(each_of_many_keys_is_checked),
        cmocka_unit_test(a_command_has_its_place_and_its_right),
        cmocka_unit_test(a_tenant_sends_no_more_keys_than_the_api_allows),
        cmocka_unit_test(a_check_and_a_delete_are_one_operation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
