#include "pipe.h"
#include "raw.h"

static void what_waits_for_a_peer_is_bounded(void **state)
{
    (void)state;
    static const uint8_t body[700000];
    struct pipe_world *world = pipe_prepare();
    struct dbr_swarm_stats stats;
    uint64_t streams[8];
    size_t taken = 0;
    world->config.limits.peer_memory = 2000000;
    pipe_start(world, 1);
    struct raw *raw = raw_attach(world, true);
    struct dbr_swarm *swarm = raw->node->swarm;
    raw->keep_window = true;
    for (size_t i = 0; i < 8; i++) {
        assert_int_equal(
            dbr_swarm_open(swarm, &streams[i], &raw->id, PIPE_CLIENT, world->now), 0);
        int err =
            dbr_swarm_send(swarm, streams[i], dbr_bytes(body, sizeof(body)), world->now);
        assert_true(err == 0 || err == DEBROS_EBUSY);
        taken += err == 0 ? sizeof(body) : 0;
    }
    dbr_swarm_get_stats(swarm, &stats);
    assert_true(stats.peer_memory > 0);
    assert_in_range(taken, 2000000, 2000000 + 8 * 262144 + sizeof(body));
    raw_run(raw); /* windows take some of it */
    /* Protocols for members only are not counted, because snapshots are large. */
    uint64_t member;
    assert_int_equal(dbr_swarm_open(swarm, &member, &raw->id, PIPE_MEMBER, world->now),
                     0);
    assert_int_equal(dbr_swarm_send(swarm, member, dbr_bytes_str("x"), world->now), 0);
    raw->keep_window = false;
    for (size_t i = 0; i < 8; i++) { /* the peer reads on: all of it goes out */
        struct raw_stream *theirs = raw_find(raw, "/test/client", i);
        dbr_stack_consume(raw->stack, theirs->id, theirs->data.len);
    }
    raw_run(raw);
    assert_true(pipe_count(raw->node, DBR_SWARM_STREAM_WRITABLE) > 0);
    for (size_t i = 0; i < 8; i++) {
        size_t len = raw_find(raw, "/test/client", i)->data.len;
        assert_true(len == 0 || len == sizeof(body) + 3);
    }
    raw_destroy(raw);
}

static void messages_that_never_end_cost_bounded_memory(void **state)
{
    (void)state;
    static uint8_t part[60003];
    struct pipe_world *world = pipe_prepare();
    struct dbr_swarm_stats stats;
    world->config.limits.peer_memory = 500000;
    pipe_start(world, 1);
    struct raw *raw = raw_attach(world, true);
    memcpy(part, "\xc0\x84\x3d", 3); /* one million bytes are announced */
    for (size_t i = 0; i < 16; i++) {
        struct raw_stream *stream = raw_open(raw, "/test/client");
        raw_send(raw, stream, dbr_bytes(part, sizeof(part)));
        raw_run(raw);
        assert_int_equal(stream->reset, i >= 8);
    }
    dbr_swarm_get_stats(raw->node->swarm, &stats);
    assert_int_equal(stats.peer_memory, 8);
    assert_int_equal(stats.memory, 0);
    assert_true(dbr_swarm_is_connected(raw->node->swarm, &raw->id));
    raw_destroy(raw);
}

/* Sends one message to `peer` on a new stream. */
static int send_once(struct pipe_node *node, const struct pipe_node *peer,
                     uint32_t protocol, size_t len, dbr_time now)
{
    static const uint8_t body[700000];
    uint64_t stream;
    assert_int_equal(dbr_swarm_open(node->swarm, &stream, &peer->id, protocol, now), 0);
    return dbr_swarm_send(node->swarm, stream, dbr_bytes(body, len), now);
}

