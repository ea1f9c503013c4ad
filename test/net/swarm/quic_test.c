/* QUIC in the swarm: its entrance, its dials, and how it learns of the end of a peer. */
#include "test.h"

#include "swarm/internal.h"
#include "udp_net.h"

static struct udp_net *net;

static int begin(void **state)
{
    (void)state;
    net = udp_net_create();
    return 0;
}

static int end(void **state)
{
    (void)state;
    udp_net_destroy(net);
    return 0;
}

static struct dbr_multiaddr addr_of(const char *text)
{
    struct dbr_multiaddr addr;
    assert_int_equal(dbr_multiaddr_parse_given(&addr, text, NULL), 0);
    return addr;
}

static bool is_connected(void)
{
    return dbr_swarm_is_connected(net->a.swarm, &net->b.id);
}

static struct dbr_swarm_stats stats_of_b(void)
{
    struct dbr_swarm_stats stats;
    dbr_swarm_get_stats(net->b.swarm, &stats);
    return stats;
}

static void connect_to_member(void)
{
    struct dbr_route route;
    dbr_swarm_set_class(net->a.swarm, &net->b.id, DBR_PEER_MEMBER, net->now);
    dbr_swarm_connect(net->a.swarm, &net->b.addr, 1, net->now);
    udp_sleep(net, 100);
    assert_true(dbr_swarm_route(net->a.swarm, &net->b.id, &route));
    assert_int_equal(route.kind, DBR_CONN_QUIC);
    assert_true(dbr_swarm_is_connected(net->b.swarm, &net->a.id));
}

/* The first datagram of a dial that goes no further. */
static struct udp_packet first_datagram(void)
{
    struct udp_packet packet;
    dbr_swarm_connect(net->a.swarm, &net->b.addr, 1, net->now);
    udp_drain(net, &net->a);
    packet = net->a.last;
    dbr_swarm_disconnect(net->a.swarm, &net->b.id, net->now);
    udp_drain(net, &net->a);
    net->n_packets = 0;
    return packet;
}

static void false_senders_get_no_state_and_lock_nobody_out(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 40; i++) { /* each has the address of `a` */
        struct udp_packet packet = first_datagram();
        size_t answered = 0;
        udp_deliver(net, &packet);
        for (size_t k = 0; k < net->n_packets; k++) {
            answered += net->packets[k].len;
        }
        assert_in_range(answered, 1, (i < DBR_QUIC_UNPROVEN_MAX ? 3 : 1) * packet.len);
    }
    assert_int_equal(stats_of_b().accepted, DBR_QUIC_UNPROVEN_MAX);
    net->n_packets = 0;
    connect_to_member();
}

static void the_gate_refuses_a_proven_address_at_once(void **state)
{
    (void)state;
    net->limits.accept_burst = 1;
    udp_boot(net, &net->b);
    connect_to_member();
    dbr_swarm_disconnect(net->a.swarm, &net->b.id, net->now);
    udp_sleep(net, 100);
    assert_false(dbr_swarm_is_connected(net->b.swarm, &net->a.id));
    dbr_swarm_connect(net->a.swarm, &net->b.addr, 2, net->now);
    udp_sleep(net, 100);
    assert_int_equal(net->a.done.token, 2);
    assert_int_equal(net->a.done.status, DEBROS_EUNREACHABLE);
    assert_int_equal(stats_of_b().too_often, 1);
    assert_int_equal(stats_of_b().accepted, 1);
}

static void a_closed_port_ends_a_dial_at_once(void **state)
{
    (void)state;
    udp_kill(&net->b);
    dbr_swarm_connect(net->a.swarm, &net->b.addr, 1, net->now);
    udp_sleep(net, 1);
    assert_int_equal(net->a.done.status, DEBROS_EUNREACHABLE);
    assert_int_equal(net->a.done.reason, DEBROS_REASON_CONNECTION_REFUSED);
}

static void a_dial_tries_each_address_of_a_name(void **state)
{
    (void)state;
    struct dbr_multiaddr name = addr_of("/dns4/two.test/udp/4001/quic");
    for (size_t round = 1; round <= 2; round++) {
        net->drops_icmp = round == 2;
        dbr_swarm_connect(net->a.swarm, &name, round, net->now);
        udp_sleep(net, net->drops_icmp ? DBR_QUIC_TRY_MS + 100 : 100);
        assert_true(is_connected());
        assert_int_equal(net->a.n_quic_dials, 2 * round);
        dbr_swarm_disconnect(net->a.swarm, &net->b.id, net->now);
        udp_sleep(net, 100);
    }
}

static void a_knock_finds_a_killed_peer(void **state)
{
    (void)state;
    connect_to_member();
    udp_kill(&net->b);
    udp_sleep(net, DBR_QUIC_KNOCK_MS);
    assert_false(is_connected());
}

