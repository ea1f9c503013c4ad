/* Steps of transactions on the node thread: store/write/light.h, db/statements/quick.h.
 */
#include <stdio.h>

#include "command/tx.h"
#include "staging.h"
#include "store/write/light.h"

#define CALLS_MAX 64
#define ADD       "UPDATE t SET b = b + ? WHERE a = 1"
#define READ      "SELECT b + ? FROM t WHERE a = 1"
#define CHANCE                                                                           \
    "INSERT INTO u VALUES(random() || strftime('%J') || ?) RETURNING *, total_changes()"
#define COUNT                                                                            \
    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT ?) "           \
    "SELECT max(i) FROM n"
#define ALLOCATE "SELECT length(randomblob(?))"
#define FILL     "INSERT INTO u VALUES(zeroblob(?))"
#define JSON     "SELECT json_valid(hex(zeroblob(?)))"
#define PAGES    "SELECT sum(a) FROM t WHERE a BETWEEN 2 AND ?"
#define SEARCH                                                                           \
    "SELECT instr(printf('%.*c', 2 * ?1, 'a'), printf('%.*c', ?1, 'a') || 'b') OR "      \
    "printf('%.*c', 2 * ?1, 'a') LIKE '%' || printf('%.*c', ?1, 'a') || '_b%'"

enum way { INLINE, APPLIER, REPLAYED };

static struct fixture f;
static int64_t clock_ms;
static int64_t look_ms; /* each look at the clock takes so long */

/* The client of a transaction that holds the lease. */
static struct {
    struct dbr_tx_head head;
    enum dbr_lease_request lease;
    uint32_t n;
    debros_statement history[CALLS_MAX];
    debros_value params[CALLS_MAX];
    uint8_t digests[CALLS_MAX][DBR_TX_DIGEST_SIZE];
} tx;

static int64_t read_clock(void *data)
{
    (void)data;
    return clock_ms += look_ms;
}

static void begin(void)
{
    tx.head = (struct dbr_tx_head){.seed = tx.head.seed + 1000};
    tx.lease = DBR_LEASE_HELD;
    tx.n = 0;
}

static struct dbr_apply_job *make_step(enum dbr_tx_step step, bool has_history)
{
    struct dbr_buf head = {0};
    tx.head.step = step;
    tx.head.first = has_history ? 0 : tx.n;
    tx.head.digests = dbr_bytes(tx.digests, has_history ? tx.n * DBR_TX_DIGEST_SIZE : 0);
    dbr_tx_head_encode(&head, &tx.head);
    debros_value value = dbr_sql_blob(head.data, head.len);
    debros_statement list[1 + CALLS_MAX] = {{DBR_COMMAND(DBR_CMD_TX), &value, 1}};
    size_t n = tx.n - tx.head.first + (step == DBR_TX_TRY);
    memcpy(list + 1, tx.history + tx.head.first, n * sizeof(*list));
    struct dbr_apply_job *job = staging_job(&f, DBR_APPLY_EXECUTE, list, 1 + n);
    struct dbr_sql_entry *entry = &job->write.batch.entry;
    ((struct dbr_sql_transaction *)entry->transactions)->lease = tx.lease;
    entry->seed += f.seq;
    entry->time_ms += (int64_t)f.seq;
    dbr_buf_finish(&head);
    return job;
}

static enum way run(struct dbr_apply_job *job)
{
    if (dbr_store_apply_inline(f.store, job)) {
        return INLINE;
    }
    assert_null(job->outcomes);
    look_ms = 0;
    dbr_store_apply(f.store, job);
    assert_int_equal(job->status, 0);
    return APPLIER;
}

