#include "store/leading.h"
#include "test.h"

static struct fixture leader;
static struct fixture follower;

static void prepare(struct fixture *f, const char *sql)
{
    leading_open(f);
    fixture_must(f, "_system", "CREATE TABLE IF NOT EXISTS cluster(key, value)");
    fixture_must(f, "_system", sql);
}

static void nothing_is_left_on_any_replica(void **state)
{
    (void)state;
    struct fixture *both[] = {&leader, &follower};
    for (int i = 0; i < 2; i++) {
        prepare(both[i], "INSERT INTO cluster VALUES('ns:default:erasing', 1)");
    }
    leading_write(&leader, &follower, LEADING_LARGE);
    leading_write(&leader, &follower, "CREATE VIRTUAL TABLE v USING fts5(a)");
    leading_write(&leader, &follower, "PRAGMA user_version = 9");
    assert_string_equal(fixture_rows(&follower, "default", "SELECT count(*) FROM t"),
                        "100");
    leading_write(&leader, &follower, DBR_COMMAND(DBR_CMD_ERASE));
    leading_write(&leader, &follower, "CREATE TABLE u(a)");
    for (int i = 0; i < 4; i++) {
        struct fixture *f = both[i % 2];
        assert_int_equal(fixture_query(f, "default", "SELECT * FROM t")->status,
                         DEBROS_ESQL);
        assert_string_equal(fixture_rows(f, "default", "PRAGMA user_version"), "0");
        assert_string_equal(fixture_rows(f, "default", "PRAGMA page_count"), "5");
        assert_string_equal(fixture_rows(f, "default", "PRAGMA integrity_check"), "ok");
        fixture_reopen(f);
    }
    fixture_finish(&leader);
    fixture_finish(&follower);
}

static void a_late_command_erases_nothing(void **state)
{
    (void)state;
    prepare(&leader, "SELECT 1");
    leading_write(&leader, NULL, DBR_COMMAND(DBR_CMD_ERASE));
    assert_int_equal(leader.job->outcomes->reply->status, DEBROS_ENOTFOUND);
    assert_string_equal(fixture_rows(&leader, "default", "SELECT count(*) FROM t"), "0");
    fixture_finish(&leader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_is_left_on_any_replica),
        cmocka_unit_test(a_late_command_erases_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
