#include "homes.h"

#include "swarm/internal.h"

#define STREAMS 8
#define SIZE    300000

static void only_members_get_a_circuit(void **state)
{
    /* Who knows whom as something less: the relay each end, and the target the others. */
    static const size_t views[][2] = {{1, 2}, {1, 3}, {3, 2}, {3, 1}};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(views); i++) {
        for (int cls = DBR_PEER_STRANGER; cls < DBR_PEER_MEMBER; cls++) {
            struct pipe_world *world = pipe_prepare();
            world->config.open = true; /* so the direct connections stay */
            homes_start(world);
            homes_set_class(world, views[i][0], views[i][1], (enum dbr_peer_class)cls);
            homes_keep(world, 2, 3);
            pipe_sleep(world, 1000);
            assert_int_equal(homes_route(world, 2, 1), 0);
            assert_int_equal(homes_route(world, 3, 1), 0);
            assert_true(homes_stats(world, 2).circuits_asked > 0);
            assert_int_equal(homes_stats(world, 1).relayed, 0);
            assert_int_equal(homes_stats(world, 1).relaying, 0);
            pipe_destroy(world);
        }
    }
}

static void a_removal_ends_the_circuits_of_the_member(void **state)
{
    static const size_t views[][2] = {{1, 2}, {1, 3}, {2, 1}, {2, 3}, {3, 1}, {3, 2}};
    (void)state;
    for (size_t i = 0; i < 2 * DBR_COUNT(views); i++) {
        struct pipe_world *world = pipe_prepare();
        world->config.open = i % 2 == 0;
        homes_join(world);
        homes_set_class(world, views[i / 2][0], views[i / 2][1], DBR_PEER_STRANGER);
        pipe_run(world);
        assert_int_equal(homes_route(world, 2, 3), -1);
        assert_int_equal(homes_route(world, 3, 2), -1);
        assert_int_equal(homes_stats(world, 1).relaying, 0);
        pipe_destroy(world);
    }
}

static void circuits_are_never_chained(void **state)
{
    struct pipe_world *world = homes_join(pipe_prepare());
    (void)state;
    pipe_node(world, 1)->down = true;
    homes_keep(world, 2, 4); /* node 4 has only node 2, which has node 3 by a circuit */
    homes_keep(world, 4, 3);
    pipe_sleep(world, 5000);
    assert_true(homes_stats(world, 4).circuits_asked > 0);
    assert_int_equal(homes_route(world, 4, 3), -1);
    assert_int_equal(homes_stats(world, 2).relayed, 0);
    pipe_destroy(world);
}

/* Node 2 sends megabytes to node 3, which reads nothing. */
static void flood(struct pipe_world *world)
{
    static const uint8_t message[SIZE];
    pipe_node(world, 3)->not_polled = true;
    for (int i = 0; i < STREAMS; i++) {
        assert_int_equal(dbr_swarm_send(pipe_node(world, 2)->swarm,
                                        homes_open(world, 2, 3), dbr_bytes(message, SIZE),
                                        world->now),
                         0);
    }
    pipe_run(world);
}

static void a_stalled_target_slows_the_source_down(void **state)
{
    struct pipe_world *world = homes_join(pipe_prepare());
    struct pipe_node *relay = pipe_node(world, 1);
    struct pipe_node *target = pipe_node(world, 3);
    (void)state;
    flood(world);
    /* The window of the target, the send buffer, and the grown window of the relay. */
    assert_in_range(homes_stats(world, 1).relayed_bytes, 1, 2 * 262144 + 1048576 + 4096);
    dbr_swarm_ping(relay->swarm, &pipe_node(world, 2)->id, 1, world->now);
    pipe_run(world);
    assert_int_equal(pipe_count(relay, DBR_SWARM_PING_DONE), 1);

    /* What the relay itself sends does not wait for the circuit. */
    assert_int_equal(dbr_swarm_send(relay->swarm, homes_open(world, 1, 3),
                                    dbr_bytes_str("beat"), world->now),
                     0);
    pipe_run(world);
    target->not_polled = false;
    pipe_run(world);
    assert_int_equal(pipe_event(target, DBR_SWARM_STREAM_MESSAGE, 0)->message.len, 4);
    assert_int_equal(pipe_count(target, DBR_SWARM_STREAM_MESSAGE), 1 + STREAMS);
    assert_true(homes_stats(world, 1).relayed_bytes > (uint64_t)STREAMS * SIZE);
    pipe_destroy(world);
}

