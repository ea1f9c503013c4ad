/* The limits of statements, as requests to a store meet them. */
#include "db/usage.h"

#include <pthread.h>

#include "leading.h"
#include "sample.h"
#include "store/internal.h"

#define MIB     (INT64_C(1) << 20)
#define ENDLESS "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) "
#define LARGE   "SELECT length(zeroblob(20e6) || 1)" /* twice in memory */

static struct fixture f;
static struct dbr_statement_limits limits;
static struct dbr_vfs_memory *pool;
static int64_t time_ms;
static void (*on_clock)(void);

/* Each look takes a millisecond. */
static int64_t tick(void *data)
{
    (void)data;
    if (on_clock != NULL) {
        on_clock();
    }
    return time_ms++;
}

static int up(void **state)
{
    (void)state;
    on_clock = NULL;
    limits = (struct dbr_statement_limits){0};
    leading_open(&f);
    fixture_must(&f, "_system", "CREATE TABLE cluster(key TEXT PRIMARY KEY, value)");
    f.store->config.now_ms = tick;
    pool = dbr_vfs_memory(f.store->vfs);
    return 0;
}

static int down(void **state)
{
    (void)state;
    assert_int_equal(atomic_load(&pool->all), 0);
    assert_int_equal(atomic_load(&pool->writes), 0);
    fixture_finish(&f);
    return 0;
}

static const struct dbr_sql_reply *ask(const debros_statement *statement)
{
    dbr_query_job_destroy(f.query);
    f.query = dbr_query_job_create(1, "default", statement);
    f.query->limits = limits;
    dbr_store_query(f.store, f.query, 0);
    return f.query->reply;
}

static const struct dbr_sql_reply *query(const char *sql)
{
    return ask(&(debros_statement){.sql = sql});
}

/* Runs the statements between two other writes of one batch, which must happen once. */
static const struct dbr_sql_reply *exec_list(const debros_statement *list, size_t n)
{
    static const debros_statement other = {.sql = "INSERT INTO t(b) VALUES('other')"};
    static const char count[] = "SELECT count(*) FROM t WHERE b = 'other'";
    struct dbr_apply_request requests[3] = {[1].limits = limits};
    struct dbr_sql_transaction batch[3];
    for (size_t i = 0; i < 3; i++) {
        batch[i] = fixture_transaction(&f, "default", i == 1 ? list : &other, 1);
    }
    batch[1].n_statements = n;
    int64_t before = fixture_query(&f, "default", count)->results->cells->as.integer;
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXECUTE);
    job->write.after = f.index;
    job->write.requests = requests;
    job->write.n_requests = 3;
    leading_give(job, fixture_entry_by(DBR_FEATURE_KNOWN, f.index + 1, batch, 3));
    dbr_store_apply(f.store, job);
    assert_string_equal(job->detail.text, "");
    assert_false(job->write.has_more);
    assert_int_equal(leading_commit(&f, job), 0);
    dbr_apply_job_destroy(job);
    assert_int_equal(fixture_query(&f, "default", count)->results->cells->as.integer,
                     before + 2);
    const struct dbr_apply_outcome *outcome = f.job->outcomes;
    while (!dbr_sql_key_equal(&outcome->key, &batch[1].key)) {
        outcome = outcome->next;
    }
    return outcome->reply;
}

static const struct dbr_sql_reply *exec(const char *sql)
{
    return exec_list(&(debros_statement){.sql = sql}, 1);
}

static void assert_stopped(const struct dbr_sql_reply *reply, int reason,
                           const char *word)
{
    if (strstr(reply->detail, word) == NULL) {
        fail_msg("no %s in '%s'", word, reply->detail);
    }
    assert_int_equal(reply->reason, reason);
    assert_int_equal(reply->status, reason == DEBROS_REASON_DATABASE_FULL
                                        ? DEBROS_ENOSPC
                                        : DEBROS_ELIMIT);
    assert_string_equal(
        fixture_rows(&f, "default", "SELECT count(*) FROM t WHERE b IS NOT 'other'"),
        "0");
}

static const struct dbr_sql_reply *stream(const char *sql)
{
    const debros_value params[] = {dbr_sql_integer(1), dbr_sql_text(sql)};
    return ask(&(debros_statement){DBR_COMMAND(DBR_CMD_ROWS_BEGIN), params, 2});
}

static int64_t id_of(const struct dbr_sql_reply *reply)
{
    assert_reply(reply, 0, "");
    return reply->results->cells->as.integer;
}