static void a_busy_connection_knocks_sooner(void **state)
{
    (void)state;
    connect_to_member();
    for (int i = 0; i < 30; i++) {
        dbr_swarm_ping(net->a.swarm, &net->b.id, 1, net->now);
        udp_sleep(net, 2);
    }
    net->drops_icmp = true; /* for the last acknowledgement */
    udp_kill(&net->b);
    udp_sleep(net, 5);
    net->drops_icmp = false;
    udp_sleep(net, DBR_QUIC_KNOCK_MIN_MS);
    assert_false(is_connected());
}

static void the_end_of_one_connection_tests_the_others(void **state)
{
    (void)state;
    struct dbr_peer_info info;
    struct dbr_multiaddr plain = net->b.addr;
    dbr_multiaddr_cut_peer(&plain);
    dbr_swarm_connect(net->a.swarm, &plain, 1, net->now);
    connect_to_member();
    udp_sleep(net, 600); /* the next knocks come after a second */
    assert_true(dbr_swarm_peer_info(net->a.swarm, &net->b.id, &info));
    assert_int_equal(info.n_conns, 2);
    udp_kill(&net->b);
    dbr_swarm_ping(net->a.swarm, &net->b.id, 1, net->now);
    udp_sleep(net, 2);
    assert_false(is_connected());
}

static void a_knock_finds_a_peer_that_has_started_again(void **state)
{
    (void)state;
    connect_to_member();
    udp_sleep(net, 5000);
    udp_boot(net, &net->b);
    udp_sleep(net, DBR_QUIC_KNOCK_MAX_MS);
    assert_false(is_connected());
}

/* The first id of a dialer has no token for a reset. */
static void a_knock_finds_a_dialer_that_has_started_again(void **state)
{
    (void)state;
    dbr_swarm_set_class(net->b.swarm, &net->a.id, DBR_PEER_MEMBER, net->now);
    connect_to_member();
    udp_sleep(net, 5000);
    assert_true(dbr_swarm_is_connected(net->b.swarm, &net->a.id));
    udp_boot(net, &net->a);
    udp_sleep(net, DBR_QUIC_KNOCK_MAX_MS);
    assert_false(dbr_swarm_is_connected(net->b.swarm, &net->a.id));
}

static size_t wire_memory;

static size_t on_memory(struct dbr_session *session)
{
    (void)session;
    return wire_memory;
}

static bool stays_with(size_t bytes)
{
    wire_memory = bytes;
    dbr_swarm_ping(net->a.swarm, &net->b.id, 1, net->now);
    udp_sleep(net, 100);
    return dbr_swarm_is_connected(net->b.swarm, &net->a.id);
}

static void strangers_leave_half_of_the_memory_to_clients(void **state)
{
    (void)state;
    connect_to_member();
    net->b.quic->memory = on_memory;
    assert_true(stays_with(net->limits.memory / 2));
    dbr_swarm_set_class(net->b.swarm, &net->a.id, DBR_PEER_CLIENT, net->now);
    assert_true(stays_with(net->limits.memory));
    dbr_swarm_set_class(net->b.swarm, &net->a.id, DBR_PEER_STRANGER, net->now);
    assert_false(stays_with((net->limits.memory / 2) + 1));
    assert_int_equal(stats_of_b().memory, 1);
}

static void a_living_peer_answers_no_knock(void **state)
{
    (void)state;
    connect_to_member();
    udp_sleep(net, 3000);
    net->a.n_sent = net->b.n_sent = 0;
    udp_sleep(net, 5 * DBR_QUIC_KNOCK_MAX_MS);
    assert_int_equal(net->a.n_sent, 5);
    assert_int_equal(net->b.n_sent, 0);
    assert_true(is_connected());
}

static void icmp_must_quote_what_was_sent(void **state)
{
    (void)state;
    connect_to_member();
    struct udp_packet guessed = net->a.last;
    guessed.bytes[12] ^= 1;
    udp_bounce(net, &guessed);
    udp_drain(net, &net->a);
    assert_true(is_connected());
    guessed.bytes[12] ^= 1;
    udp_bounce(net, &guessed);
    udp_drain(net, &net->a);
    assert_false(is_connected());
}

static void a_node_that_leaves_tells_its_peers(void **state)
{
    (void)state;
    connect_to_member();
    assert_int_not_equal(dbr_swarm_leave(net->b.swarm, net->now), DBR_TIME_NEVER);
    udp_sleep(net, 50);
    assert_int_equal(dbr_swarm_leave(net->b.swarm, net->now), DBR_TIME_NEVER);
    assert_false(is_connected());
}

