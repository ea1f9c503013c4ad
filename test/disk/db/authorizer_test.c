#include "store/leading.h"

#include <sqlite3.h>
#include <stdlib.h>

struct refusal {
    const char *sql;
    const char *words;
};

static const struct refusal refusals[] = {
    {"ATTACH 'x.db' AS x", "statement 1: ATTACH is not allowed: use a namespace"},
    {"DETACH main", "statement 1: DETACH is not allowed: use a namespace"},
    {"BEGIN",
     "statement 1: BEGIN is not allowed: send the statements as one transaction"},
    {"COMMIT",
     "statement 1: COMMIT is not allowed: send the statements as one transaction"},
    {"END", "statement 1: COMMIT is not allowed: send the statements as one transaction"},
    {"ROLLBACK",
     "statement 1: ROLLBACK is not allowed: send the statements as one transaction"},
    {"SAVEPOINT a",
     "statement 1: SAVEPOINT is not allowed: send the statements as one transaction"},
    {"RELEASE debros",
     "statement 1: RELEASE is not allowed: send the statements as one transaction"},
    {"ROLLBACK TO debros",
     "statement 1: ROLLBACK is not allowed: send the statements as one transaction"},
    {"PRAGMA recursive_triggers = ON", "statement 1: PRAGMA recursive_triggers is not "
                                       "allowed: the store decides its settings"},
    {"PRAGMA writable_schema = 1", "statement 1: PRAGMA writable_schema is not allowed: "
                                   "the store decides its settings"},
    {"PRAGMA encoding = 'UTF-16'",
     "statement 1: PRAGMA encoding is not allowed: the store decides its settings"},
    {"PRAGMA data_version",
     "statement 1: PRAGMA data_version is not allowed: the store decides its settings"},
    {"; pragma main . /* */ 'data_version'",
     "statement 1: PRAGMA data_version is not allowed: the store decides its settings"},
    {"EXPLAIN QUERY PLAN PRAGMA [main].`data_version`",
     "statement 1: PRAGMA data_version is not allowed: the store decides its settings"},
    {"EXPLAIN PRAGMA data_version",
     "statement 1: PRAGMA data_version is not allowed: the store decides its settings"},
    {"SELECT count(*) FROM pragma_data_version",
     "statement 1: pragma_data_version is not allowed: it tells about this replica only"},
    {"SELECT load_extension('x')",
     "statement 1: load_extension is not allowed: it reaches outside the database"},
    {"CREATE TEMP TABLE x(a)",
     "statement 1: TEMP is not allowed: it would live on one replica only"},
    {"CREATE TEMP VIEW x AS SELECT 1",
     "statement 1: TEMP is not allowed: it would live on one replica only"},
    {"SELECT * FROM _debros_meta", "statement 1: _debros_meta is not allowed: names that "
                                   "begin with _debros_ are the store's"},
    {"UPDATE _DEBROS_META SET applied = 1",
     "statement 1: _debros_meta is not allowed: names that begin with _debros_ are the "
     "store's"},
    {"DELETE FROM _debros_requests", "statement 1: _debros_requests is not allowed: "
                                     "names that begin with _debros_ are the "
                                     "store's"},
    {"CREATE TABLE _debros_mine(a)", "statement 1: _debros_mine is not allowed: names "
                                     "that begin with _debros_ are the store's"},
    {"CREATE TRIGGER g AFTER INSERT ON _debros_requests BEGIN SELECT 1; END",
     "statement 1: _debros_requests is not allowed: names that begin with _debros_ are "
     "the "
     "store's"},
    {"CREATE INDEX i ON _debros_requests(idx)",
     "statement 1: _debros_requests is not allowed: names that begin with _debros_ are "
     "the "
     "store's"},
    {" /* x */ vacuum into 'copy'", "statement 1: VACUUM is not allowed here: send it "
                                    "alone, as a transaction of its own, "
                                    "without INTO"},
    {"CREATE VIRTUAL TABLE v USING dbstat",
     "statement 1: the module dbstat is not allowed: only fts3, fts4, fts5, rtree and "
     "geopoly "
     "are"},
};

