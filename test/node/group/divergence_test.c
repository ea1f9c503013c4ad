/* Members 1 and 2 go back to older images, and take new writes. Member 0 has the rows
 * that they have lost. Both sides must keep their rows, and tell of the difference. */
#include "groups.h"
#include "seeds.h"

#define SETTLE_MS 20000

static struct fixture f;
static struct sim_world *const w = &f.world;
static struct dbr_rng dice;

static int below(int n)
{
    return (int)dbr_rng_below(&dice, (uint64_t)n);
}

static struct dbr_consensus_status status_of(int node)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(groups_at(&f, node, 0), &status);
    return status;
}

static int wait_for_leader(void)
{
    for (int ms = 0; groups_leader(&f, 0) < 0; ms += 100) {
        assert_true(ms < SETTLE_MS);
        groups_pass(&f, 100);
    }
    return groups_leader(&f, 0);
}

static int insert(int n, const char *sql)
{
    for (int i = 0; i < n; i++) {
        assert_int_equal(fixture_status(&f, wait_for_leader(), DBR_REQUEST_EXEC, sql), 0);
    }
    groups_pass(&f, 500);
    return n;
}

static void restart(int node)
{
    sim_crash_node(w, node, below(2) == 0);
    sim_start_node(w, node);
    groups_pass(&f, 2000);
}

static void expect_rows(int node, int n_lost, int n_new)
{
    const debros_statement statement = {
        .sql = "SELECT sum(x = 'lost'), sum(x = 'new') FROM u"};
    struct dbr_query_job *job = dbr_query_job_create(1, "default", &statement);
    dbr_store_query(w->nodes[node].store, job, 0);
    assert_int_equal(job->reply->status, 0);
    assert_int_equal(job->reply->results[0].cells[0].as.integer, n_lost);
    assert_int_equal(job->reply->results[0].cells[1].as.integer, n_new);
    dbr_query_job_destroy(job);
}

/* A read of a leader's entry has the rows of that leader, or fails. A linearizable result
 * in parts is such a read. */
static void expect_no_own_answer(void)
{
    struct sim_op *op = sim_test_op(w, 0, DBR_REQUEST_QUERY);
    op->statements[0].sql = "SELECT count(*) FROM u WHERE x = 'lost'";
    op->request.level = DEBROS_NONE;
    op->request.min_index = status_of(1).last_command;
    sim_test_run(w, op, 500);
    assert_true(op->request.status != 0 ||
                op->request.sql->results[0].cells[0].as.integer == 0);
    sim_op_free(op);
}

static bool has_state(int node, int state)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 1000);
    const debros_health *health = op->request.health;
    bool has = false;
    for (size_t i = 0; i < health->n_checks; i++) {
        has |= strcmp(health->checks[i].name, "copies") == 0 &&
               (int)health->checks[i].state == state;
    }
    sim_op_free(op);
    return has;
}

static bool is_told(void)
{
    int leader = groups_leader(&f, 0);
    return leader > 0 && has_state(0, DEBROS_UNHEALTHY) &&
           has_state(leader, DEBROS_DEGRADED) && has_state(3 - leader, DEBROS_HEALTHY);
}

static void expect_told(void)
{
    for (int ms = 0; !is_told(); ms += 100) {
        assert_true(ms < SETTLE_MS);
        groups_pass(&f, 100);
    }
    expect_no_own_answer();
    groups_pass(&f, 500);
}

/* Stops all members. Then 1 and 2 start from `disks`, which get their former ones. After
 * a crash, member 0 would not know that its newest entries were committed. */
static void swap_disks(struct sim_disk *disks[2])
{
    for (int i = 0; i < 3; i++) {
        sim_close_node(w, i);
        w->nodes[i].is_apart = true;
    }
    for (int i = 0; i < 2; i++) {
        struct sim_disk *former = w->nodes[i + 1].disk;
        w->nodes[i + 1].disk = disks[i];
        disks[i] = former;
        sim_start_node(w, i + 1);
    }
}

/* Not if member 0 has led meanwhile. These images lack their votes for it, so they use
 * its term again, and the logs differ once more. */
static void return_to_right_images(struct sim_disk *disks[2], int n_lost)
{
    swap_disks(disks);
    n_lost += insert(below(3), "INSERT INTO u VALUES('lost')");
    sim_start_node(w, 0);
    groups_pass(&f, 8000);
    n_lost += insert(1, "INSERT INTO u VALUES('lost')");
    groups_pass(&f, 2000);
    for (int i = 0; i < 3; i++) {
        expect_rows(i, n_lost, 0);
        assert_true(has_state(i, DEBROS_HEALTHY));
    }
}

static void run_seed(uint64_t seed)
{
    const struct sim_config config = {
        .seed = seed, .n_nodes = 3, .verbose = getenv("SIM_VERBOSE") != NULL};
    f = (struct fixture){.client = 3};
    dbr_rng_seed(&dice, seed);
    sim_init(w, &config, &f.result);
    sim_bring_up(w);
    insert(1, "CREATE TABLE u(x)");
    struct sim_disk *disks[] = {sim_disk_clone(w->nodes[1].disk, 1),
                                sim_disk_clone(w->nodes[2].disk, 1)};
    for (int i = below(3); i > 0; i--) {
        restart(wait_for_leader());
    }
    int n_lost = insert(1 + below(8) + 100 * below(2), "INSERT INTO u VALUES('lost')");
    groups_pass(&f, 2000);
    uint64_t last_term = status_of(0).last_term;
    swap_disks(disks);
    int n_new = insert(1 + below(8), "INSERT INTO u VALUES('new')");
    for (int i = below(4); i > 0; i--) {
        n_new += insert(100 * below(2), "INSERT INTO u VALUES('new')");
        restart(1 + below(2));
    }
    sim_start_node(w, 0);
    for (int round = 0; round < 4; round++) {
        expect_told();
        expect_rows(0, n_lost, 0);
        expect_rows(1, 0, n_new);
        expect_rows(2, 0, n_new);
        n_new += insert(below(100), "INSERT INTO u VALUES('new')");
        restart(below(3));
    }
    if (status_of(0).last_term == last_term) {
        return_to_right_images(disks, n_lost);
    }
    sim_disk_destroy(disks[0]);
    sim_disk_destroy(disks[1]);
    fixture_down(&f);
}

static void both_sides_keep_their_rows(void **state)
{
    (void)state;
    seeds_run(run_seed, 11);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(both_sides_keep_their_rows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
