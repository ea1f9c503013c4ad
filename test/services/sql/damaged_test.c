/* Requests that meet a damaged page or a lost file, with whole nodes in virtual time. A
 * node whose bulk thread is held cannot repair itself. */
#include "sql/damaged.h"

#include <stdio.h>

#include "sim/spoil.h"
#include "sim/transactions.h"

#include "frame/frame.h"
#include "group/group.h"
#include "requests/verify.h"
#include "sql/internal.h"
#include "sql/read/watch.h"
#include "store/internal.h"
#include "store/write/replicate.h"

#define FILE_OF_SHOP "db/shop.db"
#define READ         "SELECT sum(n) FROM frail"
#define WRITE        "UPDATE frail SET n = n + 1"
#define LONG_WRITE                                                                       \
    "INSERT INTO t WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c "      \
    "LIMIT 5000) SELECT count(*) FROM c UNION ALL " READ

static struct fixture f;
static int leader;
static int follower;

static struct sim_op *start(int node, const char *ns, const char *sql, uint32_t ms)
{
    struct sim_op *op = tx_op(&f, node, 0, sql);
    op->request.ns = ns;
    return tx_submit(&f, op, ms);
}

static struct sim_op *start_read(int node, enum debros_level level)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = READ;
    op->request.level = level;
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

static struct sim_op *run_command(int node, const char *ns, enum dbr_command_type type,
                                  const debros_value *params, size_t n)
{
    struct sim_op *op = tenant_op(
        &f, node, dbr_commands[type].in_query ? DBR_REQUEST_QUERY : DBR_REQUEST_EXEC, ns);
    op->statements[0] = (debros_statement){DBR_COMMAND(type), params, n};
    op->request.level = DEBROS_NONE;
    (void)tx_await(&f, tx_submit(&f, op, TX_TIMEOUT_MS));
    return op;
}

static void put(const char *ns, const char *key, uint64_t ttl_ms)
{
    const debros_value params[] = {dbr_sql_blob(key, strlen(key)), dbr_sql_blob("v", 1),
                                   dbr_sql_integer(ttl_ms)};
    struct sim_op *op = run_command(f.client, ns, DBR_CMD_KV_PUT_TTL, params, 3);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
}

static void settle(void)
{
    spoil_prepare(&f);
    leader = sim_leader(&f.world);
    follower = (leader + 1) % 3;
}

static int up(void **state)
{
    (void)state;
    (void)tx_up(&f);
    assert_int_equal(tx_run(&f, 0, 0, SPOIL_TABLE), 0);
    assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, "default", SPOIL_TABLE), 0);
    settle();
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void damage(int node)
{
    assert_true(spoil_marked(&f, node, FILE_OF_SHOP) > 0);
    f.world.nodes[node].is_bulk_held = true;
}

/* The others get a fault too, so the leader does not hand over. */
static void damage_lasting_leader(void)
{
    for (int i = 1; i < 3; i++) {
        int node = (leader + i) % 3;
        struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_QUERY, "default");
        op->statements[0].sql = READ;
        op->request.level = DEBROS_NONE;
        assert_true(spoil_marked(&f, node, "db/default.db") > 0);
        f.world.nodes[node].is_bulk_held = true;
        assert_int_equal(tenant_run(&f, op), 0);
    }
    damage(leader);
}

static void damage_all(void)
{
    for (int node = 0; node < 3; node++) {
        assert_true(spoil_marked(&f, node, FILE_OF_SHOP) > 0);
    }
}

static void allow_repair(void)
{
    for (int node = 0; node < 3; node++) {
        f.world.nodes[node].is_bulk_held = false;
        sim_drain(&f.world, node);
    }
}

static void lose_file(int node)
{
    spoil_remove(&f, node, FILE_OF_SHOP);
    f.world.nodes[node].is_bulk_held = true;
    sim_start_node(&f.world, node);
    tenant_wait(&f, 1000);
}

/* ---- At a follower ----------------------------------------------------------------- */

static void check_reads(int node)
{
    static const enum debros_level levels[] = {DEBROS_NONE, DEBROS_AUTO, DEBROS_WEAK,
                                               DEBROS_LINEARIZABLE, DEBROS_STRONG};
    for (size_t i = 0; i < DBR_COUNT(levels); i++) {
        assert_int_equal(tx_finish(&f, start_read(node, levels[i])), 7);
    }
}

