/* Pauses, heartbeats, keys and guests, in a simulated cluster. */
#include "sql/lease/times.h"

#include "group/status.h"
#include "sessions/tx/steps.h"
#include "sim/activity.h"
#include "sql/internal.h"

#define GET    "SELECT n FROM counter"
#define ADD    "UPDATE counter SET n = n + 1"
#define INSERT "INSERT INTO t VALUES(1)"
#define LONG_INSERT                                                                      \
    "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c LIMIT 5000) "        \
    "INSERT INTO t SELECT count(*) FROM c"
#define MOMENT_MS 400U /* more than a simulated write takes */
#define PASS_MS   1000U

static struct fixture f;
static int leader;
static int other;

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    other = (leader + 1) % 3;
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

/* Any other ADD would give it a conflict. */
static void hold(int node, debros_tx tx, unsigned flags)
{
    tx_begin(&f, node, tx, DEBROS_TX_IMMEDIATE | flags);
    assert_true(tx_run(&f, node, tx, ADD " RETURNING n") > 0);
}

static void takes_about(dbr_time ms, struct sim_op *op)
{
    assert_in_range(tx_await(&f, op), ms - dbr_time_min(ms, MOMENT_MS), ms + MOMENT_MS);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
}

static struct sim_op *start_patient(int node, debros_tx tx, const char *sql)
{
    return tx_submit(&f, tx_op(&f, node, tx, sql), 2 * DBR_TX_AGE_MS);
}

static struct sim_op *start_guest(debros_tx host, debros_tx tx, const char *sql)
{
    struct sim_op *op = tx_op(&f, other, tx, sql);
    op->request.scope.outer[DEBROS_TX_SCOPE_MAX - 1] = (uint32_t)host;
    op->request.scope.pass_ms = PASS_MS;
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

static struct sim_op *start_put(void)
{
    struct sim_op *op = tx_op(&f, other, 0, "");
    op->params[0] = op->params[1] = dbr_sql_blob("k", 1);
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), op->params, 2};
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

static void pauses_do_not_add_up(void **state)
{
    (void)state;
    const int nodes[] = {f.client, other, leader};
    for (debros_tx tx = 1; tx <= 3; tx++) {
        int node = nodes[tx - 1];
        hold(node, tx, 0);
        struct sim_op *write = start_patient(other, 0, ADD);
        for (int i = 0; i < 2; i++) {
            tenant_wait(&f, DBR_MAX_PAUSE_DEFAULT_MS - MOMENT_MS);
            assert_int_equal(tx_run(&f, node, tx, INSERT), 0);
        }
        assert_int_equal(tx_commit(&f, node, tx), 0);
        takes_about(0, write);
    }
}

static void one_pause_has_a_limit(void **state)
{
    (void)state;
    hold(f.client, 1, 0);
    takes_about(DBR_MAX_PAUSE_DEFAULT_MS, start_patient(other, 0, ADD));
    tx_fails(&f, tx_start(&f, f.client, 1, GET), DEBROS_ECONFLICT,
             DEBROS_REASON_LEASE_LOST, "lost its lease");
    hold(other, 2, DEBROS_TX_REMOTE);
    takes_about(DBR_TX_REMOTE_PAUSE_MS, start_patient(other, 0, ADD));
    struct sim_op *set = tenant_op(&f, other, DBR_REQUEST_NS_SET, "shop");
    set->request.subject = "max_pause";
    set->request.number = 3000;
    assert_int_equal(tenant_run(&f, set), 0);
    for (debros_tx tx = 3; tx <= 4; tx++) {
        hold(other, tx, tx == 3 ? 0 : DEBROS_TX_REMOTE);
        takes_about(3000, start_patient(other, 0, ADD));
    }
}

static void a_cut_off_holder_loses_it_soon(void **state)
{
    (void)state;
    for (debros_tx tx = 1; tx <= 2; tx++) {
        int node = tx == 1 ? f.client : other;
        hold(node, tx, 0);
        struct sim_op *write = start_patient(leader, 0, ADD);
        tenant_wait(&f, 3000);
        f.world.group[node] = 1;
        takes_about(DBR_LEASE_SILENCE_MS, write);
    }
}

