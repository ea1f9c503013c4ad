#include "pipe.h"
#include "raw.h"

#include "base/alloc.h"

static void assert_message(const struct pipe_node *node, size_t n, const char *text)
{
    const struct pipe_event *message = pipe_event(node, DBR_SWARM_STREAM_MESSAGE, n);
    assert_non_null(message);
    assert_true(dbr_bytes_equal(message->event.message, dbr_bytes_str(text)));
}

static void messages_go_both_ways(void **state)
{
    (void)state;
    struct pipe_node *a, *b;
    struct pipe_world *world = pipe_connected_pair(&a, &b);
    uint64_t ours;
    assert_int_equal(dbr_swarm_open(a->swarm, &ours, &b->id, PIPE_MEMBER, world->now), 0);
    assert_int_equal(dbr_swarm_send(a->swarm, ours, dbr_bytes_str("one"), world->now), 0);
    assert_int_equal(dbr_swarm_send(a->swarm, ours, dbr_bytes_str(""), world->now), 0);
    pipe_run(world);
    const struct pipe_event *opened = pipe_event(b, DBR_SWARM_STREAM_OPENED, 0);
    assert_non_null(opened);
    assert_int_equal(opened->event.protocol, PIPE_MEMBER);
    assert_true(dbr_peer_id_equal(&opened->event.peer, &a->id));
    assert_message(b, 0, "one");
    assert_message(b, 1, "");
    uint64_t theirs = opened->event.stream;
    assert_int_equal(dbr_swarm_send(b->swarm, theirs, dbr_bytes_str("two"), world->now),
                     0);
    dbr_swarm_finish(b->swarm, theirs, world->now);
    assert_int_equal(dbr_swarm_send(b->swarm, theirs, dbr_bytes_str("x"), world->now),
                     DEBROS_ENOTFOUND);
    pipe_run(world);
    assert_message(a, 0, "two");
    assert_int_equal(pipe_count(a, DBR_SWARM_STREAM_FINISHED), 1);
    assert_int_equal(pipe_count(a, DBR_SWARM_STREAM_CLOSED), 0);
    assert_int_equal(dbr_swarm_send(a->swarm, ours, dbr_bytes_str("3"), world->now), 0);
    dbr_swarm_finish(a->swarm, ours, world->now);
    dbr_swarm_finish(a->swarm, ours, world->now);
    pipe_run(world);
    assert_message(b, 2, "3");
    assert_int_equal(pipe_event(a, DBR_SWARM_STREAM_CLOSED, 0)->event.status, 0);
    assert_int_equal(pipe_event(b, DBR_SWARM_STREAM_CLOSED, 0)->event.status, 0);
    assert_int_equal(pipe_count(b, DBR_SWARM_STREAM_FINISHED), 1);
    pipe_destroy(world);
}

/* Three messages, divided in two at every byte. */
static void frames_may_be_cut_anywhere(void **state)
{
    (void)state;
    static const char wire[] = "\5hello\0\3abc";
    const size_t len = sizeof(wire) - 1;
    struct raw *raw = raw_create(true);
    for (size_t cut = 0; cut <= len; cut++) {
        pipe_forget(raw->world);
        struct raw_stream *stream = raw_open(raw, "/test/member");
        raw_send(raw, stream, dbr_bytes(wire, cut));
        raw_run(raw);
        raw_send(raw, stream, dbr_bytes(wire + cut, len - cut));
        raw_run(raw);
        assert_int_equal(pipe_count(raw->node, DBR_SWARM_STREAM_MESSAGE), 3);
        assert_message(raw->node, 0, "hello");
        assert_message(raw->node, 1, "");
        assert_message(raw->node, 2, "abc");
        dbr_stack_reset(raw->stack, stream->id);
        raw_run(raw);
        assert_int_equal(pipe_event(raw->node, DBR_SWARM_STREAM_CLOSED, 0)->event.status,
                         DEBROS_ECANCELED);
    }
    raw_destroy(raw);
}

