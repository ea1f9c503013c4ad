#include "command/full.h"

#include "fixture.h"

#define LIMIT (256u << 10)

static bool grows(const char *sql)
{
    const debros_statement statements[] = {{.sql = "SELECT 1"}, {.sql = sql}};
    const struct dbr_sql_transaction transaction = {.statements = statements,
                                                    .n_statements = 2};
    return dbr_full_grows(&transaction);
}

static void what_adds_rows_grows(void **state)
{
    static const char *const all[] = {
        "INSERT INTO t VALUES(1)",
        " -- new\n/* one */ insert into t values(1)",
        "Replace INTO t VALUES(1)",
        "UPDATE t SET a = 1",
        "WITH a AS (SELECT ')' UNION DELETE), \"select\"(b) AS (SELECT 1) INSERT INTO t "
        "SELECT b FROM a",
        "CREATE TABLE t(a)",
        "CREATE INDEX i ON t(a)",
        "CREATE TABLE t AS SELECT * FROM u WHERE EXISTS (SELECT 1)",
        "CREATE TABLE IF NOT EXISTS t AS SELECT * FROM u",
        "CREATE TABLE IF NOT EXISTS [a b]/* ( */ AS SELECT * FROM u",
        "INSERT INTO debros_migrations_of_mine(a) VALUES(1)",
    };
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        if (!grows(all[i])) {
            fail_msg("%s", all[i]);
        }
    }
}

static void what_makes_room_or_reads_does_not(void **state)
{
    static const char *const all[] = {
        "",
        "DELETE FROM t WHERE a = 'INSERT'",
        "DROP TABLE t",
        "VACUUM",
        "PRAGMA user_version = 3",
        "SELECT * FROM t",
        "EXPLAIN INSERT INTO t VALUES(1)",
        "ALTER TABLE t RENAME TO u",
        "WITH a AS (SELECT 1) DELETE FROM t WHERE a IN (SELECT * FROM a)",
        "WITH a AS (SELECT 1) SELECT replace(a, 'b', 'c') FROM a",
        "WITH a AS (SELECT 1",
        "WITH",
        "CREATE TABLE IF NOT EXISTS t(a, b AS (a + 1))",
        "CREATE VIEW IF NOT EXISTS v AS SELECT 1",
        "create unique index if not exists 'i' on t(a)",
        "INSERT INTO debros_migrations(number) VALUES(1)",
        "INSERTED",
        DBR_COMMAND(DBR_CMD_KV_PUT),
        "CREATE TABLE IF NOT EXISTS 'open",
    };
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        if (grows(all[i])) {
            fail_msg("%s", all[i]);
        }
    }
}

/* ttl_ms 0: none. With `name`, a second statement touches that key too. */
static bool touch_lasts(const char *key, const char *name, uint64_t ttl_ms)
{
    debros_value ttl = ttl_ms == 0 ? (debros_value){0} : dbr_sql_integer(ttl_ms);
    const debros_value version = dbr_sql_blob("123456789012", 12);
    const debros_value first[] = {dbr_sql_blob(key, strlen(key)), ttl, version};
    const debros_value second[] = {dbr_sql_blob(name, name == NULL ? 0 : strlen(name)),
                                   ttl, version};
    const debros_statement statements[] = {{DBR_COMMAND(DBR_CMD_KV_TOUCH), first, 3},
                                           {DBR_COMMAND(DBR_CMD_KV_TOUCH), second, 3}};
    return dbr_full_stores_keys(&(struct dbr_sql_transaction){
        .statements = statements, .n_statements = name == NULL ? 1 : 2});
}

static void only_a_lock_is_renewed_for_more_than_an_hour(void **state)
{
    (void)state;
    assert_false(touch_lasts("a", NULL, 3600000));
    assert_true(touch_lasts("a", NULL, 3600001));
    assert_true(touch_lasts("a", NULL, 0));
    assert_false(touch_lasts("_lock/a", NULL, 7200000));
    assert_false(touch_lasts("_lock/a", "a", 7200000));
    assert_true(touch_lasts("_lock/a", "b", 7200000));
    assert_true(touch_lasts("_lock/a", "a", 0));
}

static void a_list_has_names(void **state)
{
    struct dbr_full *list = NULL;
    (void)state;
    assert_null(dbr_full_find(list, "a"));
    assert_true(dbr_full_add(&list, "a", 5, 4));
    assert_true(dbr_full_add(&list, "b", 7, 6));
    assert_int_equal(dbr_full_find(list, "a")->size, 5);
    assert_int_equal(dbr_full_find(list, "b")->limit, 6);
    assert_null(dbr_full_find(list, "c"));
    dbr_full_destroy(list);
}

/* ---- A cluster ------------------------------------------------------------------- */

static struct fixture f;

static int exec(int node, const char *sql)
{
    return fixture_status(&f, node, DBR_REQUEST_EXEC, sql);
}

static void fill(int node)
{
    int status = 0;
    for (int i = 0; i < 100 && status == 0; i++) {
        status = exec(node, "INSERT INTO t(v) VALUES(zeroblob(20000))");
    }
    assert_int_equal(status, DEBROS_ENOSPC);
}

/* Whoever leads refuses, whoever asks; and what makes room is never refused. */
static void each_leader_refuses_what_grows(void **state)
{
    (void)state;
    struct sim_config config = {
        .seed = 42, .n_nodes = 3, .max_database_size = LIMIT};
    f = (struct fixture){.client = 3};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    fill(f.client);
    int leader = fixture_leader(&f);
    struct sim_op *op = fixture_ask(&f, (leader + 1) % 3, DBR_REQUEST_EXEC,
                                    "UPDATE t SET v = zeroblob(30000)", 10000);
    assert_int_equal(op->request.status, DEBROS_ENOSPC);
    assert_non_null(strstr(op->request.detail, "namespace default has 2"));
    assert_non_null(strstr(op->request.detail, "its limit is 262144: delete rows"));
    sim_op_free(op);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "other"), 0);

    sim_crash_node(&f.world, leader, false);
    sim_step_until(&f.world, f.world.now + 5000);
    assert_int_equal(exec(f.client, "INSERT INTO t(v) VALUES(1)"), DEBROS_ENOSPC);
    assert_int_equal(exec(f.client, "DELETE FROM t"), 0);
    assert_int_equal(exec(f.client, "INSERT INTO t(v) VALUES(1)"), 0);
    fixture_down(&f);
}

/* It knows what it holds before anything new is written. */
static void a_node_that_starts_refuses_at_once(void **state)
{
    (void)state;
    struct sim_config config = {
        .seed = 42, .n_nodes = 1, .max_database_size = LIMIT};
    f = (struct fixture){.client = 1};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    fill(0);
    sim_crash_node(&f.world, 0, false);
    sim_restart_in(&f.world, 0, 100);
    sim_step_until(&f.world, f.world.now + 5000);
    int64_t rows = fixture_number(&f, 0, "SELECT count(*) FROM t");
    assert_int_equal(exec(0, "INSERT INTO t(v) VALUES(1)"), DEBROS_ENOSPC);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM t"), rows);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_adds_rows_grows),
        cmocka_unit_test(what_makes_room_or_reads_does_not),
        cmocka_unit_test(only_a_lock_is_renewed_for_more_than_an_hour),
        cmocka_unit_test(a_list_has_names),
        cmocka_unit_test(each_leader_refuses_what_grows),
        cmocka_unit_test(a_node_that_starts_refuses_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