static void the_leader_reads_for_a_follower_and_its_near_client(void **state)
{
    (void)state;
    struct sim_node *client = &f.world.nodes[f.client];
    sim_crash_node(&f.world, f.client, false);
    client->n_members = 1;
    client->members[0] = f.world.nodes[follower].addr;
    sim_start_node(&f.world, f.client);
    tenant_wait(&f, 3000);
    damage(follower);
    check_reads(f.client);
    tenant_wait(&f, 100);
    assert_int_equal(spoil_damage(&f, follower)->n_pages, 1);
    check_reads(follower);
}

static void the_leader_reads_for_a_follower_without_the_file(void **state)
{
    (void)state;
    lose_file(follower);
    check_reads(follower);
    assert_int_equal(spoil_damage(&f, follower)->n_differing, 1);
}

/* Returns the number of changes behind `index`. None may be forgotten. */
static size_t watch(int node, const char *ns, uint64_t index)
{
    uint8_t version[DBR_MOMENT_SIZE];
    debros_bytes after = dbr_moment_write(dbr_moment_after(index), version);
    const debros_value params[] = {dbr_sql_blob("", 0), dbr_sql_integer(0),
                                   dbr_sql_blob(after.data, after.len),
                                   dbr_sql_integer(100), dbr_sql_integer(100)};
    struct sim_op *op = run_command(node, ns, DBR_CMD_KV_WATCH, params, 5);
    assert_int_equal(op->request.status, 0);
    const debros_result *rows = op->request.sql->results;
    size_t n = rows->n_rows - 1;
    assert_int_equal(rows->cells[n * DBR_WATCH_COLUMNS + 1].as.integer, 0);
    sim_op_free(op);
    return n;
}

static void a_watch_misses_no_change_that_its_replica_has_left_out(void **state)
{
    (void)state;
    uint64_t index = dbr_group_applied(f.world.nodes[leader].core->group);
    damage(follower);
    assert_int_equal(tx_run(&f, leader, 0, WRITE), 0);
    put("shop", "a", 600000);
    tenant_wait(&f, 300);
    assert_int_equal(spoil_damage(&f, follower)->n_differing, 1);
    assert_int_equal(watch(follower, "shop", index), 1);
    allow_repair();
    tenant_wait(&f, 5000);
    assert_int_equal(spoil_damage(&f, follower)->n_differing, 0);
    assert_int_equal(watch(follower, "shop", index), 1);
}

static void a_result_that_breaks_says_that_it_can_be_asked_again(void **state)
{
    (void)state;
    const debros_value first[] = {
        dbr_sql_integer(1),
        dbr_sql_text("VALUES (zeroblob(9000)), (zeroblob(9000)), (1) UNION ALL " READ)};
    damage(follower);
    int64_t id =
        tx_finish(&f, run_command(follower, "shop", DBR_CMD_ROWS_BEGIN, first, 2));
    assert_true(id > 0);
    const debros_value next[] = {dbr_sql_integer((uint64_t)id), dbr_sql_integer(1),
                                 dbr_sql_integer(100000)};
    tx_fails(&f, run_command(follower, "shop", DBR_CMD_ROWS_NEXT, next, 3), DEBROS_EBUSY,
             0, "ask again");
}

static void a_backup_goes_on_after_the_repair(void **state)
{
    (void)state;
    assert_true(spoil_marked(&f, follower, FILE_OF_SHOP) > 0);
    const debros_value id = dbr_sql_integer((uint64_t)tx_finish(
        &f, run_command(follower, "shop", DBR_CMD_BACKUP_BEGIN, NULL, 0)));
    int64_t left = 1;
    for (int i = 0; i < 100 && left > 0; i++) {
        left = tx_finish(&f, run_command(follower, "shop", DBR_CMD_BACKUP_COPY, &id, 1));
    }
    assert_int_equal(left, 0);
    assert_int_equal(spoil_damage(&f, follower)->n_repaired, 1);
}

/* ---- At the leader ----------------------------------------------------------------- */

