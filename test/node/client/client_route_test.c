/* The member that serves a client. */
#include "dht_ops.h"

#include <stdio.h>

#include "client/client.h"
#include "cluster/server_id.h"
#include "consensus/consensus.h"
#include "frame/frame.h"
#include "frame/wake.h"
#include "group/group.h"
#include "sql/sql.h"

static struct fixture f;

/* The client starts again and gets the addresses of these members. */
static struct dbr_core *restart_client(const int *given, size_t n)
{
    struct sim_node *node = &f.world.nodes[f.client];
    sim_crash_node(&f.world, f.client, false);
    node->n_members = n;
    for (size_t i = 0; i < n; i++) {
        node->members[i] = f.world.nodes[given[i]].addr;
    }
    sim_start_node(&f.world, f.client);
    return node->core;
}

static bool is_route(const struct dbr_core *client, int node)
{
    return dbr_peer_id_equal(&client->route, &f.world.nodes[node].id);
}

/* The machine of the member runs but its process hangs: it neither answers nor
 * refuses. */
static void a_member_that_hangs_is_left(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    struct dbr_core *client = restart_client((int[]){leader}, 1);
    sim_step_until(&f.world, f.world.now + 4000);
    assert_true(is_route(client, leader));
    f.world.group[leader] = 1;
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_EXEC);
    op->statements[0].sql = "INSERT INTO t(id) VALUES(1)";
    dbr_time began = f.world.now;
    assert_int_equal(sim_test_run(&f.world, op, 20000), 0);
    assert_true(f.world.now - began < 10000);
    sim_op_free(op);
    f.world.group[leader] = 0;
    sim_step_until(&f.world, f.world.now + 5000);
    assert_int_equal(fixture_number(&f, f.client, "SELECT count(*) FROM t"), 1);
    fixture_down(&f);
}

