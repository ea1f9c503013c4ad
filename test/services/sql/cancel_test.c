/* What `debros requests cancel` promises. The test decides how long the applier takes. */
#include "sql/activity/cancel.h"

#include "applier.h"
#include "group/group.h"
#include "sim/activity.h"
#include "sql/activity/describe.h"
#include "sql/internal.h"
#include "sql/write/lane.h"
#include "sql/write/state.h"
#include "store/internal.h"

#define ADD  "UPDATE counter SET n = n + 1"
#define SEEN "UPDATE counter SET n = n + ?"
#define GET  "SELECT n FROM counter"

static struct fixture f;
static int leader;
static int follower;

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    follower = (leader + 1) % 3;
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static struct dbr_sql *sql_of(int node)
{
    return dbr_group_sql(f.world.nodes[node].core->group);
}

/* Meanwhile the client has sent copies by the other members, and given up the first. */
static void a_long_write_and_its_copies_end(void **state)
{
    (void)state;
    activity_hold(&f, leader);
    struct sim_op *write = tx_start(&f, f.client, 0, ADD);
    tenant_wait(&f, 100);
    uint64_t id = activity_only(&f, follower, DBR_ACTIVITY_RUNNING, SEEN).id;
    tenant_wait(&f, 20000);
    struct dbr_activity item = activity_only(&f, follower, DBR_ACTIVITY_RUNNING, SEEN);
    assert_true(item.id == id && item.age_ms > 20000);
    assert_true(dbr_peer_id_equal(&item.caller, &f.world.nodes[f.client].id));
    assert_int_equal(activity_cancel(&f, follower, id), 0);
    tx_fails(&f, write, DEBROS_ECANCELED, 0, "canceled by 12D3");
    assert_true(
        atomic_load(&f.world.nodes[leader].apply_head->write.requests->is_abandoned));
    activity_resume(&f, leader);
    assert_int_equal(activity_cancel(&f, leader, id), DEBROS_ENOTFOUND);
    assert_int_equal(activity_count(&f, leader, DBR_REQUEST_ACTIVITY_LIST, ""), 0);
    assert_int_equal(activity_only(&f, leader, DBR_ACTIVITY_ENDED, SEEN).status,
                     DEBROS_ECANCELED);
    assert_int_equal(tx_query(&f, leader, GET), 0);
}

static void a_write_that_has_run_already_does_not_commit(void **state)
{
    (void)state;
    tenant_wait(&f, 500);
    struct sim_op *ops[] = {
        applier_begin(&f, leader, "INSERT INTO t(id) VALUES(1)", 9000),
        applier_begin(&f, leader, "INSERT INTO t(id) VALUES(2)", 9000)};
    struct dbr_apply_job *job = applier_take_job(&f, leader);
    dbr_store_apply(f.world.nodes[leader].store, job);
    assert_true(job->status == 0 && job->write.n_requests == 2);
    assert_int_equal(
        activity_cancel(&f, leader,
                        dbr_describe_write_id(job->write.batch.entry.transactions)),
        0);
    applier_give_back(&f, leader, job);
    assert_int_equal(applier_end(&f, ops[0]), DEBROS_ECANCELED);
    assert_int_equal(applier_end(&f, ops[1]), 0);
    assert_int_equal(fixture_number(&f, leader, "SELECT sum(id) FROM t"), 2);
}

/* The last one waits for a writer thread. */
static void writes_end_in_each_step_of_a_lane(void **state)
{
    static const char *const names[] = {"shop", "a", "b", "c", "d"};
    _Static_assert(DBR_COUNT(names) == DBR_LANE_WRITERS + 1, "one is too many");
    struct sim_op *ops[DBR_COUNT(names)];
    (void)state;
    for (size_t i = 1; i < DBR_COUNT(names); i++) {
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, names[i]), 0);
    }
    f.world.look_ms = 1;
    f.world.writers_busy_until = DBR_TIME_NEVER;
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        ops[i] = tx_op(&f, f.client, 0,
                       "CREATE TABLE big AS WITH c(i) AS (SELECT 1 UNION ALL "
                       "SELECT i + 1 FROM c LIMIT 5000) SELECT count(*) FROM c");
        ops[i]->request.ns = names[i];
        tx_submit(&f, ops[i], TX_TIMEOUT_MS);
        tenant_wait(&f, 300);
    }
    struct sim_op *held = tx_start(&f, follower, 0, ADD);
    tenant_wait(&f, 300);
    struct sim_op *op = activity_ask(&f, follower, DBR_REQUEST_ACTIVITY_LIST, "");
    const struct dbr_activities *list = &op->request.activity->list;
    assert_int_equal(list->n, DBR_COUNT(names) + 1);
    for (size_t i = list->n; i-- > 0;) {
        assert_int_equal(list->items[i].state, i < DBR_LANE_WRITERS
                                                   ? DBR_ACTIVITY_RUNNING
                                                   : DBR_ACTIVITY_WAITING);
        assert_int_equal(activity_cancel(&f, f.client, list->items[i].id), 0);
        tx_fails(&f, i < DBR_COUNT(names) ? ops[i] : held, DEBROS_ECANCELED, 0,
                 "canceled by");
    }
    sim_op_free(op);
    f.world.writers_busy_until = 0;
    tenant_wait(&f, 2000);
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        assert_int_equal(
            tenant_sql(&f, 0, DBR_REQUEST_EXEC, names[i], "CREATE TABLE big(a)"), 0);
    }
    assert_int_equal(tx_query(&f, leader, GET), 0);
}