/* It must succeed. Its rows are in f.text. */
static enum way call_with(const char *sql, debros_value param)
{
    struct dbr_tx_outcome outcome;
    assert_true(tx.n < CALLS_MAX);
    tx.params[tx.n] = param;
    tx.history[tx.n] =
        (debros_statement){sql, &tx.params[tx.n], strchr(sql, '?') != NULL};
    struct dbr_apply_job *job = make_step(DBR_TX_TRY, false);
    enum way way = run(job);
    assert_non_null(job->outcomes);
    if (job->outcomes->reply->status == DEBROS_EAGAIN) {
        dbr_apply_job_destroy(job);
        tx.head.resumes = 0;
        job = make_step(DBR_TX_TRY, true);
        assert_int_equal(run(job), APPLIER);
        way = REPLAYED;
    }
    assert_reply(job->outcomes->reply, 0, "");
    assert_true(dbr_tx_outcome_decode(&outcome, job->outcomes->reply));
    assert_int_equal(outcome.status, 0);
    memcpy(tx.digests[tx.n++], outcome.digests.data, DBR_TX_DIGEST_SIZE);
    tx.head.resumes = outcome.state;
    tx.head.time_ms = outcome.time_ms;
    (void)fixture_result_text(&f, &job->outcomes->reply->results[1]);
    dbr_apply_job_destroy(job);
    return way;
}

static enum way call(const char *sql, int64_t param)
{
    return call_with(sql, dbr_sql_integer(param));
}

static enum way commit(void)
{
    struct dbr_apply_job *job = make_step(DBR_TX_COMMIT, true);
    enum way way = run(job);
    assert_int_equal(leading_commit(&f, job), 0);
    assert_reply(f.job->outcomes->reply, 0, "");
    dbr_apply_job_destroy(job);
    begin();
    return way;
}

static int set_up(void **state)
{
    (void)state;
    look_ms = 0;
    leading_open(&f);
    f.feature_level = DBR_FEATURE_KNOWN;
    f.config.budget_ms = read_clock;
    f.config.stage_pages = 4096;
    (void)leading_rows(&f, "CREATE TABLE u(v)");
    (void)leading_rows(&f, "INSERT INTO t VALUES(1, 0) RETURNING a");
    (void)leading_write(&f, NULL, STAGING_ROWS(20));
    fixture_reopen(&f);
    begin();
    assert_int_equal(call(ADD, 0), APPLIER); /* nobody knows it yet */
    (void)commit();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

/* ---- Trials ------------------------------------------------------------------------ */

static void a_short_transaction_needs_no_applier(void **state)
{
    (void)state;
    assert_int_equal(call(ADD, 100), INLINE);
    begin(); /* a rollback */
    assert_int_equal(call(ADD, 1), INLINE);
    assert_int_equal(call(ADD, 2), INLINE);
    assert_int_equal(commit(), INLINE);
    assert_string_equal(fixture_rows(&f, "default", "SELECT b FROM t LIMIT 1"), "3");
}

static void a_step_that_is_stopped_changes_no_result(void **state)
{
    static const struct {
        const char *sql;
        int64_t large;
        int64_t look_ms;
    } cases[] = {{PAGES, 20, DBR_QUICK_MS},
                 {COUNT, 1000},
                 {ALLOCATE, 300000},
                 {SEARCH, 2000},
                 {FILL, 3000000},
                 {FILL " -- the page cache is full, so it needs no memory", 3000000}};
    char seen[100];
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        assert_int_equal(call(CHANCE, 0), i == 0 ? APPLIER : INLINE);
        (void)snprintf(seen, sizeof(seen), "%.*s", (int)strcspn(f.text, "|"), f.text);
        assert_int_equal(call(cases[i].sql, 1), APPLIER);
        assert_int_equal(call(cases[i].sql, 1), INLINE);
        look_ms = cases[i].look_ms;
        assert_int_equal(call(cases[i].sql, cases[i].large), REPLAYED);
        (void)commit();
        assert_string_equal(fixture_rows(&f, "default",
                                         "SELECT v FROM u WHERE typeof(v) = 'text' "
                                         "ORDER BY rowid DESC LIMIT 1"),
                            seen);
    }
}

static void a_random_rowid_is_never_risked(void **state)
{
    static const char *const texts[] = {"INSERT INTO u VALUES(1)",
                                        "UPDATE t SET b = 1 WHERE a = 2"};
    (void)state;
    (void)leading_rows(&f, "INSERT INTO u(rowid) VALUES(9223372036854775807)");
    (void)leading_rows(&f, "CREATE TRIGGER copy AFTER UPDATE ON t WHEN new.a = 2 "
                           "BEGIN INSERT INTO u VALUES(2); END");
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        assert_int_equal(call(COUNT, 1), APPLIER);
        assert_int_equal(call(COUNT, 1), INLINE);
        (void)call(texts[i], 0);
        (void)call("SELECT rowid FROM u", 0);
        assert_int_equal(call(COUNT, 1000), APPLIER);
        (void)commit();
    }
}

