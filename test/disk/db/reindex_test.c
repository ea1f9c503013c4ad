/* The machine that led before counted otherwise: a function of the test changes. */
#include "db/reindex/reindex.h"

#include "db/build.h"
#include "dedup_fixture.h"

struct reindex_fixture {
    struct db_fixture f;
    int times; /* what the function gives: times * a + added */
    int added;
    int calls;
};

static void shift(sqlite3_context *context, int n, sqlite3_value **values)
{
    struct reindex_fixture *r = sqlite3_user_data(context);
    (void)n;
    r->calls++;
    sqlite3_result_int(context, r->times * sqlite3_value_int(values[0]) + r->added);
}

static void must(struct reindex_fixture *r, const char *text)
{
    r->f.db->units_left = 1000;
    assert_int_equal(dbr_builtin_exec(r->f.db, text), SQLITE_OK);
}

/* The database is paged, and another machine has filled its indexes. */
static void begin(struct reindex_fixture *r, const char *schema)
{
    bool changed = false;
    *r = (struct reindex_fixture){.times = 1};
    dedup_begin(&r->f);
    assert_int_equal(
        sqlite3_create_function_v2(r->f.db->sql, "shift", 1,
                                   SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS,
                                   r, shift, NULL, NULL, NULL),
        SQLITE_OK);
    must(r, schema);
    must(r, "INSERT INTO t(a) VALUES(1), (2), (3), (4)");
    must(r, "BEGIN");
    assert_int_equal(dbr_dedup_set_paged(r->f.db, true, &changed), SQLITE_OK);
    assert_true(changed);
    assert_int_equal(dbr_dedup_set_filled_by(r->f.db, 1), SQLITE_OK);
    must(r, "COMMIT");
}

static void reindex(struct reindex_fixture *r)
{
    r->calls = 0;
    must(r, "BEGIN");
    assert_int_equal(dbr_reindex(r->f.db), SQLITE_OK);
    must(r, "COMMIT");
}

static bool is_due(struct reindex_fixture *r)
{
    bool out = false;
    assert_int_equal(dbr_reindex_is_due(&out, r->f.db), SQLITE_OK);
    return out;
}

static void check(struct reindex_fixture *r, const char *sql, const char *expected)
{
    char text[64];
    assert_string_equal(db_ask(r->f.db, sql, text), expected);
}

static void an_index_on_an_expression_is_made_anew(void **state)
{
    (void)state;
    static const char found[] =
        "SELECT count(*) FROM t INDEXED BY \"i\"\"1\" WHERE shift(a) = 104";
    struct reindex_fixture r;
    bool is_same = false;
    begin(&r, "CREATE TABLE t(a, b); CREATE INDEX \"i\"\"1\" ON t(shift(a));"
              "CREATE INDEX plain ON t(a)");
    r.added = 100;
    check(&r, found, "0");
    assert_true(is_due(&r));
    reindex(&r);
    assert_false(is_due(&r));
    check(&r, found, "1");
    check(&r, "PRAGMA integrity_check", "ok");
    /* The file says who did it. So it is done once. */
    dedup_restart(&r.f);
    assert_int_equal(
        dbr_dedup_is_filled_by(r.f.db, dbr_db_build_number(r.f.vfs), &is_same),
        SQLITE_OK);
    assert_true(is_same);
    reindex(&r);
    assert_int_equal(r.calls, 0);
    db_close(&r.f);
}

static void so_are_partial_ones_and_generated_columns(void **state)
{
    (void)state;
    struct reindex_fixture r;
    begin(&r, "CREATE TABLE t(a, b AS (shift(a))); CREATE INDEX g ON t(b);"
              "CREATE INDEX p ON t(a) WHERE shift(a) > 100");
    r.added = 100;
    check(&r, "SELECT count(*) FROM t INDEXED BY g WHERE b = 104", "0");
    check(&r, "SELECT count(*) FROM t INDEXED BY p WHERE shift(a) > 100", "0");
    reindex(&r);
    check(&r, "SELECT count(*) FROM t INDEXED BY g WHERE b = 104", "1");
    check(&r, "SELECT count(*) FROM t INDEXED BY p WHERE shift(a) > 100", "4");
    check(&r, "PRAGMA integrity_check", "ok");
    db_close(&r.f);
}

