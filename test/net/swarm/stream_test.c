#include "pipe.h"
#include "raw.h"

static void reset_tells_both_ends(void **state)
{
    (void)state;
    struct pipe_node *a, *b;
    struct pipe_world *world = pipe_connected_pair(&a, &b);
    uint64_t stream;
    assert_int_equal(dbr_swarm_open(a->swarm, &stream, &b->id, PIPE_MEMBER, world->now),
                     0);
    pipe_run(world);
    dbr_swarm_reset(a->swarm, stream, world->now);
    dbr_swarm_reset(a->swarm, stream, world->now);
    assert_int_equal(dbr_swarm_send(a->swarm, stream, dbr_bytes_str("x"), world->now),
                     DEBROS_ENOTFOUND);
    pipe_run(world);
    assert_int_equal(pipe_count(a, DBR_SWARM_STREAM_CLOSED), 1);
    assert_int_equal(pipe_event(a, DBR_SWARM_STREAM_CLOSED, 0)->event.status,
                     DEBROS_ECANCELED);
    assert_int_equal(pipe_event(b, DBR_SWARM_STREAM_CLOSED, 0)->event.status,
                     DEBROS_ECANCELED);
    pipe_destroy(world);
}

static void a_lost_connection_closes_its_streams(void **state)
{
    (void)state;
    struct pipe_node *a, *b;
    struct pipe_world *world = pipe_connected_pair(&a, &b);
    uint64_t stream;
    for (size_t i = 0; i < 10; i++) {
        assert_int_equal(
            dbr_swarm_open(a->swarm, &stream, &b->id, PIPE_MEMBER, world->now), 0);
    }
    pipe_run(world);
    pipe_break(world, 0);
    assert_int_equal(pipe_count(a, DBR_SWARM_STREAM_CLOSED), 10);
    assert_int_equal(pipe_count(b, DBR_SWARM_STREAM_CLOSED), 10);
    for (size_t i = 0; i < 10; i++) {
        assert_int_equal(pipe_event(b, DBR_SWARM_STREAM_CLOSED, i)->event.status,
                         DEBROS_EUNREACHABLE);
    }
    pipe_destroy(world);
}

static void the_stack_bounds_open_streams(void **state)
{
    (void)state;
    struct pipe_world *world = pipe_prepare();
    uint64_t stream;
    size_t n = 0;
    world->config.limits.stack.streams_out = 3;
    pipe_start(world, 2);
    struct pipe_node *a = pipe_node(world, 1);
    pipe_connect(world, 1, 2);
    while (dbr_swarm_open(a->swarm, &stream, &pipe_node(world, 2)->id, PIPE_ANYBODY,
                          world->now) == 0) {
        n++;
    }
    assert_int_equal(n, 3); /* identify is done by now */
    assert_int_equal(dbr_swarm_open(a->swarm, &stream, &pipe_node(world, 2)->id,
                                    PIPE_ANYBODY, world->now),
                     DEBROS_ELIMIT);
    pipe_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reset_tells_both_ends),
        cmocka_unit_test(a_lost_connection_closes_its_streams),
        cmocka_unit_test(the_stack_bounds_open_streams),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
