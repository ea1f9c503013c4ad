/* The bounds of what a database remembers. test/gateway/ has the rule itself. */
#include "db/foreign_keys.h"

#include "store/leading.h"

#define OFF     "/*debros:remember*/PRAGMA foreign_keys = OFF"
#define ON      "/*debros:remember*/PRAGMA foreign_keys = ON"
#define LIFE_MS (DBR_FOREIGN_KEYS_OFF_MS + DBR_FOREIGN_KEYS_RENEW_MS)

static struct fixture f;

static int run(uint16_t caller, int64_t at_ms, const char *sql)
{
    const debros_statement statement = {.sql = sql};
    struct dbr_sql_transaction t = fixture_transaction(&f, "default", &statement, 1);
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXECUTE);
    job->write.after = f.index;
    leading_give(job, fixture_entry_by(f.feature_level, f.index + 1, &t, 1));
    struct dbr_peer_id *peer = &job->write.batch.entry.transactions->caller.peer;
    peer->len = sizeof(caller);
    memcpy(peer->bytes, &caller, sizeof(caller));
    job->write.batch.entry.time_ms = FIXTURE_TIME + at_ms;
    dbr_store_apply(f.store, job);
    assert_int_equal(leading_commit(&f, job), 0);
    dbr_apply_job_destroy(job);
    return f.job->outcomes->reply->status;
}

static bool keeps_rows(uint16_t caller, int64_t at_ms)
{
    leading_rows(&f, "CREATE TABLE p(id INTEGER PRIMARY KEY)");
    leading_rows(&f, "INSERT INTO p VALUES (1)");
    leading_rows(&f, "INSERT INTO c VALUES (1)");
    assert_int_equal(run(caller, at_ms, "DROP TABLE p"), 0);
    return strcmp(leading_rows(&f, "SELECT count(*) FROM c"), "0") != 0;
}

static int setup(void **state)
{
    (void)state;
    leading_open_newest(&f);
    leading_rows(&f, "CREATE TABLE c(p REFERENCES p ON DELETE CASCADE)");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

static void an_off_lasts_for_an_hour_from_the_last_one(void **state)
{
    (void)state;
    assert_int_equal(run(1, 0, OFF), 0);
    assert_int_equal(run(2, 0, OFF), 0);
    assert_int_equal(run(1, 5000, OFF), 0);
    assert_int_equal(run(2, 60000, OFF), 0);
    fixture_reopen(&f);
    assert_true(keeps_rows(1, 5000 + DBR_FOREIGN_KEYS_OFF_MS));
    assert_false(keeps_rows(1, LIFE_MS));
    assert_true(keeps_rows(2, LIFE_MS));
    assert_int_equal(run(2, LIFE_MS, ON), 0);
    assert_false(keeps_rows(2, LIFE_MS));
}

static void too_many_callers_are_refused_and_displace_nobody(void **state)
{
    (void)state;
    for (uint16_t i = 1; i <= DBR_FOREIGN_KEYS_MAX_CALLERS; i++) {
        assert_int_equal(run(i, 0, OFF), 0);
    }
    assert_int_equal(run(0, 0, OFF), DEBROS_ELIMIT);
    assert_true(keeps_rows(1, 0));
    assert_int_equal(run(1, 60000, OFF), 0);
    assert_int_equal(run(0, LIFE_MS, OFF), 0);
}

static void entries_of_statements_have_no_marks(void **state)
{
    (void)state;
    struct fixture old;
    fixture_init_default(&old);
    assert_int_equal(fixture_exec(&old, "default", OFF)->status, DEBROS_EACCES);
    fixture_finish(&old);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_off_lasts_for_an_hour_from_the_last_one),
        TEST(too_many_callers_are_refused_and_displace_nobody),
        cmocka_unit_test(entries_of_statements_have_no_marks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