/* It answers pings but no requests, because it is on the wrong side of a partition. */
static void a_member_that_only_lives_is_left(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    int other = (leader + 1) % 3;
    struct dbr_core *client = restart_client((int[]){other}, 1);
    sim_step_until(&f.world, f.world.now + 4000);
    client->client->leader = (struct dbr_peer_id){0};
    client->client->leader_term = UINT64_MAX; /* and nobody tells who leads */
    client->route = f.world.nodes[other].id;
    dbr_wake_all(client);
    f.world.nodes[other].core->config.bare = false;
    for (struct sim_link *link = f.world.links; link != NULL; link = link->next) {
        if (link->node[0] < 3 && link->node[1] < 3 &&
            (link->node[0] == other || link->node[1] == other)) {
            link->delay_ms = 1000000; /* the members do not hear each other any more */
        }
    }
    assert_int_equal(
        fixture_status(&f, f.client, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"), 0);
    assert_false(is_route(client, other));
    fixture_down(&f);
}

/* The members report a new leader by themselves. */
static void a_client_follows_the_leader(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    struct dbr_core *client = restart_client((int[]){0}, 1);
    sim_step_until(&f.world, f.world.now + 4000);
    int leader = fixture_leader(&f);
    assert_true(is_route(client, leader));
    int next = (leader + 1) % 3;
    assert_int_equal(dbr_group_transfer(f.world.nodes[leader].core->group,
                                        dbr_server_id(&f.world.nodes[next].id),
                                        f.world.now),
                     0);
    sim_drain(&f.world, leader);
    sim_step_until(&f.world, f.world.now + 2000);
    assert_int_equal(fixture_leader(&f), next);
    assert_true(is_route(client, next));
    fixture_down(&f);
}

/* ---- Records of the DHT ---------------------------------------------------------- */

static int change_record(enum dbr_request_type type)
{
    return dht_status(&f, dht_op(&f, f.client, type, "mine"));
}

static void move_the_lead(int next)
{
    int leader = fixture_leader(&f);
    assert_int_equal(dbr_group_transfer(f.world.nodes[leader].core->group,
                                        dbr_server_id(&f.world.nodes[next].id),
                                        f.world.now),
                     0);
    sim_drain(&f.world, leader);
    sim_step_until(&f.world, f.world.now + 4000);
    assert_true(is_route(f.world.nodes[f.client].core, next));
}

/* The fourth member is not a voter, so its connection is only a reserve. */
static void a_client_undoes_its_records_under_another_leader(void **state)
{
    (void)state;
    dht_ops_up(&f, 4);
    restart_client((int[]){3}, 1);
    assert_int_equal(change_record(DBR_REQUEST_DHT_PROVIDE), 0);
    sim_step_until(&f.world, f.world.now + 4000);
    assert_int_equal(change_record(DBR_REQUEST_DHT_PUT), 0);
    move_the_lead((fixture_leader(&f) + 1) % 3);
    move_the_lead((fixture_leader(&f) + 1) % 3);
    assert_int_equal(change_record(DBR_REQUEST_DHT_UNPROVIDE), 0);
    assert_int_equal(change_record(DBR_REQUEST_DHT_REMOVE), 0);
    assert_int_equal(change_record(DBR_REQUEST_DHT_REMOVE), DEBROS_ENOTFOUND);
    fixture_down(&f);
}

static void the_member_that_takes_over_keeps_the_next_records(void **state)
{
    (void)state;
    dht_ops_up(&f, 3);
    int given = (fixture_leader(&f) + 1) % 3;
    restart_client((int[]){given}, 1);
    assert_int_equal(change_record(DBR_REQUEST_DHT_PUT), 0);
    sim_step_until(&f.world, f.world.now + 4000);
    sim_crash_node(&f.world, given, false);
    sim_step_until(&f.world, f.world.now + 20000);
    assert_int_equal(change_record(DBR_REQUEST_DHT_PROVIDE), 0);
    sim_start_node(&f.world, given);
    sim_step_until(&f.world, f.world.now + 10000);
    move_the_lead(given);
    assert_int_equal(change_record(DBR_REQUEST_DHT_UNPROVIDE), 0);
    fixture_down(&f);
}

/* Other clients give their records to the leader. */
static void a_record_at_the_leader_is_undone_too(void **state)
{
    (void)state;
    dht_ops_up(&f, 3);
    int leader = fixture_leader(&f);
    restart_client((int[]){leader}, 1);
    assert_int_equal(change_record(DBR_REQUEST_DHT_PUT), 0);
    restart_client((int[]){(leader + 1) % 3}, 1);
    assert_int_equal(change_record(DBR_REQUEST_DHT_PROVIDE), 0);
    sim_step_until(&f.world, f.world.now + 4000);
    assert_int_equal(change_record(DBR_REQUEST_DHT_REMOVE), 0);
    assert_int_equal(change_record(DBR_REQUEST_DHT_REMOVE), DEBROS_ENOTFOUND);
    fixture_down(&f);
}

/* ---- A key that the cluster removes ---------------------------------------------- */

enum { TOPIC = 1, KEYS, RESULT, N_FEEDS };

static struct {
    int status;
    char why[200];
} ends[N_FEEDS];

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    if (event->type == DEBROS_EVENT_CLOSED) {
        assert_int_equal(ends[event->feed].status, 0);
        ends[event->feed].status = event->status;
        snprintf(ends[event->feed].why, sizeof(ends->why), "%s", event->detail);
    }
}

static void open_feed(debros_feed feed, enum dbr_request_type type, const char *sql)
{
    static const debros_watch all = {0};
    struct sim_op *op = sim_test_op(&f.world, f.client, type);
    op->params[0] = (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes("a", 1)};
    op->statements[0] = (debros_statement){sql, op->params, type == DBR_REQUEST_WATCH};
    op->request.target = ">";
    op->request.watch = &all;
    op->request.feed = feed;
    assert_int_equal(sim_test_run(&f.world, op, 20000), 0);
    sim_op_free(op);
}

/* A change that no client may make. */
static void change_system(const char *sql)
{
    int leader = fixture_leader(&f);
    const debros_statement statement = {.sql = sql};
    struct dbr_sql *sql_of_leader = dbr_group_sql(f.world.nodes[leader].core->group);
    int err = dbr_sql_exec(sql_of_leader, 0, "_system", &statement, 1, NULL, true,
                           f.world.now + 5000, f.world.now);
    assert_int_equal(err, 0);
    sim_drain(&f.world, leader);
}

static void a_client_that_is_removed_hears_of_it(void **state)
{
    char sql[200];
    char self[DBR_PEER_ID_TEXT_SIZE];
    (void)state;
    fixture_up(&f, 3);
    memset(ends, 0, sizeof(ends));
    f.world.event = on_event;
    dbr_peer_id_text(&f.world.nodes[f.client].id, self);
    open_feed(TOPIC, DBR_REQUEST_SUBSCRIBE, "");
    open_feed(KEYS, DBR_REQUEST_WATCH, DBR_COMMAND(DBR_CMD_KV_GET));
    open_feed(RESULT, DBR_REQUEST_STREAM,
              "WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < "
              "100000) SELECT n, printf('%050d', n) FROM c");
    snprintf(sql, sizeof(sql),
             "DELETE FROM cluster WHERE key GLOB 'operator:*' AND value = '%s'", self);
    change_system(sql);
    snprintf(sql, sizeof(sql), "DELETE FROM clients WHERE peer = '%s'", self);
    change_system(sql);
    sim_step_until(&f.world, f.world.now + 5000);
    for (int i = TOPIC; i < N_FEEDS; i++) {
        assert_int_equal(ends[i].status, DEBROS_EACCES);
        assert_non_null(
            strstr(ends[i].why, "the cluster has removed the key of this client"));
    }
    dbr_time began = f.world.now;
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_QUERY, "SELECT 1"),
                     DEBROS_EACCES);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_STATUS, ""), DEBROS_EACCES);
    assert_true(f.world.now - began < 100);
    /* And after it was listed again. */
    snprintf(sql, sizeof(sql), "INSERT INTO clients VALUES('%s', 1)", self);
    change_system(sql);
    sim_step_until(&f.world, f.world.now + 10000);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_QUERY, "SELECT 1"), 0);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_that_hangs_is_left),
        cmocka_unit_test(a_member_that_only_lives_is_left),
        cmocka_unit_test(a_client_follows_the_leader),
        cmocka_unit_test(a_client_undoes_its_records_under_another_leader),
        cmocka_unit_test(the_member_that_takes_over_keeps_the_next_records),
        cmocka_unit_test(a_record_at_the_leader_is_undone_too),
        cmocka_unit_test(a_client_that_is_removed_hears_of_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