static void a_replay_keeps_savepoints_and_counters(void **state)
{
    static const char fill[] =
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT ?) "
        "INSERT OR FAIL INTO child SELECT 99 FROM n";
    (void)state;
    (void)leading_rows(&f, "CREATE TABLE child(a REFERENCES t DEFERRABLE "
                           "INITIALLY DEFERRED)");
    (void)call(fill, 1);
    (void)call("SAVEPOINT mine", 0);
    assert_int_equal(call(fill, 2), INLINE);
    assert_int_equal(call(fill, 500), REPLAYED);
    (void)call("SELECT changes(), total_changes(), last_insert_rowid()", 0);
    assert_string_equal(f.text, "500|503|503");
    (void)call("ROLLBACK TO mine", 0);
    (void)call("INSERT INTO t VALUES(99, 0)", 0);
    (void)commit();
    assert_string_equal(fixture_rows(&f, "default", "SELECT a FROM child"), "99");
}

static void a_statement_that_was_stopped_pauses(void **state)
{
    (void)state;
    assert_int_equal(call(ALLOCATE, 1), APPLIER);
    assert_int_equal(call(ALLOCATE, 300000), REPLAYED);
    for (unsigned i = 2; i <= DBR_QUICK_PAUSE; i++) {
        begin();
        assert_int_equal(call(ALLOCATE, 1), i < DBR_QUICK_PAUSE ? APPLIER : INLINE);
    }
}

static void what_may_be_slow_does_not_begin(void **state)
{
    static const char large[DBR_LIGHT_BYTES];
    (void)state;
    for (int i = 0; i < 2; i++) {
        assert_int_equal(call(ALLOCATE, 300000), APPLIER);
        assert_int_equal(call(JSON, 1), APPLIER);
        assert_int_equal(call(COUNT, 100), APPLIER);
    }
    assert_int_equal(call(ADD, 1), INLINE);
    assert_int_equal(call_with(ADD, dbr_sql_blob(large, sizeof(large))), APPLIER);
}

static void a_trial_without_a_history_is_never_risked(void **state)
{
    (void)state;
    assert_int_equal(call(ADD, 1), INLINE);
    tx.lease = DBR_LEASE_NEEDED;
    assert_int_equal(call(ADD, 1), APPLIER);
    assert_int_equal(commit(), APPLIER);
}

static void assert_gets_heavy(const char *sql, debros_value param, int64_t ms)
{
    (void)call_with(sql, param);
    look_ms = ms;
    assert_int_equal(call_with(sql, param), INLINE);
    while (call_with(sql, param) == INLINE) { /* at most CALLS_MAX times */
    }
    assert_int_equal(call(ADD, 1), APPLIER);
    assert_int_equal(commit(), APPLIER);
}

static void work_on_the_node_thread_makes_a_trial_heavy(void **state)
{
    static const char some[2000];
    (void)state;
    assert_gets_heavy(COUNT, dbr_sql_integer(30), 0);
    assert_gets_heavy(ADD, dbr_sql_blob(some, sizeof(some)), 0);
    assert_gets_heavy(ADD, dbr_sql_integer(1), 1);
}

static void the_applier_ends_a_trial_that_has_done_much(void **state)
{
    static const char *const texts[] = {FILL, "CREATE TABLE more(a)",
                                        "PRAGMA foreign_keys = OFF"};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        (void)call(texts[i], 3000000);
        assert_int_equal(call(ADD, 1), APPLIER);
        assert_int_equal(call(ADD, 1), APPLIER);
        begin();
        assert_int_equal(call(ADD, 1), APPLIER);
        assert_int_equal(call(ADD, 1), INLINE);
    }
}

static void the_applier_commits_beside_a_search_index(void **state)
{
    (void)state;
    (void)leading_rows(&f, "CREATE VIRTUAL TABLE words USING fts5(text)");
    (void)call(ADD, 1);
    assert_int_equal(call(ADD, 1), INLINE);
    assert_int_equal(commit(), APPLIER);
}

