#include <time.h>

#include "with_client.h"

static int64_t number; /* the first cell of the last result */
static int reason;

static int finish(int err, debros_sql *req)
{
    err = err != 0 ? err : debros_wait(client, &req->base);
    reason = debros_reason(&req->base);
    if (err == 0 && req->n_results > 0 && req->results->n_rows > 0) {
        number = req->results->cells->as.integer;
    }
    debros_release(client, &req->base);
    return err;
}

static debros_tx begin(unsigned flags)
{
    debros_tx tx;
    debros_sql req = {0};
    assert_int_equal(finish(debros_tx_begin(client, &tx, flags, &req, NULL), &req), 0);
    return tx;
}

static int run_with(debros_tx tx, unsigned flags, const char *sql)
{
    debros_sql req = {.statements = &(debros_statement){sql}, .n_statements = 1};
    return finish(debros_tx_run(client, tx, flags, &req, NULL), &req);
}

static int run(debros_tx tx, const char *sql)
{
    return run_with(tx, 0, sql);
}

static int commit(debros_tx tx)
{
    debros_sql req = {0};
    return finish(debros_tx_commit(client, tx, &req, NULL), &req);
}

static void rollback(debros_tx tx)
{
    debros_sql req = {0};
    assert_int_equal(finish(debros_tx_rollback(client, tx, &req, NULL), &req), 0);
}

#define OK(call) assert_int_equal(call, 0)
#define SUM      "SELECT sum(v) FROM t"

static int up(void **state)
{
    return set_up(state) ||
           harness_exec(node, "CREATE TABLE t(k INTEGER PRIMARY KEY, v)") ||
           harness_exec(node, "INSERT INTO t VALUES(1, 10), (2, 20)");
}

static void only_the_transaction_sees_its_writes_until_commit(void **state)
{
    (void)state;
    debros_tx tx = begin(0);
    OK(run(tx, "PRAGMA read_uncommitted"));
    OK(run(tx, "INSERT INTO t(v) VALUES(5)"));
    OK(run(tx, "SELECT last_insert_rowid()"));
    assert_int_equal(number, 3);
    OK(run(tx, SUM));
    assert_int_equal(number, 35);
    assert_int_equal(harness_count(node, SUM), 30);
    OK(commit(tx));
    assert_int_equal(harness_count(node, SUM), 35);
    assert_int_equal(commit(tx), DEBROS_ESTATE);
    tx = begin(0);
    OK(run(tx, "DROP TABLE t"));
    rollback(tx);
    OK(harness_exec(node, "UPDATE t SET v = 1"));
    assert_int_equal(harness_count(node, SUM), 3);
}

static void write_skew_and_phantoms_are_conflicts(void **state)
{
    (void)state;
    debros_tx a = begin(0);
    debros_tx b = begin(0);
    OK(run(a, SUM));
    OK(run(b, SUM));
    OK(run(a, "UPDATE t SET v = 0 WHERE k = 1"));
    OK(run(b, "UPDATE t SET v = 0 WHERE k = 2"));
    OK(commit(a));
    assert_int_equal(commit(b), DEBROS_ECONFLICT);
    assert_int_equal(harness_count(node, SUM), 20);
    a = begin(0);
    OK(run(a, "SELECT k FROM t WHERE v = 7"));
    OK(harness_exec(node, "INSERT INTO t(v) VALUES(7)"));
    assert_int_equal(run(a, "INSERT INTO t(v) VALUES(7)"), DEBROS_ECONFLICT);
    assert_int_equal(commit(a), DEBROS_ECONFLICT);
}

static void the_error_of_a_read_is_a_result(void **state)
{
    static const char *const cases[][2] = {
        {"SELECT * FROM u", "CREATE TABLE u(a)"},
        {"SELECT b FROM u", "ALTER TABLE u ADD b"},
        {"SELECT json(v) FROM t", "UPDATE t SET v = '1' WHERE k = 1"}};
    (void)state;
    OK(harness_exec(node, "UPDATE t SET v = '{' WHERE k = 1"));
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        debros_tx tx = begin(i == 0 ? DEBROS_TX_DEFERRED : 0);
        assert_int_equal(run(tx, cases[i][0]), DEBROS_ESQL);
        OK(harness_exec(node, cases[i][1]));
        assert_int_equal(run(tx, "DELETE FROM t"), DEBROS_ECONFLICT);
        rollback(tx);
    }
}