/* ---- Time -------------------------------------------------------------------------- */

static void endless_statements_end_at_max_time(void **state)
{
    (void)state;
    limits.time_ms = 50;
    assert_stopped(query(ENDLESS "SELECT max(i) FROM n"), DEBROS_REASON_MAX_TIME,
                   "max_time, 50 ms");
    int64_t before = time_ms;
    assert_stopped(exec(ENDLESS "INSERT INTO t(b) SELECT i FROM n"),
                   DEBROS_REASON_MAX_TIME, "max_time, 50 ms");
    assert_in_range(time_ms - before, 50, 99); /* its batch ran again, and it did not */
    assert_reply(exec("SELECT 1"), 0, "");
}

static void time_counts_where_sqlite_calls_no_progress_handler(void **state)
{
    debros_statement list[100];
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(list); i++) {
        list[i] = (debros_statement){.sql = "INSERT INTO t(b) VALUES(1)"};
    }
    limits.time_ms = 50;
    assert_stopped(exec_list(list, DBR_COUNT(list)), DEBROS_REASON_MAX_TIME, "max_time");
    limits.time_ms = 3;
    assert_stopped(query("SELECT length(hex(zeroblob(3e6))), length(hex(zeroblob(4e6))), "
                         "length(hex(zeroblob(5e6))), length(hex(zeroblob(6e6)))"),
                   DEBROS_REASON_MAX_TIME, "max_time");
}

static void the_parts_of_a_result_share_the_time_without_their_pauses(void **state)
{
    (void)state;
    limits.time_ms = 50;
    int64_t id = id_of(stream(ENDLESS "SELECT i FROM n WHERE i % 200 = 0"));
    int64_t parts = 0;
    while (f.query->reply->status == 0 && ++parts < 100) {
        const debros_value params[] = {dbr_sql_integer(id), dbr_sql_integer(parts),
                                       dbr_sql_integer(1)};
        time_ms += 1000;
        (void)ask(&(debros_statement){DBR_COMMAND(DBR_CMD_ROWS_NEXT), params, 3});
    }
    assert_in_range(parts, 3, 50);
    assert_int_equal(f.query->reply->reason, DEBROS_REASON_MAX_TIME);
}

/* ---- Memory ------------------------------------------------------------------------ */

static void each_way_to_take_memory_ends_at_max_memory(void **state)
{
    static const char *const reads[] = {
        "SELECT zeroblob(2e6) || 1, zeroblob(2e6) || 2, zeroblob(2e6) || 3",
        "SELECT zeroblob(9e6)", ENDLESS "SELECT group_concat(hex(zeroblob(1000))) FROM n",
        ENDLESS "SELECT json_group_array(hex(zeroblob(1000))) FROM n",
        "SELECT printf('%.*c', 200000, 'a') REGEXP '^(a|b)*$'"};
    (void)state;
    limits.memory = MIB;
    for (size_t i = 0; i < DBR_COUNT(reads); i++) {
        assert_stopped(query(reads[i]), DEBROS_REASON_MAX_MEMORY, "max_memory, 1048576");
        assert_stopped(stream(reads[i]), DEBROS_REASON_MAX_MEMORY, "max_memory");
        const debros_statement list[] = {{.sql = "INSERT INTO t(b) VALUES(1)"},
                                         {.sql = reads[i]}};
        assert_stopped(exec_list(list, 2), DEBROS_REASON_MAX_MEMORY, "statement 2: ");
    }
    assert_stopped(exec("INSERT INTO t(b) VALUES(1), (zeroblob(9e6) || 1)"),
                   DEBROS_REASON_MAX_MEMORY, "max_memory");
    /* What is given back does not count. */
    assert_reply(query(ENDLESS "SELECT hex(zeroblob(1e5 + i)) IS NULL FROM n LIMIT 100"),
                 0, "");
}

static void committed_entries_have_no_limits(void **state)
{
    (void)state;
    limits = (struct dbr_statement_limits){.time_ms = 1000, .memory = MIB};
    assert_stopped(exec(LARGE), DEBROS_REASON_MAX_MEMORY, "max_memory");
    assert_reply(exec("SELECT 1"), 0, "");
    dbr_usage_set(dbr_namespace_find(f.store, "default")->db, &limits, NULL, tick, NULL);
    fixture_must(&f, "default", LARGE);
}

