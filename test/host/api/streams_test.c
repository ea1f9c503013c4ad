/* Streams through the public API: at a node, at a client and with a handle. */
#include <stdio.h>

#include "base/bytes.h"
#include "base/check.h"
#include "sample.h"
#include "with_client.h"

#define PATIENCE_MS 20000 /* less than the wait of a member: a wake must end that */

typedef int (*submit)(debros_node *, debros_streams *, debros_streams_cb);

static uint8_t large[DEBROS_STREAM_PAYLOAD_MAX + 1];
static int reason; /* of the last call */

static int finish(debros_node *at, int err, debros_req *req)
{
    err = err != 0 ? err : debros_wait(at, req);
    reason = debros_reason(req);
    debros_release(at, req);
    return err;
}

static int run(submit call, debros_streams req)
{
    return finish(client, call(client, &req, NULL), &req.base);
}

static int admin(debros_stream_setup req)
{
    return finish(client, debros_stream_admin(client, &req, NULL), &req.base);
}

/* With the consumer "c". */
static void create(const char *ns, const char *stream)
{
    debros_stream_setup req = {
        .ns = ns, .stream = stream, .consumer = "c", .ack_wait_ms = 600000};
    req.action = DEBROS_STREAM_CREATE;
    assert_int_equal(admin(req), 0);
    req.action = DEBROS_STREAM_CREATE_CONSUMER;
    assert_int_equal(admin(req), 0);
}

static int append(const char *ns, const char *stream, size_t n, size_t size)
{
    static debros_stream_post posts[DEBROS_STREAM_BATCH_MAX + 1];
    for (size_t i = 0; i < n; i++) {
        posts[i].payload = dbr_bytes(large, size);
    }
    debros_streams req = {.ns = ns, .stream = stream, .posts = posts, .n_posts = n};
    return run(debros_stream_append, req);
}

static debros_feed begin_read(debros_node *at, debros_streams req)
{
    assert_int_equal(finish(at, debros_stream_read(at, &req, NULL), &req.base), 0);
    return req.feed;
}

static const debros_event *next(debros_node *at, debros_feed feed,
                                enum debros_event_type type)
{
    const debros_event *event = NULL;
    assert_int_equal(debros_next(at, feed, &event, PATIENCE_MS), 0);
    assert_int_equal(event->type, type);
    return event;
}

static const debros_stream_message *next_message(debros_node *at, debros_feed feed)
{
    return next(at, feed, DEBROS_EVENT_STREAM_MESSAGE)->stream_message;
}

static void a_reader_gets_more_than_its_queue_holds(void **state)
{
    (void)state;
    debros_node *places[] = {client, NULL};
    debros_feed feeds[2];
    assert_int_equal(debros_node_as(node, debros_node_peer_id(client), &places[1]), 0);
    create(NULL, "many");
    assert_int_equal(append(NULL, "many", 1000, 1), 0);
    assert_int_equal(append(NULL, "many", 600, 1), 0);
    assert_int_equal(append(NULL, "many", 5, DEBROS_STREAM_PAYLOAD_MAX), 0);
    for (size_t i = 0; i < 2; i++) {
        feeds[i] = begin_read(places[i], (debros_streams){.stream = "many"});
    }
    assert_int_equal(append(NULL, "many", 1, 1), 0); /* too late for them */
    for (size_t i = 0; i < 2; i++) {
        for (uint64_t seq = 1; seq <= 1605; seq++) {
            const debros_stream_message *message = next_message(places[i], feeds[i]);
            assert_int_equal(message->seq, seq);
            assert_int_equal(message->payload.len, seq > 1600 ? sizeof(large) - 1 : 1);
        }
        assert_int_equal(next(places[i], feeds[i], DEBROS_EVENT_CLOSED)->status, 0);
    }
    debros_node_destroy(places[1]);
}

