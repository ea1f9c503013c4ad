#include "homes.h"

static enum dbr_no_route no_route(struct pipe_world *world, size_t node, size_t peer)
{
    struct dbr_peer_info info;
    dbr_swarm_peer_info(pipe_node(world, node)->swarm, &pipe_node(world, peer)->id,
                        &info);
    assert_false(info.connected);
    return info.no_route;
}

static void members_that_can_dial_ask_no_relay(void **state)
{
    struct pipe_world *world = homes_start(pipe_prepare());
    (void)state;
    pipe_node(world, 3)->down = false;
    homes_keep(world, 2, 3);
    pipe_sleep(world, 30000);
    assert_int_equal(homes_stats(world, 2).circuits_asked, 0);
    pipe_destroy(world);
}

static void a_member_without_an_answer_or_an_address_is_reached(void **state)
{
    (void)state;
    for (int has_address = 0; has_address < 2; has_address++) {
        struct pipe_world *world = homes_start(pipe_prepare());
        pipe_node(world, 3)->down = false;
        pipe_node(world, 3)->silent = true;
        if (has_address) {
            homes_keep(world, 2, 3);
        }
        dbr_swarm_keep(pipe_node(world, 2)->swarm, &pipe_node(world, 3)->id, true,
                       world->now);
        pipe_sleep(world, 1900);
        assert_int_equal(homes_stats(world, 2).circuits_asked, 0);
        pipe_sleep(world, 400);
        assert_int_equal(homes_route(world, 2, 3), 1);
        pipe_destroy(world);
    }
}

static void a_connect_uses_a_relay_or_keeps_its_own_error(void **state)
{
    struct pipe_world *world = homes_start(pipe_prepare());
    struct pipe_node *home = pipe_node(world, 2);
    (void)state;
    pipe_node(world, 4)->down = true;
    for (size_t peer = 3; peer <= 4; peer++) {
        const struct pipe_node *other = pipe_node(world, peer);
        struct dbr_multiaddr addr = {0};
        dbr_multiaddr_set_peer(&addr, &other->id);
        dbr_swarm_give_addrs(home->swarm, &other->id, &other->addr, 1, world->now);
        dbr_swarm_connect(home->swarm, &addr, peer, world->now);
        pipe_sleep(world, 1);
    }
    assert_int_equal(pipe_event(home, DBR_SWARM_CONNECT_DONE, 0)->event.status, 0);
    const struct pipe_event *failed = pipe_event(home, DBR_SWARM_CONNECT_DONE, 1);
    assert_int_equal(failed->event.status, DEBROS_EUNREACHABLE);
    assert_int_equal(failed->event.reason, DEBROS_REASON_CONNECTION_REFUSED);
    pipe_sleep(world, 30000);
    assert_int_equal(homes_stats(world, 2).circuits_asked, 2);
    pipe_destroy(world);
}

static void a_dead_member_costs_few_requests(void **state)
{
    struct pipe_world *world = homes_start(pipe_prepare());
    (void)state;
    pipe_node(world, 4)->down = true;
    homes_keep(world, 2, 4);
    pipe_sleep(world, 60000);
    assert_in_range(homes_stats(world, 2).circuits_asked, 6, 18);
    assert_int_equal(no_route(world, 2, 4), DBR_NO_ROUTE_UNKNOWN);
    pipe_destroy(world);
}

static void an_older_relay_or_target_is_noticed(void **state)
{
    (void)state;
    for (size_t old = 1; old <= 3; old += 2) {
        struct pipe_world *world = homes_start(pipe_prepare());
        world->config.relays = false;
        pipe_break(world, 0);
        pipe_break(world, 1);
        pipe_boot(world, pipe_node(world, old));
        for (size_t peer = 1; peer <= 3; peer++) {
            homes_set_class(world, old, peer, DBR_PEER_MEMBER);
        }
        homes_keep(world, 3, 1);
        homes_keep(world, 2, 3);
        pipe_sleep(world, 5000);
        assert_int_equal(no_route(world, 2, 3),
                         old == 1 ? DBR_NO_ROUTE_NO_RELAY : DBR_NO_ROUTE_REFUSED);
        pipe_destroy(world);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_that_can_dial_ask_no_relay),
        cmocka_unit_test(a_member_without_an_answer_or_an_address_is_reached),
        cmocka_unit_test(a_connect_uses_a_relay_or_keeps_its_own_error),
        cmocka_unit_test(a_dead_member_costs_few_requests),
        cmocka_unit_test(an_older_relay_or_target_is_noticed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
