/* Questions that one certain member alone may answer, in a simulated cluster. */
#include "fixture.h"

#include "frame/frame.h"
#include "group/group.h"
#include "sql/internal.h"
#include "sql/read/state.h"
#include "store/internal.h"

#define TOKEN 123456789 /* nobody's ticket: the answer is looked at here */

static struct fixture f;

static void ask(int from, const struct dbr_peer_id *whom)
{
    struct dbr_core *core = f.world.nodes[from].core;
    struct dbr_sql_read read = {"default", {.sql = "SELECT 1"}, DEBROS_NONE};
    assert_int_equal(dbr_router_query_at(core->router, TOKEN, whom, &read,
                                         f.world.now + 5000, f.world.now),
                     0);
}

/* What the machine says at once, before the core takes it. */
static struct dbr_sql_reply *answer(int node)
{
    struct dbr_sql *sql = dbr_group_sql(f.world.nodes[node].core->group);
    struct dbr_sql_event event;
    dbr_sql_flush(sql, f.world.now);
    assert_true(dbr_sql_poll(sql, &event));
    assert_int_equal(event.type, DBR_SQL_DONE);
    assert_int_equal(event.token, TOKEN);
    return event.reply;
}

static void a_peer_that_is_lost_is_not_replaced(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    int other = (leader + 1) % 3;
    struct dbr_peer_id peer = f.world.nodes[other].core->self;
    sim_crash_node(&f.world, other, false);
    sim_step_until(&f.world, f.world.now + 2000);
    struct dbr_sql *sql = dbr_group_sql(f.world.nodes[leader].core->group);
    ask(leader, &peer);
    struct dbr_sql_reply *reply = answer(leader);
    assert_int_equal(reply->status, DEBROS_EUNREACHABLE);
    assert_non_null(strstr(reply->detail, "was lost"));
    dbr_sql_reply_destroy(reply);
    assert_true(dbr_list_is_empty(&sql->directs));
    fixture_down(&f);
}

/* Whatever becomes of the route. */
static void who_waits_is_told_when_the_stream_ends(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    struct dbr_sql *sql = dbr_group_sql(f.world.nodes[leader].core->group);
    ask(leader, &f.world.nodes[(leader + 1) % 3].core->self);
    dbr_sql_flush(sql, f.world.now);
    assert_false(dbr_list_is_empty(&sql->directs));
    struct dbr_pending *p = DBR_LIST_ENTRY(sql->busy.prev, struct dbr_pending, link);
    uint64_t stream = p->route.upstream;
    assert_non_null(dbr_sql_direct_peer(sql, stream));
    dbr_sql_set_route(sql, DBR_SQL_ROUTE_NONE, NULL, f.world.now);
    assert_int_equal(p->state, DBR_PENDING_FORWARDED);
    dbr_router_stream_closed(sql->router, stream, 0, f.world.now);
    struct dbr_sql_reply *reply = answer(leader);
    assert_int_equal(reply->status, DEBROS_EUNREACHABLE);
    dbr_sql_reply_destroy(reply);
    assert_true(dbr_list_is_empty(&sql->directs));
    fixture_down(&f);
}

static int64_t world_now(void *data)
{
    (void)data;
    return (int64_t)f.world.now;
}

/* A look after half of the time that a state is kept, as long as one is. */
static void what_is_read_in_parts_is_looked_after(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct dbr_sql *sql = dbr_group_sql(f.world.nodes[0].core->group);
    f.world.nodes[0].store->config.now_ms = world_now;
    assert_true(sql->reads->sweep_at == DBR_TIME_NEVER);
    struct sim_op *op = sim_test_op(&f.world, 0, DBR_REQUEST_QUERY);
    op->params[0] = (debros_value){.type = DEBROS_INTEGER, .as.integer = 1};
    op->params[1] = (debros_value){
        .type = DEBROS_TEXT, .as.bytes = dbr_bytes("SELECT 1 UNION ALL SELECT 2", 27)};
    op->statements[0] =
        (debros_statement){DBR_COMMAND(DBR_CMD_ROWS_BEGIN), op->params, 2};
    assert_int_equal(sim_test_run(&f.world, op, 1000), 0);
    sim_op_free(op);
    assert_in_range(sql->reads->sweep_at, f.world.now,
                    f.world.now + DBR_ROWS_KEEP_MS / 2);
    sim_step_until(&f.world, f.world.now + DBR_ROWS_KEEP_MS / 2 + 1);
    assert_in_range(sql->reads->sweep_at, f.world.now,
                    f.world.now + DBR_ROWS_KEEP_MS / 2);
    sim_step_until(&f.world, f.world.now + DBR_ROWS_KEEP_MS);
    assert_true(sql->reads->sweep_at == DBR_TIME_NEVER);
    fixture_down(&f);
}

/* The reader thread is done, and the loop hears of the cancel before it hears of that. */
static void a_result_whose_first_part_goes_to_nobody_is_ended(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct sim_node *node = &f.world.nodes[0];
    const debros_value params[] = {dbr_sql_integer(1),
                                   dbr_sql_text("SELECT 1 UNION ALL SELECT 2")};
    const debros_statement begin = {DBR_COMMAND(DBR_CMD_ROWS_BEGIN), params, 2};
    struct dbr_query_job *job = dbr_query_job_create(0, "default", &begin);
    dbr_store_query(node->store, job, 0);
    assert_non_null(node->store->cursors.list);
    dbr_sql_query_done(dbr_group_sql(node->core->group), job, f.world.now);
    sim_step_until(&f.world, f.world.now + 1000);
    assert_null(node->store->cursors.list);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_peer_that_is_lost_is_not_replaced),
        cmocka_unit_test(who_waits_is_told_when_the_stream_ends),
        cmocka_unit_test(what_is_read_in_parts_is_looked_after),
        cmocka_unit_test(a_result_whose_first_part_goes_to_nobody_is_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
