/* A cluster with its default timers on slow lines: 80 ms round trip, and 1 % loss.
 *
 *   lines_sim tcp|quic [SEED [PATTERN]] */
#include <stdio.h>
#include <string.h>

#include "fixture.h"
#include "sample.h"

#include "frame/frame.h"
#include "group/internal.h"

#define MEMBERS    3
#define TIMEOUT_MS 590000
#define MB         1000000

static struct sim_config config = {.n_nodes = MEMBERS, .is_shipped = true};
static struct fixture f;
static int leader;
static int follower;
static uint64_t term;

static void wait_ms(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

static struct dbr_consensus_status status_of(int node)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(f.world.nodes[node].core->group->consensus, &status);
    return status;
}

static void begin(uint32_t kbit)
{
    f.result = (struct sim_result){0};
    f.client = MEMBERS;
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    assert_int_equal(
        fixture_status(&f, f.client, DBR_REQUEST_EXEC, "CREATE TABLE file(body)"), 0);
    wait_ms(3000);
    leader = fixture_leader(&f);
    follower = (leader + 1) % MEMBERS;
    term = status_of(leader).term;
    f.world.config.line = (struct sim_line){kbit, 40, 100};
    for (int i = 0; i <= MEMBERS; i++) {
        f.world.nodes[i].sent_bytes = 0;
    }
}

/* The term has stayed, and the lines have carried `bytes` about once. */
static void end(uint64_t bytes)
{
    uint64_t sent = 0;
    for (int i = 0; i <= MEMBERS; i++) {
        sent += f.world.nodes[i].sent_bytes;
    }
    assert_int_equal(status_of(leader).term, term);
    assert_int_equal(status_of(leader).role, DBR_CONSENSUS_LEADER);
    assert_in_range(sent, bytes / 2, bytes + bytes / (config.quic ? 3 : 6));
    fixture_down(&f);
}

static void run(int node, enum dbr_request_type type, const char *sql, size_t n_bytes)
{
    struct sim_op *op = sim_test_op(&f.world, node, type);
    uint8_t *bytes = malloc(n_bytes + 1);
    dbr_rng_fill(&f.world.load_rng, bytes, n_bytes);
    op->params[0] = dbr_sql_blob(bytes, n_bytes);
    op->statements[0] = (debros_statement){sql, op->params, n_bytes > 0};
    assert_int_equal(sim_test_run(&f.world, op, TIMEOUT_MS), 0);
    sim_op_free(op);
    free(bytes);
}

static const char *insert_of(int bytes)
{
    static char sql[200];
    (void)snprintf(sql, sizeof(sql),
                   "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
                   "WHERE i < %d) INSERT INTO file SELECT randomblob(100000) FROM n",
                   bytes / 100000);
    return sql;
}

/* Its caller gives up, and its entry is still on the way. */
static void begin_large_write(void)
{
    sim_op_free(fixture_ask(&f, leader, DBR_REQUEST_EXEC, insert_of(3 * MB), 2000));
    assert_true(status_of(leader).commit_index < status_of(leader).last_index);
}

static void a_write_of_a_client_passes_each_line_once(void **state)
{
    (void)state;
    begin(2000);
    run(f.client, DBR_REQUEST_EXEC, "INSERT INTO file VALUES (?)", (size_t)2 * MB);
    end((uint64_t)6 * MB);
}

static void a_forwarded_write_passes_each_line_once(void **state)
{
    (void)state;
    begin(1000);
    run(follower, DBR_REQUEST_EXEC, "INSERT INTO file VALUES (?)", MB);
    end((uint64_t)3 * MB);
}

static void a_result_comes_once(void **state)
{
    (void)state;
    begin(2000);
    run(f.client, DBR_REQUEST_QUERY, "SELECT zeroblob(3000000)", 0);
    end((uint64_t)3 * MB);
}

static void a_linearizable_read_passes_a_large_entry(void **state)
{
    (void)state;
    begin(2000);
    begin_large_write();
    assert_int_equal(fixture_number(&f, leader, "SELECT count(*) FROM file"), 0);
    assert_int_equal(status_of(leader).term, term);
    fixture_down(&f);
}

