#include "store/write/proposed.h"

#include "leading.h"

static const char insert[] = "INSERT INTO t(b) VALUES(7)";
static const char look[] = "SELECT * FROM t";

/* The only outcome of the entries that were applied last. */
static const struct dbr_sql_reply *outcome(const struct fixture *f)
{
    assert_non_null(f->job->outcomes);
    assert_null(f->job->outcomes->next);
    return f->job->outcomes->reply;
}

static void readers_see_a_write_once_it_is_committed(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    struct dbr_apply_job *job = leading_run(&f, insert);
    assert_null(job->outcomes);
    assert_int_equal(job->report.applied, f.index);
    assert_string_equal(fixture_rows(&f, "default", look), "");
    assert_int_equal(leading_commit(&f, job), 0);
    assert_reply(outcome(&f), 0, "");
    assert_int_equal(outcome(&f)->results[0].last_insert_id, 1);
    assert_int_equal(f.job->report.applied, f.index);
    assert_string_equal(fixture_rows(&f, "default", look), "1|7");
    dbr_apply_job_destroy(job);
    fixture_finish(&f);
}

/* As the log gets them while others wait for their majority. */
static void each_runs_on_top_of_those_before(void **state)
{
    static const char *const seen[] = {"1|7", "1|8", "1|8;2|1"};
    static const char *const writes[] = {insert, "UPDATE t SET b = b + 1",
                                         "INSERT INTO t(b) SELECT count(*) FROM t"};
    struct dbr_apply_job *jobs[DBR_COUNT(writes)];
    (void)state;
    struct fixture f;
    leading_open(&f);
    uint64_t committed = f.index;
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        jobs[i] = leading_run(&f, writes[i]);
        f.index++;
    }
    assert_string_equal(fixture_rows(&f, "default", look), "");
    f.index = committed;
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        assert_int_equal(leading_commit(&f, jobs[i]), 0);
        assert_int_equal(outcome(&f)->results[0].rows_affected, 1);
        assert_string_equal(fixture_rows(&f, "default", look), seen[i]);
        dbr_apply_job_destroy(jobs[i]);
    }
    fixture_finish(&f);
}

static void another_entry_in_its_place_leaves_no_trace(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    dbr_apply_job_destroy(leading_run(&f, insert));
    f.index++; /* and one on top of it */
    dbr_apply_job_destroy(leading_run(&f, insert));
    struct dbr_apply_entry *entry =
        fixture_statement(&f, f.index, "default", "INSERT INTO t(b) VALUES(8)");
    entry->term = 2;
    assert_int_equal(fixture_apply(&f, entry), 0);
    assert_int_equal(outcome(&f)->results[0].last_insert_id, 1);
    assert_string_equal(fixture_rows(&f, "default", look), "1|8");
    assert_int_equal(leading_write(&f, NULL, insert), 1);
    assert_string_equal(fixture_rows(&f, "default", look), "1|8;2|7");
    fixture_finish(&f);
}

/* It did not get into the log, and its requests run again: the job says so. */
static void what_the_log_never_got_runs_anew(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    struct dbr_apply_entry *first = fixture_statement(&f, f.index + 1, "default", insert);
    struct dbr_apply_entry *again =
        dbr_apply_entry_create(first->index, 1, true, first->data);
    struct dbr_apply_job *lost = leading_run_entry(&f, first);
    assert_non_null(lost->write.parts);
    struct dbr_apply_job *job = leading_run_entry(&f, again);
    assert_int_equal(job->status, 0);
    assert_int_equal(leading_commit(&f, job), 0);
    assert_false(outcome(&f)->is_recalled);
    assert_string_equal(fixture_rows(&f, "default", look), "1|7");
    dbr_apply_job_destroy(job);
    dbr_apply_job_destroy(lost);
    fixture_finish(&f);
}

/* Its sender did not hear the answer. */
static void a_request_that_comes_twice_happens_once(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    assert_int_equal(leading_write(&f, NULL, insert), 1);
    f.seq--;
    struct dbr_apply_job *job = leading_run(&f, insert);
    assert_int_equal(leading_commit(&f, job), 0);
    assert_true(outcome(&f)->is_recalled);
    assert_int_equal(outcome(&f)->results[0].last_insert_id, 1);
    assert_string_equal(fixture_rows(&f, "default", look), "1|7");
    dbr_apply_job_destroy(job);
    fixture_finish(&f);
}