/* All rows have the same value now. */
static void a_unique_index_that_cannot_be_made_stays(void **state)
{
    (void)state;
    struct reindex_fixture r;
    begin(&r, "CREATE TABLE t(a, b); CREATE UNIQUE INDEX i ON t(shift(a));"
              "CREATE INDEX j ON t(shift(a) + 1)");
    r.times = 0;
    r.added = 100;
    reindex(&r);
    check(&r, "SELECT count(*) FROM t INDEXED BY j WHERE shift(a) + 1 = 101", "4");
    r.times = 1;
    r.added = 0;
    must(&r, "REINDEX j");
    check(&r, "PRAGMA integrity_check", "ok");
    db_close(&r.f);
}

static int count_lookups(struct dbr_db *reader)
{
    sqlite3_stmt *meta = NULL;
    uint64_t index = 0;
    assert_int_equal(dbr_dedup_applied(reader, &meta, &index), SQLITE_OK);
    assert_int_equal(dbr_stale_load(reader), SQLITE_OK);
    (void)sqlite3_reset(meta);
    return sqlite3_stmt_status(reader->internal[DBR_BUILTIN_INDEX_MARKS],
                               SQLITE_STMTSTATUS_RUN, 1);
}

static void a_reader_looks_at_the_marks_only_after_a_commit(void **state)
{
    (void)state;
    struct reindex_fixture r;
    begin(&r, "CREATE TABLE t(a); CREATE INDEX i ON t(abs(a))");
    db_open_reader(&r.f);
    assert_int_equal(count_lookups(r.f.reader), 1);
    assert_int_equal(count_lookups(r.f.reader), 0);
    assert_true(dbr_stale_has_any(r.f.reader));
    reindex(&r);
    assert_int_equal(count_lookups(r.f.reader), 1);
    assert_false(dbr_stale_has_any(r.f.reader));
    db_close(&r.f);
}

static void plain_indexes_need_nothing(void **state)
{
    (void)state;
    struct reindex_fixture r;
    begin(&r, "CREATE TABLE t(a); CREATE INDEX plain ON t(a)");
    assert_false(is_due(&r));
    db_close(&r.f);
}

/* A full-text index has the texts of numbers. */
static void the_text_of_a_real_is_the_same_in_each_sqlite(void **state)
{
    (void)state;
    static const char sql[] = "SELECT (0.1 + 0.2) || ' ' || CAST(1 / 3.0 AS TEXT)";
    static const char search[] =
        "CREATE VIRTUAL TABLE s USING fts5(a); INSERT INTO s VALUES(1 / 7.0), (2);"
        "DELETE FROM s WHERE rowid = 1; INSERT INTO s(s) VALUES('integrity-check')";
    struct db_fixture f;
    char text[64];
    db_open(&f);
    f.db->units_left = 1000;
    assert_int_equal(dbr_builtin_exec(f.db, search), SQLITE_OK);
    db_open_reader(&f);
    assert_string_equal(db_ask(f.db, sql, text), "0.3 0.333333333333333");
    assert_string_equal(db_ask(f.reader, sql, text), "0.3 0.333333333333333");
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_index_on_an_expression_is_made_anew),
        cmocka_unit_test(so_are_partial_ones_and_generated_columns),
        cmocka_unit_test(a_unique_index_that_cannot_be_made_stays),
        cmocka_unit_test(plain_indexes_need_nothing),
        cmocka_unit_test(the_text_of_a_real_is_the_same_in_each_sqlite),
        cmocka_unit_test(a_reader_looks_at_the_marks_only_after_a_commit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
