#include "homes.h"

/* Both homes have node 4 too, and their circuit leads through node 1. */
static struct pipe_world *two_relays(void)
{
    struct pipe_world *world = homes_join(pipe_prepare());
    homes_keep(world, 2, 4);
    homes_keep(world, 3, 4);
    homes_keep(world, 3, 2);
    pipe_sleep(world, 2000);
    assert_int_equal(homes_route(world, 2, 3), 1);
    pipe_forget(world);
    return world;
}

static void a_circuit_has_no_address(void **state)
{
    struct pipe_world *world = pipe_prepare();
    struct dbr_peer_info info;
    (void)state;
    homes_join(world);
    for (size_t home = 2; home <= 3; home++) {
        struct pipe_node *node = pipe_node(world, home);
        const struct dbr_peer_id *other = &pipe_node(world, 5 - home)->id;
        dbr_swarm_peer_info(node->swarm, other, &info);
        assert_true(info.n_protocols > 0);
        assert_int_equal(info.observed.len, 0);
        assert_null(strstr(pipe_addrs(node, other), "circuit"));
        assert_int_equal(homes_stats(world, home).accepted, 0);
        assert_int_equal(homes_stats(world, home).circuits, 1);
    }
    pipe_destroy(world);
}

static void the_end_of_the_relay_closes_the_circuit_at_once(void **state)
{
    struct pipe_world *world = two_relays();
    (void)state;
    pipe_node(world, 1)->down = true;
    pipe_break(world, 1);
    assert_int_equal(homes_route(world, 2, 3), -1);
    assert_int_equal(homes_route(world, 3, 2), -1);
    pipe_sleep(world, 500);
    assert_int_equal(homes_route(world, 2, 3), 4);
    assert_int_equal(homes_stats(world, 4).relaying, 1);
    pipe_destroy(world);
}

static void another_relay_replaces_a_silent_one(void **state)
{
    struct pipe_world *world = two_relays();
    (void)state;
    pipe_node(world, 1)->silent = true;
    world->links[0].cut = world->links[1].cut = true;
    pipe_sleep(world, 4000);
    assert_int_equal(homes_route(world, 2, 3), 4);
    assert_int_equal(homes_route(world, 3, 2), 4);
    assert_int_equal(homes_stats(world, 2).circuits, 1);
    assert_int_equal(homes_stats(world, 3).circuits, 1);
    pipe_destroy(world);
}

static void a_slow_relay_keeps_its_circuits(void **state)
{
    struct pipe_world *world = homes_join(pipe_prepare());
    (void)state;
    homes_open(world, 2, 3);
    world->hold = true;
    pipe_sleep(world, 6000);
    world->hold = false;
    pipe_sleep(world, 6000);
    assert_int_equal(pipe_count(pipe_node(world, 2), DBR_SWARM_STREAM_CLOSED), 0);
    assert_int_equal(pipe_count(pipe_node(world, 2), DBR_SWARM_DISCONNECTED), 0);
    pipe_destroy(world);
}

static void a_forgotten_connection_with_the_relay_is_replaced(void **state)
{
    struct pipe_world *world = homes_join(pipe_prepare());
    (void)state;
    homes_keep(world, 3, 2);
    world->links[1].cut = true;
    pipe_sleep(world, 4000);
    dbr_swarm_ping(pipe_node(world, 2)->swarm, &pipe_node(world, 3)->id, 1, world->now);
    pipe_run(world);
    assert_int_equal(pipe_count(pipe_node(world, 2), DBR_SWARM_PING_DONE), 1);
    assert_int_equal(homes_route(world, 2, 3), 1);
    pipe_destroy(world);
}

static void a_dead_direct_connection_does_not_win(void **state)
{
    struct pipe_world *world = homes_start(pipe_prepare());
    (void)state;
    pipe_node(world, 3)->down = false;
    homes_keep(world, 2, 3);
    pipe_sleep(world, 2000);
    assert_int_equal(homes_route(world, 3, 2), 0);
    pipe_node(world, 3)->down = true;
    world->links[2].cut = true; /* only node 2 knows of its end */
    dbr_swarm_disconnect(pipe_node(world, 2)->swarm, &pipe_node(world, 3)->id,
                         world->now);
    pipe_sleep(world, 3000);
    assert_int_equal(homes_route(world, 3, 2), 1);
    assert_int_equal(homes_stats(world, 1).relayed, 1);
    pipe_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_circuit_has_no_address),
        cmocka_unit_test(the_end_of_the_relay_closes_the_circuit_at_once),
        cmocka_unit_test(another_relay_replaces_a_silent_one),
        cmocka_unit_test(a_slow_relay_keeps_its_circuits),
        cmocka_unit_test(a_forgotten_connection_with_the_relay_is_replaced),
        cmocka_unit_test(a_dead_direct_connection_does_not_win),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
