#include "db/orphans.h"

#include <stdio.h>

#include "store/leading.h"

#define OFF "PRAGMA foreign_keys = OFF"
#define MAX 8

static struct fixture f;

static int status_of(const char *const texts[MAX])
{
    debros_statement list[MAX] = {{0}};
    size_t n = 0;
    for (; n < MAX && texts[n] != NULL; n++) {
        list[n].sql = texts[n];
    }
    const struct dbr_sql_reply *reply = leading_exec_list(&f, list, n);
    assert_true(reply->status == 0 || strstr(reply->detail, "not there") != NULL);
    return reply->status;
}

#define WORKS(...) assert_int_equal(status_of((const char *[MAX]){__VA_ARGS__}), 0)
#define FAILS(...)                                                                       \
    assert_int_equal(status_of((const char *[MAX]){__VA_ARGS__}), DEBROS_ESQL)

static int setup(void **state)
{
    (void)state;
    leading_open_newest(&f);
    WORKS("CREATE TABLE p(id INTEGER PRIMARY KEY, u UNIQUE)",
          "INSERT INTO p VALUES (1, 1)",
          "CREATE TABLE c(p REFERENCES \"P\" ON DELETE CASCADE)",
          "INSERT INTO c VALUES (1)", "CREATE TABLE t(a)",
          "CREATE TRIGGER r AFTER DELETE ON t BEGIN DELETE FROM p; END");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

static void each_way_to_an_orphan_is_found(void **state)
{
    (void)state;
    for (int is_kept = 0; is_kept <= 1; is_kept++) {
        FAILS(OFF, "INSERT INTO c VALUES (2)");
    }
    FAILS("PRAGMA defer_foreign_keys = 1", "INSERT INTO c VALUES (2)",
          "PRAGMA defer_foreign_keys = 0");
    FAILS(OFF, "UPDATE p SET id = 2");
    FAILS(OFF, "REPLACE INTO p VALUES (2, 1)");
    FAILS(OFF, "INSERT INTO t VALUES (1)", "DELETE FROM t");
    FAILS(OFF, "ALTER TABLE c ADD q REFERENCES p DEFAULT 2");
    FAILS(OFF, "DROP TABLE p", "CREATE TABLE p(id INTEGER PRIMARY KEY)");
    FAILS(OFF, "ALTER TABLE p RENAME TO old", "DROP TABLE old");
    FAILS(OFF, "CREATE TABLE n(p REFERENCES p)", "INSERT INTO n VALUES (2)",
          "ALTER TABLE n RENAME TO m", "ALTER TABLE m RENAME TO \"a\"\"b\"; -- end");
    FAILS(OFF, "ALTER TABLE c RENAME TO d", "DELETE FROM p", "ALTER TABLE p RENAME TO q");
}

static void a_rebuild_can_commit_step_by_step(void **state)
{
    (void)state;
    WORKS(OFF, "DROP TABLE p");
    WORKS(OFF, "INSERT INTO t VALUES (1)");
    WORKS(OFF, "CREATE TABLE p(id INTEGER PRIMARY KEY)");
    FAILS(OFF, "INSERT INTO p VALUES (2)");
    WORKS(OFF, "INSERT INTO p VALUES (1)");
    assert_string_equal(leading_rows(&f, "SELECT p FROM c"), "1");
}

static void after_many_tables_all_are_searched(void **state)
{
    (void)state;
    struct dbr_orphans orphans = {.are_possible = true};
    for (unsigned i = 0; i <= DBR_ORPHANS_MAX_TABLES; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "t%u", i);
        assert_false(orphans.are_anywhere);
        dbr_orphans_see_write(&orphans, name);
        dbr_orphans_see_write(&orphans, name);
    }
    assert_true(orphans.are_anywhere);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_way_to_an_orphan_is_found),
        TEST(a_rebuild_can_commit_step_by_step),
        cmocka_unit_test(after_many_tables_all_are_searched),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
