/* SQL from members and a client, and statements that are refused. */
#include "fixture.h"

static struct fixture f;

static int up(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void sql_errors_are_sqlites_words_with_the_statements_number(void **state)
{
    (void)state;
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_EXEC,
                                    "INSERT INTO nowhere VALUES(1)", 5000);
    assert_int_equal(op->request.status, DEBROS_ESQL);
    assert_non_null(strstr(op->request.detail, "no such table: nowhere"));
    assert_non_null(strstr(op->request.detail, "statement 1"));
    assert_int_equal(op->request.sql->failed, 1);
    sim_op_free(op);
}

static void refusals(void **state)
{
    (void)state;
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_EXEC, "ATTACH 'x' AS y"),
                     DEBROS_EACCES);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_EXEC, "BEGIN"), DEBROS_EACCES);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_EXEC, "SELECT ?"), DEBROS_EINVAL);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_QUERY, "DELETE FROM t"),
                     DEBROS_EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sql_errors_are_sqlites_words_with_the_statements_number),
        cmocka_unit_test(refusals),
    };
    return cmocka_run_group_tests(tests, up, down);
}
