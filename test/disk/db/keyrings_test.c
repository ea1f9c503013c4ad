/* No DROP or ALTER of debros_seals loses a keyring. */
#include "store/leading.h"

#define MAX 8

#define COLUMNS                                                                          \
    "(creator TEXT NOT NULL, name TEXT NOT NULL, owners TEXT NOT NULL, "                 \
    "keyring BLOB NOT NULL, PRIMARY KEY(creator, name)) WITHOUT ROWID"
/* The seal "a" up to its revision. */
#define HEAD                   "646562726f732d6b657972696e672d310161"
#define ROW(creator, revision) "('" creator "', 'a', '', x'" HEAD revision "ff')"
#define ANN                    ROW("ann", "00010000")
#define BOB                    ROW("bob", "01000000")
#define DROP                   "DROP TABLE debros_seals"
#define COUNT                  "SELECT count(keyring) FROM debros_seals"

static struct fixture f;

static int status_of(const char *const texts[MAX])
{
    debros_statement list[MAX] = {{0}};
    size_t n = 0;
    for (; n < MAX && texts[n] != NULL; n++) {
        list[n].sql = texts[n];
    }
    const struct dbr_sql_reply *reply = leading_exec_list(&f, list, n);
    if (reply->status != 0 && strstr(reply->detail, "sealed values") == NULL) {
        fail_msg("%s", reply->detail);
    }
    return reply->status;
}

#define WORKS(...) assert_int_equal(status_of((const char *[MAX]){__VA_ARGS__}), 0)
#define FAILS(...)                                                                       \
    do {                                                                                 \
        assert_int_equal(status_of((const char *[MAX]){__VA_ARGS__}), DEBROS_ESQL);      \
        assert_string_equal(fixture_rows(&f, "default", COUNT), "2");                    \
    } while (0)

static int setup(void **state)
{
    (void)state;
    leading_open_newest(&f);
    WORKS("CREATE TABLE debros_seals" COLUMNS,
          "INSERT INTO debros_seals VALUES " ANN ", " BOB);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

static void each_way_to_lose_the_table_is_refused(void **state)
{
    (void)state;
    FAILS(DROP);
    FAILS("/* reset */ drop table if exists main.\"DEBROS_SEALS\"");
    FAILS("PRAGMA foreign_keys = OFF", "BEGIN", DROP, "COMMIT");
    FAILS(DROP, "CREATE TABLE debros_seals" COLUMNS);
    FAILS("ALTER TABLE debros_seals RENAME TO old");
    FAILS("ALTER TABLE debros_seals RENAME TO old",
          "CREATE VIEW debros_seals AS SELECT * FROM old");
    FAILS("ALTER TABLE debros_seals DROP COLUMN keyring");
    FAILS("ALTER TABLE debros_seals DROP COLUMN owners");
    FAILS("ALTER TABLE debros_seals RENAME name TO title");
    FAILS("ALTER TABLE debros_seals RENAME TO old", "DELETE FROM old",
          "ALTER TABLE old RENAME TO debros_seals");
    FAILS("SAVEPOINT s", "DELETE FROM debros_seals", DROP, "ROLLBACK TO s", DROP);
}

static void a_statement_that_was_kept_prepared_is_refused_too(void **state)
{
    const debros_value one = {.type = DEBROS_INTEGER};
    (void)state;
    const debros_statement wrong = {DROP, &one, 1};
    assert_int_equal(leading_exec_list(&f, &wrong, 1)->status, DEBROS_EINVAL);
    FAILS(DROP);
}

/* As /db/load?replace sends it up to 0.10.23: the table of the file takes the place. */
static int load(const char *fill)
{
    WORKS("DROP TABLE IF EXISTS _load_qwertzui_1",
          "CREATE TABLE _load_qwertzui_1" COLUMNS, fill);
    return status_of(
        (const char *[MAX]){"PRAGMA foreign_keys = OFF", "DROP TABLE \"debros_seals\"",
                            "PRAGMA user_version = 0", "PRAGMA legacy_alter_table = ON",
                            "ALTER TABLE \"_load_qwertzui_1\" RENAME TO \"debros_seals\"",
                            "PRAGMA legacy_alter_table = OFF"});
}

#define LOAD(rows) load("INSERT INTO _load_qwertzui_1 VALUES " rows)

static void a_load_of_an_older_member_works_unless_it_loses_a_key(void **state)
{
    (void)state;
    assert_int_equal(LOAD(ANN), DEBROS_ESQL);
    assert_int_equal(LOAD(ANN ", " ROW("eve", "01000000")), DEBROS_ESQL);
    assert_int_equal(LOAD(ROW("ann", "ff000000") ", " BOB), DEBROS_ESQL);
    /* The same key has created it in another namespace. */
    assert_int_equal(LOAD(ANN ", " ROW("bob", "01000000ee")), DEBROS_ESQL);
    assert_int_equal(LOAD(ANN ", " BOB), 0);
    assert_int_equal(LOAD(ANN ", " ROW("bob", "02000000") ", " ROW("eve", "01000000")),
                     0);
    assert_string_equal(fixture_rows(&f, "default", COUNT), "3");
}

static void other_changes_work(void **state)
{
    (void)state;
    WORKS("ALTER TABLE debros_seals ADD note");
    WORKS("SAVEPOINT s", DROP, "ROLLBACK TO s");
    WORKS("CREATE TABLE t(a)", "DELETE FROM debros_seals WHERE creator = 'ann'");
    WORKS("DELETE FROM debros_seals", DROP);
    WORKS("CREATE TABLE debros_seals AS SELECT 'of an application' AS name");
    WORKS(DROP);
}

static void an_entry_of_statements_runs_as_it_did(void **state)
{
    (void)state;
    fixture_finish(&f);
    fixture_init_default(&f);
    fixture_must(&f, "default", "CREATE TABLE debros_seals" COLUMNS);
    fixture_must(&f, "default", "INSERT INTO debros_seals VALUES " ANN);
    fixture_must(&f, "default", DROP);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(each_way_to_lose_the_table_is_refused),
        TEST(a_statement_that_was_kept_prepared_is_refused_too),
        TEST(a_load_of_an_older_member_works_unless_it_loses_a_key),
        TEST(other_changes_work),
        TEST(an_entry_of_statements_runs_as_it_did),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
