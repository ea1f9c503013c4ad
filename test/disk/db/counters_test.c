/* What test/sessions cannot reach: other callers, large counts, and damaged marks. */
#include "db/functions/counters.h"

#include "store/leading.h"

#include "db/db.h"
#include "store/internal.h"

#define NEWEST                                                                           \
    "SELECT group_concat(v) FROM (SELECT v FROM log ORDER BY rowid DESC LIMIT 2)"

static struct fixture f;

static const struct dbr_sql_reply *run(const char *sql)
{
    const debros_statement statement = {.sql = sql};
    struct dbr_sql_transaction t = fixture_transaction(&f, "default", &statement, 1);
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXECUTE);
    job->write.after = f.index;
    leading_give(job, fixture_entry_by(f.feature_level, f.index + 1, &t, 1));
    dbr_store_apply(f.store, job);
    assert_int_equal(leading_commit(&f, job), 0);
    dbr_apply_job_destroy(job);
    return f.job->outcomes->reply;
}

static int setup(void **state)
{
    (void)state;
    leading_open_newest(&f);
    leading_rows(&f, "CREATE TABLE t(id INTEGER PRIMARY KEY)");
    leading_rows(&f, "CREATE TABLE log(v)");
    leading_rows(&f, "CREATE TRIGGER g AFTER INSERT ON t BEGIN "
                     "INSERT INTO log VALUES (changes()); "
                     "INSERT INTO log VALUES (changes()); END");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

static void a_trigger_sees_the_changes_of_its_own_caller(void **state)
{
    (void)state;
    debros_counters own = run("/*counters 0 7 7 1*/INSERT INTO t VALUES (0)")->counters;
    assert_int_equal(own.flags, DEBROS_COUNTERS_KNOWN | DEBROS_COUNTERS_ID |
                                    DEBROS_COUNTERS_CHANGES);
    assert_int_equal(own.last_insert_id, 0);
    assert_int_equal(own.changes, 1);
    assert_int_equal(own.total_changes, 3);
    assert_string_equal(leading_rows(&f, NEWEST), "1,7");
    run("/*counters 0 5000000000 0 1*/INSERT INTO t VALUES (1)");
    assert_string_equal(leading_rows(&f, NEWEST), "1,5000000000");
    assert_int_equal(run("/*counters 0 ? 0 1*/INSERT INTO t VALUES (2)")->status,
                     DEBROS_ESQL);
}

static void only_autocommit_keeps_the_rows_of_or_fail(void **state)
{
    (void)state;
    static const char *const all[] = {
        "INSERT OR FAIL INTO t VALUES (1), (1)",
        "/*counters 0 0 0 0*/INSERT OR FAIL INTO t VALUES (2), (2)",
        "/*counters 0 0 0 1*/INSERT OR FAIL INTO t VALUES (3), (3)",
        "/*counters 0 0 0 1*/INSERT INTO t VALUES (4), (4)",
        "/*counters 0 0 0 1*/INSERT OR FAIL INTO t VALUES (5), ('text')"};
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        assert_int_equal(run(all[i])->status, DEBROS_ESQL);
    }
    fixture_reopen(&f);
    assert_string_equal(leading_rows(&f, "SELECT group_concat(id) FROM t"), "3");
    assert_string_equal(leading_rows(&f, "SELECT count(*) FROM log"), "2");
}

static void so_it_is_with_rows_that_sqlite_has_not_counted(void **state)
{
    (void)state;
    static const char *const all[] = {
        "INSERT INTO v VALUES (1)",
        "/*counters 0 0 0 1*/INSERT INTO v VALUES (2)",
        "/*counters 0 0 0 1*/WITH a AS (SELECT 3) INSERT INTO v SELECT * FROM a",
        "/*counters 0 0 0 1*/INSERT OR ABORT INTO v VALUES (4)",
        "REPLACE INTO u VALUES (5), ('text')",
        "REPLACE INTO u SELECT 6 UNION ALL SELECT key FROM json_each('[')"};
    leading_rows(&f, "CREATE TABLE u(id INTEGER PRIMARY KEY ON CONFLICT FAIL)");
    leading_rows(&f, "CREATE VIEW v AS SELECT id FROM u");
    leading_rows(&f, "CREATE TRIGGER h INSTEAD OF INSERT ON v BEGIN "
                     "INSERT INTO u VALUES (new.id), (new.id); END");
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        assert_int_equal(run(all[i])->status, DEBROS_ESQL);
    }
    assert_string_equal(leading_rows(&f, "SELECT group_concat(id) FROM u"), "2,3");
}

static void other_numbers_find_the_same_prepared_statement(void **state)
{
    (void)state;
    struct dbr_namespace *ns = NULL;
    sqlite3_stmt *stmts[3];
    static const char *const all[] = {"/*a*//*counters 1 1 1 1*/SELECT 1",
                                      "/*a*//*counters 200 1 30 1*/SELECT 1",
                                      "/*a*//*counters 200 1 30 1*/SELECT 2"};
    bool more = false;
    assert_int_equal(dbr_namespace_for(f.store, "default", f.index, &ns, NULL), 0);
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        assert_int_equal(dbr_db_prepare(ns->db, all[i], &stmts[i], &more), SQLITE_OK);
    }
    assert_ptr_equal(stmts[0], stmts[1]);
    assert_ptr_not_equal(stmts[1], stmts[2]);
}

static void a_damaged_mark_is_a_comment_and_a_text_is_no_probe(void **state)
{
    (void)state;
    static const char *const all[] = {
        "/*counters */DELETE FROM t", "/*counters 1 2*/DELETE FROM t",
        "/*counters 1 -2 3 0*/DELETE FROM t",
        "/*counters 1 2 99999999999999999999 0*/DELETE FROM t"};
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        const struct dbr_sql_reply *reply = run(all[i]);
        assert_int_equal(reply->status, 0);
        assert_int_equal(reply->counters.flags, 0);
    }
    run("INSERT INTO log VALUES ( /*has_counters*/0), ('a'' /*has_counters*/0')");
    assert_string_equal(leading_rows(&f, NEWEST), "a' /*has_counters*/0,1");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_trigger_sees_the_changes_of_its_own_caller),
        TEST(only_autocommit_keeps_the_rows_of_or_fail),
        TEST(so_it_is_with_rows_that_sqlite_has_not_counted),
        TEST(other_numbers_find_the_same_prepared_statement),
        TEST(a_damaged_mark_is_a_comment_and_a_text_is_no_probe)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