static void a_full_pool_stops_only_large_statements(void **state)
{
    (void)state;
    limits = (struct dbr_statement_limits){.time_ms = 30, .memory = 100 * MIB};
    pool->all = pool->writes = DBR_USAGE_POOL;
    assert_reply(query("SELECT length(zeroblob(6e6) || 1)"), 0, "");
    assert_reply(exec("SELECT length(zeroblob(6e6) || 1)"), 0, "");
    assert_stopped(query(LARGE), DEBROS_REASON_MAX_MEMORY, "other large statements");
    assert_stopped(exec(LARGE), DEBROS_REASON_MAX_MEMORY, "other large statements");
    pool->writes = 0;
    assert_reply(exec(LARGE), 0, ""); /* reads do not stop a write */
    pool->all -= DBR_USAGE_POOL;
}

static int n_waits;

static void free_pool_for_a_waiting_read(void)
{
    const struct dbr_db *db = dbr_namespace_find(f.store, "default")->readers[0];
    if (!db->usage.is_running && db->usage.wanted != 0 && pool->all >= DBR_USAGE_POOL) {
        pool->all -= DBR_USAGE_POOL;
        pool->writes = 0;
        n_waits++;
    }
}

static void write_beside_a_large_read(void)
{
    if (n_waits == 0 && pool->all > 0 && pool->writes == 0) {
        pool->all += DBR_USAGE_POOL;
        pool->writes = DBR_USAGE_POOL;
    }
    free_pool_for_a_waiting_read();
}

static void a_large_read_waits_for_room_and_starts_again(void **state)
{
    static const char rows[] = "SELECT 1 UNION ALL " LARGE;
    (void)state;
    limits = (struct dbr_statement_limits){.time_ms = 1000, .memory = 100 * MIB};
    (void)query("SELECT 1");
    on_clock = free_pool_for_a_waiting_read;
    n_waits = 0;
    pool->all = DBR_USAGE_POOL;
    assert_reply(query(rows), 0, "");
    assert_int_equal(f.query->reply->results->n_rows, 2);
    assert_int_equal(n_waits, 1);

    on_clock = write_beside_a_large_read;
    n_waits = 0;
    assert_reply(query(ENDLESS "SELECT (zeroblob(20e6) || 1) IS NULL FROM n LIMIT 500"),
                 0, "");
    assert_int_equal(f.query->reply->results->n_rows, 500);
    assert_int_equal(n_waits, 1);
}

static void an_open_result_keeps_its_share_of_the_pool(void **state)
{
    static const char sql[] = ENDLESS "SELECT typeof(zeroblob(9e6 + i) || i) FROM n";
    (void)state;
    limits.memory = 100 * MIB;
    debros_value id = dbr_sql_integer(id_of(stream(sql)));
    assert_in_range(pool->all, MIB, 20 * MIB);
    assert_reply(ask(&(debros_statement){DBR_COMMAND(DBR_CMD_ROWS_END), &id, 1}), 0, "");
}

static void large_prepared_statements_are_not_kept(void **state)
{
    struct dbr_buf sql = {0};
    int bytes = 0;
    int unused = 0;
    (void)state;
    limits.memory = 100 * MIB;
    dbr_buf_str(&sql, "SELECT 0 IN (0");
    for (int i = 0; i < 20000; i++) {
        dbr_buf_str(&sql, ",1");
    }
    for (int i = 0; i < 12; i++) {
        size_t len = sql.len;
        dbr_buf_printf(&sql, ",%d)%c", i, 0);
        assert_reply(query((const char *)sql.data), 0, "");
        sql.len = len;
    }
    sqlite3 *reader = dbr_namespace_find(f.store, "default")->readers[0]->sql;
    (void)sqlite3_db_status(reader, SQLITE_DBSTATUS_STMT_USED, &bytes, &unused, 0);
    assert_in_range(bytes, 1, 2 * MIB);
    dbr_buf_finish(&sql);
}

static void long_comments_are_not_kept(void **state)
{
    struct dbr_buf sql = {0};
    size_t bytes = 0;
    (void)state;
    for (int i = 0; i < 10; i++) { /* each one twice, so that the cache grows */
        sql.len = 0;
        dbr_buf_printf(&sql, "SELECT %d; -- %600000d%c", i / 2, 0, 0);
        assert_reply(query((const char *)sql.data), 0, "");
    }
    const struct dbr_db *db = dbr_namespace_find(f.store, "default")->readers[0];
    for (const struct dbr_cached *c = db->cache.table; c != NULL; c = c->hh.next) {
        bytes += c->len;
    }
    assert_in_range(bytes, 1, 2 * MIB);
    dbr_buf_finish(&sql);
}

