/* Host 1 is public, and hosts 2 and 3 are homes. */
#include "routers.h"

#include "swarm/internal.h"
#include "swarm/relay/dcutr.h"

static const struct router keeps = {.kind = ROUTER_KEEPS};
static const struct router random_ports = {.kind = ROUTER_RANDOM};

static struct routers *homes(struct router a, struct router b, uint32_t latency_ms)
{
    return routers_create((struct router[]){{.kind = ROUTER_NONE}, a, b}, latency_ms);
}

static struct dbr_peer *peer_of(struct routers *world, size_t n, size_t other)
{
    return dbr_peers_find(&routers_host(world, n)->swarm->peers,
                          &routers_host(world, other)->id);
}

static void assert_route(struct routers *world, enum dbr_conn_kind kind)
{
    for (size_t n = 2; n <= 3; n++) {
        struct dbr_peer_info info;
        assert_true(dbr_swarm_peer_info(routers_host(world, n)->swarm,
                                        &routers_host(world, 5 - n)->id, &info));
        assert_true(info.connected);
        assert_int_equal(info.route.kind, kind);
        assert_true(kind == DBR_CONN_CIRCUIT || info.n_conns == 1);
    }
    assert_int_equal(world->n_warnings, 0);
}

static size_t n_punches(struct routers *world, size_t n)
{
    return routers_host(world, n)->n_punches;
}

/* A router with random ports can still dial a port that is forwarded. */
static bool can_punch(struct router a, struct router b)
{
    return a.kind == ROUTER_FORWARDS || b.kind == ROUTER_FORWARDS ||
           (a.kind != ROUTER_RANDOM && b.kind != ROUTER_RANDOM);
}

static void each_pair_of_routers_gets_the_best_route(void **state)
{
    (void)state;
    static const struct router all[] = {{ROUTER_KEEPS, false},  {ROUTER_KEEPS, true},
                                        {ROUTER_SHIFTS, false}, {ROUTER_RANDOM, true},
                                        {ROUTER_RANDOM, false}, {ROUTER_FORWARDS, false}};
    static const uint32_t latencies_ms[] = {1, 150};
    const size_t n = DBR_COUNT(all);
    for (size_t i = 0; i < n * n * DBR_COUNT(latencies_ms); i++) {
        struct router a = all[i % n];
        struct router b = all[i / n % n];
        uint32_t latency_ms = latencies_ms[i / n / n];
        struct routers *world = homes(a, b, latency_ms);
        routers_sleep(world, 25000);
        assert_route(world, can_punch(a, b) ? DBR_CONN_TCP : DBR_CONN_CIRCUIT);
        assert_int_equal(routers_host(world, 2)->n_disconnected, 0);
        routers_destroy(world);
    }
}

static void a_later_try_lets_the_router_that_resets_go_first(void **state)
{
    (void)state;
    const struct router resets = {ROUTER_KEEPS, true};
    for (size_t slow = 2; slow <= 3; slow++) {
        struct routers *world =
            homes(slow == 2 ? resets : keeps, slow == 3 ? resets : keeps, 5);
        routers_host(world, slow)->slow_ms = 12;
        routers_sleep(world, 20000);
        assert_route(world, DBR_CONN_TCP);
        assert_in_range(n_punches(world, slow), 2, 3);
        routers_destroy(world);
    }
}

static void a_stream_outlives_the_circuit_and_the_relay(void **state)
{
    (void)state;
    struct routers *world = homes(keeps, keeps, 20);
    struct routed_host *a = routers_host(world, 2);
    struct routed_host *b = routers_host(world, 3);
    struct dbr_swarm_stats stats;
    uint64_t stream;
    for (size_t i = 0; i < 1000 && !dbr_swarm_is_connected(a->swarm, &b->id); i++) {
        routers_sleep(world, 10);
    }
    assert_true(dbr_conn_is_circuit(dbr_conn_of(peer_of(world, 2, 3))));
    assert_int_equal(dbr_swarm_open(a->swarm, &stream, &b->id, 0, world->now), 0);
    for (size_t i = 0; i < 400; i++) {
        assert_int_equal(dbr_swarm_send(a->swarm, stream, dbr_bytes("x", 1), world->now),
                         0);
        routers_sleep(world, 100);
        if (i == 100) {
            dbr_swarm_get_stats(routers_host(world, 1)->swarm, &stats);
            assert_int_equal(stats.relaying, 0);
            routers_kill(world, 1);
        }
    }
    assert_route(world, DBR_CONN_TCP);
    assert_int_equal(b->n_messages, 400);
    assert_int_equal(a->n_closed + b->n_closed, 0);
    assert_int_equal(a->n_punches + b->n_punches, 2);
    /* Both ends agree on who has opened it. The port of a router is nobody's address. */
    assert_true(peer_of(world, 2, 3)->inbound != peer_of(world, 3, 2)->inbound);
    assert_int_equal(a->swarm->observed.n + b->swarm->observed.n, 0);
    struct dbr_multiaddr addrs[4];
    assert_int_equal(dbr_swarm_dial_addrs(a->swarm, &b->id, addrs, 4), 1);
    assert_int_equal(dbr_swarm_dial_addrs(b->swarm, &a->id, addrs, 4), 1);
    routers_destroy(world);
}

static void the_listen_port_is_a_guess_if_the_relay_sees_another(void **state)
{
    (void)state;
    struct routers *world = homes(keeps, keeps, 20);
    routers_host(world, 2)->has_busy_port = routers_host(world, 3)->has_busy_port = true;
    routers_sleep(world, 10000);
    assert_route(world, DBR_CONN_TCP);
    routers_destroy(world);
}

