/* The leader has a newer SQLite: its functions take more arguments. */
#include "db/unreadable.h"

#include "store/internal.h"
#include "store/leading.h"

#define TEN   "1, 1, 1, 1, 1, 1, 1, 1, 1, 1, "
#define NEWER "max(" TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN "1)"
#define VIEW  "CREATE VIEW \"the \"\"v\" AS SELECT " NEWER

static struct fixture newer;
static struct fixture older;

static int lower_limit(unsigned event, void *sql, void *stmt, void *unused)
{
    (void)event;
    (void)stmt;
    (void)unused;
    (void)sqlite3_limit(sql, SQLITE_LIMIT_FUNCTION_ARG, 100);
    return 0;
}

/* Each connection of a store is old from its first row on, also one of the schema. */
static int make_old(sqlite3 *sql, char **error, const void *api)
{
    (void)error;
    (void)api;
    return sqlite3_trace_v2(sql, SQLITE_TRACE_ROW, lower_limit, sql);
}

static void newer_writes(const char *sql)
{
    struct dbr_db *db = dbr_namespace_find(newer.store, "default")->db;
    (void)sqlite3_trace_v2(db->sql, 0, NULL, NULL);
    (void)sqlite3_limit(db->sql, SQLITE_LIMIT_FUNCTION_ARG, 101);
    leading_write(&newer, &older, sql);
    assert_reply(newer.job->outcomes->reply, 0, "");
}

static const struct dbr_sql_reply *older_runs(const debros_statement *list, size_t n)
{
    older.seq += 1000;
    struct dbr_sql_transaction t = fixture_transaction(&older, "default", list, n);
    struct dbr_apply_job *job = leading_run_entry(
        &older, fixture_entry_by(DBR_FEATURE_KNOWN, older.index + 1, &t, 1));
    assert_string_equal(job->detail.text, "");
    assert_int_equal(leading_commit(&older, job), 0);
    dbr_apply_job_destroy(job);
    return older.job->outcomes->reply;
}

static const struct dbr_sql_reply *older_writes(const char *sql)
{
    return older_runs(&(debros_statement){.sql = sql}, 1);
}

static void assert_refused(const struct dbr_sql_reply *reply)
{
    assert_non_null(strstr(reply->detail, "too many arguments on function max: update"));
    assert_int_equal(reply->status, DEBROS_ESTATE);
}

static const char *rows(const char *sql)
{
    return fixture_rows(&older, "default", sql);
}

static int setup(void **state)
{
    (void)state;
    struct fixture *both[] = {&newer, &older};
    for (int i = 0; i < 2; i++) {
        leading_open(both[i]);
        fixture_must(both[i], "_system",
                     "CREATE TABLE IF NOT EXISTS cluster(key, value)");
        fixture_must(both[i], "_system",
                     "INSERT INTO cluster VALUES('ns:default:erasing', 1)");
    }
    newer_writes("INSERT INTO t VALUES(1, 1)");
    assert_string_equal(rows("SELECT count(*) FROM t"), "1");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_finish(&newer);
    fixture_finish(&older);
    return 0;
}

static void a_follower_goes_on_with_each_kind_of_object(void **state)
{
    (void)state;
    static const char *const objects[][2] = {
        {"CREATE VIEW x AS SELECT " NEWER, "DROP VIEW x"},
        {"CREATE INDEX x ON t(b + " NEWER ")", "DROP INDEX x"},
        {"CREATE TABLE x(a UNIQUE CHECK (a > " NEWER "))", "DROP TABLE x"},
        {"CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT " NEWER "; END",
         "DROP TRIGGER x"}};
    for (size_t i = 0; i < DBR_COUNT(objects); i++) {
        newer_writes(objects[i][0]);
        assert_int_equal(older.job->report.unreadable.n, 1);
        assert_string_equal(older.job->report.unreadable.ns, "default");
        assert_non_null(strstr(older.job->report.unreadable.why, "(x)"));
        newer_writes("INSERT INTO t(b) VALUES(2)");
        assert_string_equal(rows("SELECT count(*) FROM t WHERE b = 2"), "1");
        fixture_reopen(&older);
        assert_int_equal(dbr_store_unreadable(older.store).n, 1);
        assert_refused(fixture_query(&older, "default", "SELECT * FROM x"));
        assert_refused(fixture_query(&older, "default", "PRAGMA index_list(t)"));
        assert_refused(
            fixture_query(&older, "default", "SELECT * FROM pragma_table_list"));
        newer_writes("DELETE FROM t WHERE b = 2");
        newer_writes(objects[i][1]);
        assert_int_equal(older.job->report.unreadable.n, 0);
        assert_string_equal(rows("PRAGMA integrity_check"), "ok");
    }
}

