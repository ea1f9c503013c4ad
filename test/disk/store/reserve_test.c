#include "store/write/reserve.h"

#include <stdio.h>

#include "leading.h"

#define PIECE (DBR_RESERVE_MIN / 8)

static const uint8_t zeros[PIECE];

/* "default" has a limit of 64 KiB, and a row that is much larger. */
static void open_full(struct fixture *f)
{
    fixture_init_default(f);
    fixture_must(f, "_system", "CREATE TABLE cluster(key TEXT PRIMARY KEY, value)");
    fixture_must(f, "_system",
                 "INSERT INTO cluster VALUES('ns:default:max_size', 65536)");
    f->feature_level = DBR_FEATURE_KNOWN;
    (void)leading_rows(f, "CREATE TABLE t(v)");
    (void)leading_rows(f, "INSERT INTO t VALUES(zeroblob(400000))");
}

static const struct dbr_sql_reply *store(struct fixture *f, enum dbr_command_type op,
                                         const char *key, size_t size)
{
    const debros_value params[] = {dbr_sql_blob(key, strlen(key)),
                                   dbr_sql_blob(zeros, size), dbr_sql_integer(60000)};
    return leading_exec_list(f, &(debros_statement){DBR_COMMAND(op), params, 3}, 1);
}

/* Returns how many keys it has taken. */
static int put_until_refused(struct fixture *f, size_t size)
{
    for (int i = 0; i < 300; i++) {
        char key[32];
        (void)snprintf(key, sizeof(key), "%zu/%d", size, i);
        const struct dbr_sql_reply *reply = store(f, DBR_CMD_KV_PUT_TTL, key, size);
        if (reply->status != 0) {
            assert_int_equal(reply->status, DEBROS_ENOSPC);
            assert_int_equal(reply->reason, DEBROS_REASON_DATABASE_FULL);
            assert_non_null(strstr(reply->detail, "its limit is 65536"));
            return i;
        }
    }
    return -1;
}

static void short_lived_keys_leave_room_for_locks(void **state)
{
    struct fixture f;
    (void)state;
    open_full(&f);
    assert_int_equal(put_until_refused(&f, PIECE), 7);
    assert_in_range(put_until_refused(&f, 4000), 1, 200);
    for (int i = 0; i < 100; i++) {
        char key[32];
        (void)snprintf(key, sizeof(key), "_lock/%d", i);
        assert_reply(store(&f, DBR_CMD_KV_CREATE_TTL, key, 128), 0, "");
    }
    assert_int_equal(store(&f, DBR_CMD_KV_CREATE_TTL, "_lock/large", PIECE)->status,
                     DEBROS_ENOSPC);
    assert_reply(store(&f, DBR_CMD_KV_PUT_TTL, "4000/0", 4000), 0, ""); /* no new page */
    (void)leading_rows(&f, "DELETE FROM t");
    assert_reply(store(&f, DBR_CMD_KV_PUT_TTL, "again", 4000), 0, "");
    fixture_finish(&f);
}

static void statements_that_hide_their_growth_are_stopped(void **state)
{
    struct fixture f;
    int n = 0;
    (void)state;
    open_full(&f);
    (void)leading_rows(&f, "CREATE TRIGGER IF NOT EXISTS g AFTER DELETE ON t BEGIN "
                           "INSERT INTO t VALUES(old.v), (old.v); END");
    const char *sql = "DELETE FROM t WHERE rowid = (SELECT min(rowid) FROM t)";
    while (n < 50 && leading_exec(&f, sql)->status == 0) {
        n++;
    }
    assert_int_equal(n, 2 * DBR_RESERVE_MIN / 400000);
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "21");
    (void)leading_rows(&f, "DROP TRIGGER g");
    (void)leading_rows(&f, sql);
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(short_lived_keys_leave_room_for_locks),
        cmocka_unit_test(statements_that_hide_their_growth_are_stopped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
