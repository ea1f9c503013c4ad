/* What test/sessions/capture.py cannot reach: exact texts, sizes, refusals, and the
 * sanitizers. */
#include "db/capture/capture.h"

#include <sqlite3.h>
#include <stdio.h>

#include "store/leading.h"

#define ROWS                                                                             \
    "format('%s>%s', json_extract(payload, '$.before'), json_extract(payload, "          \
    "'$.after'))"
#define KEEPS "/*counters 0 0 0 1*/" /* a session in autocommit mode */

static struct fixture f;
static char seen[24];

static const struct dbr_sql_reply *capture(const char *stream, const char *table,
                                           bool is_on)
{
    const debros_value create[] = {
        dbr_sql_text(stream), {.type = DEBROS_NULL}, {.type = DEBROS_NULL}};
    const debros_value params[] = {dbr_sql_text(stream),
                                   dbr_sql_text(table),
                                   {.type = DEBROS_INTEGER, .as.integer = is_on}};
    const debros_statement both[] = {{DBR_COMMAND(DBR_CMD_STREAM_CREATE), create, 3},
                                     {DBR_COMMAND(DBR_CMD_STREAM_CAPTURE), params, 3}};
    return leading_exec_list(&f, both, 2);
}

static void begin_with(const char *create)
{
    leading_rows(&f, create);
    assert_int_equal(capture("s", "T", true)->status, 0);
}

static void write_large(const char *sql)
{
    const debros_statement statement = {.sql = sql};
    struct dbr_sql_transaction t = fixture_transaction(&f, "default", &statement, 1);
    struct dbr_apply_entry *entry = fixture_entry_by(f.feature_level, f.index + 1, &t, 1);
    for (bool has_more = true; has_more; entry = NULL) {
        struct dbr_apply_job *job = leading_run_entry(&f, entry);
        has_more = job->write.has_more;
        assert_int_equal(leading_commit(&f, job), 0);
        dbr_apply_job_destroy(job);
    }
    assert_string_equal(f.job->outcomes->reply->detail, "");
}

/* `what` of each message since the last call, with ' for ". */
static void expect(const char *what, const char *expected)
{
    char sql[400];
    (void)snprintf(sql, sizeof(sql),
                   "SELECT replace(ifnull(group_concat(%s, ' '), ''), '\"', '''') FROM "
                   "debros_stream_s WHERE seq > 0%s",
                   what, seen);
    assert_string_equal(leading_rows(&f, sql), expected);
    (void)snprintf(seen, sizeof(seen), "%s",
                   leading_rows(&f, "SELECT count(*) FROM debros_stream_s"));
}