static bool check_lock_in_pause(void *data)
{
    sqlite3_mutex *lock = sqlite3_mutex_alloc(SQLITE_MUTEX_STATIC_MEM);
    assert_int_equal(sqlite3_mutex_try(lock), SQLITE_OK);
    sqlite3_mutex_leave(lock);
    return ++*(int *)data < 3;
}

static void a_read_never_pauses_with_the_lock_of_the_allocator(void **state)
{
    int n_looks = 0;
    (void)state;
    struct dbr_query_job *job = dbr_query_job_create(
        1, "default",
        &(debros_statement){.sql = LARGE " UNION ALL SELECT * FROM (" ENDLESS
                                         "SELECT max(i) FROM n)"});
    job->lane = (struct dbr_query_lane){check_lock_in_pause, &n_looks};
    dbr_store_query(f.store, job, 0);
    assert_int_equal(n_looks, 3);
    dbr_query_job_destroy(job);
}

static void a_large_value_leaves_the_node_thread(void **state)
{
    debros_value size = dbr_sql_integer(1);
    const debros_statement statement = {"SELECT length(zeroblob(?) || 1)", &size, 1};
    (void)state;
    assert_reply(ask(&statement), 0, "");
    for (int i = 0; i < 2; i++) {
        size.as.integer = i == 0 ? 1000 : 9 * MIB;
        struct dbr_query_job *job = dbr_query_job_create(1, "default", &statement);
        assert_int_equal(dbr_store_query_quick(f.store, job), i == 0);
        dbr_query_job_destroy(job);
    }
}

/* ---- Files ------------------------------------------------------------------------- */

static void each_kind_of_temporary_file_ends_at_max_temp(void **state)
{
    static const char *const reads[] = {
        ENDLESS "SELECT zeroblob(3000) || i AS v FROM n ORDER BY v",
        ENDLESS "SELECT count(DISTINCT zeroblob(3000) || i) FROM n",
        "WITH RECURSIVE q(v) AS (SELECT zeroblob(3000) UNION ALL SELECT v FROM q, "
        "(VALUES(1), (2))) SELECT count(*) FROM q"};
    (void)state;
    limits.temp = MIB;
    for (size_t i = 0; i < DBR_COUNT(reads); i++) {
        assert_stopped(query(reads[i]), DEBROS_REASON_MAX_TEMP, "max_temp, 1048576");
        assert_stopped(exec(reads[i]), DEBROS_REASON_MAX_TEMP, "max_temp, 1048576");
    }
    assert_stopped(exec(ENDLESS "INSERT INTO t(b) SELECT zeroblob(3000) || i AS v FROM n "
                                "ORDER BY v"),
                   DEBROS_REASON_MAX_TEMP, "max_temp");
    assert_int_equal(dbr_vfs_temporary_size(f.store->vfs), 0);
}

/* They grow although the database does not. */
static void the_row_changes_of_a_statement_end_at_max_temp(void **state)
{
    const debros_value create[3] = {dbr_sql_text("s")};
    const debros_value table[] = {create[0], dbr_sql_text("t"), dbr_sql_integer(1)};
    const debros_statement both[] = {{DBR_COMMAND(DBR_CMD_STREAM_CREATE), create, 3},
                                     {DBR_COMMAND(DBR_CMD_STREAM_CAPTURE), table, 3}};
    (void)state;
    assert_reply(exec_list(both, 2), 0, "");
    limits.temp = MIB;
    assert_stopped(
        exec(ENDLESS "REPLACE INTO t(a, b) SELECT -1, zeroblob(90000) FROM n LIMIT 80"),
        DEBROS_REASON_MAX_TEMP, "max_temp");
    assert_string_equal(leading_rows(&f, "SELECT count(*) FROM t WHERE a = -1"), "0");
    assert_int_equal(dbr_vfs_temporary_size(f.store->vfs), 0);
}

