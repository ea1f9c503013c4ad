/* Which answers come while a commit cannot get its majority. */
#include <stdio.h>

#include "base/check.h"
#include "sessions/tx/steps.h"
#include "sim/transactions.h"
#include "sql/lease/times.h"

#define HANG_MS 900 /* of the followers' disks */
#define SOON_MS 200

static struct fixture f;
static int leader;
static debros_tx last_tx;

static void run(const char *sql)
{
    assert_int_equal(tx_run(&f, leader, 0, sql), 0);
}

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    f.world.config.is_shipped = true;
    run("CREATE TABLE a(id INTEGER PRIMARY KEY, n)");
    run("INSERT INTO a VALUES (1, 0), (2, 0)");
    tenant_wait(&f, 500);
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

/* The followers still answer probes. */
static void hang_followers(void)
{
    for (int i = 1; i < 3; i++) {
        f.world.nodes[(leader + i) % 3].disk_hangs_until = f.world.now + HANG_MS;
    }
}

static struct sim_op *propose(const char *ns, const char *sql)
{
    struct sim_op *op = tx_op(&f, leader, 0, sql);
    op->request.ns = ns;
    (void)tx_submit(&f, op, TX_TIMEOUT_MS);
    tenant_wait(&f, 15);
    return op;
}

static debros_tx begin(int node, unsigned mode)
{
    tx_begin(&f, node, ++last_tx, mode);
    return last_tx;
}

static void no_statement_waits_for_another_namespace(void **state)
{
    (void)state;
    struct sim_op *writes[10]; /* more than the log takes */
    hang_followers();
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        writes[i] = propose("default", "CREATE TABLE IF NOT EXISTS b(n)");
    }
    debros_tx tx = begin(f.client, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, f.client, tx, "SELECT count(*) FROM a"), 2);
    struct sim_op *op = tx_start(&f, f.client, tx, "DELETE FROM a");
    (void)tx_await(&f, op);
    assert_false(writes[0]->done);
    (void)tx_await(&f, writes[0]);
    assert_in_range(op->request.sql->index, 1, writes[0]->request.sql->index - 1);
    assert_int_equal(tx_finish(&f, op), 0);
    assert_int_equal(tx_commit(&f, f.client, tx), 0);
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        assert_int_equal(tx_finish(&f, writes[i]), 0);
    }
}

static void a_holder_sees_a_write_whose_caller_has_given_up(void **state)
{
    (void)state;
    hang_followers();
    struct sim_op *op = tx_submit(&f, tx_op(&f, leader, 0, "DELETE FROM a"), 100);
    assert_int_equal(tx_finish(&f, op), DEBROS_ETIMEDOUT);
    debros_tx tx = begin(leader, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, leader, tx, "SELECT count(*) FROM a"), 0);
}

/* ---- Early answers ----------------------------------------------------------------- */

#define NEW_ROW "INSERT INTO a(n) VALUES (5)"
#define SEVEN   "REPLACE INTO a VALUES (1, 7), (3, 0)"
#define COUNTED "/*counters 0 0 0 0*/"

struct example {
    const char *proposed;
    const char *sql;
    int64_t result;
    const char *before; /* in the same transaction; its answer is early */
};

static void create_tables(void)
{
    run("CREATE TABLE d(id integer NOT NULL PRIMARY KEY AUTOINCREMENT, n)");
    run("CREATE TABLE child(parent REFERENCES a, x UNIQUE, y UNIQUE)");
    run("CREATE TRIGGER more AFTER UPDATE ON counter BEGIN UPDATE a SET n = n; END");
    run("CREATE VIRTUAL TABLE words USING fts5(text)");
}

static void check(const struct example *e, int node, unsigned mode, bool is_early)
{
    run("DELETE FROM a");
    run("INSERT INTO a VALUES (1, 0), (2, 0)");
    tenant_wait(&f, 50);
    hang_followers();
    struct sim_op *write = propose("shop", e->proposed);
    debros_tx tx = begin(node, mode);
    assert_true(e->before == NULL || tx_run(&f, node, tx, e->before) >= 0);
    assert_false(write->done);
    int64_t result = tx_run(&f, node, tx, e->sql);
    if (result != e->result || write->done == is_early) {
        fail_msg("%s gives %d %s the commit", e->sql, (int)result,
                 write->done ? "after" : "before");
    }
    assert_int_equal(tx_finish(&f, write), 0);
    tx_rollback(&f, node, tx);
}