static void a_long_read_keeps_its_id(void **state)
{
    (void)state;
    struct sim_op *read = tenant_op(&f, f.client, DBR_REQUEST_QUERY, "shop");
    read->statements[0].sql = GET;
    read->request.min_index = 1000000;
    tx_submit(&f, read, TX_TIMEOUT_MS);
    tenant_wait(&f, 300);
    uint64_t id = activity_only(&f, leader, DBR_ACTIVITY_WAITING, GET).id;
    sql_of(leader)->table->state = DBR_PENDING_QUERYING; /* simulated readers are quick */
    tenant_wait(&f, 20000);
    assert_true(activity_only(&f, leader, DBR_ACTIVITY_RUNNING, GET).id == id);
    assert_int_equal(activity_cancel(&f, follower, id), 0);
    tx_fails(&f, read, DEBROS_ECANCELED, 0, "canceled by");
}

static void send_statement(int node, debros_statement add, bool is_repeated)
{
    struct dbr_caller from = {f.world.nodes[f.client].id, DBR_CALLER_OPERATOR};
    struct dbr_sql_transaction t = {.ns = "shop",
                                    .statements = &add,
                                    .n_statements = 1,
                                    .key = {{1}, 1},
                                    .is_repeated = is_repeated};
    struct dbr_buf frame = {0};
    dbr_sql_frame_exec(&frame, 1, 600000, 1, &t);
    dbr_router_recv(sql_of(node)->router, 1000, &from, dbr_bytes(frame.data, frame.len),
                    f.world.now);
    dbr_buf_finish(&frame);
    sim_drain(&f.world, node);
}

static void send_copy(int node, const char *sql, bool is_repeated)
{
    send_statement(node, (debros_statement){.sql = sql}, is_repeated);
}

static void the_copies_of_an_old_client_are_one_slow_request(void **state)
{
    (void)state;
    const char *sql = "INSERT INTO t WITH c AS (SELECT 1 UNION ALL SELECT 1 FROM c "
                      "LIMIT 5000) SELECT count(*) FROM c";
    const char *seen = "INSERT INTO t WITH c AS (SELECT ? UNION ALL SELECT ? FROM c "
                       "LIMIT ?) SELECT count(*) FROM c";
    f.world.look_ms = 1;
    f.world.writers_busy_until = DBR_TIME_NEVER;
    for (int i = 0; i < 2; i++) {
        send_copy(leader, sql, false);
        tenant_wait(&f, 2000);
    }
    uint64_t id = activity_only(&f, leader, DBR_ACTIVITY_RUNNING, seen).id;
    assert_int_equal(activity_cancel(&f, leader, id), 0);
    assert_true(activity_only(&f, leader, DBR_ACTIVITY_ENDED, seen).age_ms >= 4000);
    f.world.writers_busy_until = 0;
    tenant_wait(&f, 2000);
}

static void the_next_leader_refuses_a_late_copy(void **state)
{
    (void)state;
    activity_hold(&f, leader);
    send_copy(leader, ADD, false);
    uint64_t id = activity_only(&f, leader, DBR_ACTIVITY_RUNNING, SEEN).id;
    assert_int_equal(activity_cancel(&f, leader, id), 0);
    activity_resume(&f, leader);
    sim_crash_node(&f.world, leader, false);
    tenant_wait(&f, 5000);
    send_copy(sim_leader(&f.world), ADD, true);
    tenant_wait(&f, 1000);
    assert_int_equal(tx_query(&f, follower, GET), 0);
}

static void a_write_in_the_log_goes_on(void **state)
{
    (void)state;
    tenant_wait(&f, 500);
    struct sim_op *write = tx_start(&f, leader, 0, ADD);
    while (dbr_list_is_empty(&sql_of(leader)->writes->entries)) {
        assert_false(write->done);
        tenant_wait(&f, 1);
    }
    struct dbr_cancel cancel = {
        .id = dbr_describe_id(sql_of(leader), sql_of(leader)->table),
        .by.peer = f.world.nodes[leader].id};
    assert_int_equal(dbr_cancel_request(sql_of(leader)->router, &cancel, f.world.now),
                     DEBROS_ESTATE);
    assert_int_equal(tx_finish(&f, write), 0);
    assert_int_equal(tx_query(&f, leader, GET), 1);
}

