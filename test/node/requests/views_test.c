#include "fixture.h"

#include "frame/frame.h"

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

static void peers_tell_since_when(void **state)
{
    (void)state;
    sim_step_until(&f.world, f.world.now + 3000);
    struct sim_op *op = fixture_ask(&f, 0, DBR_REQUEST_PEERS, "", 5000);
    size_t n = 0;
    for (size_t i = 0; i < op->request.n_peers; i++) {
        const debros_peer *peer = &op->request.peers[i];
        int64_t ms = f.world.nodes[0].core->wall_ms - peer->since;
        assert_int_equal(peer->connected, peer->since != 0);
        assert_true(!peer->connected || (ms >= 2000 && ms <= (int64_t)f.world.now));
        assert_int_equal(peer->n_services, peer->member && peer->connected ? 2 : 0);
        assert_true(peer->member != peer->client);
        n += peer->connected;
    }
    assert_true(n >= 2);
    sim_op_free(op);
}

/* A client that has left is not listed as a lost peer. */
static void a_client_is_there_while_it_is_connected(void **state)
{
    (void)state;
    for (int connected = 1; connected >= 0; connected--) {
        struct sim_op *op = fixture_ask(&f, 0, DBR_REQUEST_PEERS, "", 5000);
        size_t n_clients = 0;
        for (size_t i = 0; i < op->request.n_peers; i++) {
            n_clients += op->request.peers[i].client;
        }
        assert_int_equal(n_clients, connected);
        assert_int_equal(op->request.n_peers, 2 + connected);
        sim_op_free(op);
        sim_crash_node(&f.world, f.client, false);
        sim_step_until(&f.world, f.world.now + 60000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(peers_tell_since_when),
        cmocka_unit_test(a_client_is_there_while_it_is_connected),
    };
    return cmocka_run_group_tests(tests, up, down);
}