/* Its heartbeats wait behind its statement, which needs 6 s. */
static struct sim_op *hold_and_upload(void)
{
    static uint8_t bytes[1500000];
    hold(f.client, 1, 0);
    tenant_wait(&f, 1000);
    f.world.config.line = (struct sim_line){2000, 5, 0};
    struct sim_op *op = tx_op(&f, f.client, 1, "INSERT INTO t VALUES(length(?))");
    op->params[0] = dbr_sql_blob(bytes, sizeof(bytes));
    op->statements[0].params = op->params;
    op->statements[0].n_params = 1;
    return tx_submit(&f, op, 19000);
}

static void an_upload_keeps_it_from_a_late_writer(void **state)
{
    (void)state;
    struct sim_op *upload = hold_and_upload();
    tenant_wait(&f, 4000);
    struct sim_op *write = start_patient(leader, 0, ADD);
    (void)tx_await(&f, upload);
    assert_false(write->done);
    sim_op_free(upload);
    f.world.config.line = (struct sim_line){0};
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    takes_about(0, write);
}

static void cut_client_from_leader(void)
{
    f.world.blocked[f.client][leader] = f.world.blocked[leader][f.client] = true;
    for (struct sim_link *link = f.world.links; link != NULL; link = link->next) {
        if (link->node[0] == f.client && link->node[1] == leader) {
            sim_cut(&f.world, link);
        }
    }
    tenant_wait(&f, 5000);
}

static void a_forwarded_upload_keeps_it_on_both_lines(void **state)
{
    cut_client_from_leader();
    an_upload_keeps_it_from_a_late_writer(state);
}

static bool has_proxy(void)
{
    for (int i = 0; i < f.client; i++) {
        if (dbr_group_sql_view(f.world.nodes[i].core->group)->proxies != NULL) {
            return true;
        }
    }
    return false;
}

static void a_proxy_ends_with_its_transaction(void **state)
{
    (void)state;
    cut_client_from_leader();
    hold(f.client, 1, 0);
    assert_true(has_proxy());
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_false(has_proxy());
    hold(f.client, 2, 0);
    assert_true(has_proxy());
    tx_rollback(&f, f.client, 2);
    tenant_wait(&f, MOMENT_MS);
    assert_false(has_proxy());
}

/* By debros_node_stop() or debros_node_destroy(), and perhaps just after a rollback. */
static void a_client_that_stops_at_a_follower_frees_it(void **state)
{
    (void)state;
    cut_client_from_leader();
    for (unsigned way = 0; way < 4; way++) {
        struct sim_node *client = &f.world.nodes[f.client];
        hold(f.client, 1, 0);
        assert_true(has_proxy());
        struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_TX_ROLLBACK, "shop");
        op->request.tx = way & 1;
        op->request.deadline = f.world.now + TX_TIMEOUT_MS;
        dbr_list_push_back(&client->ops, &op->link);
        dbr_core_request(client->core, &op->request, f.world.now);
        if (way & 2) {
            dbr_core_abort(client->core, DEBROS_ECANCELED);
        }
        dbr_core_stop(client->core, f.world.now);
        sim_drain(&f.world, f.client);
        assert_int_equal(tx_finish(&f, op), 0);
        sim_crash_node(&f.world, f.client, false);
        takes_about(0, tx_start(&f, leader, 0, INSERT));
        assert_int_equal(tx_query(&f, leader, GET), 0);
        sim_start_node(&f.world, f.client);
        tenant_wait(&f, 5000);
    }
}

static void an_upload_that_is_cut_off_loses_it_soon(void **state)
{
    (void)state;
    struct sim_op *upload = hold_and_upload();
    struct sim_op *write = start_patient(leader, 0, ADD);
    tenant_wait(&f, 4000);
    assert_false(write->done);
    f.world.group[f.client] = 1;
    f.world.config.line = (struct sim_line){0};
    assert_in_range(tx_await(&f, write), 0, DBR_LEASE_SILENCE_MS + MOMENT_MS);
    (void)tx_await(&f, upload);
    sim_op_free(upload);
    sim_op_free(write);
}