static void a_step_with_a_neighbour_is_for_the_applier(void **state)
{
    (void)state;
    (void)call(ADD, 1);
    struct dbr_apply_job *job = make_step(DBR_TX_COMMIT, true);
    struct dbr_sql_transaction copy = *job->write.batch.entry.transactions;
    assert_true(dbr_light_admits(f.store, job));
    assert_true(dbr_apply_batch_add(&job->write.batch, &copy, 1));
    assert_false(dbr_light_admits(f.store, job));
    dbr_apply_job_destroy(job);
}

/* ---- Snapshots --------------------------------------------------------------------- */

/* `sql` NULL: the END. */
static bool try_read(const char *sql, int64_t param)
{
    struct dbr_buf head = {0};
    tx.head.step = sql != NULL ? DBR_TX_READ : DBR_TX_END;
    dbr_tx_head_encode(&head, &tx.head);
    const debros_value params[] = {dbr_sql_blob(head.data, head.len),
                                   dbr_sql_text(sql != NULL ? sql : ""),
                                   dbr_sql_integer(param)};
    debros_statement step = {DBR_COMMAND(DBR_CMD_TX), params, sql != NULL ? 3 : 1};
    dbr_query_job_destroy(f.query);
    f.query = dbr_query_job_create(1, "default", &step);
    f.query->wall_ms = FIXTURE_TIME;
    dbr_buf_finish(&head);
    return dbr_store_query_quick(f.store, f.query);
}

static bool reads_inline(const char *sql, int64_t param)
{
    bool is_inline = try_read(sql, param);
    if (!is_inline) {
        assert_null(f.query->reply);
        dbr_store_query(f.store, f.query, 0);
    }
    assert_reply(f.query->reply, 0, "");
    tx.head.time_ms = FIXTURE_TIME;
    (void)fixture_result_text(&f, &f.query->reply->results[1]);
    return is_inline;
}

static void a_read_that_is_stopped_keeps_its_snapshot(void **state)
{
    static const char *const texts[] = {PAGES, COUNT, ALLOCATE, JSON};
    static const int64_t large[] = {20, 1000, 300000, 30000};
    (void)state;
    assert_false(reads_inline(READ, 0));
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        (void)leading_rows(&f, "UPDATE t SET b = b + 1 WHERE a = 1");
        assert_false(reads_inline(texts[i], 1));
        assert_true(reads_inline(texts[i], 1));
        look_ms = i == 0 ? DBR_QUICK_MS : 0;
        assert_false(reads_inline(texts[i], large[i]));
        look_ms = 0;
        assert_true(reads_inline(READ, 0));
        assert_string_equal(f.text, "0");
    }
    assert_true(try_read(NULL, 0));
    begin();
    assert_true(reads_inline(READ, 0));
    assert_string_equal(f.text, "4");
    begin();
    assert_false(reads_inline(READ, 0)); /* it needs another connection */
}

static void a_reader_loads_the_new_schema_of_a_snapshot(void **state)
{
    (void)state;
    assert_false(reads_inline(READ, 0));
    assert_true(try_read(NULL, 0));
    (void)leading_rows(&f, "CREATE TABLE more(a)");
    begin();
    assert_false(reads_inline(READ, 7));
    assert_string_equal(f.text, "7");
    assert_true(reads_inline(READ, 0));
}

static void a_read_waits_for_no_lock(void **state)
{
    (void)state;
    assert_false(reads_inline(READ, 0));
    dbr_mutex_lock(&f.store->cursors.lock);
    bool has_run = try_read(READ, 0) || try_read(NULL, 0);
    dbr_mutex_unlock(&f.store->cursors.lock);
    assert_false(has_run);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_short_transaction_needs_no_applier),
        TEST(a_step_that_is_stopped_changes_no_result),
        TEST(a_random_rowid_is_never_risked),
        TEST(a_replay_keeps_savepoints_and_counters),
        TEST(a_statement_that_was_stopped_pauses),
        TEST(what_may_be_slow_does_not_begin),
        TEST(a_trial_without_a_history_is_never_risked),
        TEST(work_on_the_node_thread_makes_a_trial_heavy),
        TEST(the_applier_ends_a_trial_that_has_done_much),
        TEST(the_applier_commits_beside_a_search_index),
        TEST(a_step_with_a_neighbour_is_for_the_applier),
        TEST(a_read_that_is_stopped_keeps_its_snapshot),
        TEST(a_reader_loads_the_new_schema_of_a_snapshot),
        TEST(a_read_waits_for_no_lock),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
