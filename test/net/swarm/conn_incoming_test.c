#include "pipe.h"
#include "raw.h"

static void protocols_ask_for_their_class(void **state)
{
    (void)state;
    struct pipe_node *a, *b;
    struct pipe_world *world = pipe_pair(&a, &b);
    uint64_t streams[3];
    dbr_swarm_set_class(b->swarm, &a->id, DBR_PEER_CLIENT, world->now);
    pipe_connect(world, 1, 2);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(dbr_swarm_open(a->swarm, &streams[i], &b->id, i, world->now), 0);
        assert_int_equal(
            dbr_swarm_send(a->swarm, streams[i], dbr_bytes_str("x"), world->now), 0);
    }
    pipe_run(world);
    assert_int_equal(pipe_count(b, DBR_SWARM_STREAM_OPENED), 2);
    assert_int_equal(pipe_count(b, DBR_SWARM_STREAM_MESSAGE), 2);
    assert_int_equal(pipe_count(a, DBR_SWARM_STREAM_CLOSED), 1);
    const struct pipe_event *refused = pipe_event(a, DBR_SWARM_STREAM_CLOSED, 0);
    assert_int_equal(refused->event.stream, streams[PIPE_MEMBER]);
    assert_int_equal(refused->event.status, DEBROS_EPROTO);
    assert_int_equal(
        dbr_swarm_send(a->swarm, streams[PIPE_MEMBER], dbr_bytes_str("x"), world->now),
        DEBROS_ENOTFOUND);
    pipe_destroy(world);
}

/* Counts the streams of the peer that were not reset. */
static size_t count_alive(const struct raw *raw)
{
    size_t n = 0;
    for (size_t i = 0; i < raw->n_streams; i++) {
        n += !raw->streams[i].inbound && raw->streams[i].opened && !raw->streams[i].reset;
    }
    return n;
}

static void a_peer_has_so_many_streams_of_a_protocol(void **state)
{
    (void)state;
    static const struct {
        uint32_t limit;
        const char *protocol;
    } cases[] = {{16, "/test/anybody"},
                 {16, "/ipfs/ping/1.0.0"},
                 {1, "/test/anybody"},
                 {1, "/ipfs/ping/1.0.0"}};
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        struct pipe_world *world = pipe_prepare();
        struct dbr_swarm_stats stats;
        world->config.limits.streams_per_protocol = cases[i].limit;
        pipe_start(world, 1);
        struct raw *raw = raw_attach(world, true);
        for (uint32_t n = 0; n < cases[i].limit + 3; n++) {
            raw_open(raw, cases[i].protocol);
        }
        raw_run(raw);
        assert_int_equal(count_alive(raw), cases[i].limit);
        dbr_swarm_get_stats(raw->node->swarm, &stats);
        assert_int_equal(stats.streams_refused, 3);
        assert_true(pipe_logged(world, "refused: it has"));
        /* Other protocols are not affected, and a stream that ends makes room. */
        struct raw_stream *other = raw_open(raw, "/test/client");
        dbr_stack_reset(raw->stack, raw->streams[1].id);
        raw_run(raw);
        assert_true(other->opened);
        struct raw_stream *again = raw_open(raw, cases[i].protocol);
        raw_run(raw);
        assert_true(again->opened && !again->reset);
        raw_destroy(raw);
    }
}

/* The Kademlia of js-libp2p opens so many streams before the first is answered. */
static void sixty_four_lookups_at_a_time_are_served(void **state)
{
    (void)state;
    struct raw *raw = raw_create(true);
    struct dbr_swarm_stats stats;
    for (int i = 0; i < 64; i++) {
        raw_open(raw, "/test/anybody");
    }
    raw_run(raw);
    assert_int_equal(count_alive(raw), 64);
    dbr_swarm_get_stats(raw->node->swarm, &stats);
    assert_int_equal(stats.streams_refused, 0);
    raw_destroy(raw);
}

/* The first connection of a peer of this class has 63 streams of a protocol. Returns how
 * many of three more streams are refused on a second connection. */
static size_t refused_on_a_second_connection(enum dbr_peer_class cls)
{
    struct pipe_node *a, *b;
    struct pipe_world *world = pipe_pair(&a, &b);
    struct dbr_swarm_stats stats;
    uint64_t stream;
    dbr_swarm_set_class(b->swarm, &a->id, cls, world->now);
    pipe_connect(world, 1, 2);
    for (int i = 0; i < 66; i++) {
        if (i == 63) {
            pipe_run(world);
            world->links[0].cut = true; /* `a` starts anew, and nobody tells `b` */
            world->links[0].open[0] = false;
            pipe_boot(world, a);
            dbr_swarm_connect(a->swarm, &b->full_addr, 5, world->now);
            pipe_run(world);
        }
        assert_int_equal(
            dbr_swarm_open(a->swarm, &stream, &b->id, PIPE_ANYBODY, world->now), 0);
    }
    pipe_run(world);
    dbr_swarm_get_stats(b->swarm, &stats);
    assert_int_equal(pipe_count(b, DBR_SWARM_STREAM_OPENED), 66 - stats.streams_refused);
    pipe_destroy(world);
    return stats.streams_refused;
}

/* A second connection does not help an unknown peer to exceed the limit. That of a client
 * may belong to another process. */
static void a_strangers_streams_are_counted_over_its_connections(void **state)
{
    (void)state;
    assert_int_equal(refused_on_a_second_connection(DBR_PEER_STRANGER), 2);
    assert_int_equal(refused_on_a_second_connection(DBR_PEER_CLIENT), 0);
    assert_int_equal(refused_on_a_second_connection(DBR_PEER_MEMBER), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(protocols_ask_for_their_class),
        cmocka_unit_test(a_peer_has_so_many_streams_of_a_protocol),
        cmocka_unit_test(sixty_four_lookups_at_a_time_are_served),
        cmocka_unit_test(a_strangers_streams_are_counted_over_its_connections),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