/* A snapshot and a replay must fail in the same way. */
static void a_failed_read_alone_is_no_conflict(void **state)
{
    static const char *const reads[] = {"SELECT * FROM missing",
                                        DEBROS_STRICT_NAMES "SELECT \"x\" FROM t",
                                        "SELECT FROM",
                                        "SELEC 1",
                                        "@kv.put",
                                        "SELECT 1; SELECT 2",
                                        "SELECT ?",
                                        "SELECT 'a",
                                        "SELECT abs(-9223372036854775807 - k) FROM t",
                                        "SELECT date('x', 1, 2), json('{')",
                                        "SELECT 1 LIMIT 'a'",
                                        "SELECT zeroblob(1 << 40)",
                                        "SELECT load_extension('a')",
                                        "SELECT * FROM _debros_meta",
                                        "SELECT * FROM counted",
                                        "SELECT debros_version()",
                                        "SELECT debros_clock()",
                                        "SELECT * FROM temp.t",
                                        "SELECT 'a' REGEXP '('",
                                        "WITH w AS (SELECT 1) DELETE FROM missing",
                                        "PRAGMA foreign_key_check(missing)",
                                        "EXPLAIN SELECT * FROM missing"};
    static const unsigned modes[] = {0, DEBROS_TX_DEFERRED, DEBROS_TX_IMMEDIATE};
    (void)state;
    OK(harness_exec(node, "CREATE VIEW counted AS SELECT changes()"));
    for (size_t i = 0; i < 3 * sizeof(reads) / sizeof(reads[0]); i++) {
        debros_tx tx = begin(modes[i % 3]);
        int err = run(tx, reads[i / 3]);
        if (run(tx, "SELECT 1") != 0 || run(tx, "UPDATE t SET v = v + 1") != 0 ||
            commit(tx) != 0) {
            fail_msg("%s, after the status %d", reads[i / 3], err);
        }
    }
}

static void an_insert_id_conflicts_only_if_it_was_seen(void **state)
{
    (void)state;
    for (unsigned flags = 0; flags <= DEBROS_TX_NO_INSERT_ID;
         flags += DEBROS_TX_NO_INSERT_ID) {
        debros_tx tx = begin(0);
        OK(run_with(tx, flags, "INSERT INTO t(v) VALUES(1)"));
        OK(run(tx, "SELECT 1"));
        OK(harness_exec(node, "INSERT INTO t(v) VALUES(2)"));
        assert_int_equal(commit(tx), flags != 0 ? 0 : DEBROS_ECONFLICT);
    }
}

static void the_id_0_is_a_result_too(void **state)
{
    static const char upsert[] =
        "INSERT INTO u(name) VALUES('a') ON CONFLICT DO UPDATE SET n = n + 1";
    (void)state;
    OK(harness_exec(node, "CREATE TABLE u(name UNIQUE, n DEFAULT 0)"));
    for (unsigned i = 0; i < 4; i++) {
        bool is_hidden = (i & 1) != 0;
        bool inserts_now = (i & 2) != 0;
        OK(harness_exec(node, "REPLACE INTO u VALUES('a', 0)"));
        debros_tx tx = begin(0);
        OK(run_with(tx, is_hidden ? DEBROS_TX_NO_INSERT_ID : 0, upsert));
        OK(harness_exec(node, inserts_now ? "DELETE FROM u" : "UPDATE u SET n = 7"));
        assert_int_equal(commit(tx), inserts_now && !is_hidden ? DEBROS_ECONFLICT : 0);
    }
}

static void it_matters_which_constraint_has_failed(void **state)
{
    (void)state;
    OK(harness_exec(node, "CREATE TABLE u(name UNIQUE, mail UNIQUE, n)"));
    OK(harness_exec(node, "INSERT INTO u VALUES('a', 'x', 0)"));
    for (int is_other = 0; is_other < 2; is_other++) {
        debros_tx tx = begin(0);
        assert_int_equal(run(tx, "INSERT INTO u VALUES('a', 'b', 0)"), DEBROS_ESQL);
        OK(run(tx, "UPDATE t SET v = v + 1"));
        OK(harness_exec(node, is_other ? "UPDATE u SET name = 'y', mail = 'b'"
                                       : "UPDATE u SET n = 1"));
        assert_int_equal(commit(tx), is_other ? DEBROS_ECONFLICT : 0);
    }
}