static void refusals_are_in_words_for_writes_and_reads(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    for (size_t i = 0; i < DBR_COUNT(refusals); i++) {
        assert_reply(fixture_exec(&f, "default", refusals[i].sql), DEBROS_EACCES,
                     refusals[i].words);
        assert_int_equal(f.job->outcomes->reply->failed, 1);
        assert_reply(fixture_query(&f, "default", refusals[i].sql), DEBROS_EACCES,
                     refusals[i].words);
    }
    fixture_finish(&f);
}

/* FTS5 asks for data_version when a connection uses its table for the first time. */
static void a_pragma_may_open_a_search_index(void **state)
{
    (void)state;
    static const char *const first[] = {
        "PRAGMA table_info(s)", "PRAGMA table_info(data_version)",
        "PRAGMA integrity_check", "EXPLAIN QUERY PLAN SELECT * FROM s('x')"};
    for (size_t i = 0; i < DBR_COUNT(first); i++) {
        struct fixture f;
        fixture_init_default(&f);
        fixture_must(&f, "default", "CREATE VIRTUAL TABLE s USING fts5(a)");
        fixture_must(&f, "default", "CREATE VIRTUAL TABLE data_version USING fts5(a)");
        assert_reply(fixture_query(&f, "default", first[i]), 0, "");
        fixture_finish(&f);
    }
}

static void triggers_and_views_reach_no_further(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    fixture_must(&f, "default", "CREATE TABLE t(a)");
    fixture_must(
        &f, "default",
        "CREATE TRIGGER g AFTER INSERT ON t BEGIN UPDATE _debros_meta SET applied = 0;"
        " END");
    assert_reply(
        fixture_exec(&f, "default", "INSERT INTO t VALUES(1)"), DEBROS_EACCES,
        "statement 1: _debros_meta is not allowed: names that begin with _debros_ are "
        "the store's");
    fixture_must(&f, "default", "CREATE VIEW v AS SELECT * FROM _debros_requests");
    assert_int_equal(fixture_query(&f, "default", "SELECT * FROM v")->status,
                     DEBROS_EACCES);
    fixture_finish(&f);
}

/* SQLite does not show this constraint to the authorizer. */
static void an_added_constraint_reaches_no_further(void **state)
{
    static const char *const added[] = {
        "ALTER TABLE t ADD b CHECK (length(fts3_tokenizer('simple')) > 0)",
        "ALTER TABLE t ADD b CHECK (length(fts3_tokenizer('x', zeroblob(8))) > 0)"};
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    for (size_t i = 0; i < DBR_COUNT(added); i++) {
        fixture_must(&f, "default", "CREATE TABLE t(a)");
        (void)fixture_exec(&f, "default", added[i]); /* a newer SQLite can refuse it */
        assert_int_equal(
            fixture_exec(&f, "default", "INSERT INTO t VALUES(1, 2)")->status,
            DEBROS_ESQL);
        fixture_must(&f, "default", "DROP TABLE t");
    }
    fixture_finish(&f);
}

static void looking_at_the_schema_is_allowed(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    fixture_must(&f, "default",
                 "CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT REFERENCES t)");
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA table_info(t)"),
                        "0|a|INTEGER|0|NULL|1;1|b|TEXT|0|NULL|0");
    assert_string_equal(
        fixture_rows(&f, "default", "SELECT name FROM pragma_table_info('t')"), "a;b");
    assert_int_equal(fixture_query(&f, "default", "PRAGMA foreign_key_list(t)")->status,
                     0);
    assert_int_equal(fixture_query(&f, "default", "PRAGMA index_list(t)")->status, 0);
    assert_string_equal(fixture_rows(&f, "default",
                                     "SELECT name FROM sqlite_schema"
                                     " WHERE name NOT LIKE '%debros%'"),
                        "t");
    fixture_finish(&f);
}