static int setup(void **state)
{
    (void)state;
    seen[0] = '\0';
    leading_open_newest(&f);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

static void each_value_keeps_its_type(void **state)
{
    (void)state;
    begin_with("CREATE TABLE t(i, r REAL, e, s, b, bad, rowid, v AS (1))");
    leading_rows(&f,
                 "INSERT INTO t VALUES (9007199254740993, 2, -1e999, char(0, 10, 233), "
                 "x'fbff', CAST(x'ff' AS TEXT), 0.1 + 0.2)");
    expect("topic || payload",
           "t{'op':'insert','table':'t','after':{'i':9007199254740993,'r':2.0,'e':-9e999,"
           "'s':'\\u0000\\n\xc3\xa9','b_base64':'+/8=','bad_base64':'/w==',"
           "'rowid':0.30000000000000004,'_rowid_':1}}");
}

static void an_old_row_has_the_default_of_a_new_column(void **state)
{
    (void)state;
    static const char *const tables[] = {
        "CREATE TABLE t(k INTEGER PRIMARY KEY)",
        "CREATE TABLE t(k INTEGER PRIMARY KEY) WITHOUT ROWID"};
    for (size_t i = 0; i < DBR_COUNT(tables); i++) {
        begin_with(tables[i]);
        leading_rows(&f, "INSERT INTO t VALUES (1), (2)");
        leading_rows(&f, "ALTER TABLE t ADD w REAL DEFAULT 7");
        expect("NULL", "");
        leading_rows(&f, "UPDATE t SET w = NULL WHERE k = 1");
        leading_rows(&f, "DELETE FROM t");
        expect(ROWS,
               "{'k':1,'w':7.0}>{'k':1,'w':null} {'k':1,'w':null}> {'k':2,'w':7.0}>");
        leading_rows(&f, "DROP TABLE t");
        expect("payload", "{'op':'schema','table':'t'}");
    }
}

static void the_largest_values_are_omitted(void **state)
{
    (void)state;
    static const char sizes[] =
        "format('%s%d', json_extract(payload, '$.omitted'), length(payload) / 100000)";
    begin_with("CREATE TABLE t(k PRIMARY KEY, a, b)");
    write_large("INSERT INTO t VALUES (1, zeroblob(780000), 1)");
    write_large("UPDATE t SET a = zeroblob(300000), b = zeroblob(1100000)");
    write_large("INSERT INTO t VALUES (2, CAST(zeroblob(180000) AS TEXT), 1)");
    write_large("INSERT INTO t VALUES (zeroblob(600000), zeroblob(300000), 1)");
    expect(sizes, "10 ['a','b']4 ['a']0 ['a']8");
}

static void a_failed_statement_tells_what_stays(void **state)
{
    (void)state;
    begin_with("CREATE TABLE t(k INTEGER PRIMARY KEY, n INT) STRICT");
    static const char *const all[] = {
        KEEPS "INSERT INTO t VALUES (1, 0), (1, 0)",
        KEEPS "INSERT OR FAIL INTO t VALUES (2, 0), (2, 0)",
        "INSERT OR FAIL INTO t VALUES (3, 0), (3, 0)",
        "INSERT OR ROLLBACK INTO t VALUES (4, 0), (4, 0)",
        "REPLACE INTO t VALUES (2, 'text')",
        "REPLACE INTO t VALUES (5, 0), (6, 'text')",
    };
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        assert_int_equal(leading_exec(&f, all[i])->status, DEBROS_ESQL);
    }
    assert_string_equal(leading_rows(&f, "SELECT group_concat(k) FROM t"), "2");
    expect(ROWS, ">{'k':2,'n':0}");
}

static void the_counters_do_not_show_the_messages(void **state)
{
    (void)state;
    const debros_statement both[] = {{.sql = "INSERT INTO t VALUES (7), (8), (9)"},
                                     {.sql = "SELECT format('%d %d %d', changes(), "
                                             "total_changes(), last_insert_rowid())"}};
    begin_with("CREATE TABLE t(k INTEGER PRIMARY KEY)");
    const struct dbr_sql_reply *reply = leading_exec_list(&f, both, 2);
    assert_string_equal(fixture_result_text(&f, &reply->results[1]), "3 3 9");
}

static void each_stream_has_its_own_switch(void **state)
{
    (void)state;
    leading_rows(&f, "CREATE TABLE t(k INTEGER PRIMARY KEY)");
    leading_rows(&f, "DELETE FROM t"); /* as it is prepared now, it would visit no row */
    begin_with("INSERT INTO t VALUES (1)");
    assert_int_equal(capture("other", "t", true)->status, 0);
    leading_rows(&f, "DELETE FROM t");
    assert_int_equal(capture("s", "t", false)->status, 0);
    leading_rows(&f, "INSERT INTO t VALUES (2)");
    expect(ROWS, "{'k':1}>");
    assert_string_equal(leading_rows(&f, "SELECT count(*) FROM debros_stream_other"),
                        "2");
}

static void vacuum_can_change_rowids(void **state)
{
    (void)state;
    begin_with("CREATE TABLE t(a)");
    leading_rows(&f, "CREATE INDEX by_a ON t(a)");
    expect("payload", "");
    write_large("VACUUM");
    expect("payload", "{'op':'schema','table':'t'}");
}

