/* Requests that could take one member after the other: also stuck.h and long_texts.h. */
#include "sql/route/deaths.h"

#include "applier.h"
#include "group/status.h"
#include "sim/activity.h"
#include "sql/internal.h"
#include "sql/write/stuck.h"

#define WRITE "INSERT INTO t(id) VALUES(1)"

static struct fixture f;

static void pass(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

static int up(void)
{
    fixture_up(&f, 3);
    pass(5000);
    return fixture_leader(&f);
}

static struct sim_op *begin(int node, const char *sql)
{
    struct sim_op *op = applier_begin(&f, node, sql, 60000);
    sim_drain(&f.world, node);
    return op;
}

/* The member whose applier has the write; -1: none. */
static int runner(const char *sql)
{
    for (int i = 0; i < f.client; i++) {
        for (struct dbr_apply_job *job = f.world.nodes[i].apply_head; job != NULL;
             job = job->next) {
            const struct dbr_sql_entry *entry = &job->write.batch.entry;
            for (size_t k = 0; dbr_apply_job_is_write(job) && k < entry->n_transactions;
                 k++) {
                const struct dbr_sql_transaction *t = &entry->transactions[k];
                if (strcmp(t->statements[t->n_statements - 1].sql, sql) == 0) {
                    return i;
                }
            }
        }
    }
    return -1;
}

/* Each leader that runs it dies and starts again, at most `most` times. */
static int count_deaths(const struct sim_op *op, int most, dbr_time away_ms)
{
    int n = 0;
    for (dbr_time end = f.world.now + 60000; !op->done && sim_step(&f.world, end);) {
        int node = runner(op->statements[0].sql);
        if (node >= 0 && n < most) {
            sim_crash_node(&f.world, node, false);
            sim_restart_in(&f.world, node, away_ms);
            n++;
        }
    }
    return n;
}

static void no_third_leader_runs_it(void **state)
{
    (void)state;
    for (dbr_time away_ms = 30; away_ms <= 3000; away_ms *= 10) {
        up();
        struct sim_op *op = begin(f.client, WRITE);
        assert_int_equal(count_deaths(op, 9, away_ms), DBR_DEATHS_MAX);
        assert_non_null(strstr(op->request.sql->detail, "two members"));
        assert_int_equal(op->request.sql->reason, DEBROS_REASON_OUTCOME_UNKNOWN);
        assert_int_equal(applier_end(&f, op), DEBROS_ETIMEDOUT);
        pass(5000);
        op = begin(f.client, WRITE);
        assert_int_equal(count_deaths(op, 1, away_ms), 1);
        assert_int_equal(applier_end(&f, op), 0);
        fixture_down(&f);
    }
}

static void a_transaction_names_the_cause_and_stays_open(void **state)
{
    (void)state;
    assert_int_equal(tenant_up(&f), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", "writer"), 0);
    pass(5000);
    tx_begin(&f, f.client, 1, 0);
    struct sim_op *op = tx_start(&f, f.client, 1, WRITE);
    assert_int_equal(count_deaths(op, 9, 300), DBR_DEATHS_MAX);
    tx_fails(&f, op, DEBROS_ETIMEDOUT, 0,
             "two members were lost during this request, so no third one runs it: the "
             "statement has no effect");
    assert_int_equal(tx_run(&f, f.client, 1, WRITE), 0);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    fixture_down(&f);
}

static void keys_outlast_two_leaders(void **state)
{
    (void)state;
    up();
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_EXEC);
    op->params[0] = op->params[1] = dbr_sql_blob("k", 1);
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), op->params, 2};
    tx_submit(&f, op, 60000);
    assert_int_equal(count_deaths(op, DBR_DEATHS_MAX, 300), DBR_DEATHS_MAX);
    assert_int_equal(applier_end(&f, op), 0);
    fixture_down(&f);
}

static void a_stop_is_no_death(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct sim_op *op = begin(f.client, WRITE);
    unsigned n_stops = 0;
    for (dbr_time end = f.world.now + 60000; !op->done && sim_step(&f.world, end);) {
        if (runner(WRITE) == 0 && n_stops < DBR_DEATHS_MAX) {
            n_stops++;
            dbr_core_stop(f.world.nodes[0].core, f.world.now);
            sim_drain(&f.world, 0);
            f.world.nodes[0].paused_until = f.world.nodes[0].not_before =
                f.world.now + 200;
            pass(100); /* its last bytes arrive, but the write does not end */
            sim_crash_node(&f.world, 0, false);
            sim_restart_in(&f.world, 0, 300);
        }
    }
    assert_int_equal(n_stops, DBR_DEATHS_MAX);
    assert_int_equal(applier_end(&f, op), 0);
    fixture_down(&f);
}