static void only_what_needs_the_page_waits_and_it_runs_once(void **state)
{
    (void)state;
    damage_lasting_leader();
    struct sim_op *before = tx_start(&f, leader, 0, "INSERT INTO t VALUES(1)");
    struct sim_op *beside = tx_start(&f, leader, 0, "INSERT INTO t VALUES(2)");
    struct sim_op *write = tx_start(&f, leader, 0, WRITE);
    struct sim_op *later = tx_start(&f, leader, 0, "UPDATE counter SET n = 1");
    struct sim_op *other = start(leader, "default", "CREATE TABLE more(x)", 500);
    struct sim_op *read = start_read(f.client, DEBROS_LINEARIZABLE);
    assert_int_equal(tx_finish(&f, before), 0);
    assert_int_equal(tx_finish(&f, beside), 0);
    assert_int_equal(tx_finish(&f, other), 0);
    assert_int_equal(tx_run(&f, f.client, 0, "INSERT INTO t VALUES(3)"), 0);
    tenant_wait(&f, 300);
    assert_false(write->done || later->done || read->done);
    allow_repair();
    assert_int_equal(tx_finish(&f, later), 0);
    assert_true(write->done);
    assert_int_equal(tx_finish(&f, write), 0);
    assert_true(tx_finish(&f, read) >= 7);
    assert_int_equal(tx_query(&f, f.client, READ), 8);
    assert_int_equal(tx_query(&f, f.client, "SELECT sum(id) FROM t"), 6);
}

static void what_waits_follows_the_next_leader(void **state)
{
    (void)state;
    damage(leader);
    struct sim_op *read = start_read(leader, DEBROS_NONE);
    struct sim_op *write = tx_start(&f, f.client, 0, WRITE);
    tenant_wait(&f, 300);
    assert_false(write->done || read->done);
    assert_int_equal(tx_finish(&f, write), 0);
    assert_true(tx_finish(&f, read) >= 7);
    assert_int_equal(tx_query(&f, f.client, READ), 8);
}

static void a_long_write_does_not_run_again_before_the_repair(void **state)
{
    (void)state;
    f.world.look_ms = 1;
    damage_lasting_leader();
    struct sim_op *write = tx_start(&f, f.client, 0, LONG_WRITE);
    tenant_wait(&f, 800);
    assert_false(write->done);
    assert_int_equal(f.result.seen[SIM_SEEN_LONG], 1);
    allow_repair();
    assert_int_equal(tx_finish(&f, write), 0);
    assert_int_equal(tx_query(&f, f.client, "SELECT sum(id) FROM t"), 5007);
}

static void transactions_go_on_after_the_repair(void **state)
{
    (void)state;
    damage(leader);
    tx_begin(&f, f.client, 1, DEBROS_TX_IMMEDIATE);
    tx_begin(&f, follower, 2, DEBROS_TX_READ_ONLY);
    assert_int_equal(tx_run(&f, follower, 2, "SELECT n FROM counter"), 0);
    assert_int_equal(tx_run(&f, f.client, 1, "UPDATE counter SET n = n + 1"), 0);
    struct sim_op *write = tx_start(&f, f.client, 1, WRITE);
    struct sim_op *read = tx_start(&f, follower, 2, READ);
    tenant_wait(&f, 300);
    assert_false(write->done || read->done);
    allow_repair();
    assert_int_equal(tx_finish(&f, write), 0);
    assert_int_equal(tx_finish(&f, read), 7);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_int_equal(tx_query(&f, f.client, READ), 8);
    assert_int_equal(tx_query(&f, f.client, "SELECT n FROM counter"), 1);
}

static void a_deadline_names_the_damage(void **state)
{
    (void)state;
    damage_lasting_leader();
    struct sim_op *write = start(leader, "shop", WRITE, 300);
    struct sim_op *later = tx_start(&f, leader, 0, "UPDATE counter SET n = 1");
    /* The leader leaves a tenth of it for the way, and a packet can be late. */
    struct sim_op *remote = start(f.client, "shop", WRITE, 2500);
    tx_fails(&f, write, DEBROS_EIO, DEBROS_REASON_DAMAGED, "shop.db");
    assert_int_equal(tx_finish(&f, later), 0);
    tx_fails(&f, remote, DEBROS_EIO, DEBROS_REASON_DAMAGED, "shop.db");
    allow_repair();
    assert_int_equal(tx_query(&f, f.client, READ), 7);
}