static void a_pause_outlasts_the_leader(void **state)
{
    (void)state;
    hold(f.client, 1, 0); /* its heartbeats must not bring a lost lease back */
    takes_about(DBR_MAX_PAUSE_DEFAULT_MS, start_patient(other, 0, ADD));
    hold(f.client, 2, 0);
    struct sim_op *write = start_patient(other, 0, ADD);
    tenant_wait(&f, 1000);
    sim_crash_node(&f.world, leader, true);
    tenant_wait(&f, 15000);
    assert_int_equal(tx_commit(&f, f.client, 2), 0);
    takes_about(0, write);
}

static void keys_pass_a_holder_and_its_queue(void **state)
{
    (void)state;
    hold(f.client, 1, 0);
    struct sim_op *write = start_patient(other, 0, ADD);
    for (int i = 0; i < 3; i++) {
        takes_about(0, start_put());
        assert_int_equal(tx_run(&f, f.client, 1, GET), 1);
    }
    takes_about(0, start_put());
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    takes_about(0, write);
}

static void keys_wait_as_long_as_the_last_replay_has_taken(void **state)
{
    (void)state;
    f.world.look_ms = 1;
    hold(f.client, 1, 0);
    for (int i = 0; i < 2; i++) { /* the long call, then its replay */
        f.world.writers_busy_until = f.world.now + 3000;
        struct sim_op *call = tx_start(&f, f.client, 1, i == 0 ? LONG_INSERT : GET);
        tenant_wait(&f, 1000);
        struct sim_op *put = start_put();
        takes_about(2000, call);
        takes_about(0, tx_start(&f, f.client, 1, GET));
        takes_about(3000, put);
    }
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
}

static void keys_wait_for_a_large_holder_while_it_lives(void **state)
{
    (void)state;
    static const uint8_t half[DBR_LEASE_LARGE_SIZE / 2];
    hold(f.client, 1, 0);
    for (int i = 0; i < 2; i++) {
        struct sim_op *op = tx_op(&f, f.client, 1, "INSERT INTO t VALUES(length(?))");
        op->params[0] = dbr_sql_blob(half, sizeof(half));
        op->statements[0].params = op->params;
        op->statements[0].n_params = 1;
        assert_int_equal(tx_finish(&f, tx_submit(&f, op, TX_TIMEOUT_MS)), 0);
    }
    struct sim_op *put = start_put();
    tenant_wait(&f, 5000);
    f.world.group[f.client] = 1;
    takes_about(DBR_LEASE_SILENCE_MS, put);
}

static void keys_do_not_move_a_page_that_the_holder_has_seen(void **state)
{
    (void)state;
    hold(f.client, 1, 0);
    assert_int_equal(tx_run(&f, f.client, 1, "CREATE TABLE u(v)"), 0);
    assert_true(tx_run(&f, f.client, 1, "SELECT 1, * FROM sqlite_master") > 0);
    struct sim_op *put = start_put();
    tenant_wait(&f, 1000);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    takes_about(0, put);
}

static void waiters_that_fill_max_requests_leave_room_for_the_holder(void **state)
{
    (void)state;
    struct sim_op *set = tenant_op(&f, other, DBR_REQUEST_NS_SET, "shop");
    set->request.subject = "max_requests";
    set->request.number = 1;
    assert_int_equal(tenant_run(&f, set), 0);
    hold(f.client, 1, 0);
    struct sim_op *write = start_patient(other, 0, ADD);
    tenant_wait(&f, 5000);
    assert_int_equal(tx_run(&f, f.client, 1, GET), 1);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    takes_about(0, write);
}

static void only_a_guest_passes(void **state)
{
    (void)state;
    hold(f.client, 1, 0);
    struct sim_op *stranger = start_guest(9, 0, ADD);
    takes_about(PASS_MS, start_guest(1, 0, INSERT));
    takes_about(0, start_guest(1, 0, INSERT));
    assert_int_equal(tx_run(&f, f.client, 1, GET), 1);
    struct sim_op *unawaited = start_guest(1, 0, ADD);
    tenant_wait(&f, PASS_MS / 2);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    takes_about(0, stranger);
    takes_about(0, unawaited);
}

static void a_guest_passes_sooner_if_many_transactions_wait(void **state)
{
    (void)state;
    struct sim_op *crowd[DBR_LEASE_CROWD];
    hold(f.client, 100, 0);
    for (debros_tx tx = 1; tx <= DBR_LEASE_CROWD; tx++) {
        tx_begin(&f, leader, tx, DEBROS_TX_IMMEDIATE);
        crowd[tx - 1] = start_patient(leader, tx, GET);
    }
    takes_about(DBR_LEASE_CROWD_PASS_MS, start_guest(100, 0, INSERT));
    for (debros_tx tx = 1; tx <= DBR_LEASE_CROWD; tx++) {
        tx_rollback(&f, leader, tx);
        assert_int_equal(tx_finish(&f, crowd[tx - 1]), DEBROS_ECANCELED);
    }
}

