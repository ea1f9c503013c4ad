/* A member whose replica is behind judges no key by its old tables. An entry without a
 * command does not put it behind. */
#include "client/client.h"
#include "cluster/message.h"
#include "frame/frame.h"
#include "frame/wake.h"
#include "group/status.h"
#include "membership/clients.h"
#include "membership/membership.h"
#include "sim/activity.h"

static struct fixture f;
static struct sim_world *const w = &f.world;
static bool is_refused;

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void new_key(void)
{
    struct sim_node *client = &w->nodes[f.client];
    sim_crash_node(w, f.client, false);
    dbr_keypair_generate(&client->key, &client->rng);
    dbr_peer_id_from_key(&client->id, client->key.public_key);
}

static void note_refusal(struct sim_world *world, int node, const char *why)
{
    (void)world;
    assert_int_equal(node, f.client);
    assert_non_null(strstr(why, "does not know the key"));
    is_refused = true;
}

static void connect_to(int node)
{
    struct sim_node *client = &w->nodes[f.client];
    client->n_members = 1;
    client->members[0] = w->nodes[node].addr;
    is_refused = false;
    w->gives_up = note_refusal;
    sim_start_node(w, f.client);
}

/* The client knows only a follower that applies nothing for `ms`. */
static void meet_slow_follower(const char *roles, uint32_t ms)
{
    assert_int_equal(tenant_up(&f), 0);
    int leader = fixture_leader(&f);
    int slow = (leader + 1) % 3;
    activity_hold(&f, slow);
    new_key();
    assert_int_equal(tenant_grant(&f, leader, "shop", "reader"), 0);
    assert_int_equal(tenant_grant(&f, leader, "shop", roles), 0);
    connect_to(slow);
    tenant_wait(&f, ms);
    activity_resume(&f, slow);
    tenant_wait(&f, 5000);
}

static void assert_served(void)
{
    assert_false(is_refused);
    assert_true(w->nodes[f.client].core->client->is_ready);
}

static void a_new_key_waits_for_its_role(void **state)
{
    (void)state;
    meet_slow_follower("writer", 4000);
    assert_served();
}

static void a_new_key_asks_again(void **state)
{
    (void)state;
    meet_slow_follower("writer", 12000);
    assert_served();
}

static void an_unknown_key_is_refused_in_the_end(void **state)
{
    (void)state;
    meet_slow_follower("", 4000);
    assert_true(is_refused);
}

/* By the clock of the leader it is still valid. One of six members has no replica. */
static void an_expired_key_is_refused(void **state)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    (void)state;
    fixture_up(&f, 6);
    tenant_wait(&f, 5000);
    assert_int_equal(fixture_leader(&f), 0);
    for (int node = 1; node < f.client; node++) {
        new_key();
        struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_GRANT_FOR, "default");
        op->request.subject = dbr_peer_id_text(&w->nodes[f.client].id, id);
        op->request.rights = DBR_RIGHT_READ;
        op->request.ttl_s = 10;
        assert_int_equal(tenant_run(&f, op), 0);
        w->nodes[node].clock_ms = 4000;
        tenant_wait(&f, 7000);
        connect_to(node);
        tenant_wait(&f, 1000);
        assert_false(is_refused);
        tenant_wait(&f, 2500);
        assert_true(is_refused);
        w->nodes[node].clock_ms = 0;
    }
}

static void a_key_behind_a_crowd_of_strangers_is_refused_too(void **state)
{
    const struct dbr_cluster_frame hello = {.id = 1, .kind = DBR_CLUSTER_HELLO};
    (void)state;
    assert_int_equal(tenant_up(&f), 0);
    struct dbr_core *core = w->nodes[1].core;
    for (uint32_t i = 0; i < 10 * DBR_HELLO_CHECKS_MAX; i++) {
        struct dbr_swarm_event event = {.stream = UINT64_MAX - i};
        dbr_peer_id_from_key(&event.peer, (const uint8_t[DBR_PUBLIC_KEY_SIZE]){1});
        dbr_clients_recv_hello(core, &event, &hello, DBR_PEER_STRANGER, w->now);
    }
    dbr_wake_all(core);
    sim_drain(w, 1);
    new_key();
    connect_to(1);
    tenant_wait(&f, 3500);
    assert_true(is_refused);
}

/* The test says that the table was fetched at a change of the voters. */
static void an_idle_replica_reaches_a_fetched_table(void **state)
{
    struct dbr_consensus_status status;
    (void)state;
    fixture_up(&f, 4);
    tenant_wait(&f, 5000);
    struct dbr_core *core = w->nodes[0].core;
    sim_crash_node(w, 1, false);
    tenant_wait(&f, 60000);
    dbr_group_raft_status(core->group, &status);
    assert_true(status.commit_index > status.last_command);
    core->membership->index = status.commit_index;
    dbr_membership_changed(core, w->now);
    dbr_wake_all(core);
    sim_drain(w, 0);
    tenant_wait(&f, 200);
    assert_true(core->membership->look_at == DBR_TIME_NEVER);
}

/* A replica that has started from a snapshot gives such an index to its readers. */
static void a_read_waits_for_no_entry_without_a_command(void **state)
{
    struct dbr_consensus_status status;
    (void)state;
    fixture_up(&f, 3);
    tenant_wait(&f, 2000);
    for (int i = 0; i < 9; i++) {
        struct sim_op *op = tenant_op(&f, i % 4, DBR_REQUEST_QUERY, "default");
        dbr_group_raft_status(w->nodes[0].core->group, &status);
        assert_true(i == 0 || status.commit_index > status.last_command);
        op->statements[0].sql = "SELECT 1";
        op->request.level = i == 0  ? DEBROS_STRONG /* it writes a barrier */
                            : i < 5 ? DEBROS_NONE
                                    : DEBROS_LINEARIZABLE;
        op->request.min_index = i == 0 ? 0 : status.commit_index;
        assert_int_equal(sim_test_run(w, op, 2000), 0);
        assert_true(op->request.sql->index >= op->request.min_index);
        sim_op_free(op);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_new_key_waits_for_its_role, down),
        cmocka_unit_test_teardown(a_new_key_asks_again, down),
        cmocka_unit_test_teardown(an_unknown_key_is_refused_in_the_end, down),
        cmocka_unit_test_teardown(an_expired_key_is_refused, down),
        cmocka_unit_test_teardown(a_key_behind_a_crowd_of_strangers_is_refused_too, down),
        cmocka_unit_test_teardown(an_idle_replica_reaches_a_fetched_table, down),
        cmocka_unit_test_teardown(a_read_waits_for_no_entry_without_a_command, down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
