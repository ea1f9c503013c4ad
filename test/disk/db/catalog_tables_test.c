#include "db/rewrite/catalog_tables.h"

#include "db_fixture.h"

static void they_have_the_columns_and_rowids_of_their_sources(void **state)
{
    sqlite3 *sql = NULL;
    sqlite3_stmt *stmts[2];
    static const char *const texts[] = {
        "SELECT rowid, * FROM " DBR_CATALOG_SCHEMA,
        "SELECT rowid, * FROM sqlite_schema WHERE tbl_name = 't'"};
    (void)state;
    assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
    assert_int_equal(dbr_catalog_tables_add(sql), SQLITE_OK);
    assert_int_equal(sqlite3_exec(sql,
                                  "CREATE TABLE _debros_x(a UNIQUE); CREATE TABLE t(a)",
                                  NULL, NULL, NULL),
                     SQLITE_OK);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(sqlite3_prepare_v2(sql, texts[i], -1, &stmts[i], NULL),
                         SQLITE_OK);
        assert_int_equal(sqlite3_step(stmts[i]), SQLITE_ROW);
        assert_int_equal(sqlite3_column_count(stmts[i]), 6);
    }
    for (int c = 0; c < 6; c++) {
        assert_string_equal(sqlite3_column_name(stmts[0], c),
                            sqlite3_column_name(stmts[1], c));
        assert_string_equal(sqlite3_column_decltype(stmts[0], c),
                            sqlite3_column_decltype(stmts[1], c));
        assert_int_equal(sqlite3_column_type(stmts[0], c),
                         sqlite3_column_type(stmts[1], c));
        assert_string_equal((const char *)sqlite3_column_text(stmts[0], c),
                            (const char *)sqlite3_column_text(stmts[1], c));
    }
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(sqlite3_step(stmts[i]), SQLITE_DONE);
        assert_int_equal(sqlite3_finalize(stmts[i]), SQLITE_OK);
    }
    assert_int_equal(sqlite3_close(sql), SQLITE_OK);
}

static void an_error_of_the_source_is_theirs(void **state)
{
    struct db_fixture f;
    struct dbr_run run;
    (void)state;
    db_open(&f);
    db_open_reader(&f);
    const debros_statement statement = {.sql = "SELECT * FROM sqlite_stat1"};
    assert_int_equal(dbr_run(&run, f.reader, f.vfs, &statement, NULL), DEBROS_ESQL);
    assert_string_equal(run.detail, "no such table: sqlite_stat1");
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(they_have_the_columns_and_rowids_of_their_sources),
        cmocka_unit_test(an_error_of_the_source_is_theirs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