static void a_trigger_of_a_search_index_counts(void **state)
{
    (void)state;
    begin_with("CREATE TABLE t(k INTEGER PRIMARY KEY)");
    leading_rows(&f, "CREATE VIRTUAL TABLE words USING fts5(a)");
    leading_rows(&f, "CREATE TRIGGER g AFTER INSERT ON words_data BEGIN "
                     "INSERT INTO t VALUES (NULL); END");
    leading_rows(&f, "INSERT INTO words VALUES ('one')");
    expect(ROWS, ">{'k':1} >{'k':2} >{'k':3}");
    assert_string_equal(leading_rows(&f, "SELECT count(*) FROM t"), "3");
}

/* For the call of a function, plain SQLite gives each statement of FTS5 a savepoint. */
static void a_search_index_can_have_any_triggers(void **state)
{
    (void)state;
    static const char *const events[] = {"INSERT ON w_idx",     "DELETE ON w_idx",
                                         "INSERT ON w_data",    "DELETE ON w_data",
                                         "INSERT ON w_content", "INSERT ON w_docsize"};
    static const char fails[] =
        KEEPS "INSERT INTO w(rowid, a) VALUES (99, 'one'), (98, 'one'), (1, '')";
    if (sqlite3_libversion_number() < 3053000) {
        return; /* that of the system */
    }
    begin_with("CREATE TABLE t(a)");
    leading_rows(&f, "CREATE VIRTUAL TABLE w USING fts5(a)");
    leading_rows(&f, "INSERT INTO w(w, rank) VALUES ('crisismerge', 2)");
    for (size_t i = 0; i < DBR_COUNT(events); i++) {
        char sql[128];
        (void)snprintf(
            sql, sizeof(sql),
            "CREATE TRIGGER g%zu AFTER %s BEGIN INSERT INTO t SELECT abs(%zu); END", i,
            events[i], i);
        leading_rows(&f, sql);
        leading_rows(&f, "INSERT INTO w VALUES ('one')");
        leading_rows(&f, "INSERT INTO w VALUES ('two'), ('three')");
        assert_int_equal(leading_exec(&f, fails)->status, DEBROS_ESQL);
    }
    leading_rows(&f, "INSERT INTO w(w) VALUES ('integrity-check')");
    assert_string_equal(leading_rows(&f, "SELECT count(*) FROM w('one')"), "6");
    assert_string_equal(leading_rows(&f, "SELECT count(DISTINCT a), count(*) - (SELECT "
                                         "count(*) FROM debros_stream_s) FROM t"),
                        "6|0");
}

static void triggers_damage_no_search_index(void **state)
{
    (void)state;
    static const char *const creates[] = {"CREATE VIRTUAL TABLE w USING fts5(a)",
                                          "CREATE VIRTUAL TABLE w USING fts4(a)"};
    static const char check[] = "INSERT INTO w(w) VALUES ('integrity-check')";
    if (sqlite3_libversion_number() < 3053000) {
        return; /* that of the system */
    }
    for (size_t i = 0; i < DBR_COUNT(creates); i++) {
        leading_rows(&f, "DROP TABLE IF EXISTS w");
        leading_rows(&f, creates[i]);
        leading_rows(&f, "CREATE TRIGGER g AFTER INSERT ON w_content BEGIN SELECT "
                         "RAISE(ABORT, 'no'); END");
        assert_int_not_equal(leading_exec(&f, "INSERT INTO w VALUES ('x')")->status, 0);
        assert_string_equal(leading_rows(&f, "SELECT count(*) FROM w"), "0");
        leading_rows(&f, check);
    }
    leading_rows(&f, "DROP TRIGGER g");
    leading_rows(&f,
                 "CREATE TRIGGER g AFTER INSERT ON w_segdir BEGIN SELECT abs(1); END");
    leading_rows(&f, "INSERT INTO w(docid, a) VALUES (2, 'x'), (1, 'y')");
    leading_rows(&f, check);
    assert_string_equal(leading_rows(&f, "SELECT count(*) FROM w_segdir"), "2");
}