static void random_numbers_and_the_time_are_the_same_in_each_replay(void **state)
{
    (void)state;
    debros_tx tx = begin(0);
    OK(run(tx, "SELECT random(), julianday('now')"));
    nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
    OK(run(tx, "INSERT INTO t VALUES(9, random()) RETURNING v, julianday('now')"));
    int64_t seen = number;
    OK(harness_exec(node, "DELETE FROM t WHERE k = 1"));
    OK(commit(tx));
    assert_int_equal(harness_count(node, "SELECT v FROM t WHERE k = 9"), seen);
}

static void errors_and_savepoints_work_as_in_sqlite(void **state)
{
    (void)state;
    debros_tx tx = begin(0);
    OK(run(tx, "SAVEPOINT a"));
    OK(run(tx, "DELETE FROM t"));
    OK(run(tx, "ROLLBACK TO a"));
    assert_int_equal(run(tx, "INSERT INTO t VALUES(1, 0)"), DEBROS_ESQL);
    assert_int_equal(reason & 0xff, 19);
    assert_int_equal(run(tx, "VACUUM"), DEBROS_EACCES);
    assert_int_equal(run(tx, "@kv.put"), DEBROS_EINVAL);
    OK(run(tx, "INSERT INTO t VALUES(3, 1)"));
    OK(commit(tx));
    assert_int_equal(harness_count(node, SUM), 31);
    tx = begin(0);
    OK(run(tx, "UPDATE t SET v = 0"));
    assert_int_equal(run(tx, "INSERT OR ROLLBACK INTO t VALUES(1, 0)"), DEBROS_ESQL);
    assert_int_equal(commit(tx), DEBROS_ESTATE);
    tx = begin(0);
    OK(run(tx, "CREATE TABLE u(a REFERENCES t DEFERRABLE INITIALLY DEFERRED)"));
    OK(run(tx, "INSERT INTO u VALUES(99)"));
    assert_int_equal(commit(tx), DEBROS_ESQL);
    assert_int_equal(harness_count(node, SUM), 31);
}

static void an_open_trial_leaves_no_setting_behind(void **state)
{
    (void)state;
    OK(harness_exec(node, "CREATE TABLE u(a REFERENCES t)"));
    debros_tx tx = begin(0);
    OK(run(tx, "PRAGMA foreign_keys = OFF"));
    OK(run(tx, "INSERT INTO u VALUES(99)"));
    assert_int_equal(harness_exec(node, "INSERT INTO u VALUES(98)"), DEBROS_ESQL);
    assert_int_equal(commit(tx), DEBROS_ESQL);
}

static void like_is_case_sensitive_only_in_its_transaction(void **state)
{
    static const char ask[] = "SELECT count(*) FROM t WHERE 'A' LIKE 'a'";
    static const unsigned modes[] = {DEBROS_TX_READ_ONLY, 0, DEBROS_TX_DEFERRED,
                                     DEBROS_TX_READ_COMMITTED};
    (void)state;
    OK(harness_exec(node, "CREATE VIEW w AS SELECT k FROM t WHERE 'A' LIKE 'a'"));
    bool has_views = harness_count(node, "SELECT sqlite_version() >= '3.53'") != 0;
    for (size_t i = 0; i < sizeof(modes) / sizeof(modes[0]); i++) {
        debros_tx tx = begin(modes[i]);
        OK(run(tx, "PRAGMA case_sensitive_like = true;"));
        OK(run(tx, "SELECT count(*) FROM w"));
        assert_int_equal(number, has_views ? 0 : 2); /* not with the system's SQLite */
        OK(run(tx, ask));
        assert_int_equal(number, 0);
        assert_int_equal(harness_count(node, ask), 2);
        if (modes[i] != DEBROS_TX_READ_ONLY) {
            OK(run(tx, "DELETE FROM t WHERE 'A' LIKE 'a'"));
        }
        if (modes[i] != DEBROS_TX_READ_ONLY && has_views) {
            OK(run(tx, "CREATE TEMP VIEW x AS SELECT k FROM t WHERE 'A' LIKE 'a'"));
            OK(run(tx, "DELETE FROM t WHERE k IN w OR k IN x"));
        }
        if (modes[i] == 0) { /* the next call replays the others */
            OK(harness_exec(node, "UPDATE t SET v = v + 1 WHERE 'A' LIKE 'a'"));
        }
        OK(run(tx, "PRAGMA case_sensitive_like = false"));
        OK(run(tx, ask));
        assert_int_equal(number, 2);
        OK(commit(tx));
    }
    assert_int_equal(harness_count(node, SUM), 32);
}