static void long_lengths_may_be_cut_anywhere(void **state)
{
    (void)state;
    struct raw *raw = raw_create(true);
    struct dbr_buf wire = {0};
    dbr_buf_uvarint(&wire, 1000);
    memset(dbr_buf_extend(&wire, 1000), 'x', 1000);
    for (size_t cut = 0; cut < wire.len; cut += cut < 5 ? 1 : 99) {
        pipe_forget(raw->world);
        struct raw_stream *stream = raw_open(raw, "/test/member");
        raw_send(raw, stream, dbr_bytes(wire.data, cut));
        raw_run(raw);
        assert_int_equal(pipe_count(raw->node, DBR_SWARM_STREAM_MESSAGE), 0);
        raw_send(raw, stream, dbr_bytes(wire.data + cut, wire.len - cut));
        raw_run(raw);
        const struct pipe_event *message =
            pipe_event(raw->node, DBR_SWARM_STREAM_MESSAGE, 0);
        assert_int_equal(message->event.message.len, 1000);
        dbr_stack_reset(raw->stack, stream->id);
        raw_run(raw);
    }
    dbr_buf_finish(&wire);
    raw_destroy(raw);
}

static void assert_reset(struct raw *raw, const char *wire, size_t len, bool finish,
                         int status, size_t n_messages)
{
    pipe_forget(raw->world);
    struct raw_stream *stream = raw_open(raw, "/test/member");
    raw_send(raw, stream, dbr_bytes(wire, len));
    if (finish) {
        dbr_stack_finish(raw->stack, stream->id);
    }
    raw_run(raw);
    assert_true(stream->reset);
    assert_int_equal(pipe_count(raw->node, DBR_SWARM_STREAM_MESSAGE), n_messages);
    assert_int_equal(pipe_count(raw->node, DBR_SWARM_STREAM_FINISHED), 0);
    assert_int_equal(pipe_count(raw->node, DBR_SWARM_STREAM_CLOSED), 1);
    assert_int_equal(pipe_event(raw->node, DBR_SWARM_STREAM_CLOSED, 0)->event.status,
                     status);
    assert_true(dbr_swarm_is_connected(raw->node->swarm, &raw->id));
}

static void bad_frames_reset_their_stream_only(void **state)
{
    (void)state;
    struct raw *raw = raw_create(true);
    /* 1,001 bytes, one above the limit: refused because of the length alone. */
    assert_reset(raw, "\xe9\x07", 2, false, DEBROS_ELIMIT, 0);
    assert_reset(raw, "\2hi\xe9\x07", 5, false, DEBROS_ELIMIT, 1);
    assert_reset(raw, "\xff\xff\xff\xff\xff\xff\xff\xff\x7f", 9, false, DEBROS_ELIMIT, 0);
    assert_reset(raw, "\x80\x00", 2, false, DEBROS_EPROTO, 0); /* not minimal */
    assert_reset(raw, "\2hi\5cut", 7, true, DEBROS_EPROTO, 1);
    assert_true(pipe_logged(raw->world, "stream of /test/member from 12D3"));
    raw_destroy(raw);
}

static void messages_above_the_limit_are_not_sent(void **state)
{
    (void)state;
    static const uint8_t body[1001];
    struct pipe_node *a;
    struct pipe_world *world = pipe_connected_pair(&a, NULL);
    uint64_t stream;
    assert_int_equal(dbr_swarm_open(a->swarm, &stream, &pipe_node(world, 2)->id,
                                    PIPE_MEMBER, world->now),
                     0);
    assert_int_equal(dbr_swarm_send(a->swarm, stream, dbr_bytes(body, 1001), world->now),
                     DEBROS_ELIMIT);
    assert_int_equal(dbr_swarm_send(a->swarm, stream, dbr_bytes(body, 1000), world->now),
                     0);
    pipe_run(world);
    assert_int_equal(
        pipe_event(pipe_node(world, 2), DBR_SWARM_STREAM_MESSAGE, 0)->event.message.len,
        1000);
    pipe_destroy(world);
}

static void a_megabyte_is_one_message(void **state)
{
    (void)state;
    struct pipe_world *world = pipe_create(2);
    struct pipe_node *a = pipe_node(world, 1);
    uint8_t *body = dbr_malloc(1000000);
    uint64_t stream;
    for (size_t i = 0; i < 1000000; i++) {
        body[i] = (uint8_t)(i * 7 / 5);
    }
    world->chunk = 1499;
    pipe_connect(world, 1, 2);
    assert_int_equal(dbr_swarm_open(a->swarm, &stream, &pipe_node(world, 2)->id,
                                    PIPE_CLIENT, world->now),
                     0);
    assert_int_equal(
        dbr_swarm_send(a->swarm, stream, dbr_bytes(body, 1000000), world->now), 0);
    dbr_swarm_finish(a->swarm, stream, world->now); /* behind what waits */
    pipe_run(world);
    struct pipe_node *b = pipe_node(world, 2);
    assert_true(dbr_bytes_equal(pipe_event(b, DBR_SWARM_STREAM_MESSAGE, 0)->event.message,
                                dbr_bytes(body, 1000000)));
    assert_int_equal(pipe_count(b, DBR_SWARM_STREAM_FINISHED), 1);
    dbr_free(body);
    pipe_destroy(world);
}