static void a_leader_that_hangs_in_a_large_entry_is_replaced(void **state)
{
    (void)state;
    begin(2000);
    begin_large_write();
    f.world.nodes[leader].paused_until = f.world.now + 60000;
    f.world.nodes[leader].not_before = f.world.now + 60000;
    wait_ms(12000);
    assert_true(status_of(follower).term > term);
    fixture_down(&f);
}

static void a_crowded_line_may_pause(void **state)
{
    (void)state;
    begin(2000);
    begin_large_write();
    f.world.group[leader] = 1;
    wait_ms(3000);
    f.world.group[leader] = 0;
    run(leader, DBR_REQUEST_EXEC, "INSERT INTO file VALUES (1)", 0);
    end((uint64_t)6 * MB);
}

static int read_at_leader(enum debros_level level, uint32_t freshness_ms)
{
    struct sim_op *op = sim_test_op(&f.world, leader, DBR_REQUEST_QUERY);
    op->statements[0].sql = "SELECT count(*) FROM file";
    op->request.level = level;
    op->request.freshness_ms = freshness_ms;
    int status = sim_test_run(&f.world, op, 100);
    sim_op_free(op);
    return status;
}

static void a_cut_off_leader_soon_serves_no_weak_read(void **state)
{
    (void)state;
    begin(2000);
    begin_large_write();
    wait_ms(1000);
    assert_int_equal(read_at_leader(DEBROS_WEAK, 0), 0);
    assert_int_equal(read_at_leader(DEBROS_NONE, 500), 0);
    f.world.group[leader] = 1;
    wait_ms(2200);
    assert_int_not_equal(read_at_leader(DEBROS_WEAK, 0), 0);
    assert_int_not_equal(read_at_leader(DEBROS_AUTO, 0), 0);
    assert_int_equal(read_at_leader(DEBROS_NONE, 500), DEBROS_ESTATE);
    assert_int_equal(read_at_leader(DEBROS_NONE, 0), 0);
    assert_int_equal(status_of(leader).role, DBR_CONSENSUS_LEADER);
    fixture_down(&f);
}

static void writes_of_each_size_keep_the_leader(void **state)
{
    (void)state;
    static const int sizes[] = {2 * MB, 6 * MB, 15 * MB, 20 * MB};
    for (size_t i = 0; i < 2 * DBR_COUNT(sizes); i++) {
        begin(i % 2 == 0 ? 2000 : 10000);
        run(f.client, DBR_REQUEST_EXEC, insert_of(sizes[i / 2]), 0);
        end(2 * (uint64_t)sizes[i / 2]);
    }
}

/* One message of staging needs more time than the receiver waits for one. */
static void staged_pages_come_once_on_a_very_slow_line(void **state)
{
    (void)state;
    config.stage_pages = 100;
    begin(400);
    config.stage_pages = 0;
    run(leader, DBR_REQUEST_EXEC, insert_of(MB), 0);
    const struct dbr_staging *staging = f.world.nodes[leader].core->group->staging;
    assert_in_range(dbr_staging_stats(staging)->sent_bytes, MB, 2 * MB + MB / 10);
    assert_int_equal(status_of(leader).term, term);
    fixture_down(&f);
}

#undef main /* this file is a program of its own */
int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_write_of_a_client_passes_each_line_once),
        cmocka_unit_test(a_forwarded_write_passes_each_line_once),
        cmocka_unit_test(a_result_comes_once),
        cmocka_unit_test(a_linearizable_read_passes_a_large_entry),
        cmocka_unit_test(a_leader_that_hangs_in_a_large_entry_is_replaced),
        cmocka_unit_test(a_crowded_line_may_pause),
        cmocka_unit_test(a_cut_off_leader_soon_serves_no_weak_read),
        cmocka_unit_test(staged_pages_come_once_on_a_very_slow_line),
        TEST_SOAK(cmocka_unit_test(writes_of_each_size_keep_the_leader)),
    };
    config.quic = argc > 1 && strcmp(argv[1], "quic") == 0;
    config.seed = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    config.verbose = getenv("SIM_VERBOSE") != NULL;
    config.is_lean = true;
    cmocka_set_test_filter(argc > 3 ? argv[3] : "*");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