static int cancel_at_once(uint64_t id)
{
    struct dbr_cancel cancel = {.id = id, .by.peer = f.world.nodes[leader].id};
    return dbr_cancel_request(sql_of(leader)->router, &cancel, f.world.now);
}

/* The copy has the text of a long write, so it gets a lane of its own. */
static void a_long_write_in_the_log_goes_on_while_its_copy_has_a_lane(void **state)
{
    (void)state;
    struct dbr_sql *sql = sql_of(leader);
    f.world.look_ms = 1;
    f.world.writers_busy_until = DBR_TIME_NEVER;
    for (int i = 0; i < 2; i++) {
        send_copy(leader,
                  "INSERT INTO t WITH c AS (SELECT 1 UNION ALL SELECT 1 FROM c "
                  "LIMIT 5000) SELECT count(*) FROM c",
                  i > 0);
        tenant_wait(&f, 500);
    }
    uint64_t id = dbr_describe_id(sql, sql->table);
    f.world.writers_busy_until = 0;
    for (int i = 0; dbr_list_is_empty(&sql->writes->entries); i++) {
        assert_true(i < 1000);
        tenant_wait(&f, 1);
    }
    assert_non_null(dbr_lane_find(&sql->writes->lanes, "shop"));
    assert_int_equal(cancel_at_once(id), DEBROS_ESTATE);
    dbr_sql_finish(sql, sql->table, NULL, f.world.now); /* its client gives it up */
    assert_int_equal(cancel_at_once(id), DEBROS_ETIMEDOUT);
    tenant_wait(&f, 1000);
    assert_int_equal(tx_query(&f, leader, "SELECT count(*) FROM t"), 1);
}

/* The applier has not yet seen that the databases know it. */
static void the_copy_of_a_committed_write_is_not_called_canceled(void **state)
{
    (void)state;
    send_copy(leader, ADD, false);
    activity_hold(&f, leader);
    send_copy(leader, ADD, true);
    uint64_t id = activity_only(&f, leader, DBR_ACTIVITY_RUNNING, SEEN).id;
    assert_int_equal(activity_cancel(&f, leader, id), DEBROS_ETIMEDOUT);
    activity_resume(&f, leader);
    assert_int_equal(tx_query(&f, leader, GET), 1);
}

/* The client has turned to the leader meanwhile. */
static void a_member_that_is_cut_off_promises_nothing_for_a_client(void **state)
{
    (void)state;
    sim_crash_node(&f.world, leader, false);
    sim_crash_node(&f.world, (leader + 2) % 3, false);
    tenant_wait(&f, 5000);
    send_copy(follower, ADD, false);
    uint64_t id = activity_only(&f, follower, DBR_ACTIVITY_WAITING, SEEN).id;
    assert_int_equal(activity_cancel(&f, follower, id), DEBROS_ETIMEDOUT);
}

/* No client sends the end of a transaction as a write, and no list shows it. */
static void a_canceled_id_does_not_keep_a_batch_from_the_log(void **state)
{
    (void)state;
    const struct dbr_peer_id *client = &f.world.nodes[f.client].id;
    struct dbr_cancel cancel = {.id = dbr_describe_transaction_id(client, 7),
                                .by.peer = *client,
                                .caller = *client};
    struct dbr_buf head = {0};
    dbr_tx_head_encode(&head, &(struct dbr_tx_head){.step = DBR_TX_END, .seed = 7});
    debros_value param = dbr_sql_blob(head.data, head.len);
    dbr_cancel_learn(sql_of(leader)->router, &cancel, f.world.now);
    activity_hold(&f, leader);
    send_statement(leader, (debros_statement){DBR_COMMAND(DBR_CMD_TX), &param, 1}, false);
    dbr_buf_finish(&head);
    struct sim_op *write = tx_start(&f, leader, 0, ADD);
    activity_resume(&f, leader);
    assert_int_equal(tx_finish(&f, write), 0);
}

/* The lost leader may have committed it. */
static void without_a_leader_the_outcome_can_be_unknown(void **state)
{
    (void)state;
    activity_hold(&f, leader);
    struct sim_op *sent = tx_start(&f, follower, 0, ADD);
    tenant_wait(&f, 100);
    sim_crash_node(&f.world, leader, false);
    sim_crash_node(&f.world, (leader + 2) % 3, false);
    tenant_wait(&f, 5000);
    uint64_t id = activity_only(&f, follower, DBR_ACTIVITY_WAITING, SEEN).id;
    assert_int_equal(activity_cancel(&f, follower, id), DEBROS_ETIMEDOUT);
    tx_fails(&f, sent, DEBROS_ECANCELED, DEBROS_REASON_OUTCOME_UNKNOWN, "may have");
    struct sim_op *unsent = tx_start(&f, follower, 0, ADD);
    id = activity_only(&f, follower, DBR_ACTIVITY_WAITING, SEEN).id;
    assert_int_equal(activity_cancel(&f, follower, id), 0);
    tx_fails(&f, unsent, DEBROS_ECANCELED, 0, "canceled by");
}