static void a_long_transaction_goes_on_between_other_writes(void **state)
{
    (void)state;
    debros_tx tx = begin(0);
    for (int i = 0; i < 300; i++) {
        OK(run(tx, "UPDATE t SET v = v + 1 WHERE k = 1 RETURNING v, random()"));
        assert_int_equal(number, 11 + i);
        if (i % 60 == 0) {
            OK(harness_exec(node, "UPDATE t SET v = v + 1 WHERE k = 2"));
        }
    }
    OK(run(tx, "CREATE INDEX i ON t(date(v))"));
    OK(commit(tx));
    assert_int_equal(harness_count(node, SUM), 335);
}

static void a_read_only_transaction_sees_one_state(void **state)
{
    (void)state;
    debros_tx tx = begin(DEBROS_TX_READ_ONLY);
    OK(run(tx, SUM));
    OK(harness_exec(node, "DROP TABLE t"));
    OK(run(tx, SUM));
    assert_int_equal(number, 30);
    assert_int_equal(run(tx, "DELETE FROM t"), DEBROS_EACCES);
    assert_int_equal(reason, DEBROS_REASON_READ_ONLY);
    OK(commit(tx));
    for (int i = 0; i < 300; i++) { /* more than the leader has snapshots */
        tx = begin(DEBROS_TX_READ_ONLY);
        assert_int_equal(run(tx, SUM), DEBROS_ESQL);
        rollback(tx);
    }
}

/* It is a write, so it runs on the connection that had the temporary objects. */
static void assert_no_temp(void)
{
    OK(harness_exec(node, "REPLACE INTO t SELECT 0, count(*) FROM sqlite_temp_schema"));
    assert_int_equal(harness_count(node, "SELECT count(*) FROM t WHERE k + v = 0"), 1);
    OK(harness_exec(node, "DELETE FROM t WHERE k = 0"));
}

static void each_transaction_has_its_own_temp_tables(void **state)
{
    (void)state;
    debros_tx a = begin(0);
    debros_tx b = begin(0);
    OK(run(a, "CREATE TEMP TABLE t AS SELECT 7 AS k, 1 AS v"));
    OK(run(a, "CREATE INDEX i ON t(v)"));
    OK(run(b, "CREATE VIEW temp.t AS SELECT 2 AS v"));
    assert_no_temp();
    OK(run(a, "UPDATE temp.t SET v = v + 2"));
    OK(run(b, SUM));
    assert_int_equal(number, 2);
    OK(run(a, "INSERT INTO main.t SELECT * FROM t"));
    OK(commit(a));
    assert_no_temp();
    OK(run(b, SUM));
    rollback(b);
    assert_no_temp();
    assert_int_equal(harness_count(node, SUM), 33);
}

static void writes_right_behind_a_commit_see_no_temp_table(void **state)
{
    (void)state;
    debros_tx txs[8];
    debros_sql commits[8] = {0};
    for (size_t i = 0; i < 8; i++) {
        txs[i] = begin(0);
        OK(run(txs[i], "UPDATE t SET v = v + 1"));
        OK(run(txs[i], "CREATE TEMP TABLE t(v PRIMARY KEY)"));
        OK(run(txs[i], "CREATE TEMP TABLE 'a\"b'(v REFERENCES t)"));
        OK(run(txs[i], "CREATE TEMP VIEW w AS SELECT 1"));
        OK(run(txs[i], "INSERT INTO t VALUES(1)"));
        OK(run(txs[i], "INSERT INTO 'a\"b' VALUES(1)"));
        OK(run(txs[i], "ANALYZE temp"));
    }
    for (size_t i = 0; i < 8; i++) {
        OK(debros_tx_commit(client, txs[i], &commits[i], NULL));
    }
    for (size_t i = 0; i < 8; i++) {
        OK(finish(0, &commits[i]));
    }
    assert_int_equal(harness_count(node, SUM), 46);
    assert_no_temp();
}

static void a_temp_table_hides_nothing_from_triggers_and_checks(void **state)
{
    (void)state;
    OK(harness_exec(node, "CREATE TABLE u(a REFERENCES t)"));
    OK(harness_exec(node, "CREATE TRIGGER g INSERT ON u BEGIN UPDATE t SET v = 1; END"));
    debros_tx tx = begin(0);
    OK(run(tx, "CREATE TEMP TABLE t(k, v)"));
    OK(run(tx, "INSERT INTO u VALUES(1)"));
    OK(commit(tx));
    assert_int_equal(harness_count(node, SUM), 2);
    tx = begin(0);
    OK(run(tx, "PRAGMA foreign_keys = OFF"));
    OK(run(tx, "INSERT INTO u VALUES(99)"));
    OK(run(tx, "CREATE TEMP TABLE u(a)"));
    assert_int_equal(commit(tx), DEBROS_ESQL);
    assert_no_temp();
}

