#include "command/description.h"

#include "command/check.h"
#include "command/tx.h"
#include "test.h"

static int check(struct dbr_sql_reply reply)
{
    dbr_description_check(&reply);
    dbr_arena_finish(&reply.arena);
    return reply.status;
}

static void an_answer_is_checked(void **state)
{
    (void)state;
    debros_value name = dbr_sql_text(":a");
    debros_value kind[] = {dbr_sql_integer(1), dbr_sql_integer(0)};
    debros_result results[] = {{0},
                               {.cells = &name, .n_columns = 1, .n_rows = 1},
                               {.cells = kind, .n_columns = 2, .n_rows = 1}};
    struct dbr_sql_reply reply = {.results = results, .n_results = 3};
    assert_int_equal(check(reply), 0);
    assert_int_equal(check((struct dbr_sql_reply){.results = results, .n_results = 2}),
                     DEBROS_EPROTO);
    results[2].n_rows = 0;
    assert_int_equal(check(reply), DEBROS_EPROTO);
    results[2].n_rows = 1;
    name = dbr_sql_integer(1);
    assert_int_equal(check(reply), DEBROS_EPROTO);
    /* What a member of 0.7 answers. */
    reply = (struct dbr_sql_reply){.status = DEBROS_ESQL,
                                   .reason = DEBROS_REASON_OLD_VERSION};
    assert_int_equal(check(reply), DEBROS_ESTATE);
}

static int check_write(const debros_statement *statements, size_t n)
{
    size_t failed = 0;
    debros_detail why;
    struct dbr_sql_transaction request = {.statements = statements, .n_statements = n};
    return dbr_command_check_request(&failed, &why, &request, false);
}

static void among_writes_it_can_only_end_a_trial(void **state)
{
    (void)state;
    uint8_t step = DBR_TX_TRY;
    debros_value head = dbr_sql_blob(&step, 1);
    debros_value params[] = {dbr_sql_integer(0), dbr_sql_text("SELECT 1")};
    debros_statement statements[] = {{DBR_COMMAND(DBR_CMD_TX), &head, 1},
                                     {DBR_COMMAND(DBR_CMD_DESCRIBE), params, 2},
                                     {.sql = "SELECT 2"}};
    assert_int_equal(check_write(statements, 2), 0);
    assert_int_equal(check_write(statements, 3), DEBROS_EINVAL);
    assert_int_equal(check_write(statements + 1, 1), DEBROS_EINVAL);
    statements[1].n_params = 1;
    assert_int_equal(check_write(statements, 2), DEBROS_EINVAL);
    statements[1].n_params = 2;
    step = DBR_TX_COMMIT;
    assert_int_equal(check_write(statements, 2), DEBROS_EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_is_checked),
        cmocka_unit_test(among_writes_it_can_only_end_a_trial),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