static void what_the_committed_state_gives_comes_early(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {SEVEN, "SELECT n FROM a WHERE id = 2", 0, NULL},
        {SEVEN, "UPDATE a SET n = n + 1 WHERE id = 1", 0, "SELECT unixepoch(), random()"},
        {SEVEN, "INSERT INTO a VALUES (2, 0)", DEBROS_ESQL, "SAVEPOINT s"},
        {NEW_ROW, COUNTED NEW_ROW " RETURNING id", 4, NULL},
        {NEW_ROW, "INSERT INTO a VALUES (NULL, 1), (null, (2)) RETURNING *", 4, NULL},
        {NEW_ROW,
         "INSERT INTO `main`.`a` (`n`, `ID`) VALUES (3, NULL) RETURNING `id` AS `id`, n",
         4, NULL},
        {NEW_ROW, "INSERT OR IGNORE INTO a DEFAULT VALUES RETURNING id", 4, NULL},
        {NEW_ROW, "INSERT INTO child(parent) VALUES (4)", 0, NEW_ROW},
        {NEW_ROW, "SELECT n FROM a WHERE id = last_insert_rowid()", 5, NEW_ROW},
        {"INSERT INTO t VALUES (9)", "INSERT INTO t VALUES (9) RETURNING rowid", 2, NULL},
        {"INSERT INTO d(n) VALUES (0)",
         "INSERT INTO \"d\" (\"n\") VALUES (1) RETURNING \"d\".\"id\"", 2, NULL},
        {"INSERT INTO words VALUES ('new')", "SELECT count(*) FROM words('old')", 0,
         NULL},
        {SEVEN, "SELECT count(*) FROM words('new')", 1, NULL},
    };
    create_tables();
    for (size_t i = 0; i < DBR_COUNT(examples); i++) {
        check(&examples[i], (int)i % 4, DEBROS_TX_IMMEDIATE, true);
    }
    check(&examples[3], f.client, 0, true);
}

static void what_shows_a_proposal_waits(void **state)
{
    (void)state;
    static const struct example examples[] = {
        {SEVEN, "SELECT n FROM a WHERE id = 1", 7, NULL},
        {SEVEN, "SELECT n FROM a WHERE id = 1", 8, "UPDATE a SET n = n + 1 WHERE id = 1"},
        {SEVEN, "UPDATE a SET n = 8 WHERE n = 7", 0, NULL},
        {SEVEN, "INSERT INTO a VALUES (3, 0)", DEBROS_ESQL, NULL},
        {SEVEN, "DELETE FROM a WHERE id = 1 AND json_extract('1', n)", DEBROS_ESQL, NULL},
        {SEVEN, COUNTED "UPDATE counter SET n = 1", 0, NULL},
        {SEVEN, "INSERT INTO a(id) SELECT n - 3 FROM a WHERE id = 1", 0, NULL},
        {SEVEN, "INSERT INTO a(id) VALUES ((SELECT 4 FROM a WHERE n = 7))", 0, NULL},
        {SEVEN, NEW_ROW " RETURNING (SELECT count(*) FROM a)", 4, NULL},
        {NEW_ROW, "SELECT n FROM a WHERE id = 3", 5, NEW_ROW},
        {"INSERT INTO a VALUES (77, 0)", NEW_ROW " RETURNING id", 78, NULL},
        {"DELETE FROM a WHERE id = 2", NEW_ROW " RETURNING id", 2, NULL},
        {"INSERT INTO child(x) VALUES (1), (2)",
         "INSERT INTO child(x) VALUES (2) ON CONFLICT DO UPDATE SET y = 1 RETURNING "
         "rowid",
         2, "REPLACE INTO a VALUES (2, 0)"},
        {"ALTER TABLE d ADD m", "SELECT count(*) FROM d", 0, NULL},
        /* The shadow would never end, or need too much memory. */
        {SEVEN, "SELECT 1 FROM a WHERE id = 1 AND randomblob((7 - n) << 20) NOT NULL", 1,
         NULL},
        {SEVEN,
         "SELECT (WITH r(i) AS (SELECT n FROM a WHERE id = 1 UNION ALL "
         "SELECT i FROM r WHERE i = 0) SELECT count(*) FROM r)",
         1, NULL},
    };
    create_tables();
    for (size_t i = 0; i < DBR_COUNT(examples); i++) {
        f.world.look_ms = i + 1 == DBR_COUNT(examples);
        check(&examples[i], (int)i % 4, DEBROS_TX_IMMEDIATE, false);
    }
}