static void guests_borrow_the_lease_in_turn_and_give_it_back(void **state)
{
    (void)state;
    hold(f.client, 1, 0);
    struct sim_op *stranger = start_patient(leader, 0, ADD);
    tx_begin(&f, other, 2, DEBROS_TX_IMMEDIATE);
    tx_begin(&f, other, 3, DEBROS_TX_IMMEDIATE);
    takes_about(PASS_MS, start_guest(1, 2, INSERT));
    struct sim_op *second = start_guest(1, 3, "SELECT count(*) FROM t");
    tenant_wait(&f, 2 * DBR_LEASE_SILENCE_MS);
    assert_int_equal(tx_commit(&f, other, 2), 0);
    assert_int_equal(tx_finish(&f, second), 1);
    tx_rollback(&f, other, 3);
    tenant_wait(&f, MOMENT_MS);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    takes_about(0, stranger);
}

static void a_lender_that_has_ended_does_not_get_it_back(void **state)
{
    (void)state;
    hold(f.client, 1, 0);
    tx_begin(&f, other, 2, DEBROS_TX_IMMEDIATE);
    takes_about(PASS_MS, start_guest(1, 2, INSERT));
    tx_rollback(&f, f.client, 1);
    tenant_wait(&f, MOMENT_MS);
    assert_int_equal(tx_commit(&f, other, 2), 0);
    takes_about(0, start_patient(leader, 0, ADD));
}

static void the_list_and_the_log_name_the_holder(void **state)
{
    (void)state;
    static struct dbr_buf log;
    char id[DBR_ACTIVITY_ID_SIZE];
    activity_listen(&f, &log);
    hold(f.client, 1, 0);
    tenant_wait(&f, 3000);
    assert_int_equal(activity_count_lines(&log, "blocking"), 0);
    struct sim_op *write = start_patient(other, 0, ADD);
    tenant_wait(&f, 3000);
    struct sim_op *op = activity_ask(&f, other, DBR_REQUEST_ACTIVITY_LIST, "");
    const struct dbr_activities *list = &op->request.activity->list;
    assert_true(list->n == 2 && list->items[0].blocks == 1 && list->items[1].blocks == 0);
    assert_int_equal(
        activity_count_lines(&log, dbr_activity_id_text(list->items->id, id)), 1);
    sim_op_free(op);
    assert_int_equal(tx_finish(&f, write), 0);
    assert_int_equal(activity_count_lines(&log, "holds the lease, 1 waiting: UPDATE"), 1);
    assert_int_equal(activity_count_lines(&log, "after too long a pause"), 1);
    f.world.logger = (struct dbr_logger){0};
    dbr_buf_finish(&log);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pauses_do_not_add_up),
        TEST(one_pause_has_a_limit),
        TEST(a_cut_off_holder_loses_it_soon),
        TEST(an_upload_keeps_it_from_a_late_writer),
        TEST(a_forwarded_upload_keeps_it_on_both_lines),
        TEST(a_proxy_ends_with_its_transaction),
        TEST(a_client_that_stops_at_a_follower_frees_it),
        TEST(an_upload_that_is_cut_off_loses_it_soon),
        TEST(a_pause_outlasts_the_leader),
        TEST(keys_pass_a_holder_and_its_queue),
        TEST(keys_wait_as_long_as_the_last_replay_has_taken),
        TEST(keys_wait_for_a_large_holder_while_it_lives),
        TEST(keys_do_not_move_a_page_that_the_holder_has_seen),
        TEST(waiters_that_fill_max_requests_leave_room_for_the_holder),
        TEST(only_a_guest_passes),
        TEST(a_guest_passes_sooner_if_many_transactions_wait),
        TEST(guests_borrow_the_lease_in_turn_and_give_it_back),
        TEST(a_lender_that_has_ended_does_not_get_it_back),
        TEST(the_list_and_the_log_name_the_holder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
