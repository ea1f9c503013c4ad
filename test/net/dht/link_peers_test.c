#include "test.h"

#include "ask.h"

static void an_idle_connection_of_a_lookup_ends(void **state)
{
    (void)state;
    struct dbr_dht_link_limits limits = defaults();
    net_up(2, 0, true);
    net_join(1, true, &limits);
    net_join(2, true, &limits);
    ask(1, 2, true, false);
    pipe_sleep(net_world, 29000);
    assert_true(connected(1, 2));
    pipe_sleep(net_world, 33000); /* its own lookups and what they leave behind */
    assert_false(connected(1, 2));
    assert_null(link_of(1)->peers);
    assert_null(link_of(1)->streams);
    net_down();
}

static void what_others_use_stays(void **state)
{
    (void)state;
    struct dbr_dht_link_limits limits = defaults();
    uint64_t stream;
    lone_link(3, &limits);
    hide(2);
    hide(3);
    ask(1, 2, true, false);
    ask(2, 3, true, false);
    pipe_run(net_world);
    dbr_dht_link_request_cancel(link_of(1), REQUEST + 1, net_world->now);
    dbr_dht_link_request_cancel(link_of(1), REQUEST + 2, net_world->now);
    assert_int_equal(n_pending(), 0);
    dbr_dht_link_claim(link_of(1), &pipe_node(net_world, 2)->id);
    assert_int_equal(dbr_swarm_open(pipe_node(net_world, 3)->swarm, &stream,
                                    &pipe_node(net_world, 1)->id, 0, net_world->now),
                     0);
    pipe_sleep(net_world, 120000);
    assert_true(connected(1, 2));
    assert_true(connected(1, 3));
    dbr_swarm_reset(pipe_node(net_world, 3)->swarm, stream, net_world->now);
    pipe_sleep(net_world, 31000);
    assert_true(connected(1, 2));
    assert_false(connected(1, 3));
    net_down();
}

/* A connection that existed before is not closed by the link. */
static void connections_of_others_are_only_used(void **state)
{
    (void)state;
    struct dbr_dht_link_limits limits = defaults();
    lone_link(2, &limits);
    net_connect(1, 2);
    size_t before = n_pending(); /* it is probed */
    ask(1, 2, true, false);
    assert_int_equal(n_pending(), before + 1);
    dbr_dht_link_request_cancel(link_of(1), REQUEST + 1, net_world->now);
    pipe_sleep(net_world, 120000);
    assert_true(connected(1, 2));
    net_down();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_idle_connection_of_a_lookup_ends),
        cmocka_unit_test(what_others_use_stays),
        cmocka_unit_test(connections_of_others_are_only_used),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
