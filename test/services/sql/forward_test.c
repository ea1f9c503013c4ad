#include "fixture.h"

#include "command/codec.h"
#include "core/parts.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "frame/wake.h"
#include "group/group.h"
#include "membership/membership.h"
#include "sql/internal.h"
#include "sql/read/state.h"
#include "sql/route/state.h"
#include "sql/route/upstream.h"
#include "sql/sql.h"

static struct fixture f;

static void a_follower_sends_writes_to_the_leader(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int other = (fixture_leader(&f) + 1) % 3;
    assert_int_equal(
        fixture_status(&f, other, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"), 0);
    assert_true(dbr_group_sql(f.world.nodes[other].core->group)->upstream != 0);
    fixture_down(&f);
}

/* The leader goes while the request is with it: the next one gets it, in the same call.
 */
static void a_request_survives_its_leader(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    int other = (leader + 1) % 3;
    sim_crash_node(&f.world, leader, false);
    struct sim_op *op =
        fixture_ask(&f, other, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)", 20000);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
    assert_int_equal(fixture_number(&f, other, "SELECT count(*) FROM t"), 1);
    fixture_down(&f);
}

static void garbage_on_a_stream_resets_it_alone(void **state)
{
    uint64_t stream;
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *client = f.world.nodes[f.client].core;
    assert_int_equal(dbr_swarm_open(client->swarm, &stream, &f.world.nodes[0].id,
                                    DBR_PROTOCOL_SQL, f.world.now),
                     0);
    dbr_swarm_send(client->swarm, stream, dbr_bytes("\xff\xff\xff", 3), f.world.now);
    sim_drain(&f.world, f.client);
    sim_step_until(&f.world, f.world.now + 1000);
    assert_int_equal(
        dbr_swarm_send(client->swarm, stream, dbr_bytes("x", 1), f.world.now),
        DEBROS_ENOTFOUND);
    assert_int_equal(
        fixture_status(&f, f.client, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"), 0);
    fixture_down(&f);
}

/* Its own machine refuses such a request, too: this client has one that does not. */
static void a_client_cannot_write_the_tables_of_the_cluster(void **state)
{
    debros_statement statement = {.sql = "DELETE FROM members"};
    (void)state;
    fixture_up(&f, 3);
    struct dbr_core *client = f.world.nodes[f.client].core;
    size_t n = f.world.nodes[0].core->membership->members.n;
    assert_true(n >= 3);
    assert_int_equal(dbr_sql_exec(dbr_group_sql(client->group), 1u << 30, "_system",
                                  &statement, 1, NULL, DBR_SQL_OF_NODE,
                                  f.world.now + 2000, f.world.now),
                     0);
    dbr_core_expire(client, f.world.now);
    sim_drain(&f.world, f.client);
    sim_step_until(&f.world, f.world.now + 3000);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(f.world.nodes[i].core->membership->members.n, n);
    }
    fixture_down(&f);
}

static void too_many_hops_are_refused(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int other = (fixture_leader(&f) + 1) % 3;
    struct dbr_sql *sql = dbr_group_sql(f.world.nodes[other].core->group);
    struct dbr_sql_read read = {"default", {.sql = "SELECT 1"}, DEBROS_LINEARIZABLE};
    struct dbr_buf frame = {0};
    dbr_sql_frame_query(&frame, 1, 1000, 4, &read);
    dbr_router_recv(sql->router, 999999,
                    &(struct dbr_caller){f.world.nodes[f.client].id, DBR_CALLER_OPERATOR},
                    dbr_bytes(frame.data, frame.len), f.world.now);
    assert_int_equal(HASH_COUNT(sql->table), 0);
    dbr_buf_clear(&frame);
    dbr_sql_frame_query(&frame, 1, 1000, 3, &read);
    dbr_router_recv(sql->router, 999999,
                    &(struct dbr_caller){f.world.nodes[f.client].id, DBR_CALLER_OPERATOR},
                    dbr_bytes(frame.data, frame.len), f.world.now);
    assert_int_equal(HASH_COUNT(sql->table), 1);
    dbr_buf_finish(&frame);
    fixture_down(&f);
}

/* ---- Reads that nobody waits for ----------------------------------------------- */

#define STREAM 999999 /* of a peer that only the test knows */

/* A peer's query arrives. */
static void recv_query(struct dbr_sql *sql, enum debros_level level)
{
    struct dbr_sql_read read = {"default", {.sql = "SELECT 1"}, level};
    struct dbr_buf frame = {0};
    dbr_sql_frame_query(&frame, 7, 1000, 1, &read);
    dbr_router_recv(sql->router, STREAM,
                    &(struct dbr_caller){f.world.nodes[f.client].id, DBR_CALLER_OPERATOR},
                    dbr_bytes(frame.data, frame.len), f.world.now);
    dbr_buf_finish(&frame);
    assert_int_equal(HASH_COUNT(sql->table), 1);
}

static void its_client_cancels(struct dbr_sql *sql)
{
    struct dbr_buf frame = {0};
    dbr_sql_frame_cancel(&frame, 8); /* another one */
    dbr_router_recv(sql->router, STREAM,
                    &(struct dbr_caller){f.world.nodes[f.client].id, DBR_CALLER_OPERATOR},
                    dbr_bytes(frame.data, frame.len), f.world.now);
    assert_int_equal(HASH_COUNT(sql->table), 1);
    dbr_buf_clear(&frame);
    dbr_sql_frame_cancel(&frame, 7);
    dbr_router_recv(sql->router, STREAM,
                    &(struct dbr_caller){f.world.nodes[f.client].id, DBR_CALLER_OPERATOR},
                    dbr_bytes(frame.data, frame.len), f.world.now);
    dbr_buf_finish(&frame);
}

static void its_client_goes(struct dbr_sql *sql)
{
    dbr_router_stream_closed(sql->router, STREAM, DEBROS_EUNREACHABLE, f.world.now);
}

static void its_time_is_up(struct dbr_sql *sql)
{
    dbr_sql_expire(sql, f.world.now + 1000);
}

static void the_node_stops(struct dbr_sql *sql)
{
    dbr_router_abort(sql->router, DEBROS_ECANCELED, f.world.now);
}

static void a_reader_is_told_when_nobody_waits(void **state)
{
    void (*const ends[])(struct dbr_sql *) = {its_client_cancels, its_client_goes,
                                              its_time_is_up, the_node_stops};
    (void)state;
    fixture_up(&f, 1);
    struct dbr_sql *sql = dbr_group_sql(f.world.nodes[0].core->group);
    for (size_t i = 0; i < DBR_COUNT(ends); i++) {
        struct dbr_sql_event event;
        recv_query(sql, DEBROS_NONE);
        dbr_sql_flush(sql, f.world.now);
        assert_true(dbr_sql_poll(sql, &event));
        assert_int_equal(event.type, DBR_SQL_QUERY);
        assert_false(atomic_load(&event.job->canceled));
        ends[i](sql);
        assert_true(atomic_load(&event.job->canceled));
        assert_int_equal(HASH_COUNT(sql->table), 0);
        dbr_sql_query_done(sql, event.job, f.world.now);
    }
    fixture_down(&f);
}

/* And so is the leader that a member has sent it to, before it has an answer. */
static void the_leader_is_told_when_nobody_waits(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    int other = (leader + 1) % 3;
    struct dbr_sql *there = dbr_group_sql(f.world.nodes[leader].core->group);
    struct dbr_sql *here = dbr_group_sql(f.world.nodes[other].core->group);
    uint64_t before = there->router->last_id;
    uint64_t reads = there->reads->last_token;
    recv_query(here, DEBROS_LINEARIZABLE);
    dbr_sql_flush(here, f.world.now);
    assert_int_equal(here->table->state, DBR_PENDING_FORWARDED);
    its_client_goes(here);
    sim_drain(&f.world, other);
    for (int i = 0;
         i < 1000 && (there->router->last_id == before || there->table != NULL); i++) {
        sim_step_until(&f.world, f.world.now + 1);
    }
    assert_true(there->router->last_id > before && there->table == NULL);
    /* It has not begun, or nobody has answered whether it may. */
    assert_true(there->reads->last_token == reads ||
                !dbr_list_is_empty(&there->reads->batches));
    sim_step_until(&f.world, f.world.now + 1000);
    assert_true(dbr_list_is_empty(&there->reads->batches));
    fixture_down(&f);
}

/* The client's, on its way. */
static struct sim_op *begin_insert(void)
{
    struct sim_node *client = &f.world.nodes[f.client];
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_EXEC);
    op->statements[0].sql = "INSERT INTO t(id) VALUES(1)";
    op->request.deadline = f.world.now + 10000;
    dbr_list_push_back(&client->ops, &op->link);
    dbr_core_request(client->core, &op->request, f.world.now);
    sim_drain(&f.world, f.client);
    return op;
}

/* The same member would get time to recover. */
static void what_is_lost_with_a_member_goes_to_another_one_at_once(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    struct dbr_sql *sql = dbr_group_sql(f.world.nodes[f.client].core->group);
    struct sim_op *op = begin_insert();
    struct dbr_pending *p = sql->table;
    assert_int_equal(p->state, DBR_PENDING_FORWARDED);
    dbr_router_stream_closed(sql->router, sql->upstream, DEBROS_EUNREACHABLE,
                             f.world.now);
    assert_int_equal(p->state, DBR_PENDING_WAITING);
    assert_true(p->retry_at > f.world.now);
    bool is_first = dbr_peer_id_equal(&sql->route_peer, &f.world.nodes[0].id);
    dbr_sql_set_route(sql, DBR_SQL_ROUTE_PEER, &f.world.nodes[is_first ? 1 : 0].id,
                      f.world.now);
    assert_int_equal(p->retry_at, f.world.now);
    dbr_wake(f.world.nodes[f.client].core, DBR_PART_GROUP);
    sim_drain(&f.world, f.client);
    sim_step_until(&f.world, f.world.now + 5000);
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM t"), 1);
    sim_op_free(op);
    fixture_down(&f);
}

/* ---- What keeps a request from being sent -------------------------------------- */

/* A connection that takes no more streams, or is about to end, is no request's fault. */
static void without_a_stream_a_request_waits(void **state)
{
    uint64_t streams[1000];
    size_t n = 0;
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *client = f.world.nodes[f.client].core;
    dbr_upstream_leave(dbr_group_sql(client->group),
                       &dbr_group_sql(client->group)->route_peer, f.world.now);
    while (dbr_swarm_open(client->swarm, &streams[n], &f.world.nodes[0].id,
                          DBR_PROTOCOL_SQL, f.world.now) == 0) {
        assert_true(++n < DBR_COUNT(streams));
    }
    struct sim_op *op = begin_insert();
    assert_int_equal(dbr_group_sql(client->group)->table->state, DBR_PENDING_WAITING);
    while (n > 0) {
        dbr_swarm_reset(client->swarm, streams[--n], f.world.now);
    }
    sim_step_until(&f.world, f.world.now + 2000);
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
    fixture_down(&f);
}

static int status_of_size(int node, enum dbr_request_type type, size_t size)
{
    uint8_t *bytes = dbr_calloc(1, size);
    debros_value value = {.type = DEBROS_BLOB, .as.bytes = dbr_bytes(bytes, size)};
    struct sim_op *op = sim_test_op(&f.world, node, type);
    op->statements[0] =
        (debros_statement){.sql = "SELECT length(?)", .params = &value, .n_params = 1};
    dbr_time began = f.world.now;
    sim_test_run(&f.world, op, 10000);
    assert_true(op->done);
    int status = op->request.status;
    if (status != 0) {
        assert_int_equal(status, DEBROS_ELIMIT);
        assert_non_null(strstr(op->request.detail, "larger than"));
        assert_true(f.world.now - began <= 1); /* it was not sent */
    }
    sim_op_free(op);
    dbr_free(bytes);
    return status;
}

/* Statements that have as many parameters as one may, all of them NULL: nothing else is
 * so much larger in memory than on its way. */
static int status_of_many(size_t n_statements)
{
    static debros_value values[DBR_SQL_MAX_PARAMS];
    debros_statement *statements = dbr_calloc(n_statements, sizeof(*statements));
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_EXEC);
    for (size_t i = 0; i < n_statements; i++) {
        statements[i] = (debros_statement){
            .sql = "SELECT ?32766", .params = values, .n_params = DBR_COUNT(values)};
    }
    op->request.statements = statements;
    op->request.n_statements = n_statements;
    sim_test_run(&f.world, op, 10000);
    int status = op->request.status;
    sim_op_free(op);
    dbr_free(statements);
    return status;
}

static void what_is_too_large_is_told_at_once(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    for (int node = 0; node <= f.client; node++) {
        assert_int_equal(status_of_size(node, DBR_REQUEST_EXEC, 16000000), 0);
        assert_int_equal(status_of_size(node, DBR_REQUEST_EXEC, 17000000), DEBROS_ELIMIT);
        assert_int_equal(status_of_size(node, DBR_REQUEST_EXEC, 50000000), DEBROS_ELIMIT);
    }
    assert_int_equal(status_of_many(60), 0);
    assert_int_equal(status_of_size(f.client, DBR_REQUEST_QUERY, 16000000), 0);
    assert_int_equal(status_of_size(f.client, DBR_REQUEST_QUERY, 17000000),
                     DEBROS_ELIMIT);
    assert_int_equal(status_of_size(f.client, DBR_REQUEST_QUERY, 21000000),
                     DEBROS_ELIMIT);
    fixture_down(&f);
}

/* A write that was sent so often meets a leader whose disk is full. */
static int refused_at_attempt(uint32_t attempts)
{
    struct sim_op *op = begin_insert();
    struct dbr_pending *p = dbr_group_sql(f.world.nodes[f.client].core->group)->table;
    assert_non_null(p);
    assert_int_equal(p->state, DBR_PENDING_FORWARDED);
    p->attempts = attempts;
    sim_step_until(&f.world, f.world.now + 1000);
    assert_true(op->done);
    int status = op->request.status;
    sim_op_free(op);
    return status;
}

/* It speaks for the copy that it has seen, not for the ones before. */
static void a_full_disk_does_not_know_earlier_copies(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    dbr_core_short(f.world.nodes[0].core, DEBROS_ENOSPC, f.world.now);
    assert_int_equal(refused_at_attempt(1), DEBROS_ENOSPC);
    assert_int_equal(refused_at_attempt(2), DEBROS_ETIMEDOUT);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_follower_sends_writes_to_the_leader),
        cmocka_unit_test(a_request_survives_its_leader),
        cmocka_unit_test(garbage_on_a_stream_resets_it_alone),
        cmocka_unit_test(a_client_cannot_write_the_tables_of_the_cluster),
        cmocka_unit_test(too_many_hops_are_refused),
        cmocka_unit_test(a_full_disk_does_not_know_earlier_copies),
        cmocka_unit_test(a_reader_is_told_when_nobody_waits),
        cmocka_unit_test(the_leader_is_told_when_nobody_waits),
        cmocka_unit_test(what_is_lost_with_a_member_goes_to_another_one_at_once),
        cmocka_unit_test(without_a_stream_a_request_waits),
        cmocka_unit_test(what_is_too_large_is_told_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