static void a_holder_that_has_only_read_ends_without_an_entry(void **state)
{
    (void)state;
    hang_followers();
    struct sim_op *write = propose("shop", SEVEN);
    debros_tx tx = begin(f.client, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, f.client, tx, "SELECT min(id) FROM a"), 1);
    assert_int_equal(tx_commit(&f, f.client, tx), 0);
    tx = begin(f.client, DEBROS_TX_IMMEDIATE);
    int64_t time = tx_run(&f, f.client, tx, "SELECT julianday()");
    assert_false(write->done);
    /* A snapshot takes the place of the trials. */
    assert_int_equal(tx_run(&f, f.client, tx, "SELECT none FROM a"), DEBROS_ESQL);
    assert_int_equal(tx_run(&f, f.client, tx, "SELECT julianday()"), time);
    assert_int_equal(tx_run(&f, f.client, tx, NEW_ROW), 0);
    assert_int_equal(tx_commit(&f, f.client, tx), 0);
    assert_int_equal(tx_finish(&f, write), 0);
}

static void few_namespaces_have_a_shadow_at_a_time(void **state)
{
    (void)state;
    char names[20][8];
    struct sim_op *writes[DBR_COUNT(names)];
    struct sim_op *calls[DBR_COUNT(names)];
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        (void)snprintf(names[i], sizeof(names[i]), "n%d", (int)i);
        assert_int_equal(fixture_status(&f, leader, DBR_REQUEST_NS_CREATE, names[i]), 0);
        assert_int_equal(tx_finish(&f, propose(names[i], "CREATE TABLE a(n)")), 0);
    }
    for (size_t first = 0; first <= 4; first += 4) { /* then the others get one */
        tenant_wait(&f, 1000);
        hang_followers();
        for (size_t i = first; i < DBR_COUNT(names); i++) {
            writes[i] = tx_op(&f, leader, 0, NEW_ROW);
            writes[i]->request.ns = names[i];
            (void)tx_submit(&f, writes[i], TX_TIMEOUT_MS);
        }
        for (size_t i = first; i < DBR_COUNT(names); i++) {
            struct sim_op *op = tenant_op(&f, leader, DBR_REQUEST_TX_BEGIN, names[i]);
            op->request.tx = ++last_tx;
            assert_int_equal(tx_finish(&f, tx_submit(&f, op, TX_TIMEOUT_MS)), 0);
            calls[i] = tx_start(&f, leader, last_tx, NEW_ROW);
        }
        tenant_wait(&f, SOON_MS);
        for (size_t i = first; i < DBR_COUNT(names); i++) {
            assert_int_equal(calls[i]->done, i < first + 16);
        }
        for (size_t i = first; i < DBR_COUNT(names); i++) {
            assert_int_equal(tx_finish(&f, calls[i]) + tx_finish(&f, writes[i]), 0);
        }
    }
}

/* ---- Holders that have only read --------------------------------------------------- */

#define SECOND_ROW "SELECT n, julianday(), random() FROM a WHERE id = 2"

enum loss { PAUSE, CUT, GUEST };

