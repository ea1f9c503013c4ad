#include "fixture.h"

#include "frame/frame.h"
#include "swarm/swarm.h"

static struct fixture f;

static int up(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void ping_identify_and_connect(void **state)
{
    char addr[DBR_MULTIADDR_TEXT_SIZE];
    (void)state;
    dbr_multiaddr_text(&f.world.nodes[1].addr, addr);
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_PING, addr, 5000);
    assert_int_equal(op->request.status, 0);
    assert_true(op->request.rtt_us > 0);
    sim_op_free(op);
    op = fixture_ask(&f, f.client, DBR_REQUEST_IDENTIFY, addr, 5000);
    assert_int_equal(op->request.status, 0);
    assert_string_equal(op->request.peers[0].agent, "debros/" DEBROS_VERSION);
    sim_op_free(op);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_CONNECT, addr), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_CONNECT, "/ip4/1.2.3.4/tcp/1"),
                     DEBROS_EINVAL);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_PING, "nonsense"), DEBROS_EINVAL);
}

static void a_wrong_peer_id_is_eauth(void **state)
{
    char addr[DBR_MULTIADDR_TEXT_SIZE];
    struct dbr_multiaddr wrong = f.world.nodes[1].addr;
    (void)state;
    dbr_multiaddr_cut_peer(&wrong);
    struct dbr_keypair nobody;
    struct dbr_peer_id id;
    uint8_t seed[32] = {9};
    dbr_keypair_from_seed(&nobody, seed);
    dbr_peer_id_from_key(&id, nobody.public_key);
    dbr_multiaddr_set_peer(&wrong, &id);
    dbr_multiaddr_text(&wrong, addr);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_CONNECT, addr), DEBROS_EAUTH);
}

static bool connected(int a, int b)
{
    return dbr_swarm_is_connected(f.world.nodes[a].core->swarm, &f.world.nodes[b].id);
}

/* The connection to a member is opened again by whichever side notices it first. */
static void a_peer_is_cut_off_and_a_member_comes_back(void **state)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    char addr[DBR_MULTIADDR_TEXT_SIZE];
    (void)state;
    dbr_peer_id_text(&f.world.nodes[2].id, id);
    struct sim_op *op = fixture_ask(&f, 1, DBR_REQUEST_DISCONNECT, id, 5000);
    assert_int_equal(op->request.status, 0);
    assert_string_equal(op->request.text, id);
    sim_op_free(op);
    assert_false(connected(1, 2));
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_DISCONNECT, id), DEBROS_ENOTFOUND);
    sim_step_until(&f.world, f.world.now + 5000);
    assert_true(connected(1, 2) && connected(2, 1));
    dbr_multiaddr_text(&f.world.nodes[2].addr, addr);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_DISCONNECT, addr), 0);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_DISCONNECT, "12D3"),
                     DEBROS_EINVAL);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_DISCONNECT, "/ip4/1.2.3.4/tcp/1"),
                     DEBROS_EINVAL);
    sim_step_until(&f.world, f.world.now + 5000);
}

/* Even its own connection: the answer arrives before it is closed. */
static void a_client_may_have_itself_cut_off(void **state)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    (void)state;
    dbr_peer_id_text(&f.world.nodes[f.client].id, id);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_DISCONNECT, id), 0);
    sim_step_until(&f.world, f.world.now + 5000);
    assert_int_equal(fixture_number(&f, f.client, "SELECT 7"), 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ping_identify_and_connect),
        cmocka_unit_test(a_wrong_peer_id_is_eauth),
        cmocka_unit_test(a_peer_is_cut_off_and_a_member_comes_back),
        cmocka_unit_test(a_client_may_have_itself_cut_off),
    };
    return cmocka_run_group_tests(tests, up, down);
}
