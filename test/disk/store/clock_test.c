/* What a new leader knows of the clock of keys when its databases cannot tell it. */
#include "leading.h"

static struct fixture f;

static int set_up(void **state)
{
    (void)state;
    leading_open(&f);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

static struct dbr_apply_job *run_put(void)
{
    const debros_value pair[] = {dbr_sql_blob("k", 1), dbr_sql_blob("v", 1),
                                 dbr_sql_integer(900000)};
    const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT_TTL), pair, 3};
    struct dbr_sql_transaction t = fixture_transaction(&f, "default", &put, 1);
    struct dbr_apply_job *job = leading_run_entry(&f, fixture_entry(f.index + 1, &t, 1));
    assert_int_equal(job->status, 0);
    return job;
}

static void put(void)
{
    struct dbr_apply_job *job = run_put();
    assert_int_equal(leading_commit(&f, job), 0);
    dbr_apply_job_destroy(job);
}

static uint64_t logged_ms(void)
{
    return dbr_store_expiry(f.store).logged_ms;
}

static void only_a_committed_entry_tells_it(void **state)
{
    (void)state;
    put();
    dbr_apply_job_destroy(run_put());
    assert_int_equal(logged_ms(), f.index * FIXTURE_CLOCK);
    assert_false(dbr_store_expiry(f.store).lacks_clock);
}

/* A leader begins at the clock of its databases, which is earlier. */
static void it_falls_with_the_clock_of_a_leader(void **state)
{
    struct dbr_buf data = {0};
    (void)state;
    put();
    dbr_sql_entry_head(&data, DBR_FEATURE_PAGES, FIXTURE_TIME, 0);
    dbr_sql_entry_clock(&data, 7);
    assert_int_equal(
        fixture_apply(&f, dbr_apply_entry_create(f.index + 1, 2, true, test_view(data))),
        0);
    assert_int_equal(logged_ms(), 7);
    dbr_buf_finish(&data);
}

/* The log has the entries up to now, of which only `command` is one. A checkpoint has
 * covered them, so a start applies none. */
static void log_up_to_now(uint64_t index, debros_bytes command)
{
    struct dbr_log_entry entry = {.term = 1};
    struct dbr_log_op op = {.type = DBR_LOG_APPEND, .entries = &entry, .n_entries = 1};
    for (op.index = 1; op.index <= f.index; op.index++) {
        entry.type = op.index == index ? DBR_ENTRY_COMMAND : DBR_ENTRY_BARRIER;
        entry.data = op.index == index ? command : dbr_bytes(NULL, 0);
        assert_int_equal(dbr_store_write_log(f.store, &op, NULL), 0);
    }
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    op = (struct dbr_log_op){
        .type = DBR_LOG_SNAPSHOT, .index = f.index, .term = 1, .keep_from = 1};
    assert_int_equal(dbr_store_write_log(f.store, &op, NULL), 0);
}

static void the_log_tells_it_at_a_start_without_the_database(void **state)
{
    (void)state;
    struct dbr_apply_job *job = run_put();
    assert_int_equal(leading_commit(&f, job), 0);
    uint64_t index = f.index;
    f.index += 100;
    log_up_to_now(index, test_view(job->write.parts->data));
    dbr_apply_job_destroy(job);
    fixture_close(&f);
    sim_disk_revive(f.disk);
    sim_disk_put(f.disk, "db/default.db", dbr_bytes(NULL, 0));
    sim_disk_put(f.disk, "db/default.db-wal", dbr_bytes(NULL, 0));
    fixture_open(&f);
    assert_true(dbr_store_expiry(f.store).lacks_clock);
    assert_int_equal(dbr_store_applied(f.store), f.index);
    assert_int_equal(logged_ms(), index * FIXTURE_CLOCK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_committed_entry_tells_it),
        TEST(it_falls_with_the_clock_of_a_leader),
        TEST(the_log_tells_it_at_a_start_without_the_database),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