static void a_large_database_may_sort_and_be_copied_by_default(void **state)
{
    static const char sort[] =
        "SELECT count(*) FROM (SELECT b FROM t ORDER BY b LIMIT -1 "
        "OFFSET 1)";
    (void)state;
    (void)leading_write(
        &f, NULL, ENDLESS "INSERT INTO t(b) SELECT randomblob(500) FROM n LIMIT 9000");
    for (int is_default = 0; is_default < 2; is_default++) {
        int reason = is_default ? 0 : DEBROS_REASON_MAX_TEMP;
        limits = (struct dbr_statement_limits){.time_ms = 1000000};
        *(is_default ? &limits.temp_beyond_size : &limits.temp) = MIB;
        assert_int_equal(query(sort)->reason, reason);
        debros_value id =
            dbr_sql_integer(id_of(query(DBR_COMMAND(DBR_CMD_BACKUP_BEGIN))));
        const debros_statement copy = {DBR_COMMAND(DBR_CMD_BACKUP_COPY), &id, 1};
        assert_int_equal(ask(&copy)->reason, reason);
    }
}

#define ROWS_3MB                                                                         \
    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1000) "        \
    "SELECT zeroblob(3000) || i AS b FROM n ORDER BY -i"
/* A newer SQLite leaves a column out of the sort if nothing reads it. */
#define SORT_SOME "SELECT count(b) FROM (" ROWS_3MB " LIMIT -1 OFFSET 1)"

static int64_t spilled(void)
{
    return dbr_spill_total(&dbr_namespace_find(f.store, "default")->db->usage.spill);
}

static const struct dbr_sql_reply *command(const char *sql, int64_t id)
{
    debros_value param = dbr_sql_integer(id);
    return ask(&(debros_statement){sql, &param, 1});
}

static void *end_stream(void *id)
{
    (void)command(DBR_COMMAND(DBR_CMD_ROWS_END), *(int64_t *)id);
    return NULL;
}

