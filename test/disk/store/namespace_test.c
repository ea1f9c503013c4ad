#include "staging.h"
#include "store/internal.h"

static void names(void **state)
{
    (void)state;
    static const char *const good[] = {
        "a", "0", "_system", "a-b_c9",
        "123456789012345678901234567890123456789012345678901234567890123"};
    static const char *const bad[] = {
        "",
        "-a",
        "A",
        "a.b",
        "a/b",
        "..",
        "a b",
        "\xc3\xa4",
        "1234567890123456789012345678901234567890123456789012345678901234"};
    for (size_t i = 0; i < DBR_COUNT(good); i++) {
        assert_true(dbr_namespace_name_ok(good[i]));
    }
    for (size_t i = 0; i < DBR_COUNT(bad); i++) {
        assert_false(dbr_namespace_name_ok(bad[i]));
    }
}

/* Rows of _system that name no namespace do no harm. */
static void strange_rows_are_ignored(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    fixture_must(
        &f, "_system",
        "INSERT INTO namespaces VALUES('../x', 1), ('Big', 1), (NULL, 1), ('neg', -5),"
        " ('zero', 0), ('text', 'abc'), ('_system', 1)");
    assert_int_equal(fixture_query(&f, "zero", "SELECT 1")->status, DEBROS_ENOTFOUND);
    assert_int_equal(fixture_query(&f, "text", "SELECT 1")->status, DEBROS_ENOTFOUND);
    assert_int_equal(fixture_query(&f, "neg", "SELECT 1")->status, DEBROS_ENOTFOUND);
    fixture_reopen(&f);
    assert_string_equal(fixture_rows(&f, "default", "SELECT 1"), "1");
    fixture_finish(&f);
}

static void namespaces_hold_their_own(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    fixture_must(&f, "_system", "INSERT INTO namespaces VALUES('other', debros_index())");
    fixture_must(&f, "default", "CREATE TABLE t AS SELECT 1 AS a");
    fixture_must(&f, "other", "CREATE TABLE t AS SELECT 2 AS a");
    assert_string_equal(fixture_rows(&f, "default", "SELECT a FROM t"), "1");
    assert_string_equal(fixture_rows(&f, "other", "SELECT a FROM t"), "2");
    fixture_finish(&f);
}

#define CREATE "INSERT INTO namespaces VALUES('new', debros_index())"

/* Runs it behind `n_before` entries that are not committed. */
static struct dbr_apply_job *propose(struct fixture *f, uint64_t n_before, const char *ns,
                                     const char *sql)
{
    f->index += n_before;
    struct dbr_apply_job *job =
        leading_run_entry(f, fixture_statement(f, f->index + 1, ns, sql));
    f->index -= n_before;
    assert_int_equal(job->status, 0);
    return job;
}

static void commit(struct fixture *a, struct fixture *b, struct dbr_apply_job *job)
{
    assert_int_equal(leading_commit(a, job), 0);
    assert_int_equal(leading_commit(b, job), 0);
    dbr_apply_job_destroy(job);
}

/* The write behind the creation makes the leader read its registry. */
static struct dbr_apply_job *propose_creation(struct fixture *f, uint64_t n_before)
{
    const debros_statement list[] = {{.sql = CREATE}, {.sql = "DELETE FROM t"}};
    struct dbr_sql_transaction both[2];
    both[0] = fixture_transaction(f, "_system", &list[0], 1);
    both[1] = fixture_transaction(f, "default", &list[1], 1);
    f->index += n_before;
    struct dbr_apply_job *job =
        leading_run_entry(f, fixture_entry_by(f->feature_level, f->index + 1, both, 2));
    f->index -= n_before;
    assert_int_equal(job->status, 0);
    return job;
}

static void propose_and_lose_a_creation(struct fixture *f)
{
    dbr_apply_job_destroy(propose(f, 0, "default", "DELETE FROM t"));
    dbr_apply_job_destroy(propose(f, 1, "default", "DELETE FROM t"));
    dbr_apply_job_destroy(propose_creation(f, 2));
}

static void a_start_takes_no_lost_creation_for_committed(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    uint64_t committed = f.index;
    propose_and_lose_a_creation(&f);
    fixture_reopen(&f);
    assert_int_equal(dbr_store_committed(f.store), committed);
    fixture_finish(&f);
}

static void a_start_removes_such_a_file_of_an_older_version(void **state)
{
    (void)state;
    struct fixture f;
    struct dbr_namespace *ns = NULL;
    leading_open(&f);
    uint64_t committed = f.index;
    assert_int_equal(dbr_namespace_open(f.store, "new", committed + 3, &ns, NULL), 0);
    fixture_reopen(&f);
    assert_int_equal(dbr_store_committed(f.store), committed);
    assert_false(dbr_fs_is_there(f.config.fs, "db/new.db"));
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "0");
    fixture_finish(&f);
}

static void the_next_leader_can_create_it_at_an_earlier_index(void **state)
{
    (void)state;
    struct fixture old;
    struct fixture next;
    leading_open(&old);
    leading_open(&next);
    propose_and_lose_a_creation(&old);
    struct dbr_apply_job *job = propose(&next, 0, "_system", CREATE);
    assert_int_equal(leading_commit(&next, job), 0);
    job->write.term++;
    assert_int_equal(leading_commit(&old, job), 0);
    dbr_apply_job_destroy(job);
    commit(&next, &old, propose(&next, 0, "new", "CREATE TABLE t AS SELECT 7"));
    assert_string_equal(fixture_rows(&old, "new", "SELECT * FROM t"), "7");
    fixture_finish(&old);
    fixture_finish(&next);
}

static void a_first_write_is_staged_on_blank_files_of_any_index(void **state)
{
    (void)state;
    struct fixture leader;
    struct fixture follower;
    staging_open(&leader, 0);
    staging_open(&follower, 0);
    commit(&leader, &follower, propose_creation(&leader, 0));
    const debros_statement large = {.sql = "CREATE TABLE t AS SELECT zeroblob(200000) b"};
    struct dbr_apply_job *job = staging_job(&leader, DBR_APPLY_HOLD, &large, 1);
    job->write.batch.entry.transactions->ns = "new";
    staging_hold_and_run(&leader, job);
    assert_int_equal(job->status, 0);
    assert_int_equal(staging_send(&leader, &follower, &job->write.staged), 0);
    struct sim_disk *staged = sim_disk_clone(leader.disk, 1);
    staging_make_commit_record(&leader, job);
    commit(&leader, &follower, job);
    assert_string_equal(fixture_rows(&follower, "new", "SELECT length(b) FROM t"),
                        "200000");
    /* A start also knows that this stage was the next change, if its pages are lost. */
    size_t len = 0;
    uint8_t *file = sim_disk_data(staged, "db/new.db", &len);
    file[len - 100] ^= 1U;
    staging_open_on(&leader, staged, 1);
    assert_int_equal(dbr_namespace_find(leader.store, "new")->lost, DBR_LOST_PAGES);
    sim_disk_destroy(staged);
    fixture_finish(&leader);
    fixture_finish(&follower);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names),
        cmocka_unit_test(strange_rows_are_ignored),
        cmocka_unit_test(namespaces_hold_their_own),
        cmocka_unit_test(a_start_takes_no_lost_creation_for_committed),
        cmocka_unit_test(a_start_removes_such_a_file_of_an_older_version),
        cmocka_unit_test(the_next_leader_can_create_it_at_an_earlier_index),
        cmocka_unit_test(a_first_write_is_staged_on_blank_files_of_any_index),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