static void assert_snapshot_is_taken(struct fixture *from)
{
    static struct fixture to;
    struct dbr_buf bytes = dbr_buf_take(&from->bulk->data);
    struct dbr_log_op op = {.type = DBR_LOG_INSTALL,
                            .seq = 1,
                            .index = from->index,
                            .term = 1,
                            .descriptor = test_view(bytes)};
    fixture_init(&to);
    assert_int_equal(fixture_receive(&to, from, test_view(bytes), UINT64_MAX), 0);
    assert_int_equal(fixture_verify(&to), 0);
    assert_int_equal(dbr_store_write_log(to.store, &op, &to.detail), 0);
    assert_int_equal(fixture_job(&to, DBR_APPLY_RESTORE, from->index), 0);
    assert_int_equal(to.job->report.unreadable.n, 1);
    assert_string_equal(fixture_rows(&to, "default", "SELECT count(*) FROM t"), "1");
    fixture_finish(&to);
    dbr_buf_finish(&bytes);
}

static void checkpoints_snapshots_and_backups_work(void **state)
{
    (void)state;
    newer_writes(VIEW);
    assert_int_equal(fixture_job(&older, DBR_APPLY_CHECKPOINT, older.index), 0);
    assert_int_equal(fixture_copy(&older), 0);
    assert_snapshot_is_taken(&older);
    const struct dbr_sql_reply *reply =
        fixture_query(&older, "default", DBR_COMMAND(DBR_CMD_BACKUP_BEGIN));
    assert_reply(reply, 0, "");
    debros_value id = reply->results[0].cells[0];
    struct dbr_query_job *job = dbr_query_job_create(
        1, "default", &(debros_statement){DBR_COMMAND(DBR_CMD_BACKUP_COPY), &id, 1});
    dbr_store_query(older.store, job, 0);
    assert_reply(job->reply, 0, "");
    assert_int_equal(job->reply->results[0].cells[0].as.integer, 0);
    dbr_query_job_destroy(job);
}

static void a_leader_refuses_sql_and_keeps_the_keys(void **state)
{
    (void)state;
    static const char *const refused[] = {
        "INSERT INTO t VALUES(2, 2)", "VACUUM",      "CREATE TABLE x(a)",
        "DROP VIEW IF EXISTS x",      "DROP VIEW t", "DROP TRIGGER x y"};
    newer_writes("CREATE INDEX x ON t(b + " NEWER ")");
    for (size_t i = 0; i < DBR_COUNT(refused); i++) {
        assert_refused(older_writes(refused[i]));
    }
    const debros_value put[] = {dbr_sql_blob("k", 1), dbr_sql_blob("v", 1),
                                dbr_sql_integer(1)};
    const debros_value expire[] = {dbr_sql_integer(INT64_MAX), dbr_sql_integer(10)};
    assert_reply(
        older_runs(&(debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT_TTL), put, 3}, 1), 0,
        "");
    assert_int_not_equal(older.job->report.expiry.due_ms, 0);
    assert_reply(
        older_runs(&(debros_statement){DBR_COMMAND(DBR_CMD_KV_EXPIRE), expire, 2}, 1), 0,
        "");
    assert_int_equal(older.job->report.expiry.due_ms, 0);
    assert_reply(older_writes(DBR_COMMAND(DBR_CMD_IMAGE)), 0, "");
    assert_reply(older_writes(DBR_COMMAND(DBR_CMD_ERASE)), 0, "");
    assert_int_equal(older.job->report.unreadable.n, 0);
    assert_string_equal(rows("PRAGMA integrity_check"), "ok");
}

static void a_leader_drops_views_and_triggers(void **state)
{
    (void)state;
    newer_writes(VIEW);
    newer_writes("CREATE TRIGGER y INSTEAD OF DELETE ON [the \"v] BEGIN SELECT 1; END");
    newer_writes("CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT " NEWER "; END");
    const debros_statement two[] = {{.sql = "DROP TRIGGER x"}, {.sql = "SELECT 1"}};
    assert_refused(older_runs(two, 2));
    assert_reply(older_writes("drop view if exists main.\"THE \"\"v\";"), 0, "");
    assert_non_null(strstr(older.job->report.unreadable.why, "(x)"));
    assert_refused(older_writes("DELETE FROM t"));
    assert_reply(older_writes("DROP TRIGGER x"), 0, "");
    assert_int_equal(older.job->report.unreadable.n, 0);
    assert_reply(older_writes("INSERT INTO t VALUES(2, 2)"), 0, "");
    assert_string_equal(
        rows("SELECT name FROM sqlite_schema WHERE name NOT LIKE '%debros%'"), "t");
    assert_string_equal(rows("PRAGMA integrity_check"), "ok");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_follower_goes_on_with_each_kind_of_object),
        TEST(checkpoints_snapshots_and_backups_work),
        TEST(a_leader_refuses_sql_and_keeps_the_keys),
        TEST(a_leader_drops_views_and_triggers),
    };
    (void)sqlite3_auto_extension((void (*)(void))make_old);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