/* Damages 40 pages of the leader, at this distance. */
static void damage_many(const char *step)
{
    char sql[300];
    (void)snprintf(sql, sizeof(sql),
                   "INSERT INTO frail WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT "
                   "i + 1 FROM c LIMIT 40 * %s) SELECT 0, printf('%%3000s', iif(i %% %s, "
                   "'', '" SPOIL_MARK "')) FROM c",
                   step, step);
    assert_int_equal(tx_run(&f, leader, 0, sql), 0);
    settle();
    assert_true(spoil_marked(&f, leader, FILE_OF_SHOP) >= 40);
}

static void a_run_of_pages_is_repaired_together(void **state)
{
    (void)state;
    damage_many("1");
    struct sim_op *read = start_read(f.client, DEBROS_WEAK);
    for (int ms = 0; ms < 9000 && spoil_damage(&f, leader)->n_repaired == 0; ms++) {
        tenant_wait(&f, 1);
    }
    assert_true(spoil_damage(&f, leader)->n_found >= 40);
    assert_int_equal(tx_finish(&f, read), 7);
}

static void a_leader_that_finds_page_after_page_hands_over(void **state)
{
    (void)state;
    damage_many("18");
    assert_int_equal(tx_query(&f, f.client, READ), 7);
    assert_int_not_equal(sim_leader(&f.world), leader);
}

/* ---- Without a good copy ----------------------------------------------------------- */

static void check_erasing(void)
{
    for (int node = 0; node <= f.client; node++) {
        tx_fails(&f, start_read(node, DEBROS_NONE), DEBROS_EIO, DEBROS_REASON_DAMAGED,
                 "ns drop shop");
        tx_fails(&f, tx_start(&f, node, 0, WRITE), DEBROS_EIO, DEBROS_REASON_DAMAGED,
                 "ns drop shop");
    }
    assert_int_equal(tx_finish(&f, start(0, "default", "CREATE TABLE more(x)", 5000)), 0);
    assert_int_equal(tenant_drop(&f, f.client, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"), 0);
    assert_int_equal(tx_run(&f, 0, 0, SPOIL_TABLE), 0);
    tenant_wait(&f, 5000);
    for (int node = 0; node < 3; node++) {
        check_reads(node);
        assert_string_equal(spoil_damage(&f, node)->what, "");
    }
}

static void a_page_that_nobody_has_is_refused_until_it_is_erased(void **state)
{
    (void)state;
    damage_all();
    check_erasing();
}

static void a_file_that_nobody_has_is_refused_until_it_is_erased(void **state)
{
    (void)state;
    for (int node = 0; node < 3; node++) {
        spoil_remove(&f, node, FILE_OF_SHOP);
    }
    for (int node = 0; node < 3; node++) {
        sim_start_node(&f.world, node);
    }
    tenant_wait(&f, 30000);
    tx_fails(&f, tx_start(&f, f.client, 0, WRITE), DEBROS_EIO, DEBROS_REASON_DAMAGED,
             "one may be cut off");
    tenant_wait(&f, 30000);
    check_erasing();
}

static void a_write_that_was_sent_before_stays_in_doubt(void **state)
{
    (void)state;
    damage_all();
    struct sim_op *write = tx_start(&f, follower, 0, WRITE);
    sim_crash_node(&f.world, leader, false);
    sim_start_node(&f.world, leader);
    tx_fails(&f, write, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN, "shop.db");
}

static void the_keys_of_other_namespaces_expire(void **state)
{
    (void)state;
    const debros_value key = dbr_sql_blob("a", 1);
    put("shop", SPOIL_MARK, 40000);
    put("default", "a", 41000);
    settle();
    damage_all();
    tenant_wait(&f, 150000); /* each leader that hands over loses its time */
    assert_string_equal(spoil_damage(&f, leader)->ns, "shop");
    struct sim_op *op = run_command(leader, "default", DBR_CMD_KV_GET, &key, 1);
    assert_int_equal(op->request.sql->results->n_rows, 0);
    sim_op_free(op);
}

static void lose_two_files(void)
{
    for (int node = 0; node < 3; node++) {
        spoil_remove(&f, node, "db/default.db");
        sim_start_node(&f.world, node);
        spoil_remove(&f, node, FILE_OF_SHOP);
    }
    for (int node = 0; node < 3; node++) {
        sim_start_node(&f.world, node);
    }
}

static void each_lost_namespace_has_its_file_and_a_next_command(void **state)
{
    (void)state;
    lose_two_files();
    tenant_wait(&f, 30000);
    tx_fails(&f, start(0, "shop", WRITE, 9000), DEBROS_EIO, DEBROS_REASON_DAMAGED,
             "`debros cluster verify");
    tx_fails(&f, start(0, "default", WRITE, 9000), DEBROS_EIO, DEBROS_REASON_DAMAGED,
             "`debros cluster verify");
}

static void the_watch_of_a_good_namespace_outlasts_the_hope(void **state)
{
    (void)state;
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "good"), 0);
    lose_two_files();
    put("good", "a", 600000);
    leader = sim_leader(&f.world);
    uint64_t index = dbr_group_applied(f.world.nodes[leader].core->group);
    put("good", "b", 600000);
    assert_int_equal(watch(leader, "good", index), 1);
}