static void a_copied_old_row_has_the_default_too(void **state)
{
    (void)state;
    leading_rows(&f, "CREATE TABLE old(k INTEGER PRIMARY KEY)");
    leading_rows(&f, "INSERT INTO old VALUES (1)");
    leading_rows(&f, "ALTER TABLE old ADD w TEXT DEFAULT 7");
    leading_rows(&f, "INSERT INTO old VALUES (2, NULL)");
    begin_with("CREATE TABLE t(k INTEGER PRIMARY KEY, w TEXT DEFAULT 7)");
    const struct dbr_sql_reply *reply =
        leading_exec(&f, "INSERT INTO t SELECT * FROM old");
    if (sqlite3_libversion_number() < 3053000) { /* that of the system */
        assert_int_equal(reply->reason, DEBROS_REASON_CANNOT_CAPTURE);
        leading_rows(&f, "INSERT INTO t SELECT * FROM old WHERE 1");
    }
    expect(ROWS, ">{'k':1,'w':'7'} >{'k':2,'w':null}");
}

static void a_view_from_an_earlier_version_hinders_no_other_table(void **state)
{
    (void)state;
    begin_with("CREATE TABLE t(a)");
    leading_rows(&f, "CREATE TABLE other(a)");
    leading_rows(&f, "CREATE VIEW v AS SELECT a FROM other");
    leading_rows(&f, "INSERT INTO debros_captures(stream, name) VALUES ('s', 'v')");
    fixture_reopen(&f);
    leading_rows(&f, "ALTER TABLE other RENAME a TO b");
    assert_int_equal(capture("s", "v", false)->status, 0);
}

static void some_tables_are_refused(void **state)
{
    (void)state;
    static const char *const names[] = {"missing", "debros_stream_s", "debros_pending",
                                        "_debros_meta", "sqlite_schema"};
    static const char *const tables[] = {
        "CREATE TABLE t(a, v AS (a), b)",
        "CREATE VIRTUAL TABLE t USING fts5(a)",
        "CREATE TABLE t(r REAL, k PRIMARY KEY) WITHOUT ROWID",
        "CREATE TABLE t(a, a_base64)",
        "CREATE TABLE t(rowid, _rowid_, oid)",
        "CREATE VIEW t AS SELECT 1"};
    for (size_t i = 0; i < DBR_COUNT(tables); i++) {
        leading_rows(&f, tables[i]);
        assert_int_equal(capture("s", "t", true)->reason, DEBROS_REASON_CANNOT_CAPTURE);
        leading_rows(&f, strstr(tables[i], "VIEW") ? "DROP VIEW t" : "DROP TABLE t");
    }
    begin_with("CREATE TABLE t(a, v AS (a))");
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        assert_int_not_equal(capture("s", names[i], true)->status, 0);
    }
    assert_int_equal(leading_exec(&f, "ALTER TABLE t ADD b")->reason,
                     DEBROS_REASON_CANNOT_CAPTURE);
    leading_rows(&f, "INSERT INTO t VALUES (5)");
    leading_rows(&f, "DROP TABLE t");
    for (size_t i = 0; i < DBR_COUNT(tables); i++) {
        assert_int_equal(leading_exec(&f, tables[i])->reason,
                         DEBROS_REASON_CANNOT_CAPTURE);
    }
    expect(ROWS, ">{'a':5,'rowid':1} >");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_value_keeps_its_type),
        TEST(an_old_row_has_the_default_of_a_new_column),
        TEST(a_copied_old_row_has_the_default_too),
        TEST(a_view_from_an_earlier_version_hinders_no_other_table),
        TEST(the_largest_values_are_omitted),
        TEST(a_failed_statement_tells_what_stays),
        TEST(the_counters_do_not_show_the_messages),
        TEST(each_stream_has_its_own_switch),
        TEST(vacuum_can_change_rowids),
        TEST(a_trigger_of_a_search_index_counts),
        TEST(a_search_index_can_have_any_triggers),
        TEST(triggers_damage_no_search_index),
        TEST(some_tables_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
