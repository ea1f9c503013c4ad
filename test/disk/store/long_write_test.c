/* The two lanes of writes at the store, job by job. test/services/sql/lane_test.c has
 * whole nodes.
 */
#include "store/write/long_write.h"

#include "leading.h"

#define LANE 7

static struct fixture f;
static struct dbr_apply_request requests[20];
static int64_t clock_ms;

static int64_t read_clock(void *data)
{
    (void)data;
    return clock_ms;
}

static int up(void **state)
{
    (void)state;
    leading_open(&f);
    fixture_must(&f, "_system", "INSERT INTO namespaces VALUES('other', debros_index())");
    fixture_must(&f, "other", "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
    f.config.budget_ms = read_clock;
    fixture_reopen(&f);
    f.feature_level = DBR_FEATURE_KNOWN;
    (void)leading_write(&f, NULL, LEADING_LARGE);
    memset(requests, 0, sizeof(requests));
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

/* The applier's. */
static sqlite3 *connection(void)
{
    return dbr_namespace_find(f.store, "default")->db->sql;
}

static struct dbr_apply_job *create(enum dbr_apply_job_type type,
                                    const struct dbr_sql_transaction *list, size_t count)
{
    struct dbr_apply_job *job = dbr_apply_job_create(type);
    leading_give(job, fixture_entry_by(f.feature_level, f.index + 1, list, count));
    job->write.after = f.index;
    job->write.requests = requests;
    job->write.n_requests = count;
    return job;
}

/* The statements have run in the lane, and wait for their commit record. */
static struct dbr_apply_job *run_long(const debros_statement *list, size_t count)
{
    struct dbr_sql_transaction t = fixture_transaction(&f, "default", list, count);
    struct dbr_apply_job *job = create(DBR_APPLY_HOLD, &t, 1);
    job->write.lane = LANE;
    dbr_store_apply(f.store, job);
    assert_int_equal(job->status, 0);
    job->type = DBR_APPLY_LONG;
    dbr_store_write_long(f.store, job);
    assert_int_equal(job->status, 0);
    return job;
}

/* Destroys the job, and returns its status. */
static int end_lane(struct dbr_apply_job *job, enum dbr_apply_job_type type)
{
    job->type = type;
    job->write.after = f.index;
    job->write.batch.index = f.index + 1;
    dbr_store_apply(f.store, job);
    int status = job->status;
    dbr_apply_job_destroy(job);
    return status;
}

/* SQLite keeps the old pages of the savepoint in a file. */
static struct dbr_apply_job *run_with_temporary_file(void)
{
    static const debros_statement list[] = {{.sql = "UPDATE t SET b = randomblob(2000)"},
                                            {.sql = "SAVEPOINT s"},
                                            {.sql = "UPDATE t SET b = zeroblob(2000)"}};
    struct dbr_apply_job *job = run_long(list, DBR_COUNT(list));
    assert_true(dbr_vfs_temporary_size(f.store->vfs) > 100000);
    return job;
}

static void a_forgotten_write_leaves_no_temporary_file(void **state)
{
    (void)state;
    assert_int_equal(end_lane(run_with_temporary_file(), DBR_APPLY_RELEASE), 0);
    assert_int_equal(dbr_vfs_temporary_size(f.store->vfs), 0);
    assert_string_equal(
        leading_rows(&f, "SELECT count(*) FROM t WHERE b = zeroblob(2000)"), "0");
}

/* No job could end the lane: the applier repeats the entry until it fits. */
static void a_committed_entry_gets_the_room_of_a_long_write(void **state)
{
    (void)state;
    struct dbr_apply_job *lane = run_with_temporary_file();
    struct dbr_apply_job *job = leading_run_entry(
        &f, fixture_statement(&f, f.index + 1, "other",
                              "INSERT INTO t VALUES(1, zeroblob(80000))"));
    assert_int_equal(job->status, 0);
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    sim_disk_set_size(f.disk, sim_disk_used(f.disk));
    assert_int_equal(fixture_job(&f, DBR_APPLY_MEASURE, 0), 0); /* no page may wait */
    assert_int_equal(fixture_apply(&f, leading_parts(job, f.index + 1)), DEBROS_ENOSPC);
    assert_int_equal(leading_commit(&f, job), 0);
    dbr_apply_job_destroy(job);
    sim_disk_set_size(f.disk, 0);
    assert_int_equal(end_lane(lane, DBR_APPLY_EXECUTE),
                     DEBROS_EAGAIN); /* it runs again */
    assert_string_equal(fixture_rows(&f, "other", "SELECT length(b) FROM t"), "80000");
    assert_string_equal(
        leading_rows(&f, "SELECT count(*) FROM t WHERE b = zeroblob(2000)"), "0");
}

static int abandon_at_check(unsigned type, void *data, void *stmt, void *text)
{
    int *n_tables = data;
    (void)type;
    (void)text;
    if (strstr(sqlite3_sql(stmt), "FROM temp.pragma_foreign_key_check") != NULL) {
        atomic_store(&requests[0].is_abandoned, true);
        ++*n_tables;
    }
    return 0;
}

static void the_check_of_foreign_keys_stops_with_its_request(void **state)
{
    static const debros_statement list[] = {
        {.sql = "PRAGMA foreign_keys = OFF"},
        {.sql = "CREATE TABLE first(a REFERENCES t)"},
        {.sql = "CREATE TABLE second(a REFERENCES t)"},
        {.sql = "INSERT INTO first SELECT x.a FROM t x, t y"}};
    static int n_tables;
    (void)state;
    (void)sqlite3_trace_v2(connection(), SQLITE_TRACE_STMT, abandon_at_check, &n_tables);
    assert_int_equal(end_lane(run_long(list, DBR_COUNT(list)), DBR_APPLY_RELEASE), 0);
    assert_int_equal(n_tables, 1);
    assert_string_equal(
        leading_rows(&f, "SELECT count(*) FROM sqlite_schema WHERE name = 'first'"), "0");
}

static void take_time(void *data)
{
    (void)data;
    clock_ms += DBR_LANE_SHARE_MS / 2;
}

/* After each of these rollbacks, SQLite reads the whole schema again. */
static void the_time_between_statements_counts_for_the_share(void **state)
{
    static const debros_statement fails[] = {{.sql = "CREATE TABLE u(a)"},
                                             {.sql = "SELECT missing"}};
    static const debros_statement last = {.sql = "INSERT INTO t VALUES(1, 1)"};
    struct dbr_sql_transaction list[DBR_COUNT(requests)];
    size_t n = 0;
    (void)state;
    while (n < DBR_COUNT(list) - 1) {
        list[n++] = fixture_transaction(&f, "default", fails, DBR_COUNT(fails));
    }
    list[n] = fixture_transaction(&f, "other", &last, 1);
    (void)sqlite3_rollback_hook(connection(), take_time, NULL);
    struct dbr_apply_job *job = create(DBR_APPLY_EXECUTE, list, DBR_COUNT(list));
    dbr_store_apply(f.store, job);
    assert_int_equal(job->status, 0);
    for (size_t i = 0; i < DBR_COUNT(list); i++) {
        assert_int_equal(requests[i].is_put_off, i >= 2 && i != n);
    }
    dbr_apply_job_destroy(job);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_forgotten_write_leaves_no_temporary_file),
        TEST(a_committed_entry_gets_the_room_of_a_long_write),
        TEST(the_check_of_foreign_keys_stops_with_its_request),
        TEST(the_time_between_statements_counts_for_the_share),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