/* ---- Verifying --------------------------------------------------------------------- */

/* The row of `node` at the end of a run, without its texts. */
static debros_verify_replica verify(int node, const char *ns)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    debros_verify_replica row = {0};
    dbr_peer_id_text(&f.world.nodes[node].id, id);
    for (int i = 0; i < 100 && row.state <= DEBROS_VERIFY_REPAIRING; i++) {
        struct sim_op *op = sim_test_op(&f.world, leader, DBR_REQUEST_VERIFY);
        op->request.target = ns;
        op->request.number = 1;
        assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
        const struct dbr_verify_call *call = op->request.verify;
        for (size_t k = 0; k < call->n_rows; k++) {
            row = strcmp(call->rows[k].member, id) == 0 ? call->rows[k] : row;
        }
        sim_op_free(op);
        tenant_wait(&f, 1000);
    }
    return row;
}

static void a_replica_without_its_tables_is_not_called_good(void **state)
{
    (void)state;
    f.world.nodes[leader].is_bulk_held = true;
    f.world.nodes[(leader + 2) % 3].is_bulk_held = true;
    spoil_remove(&f, follower, "db/_system.db");
    sim_start_node(&f.world, follower);
    tenant_wait(&f, 2000);
    assert_int_equal(verify(follower, "shop").state, DEBROS_VERIFY_UNCHECKED);
    assert_true(dbr_group_lacks_system(f.world.nodes[follower].core->group));
}

static void a_run_goes_on_behind_a_large_database_that_differs(void **state)
{
    (void)state;
    assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, "default",
                                "CREATE TABLE big AS SELECT zeroblob(1100000)"),
                     0);
    settle();
    assert_true(spoil_marked(&f, follower, FILE_OF_SHOP) > 0);
    for (int node = 0; node < 3; node++) {
        struct dbr_store *store = f.world.nodes[node].store;
        dbr_replicate_differs(store, dbr_namespace_find(store, "default"), 1);
    }
    debros_verify_replica row = verify(follower, "");
    assert_int_equal(row.state, DEBROS_VERIFY_DAMAGED);
    assert_int_equal(row.repaired, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_leader_reads_for_a_follower_and_its_near_client),
        TEST(the_leader_reads_for_a_follower_without_the_file),
        TEST(a_watch_misses_no_change_that_its_replica_has_left_out),
        TEST(a_result_that_breaks_says_that_it_can_be_asked_again),
        TEST(a_backup_goes_on_after_the_repair),
        TEST(only_what_needs_the_page_waits_and_it_runs_once),
        TEST(what_waits_follows_the_next_leader),
        TEST(a_long_write_does_not_run_again_before_the_repair),
        TEST(transactions_go_on_after_the_repair),
        TEST(a_deadline_names_the_damage),
        TEST(a_run_of_pages_is_repaired_together),
        TEST(a_leader_that_finds_page_after_page_hands_over),
        TEST(a_page_that_nobody_has_is_refused_until_it_is_erased),
        TEST(a_file_that_nobody_has_is_refused_until_it_is_erased),
        TEST(a_write_that_was_sent_before_stays_in_doubt),
        TEST(each_lost_namespace_has_its_file_and_a_next_command),
        TEST(the_watch_of_a_good_namespace_outlasts_the_hope),
        TEST(a_replica_without_its_tables_is_not_called_good),
        TEST(a_run_goes_on_behind_a_large_database_that_differs),
        TEST(the_keys_of_other_namespaces_expire)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