static void the_temporary_files_of_a_namespace_count_together(void **state)
{
    pthread_t thread;
    (void)state;
    limits.temp = 4 * MIB;
    int64_t first = id_of(stream(ROWS_3MB));
    int64_t one = spilled();
    assert_in_range(one, 3000000, 3100000);
    (void)id_of(stream(ROWS_3MB));
    assert_stopped(stream(ROWS_3MB), DEBROS_REASON_MAX_TEMP, "2 times max_temp");
    assert_stopped(exec(SORT_SOME), DEBROS_REASON_MAX_TEMP, "2 times max_temp");
    assert_int_equal(spilled(), 2 * one);

    /* Another namespace has its own sum, and an operator without a limit is in none. */
    struct dbr_spill other;
    assert_int_equal(dbr_spill_open(&other, f.store->vfs, "db/other.db"), 0);
    assert_int_equal(dbr_spill_total(&other), 0);
    dbr_spill_close(&other);
    limits.temp = 0;
    (void)id_of(stream(ROWS_3MB));
    assert_int_equal(spilled(), 2 * one);

    assert_int_equal(pthread_create(&thread, NULL, end_stream, &first), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(spilled(), one);
    limits.temp = 4 * MIB;
    (void)id_of(stream(ROWS_3MB));
}

static void copies_count_until_their_end_and_journals_until_the_commit(void **state)
{
    /* The journal gets the pages that are changed for the second time. */
    static const debros_statement writes[] = {
        {.sql = "UPDATE t SET b = randomblob(3000) WHERE b != 'other'"},
        {.sql = "UPDATE t SET a = a + 1000, b = randomblob(3000) WHERE b != 'other'"},
        {.sql = "DELETE FROM t WHERE b != 'other'"}};
    struct dbr_spill others;
    (void)state;
    (void)leading_write(
        &f, NULL, ENDLESS "INSERT INTO t(b) SELECT randomblob(3000) FROM n LIMIT 200");
    limits = (struct dbr_statement_limits){.time_ms = 1000000, .temp = MIB};
    assert_reply(exec_list(writes, DBR_COUNT(writes)), 0, "");
    assert_int_equal(spilled(), 0);

    int64_t first = id_of(query(DBR_COMMAND(DBR_CMD_BACKUP_BEGIN)));
    assert_reply(command(DBR_COMMAND(DBR_CMD_BACKUP_COPY), first), 0, "");
    assert_in_range(spilled(), 800000, MIB); /* it has the free pages too */
    assert_int_equal(dbr_spill_open(&others, f.store->vfs, "db/default.db"), 0);
    dbr_spill_add(&others, MIB);
    int64_t second = id_of(query(DBR_COMMAND(DBR_CMD_BACKUP_BEGIN)));
    assert_stopped(command(DBR_COMMAND(DBR_CMD_BACKUP_COPY), second),
                   DEBROS_REASON_MAX_TEMP, "2 times max_temp");
    dbr_spill_close(&others);
    assert_reply(command(DBR_COMMAND(DBR_CMD_BACKUP_END), first), 0, "");
    assert_int_equal(spilled(), 0);
}

/* Writes can use `bytes` from now on. */
static void set_room(uint64_t bytes)
{
    assert_int_equal(fixture_job(&f, DBR_APPLY_MEASURE, 0), 0);
    struct dbr_disk disk = f.job->report.disk;
    sim_disk_set_size(f.disk, sim_disk_used(f.disk) + disk.reserve + disk.owed + bytes);
}

static void a_tenant_leaves_half_of_the_room_to_other_namespaces(void **state)
{
    struct dbr_namespace *other = NULL;
    (void)state;
    f.store->config.disk_reserve = MIB;
    limits = (struct dbr_statement_limits){.time_ms = 1000000, .temp = 100 * MIB};
    set_room(4 * MIB);
    assert_reply(query(SORT_SOME), 0, ""); /* it is alone */

    assert_int_equal(dbr_namespace_open(f.store, "other", 0, &other, NULL), 0);
    set_room(4 * MIB);
    assert_stopped(query(SORT_SOME), DEBROS_REASON_MAX_TEMP, "half of the free disk");
    assert_stopped(exec(SORT_SOME), DEBROS_REASON_MAX_TEMP, "half of the free disk");
    limits.time_ms = 0;
    assert_reply(query(SORT_SOME), 0, ""); /* an operator */

    limits.time_ms = 1000000;
    set_room(8 * MIB);
    (void)id_of(stream(ROWS_3MB));
    assert_stopped(stream(ROWS_3MB), DEBROS_REASON_MAX_TEMP, "half of the free disk");

    f.store->config.disk_reserve = 8 * MIB;
    set_room(0);
    assert_reply(query(SORT_SOME), 0, ""); /* small files */
}

static void a_write_stops_above_max_size(void **state)
{
    (void)state;
    fixture_must(&f, "_system",
                 "INSERT INTO cluster VALUES('ns:default:max_size', 1048576)");
    assert_stopped(exec(ENDLESS "INSERT INTO t(b) SELECT zeroblob(3000) FROM n"),
                   DEBROS_REASON_DATABASE_FULL, "more than 2097152 bytes");
    assert_stopped(exec("INSERT INTO t(b) VALUES(zeroblob(60e6))"),
                   DEBROS_REASON_DATABASE_FULL, "max_size");
    assert_stopped(exec("INSERT INTO t(b) VALUES(zeroblob(2.2e6))"),
                   DEBROS_REASON_DATABASE_FULL, "its limit is 1048576");
    assert_reply(exec("INSERT INTO t(b) VALUES(zeroblob(1.5e6))"), 0, "");
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
}

static void a_write_stops_above_the_limit_of_the_node(void **state)
{
    (void)state;
    f.store->config.max_database_size = MIB;
    assert_stopped(exec(ENDLESS "INSERT INTO t(b) SELECT zeroblob(3000) FROM n"),
                   DEBROS_REASON_DATABASE_FULL, "database.max_database_size");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(endless_statements_end_at_max_time),
        TEST(time_counts_where_sqlite_calls_no_progress_handler),
        TEST(the_parts_of_a_result_share_the_time_without_their_pauses),
        TEST(each_way_to_take_memory_ends_at_max_memory),
        TEST(committed_entries_have_no_limits),
        TEST(a_full_pool_stops_only_large_statements),
        TEST(a_large_read_waits_for_room_and_starts_again),
        TEST(an_open_result_keeps_its_share_of_the_pool),
        TEST_SOAK(TEST(large_prepared_statements_are_not_kept)),
        TEST(long_comments_are_not_kept),
        TEST(a_read_never_pauses_with_the_lock_of_the_allocator),
        TEST(a_large_value_leaves_the_node_thread),
        TEST(each_kind_of_temporary_file_ends_at_max_temp),
        TEST(the_row_changes_of_a_statement_end_at_max_temp),
        TEST(a_large_database_may_sort_and_be_copied_by_default),
        TEST(the_temporary_files_of_a_namespace_count_together),
        TEST(copies_count_until_their_end_and_journals_until_the_commit),
        TEST(a_tenant_leaves_half_of_the_room_to_other_namespaces),
        TEST(a_write_stops_above_max_size),
        TEST(a_write_stops_above_the_limit_of_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