/* Another write changes the row that the reader has got early. */
static void pass_reader(debros_tx reader, enum loss loss)
{
    struct sim_op *op = tx_op(&f, leader, 0, "UPDATE a SET n = 9");
    if (loss == GUEST) {
        op->request.scope.outer[0] = (uint32_t)reader;
        op->request.scope.pass_ms = 100;
    }
    for (struct sim_link *link = f.world.links; link != NULL; link = link->next) {
        if (loss == CUT && (link->node[0] == f.client || link->node[1] == f.client)) {
            sim_cut(&f.world, link);
        }
    }
    tenant_wait(&f, 50);
    assert_true((tx_await(&f, tx_submit(&f, op, TX_TIMEOUT_MS)) > 10000) ==
                (loss == PAUSE));
    assert_int_equal(tx_finish(&f, op), 0);
}

static void a_reader_keeps_its_state_without_the_lease(void **state)
{
    (void)state;
    for (int round = 0; round < 18; round++) { /* the snapshot races with the write */
        enum loss loss = (enum loss)(round % (GUEST + 1));
        run("UPDATE a SET n = 0");
        tenant_wait(&f, 50);
        hang_followers();
        struct sim_op *write = propose("shop", SEVEN);
        debros_tx reader = begin(f.client, DEBROS_TX_IMMEDIATE);
        assert_int_equal(tx_run(&f, f.client, reader, SECOND_ROW), 0);
        assert_false(write->done);
        pass_reader(reader, loss);
        assert_int_equal(tx_finish(&f, write), 0);
        debros_tx next = begin(leader, DEBROS_TX_IMMEDIATE);
        assert_true(loss == GUEST || tx_run(&f, leader, next, NEW_ROW) == 0);
        struct sim_op *read = tx_start(&f, f.client, reader, "SELECT sum(n) FROM a");
        assert_true(tx_await(&f, read) < 2000); /* it does not wait for the lease */
        assert_int_equal(tx_finish(&f, read), 7);
        tx_rollback(&f, leader, next);
        if (loss == CUT) {
            assert_int_equal(tx_run(&f, f.client, reader, NEW_ROW), DEBROS_ECONFLICT);
        } else {
            assert_int_equal(tx_commit(&f, f.client, reader), 0);
        }
    }
}

static void a_tried_read_has_the_result_of_a_snapshot(void **state)
{
    (void)state;
    static const char *const reads[] = {
        "SELECT 1, datetime('now', 'localtime'), current_timestamp, sqlite_version()",
        "SELECT 1, randomblob(9), * FROM sqlite_master", "SELECT 1, total_changes()",
        "SELECT 1, * FROM 'pragma_function_list'"};
    for (size_t i = 0; i < DBR_COUNT(reads); i++) {
        int64_t results[2];
        for (int is_tried = 0; is_tried < 2; is_tried++) {
            hang_followers();
            struct sim_op *write = is_tried ? propose("shop", SEVEN) : NULL;
            debros_tx tx = begin(leader, DEBROS_TX_IMMEDIATE);
            results[is_tried] = tx_run(&f, leader, tx, reads[i]);
            /* After an error, a snapshot repeats the read. */
            assert_int_equal(tx_run(&f, leader, tx, "SELECT none"), DEBROS_ESQL);
            tx_rollback(&f, leader, tx);
            assert_true(write == NULL || tx_finish(&f, write) == 0);
            tenant_wait(&f, 50);
        }
        assert_int_equal(results[0], results[1]);
    }
}

/* ---- The life of a shadow ---------------------------------------------------------- */

static void a_shadow_follows_what_happens_to_its_database(void **state)
{
    (void)state;
    static const struct example early = {NEW_ROW, NEW_ROW " RETURNING id", 4, NULL};
    static const char *const changes[] = {"CREATE TABLE big AS SELECT zeroblob(3000000)",
                                          "DELETE FROM big", "VACUUM"};
    check(&early, leader, DEBROS_TX_IMMEDIATE, true);
    for (size_t i = 0; i < DBR_COUNT(changes); i++) {
        run(changes[i]);
        check(&early, leader, DEBROS_TX_IMMEDIATE, true);
    }
    struct sim_op *drop = tenant_op(&f, leader, DBR_REQUEST_NS_DROP, "shop");
    drop->request.number = DBR_DROP_ERASE;
    assert_int_equal(tx_finish(&f, tx_submit(&f, drop, TX_TIMEOUT_MS)), 0);
    assert_int_equal(fixture_status(&f, leader, DBR_REQUEST_NS_CREATE, "shop"), 0);
    run("CREATE TABLE a(id INTEGER PRIMARY KEY, n)");
    check(&early, leader, DEBROS_TX_IMMEDIATE, true);
}

