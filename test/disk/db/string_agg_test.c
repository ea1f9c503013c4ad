#include "db/functions/string_agg.h"

#include "answers.h"

/* What SQLite 3.46.1 and 3.54.1 give. */
static void results_are_those_of_a_newer_sqlite(void **state)
{
    static const struct answer answers[] = {
        {"string_agg(v, ', ') AS x FROM t", "'a, ccc, 4.5, e, f'"},
        {"string_agg(v, s) AS x FROM t", "'a++ccc4.5++e++f'"},
        {"string_agg(v, s) AS x FROM t WHERE i = 2", "NULL"},
        {"string_agg(v, s) AS x FROM t WHERE 0", "NULL"},
        {"string_agg(v, s) FILTER (WHERE i > 3) AS x FROM t", "'4.5++e++f'"},
        {"string_agg(v, s) AS x FROM t GROUP BY i % 2", "'4.5++f' 'a++ccc++e'"},
        {"string_agg(v, s) OVER (ORDER BY i) AS x FROM t",
         "'a' 'a' 'a++ccc' 'a++ccc4.5' 'a++ccc4.5++e' 'a++ccc4.5++e++f'"},
        {"string_agg(v, s) OVER (ORDER BY i ROWS 2 PRECEDING) AS x FROM t",
         "'a' 'a' 'a++ccc' 'ccc4.5' 'ccc4.5++e' '4.5++e++f'"},
        {"string_agg(v, s) OVER (ORDER BY i ROWS CURRENT ROW) AS x FROM t",
         "'a' NULL 'ccc' '4.5' 'e' 'f'"},
        {"string_agg(v, s) OVER (ROWS BETWEEN 1 FOLLOWING AND 3 FOLLOWING) AS x FROM t",
         "'ccc4.5' 'ccc4.5++e' '4.5++e++f' 'e++f' 'f' NULL"},
    };
    (void)state;
    assert_answers("WITH t(i, v, s) AS (VALUES(1, 'a', '-'), (2, NULL, '?'), "
                   "(3, 'ccc', '++'), (4, 4.5, NULL), (5, 'e', '++'), (6, 'f', '++')) "
                   "SELECT group_concat(quote(x), ' ') FROM (SELECT ",
                   ")", answers, DBR_COUNT(answers));
}

static void a_window_moves_over_many_rows(void **state)
{
    static const struct answer answer = {
        "string_agg(i, s) OVER w AS ours, group_concat(i, s) OVER w AS theirs", "3000"};
    (void)state;
    assert_answers("WITH n(i, s) AS (SELECT 1, '' UNION ALL SELECT i + 1, "
                   "substr('-+*', 1, 1 + i / 3 % 3) FROM n LIMIT 3000) "
                   "SELECT sum(ours = theirs) FROM (SELECT ",
                   " FROM n WINDOW w AS (ORDER BY i ROWS 20 PRECEDING))", &answer, 1);
}

static void the_text_has_a_limit(void **state)
{
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    const struct dbr_sql_reply *reply =
        fixture_query(&f, "default",
                      "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 65) "
                      "SELECT length(string_agg(zeroblob(1 << 20), '')) FROM n");
    assert_int_equal(reply->status, DEBROS_ELIMIT);
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(results_are_those_of_a_newer_sqlite),
        cmocka_unit_test(a_window_moves_over_many_rows),
        cmocka_unit_test(the_text_has_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
