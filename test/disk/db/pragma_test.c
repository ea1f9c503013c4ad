#include "db/pragma.h"

#include "store/fixture.h"

static struct fixture f;

static int setup(void **state)
{
    (void)state;
    fixture_init_default(&f);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

/* What sqlite3 prints for a new database, in WAL mode. */
static void settings_are_answered_as_by_sqlite(void **state)
{
    static const char *const all[][2] = {
        {"PRAGMA journal_mode", "wal"},
        {"PRAGMA journal_mode = WAL", "wal"},
        {"pragma main.journal_mode(wal)", "wal"},
        {"PRAGMA journal_mode = DELETE", "wal"}, /* it stays as it is */
        {"PRAGMA busy_timeout = 5000", "5000"},
        {"PRAGMA busy_timeout('250')", "250"},
        {"PRAGMA mmap_size=134217728", "134217728"},
        {"PRAGMA journal_size_limit = -1", "-1"},
        {"PRAGMA wal_autocheckpoint=100", "100"},
        {"PRAGMA wal_checkpoint(TRUNCATE)", "0|0|0"},
        {"PRAGMA locking_mode = NORMAL", "normal"},
        {"PRAGMA secure_delete = ON", "2"}, /* freed pages keep their bytes */
        {"PRAGMA busy_timeout = 5; -- ; DELETE FROM t\n;", "5"},
        {"PRAGMA journal_mode = WAL; PRAGMA main.synchronous = 1; PRAGMA optimize; "
         "PRAGMA foreign_keys('ON'); PRAGMA wal_checkpoint",
         "wal"},
        {"PRAGMA synchronous = NORMAL", ""},
        {"PRAGMA cache_size = -2000", ""},
        {"PRAGMA temp_store = MEMORY", ""},
        {"PRAGMA foreign_keys = ON", ""},
        {"PRAGMA foreign_keys", "1"},
        {"PRAGMA encoding", "UTF-8"},
        {"PRAGMA encoding = 'UTF-8'", ""},
        {"PRAGMA trusted_schema = OFF", ""},
        {"PRAGMA optimize", ""},
        {"PRAGMA query_only", "0"},
        {"PRAGMA read_uncommitted", "0"},
        {"PRAGMA database_list", "0|main|"},
        {"PRAGMA user_version", "0"},
        {"PRAGMA application_id", "0"},
    };
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        const char *got = fixture_rows(&f, "default", all[i][0]);
        if (strcmp(got, all[i][1]) != 0) {
            fail_msg("%s: %s", all[i][0], got);
        }
    }
}

static void a_setting_hides_no_later_statement(void **state)
{
    static const char *const all[] = {
        "PRAGMA journal_mode = WAL; CREATE TABLE z(a)",
        "PRAGMA busy_timeout = 5;; PRAGMA optimize; DELETE FROM t",
        "PRAGMA busy_timeout = 5; PRAGMA user_version = 3",
        "PRAGMA busy_timeout = 5; PRAGMA foreign_keys = OFF",
        "PRAGMA busy_timeout = 5; PRAGMA recursive_triggers = 'ON'",
        "PRAGMA busy_timeout = 5; PRAGMA x = '"};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        assert_int_equal(fixture_query(&f, "default", all[i])->reason,
                         DEBROS_REASON_STATEMENT_COUNT);
    }
}

static void other_texts_stay(void **state)
{
    (void)state;
    char out[DBR_PRAGMA_SIZE];
    static const char *const all[] = {"SELECT 'PRAGMA journal_mode = WAL'",
                                      "PRAGMA user_version = 3",
                                      "PRAGMA",
                                      "PRAGMA table_info(journal_mode)",
                                      "PRAGMA x.",
                                      ""};
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        assert_ptr_equal(dbr_pragma_question(out, all[i]), all[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(settings_are_answered_as_by_sqlite, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_setting_hides_no_later_statement, setup,
                                        teardown),
        cmocka_unit_test(other_texts_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