static void all_readers_of_a_handle_get_their_turn(void **state)
{
    (void)state;
    debros_node *handle = NULL;
    debros_feed feeds[150];
    assert_int_equal(debros_node_as(node, debros_node_peer_id(client), &handle), 0);
    create(NULL, "turns");
    for (size_t i = 0; i < DBR_COUNT(feeds); i++) {
        feeds[i] =
            begin_read(handle, (debros_streams){.stream = "turns", .follow = true});
    }
    assert_int_equal(append(NULL, "turns", 1, 1), 0);
    for (size_t i = 0; i < DBR_COUNT(feeds); i++) {
        assert_int_equal(next_message(handle, feeds[i])->seq, 1);
        debros_feed_close(handle, feeds[i]);
    }
    debros_node_destroy(handle);
}

/* The key is that of the wake. */
static void a_long_write_wakes_readers_and_no_watch_of_keys(void **state)
{
    (void)state;
    debros_watch watch = {0};
    debros_kv put = {.key = dbr_bytes_str("long/")};
    create(NULL, "long");
    assert_int_equal(finish(node, debros_kv_watch(node, &watch, NULL), &watch.base), 0);
    debros_feed feed =
        begin_read(node, (debros_streams){.stream = "long", .follow = true});
    assert_int_equal(
        harness_exec(client, "INSERT INTO debros_stream_long(payload) WITH RECURSIVE "
                             "n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n LIMIT "
                             "400000) SELECT max(i) FROM n"),
        0);
    assert_true(
        dbr_bytes_equal(next_message(node, feed)->payload, dbr_bytes_str("400000")));
    assert_int_equal(finish(node, debros_kv_put(node, &put, NULL), &put.base), 0);
    (void)next(node, watch.feed, DEBROS_EVENT_PUT);
    debros_feed_close(node, watch.feed);
    assert_int_equal(
        admin((debros_stream_setup){.action = DEBROS_STREAM_DROP, .stream = "long"}), 0);
    assert_int_equal(next(node, feed, DEBROS_EVENT_CLOSED)->reason,
                     DEBROS_REASON_NO_SUCH_STREAM);
}

static void a_position_with_another_time_gives_a_resync(void **state)
{
    (void)state;
    create(NULL, "other");
    assert_int_equal(append(NULL, "other", 3, 1), 0);
    debros_feed feed =
        begin_read(client, (debros_streams){.stream = "other", .after = "1-7"});
    assert_int_equal(next(client, feed, DEBROS_EVENT_STREAM_RESYNC)->stream_message->seq,
                     3);
    assert_int_equal(next(client, feed, DEBROS_EVENT_CLOSED)->status, 0);
}

static void a_reader_and_a_take_wait_through_a_move(void **state)
{
    (void)state;
    debros_net make = {.target = "moves"};
    debros_ns move = {.ns = "moves"};
    debros_streams take = {
        .ns = "moves", .stream = "s", .consumer = "c", .follow = true, .wait_ms = 600000};
    assert_int_equal(finish(node, debros_ns_create(node, &make, NULL), &make.base), 0);
    create("moves", "s");
    debros_feed feed = begin_read(node, take);
    assert_int_equal(debros_stream_take(node, &take, NULL), 0);
    assert_int_equal(finish(node, debros_ns_move(node, &move, NULL), &move.base), 0);
    assert_int_equal(append("moves", "s", 1, 1), 0);
    assert_int_equal(next_message(node, feed)->seq, 1);
    assert_true(debros_wait_for(node, &take.base, PATIENCE_MS));
    assert_int_equal(debros_wait(node, &take.base), 0);
    assert_int_equal(take.taken->n_messages, 1);
    debros_release(node, &take.base);
    debros_feed_close(node, feed);
}

