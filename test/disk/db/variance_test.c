#include "db/functions/variance.h"

#include "answers.h"

#define ALL                                                                              \
    "var_pop(column1), var_samp(column1), stddev_pop(column1), stddev_samp(column1)"

/* Of the module statistics, to the last bit. */
static void results_are_those_of_python(void **state)
{
    static const struct {
        const char *rows;
        double results[4];
    } examples[] = {
        {"(1), (3)", {1.0, 2.0, 1.0, 1.4142135623730951}},
        {"(2), (4), (4), (4), (5), (5), (7), (9)",
         {4.0, 4.571428571428571, 2.0, 2.138089935299395}},
        {"(0.1), (0.2), (0.7), (1000.5)",
         {187562.556875, 250083.40916666668, 433.08493032545016, 500.0834022107379}},
        {"(4611686018427387905), (4611686018427387906), (4611686018427387908)",
         {1.5555555555555556, 2.3333333333333335, 1.247219128924647, 1.5275252316519468}},
        {"(1000000000.25), (1000000000.5), (1000000001.0)",
         {0.09722222222222222, 0.14583333333333334, 0.31180478223116176,
          0.3818813079129867}},
        {"(-7), (1000000000000000.0), (3)",
         {2.2222222222222313e+29, 3.3333333333333465e+29, 471404520791032.6,
          577350269189626.9}},
    };
    struct fixture f;
    char sql[256];
    (void)state;
    leading_open_newest(&f);
    for (size_t i = 0; i < DBR_COUNT(examples); i++) {
        (void)snprintf(sql, sizeof(sql), "SELECT " ALL " FROM (VALUES %s)",
                       examples[i].rows);
        const struct dbr_sql_reply *reply = fixture_query(&f, "default", sql);
        assert_int_equal(reply->status, 0);
        for (size_t j = 0; j < 4; j++) {
            double result = reply->results[0].cells[j].as.real;
            if (result != examples[i].results[j]) {
                fail_msg("%s, %zu: %.17g", examples[i].rows, j, result);
            }
        }
    }
    fixture_finish(&f);
}

static void too_few_rows_give_null(void **state)
{
    static const struct answer answers[] = {{"(1)) WHERE 0", "NULL NULL"},
                                            {"(NULL))", "NULL NULL"},
                                            {"(5), (NULL))", "0.0 NULL"},
                                            {"(0.1), (0.1), (0.1))", "0.0 0.0"},
                                            {"('1'), (NULL), (3))", "1.0 2.0"}};
    (void)state;
    assert_answers("SELECT quote(stddev_pop(column1)) || ' ' || quote(var_samp(column1)) "
                   "FROM (VALUES ",
                   "", answers, DBR_COUNT(answers));
}

static void an_overflow_is_an_error(void **state)
{
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    assert_reply(
        fixture_query(&f, "default", "SELECT " ALL " FROM (VALUES (0), (1e200))"),
        DEBROS_ESQL, "statement 1: the variance is too large for a REAL");
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(results_are_those_of_python),
        cmocka_unit_test(too_few_rows_give_null),
        cmocka_unit_test(an_overflow_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
