#include "db/cached_settings.h"

#include <stdio.h>

#include "store/leading.h"

#define SEARCH      "SELECT rowid FROM book('fox') ORDER BY rank"
#define WEIGHTS(of) "INSERT INTO book(book, rank) VALUES('rank', '" of "')"

/* Without weights, row 2 is the better one. */
static void open_books(struct fixture *f)
{
    leading_open_newest(f);
    (void)leading_rows(f, "CREATE VIRTUAL TABLE book USING fts5(title, body)");
    (void)leading_rows(f, "INSERT INTO book VALUES('fox', 'a b'), ('x', 'fox fox')");
}

static void assert_order(struct fixture *f, const char *expected)
{
    assert_string_equal(fixture_rows(f, "default", SEARCH), expected);
    assert_string_equal(leading_rows(f, SEARCH), expected);
}

static void the_next_read_has_the_new_weights(void **state)
{
    struct fixture f;
    (void)state;
    open_books(&f);
    assert_order(&f, "2;1");
    (void)leading_rows(&f, WEIGHTS("bm25(100.0, 1.0)"));
    assert_order(&f, "1;2");
    (void)leading_rows(&f, WEIGHTS("bm52(0.0, 1.0)"));
    assert_int_equal(fixture_query(&f, "default", SEARCH)->status, DEBROS_ESQL);
    (void)leading_rows(&f, WEIGHTS("bm25(0.0, 1.0)"));
    assert_order(&f, "2;1");
    (void)leading_rows(&f, "CREATE TABLE wish(weights)");
    (void)leading_rows(&f, "CREATE TRIGGER g AFTER INSERT ON wish BEGIN INSERT INTO "
                           "book(book, rank) VALUES('rank', new.weights); END");
    assert_order(&f, "2;1");
    (void)leading_rows(&f, "INSERT INTO wish VALUES('bm25(100.0, 1.0)')");
    assert_order(&f, "1;2");
    fixture_finish(&f);
}

static void weights_that_were_rolled_back_are_forgotten(void **state)
{
    const debros_statement failing[] = {{.sql = WEIGHTS("bm25(100.0, 1.0)")},
                                        {.sql = "DELETE FROM nowhere"}};
    const debros_statement undone[] = {{.sql = "SAVEPOINT a"},
                                       {.sql = WEIGHTS("bm25(100.0, 1.0)")},
                                       {.sql = SEARCH},
                                       {.sql = "ROLLBACK TO a"},
                                       {.sql = SEARCH}};
    struct fixture f;
    (void)state;
    open_books(&f);
    assert_int_equal(leading_exec_list(&f, failing, 2)->status, DEBROS_ESQL);
    assert_order(&f, "2;1");
    assert_int_equal(leading_exec(&f, WEIGHTS("bm25(100.0, 1.0)") ", ('no', 1)")->status,
                     DEBROS_ESQL);
    assert_order(&f, "2;1");
    const struct dbr_sql_reply *reply = leading_exec_list(&f, undone, 5);
    assert_reply(reply, 0, "");
    assert_string_equal(fixture_result_text(&f, &reply->results[2]), "1;2");
    assert_string_equal(fixture_result_text(&f, &reply->results[4]), "2;1");
    assert_order(&f, "2;1");
    fixture_finish(&f);
}

static void rows_around_weights_that_are_rolled_back_are_found(void **state)
{
    const debros_statement list[] = {{.sql = "INSERT INTO book VALUES('dog', 'first')"},
                                     {.sql = "SAVEPOINT a"},
                                     {.sql = WEIGHTS("bm25(100.0, 1.0)")},
                                     {.sql = "INSERT INTO book VALUES('dog', 'undone')"},
                                     {.sql = "ROLLBACK TO a"},
                                     {.sql = "INSERT INTO book VALUES('dog', 'last')"}};
    struct fixture f;
    (void)state;
    open_books(&f);
    assert_reply(leading_exec_list(&f, list, DBR_COUNT(list)), 0, "");
    assert_string_equal(fixture_rows(&f, "default", "SELECT body FROM book('dog')"),
                        "first;last");
    (void)leading_rows(&f, "INSERT INTO book(book) VALUES('integrity-check')");
    fixture_finish(&f);
}

static void readers_plan_with_new_statistics(void **state)
{
    static const char plan[] = "EXPLAIN QUERY PLAN SELECT * FROM t WHERE a = 1 AND b = 1";
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    (void)leading_rows(&f, "CREATE TABLE t(a, b)");
    (void)leading_rows(&f, "CREATE INDEX by_a ON t(a)");
    (void)leading_rows(&f, "CREATE INDEX by_b ON t(b)");
    (void)leading_rows(&f, "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
                           "LIMIT 200) INSERT INTO t SELECT i, 1 FROM n");
    (void)leading_rows(&f, "ANALYZE");
    assert_non_null(strstr(fixture_rows(&f, "default", plan), "by_a"));
    (void)leading_rows(&f, "UPDATE t SET a = b, b = a");
    (void)leading_rows(&f, "ANALYZE");
    assert_non_null(strstr(fixture_rows(&f, "default", plan), "by_b"));
    fixture_finish(&f);
}

static void other_writes_leave_the_schema_as_it_is(void **state)
{
    struct fixture f;
    char before[32];
    (void)state;
    open_books(&f);
    (void)leading_rows(&f, "CREATE TABLE app_config(k, v)");
    (void)snprintf(before, sizeof(before), "%.31s",
                   fixture_rows(&f, "default", "PRAGMA schema_version"));
    (void)leading_rows(&f, "REPLACE INTO app_config VALUES(1, 2)");
    (void)leading_rows(&f, "INSERT INTO book VALUES('a', 'b')");
    (void)leading_rows(&f, "INSERT INTO book(book) VALUES('optimize')");
    fixture_must(&f, "default", WEIGHTS("bm25(1.0)")); /* an entry with statements */
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA schema_version"), before);
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_next_read_has_the_new_weights),
        cmocka_unit_test(weights_that_were_rolled_back_are_forgotten),
        cmocka_unit_test(rows_around_weights_that_are_rolled_back_are_found),
        cmocka_unit_test(readers_plan_with_new_statistics),
        cmocka_unit_test(other_writes_leave_the_schema_as_it_is),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