static void a_transaction_loses_its_lease_and_cannot_commit(void **state)
{
    (void)state;
    const int nodes[] = {f.client, leader};
    for (size_t i = 0; i < DBR_COUNT(nodes); i++) {
        tx_begin(&f, nodes[i], 1, DEBROS_TX_IMMEDIATE);
        assert_int_equal(tx_run(&f, nodes[i], 1, GET), 0);
        assert_int_equal(tx_run(&f, nodes[i], 1, ADD), 0);
        uint64_t id = activity_only(&f, follower, DBR_ACTIVITY_IDLE, SEEN).id;
        assert_int_equal(activity_cancel(&f, follower, id), 0);
        assert_int_equal(sql_of(leader)->leases.table->state, DBR_LEASE_FREE);
        assert_int_equal(activity_count(&f, leader, DBR_REQUEST_ACTIVITY_LIST, ""), 0);
        assert_int_equal(tx_run(&f, nodes[i], 1, ADD), DEBROS_ECANCELED);
        assert_int_equal(tx_commit(&f, nodes[i], 1), DEBROS_ECANCELED);
    }
    assert_int_equal(tx_query(&f, leader, GET), 0);
}

static void on_event(void *data, int node, const debros_event *event)
{
    (void)node;
    if (event->type == DEBROS_EVENT_CLOSED) {
        *(int *)data = event->status;
    }
}

static void a_stream_ends_at_its_replica(void **state)
{
    (void)state;
    int closed_with = 0;
    f.world.event = on_event;
    f.world.event_data = &closed_with;
    tenant_wait(&f, 500);
    struct sim_op *op = tenant_op(&f, follower, DBR_REQUEST_STREAM, "shop");
    op->statements[0].sql = "WITH c AS (SELECT 1 UNION ALL SELECT 1 FROM c) "
                            "SELECT zeroblob(9000) FROM c";
    op->request.feed = 7;
    op->request.level = DEBROS_NONE;
    assert_int_equal(tenant_run(&f, op), 0);
    tenant_wait(&f, 500);
    struct dbr_activity item = activity_only(
        &f, f.client, DBR_ACTIVITY_IDLE,
        "WITH c AS (SELECT ? UNION ALL SELECT ? FROM c) SELECT zeroblob(?) FROM c");
    assert_true(dbr_peer_id_equal(&item.member, &f.world.nodes[follower].id));
    assert_non_null(f.world.nodes[follower].store->cursors.list);
    assert_int_equal(activity_cancel(&f, f.client, item.id), 0);
    tenant_wait(&f, 500);
    assert_null(f.world.nodes[follower].store->cursors.list);
    dbr_core_drained(f.world.nodes[follower].core, 7, 1, 0, f.world.now);
    sim_drain(&f.world, follower);
    assert_int_equal(closed_with, DEBROS_ECANCELED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_long_write_and_its_copies_end, up, down),
        cmocka_unit_test_setup_teardown(a_write_that_has_run_already_does_not_commit, up,
                                        down),
        cmocka_unit_test_setup_teardown(writes_end_in_each_step_of_a_lane, up, down),
        cmocka_unit_test_setup_teardown(a_long_read_keeps_its_id, up, down),
        cmocka_unit_test_setup_teardown(the_copies_of_an_old_client_are_one_slow_request,
                                        up, down),
        cmocka_unit_test_setup_teardown(the_next_leader_refuses_a_late_copy, up, down),
        cmocka_unit_test_setup_teardown(a_write_in_the_log_goes_on, up, down),
        cmocka_unit_test_setup_teardown(
            a_long_write_in_the_log_goes_on_while_its_copy_has_a_lane, up, down),
        cmocka_unit_test_setup_teardown(
            the_copy_of_a_committed_write_is_not_called_canceled, up, down),
        cmocka_unit_test_setup_teardown(
            a_member_that_is_cut_off_promises_nothing_for_a_client, up, down),
        cmocka_unit_test_setup_teardown(a_canceled_id_does_not_keep_a_batch_from_the_log,
                                        up, down),
        cmocka_unit_test_setup_teardown(without_a_leader_the_outcome_can_be_unknown, up,
                                        down),
        cmocka_unit_test_setup_teardown(a_transaction_loses_its_lease_and_cannot_commit,
                                        up, down),
        cmocka_unit_test_setup_teardown(a_stream_ends_at_its_replica, up, down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