static void tcp_comes_first_and_quic_follows(void **state)
{
    (void)state;
    struct dbr_multiaddr addrs[] = {net->b.addr, addr_of("/ip4/10.0.0.2/tcp/4001")};
    dbr_swarm_give_addrs(net->a.swarm, &net->b.id, addrs, 2, net->now);
    dbr_swarm_keep(net->a.swarm, &net->b.id, true, net->now);
    udp_sleep(net, DBR_ATTEMPT_PATIENCE_MS - 100);
    assert_int_equal(net->a.n_tcp_dials, 1);
    assert_int_equal(net->a.n_quic_dials, 0);
    udp_sleep(net, 200);
    assert_true(is_connected());
    assert_int_equal(dbr_swarm_dial_addrs(net->a.swarm, &net->b.id, addrs, 2), 2);
    assert_false(dbr_multiaddr_is_quic(&addrs[0]));

    dbr_swarm_listening(net->b.swarm, &addrs[0]);
    assert_int_equal(dbr_swarm_own_addrs(net->b.swarm, addrs, 2), 2);
    assert_true(!dbr_multiaddr_is_quic(&addrs[0]) && dbr_multiaddr_is_quic(&addrs[1]));
}

static void a_node_without_quic_dials_only_given_addresses(void **state)
{
    (void)state;
    struct dbr_multiaddr addr;
    dbr_swarm_hint(net->a.swarm, &net->b.id, &net->b.addr, 1, net->now);
    assert_int_equal(dbr_swarm_dial_addrs(net->a.swarm, &net->b.id, &addr, 1), 1);
    dbr_swarm_not_listening(net->a.swarm, &net->a.addr);
    assert_int_equal(dbr_swarm_dial_addrs(net->a.swarm, &net->b.id, &addr, 1), 0);
    dbr_swarm_give_addrs(net->a.swarm, &net->b.id, &net->b.addr, 1, net->now);
    assert_int_equal(dbr_swarm_dial_addrs(net->a.swarm, &net->b.id, &addr, 1), 1);
}

static void lose_all(uint32_t ms)
{
    struct udp_packet packet;
    for (dbr_time until = net->now + ms; net->now < until; net->now += 10) {
        udp_expire(net, &net->a);
        udp_expire(net, &net->b);
        while (udp_take(net, &packet)) {
        }
    }
}

/* ngtcp2 0.12 does not repeat a lost keep-alive. But it repeats the ping of the swarm. */
static void lost_keep_alives_do_not_end_a_connection(void **state)
{
    (void)state;
    connect_to_member();
    udp_sleep(net, 1000);
    lose_all(16000);
    udp_sleep(net, 3000);
    lose_all(13000);
    udp_sleep(net, 10000);
    assert_true(is_connected());
}

static void a_stall_dials_the_other_transport_until_it_is_over(void **state)
{
    (void)state;
    struct dbr_multiaddr addrs[] = {net->b.addr, addr_of("/ip4/10.0.0.2/tcp/4001")};
    net->a.swarm->relays = true;
    connect_to_member();
    dbr_swarm_give_addrs(net->a.swarm, &net->b.id, addrs, 2, net->now);
    dbr_swarm_ping(net->a.swarm, &net->b.id, 2, net->now);
    lose_all(DBR_STALL_SILENT_MS + 100);
    assert_int_equal(net->a.n_tcp_dials, 1);
    dbr_swarm_ping(net->b.swarm, &net->a.id, 3, net->now);
    udp_sleep(net, 5000);
    assert_true(is_connected());
    assert_int_equal(net->a.n_quic_dials, 1);
    assert_int_equal(net->a.swarm->n_outbound, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(false_senders_get_no_state_and_lock_nobody_out),
        TEST(the_gate_refuses_a_proven_address_at_once),
        TEST(a_closed_port_ends_a_dial_at_once),
        TEST(a_dial_tries_each_address_of_a_name),
        TEST(a_knock_finds_a_killed_peer),
        TEST(a_knock_finds_a_peer_that_has_started_again),
        TEST(a_knock_finds_a_dialer_that_has_started_again),
        TEST(strangers_leave_half_of_the_memory_to_clients),
        TEST(a_busy_connection_knocks_sooner),
        TEST(the_end_of_one_connection_tests_the_others),
        TEST(a_living_peer_answers_no_knock),
        TEST(icmp_must_quote_what_was_sent),
        TEST(a_node_that_leaves_tells_its_peers),
        TEST(tcp_comes_first_and_quic_follows),
        TEST(a_node_without_quic_dials_only_given_addresses),
        TEST(lost_keep_alives_do_not_end_a_connection),
        TEST(a_stall_dials_the_other_transport_until_it_is_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