static const char returning[] = "INSERT INTO t(b) VALUES(7) RETURNING a + 1 AS next";

static void assert_row_of(const struct fixture *f, uint64_t index)
{
    const struct dbr_sql_reply *reply = outcome(f);
    assert_reply(reply, 0, "");
    assert_int_equal(reply->index, index);
    assert_int_equal(reply->results[0].n_rows, 1);
    assert_string_equal(reply->results[0].columns[0], "next");
    assert_int_equal(reply->results[0].cells[0].as.integer, 2);
}

/* The leader is gone, and the client asks the next one, which has the log's pages. */
static void the_next_leader_has_the_rows(void **state)
{
    (void)state;
    struct fixture f, next;
    leading_open(&f);
    leading_open(&next);
    leading_write(&f, &next, returning);
    next.seq = f.seq - 1;
    leading_write(&next, NULL, returning);
    assert_row_of(&next, f.index);
    assert_string_equal(fixture_rows(&next, "default", look), "1|7");
    fixture_finish(&next);
    fixture_finish(&f);
}

/* The answer is too large, or the request's row has it all. */
static void others_leave_no_answer(void **state)
{
    static const char *const writes[] = {
        insert, "INSERT INTO t(b) VALUES(7) RETURNING zeroblob(4096)",
        "INSERT INTO t(b) VALUES(7) RETURNING zeroblob(4090)", /* with its frame */
        "INSERT INTO t VALUES(1, 1) RETURNING a",              /* fails */
    };
    (void)state;
    struct fixture f;
    leading_open(&f);
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        leading_write(&f, NULL, writes[i]);
        f.seq--;
        leading_write(&f, NULL, writes[i]);
        assert_true(outcome(&f)->is_recalled);
    }
    fixture_finish(&f);
}

/* Sends it twice: the second answer. */
static const struct dbr_sql_reply *write_key_again(struct fixture *f, const char *name)
{
    const debros_value params[] = {{.type = DEBROS_BLOB, .as.bytes = dbr_bytes("k", 1)},
                                   {.type = DEBROS_BLOB, .as.bytes = dbr_bytes("5", 1)}};
    const debros_statement statement = {.sql = name, .params = params, .n_params = 2};
    struct dbr_sql_transaction t = fixture_transaction(f, "default", &statement, 1);
    for (int i = 0; i < 2; i++) {
        struct dbr_apply_job *job =
            leading_run_entry(f, fixture_entry(f->index + 1, &t, 1));
        assert_int_equal(job->status, 0);
        assert_int_equal(leading_commit(f, job), 0);
        dbr_apply_job_destroy(job);
    }
    assert_reply(outcome(f), 0, "");
    return outcome(f);
}

/* Of a key that was put, the request's row has the version. */
static void values_of_keys_are_saved(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    const struct dbr_sql_reply *reply = write_key_again(&f, DBR_COMMAND(DBR_CMD_KV_PUT));
    assert_true(reply->is_recalled);
    assert_true(reply->results[0].last_insert_id > 0);
    reply = write_key_again(&f, DBR_COMMAND(DBR_CMD_KV_ADD));
    assert_int_equal(reply->results[0].n_rows, 1);
    assert_memory_equal(reply->results[0].cells[1].as.bytes.data, "10", 2);
    fixture_finish(&f);
}

static void rows_wait_for_the_commit_of_both(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    struct dbr_apply_job *first = leading_run(&f, returning);
    uint64_t index = ++f.index;
    f.seq--;
    struct dbr_apply_job *again = leading_run(&f, returning);
    assert_null(again->outcomes);
    f.index--;
    assert_int_equal(leading_commit(&f, first), 0);
    assert_row_of(&f, index);
    assert_int_equal(leading_commit(&f, again), 0);
    assert_row_of(&f, index);
    assert_string_equal(fixture_rows(&f, "default", look), "1|7");
    dbr_apply_job_destroy(again);
    dbr_apply_job_destroy(first);
    fixture_finish(&f);
}