static void full_text_search_works(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    fixture_must(&f, "default", "CREATE VIRTUAL TABLE d USING fts5(body)");
    fixture_must(&f, "default", "INSERT INTO d VALUES('one two'), ('two three')");
    assert_string_equal(
        fixture_rows(&f, "default", "SELECT rowid FROM d WHERE d MATCH 'three'"), "2");
    fixture_must(&f, "default", "INSERT INTO d(d) VALUES('optimize')");
    fixture_must(&f, "default", "DELETE FROM d WHERE d MATCH 'one'");
    assert_string_equal(fixture_rows(&f, "default", "SELECT body FROM d"), "two three");
    fixture_finish(&f);
}

static void altering_and_indexing_work(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    fixture_must(&f, "default", "CREATE TABLE t(a, b)");
    fixture_must(&f, "default", "CREATE INDEX i ON t(b)");
    fixture_must(&f, "default", "INSERT INTO t VALUES(1, 2)");
    fixture_must(&f, "default", "ALTER TABLE t RENAME COLUMN b TO c");
    fixture_must(&f, "default", "ALTER TABLE t ADD COLUMN d DEFAULT 7");
    fixture_must(&f, "default", "ALTER TABLE t DROP COLUMN a");
    fixture_must(&f, "default", "ALTER TABLE t RENAME TO u");
    fixture_must(&f, "default", "REINDEX");
    fixture_must(&f, "default", "ANALYZE");
    assert_string_equal(fixture_rows(&f, "default", "SELECT * FROM u"), "2|7");
    fixture_must(&f, "default", "DROP TABLE u");
    fixture_finish(&f);
}

/* A restore creates each table under its last name. */
static void a_rename_takes_the_names_that_create_takes(void **state)
{
    (void)state;
    static const char *const kinds[] = {
        "CREATE TABLE %s(a, b AS (a), \"c'd\")",
        "CREATE VIRTUAL TABLE %s USING fts5(a, b, \"c'd\")",
        "CREATE VIRTUAL TABLE %s USING fts4(a, b, \"c'd\")",
        "CREATE VIRTUAL TABLE %s USING rtree(a, b, \"c'd\")"};
    static const char *const names[] = {
        "u",        "[B]",    "'c''d'",   "rank",     "docid",     "_debros",
        "bytecode", "DbStat", "pragma_x", "`pragma`", "_debros_x", "'dbstat''s'"};
    struct fixture f;
    char sql[128];
    char drop[64];
    leading_open_newest(&f);
    for (size_t i = 0; i < DBR_COUNT(kinds) * DBR_COUNT(names); i++) {
        const char *kind = kinds[i / DBR_COUNT(names)];
        const char *name = names[i % DBR_COUNT(names)];
        sqlite3_snprintf(sizeof(drop), drop, "DROP TABLE %s", name);
        sqlite3_snprintf(sizeof(sql), sql, kind, name);
        bool is_valid = leading_exec(&f, sql)->status == 0;
        if (is_valid) {
            (void)leading_rows(&f, drop);
        }
        (void)leading_rows(&f, sqlite3_snprintf(sizeof(sql), sql, kind, "[t's]"));
        sqlite3_snprintf(sizeof(sql), sql,
                         "\ufeffALTER TABLE main.'T''s' RENAME/**/TO %s;", name);
        if ((leading_exec(&f, sql)->status == 0) != is_valid) {
            fail_msg("%s; %s", kind, sql);
        }
        (void)leading_rows(&f, is_valid ? drop : "DROP TABLE [t's]");
    }
    (void)leading_rows(&f, "CREATE TABLE t(a, rename)");
    (void)leading_rows(&f, "ALTER TABLE t RENAME COLUMN rename TO bytecode");
    assert_int_equal(
        leading_exec(&f, "ALTER TABLE t ADD g AS (sqlite_log(1, a))")->status,
        DEBROS_EACCES);
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refusals_are_in_words_for_writes_and_reads),
        cmocka_unit_test(a_pragma_may_open_a_search_index),
        cmocka_unit_test(triggers_and_views_reach_no_further),
        cmocka_unit_test(an_added_constraint_reaches_no_further),
        cmocka_unit_test(looking_at_the_schema_is_allowed),
        cmocka_unit_test(full_text_search_works),
        cmocka_unit_test(altering_and_indexing_work),
        cmocka_unit_test(a_rename_takes_the_names_that_create_takes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