static void one_stale_receipt_refuses_all(void **state)
{
    (void)state;
    debros_streams take = {.stream = "acks", .consumer = "c", .count = 9};
    create(NULL, "acks");
    assert_int_equal(append(NULL, "acks", 2, 1), 0);
    assert_int_equal(debros_stream_take(client, &take, NULL), 0);
    assert_int_equal(debros_wait(client, &take.base), 0);
    assert_int_equal(take.taken->n_messages, 2);
    const debros_stream_message *got = take.taken->messages;
    const char *receipts[] = {got[0].receipt, got[1].receipt, got[0].receipt};
    debros_streams ack = {.receipts = receipts, .n_receipts = 3};
    assert_int_equal(finish(client, debros_stream_ack(client, &ack, NULL), &ack.base),
                     DEBROS_ECONFLICT);
    assert_int_equal(reason, DEBROS_REASON_STALE_RECEIPT);
    assert_int_equal(ack.failed, 3);
    assert_int_equal(
        run(debros_stream_ack, (debros_streams){.receipts = receipts, .n_receipts = 2}),
        0);
    take.wait_ms = UINT32_MAX;
    assert_int_equal(debros_stream_take(client, &take, NULL), 0);
    assert_false(debros_wait_for(client, &take.base, 20));
    debros_cancel(client, &take.base);
    assert_int_equal(finish(client, 0, &take.base), DEBROS_ECANCELED);
}

static void wrong_arguments_are_refused(void **state)
{
    (void)state;
    const char *none = NULL;
    const debros_stream_post posts[] = {{.payload.len = 1}, {.topic = "\xc3"}};
    const struct {
        submit call;
        debros_streams req;
    } invalid[] = {
        {debros_stream_append, {.stream = "s", .n_posts = 1}},
        {debros_stream_append, {.stream = "s", .posts = &posts[0], .n_posts = 1}},
        {debros_stream_append, {.stream = "s", .posts = &posts[1], .n_posts = 1}},
        {debros_stream_read, {.stream = NULL}},
        {debros_stream_read, {.stream = "s", .after = "1-"}},
        {debros_stream_read, {.stream = "s", .after = "9223372036854775808"}},
        {debros_stream_take, {.stream = "s"}},
        {debros_stream_take, {.ns = "_system", .stream = "s", .consumer = "c"}},
        {debros_stream_retry, {.receipts = &none, .n_receipts = 1}},
    };
    for (size_t i = 0; i < DBR_COUNT(invalid); i++) {
        assert_int_equal(run(invalid[i].call, invalid[i].req), DEBROS_EINVAL);
    }
    create(NULL, "s");
    assert_int_equal(append(NULL, "s", 0, 1), 0);
    assert_int_equal(append(NULL, "s", DEBROS_STREAM_BATCH_MAX + 1, 1), DEBROS_ELIMIT);
    assert_int_equal(append(NULL, "s", 1, sizeof(large)), DEBROS_ELIMIT);
    assert_int_equal(append(NULL, "s", 17, sizeof(large) - 1), DEBROS_ELIMIT);
    assert_int_equal(admin((debros_stream_setup){.action = DEBROS_STREAM_DROP_CONSUMER,
                                                 .stream = "s"}),
                     DEBROS_EINVAL);
    assert_int_equal(
        admin((debros_stream_setup){.action = DEBROS_STREAM_SHOW, .stream = "no"}),
        DEBROS_ENOTFOUND);
    debros_streams take = {.stream = "s", .consumer = "no", .wait_ms = 600000};
    assert_int_equal(run(debros_stream_take, take), DEBROS_ENOTFOUND);
    assert_int_equal(reason, DEBROS_REASON_NO_SUCH_CONSUMER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST_THREAD_SOAK(cmocka_unit_test(a_reader_gets_more_than_its_queue_holds)),
        cmocka_unit_test(all_readers_of_a_handle_get_their_turn),
        cmocka_unit_test(a_long_write_wakes_readers_and_no_watch_of_keys),
        cmocka_unit_test(a_position_with_another_time_gives_a_resync),
        cmocka_unit_test(a_reader_and_a_take_wait_through_a_move),
        cmocka_unit_test(one_stale_receipt_refuses_all),
        cmocka_unit_test(wrong_arguments_are_refused),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