/* A peer that gives no window: sends return EBUSY, then WRITABLE follows, and nothing is
 * lost. */
static void a_full_queue_is_busy_and_tells_when_not(void **state)
{
    (void)state;
    static uint8_t body[50000];
    struct raw *raw = raw_create(true);
    struct dbr_swarm *swarm = raw->node->swarm;
    uint64_t stream;
    size_t n = 0;
    int err;
    raw->keep_window = true;
    assert_int_equal(
        dbr_swarm_open(swarm, &stream, &raw->id, PIPE_CLIENT, raw->world->now), 0);
    raw_run(raw);
    struct raw_stream *theirs = raw_find(raw, "/test/client", 0);
    for (;;) {
        memset(body, (int)n, sizeof(body));
        err =
            dbr_swarm_send(swarm, stream, dbr_bytes(body, sizeof(body)), raw->world->now);
        if (err != 0) {
            break;
        }
        n++;
        raw_run(raw);
    }
    assert_int_equal(err, DEBROS_EBUSY);
    /* The window of the peer and the queue, and no more. */
    assert_in_range(n * 50003, 262144 + 1000000 - 50003, 262144 + 1000000);
    assert_int_equal(pipe_count(raw->node, DBR_SWARM_STREAM_WRITABLE), 0);
    raw->keep_window = false;
    dbr_stack_consume(raw->stack, theirs->id, theirs->data.len);
    raw_run(raw);
    assert_int_equal(pipe_count(raw->node, DBR_SWARM_STREAM_WRITABLE), 1);
    assert_int_equal(pipe_event(raw->node, DBR_SWARM_STREAM_WRITABLE, 0)->event.stream,
                     stream);
    memset(body, (int)n, sizeof(body));
    assert_int_equal(
        dbr_swarm_send(swarm, stream, dbr_bytes(body, sizeof(body)), raw->world->now), 0);
    raw_run(raw);
    assert_int_equal(theirs->data.len, (n + 1) * 50003);
    for (size_t i = 0; i <= n; i++) {
        assert_int_equal(theirs->data.data[i * 50003 + 3], i);
        assert_int_equal(theirs->data.data[i * 50003 + 50002], i);
    }
    assert_int_equal(pipe_count(raw->node, DBR_SWARM_STREAM_WRITABLE), 1);
    raw_destroy(raw);
}

static void a_small_queue_is_busy_within_one_tick(void **state)
{
    (void)state;
    static const uint8_t body[900];
    struct pipe_node *a;
    struct pipe_world *world = pipe_connected_pair(&a, NULL);
    uint64_t stream;
    size_t n = 0;
    assert_int_equal(dbr_swarm_open(a->swarm, &stream, &pipe_node(world, 2)->id,
                                    PIPE_ANYBODY, world->now),
                     0);
    while (dbr_swarm_send(a->swarm, stream, dbr_bytes(body, 900), world->now) == 0) {
        n++;
    }
    assert_int_equal(n, 4); /* 4,000 bytes */
    pipe_run(world);
    assert_int_equal(pipe_count(a, DBR_SWARM_STREAM_WRITABLE), 1);
    assert_int_equal(pipe_count(pipe_node(world, 2), DBR_SWARM_STREAM_MESSAGE), 4);
    assert_int_equal(dbr_swarm_send(a->swarm, stream, dbr_bytes(body, 900), world->now),
                     0);
    pipe_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_go_both_ways),
        cmocka_unit_test(frames_may_be_cut_anywhere),
        cmocka_unit_test(long_lengths_may_be_cut_anywhere),
        cmocka_unit_test(bad_frames_reset_their_stream_only),
        cmocka_unit_test(messages_above_the_limit_are_not_sent),
        cmocka_unit_test(a_megabyte_is_one_message),
        cmocka_unit_test(a_full_queue_is_busy_and_tells_when_not),
        cmocka_unit_test(a_small_queue_is_busy_within_one_tick),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