static void temp_objects_that_could_do_harm_are_refused(void **state)
{
    (void)state;
    static const char *const refused[] = {
        "CREATE TEMP TRIGGER g INSERT ON t BEGIN SELECT 1; END",
        "CREATE TRIGGER temp.g INSERT ON t BEGIN SELECT 1; END",
        "CREATE TRIGGER g INSERT ON x BEGIN SELECT 1; END",
        "CREATE VIRTUAL TABLE temp.y USING fts5(a)",
        "CREATE TEMP TABLE y(a INTEGER PRIMARY KEY AUTOINCREMENT)",
        "CREATE TEMP TABLE _debros_requests(a)",
        "CREATE VIEW temp._debros_meta AS SELECT 1",
        "ALTER TABLE x RENAME TO _debros_kv",
        "PRAGMA temp.user_version = 1",
        "PRAGMA temp.max_page_count = 1000000"};
    debros_tx tx = begin(0);
    OK(run(tx, "CREATE TEMP TABLE x AS " SUM));
    for (size_t i = 0; i < sizeof(refused) / sizeof(*refused); i++) {
        assert_int_equal(run(tx, refused[i]), DEBROS_EACCES);
    }
    OK(run(tx, "SELECT * FROM x"));
    OK(harness_exec(node, "UPDATE t SET v = 1"));
    assert_int_equal(commit(tx), DEBROS_ECONFLICT);
    assert_int_equal(harness_exec(node, "CREATE TEMP TABLE x AS " SUM), DEBROS_EACCES);
    assert_int_equal(harness_exec(node, "ANALYZE temp"), DEBROS_EACCES);
    assert_no_temp();
}

static void a_commit_without_a_replay_checks_what_was_deferred(void **state)
{
    (void)state;
    OK(harness_exec(node, "CREATE TABLE u(k REFERENCES t)"));
    const char *const settings[] = {"PRAGMA defer_foreign_keys = ON",
                                    "PRAGMA foreign_keys = OFF"};
    for (size_t i = 0; i < 2; i++) {
        debros_tx tx = begin(DEBROS_TX_IMMEDIATE);
        OK(run(tx, settings[i]));
        OK(run(tx, "UPDATE t SET v = 0"));
        OK(run(tx, "SAVEPOINT open"));
        OK(run(tx, "INSERT INTO u VALUES(9)"));
        assert_int_equal(commit(tx), DEBROS_ESQL);
        tx = begin(DEBROS_TX_IMMEDIATE);
        assert_int_equal(run(tx, "INSERT INTO u VALUES(9)"), DEBROS_ESQL);
        OK(run(tx, SUM));
        assert_int_equal(number, 30);
        OK(commit(tx));
    }
}

static size_t count_leases(void)
{
    debros_net req = {0};
    OK(debros_status_get(node, &req, NULL));
    OK(debros_wait(node, &req.base));
    size_t n = req.status->n_leases;
    debros_release(node, &req.base);
    return n;
}

static void a_client_that_stops_gives_its_lease_back(void **state)
{
    (void)state;
    OK(run(begin(DEBROS_TX_DEFERRED), "UPDATE t SET v = 0"));
    assert_int_equal(count_leases(), 1);
    debros_node_destroy(client);
    pair.client = NULL;
    for (int i = 0; count_leases() > 0; i++) {
        assert_true(i < 2000);
        nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
    }
}