/* ---- Lost leaders ------------------------------------------------------------------ */

static void the_first_read_proves_the_leadership(void **state)
{
    (void)state;
    debros_tx first = begin(leader, DEBROS_TX_IMMEDIATE);
    debros_tx second = begin(leader, DEBROS_TX_IMMEDIATE);
    debros_tx third = begin(leader, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, leader, first, SEVEN), 0);
    struct sim_op *read = tx_start(&f, leader, second, "SELECT n FROM counter");
    tenant_wait(&f, 50); /* its round runs while it is in the queue */
    f.world.group[leader] = 1;
    struct sim_op *commit = tx_start_call(&f, leader, first, DBR_REQUEST_TX_COMMIT, 0);
    assert_true(tx_await(&f, read) < SOON_MS);
    assert_int_equal(tx_finish(&f, read), 0);
    tx_rollback(&f, leader, second);
    read = tx_start(&f, leader, third, "SELECT n FROM counter");
    tenant_wait(&f, SOON_MS);
    assert_false(read->done);
    f.world.group[leader] = 0;
    assert_int_equal(tx_finish(&f, read), 0);
    assert_int_equal(tx_finish(&f, commit), 0);
}

static void a_read_takes_no_trial_on_an_older_state(void **state)
{
    (void)state;
    hang_followers();
    struct sim_op *write = propose("shop", SEVEN);
    struct dbr_transaction *tx = dbr_transaction_find(
        f.world.nodes[f.client].core, begin(f.client, DEBROS_TX_IMMEDIATE));
    assert_int_equal(tx_run(&f, f.client, last_tx, "SELECT 1"), 1);
    assert_true(tx->tries_reads);
    tx->index++; /* as if a newer leader had given that answer */
    assert_int_equal(tx_run(&f, f.client, last_tx, "SELECT 2"), 2);
    assert_false(tx->tries_reads);
    assert_int_equal(tx_finish(&f, write), 0);
}

static void false_predecessors_delay_nobody_for_long(void **state)
{
    (void)state;
    int other = (leader + 1) % 3;
    struct dbr_transaction *tx = dbr_transaction_find(f.world.nodes[other].core,
                                                      begin(other, DEBROS_TX_IMMEDIATE));
    assert_int_equal(tx_run(&f, other, last_tx, NEW_ROW), 0);
    for (uint64_t i = 0; i < DBR_TX_PREDECESSORS_MAX; i++) {
        dbr_buf_le64(&tx->predecessors, UINT64_MAX - i);
        dbr_buf_le64(&tx->predecessors, i);
    }
    tenant_wait(&f, 100);
    sim_crash_node(&f.world, leader, true);
    struct sim_op *commit = tx_start_call(&f, other, last_tx, DBR_REQUEST_TX_COMMIT, 0);
    assert_int_equal(tx_query(&f, other, "SELECT count(*) FROM a"), 2);
    struct sim_op *write = tx_start(&f, other, 0, NEW_ROW " RETURNING id");
    assert_true(tx_await(&f, write) < DBR_LEASE_IDLE_MS + SOON_MS);
    assert_int_equal(tx_finish(&f, write), 4);
    assert_int_equal(tx_finish(&f, commit), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_statement_waits_for_another_namespace),
        TEST(a_holder_sees_a_write_whose_caller_has_given_up),
        TEST(what_the_committed_state_gives_comes_early),
        TEST(what_shows_a_proposal_waits),
        TEST(a_holder_that_has_only_read_ends_without_an_entry),
        TEST(few_namespaces_have_a_shadow_at_a_time),
        TEST(a_reader_keeps_its_state_without_the_lease),
        TEST(a_shadow_follows_what_happens_to_its_database),
        TEST(false_predecessors_delay_nobody_for_long),
        TEST(a_tried_read_has_the_result_of_a_snapshot),
        TEST(a_read_takes_no_trial_on_an_older_state),
        TEST(the_first_read_proves_the_leadership),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