/* The connection accepts 262,144 bytes of each large message at once. */
static void what_waits_for_all_peers_is_bounded(void **state)
{
    (void)state;
    struct pipe_world *world = pipe_prepare();
    struct dbr_swarm_stats stats;
    world->config.open = true;
    world->config.limits.memory = 1000000;
    pipe_start(world, 4);
    struct pipe_node *node = pipe_node(world, 1);
    struct pipe_node *slow = pipe_node(world, 2);
    struct pipe_node *member = pipe_node(world, 3);
    struct pipe_node *stranger = pipe_node(world, 4);
    dbr_swarm_set_class(slow->swarm, &node->id, DBR_PEER_MEMBER, 0);
    dbr_swarm_set_class(member->swarm, &node->id, DBR_PEER_MEMBER, 0);
    dbr_swarm_set_class(node->swarm, &slow->id, DBR_PEER_MEMBER, 0);
    dbr_swarm_set_class(node->swarm, &member->id, DBR_PEER_MEMBER, 0);
    for (size_t i = 2; i <= 4; i++) {
        pipe_connect(world, i, 1);
        pipe_node(world, i)->not_polled = true;
    }
    dbr_time now = world->now;
    assert_int_equal(send_once(node, slow, PIPE_CLIENT, 700000, now), 0);
    assert_int_equal(send_once(node, stranger, PIPE_ANYBODY, 10, now), 0);
    assert_int_equal(send_once(node, slow, PIPE_CLIENT, 700000, now), 0);
    /* Unknown peers may have half a million bytes, and use them now. */
    assert_int_equal(send_once(node, stranger, PIPE_ANYBODY, 10, now), DEBROS_EBUSY);
    assert_int_equal(send_once(node, member, PIPE_CLIENT, 700000, now), 0);
    assert_int_equal(send_once(node, member, PIPE_CLIENT, 10, now), DEBROS_EBUSY);
    assert_int_equal(send_once(node, member, PIPE_MEMBER, 10, now), 0); /* as ever */
    dbr_swarm_get_stats(node->swarm, &stats);
    assert_int_equal(stats.memory, 2);
    assert_int_equal(stats.peer_memory, 0);
    pipe_run(world); /* windows take some more: 527,136 bytes are left */
    assert_int_equal(pipe_count(node, DBR_SWARM_STREAM_WRITABLE), 1);
    assert_memory_equal(&pipe_event(node, DBR_SWARM_STREAM_WRITABLE, 0)->event.peer,
                        &member->id, sizeof(member->id));
    slow->not_polled = false; /* it reads: there is room for the stranger, too */
    pipe_run(world);
    assert_int_equal(pipe_count(node, DBR_SWARM_STREAM_WRITABLE), 2);
    assert_int_equal(send_once(node, stranger, PIPE_ANYBODY, 10, now), 0);
    pipe_destroy(world);
}

static void begun_messages_share_the_memory_of_all_peers(void **state)
{
    (void)state;
    static uint8_t part[400] = {0xe8, 0x07}; /* of 1,000 bytes */
    static const bool reset[] = {false, true, false, true};
    struct pipe_world *world = pipe_prepare();
    struct dbr_swarm_stats stats;
    world->config.open = true;
    world->config.limits.memory = 1000;
    pipe_start(world, 1);
    struct raw *raw = raw_attach(world, true);
    dbr_swarm_set_class(raw->node->swarm, &raw->id, DBR_PEER_STRANGER, world->now);
    for (size_t i = 0; i < DBR_COUNT(reset); i++) {
        if (i == 2) { /* no stranger any more, it has all */
            dbr_swarm_set_class(raw->node->swarm, &raw->id, DBR_PEER_CLIENT, world->now);
        }
        struct raw_stream *stream = raw_open(raw, "/test/anybody");
        raw_send(raw, stream, dbr_bytes(part, sizeof(part)));
        raw_run(raw);
        assert_int_equal(stream->reset, reset[i]);
    }
    dbr_swarm_get_stats(raw->node->swarm, &stats);
    assert_int_equal(stats.memory, 2);
    assert_int_equal(stats.peer_memory, 0);
    raw_destroy(raw);
}

static void a_small_message_fits_beside_the_large_ones_of_others(void **state)
{
    (void)state;
    struct pipe_world *world = pipe_prepare();
    world->config.limits.memory = 1000000;
    pipe_start(world, 3);
    struct pipe_node *node = pipe_node(world, 1);
    for (size_t i = 2; i <= 3; i++) {
        dbr_swarm_set_class(pipe_node(world, i)->swarm, &node->id, DBR_PEER_MEMBER, 0);
        dbr_swarm_set_class(node->swarm, &pipe_node(world, i)->id, DBR_PEER_CLIENT, 0);
        pipe_connect(world, i, 1);
    }
    struct pipe_node *greedy = pipe_node(world, 2);
    struct pipe_node *other = pipe_node(world, 3);
    assert_int_equal(send_once(node, greedy, PIPE_CLIENT, 700000, world->now), 0);
    assert_int_equal(send_once(node, greedy, PIPE_CLIENT, 700000, world->now), 0);
    assert_int_equal(send_once(node, greedy, PIPE_CLIENT, 700000, world->now), 0);
    assert_int_equal(send_once(node, greedy, PIPE_CLIENT, 200, world->now), DEBROS_EBUSY);
    assert_int_equal(send_once(node, other, PIPE_CLIENT, 200, world->now), 0);
    assert_int_equal(send_once(node, other, PIPE_CLIENT, 300, world->now), DEBROS_EBUSY);
    pipe_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_waits_for_a_peer_is_bounded),
        cmocka_unit_test(messages_that_never_end_cost_bounded_memory),
        cmocka_unit_test(what_waits_for_all_peers_is_bounded),
        cmocka_unit_test(begun_messages_share_the_memory_of_all_peers),
        cmocka_unit_test(a_small_message_fits_beside_the_large_ones_of_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