static void it_is_open_until_only_its_rollback_is_left(void **state)
{
    (void)state;
    static const char *const fatal[] = {"INSERT OR ROLLBACK INTO t VALUES(1, 0)",
                                        "DELETE FROM t"};
    OK(harness_exec(node, "CREATE TRIGGER keep BEFORE DELETE ON t BEGIN "
                          "SELECT RAISE(ROLLBACK, 'kept'); END"));
    for (size_t i = 0; i < 2; i++) {
        debros_tx tx = begin(DEBROS_TX_DEFERRED);
        assert_false(debros_tx_is_open(node, tx));
        assert_int_equal(run(tx, "INSERT INTO t VALUES(1, 0)"), DEBROS_ESQL);
        assert_int_equal(run(tx, "SELEKT"), DEBROS_ESQL);
        assert_true(debros_tx_is_open(client, tx));
        assert_int_equal(run(tx, fatal[i]), DEBROS_ESQL);
        assert_false(debros_tx_is_open(client, tx));
        rollback(tx);
    }
    debros_tx tx = begin(0);
    OK(run(tx, SUM));
    OK(harness_exec(node, "UPDATE t SET v = 0"));
    assert_int_equal(run(tx, "UPDATE t SET v = 1"), DEBROS_ECONFLICT);
    assert_false(debros_tx_is_open(client, tx));
    tx = begin(DEBROS_TX_READ_COMMITTED);
    OK(commit(tx));
    assert_false(debros_tx_is_open(client, tx));
    debros_sql req = {.ns = "Not a name"};
    assert_int_equal(finish(debros_tx_begin(client, &tx, 0, &req, NULL), &req),
                     DEBROS_EINVAL);
    assert_false(debros_tx_is_open(client, tx));
    req.ns = NULL;
    OK(debros_tx_begin(client, &tx, 0, &req, NULL));
    assert_true(debros_tx_is_open(client, tx));
    OK(finish(0, &req));
    OK(harness_stop(client));
    assert_false(debros_tx_is_open(client, tx));
}

static void the_message_has_no_number_of_a_statement(void **state)
{
    (void)state;
    const debros_statement statements[] = {{"SELECT 1"}, {"SELECT nothing_here"}};
    debros_sql req = {.statements = statements, .n_statements = 2};
    assert_string_equal(debros_sql_message(&req.base), "");
    assert_int_equal(debros_sql_exec_now(client, &req), DEBROS_ESQL);
    assert_string_equal(debros_sql_message(&req.base), "no such column: nothing_here");
    assert_int_equal(debros_sql_query_now(client, &req), DEBROS_EINVAL);
    assert_string_equal(debros_sql_message(&req.base), "a query takes 1 statement");
    debros_release(client, &req.base);
}

static void an_open_transaction_is_listed(void **state)
{
    (void)state;
    debros_requests req = {.ns = "default"};
    size_t n_found = 0;
    debros_tx tx = begin(DEBROS_TX_IMMEDIATE);
    OK(run(tx, "CREATE TABLE listed(a)"));
    OK(debros_requests_list(node, &req, NULL));
    OK(debros_wait(node, &req.base));
    for (size_t i = 0; i < req.n_requests; i++) {
        const debros_request_info *one = &req.requests[i];
        n_found += strcmp(one->kind, "transaction") == 0 &&
                   strcmp(one->caller, debros_node_peer_id(client)) == 0 &&
                   strcmp(one->member, debros_node_peer_id(node)) == 0;
    }
    assert_int_equal(n_found, 1);
    debros_release(node, &req.base);
    rollback(tx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_the_transaction_sees_its_writes_until_commit,
                                        up, tear_down),
        cmocka_unit_test_setup_teardown(write_skew_and_phantoms_are_conflicts, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_error_of_a_read_is_a_result, up, tear_down),
        cmocka_unit_test_setup_teardown(a_failed_read_alone_is_no_conflict, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_insert_id_conflicts_only_if_it_was_seen, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_id_0_is_a_result_too, up, tear_down),
        cmocka_unit_test_setup_teardown(it_matters_which_constraint_has_failed, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            random_numbers_and_the_time_are_the_same_in_each_replay, up, tear_down),
        cmocka_unit_test_setup_teardown(errors_and_savepoints_work_as_in_sqlite, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_open_trial_leaves_no_setting_behind, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(like_is_case_sensitive_only_in_its_transaction,
                                        up, tear_down),
        cmocka_unit_test_setup_teardown(a_long_transaction_goes_on_between_other_writes,
                                        up, tear_down),
        cmocka_unit_test_setup_teardown(a_read_only_transaction_sees_one_state, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(each_transaction_has_its_own_temp_tables, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(writes_right_behind_a_commit_see_no_temp_table,
                                        up, tear_down),
        cmocka_unit_test_setup_teardown(
            a_temp_table_hides_nothing_from_triggers_and_checks, up, tear_down),
        cmocka_unit_test_setup_teardown(temp_objects_that_could_do_harm_are_refused, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            a_commit_without_a_replay_checks_what_was_deferred, up, tear_down),
        cmocka_unit_test_setup_teardown(it_is_open_until_only_its_rollback_is_left, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_message_has_no_number_of_a_statement, up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_open_transaction_is_listed, up, tear_down),
        cmocka_unit_test_setup_teardown(a_client_that_stops_gives_its_lease_back, up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