/* The client notices it first, and a follower passes the write on to the same leader. */
static void a_death_that_two_have_seen_counts_once(void **state)
{
    (void)state;
    int leader = up();
    f.world.nodes[leader].apply_running = true;
    struct sim_op *op = begin(f.client, WRITE);
    pass(100);
    f.world.blocked[f.client][leader] = true;
    for (struct sim_link *link = f.world.links; link != NULL; link = link->next) {
        if (link->node[0] == f.client && link->node[1] == leader) {
            sim_cut(&f.world, link);
        }
    }
    pass(500);
    sim_crash_node(&f.world, leader, false);
    const struct dbr_sql *client =
        dbr_group_sql_view(f.world.nodes[f.client].core->group);
    uint32_t n_losses = 0;
    for (dbr_time end = f.world.now + 60000; !op->done && sim_step(&f.world, end);) {
        n_losses = client->table != NULL ? client->table->route.n_losses : n_losses;
    }
    assert_int_equal(n_losses, 1);
    assert_int_equal(applier_end(&f, op), 0);
    fixture_down(&f);
}

static void a_bad_line_is_no_death(void **state)
{
    (void)state;
    int leader = up();
    f.world.nodes[leader].apply_running = true; /* its next job waits for the test */
    struct sim_op *op = begin(f.client, WRITE);
    for (unsigned i = 0; i < DBR_DEATHS_MAX; i++) {
        pass(1000);
        for (struct sim_link *link = f.world.links; link != NULL; link = link->next) {
            if (link->node[0] == f.client) {
                sim_cut(&f.world, link);
            }
        }
    }
    pass(1000);
    sim_apply_done(&f.world, leader);
    sim_drain(&f.world, leader);
    assert_int_equal(applier_end(&f, op), 0);
    fixture_down(&f);
}

static bool says_stuck(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 1000);
    bool says = false;
    for (size_t i = 0; i < op->request.health->n_checks; i++) {
        const debros_check *check = &op->request.health->checks[i];
        says = says || (check->state == DEBROS_UNHEALTHY &&
                        strstr(check->reason, "stuck") != NULL);
    }
    sim_op_free(op);
    return says;
}

static void a_stuck_leader_hands_over(void **state)
{
    (void)state;
    int leader = up();
    struct sim_node *node = &f.world.nodes[leader];
    node->apply_running = true;
    struct sim_op *stuck = applier_begin(&f, leader, WRITE, 60000);
    struct sim_op *other = begin(leader, "INSERT INTO t(id) VALUES(2)");
    assert_int_equal(node->apply_head->write.n_requests, 2);
    pass(2 * DBR_STUCK_MS); /* work without a budget may take long */
    assert_false(says_stuck(leader));
    atomic_store(&node->apply_head->write.requests[0].is_in_budget, true);
    assert_int_equal(applier_end(&f, stuck), DEBROS_ETIMEDOUT);
    assert_int_equal(applier_end(&f, other), 0);
    assert_int_not_equal(fixture_leader(&f), leader);
    assert_true(says_stuck(leader));
    sim_apply_done(&f.world, leader);
    sim_drain(&f.world, leader);
    assert_false(says_stuck(leader));
    assert_int_equal(fixture_number(&f, leader, "SELECT sum(id) FROM t"), 2);
    fixture_down(&f);
}

static void an_old_member_gets_no_long_text(void **state)
{
    static char text[DBR_SQL_OLD_TEXT + 2] = WRITE;
    (void)state;
    memset(text + strlen(WRITE), ' ', sizeof(text) - sizeof(WRITE));
    fixture_up(&f, 1);
    assert_int_equal(applier_end(&f, begin(f.client, text)), 0);
    sim_crash_node(&f.world, 0, false);
    f.world.nodes[0].agent = "debros/0.9.4";
    sim_restart_in(&f.world, 0, 10);
    pass(10000);
    assert_int_equal(applier_end(&f, begin(f.client, text)), DEBROS_ELIMIT);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_third_leader_runs_it),
        cmocka_unit_test(a_transaction_names_the_cause_and_stays_open),
        cmocka_unit_test(keys_outlast_two_leaders),
        cmocka_unit_test(a_stop_is_no_death),
        cmocka_unit_test(a_death_that_two_have_seen_counts_once),
        cmocka_unit_test(a_bad_line_is_no_death),
        cmocka_unit_test(a_stuck_leader_hands_over),
        cmocka_unit_test(an_old_member_gets_no_long_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