static void three_tries_are_followed_by_longer_and_longer_pauses(void **state)
{
    (void)state;
    struct routers *world = homes(keeps, random_ports, 20);
    routers_sleep(world, DBR_DCUTR_PAUSE_MIN_MS);
    assert_int_equal(n_punches(world, 3), 3);
    routers_sleep(world, DBR_DCUTR_PAUSE_MIN_MS);
    assert_int_equal(n_punches(world, 3), 6);
    routers_sleep(world, DBR_DCUTR_PAUSE_MIN_MS);
    assert_int_equal(n_punches(world, 3), 6);
    assert_route(world, DBR_CONN_CIRCUIT);
    routers_host(world, 3)->router = keeps;
    routers_sleep(world, DBR_DCUTR_PAUSE_MIN_MS);
    assert_route(world, DBR_CONN_TCP);
    routers_destroy(world);
}

static void each_pause_changes_who_dials_first(void **state)
{
    (void)state;
    static const uint64_t waits_ms[] = {10, 70, 0, 70, 0, 10, 0, 10, 70};
    struct dbr_dcutr dcutr;
    dbr_dcutr_init(&dcutr, true, 1000);
    for (size_t i = 0; i < DBR_COUNT(waits_ms); i++) {
        dbr_time now = dbr_dcutr_deadline(&dcutr);
        assert_int_equal(dbr_dcutr_expire(&dcutr, now), DBR_DCUTR_ASK);
        now += 20;
        assert_int_equal(dbr_dcutr_recv(&dcutr, DBR_DCUTR_CONNECT, now),
                         DBR_DCUTR_SEND_SYNC);
        assert_int_equal(dbr_dcutr_deadline(&dcutr), now + waits_ms[i]);
        assert_int_equal(dbr_dcutr_expire(&dcutr, now + waits_ms[i]), DBR_DCUTR_DIAL);
    }
}

static void a_member_cannot_name_another_host(void **state)
{
    (void)state;
    static const char *const lies[] = {"/ip4/203.0.113.1/tcp/22", "/ip4/127.0.0.1/tcp/22",
                                       "/dns4/example.org/tcp/22"};
    for (size_t i = 0; i < DBR_COUNT(lies); i++) {
        struct routers *world = homes(keeps, keeps, 20);
        routers_sleep(world, 500);
        assert_int_equal(
            dbr_multiaddr_parse(&peer_of(world, 3, 1)->info.observed, lies[i], NULL), 0);
        routers_sleep(world, 20000);
        assert_int_equal(n_punches(world, 2), 0);
        assert_int_equal(n_punches(world, 3), 3);
        assert_route(world, DBR_CONN_CIRCUIT);
        routers_destroy(world);
    }
}

/* Host 3 ignores its own limit. */
static void new_circuits_do_not_give_more_tries(void **state)
{
    (void)state;
    struct routers *world = homes(random_ports, keeps, 5);
    for (size_t i = 0; i < 30; i++) {
        routers_sleep(world, 4000);
        peer_of(world, 3, 2)->punches = (struct dbr_token_bucket){0};
        dbr_swarm_disconnect(routers_host(world, 3)->swarm, &routers_host(world, 2)->id,
                             world->now);
    }
    assert_true(routers_host(world, 2)->n_disconnected > 20);
    assert_in_range(n_punches(world, 2), DBR_PUNCH_BURST,
                    DBR_PUNCH_BURST + 30 * 4000 / DBR_PUNCH_EVERY_MS);
    routers_destroy(world);
}

static void public_members_whose_dials_cross_connect_at_once(void **state)
{
    (void)state;
    struct router none = {.kind = ROUTER_NONE};
    struct routers *world = homes(none, none, 10);
    routers_sleep(world, 120);
    assert_int_equal(world->n_met, 3);
    assert_true(dbr_peer_is_connected(peer_of(world, 2, 3)));
    routers_sleep(world, 10000);
    assert_route(world, DBR_CONN_TCP);
    assert_int_equal(n_punches(world, 2) + n_punches(world, 3), 0);
    routers_destroy(world);
}

static void the_messages_are_those_of_libp2p(void **state)
{
    (void)state;
    static const uint8_t wire[] = {12, 0x08, 100,  0x12, 8, 4,    203,  0,   113,
                                   7,  6,    0x0f, 0xa1, 3, 0x08, 0xac, 0x02};
    struct dbr_dcutr_message message = {.type = DBR_DCUTR_CONNECT, .n_addrs = 1};
    struct dbr_buf out = {0};
    assert_int_equal(
        dbr_multiaddr_parse(&message.addrs[0], "/ip4/203.0.113.7/tcp/4001", NULL), 0);
    dbr_dcutr_encode(&out, &message);
    dbr_dcutr_encode(&out, &(struct dbr_dcutr_message){.type = DBR_DCUTR_SYNC});
    assert_int_equal(out.len, sizeof(wire));
    assert_memory_equal(out.data, wire, sizeof(wire));
    assert_int_equal(dbr_dcutr_decode(&message, dbr_bytes(wire + 3, 10)), DEBROS_EPROTO);
    dbr_buf_finish(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_pair_of_routers_gets_the_best_route),
        cmocka_unit_test(a_later_try_lets_the_router_that_resets_go_first),
        cmocka_unit_test(a_stream_outlives_the_circuit_and_the_relay),
        cmocka_unit_test(the_listen_port_is_a_guess_if_the_relay_sees_another),
        cmocka_unit_test(three_tries_are_followed_by_longer_and_longer_pauses),
        cmocka_unit_test(each_pause_changes_who_dials_first),
        cmocka_unit_test(a_member_cannot_name_another_host),
        cmocka_unit_test(new_circuits_do_not_give_more_tries),
        cmocka_unit_test(public_members_whose_dials_cross_connect_at_once),
        cmocka_unit_test(the_messages_are_those_of_libp2p),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