static void what_fails_answers_as_it_did_by_statements(void **state)
{
    static const char *const wrong[] = {
        "INSERT INTO t VALUES(1, 1)",
        "INSERT INTO t VALUES(2, 2), (1, 1)",
        "INSERT INTO nowhere VALUES(1)",
        "UPDATE OR FAIL t SET a = 5",
    };
    (void)state;
    struct fixture f, plain;
    leading_open(&f);
    leading_open(&plain);
    leading_write(&f, NULL, "INSERT INTO t VALUES(1, 1), (3, 3)");
    fixture_must(&plain, "default", "INSERT INTO t VALUES(1, 1), (3, 3)");
    for (size_t i = 0; i < DBR_COUNT(wrong); i++) {
        const struct dbr_sql_reply *expected = fixture_exec(&plain, "default", wrong[i]);
        leading_write(&f, NULL, wrong[i]);
        assert_int_equal(expected->status, DEBROS_ESQL);
        assert_reply(outcome(&f), expected->status, expected->detail);
        assert_int_equal(outcome(&f)->reason, expected->reason);
        assert_int_equal(outcome(&f)->failed, expected->failed);
        assert_string_equal(fixture_rows(&f, "default", look), "1|1;3|3");
    }
    fixture_finish(&plain);
    fixture_finish(&f);
}

/* The log has the entry, and the databases take it from there. */
static void a_crash_before_the_commit_loses_nothing(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    leading_write(&f, NULL, insert);
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, 0), 0);
    struct dbr_apply_job *job = leading_run(&f, insert);
    fixture_crash(&f);
    assert_string_equal(fixture_rows(&f, "default", look), "1|7");
    assert_int_equal(leading_commit(&f, job), 0);
    assert_string_equal(fixture_rows(&f, "default", look), "1|7;2|7");
    dbr_apply_job_destroy(job);
    fixture_finish(&f);
}

static void a_full_disk_at_the_commit_only_delays(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    struct dbr_apply_job *job =
        leading_run(&f, "INSERT INTO t(b) VALUES(zeroblob(9000))");
    sim_disk_set_full(f.disk, true);
    assert_int_equal(fixture_job(&f, DBR_APPLY_MEASURE, 0), 0); /* no page may wait */
    assert_int_equal(leading_commit(&f, job), DEBROS_ENOSPC);
    assert_null(f.job->outcomes);
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "0");
    sim_disk_set_full(f.disk, false);
    dbr_store_apply(f.store, f.job);
    assert_int_equal(f.job->status, 0);
    assert_int_equal(outcome(&f)->results[0].last_insert_id, 1);
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "1");
    dbr_apply_job_destroy(job);
    fixture_finish(&f);
}

/* SQLite cannot commit after a ROLLBACK TO that has undone a virtual table. */
static void assert_nothing_is_left(struct fixture *f, const char *n_rows)
{
    leading_write(f, NULL, "INSERT INTO t(b) VALUES(1)");
    assert_string_equal(fixture_rows(f, "default", "SELECT count(*) FROM t"), n_rows);
    assert_string_equal(
        fixture_rows(f, "default",
                     "SELECT count(*) FROM sqlite_schema WHERE name LIKE 'words%'"),
        "0");
}

static struct dbr_apply_job *run_list(struct fixture *f, const debros_statement *list,
                                      size_t n)
{
    struct dbr_sql_transaction t = fixture_transaction(f, "default", list, n);
    return leading_run_entry(f, fixture_entry(f->index + 1, &t, 1));
}

static void a_virtual_table_goes_with_its_failed_transaction(void **state)
{
    static const debros_statement list[] = {
        {.sql = "CREATE VIRTUAL TABLE words USING fts5(a)"},
        {.sql = "INSERT INTO words VALUES('x')"},
        {.sql = "SELECT * FROM nowhere"}};
    (void)state;
    struct fixture f;
    leading_open(&f);
    struct dbr_apply_job *job = run_list(&f, list, DBR_COUNT(list));
    assert_int_equal(job->status, 0);
    assert_int_equal(leading_commit(&f, job), 0);
    assert_reply(f.job->outcomes->reply, DEBROS_ESQL,
                 "statement 3: no such table: nowhere");
    assert_int_equal(f.job->outcomes->reply->failed, 3);
    dbr_apply_job_destroy(job);
    assert_nothing_is_left(&f, "1");
    fixture_finish(&f);
}

static void what_sqlite_cannot_commit_changes_nothing(void **state)
{
    static const debros_statement list[] = {
        {.sql = "SAVEPOINT a"},
        {.sql = "CREATE VIRTUAL TABLE words USING fts5(a)"},
        {.sql = "INSERT INTO words VALUES('x')"},
        {.sql = "ROLLBACK TO a"}};
    (void)state;
    struct fixture f;
    leading_open(&f);
    struct dbr_apply_job *job = run_list(&f, list, DBR_COUNT(list));
    assert_int_equal(job->status, DEBROS_ESQL);
    dbr_apply_job_destroy(job);
    assert_nothing_is_left(&f, "1");
    fixture_finish(&f);
}

