#include "db/rewrite/catalog.h"

#include "answers.h"

/* With all tables of the store, their indexes, and the triggers that watch the keys. */
static void open_full(struct fixture *f)
{
    static const debros_value pair[] = {
        {DEBROS_BLOB, {.bytes = {(const uint8_t *)"k", 1}}},
        {DEBROS_BLOB, {.bytes = {(const uint8_t *)"v", 1}}}};
    leading_open_newest(f);
    (void)leading_rows(
        f, "CREATE TABLE book(id INTEGER PRIMARY KEY AUTOINCREMENT, a UNIQUE)");
    (void)leading_rows(f, "INSERT INTO book(a) VALUES(1) RETURNING id");
    assert_int_equal(
        leading_exec_list(f, &(debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), pair, 2}, 1)
            ->status,
        0);
    (void)leading_rows(f, "ANALYZE");
    (void)leading_rows(f, "CREATE VIEW v AS SELECT name FROM sqlite_master");
}

static void check(struct fixture *f, const struct answer *answers, size_t count)
{
    for (size_t i = 0; i < 2 * count; i++) {
        const struct answer *a = &answers[i / 2];
        const struct dbr_sql_reply *reply =
            i % 2 == 0 ? fixture_query(f, "default", a->sql) : leading_exec(f, a->sql);
        const char *rows =
            reply->status != 0 ? reply->detail : fixture_result_text(f, reply->results);
        if (strcmp(rows, a->expected) != 0) {
            fail_msg("%s: %s, not %s", a->sql, rows, a->expected);
        }
    }
}

#define ALL "book;sqlite_autoindex_book_1;sqlite_sequence;sqlite_stat1;v"

static void no_list_has_our_tables(void **state)
{
    static const struct answer answers[] = {
        {"SELECT name FROM sqlite_master", ALL},
        {"select name from SQLITE_SCHEMA order by rowid;", ALL},
        {"SELECT sqlite_master.name FROM main . sqlite_master -- c", ALL},
        {"SELECT main.sqlite_master.name FROM\"main\".[sqlite_master]WHERE 1", ALL},
        {DEBROS_STRICT_NAMES "SELECT \"m\".name FROM \"sqlite_master\" AS \"m\"", ALL},
        {"SELECT m.name FROM (SELECT 1, 2), 'sqlite_schema' m", ALL},
        {"SELECT a.name FROM (sqlite_schema a JOIN sqlite_master USING (name))", ALL},
        {"SELECT name FROM book JOIN (SELECT 1) ON max(1, 2), sqlite_master", ALL},
        {"WITH t AS (SELECT * FROM sqlite_master) SELECT name FROM t", ALL},
        {"SELECT (SELECT count(*) FROM sqlite_master)", "5"},
        {"SELECT name FROM sqlite_temp_master UNION SELECT name FROM temp.sqlite_master",
         ""},
        {"SELECT DISTINCT tbl FROM sqlite_stat1 WHERE idx IS NOT NULL", "book"},
        {"SELECT name FROM sqlite_sequence", "book"},
        {"SELECT name FROM pragma_table_list WHERE name NOT GLOB 'sqlite_*' ORDER BY 1",
         "book;v"},
        {"SELECT pragma_table_list.ncol FROM pragma_table_list('BOOK')", "2"},
        {"SELECT l.ncol FROM sqlite_master m, pragma_table_list(m.name) l WHERE m.type = "
         "'view'",
         "1"},
        {"SELECT count(*) FROM sqlite_master m JOIN pragma_table_info(m.name)", "8"},
        {"PRAGMA table_list(_debros_kv)", ""},
        {"PRAGMA temp.table_list = book", ""},
        {"PRAGMA main.table_list('book');", "main|book|table|2|0|0"},
    };
    struct fixture f;
    (void)state;
    open_full(&f);
    check(&f, answers, DBR_COUNT(answers));
    const char *rows = fixture_rows(&f, "default", "PRAGMA table_list");
    assert_true(strstr(rows, "book") != NULL && strstr(rows, "_debros_") == NULL);
    assert_int_equal(fixture_query(&f, "default", "SELECT * FROM dbstat")->status,
                     sqlite3_compileoption_used("ENABLE_DBSTAT_VTAB") ? DEBROS_EACCES
                                                                      : DEBROS_ESQL);
    fixture_finish(&f);
}