static void the_bytes_of_all_circuits_have_a_limit(void **state)
{
    struct pipe_world *world = pipe_prepare();
    (void)state;
    world->config.limits.relay_memory = 200000;
    flood(homes_join(world));
    assert_int_equal(homes_stats(world, 1).relay_full, 1);
    assert_int_equal(homes_route(world, 2, 3), -1);
    assert_int_equal(homes_route(world, 2, 1), 0);
    pipe_destroy(world);
}

static void a_full_relay_says_so(void **state)
{
    struct pipe_world *world = pipe_prepare();
    struct dbr_peer_info info;
    (void)state;
    world->config.limits.circuits = 1;
    homes_join(world);
    pipe_node(world, 4)->down = true;
    homes_keep(world, 4, 1);
    homes_keep(world, 4, 3);
    pipe_sleep(world, 3000);
    dbr_swarm_peer_info(pipe_node(world, 4)->swarm, &pipe_node(world, 3)->id, &info);
    assert_false(info.connected);
    assert_int_equal(info.no_route, DBR_NO_ROUTE_REFUSED);
    assert_int_equal(homes_stats(world, 1).relaying, 1);

    dbr_swarm_keep(pipe_node(world, 2)->swarm, &info.id, false, world->now);
    dbr_swarm_disconnect(pipe_node(world, 2)->swarm, &info.id, world->now);
    pipe_sleep(world, 10000);
    assert_int_equal(homes_route(world, 4, 3), 1);
    pipe_destroy(world);
}

static void wrong_bytes_end_only_their_stream(void **state)
{
    static const char *const ids[] = {DBR_RELAY_HOP_ID, DBR_RELAY_STOP_ID,
                                      DBR_MIGRATION_ID};
    static const debros_bytes wrong[] = {{(const uint8_t *)"\x02\x08\x00more", 7},
                                         {(const uint8_t *)"\x02\x08\x02", 3},
                                         {(const uint8_t *)"\x01\xff", 2},
                                         {(const uint8_t *)"\xff\xff\x7f", 3},
                                         {(const uint8_t *)"\x09", 1}};
    struct pipe_world *world = homes_join(pipe_prepare());
    struct dbr_swarm *swarm = pipe_node(world, 2)->swarm;
    struct dbr_conn *conn =
        dbr_conn_of(dbr_peers_find(&swarm->peers, &pipe_node(world, 1)->id));
    struct dbr_peer_info info;
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(ids) * DBR_COUNT(wrong); i++) {
        uint32_t raw;
        debros_bytes id = dbr_bytes_str(ids[i % DBR_COUNT(ids)]);
        assert_int_equal(dbr_session_open(conn->session, &raw, id, world->now), 0);
        assert_int_equal(dbr_session_send(conn->session, raw, wrong[i / DBR_COUNT(ids)]),
                         0);
        dbr_session_finish(conn->session, raw);
        dbr_conn_touch(swarm, conn);
        pipe_run(world);
    }
    dbr_swarm_peer_info(pipe_node(world, 1)->swarm, &pipe_node(world, 2)->id, &info);
    assert_int_equal(info.n_streams, 1);
    assert_int_equal(homes_route(world, 2, 3), 1);
    pipe_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_members_get_a_circuit),
        cmocka_unit_test(a_removal_ends_the_circuits_of_the_member),
        cmocka_unit_test(circuits_are_never_chained),
        cmocka_unit_test(a_stalled_target_slows_the_source_down),
        cmocka_unit_test(the_bytes_of_all_circuits_have_a_limit),
        cmocka_unit_test(a_full_relay_says_so),
        cmocka_unit_test(wrong_bytes_end_only_their_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