/* VACUUM commits what is before it, and the last one makes the batch run again. By then
 * nobody waits for the first one, so it has no outcome. */
static struct dbr_apply_request requests[3];

static int64_t abandon_the_first_later(void *data)
{
    (void)data;
    atomic_store(&requests[0].is_abandoned, true);
    return 0;
}

static void a_run_that_is_undone_leaves_no_outcome(void **state)
{
    static const debros_statement list[] = {
        {.sql = "INSERT INTO t VALUES(1, 'first') RETURNING a"},
        {.sql = "VACUUM"},
        {.sql = "INSERT OR FAIL INTO t VALUES(2, 'x'), (2, 'y')"}};
    (void)state;
    struct fixture f;
    struct dbr_sql_transaction batch[3];
    leading_open(&f);
    for (size_t i = 0; i < 3; i++) {
        batch[i] = fixture_transaction(&f, "default", &list[i], 1);
    }
    requests[2].limits.time_ms = 60000; /* only this one reads the clock */
    f.store->config.now_ms = abandon_the_first_later;
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXECUTE);
    job->write.term = 1;
    job->write.after = f.index;
    leading_give(job, fixture_entry(f.index + 1, batch, 3));
    job->write.requests = requests;
    job->write.n_requests = 3;
    dbr_store_apply(f.store, job);
    assert_int_equal(job->status, 0);
    assert_int_equal(leading_commit(&f, job), 0);
    for (const struct dbr_apply_outcome *o = f.job->outcomes; o != NULL; o = o->next) {
        assert_false(dbr_sql_key_equal(&o->key, &batch[0].key));
    }
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "0");
    dbr_apply_job_destroy(job);
    fixture_finish(&f);
}

/* The node thread makes no checkpoints, so it must not take every commit. */
static void quick_commits_do_not_let_the_wal_grow(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    for (int i = 0; i < DBR_APPLY_WAL_PAGES / 40; i++) { /* 50 pages each */
        struct dbr_apply_job *job = leading_run(&f, LEADING_LARGE);
        struct dbr_apply_job *commit = dbr_apply_job_create(DBR_APPLY_ENTRIES);
        commit->entries = leading_parts(job, f.index + 1);
        if (!dbr_store_apply_inline(f.store, commit)) {
            dbr_store_apply(f.store, commit);
        }
        assert_true(commit->report.applied > f.index);
        f.index = commit->report.applied;
        dbr_apply_job_destroy(commit);
        dbr_apply_job_destroy(job);
    }
    assert_true(dbr_namespace_find(f.store, "default")->db->wal_pages <
                DBR_APPLY_WAL_PAGES);
    fixture_finish(&f);
}

/* The leader has found no room for it. Its next entry has no transactions. */
static void a_refused_write_does_not_fill_its_namespace(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    f.config.max_database_size = 100000;
    fixture_reopen(&f);
    struct dbr_apply_job *refused = leading_run(&f, LEADING_LARGE);
    assert_non_null(refused->report.full);
    struct dbr_apply_job *job =
        leading_run_entry(&f, fixture_entry(f.index + 1, NULL, 0));
    assert_int_equal(job->status, 0);
    assert_null(job->report.full);
    dbr_apply_job_destroy(job);
    dbr_apply_job_destroy(refused);
    fixture_finish(&f);
}