static void other_uses_of_the_names_stay(void **state)
{
    static const struct answer answers[] = {
        {"SELECT 1, \"sqlite_master\" FROM book WHERE 1 NOT IN (0, \"sqlite_stat1\")",
         "1|sqlite_master"},
        {"SELECT 1 FROM book GROUP BY 1, 'sqlite_master'", "1"},
        {"SELECT * FROM (VALUES(1), ('sqlite_master'))", "1;sqlite_master"},
        {"WITH sqlite_master AS (SELECT 7) SELECT * FROM sqlite_master", "7"},
        {"WITH sqlite_master(a) AS (SELECT 7) SELECT a FROM sqlite_master", "7"},
        {"SELECT sqlite_master.name FROM sqlite_schema WHERE name = 'book'", "book"},
        {"SELECT count(*) > 5 FROM v", "1"},
        {"SELECT * FROM no.sqlite_master",
         "statement 1: no such table: no.sqlite_master"},
    };
    struct fixture f;
    (void)state;
    open_full(&f);
    check(&f, answers, DBR_COUNT(answers));
    assert_string_equal(
        leading_rows(&f, "SELECT sql FROM sqlite_master WHERE name = 'v'"),
        "CREATE VIEW v AS SELECT name FROM sqlite_master");
    (void)leading_rows(&f, "DELETE FROM sqlite_stat1 WHERE sqlite_stat1.tbl = 'book'");
    (void)leading_rows(&f, "CREATE TABLE pragma_table_list AS SELECT 8");
    check(&f, &(struct answer){"SELECT * FROM pragma_table_list", "8"}, 1);
    fixture_finish(&f);
}

static void result_columns_keep_their_names(void **state)
{
#define FIRST  "EXISTS(SELECT 1 FROM sqlite_master WHERE name = 'v')"
#define SECOND "(SELECT 1 FROM main.\"sqlite_schema\" s, pragma_table_list(s.name))"
    struct fixture f;
    (void)state;
    open_full(&f);
    const struct dbr_sql_reply *reply = fixture_query(
        &f, "default", "SELECT " FIRST ", " SECOND " FROM main/**/.sqlite_master");
    assert_int_equal(reply->status, 0);
    assert_string_equal(reply->results->columns[0], FIRST);
    assert_string_equal(reply->results->columns[1], SECOND);
    fixture_finish(&f);
}

static void writes_read_the_same_lists(void **state)
{
    static const debros_statement script[] = {
        {"CREATE TABLE t AS SELECT name FROM sqlite_master WHERE name <> 't' LIMIT 1"},
        {"INSERT INTO t SELECT tbl_name FROM sqlite_master WHERE type = 'index'"},
        {"DROP VIEW v"},
        {"UPDATE t SET name = name || n FROM (SELECT count(*) AS n FROM sqlite_schema)"},
        {"SELECT name FROM t"}};
    struct fixture f;
    (void)state;
    open_full(&f);
    const struct dbr_sql_reply *reply = leading_exec_list(&f, script, DBR_COUNT(script));
    assert_int_equal(reply->status, 0);
    assert_string_equal(fixture_result_text(&f, &reply->results[4]), "book5;book5");
    fixture_finish(&f);
}

/* Other members have run such entries with an earlier program. */
static void entries_with_statements_see_all(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init_default(&f);
    const struct dbr_sql_reply *reply =
        fixture_exec(&f, "default", "SELECT name FROM sqlite_master LIMIT 1");
    assert_string_equal(fixture_result_text(&f, reply->results), "_debros_meta");
    assert_string_equal(leading_rows(&f, "SELECT name FROM sqlite_master LIMIT 1"), "");
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_list_has_our_tables),
        cmocka_unit_test(other_uses_of_the_names_stay),
        cmocka_unit_test(result_columns_keep_their_names),
        cmocka_unit_test(writes_read_the_same_lists),
        cmocka_unit_test(entries_with_statements_see_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
