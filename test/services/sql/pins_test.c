/* A client that reaches only one member, which has no vote. */
#include <stdio.h>

#include "frame/frame.h"
#include "group/group.h"
#include "sim/tenant.h"
#include "sql/internal.h"
#include "sql/route/state.h"

#define MEMBERS 6
#define FEED    7
#define ROWS    40000

static struct fixture f;
static int standby;
static int learner;

static struct {
    size_t rows;
    size_t events; /* not yet taken from the feed */
    bool is_closed;
    int status;
} got;

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    if (event->type == DEBROS_EVENT_CLOSED) {
        got.is_closed = true;
        got.status = event->status;
    } else {
        got.events++;
        got.rows += event->rows->n_rows;
    }
}

static void up(void)
{
    fixture_up(&f, MEMBERS);
    for (int i = 0; i < MEMBERS; i++) {
        struct sim_op *op = fixture_ask(&f, i, DBR_REQUEST_STATUS, "", 1000);
        standby = op->request.node_status->role == DEBROS_ROLE_STANDBY ? i : standby;
        learner = op->request.node_status->role == DEBROS_ROLE_LEARNER ? i : learner;
        sim_op_free(op);
    }
}

static void reach_only(int member)
{
    struct sim_node *client = &f.world.nodes[f.client];
    for (int i = 0; i < MEMBERS; i++) {
        f.world.blocked[f.client][i] = i != member;
    }
    client->n_members = 1;
    client->members[0] = f.world.nodes[member].addr;
    sim_start_node(&f.world, f.client);
}

static void a_streamed_result_outlives_a_change_of_the_leader(void **state)
{
    (void)state;
    char next[DBR_PEER_ID_TEXT_SIZE];
    up();
    f.world.event = on_event;
    reach_only(learner);
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_STREAM);
    op->statements[0].sql = "WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 "
                            "FROM c WHERE n < 40000) SELECT printf('%050d', n) FROM c";
    op->request.feed = FEED;
    assert_int_equal(tenant_run(&f, op), 0);
    dbr_peer_id_text(&f.world.nodes[(fixture_leader(&f) + 1) % 3].id, next);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_TRANSFER, next), 0);
    tenant_wait(&f, 2000);
    const struct dbr_sql *sql = dbr_group_sql(f.world.nodes[learner].core->group);
    assert_non_null(sql->router->pins.table);
    assert_true(got.rows < ROWS);
    for (int i = 0; i < 200 && !got.is_closed; i++) {
        size_t n = got.events;
        got.events = 0;
        dbr_core_drained(f.world.nodes[f.client].core, FEED, n, 0, f.world.now);
        sim_drain(&f.world, f.client);
        tenant_wait(&f, 100);
    }
    assert_int_equal(got.status, 0);
    assert_int_equal(got.rows, ROWS);
    assert_null(sql->router->pins.table);
    fixture_down(&f);
}

static void a_tenant_stays_the_caller(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    char signed_rows[160];
    up();
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_EXEC, "CREATE TABLE w(who)"), 0);
    tenant_become(&f, "default", "writer");
    tenant_wait(&f, 5000);
    (void)snprintf(signed_rows, sizeof(signed_rows),
                   "SELECT count(*) FROM w WHERE who = '%s'",
                   dbr_peer_id_text(&f.world.nodes[f.client].id, id));
    for (int i = 0; i < 2; i++) {
        reach_only(i == 0 ? standby : learner);
        assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC,
                                        "INSERT INTO w VALUES(debros_caller())"),
                         0);
        assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, "DROP TABLE w"),
                         DEBROS_EACCES);
    }
    assert_int_equal(fixture_number(&f, f.client, signed_rows), 2);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_streamed_result_outlives_a_change_of_the_leader),
        cmocka_unit_test(a_tenant_stays_the_caller),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
