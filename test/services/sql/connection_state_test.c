#include "sql/connection_state.h"

#include <stdio.h>

#include "fixture.h"

/* The number of the statement that is refused, of those between '|'; 0: none. */
static size_t refused(const char *script, int expected)
{
    char text[512];
    debros_statement statements[8];
    struct dbr_sql_transaction transaction = {.statements = statements};
    size_t statement = 0;
    int err = 0;
    (void)snprintf(text, sizeof(text), "%s", script);
    for (char *at = text; at != NULL && transaction.n_statements < 8;) {
        char *end = strchr(at, '|');
        statements[transaction.n_statements++] = (debros_statement){.sql = at};
        if (end != NULL) {
            *end++ = '\0';
        }
        at = end;
    }
    if (dbr_connection_state_refusal(&transaction, &statement, &err) == NULL) {
        return 0;
    }
    assert_int_equal(err, expected);
    return statement;
}

static void each(const char *const *scripts, size_t n, int err, size_t statement)
{
    for (size_t i = 0; i < n; i++) {
        if (refused(scripts[i], err) != statement) {
            fail_msg("%s", scripts[i]);
        }
    }
}

static void objects_in_temp_are_refused(void **state)
{
    (void)state;
    static const char *const all[] = {
        "CREATE TABLE temp.a(b)",
        "create table if not exists temp . a(b)",
        "CREATE TABLE \"temp\".a(b)",
        "CREATE TABLE [Temp].[a](b)",
        "CREATE TABLE `temp`.a(b)",
        "CREATE TABLE 'temp'.a(b)",
        "CREATE/**/TABLE--\ntemp/**/./**/a AS SELECT * FROM b",
        "CREATE TEMP TABLE a(b)",
        "CREATE TEMPORARY VIEW a AS SELECT 1",
        "CREATE TEMP TRIGGER a AFTER INSERT ON b BEGIN SELECT 1; END",
        "CREATE VIEW temp.a AS SELECT 1",
        "CREATE VIEW IF NOT EXISTS temp.a AS SELECT 1",
        "CREATE TRIGGER temp.a AFTER INSERT ON b BEGIN SELECT 1; END",
        "CREATE UNIQUE INDEX temp.i ON a(b)",
        "CREATE VIRTUAL TABLE temp.a USING fts5(b)",
        "ALTER TABLE temp.a RENAME TO c",
        "INSERT OR REPLACE INTO temp.a VALUES (1)",
        "REPLACE INTO temp.a VALUES (1)",
        "WITH x AS (SELECT 1) INSERT INTO temp.a SELECT * FROM x",
        "UPDATE OR IGNORE temp.a SET b = 1",
        "DELETE FROM temp.a",
        "PRAGMA temp.user_version = 3",
        "PRAGMA temp.'application_id'(3)",
    };
    each(all, DBR_COUNT(all), DEBROS_EACCES, 1);
    assert_int_equal(
        refused("BEGIN|CREATE TABLE a(b)|CREATE TABLE temp.a(b)|COMMIT", DEBROS_EACCES),
        3);
}

static void what_only_looks_so_is_not(void **state)
{
    (void)state;
    static const char *const all[] = {
        "DROP TABLE temp.a",
        "PRAGMA temp.table_info(a)",
        "PRAGMA temp.user_version",
        "SELECT * FROM temp.sqlite_schema",
        "CREATE TABLE temp(a)",
        "CREATE TABLE main.temp(a)",
        "CREATE TABLE temperature(a)",
        "INSERT INTO a SELECT temp.b FROM c AS temp",
        "INSERT INTO temp(a) VALUES ('temp.b')",
        "UPDATE a SET b = temp.c FROM d AS temp",
        "CREATE INDEX i ON temp(a)",
        "DELETE FROM temp WHERE temp.a = 1",
        DBR_COMMAND(DBR_CMD_KV_PUT),
        "",
    };
    each(all, DBR_COUNT(all), 0, 0);
}

static void who_asks_before_any_write_is_told(void **state)
{
    (void)state;
    static const char *const all[] = {
        "INSERT INTO bill VALUES (last_insert_rowid(), 120)",
        "INSERT INTO bill(a) SELECT Last_Insert_Rowid ( )",
        "UPDATE a SET b = /* of it */ last_insert_rowid() WHERE c = 1",
        "WITH x AS (SELECT last_insert_rowid()) INSERT INTO a SELECT * FROM x",
        "SELECT changes()",
        "INSERT INTO a(b, c) VALUES(?, changes(/* none */))",
        "INSERT INTO log VALUES (total_changes())",
    };
    each(all, DBR_COUNT(all), DEBROS_ESQL, 1);
    assert_int_equal(
        refused("UPDATE a SET b = 1|INSERT INTO c VALUES (last_insert_rowid())",
                DEBROS_ESQL),
        2);
}

static void who_asks_for_what_is_there_is_not(void **state)
{
    (void)state;
    static const char *const all[] = {
        "INSERT INTO a VALUES (1)|INSERT INTO b VALUES (last_insert_rowid())",
        "REPLACE INTO a VALUES (1)|SELECT last_insert_rowid(), changes()",
        "DELETE FROM a|SELECT changes(), total_changes()",
        "INSERT INTO a(b) VALUES (1) RETURNING last_insert_rowid()",
        "INSERT INTO tree(above) VALUES (NULL), (last_insert_rowid())",
        "CREATE TRIGGER t AFTER INSERT ON a BEGIN INSERT INTO b VALUES "
        "(last_insert_rowid()); END",
        "INSERT INTO changes(a) VALUES (1)",
        "INSERT INTO a(changes, last_insert_rowid) VALUES (1, 'changes()')",
        "SELECT \"changes\" (1) /* changes() */",
    };
    each(all, DBR_COUNT(all), 0, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(objects_in_temp_are_refused),
        cmocka_unit_test(what_only_looks_so_is_not),
        cmocka_unit_test(who_asks_before_any_write_is_told),
        cmocka_unit_test(who_asks_for_what_is_there_is_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