static void a_lost_write_leaves_neither_its_size_nor_its_deadlines(void **state)
{
    (void)state;
    const debros_value pair[] = {dbr_sql_blob("k", 1), dbr_sql_blob("v", 1),
                                 dbr_sql_integer(9000)};
    const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT_TTL), pair, 3};
    const debros_value no_ttl[] = {pair[0], {.type = DEBROS_NULL}, {.type = DEBROS_NULL}};
    const debros_statement both[] = {{DBR_COMMAND(DBR_CMD_KV_TOUCH), no_ttl, 3},
                                     {.sql = LEADING_LARGE}};
    struct fixture f;
    leading_open(&f);
    f.config.max_database_size = 100000;
    fixture_reopen(&f);
    assert_int_equal(fixture_exec_list(&f, "default", &put, 1)->status, 0);
    uint64_t due_ms = f.job->report.expiry.due_ms;
    struct dbr_sql_transaction t = fixture_transaction(&f, "default", both, 2);
    struct dbr_apply_job *lost = leading_run_entry(&f, fixture_entry(f.index + 1, &t, 1));
    assert_true(lost->report.full != NULL && lost->report.expiry.due_ms == 0);
    dbr_apply_job_destroy(lost);
    struct dbr_apply_entry *other = fixture_entry(f.index + 1, NULL, 0);
    other->term = 2;
    assert_int_equal(fixture_apply(&f, other), 0);
    assert_null(f.job->report.full);
    assert_in_range(f.job->report.expiry.due_ms, 1, due_ms);
    fixture_finish(&f);
}

/* The next leader counts on from the committed clock. If this node leads after it, a
 * later clock would end the locks of that leader early. */
static void a_lost_write_does_not_advance_the_clock(void **state)
{
    (void)state;
    const debros_value pair[] = {dbr_sql_blob("k", 1), dbr_sql_blob("v", 1),
                                 dbr_sql_integer(9000)};
    const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT_TTL), pair, 3};
    struct dbr_apply_job *jobs[3];
    for (size_t n_committed = 0; n_committed <= DBR_COUNT(jobs); n_committed++) {
        struct fixture f;
        leading_open(&f);
        for (size_t i = 0; i < DBR_COUNT(jobs); i++, f.index++) {
            struct dbr_sql_transaction t = fixture_transaction(&f, "default", &put, 1);
            jobs[i] = leading_run_entry(&f, fixture_entry(f.index + 1, &t, 1));
            assert_int_equal(jobs[i]->status, 0);
        }
        f.index -= DBR_COUNT(jobs);
        for (size_t i = 0; i < DBR_COUNT(jobs); i++) {
            assert_int_equal(i < n_committed ? leading_commit(&f, jobs[i]) : 0, 0);
            dbr_apply_job_destroy(jobs[i]);
        }
        struct dbr_apply_entry *other = fixture_entry(f.index + 1, NULL, 0);
        other->term = 2;
        assert_int_equal(fixture_apply(&f, other), 0);
        assert_int_equal(f.job->report.expiry.clock_ms,
                         n_committed == 0 ? 0 : f.index * FIXTURE_CLOCK);
        fixture_finish(&f);
    }
}

static void a_write_in_the_place_of_a_refused_image_is_small(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    leading_write(&f, NULL, LEADING_LARGE);
    struct dbr_apply_job *refused = leading_run(&f, DBR_COMMAND(DBR_CMD_IMAGE));
    struct dbr_apply_job *job = leading_run(&f, insert);
    assert_true(job->write.need.bytes < refused->write.need.bytes / 4);
    dbr_apply_job_destroy(job);
    dbr_apply_job_destroy(refused);
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(readers_see_a_write_once_it_is_committed),
        cmocka_unit_test(quick_commits_do_not_let_the_wal_grow),
        cmocka_unit_test(a_run_that_is_undone_leaves_no_outcome),
        cmocka_unit_test(each_runs_on_top_of_those_before),
        cmocka_unit_test(another_entry_in_its_place_leaves_no_trace),
        cmocka_unit_test(what_the_log_never_got_runs_anew),
        cmocka_unit_test(a_request_that_comes_twice_happens_once),
        cmocka_unit_test(the_next_leader_has_the_rows),
        cmocka_unit_test(others_leave_no_answer),
        cmocka_unit_test(values_of_keys_are_saved),
        cmocka_unit_test(rows_wait_for_the_commit_of_both),
        cmocka_unit_test(what_fails_answers_as_it_did_by_statements),
        cmocka_unit_test(a_crash_before_the_commit_loses_nothing),
        cmocka_unit_test(a_full_disk_at_the_commit_only_delays),
        cmocka_unit_test(a_virtual_table_goes_with_its_failed_transaction),
        cmocka_unit_test(what_sqlite_cannot_commit_changes_nothing),
        cmocka_unit_test(a_refused_write_does_not_fill_its_namespace),
        cmocka_unit_test(a_write_in_the_place_of_a_refused_image_is_small),
        cmocka_unit_test(a_lost_write_leaves_neither_its_size_nor_its_deadlines),
        cmocka_unit_test(a_lost_write_does_not_advance_the_clock),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
