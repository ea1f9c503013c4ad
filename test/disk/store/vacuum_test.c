#include "vfs/vfs_file.h"
#include "leading.h"
#include "store/internal.h"

static uint64_t size_of(const struct fixture *f)
{
    return f->job->report.database_size;
}

static void room_of_deleted_rows_comes_back(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    fixture_must(&f, "default", "CREATE TABLE t(a)");
    fixture_must(&f, "default",
                 "INSERT INTO t WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
                 "FROM n LIMIT 300) SELECT randomblob(2000) FROM n");
    fixture_must(&f, "default", "DELETE FROM t WHERE rowid > 3");
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, 0), 0);
    uint64_t before = size_of(&f);
    fixture_must(&f, "default", " -- at last\n vacuum ;");
    assert_true(size_of(&f) + 500000 < before);
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "3");
    fixture_crash(&f);
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "3");
    fixture_finish(&f);
}

/* Its neighbours in a batch stay, and it is answered once. */
static void it_stands_between_others(void **state)
{
    (void)state;
    const debros_statement list[] = {{.sql = "CREATE TABLE t(a)"},
                                     {.sql = "VACUUM"},
                                     {.sql = "INSERT INTO t VALUES(1)"}};
    struct fixture f;
    fixture_init_default(&f);
    struct dbr_sql_transaction t[3];
    for (int i = 0; i < 3; i++) {
        t[i] = fixture_transaction(&f, "default", &list[i], 1);
    }
    struct dbr_apply_entry *first = fixture_entry(f.index + 1, t, 2);
    first->next = fixture_entry(f.index + 2, &t[2], 1);
    assert_int_equal(fixture_apply(&f, first), 0);
    int answers = 0;
    for (const struct dbr_apply_outcome *o = f.job->outcomes; o != NULL; o = o->next) {
        assert_reply(o->reply, 0, "");
        answers++;
    }
    assert_int_equal(answers, 3);
    assert_string_equal(fixture_rows(&f, "default", "SELECT a FROM t"), "1");
    fixture_finish(&f);
}

static void with_others_in_one_transaction_it_is_refused(void **state)
{
    (void)state;
    const debros_statement list[] = {{.sql = "CREATE TABLE t(a)"}, {.sql = "VACUUM"}};
    struct fixture f;
    fixture_init_default(&f);
    const struct dbr_sql_reply *reply = fixture_exec_list(&f, "default", list, 2);
    assert_int_equal(reply->status, DEBROS_EACCES);
    assert_non_null(strstr(reply->detail, "send it alone"));
    fixture_must(&f, "default", "CREATE TABLE t(a)");
    fixture_finish(&f);
}

static struct dbr_apply_request request;
static struct dbr_vfs_progress on_read;
static unsigned reads_left;

static int count_read(void *data)
{
    (void)data;
    if (reads_left > 0 && --reads_left == 0) {
        atomic_store(&request.is_abandoned, true);
    }
    return on_read.call(on_read.data);
}

/* Nobody waits for it after so many reads of a page. */
static struct dbr_apply_job *run_until(struct fixture *f, unsigned reads)
{
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXECUTE);
    struct dbr_vfs_progress counting = {count_read, NULL};
    sqlite3_file *file = NULL;
    (void)leading_write(f, NULL, "DELETE FROM t WHERE a = 0"); /* a new connection */
    sqlite3 *sql = dbr_namespace_find(f->store, "default")->db->sql;
    (void)sqlite3_db_release_memory(sql);
    (void)sqlite3_file_control(sql, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    on_read = ((struct vfs_file *)file)->progress;
    ((struct vfs_file *)file)->progress = counting;
    reads_left = reads;
    atomic_store(&request.is_abandoned, false);
    job->write.term = 1;
    job->write.after = f->index;
    leading_give(job, fixture_statement(f, f->index + 1, "default", "VACUUM"));
    job->write.requests = &request;
    job->write.n_requests = 1;
    dbr_store_apply(f->store, job);
    return job;
}

/* SQLite reads the 1,000 pages twice: to build the new file, and when it copies back. */
static void it_stops_when_nobody_waits(void **state)
{
    static const char count[] = "SELECT count(*) FROM t";
    static const char free_pages[] = "PRAGMA freelist_count";
    (void)state;
    struct fixture f;
    leading_open(&f);
    fixture_must(&f, "default",
                 "INSERT INTO t(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT "
                 "i + 1 FROM n LIMIT 1200) SELECT randomblob(3000) FROM n");
    fixture_must(&f, "default", "DELETE FROM t WHERE a <= 200");
    for (unsigned reads = 20; reads < 1800; reads += 400) {
        struct dbr_apply_job *job = run_until(&f, reads);
        assert_int_equal(job->status, DEBROS_ECANCELED);
        assert_null(job->write.parts);
        dbr_apply_job_destroy(job);
        assert_string_equal(fixture_rows(&f, "default", count), "1000");
        assert_string_not_equal(fixture_rows(&f, "default", free_pages), "0");
    }
    (void)leading_write(&f, NULL, "VACUUM");
    assert_string_equal(fixture_rows(&f, "default", count), "1000");
    assert_string_equal(fixture_rows(&f, "default", free_pages), "0");
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
    fixture_finish(&f);
}

/* Its connection remembers the request of the last write that it has proposed. */
static void a_committed_entry_is_never_stopped(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    for (int i = 0; i < 4; i++) {
        fixture_must(&f, "default", LEADING_LARGE);
    }
    fixture_must(&f, "default", "DELETE FROM t WHERE a <= 20");
    struct dbr_db *db = dbr_namespace_find(f.store, "default")->db;
    atomic_store(&request.is_abandoned, true);
    db->deadline.canceled = &request.is_abandoned;
    db->units_left = 0;
    fixture_must(&f, "default", "VACUUM");
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA freelist_count"), "0");
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(room_of_deleted_rows_comes_back),
        cmocka_unit_test(it_stands_between_others),
        cmocka_unit_test(it_stops_when_nobody_waits),
        cmocka_unit_test(a_committed_entry_is_never_stopped),
        cmocka_unit_test(with_others_in_one_transaction_it_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
