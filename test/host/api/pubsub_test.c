/* Topic messages through the public API: a node, and a light client of it. */
#include "harness.h"

#include <stdio.h>
#include <stdlib.h>

#define PAYLOAD_MAX (1024 * 1024 - 4096)

static struct harness_folder folder;
static debros_node *node;
static debros_node *client;

static int set_up(void **state)
{
    const char *addr;
    (void)state;
    harness_folder_make(&folder);
    node = harness_lead(&folder);
    debros_config config = harness_client(node, &addr);
    config.identity_path = harness_path(&folder, "operator.key");
    client = harness_create(&config);
    assert_int_equal(harness_start(client), 0);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    debros_node_destroy(client);
    debros_node_destroy(node);
    harness_folder_remove(&folder);
    return 0;
}

typedef int (*submit)(debros_node *, debros_pubsub *, debros_pubsub_cb);

static int run(debros_node *at, debros_pubsub *req, submit call)
{
    int err = call(at, req, NULL);
    return err != 0 ? err : debros_wait(at, &req->base);
}

static debros_feed subscribe(debros_node *at, const char *pattern)
{
    debros_pubsub req = {.pattern = pattern};
    assert_int_equal(run(at, &req, debros_subscribe), 0);
    assert_true(req.feed != 0);
    return req.feed;
}

static int publish(debros_node *at, const char *topic, const void *data, size_t len)
{
    const debros_post post = {.topic = topic, .payload = {data, len}};
    debros_pubsub req = {.posts = &post, .n_posts = 1};
    int status = run(at, &req, debros_publish);
    debros_release(at, &req.base);
    return status;
}

static void payloads_arrive_byte_for_byte(void **state)
{
    static const size_t sizes[] = {0, 1, 65536, PAYLOAD_MAX};
    uint8_t *payload = malloc(PAYLOAD_MAX + 1);
    debros_node *const both[] = {node, client};
    (void)state;
    for (size_t i = 0; i <= PAYLOAD_MAX; i++) {
        payload[i] = (uint8_t)(i * 37 >> 3);
    }
    for (int from = 0; from < 2; from++) {
        debros_feed feed = subscribe(both[1 - from], "bytes");
        for (int i = 0; i < 4; i++) {
            const debros_event *event;
            assert_int_equal(publish(both[from], "bytes", payload, sizes[i]), 0);
            assert_int_equal(debros_next(both[1 - from], feed, &event, 10000), 0);
            assert_int_equal(event->type, DEBROS_EVENT_MESSAGE);
            assert_int_equal(event->message->payload.len, sizes[i]);
            assert_memory_equal(event->message->payload.data, payload, sizes[i]);
            assert_string_equal(event->message->author, debros_node_peer_id(both[from]));
        }
        assert_int_equal(publish(both[from], "bytes", payload, PAYLOAD_MAX + 1),
                         DEBROS_ELIMIT);
        debros_close(both[1 - from], feed);
    }
    free(payload);
}

static void next_tells_how_it_is(void **state)
{
    const debros_event *event;
    (void)state;
    debros_feed feed = subscribe(node, "a.*");
    assert_int_equal(debros_next(node, feed, &event, 0), DEBROS_ETIMEDOUT);
    assert_int_equal(debros_next(node, feed, &event, 20), DEBROS_ETIMEDOUT);
    assert_int_equal(publish(node, "a.b", "x", 1), 0);
    assert_int_equal(debros_next(node, feed, &event, -1), 0);
    assert_string_equal(event->message->topic, "a.b");
    assert_int_equal(publish(node, "a.b", "thrown away", 11), 0);
    debros_close(node, feed);
    debros_close(node, feed);
    assert_int_equal(debros_next(node, feed, &event, -1), 0);
    assert_int_equal(event->type, DEBROS_EVENT_CLOSED);
    assert_int_equal(event->status, 0);
    assert_int_equal(debros_next(node, feed, &event, -1), DEBROS_ENOTFOUND);
    assert_int_equal(debros_next(node, 999999, &event, -1), DEBROS_ENOTFOUND);
}

static void closing_an_ended_feed_drops_its_events(void **state)
{
    const debros_event *event;
    (void)state;
    debros_pubsub req = {
        .pattern = "full", .queue_events = 1, .overflow = DEBROS_CLOSE_WHEN_FULL};
    assert_int_equal(run(node, &req, debros_subscribe), 0);
    debros_feed witness = subscribe(node, "full");
    for (int i = 0; i < 3; i++) {
        assert_int_equal(publish(node, "full", "x", 1), 0);
        assert_int_equal(debros_next(node, witness, &event, -1), 0);
    }
    debros_feed_close(node, witness);
    debros_feed_close(node, req.feed);
    assert_int_equal(debros_next(node, req.feed, &event, 0), 0);
    assert_int_equal(event->type, DEBROS_EVENT_CLOSED);
    assert_int_equal(event->status, DEBROS_EBUSY);
}

static void note_ready(void *data)
{
    ++*(int *)data;
}

static void dispatch_until(debros_node *at, const int *n, int wanted)
{
    for (int i = 0; i < 100 && *n < wanted; i++) {
        (void)harness_has_events(at, 100);
        assert_true(debros_dispatch(at, 0) >= 0);
    }
    assert_int_equal(*n, wanted);
}

static void who_cannot_wait_is_called(void **state)
{
    const debros_event *event;
    int n = 0;
    (void)state;
    debros_feed feed = subscribe(node, "a.*");
    assert_int_equal(debros_next_ready(node, feed, note_ready, &n), 0);
    assert_int_equal(debros_next_ready(node, feed, note_ready, &n), DEBROS_EBUSY);
    assert_int_equal(debros_next_ready(node, feed, NULL, NULL), 0);
    assert_int_equal(publish(node, "a.b", "1", 1), 0);
    assert_int_equal(debros_next_ready(node, feed, note_ready, &n), DEBROS_EEXISTS);
    assert_int_equal(debros_next(node, feed, &event, 1000), 0);
    assert_int_equal(debros_next_ready(node, feed, note_ready, &n), 0);
    assert_int_equal(publish(client, "a.b", "2", 1), 0);
    dispatch_until(node, &n, 1);
    assert_int_equal(debros_next(node, feed, &event, 0), 0);
    assert_int_equal(debros_next_ready(node, feed, note_ready, &n), 0);
    debros_close(node, feed);
    dispatch_until(node, &n, 2);
    assert_int_equal(debros_next(node, feed, &event, 0), 0);
    assert_int_equal(event->type, DEBROS_EVENT_CLOSED);
    assert_int_equal(debros_next_ready(node, feed, note_ready, &n), DEBROS_ENOTFOUND);
}

/* What a callback has seen. */
struct seen {
    debros_node *node;
    int subscribed;
    int messages;
    int closed;
    int status;
    int close_at; /* after so many messages it closes itself */
};

static void on_event(void *data, const debros_event *event)
{
    struct seen *seen = data;
    assert_int_equal(seen->subscribed, 1); /* the request's callback came first */
    assert_int_equal(seen->closed, 0);
    if (event->type == DEBROS_EVENT_CLOSED) {
        seen->closed++;
        seen->status = event->status;
    } else if (++seen->messages == seen->close_at) {
        debros_close(seen->node, event->feed);
    }
}

static void on_subscribed(debros_pubsub *req, int status)
{
    struct seen *seen = req->base.data;
    assert_int_equal(status, 0);
    seen->subscribed++;
}

static void callbacks_run_and_close_themselves(void **state)
{
    struct seen seen = {.node = client, .close_at = 3};
    debros_pubsub req = {
        .base = {.data = &seen}, .pattern = "t", .event = on_event, .event_data = &seen};
    const debros_event *event;
    (void)state;
    assert_int_equal(debros_subscribe(client, &req, on_subscribed), 0);
    harness_dispatch_until(client, &seen.subscribed, 1);
    assert_int_equal(debros_next(client, req.feed, &event, 0), DEBROS_EINVAL);
    for (int i = 0; i < 5; i++) {
        assert_int_equal(publish(node, "t", "x", 1), 0);
    }
    harness_dispatch_until(client, &seen.closed, 1);
    assert_int_equal(seen.messages, 3);
    assert_int_equal(seen.status, 0);
}

/* Its last event comes when the node goes, exactly once. */
static void run_and_destroy(bool callback_thread, bool inline_callbacks)
{
    const char *addr;
    struct seen seen = {.close_at = -1};
    debros_config config = harness_client(node, &addr);
    config.identity_path = harness_path(&folder, "operator.key");
    config.callback_thread = callback_thread;
    config.inline_callbacks = inline_callbacks;
    debros_node *other = harness_create(&config);
    debros_pubsub req = {
        .base = {.data = &seen}, .pattern = "t", .event = on_event, .event_data = &seen};
    assert_int_equal(harness_start(other), 0);
    assert_int_equal(debros_subscribe(other, &req, on_subscribed), 0);
    assert_int_equal(debros_wait(other, &req.base), 0);
    assert_int_equal(publish(other, "t", "x", 1), 0);
    debros_node_destroy(other);
    assert_int_equal(seen.closed, 1);
    assert_int_equal(seen.status, DEBROS_ECANCELED);
    assert_in_range(seen.messages, 0, 1);
}

static void the_end_of_a_node_is_the_last_event(void **state)
{
    (void)state;
    run_and_destroy(false, false);
    run_and_destroy(true, false);
    run_and_destroy(false, true);
}

static void arguments_are_checked(void **state)
{
    debros_pubsub req = {0};
    (void)state;
    assert_int_equal(run(node, &req, debros_subscribe), DEBROS_EINVAL);
    assert_non_null(
        strstr(req.base.detail, "the pattern of the subscription is missing"));
    req.pattern = "a..b";
    assert_int_equal(run(node, &req, debros_subscribe), DEBROS_EINVAL);
    assert_non_null(strstr(req.base.detail, "one dot"));
    assert_int_equal(req.feed, 0);
    req.pattern = "a";
    req.overflow = (enum debros_overflow)9;
    assert_int_equal(run(node, &req, debros_subscribe), DEBROS_EINVAL);
    assert_int_equal(run(node, &req, debros_publish), 0); /* no message */
    req.n_posts = 1;
    assert_int_equal(run(node, &req, debros_publish), DEBROS_EINVAL);
    assert_non_null(strstr(req.base.detail, "1 to 1,024"));
    req.ns = "No";
    assert_int_equal(run(client, &req, debros_topics), DEBROS_EINVAL);
    debros_release(node, &req.base);
    debros_release(client, &req.base);
}

static void topics_are_listed(void **state)
{
    debros_pubsub req = {.ns = "listed"};
    (void)state;
    debros_pubsub sub = {.ns = "listed", .pattern = "x.>"};
    assert_int_equal(run(client, &sub, debros_subscribe), 0);
    assert_int_equal(run(node, &req, debros_topics), 0);
    assert_int_equal(req.n_topics, 1);
    assert_string_equal(req.topics[0].pattern, "x.>");
    assert_int_equal(req.topics[0].peers, 1);
    debros_release(node, &req.base);
    debros_release(client, &sub.base);
}

/* A question to a subscription with a callback, which answers it there. */
static void on_question(void *data, const debros_event *event)
{
    static debros_post post;
    static char topic[300];
    static debros_pubsub reply;
    if (event->type == DEBROS_EVENT_MESSAGE) {
        snprintf(topic, sizeof(topic), "%s", event->message->reply_to);
        post = (debros_post){.topic = topic, .payload = {(const uint8_t *)"noon", 4}};
        reply = (debros_pubsub){.posts = &post, .n_posts = 1};
        assert_int_equal(debros_publish(data, &reply, NULL), 0);
    }
}

static void questions_are_answered(void **state)
{
    const debros_post question = {.topic = "time"};
    debros_pubsub sub = {.pattern = "time", .event = on_question, .event_data = node};
    debros_pubsub ask = {.posts = &question, .n_posts = 1};
    (void)state;
    assert_int_equal(run(client, &ask, debros_ask), DEBROS_ENOTFOUND);
    assert_int_equal(run(node, &sub, debros_subscribe), 0);
    assert_int_equal(debros_ask(node, &ask, NULL), 0); /* it dispatches while it waits */
    assert_int_equal(debros_wait(node, &ask.base), 0);
    assert_int_equal(ask.reply->payload.len, 4);
    assert_memory_equal(ask.reply->payload.data, "noon", 4);
    debros_release(node, &ask.base);
    ask.n_posts = 2;
    assert_int_equal(run(node, &ask, debros_ask), DEBROS_EINVAL);
    debros_close(node, sub.feed);
}

/* Who publishes on the same node waits for a subscription that blocks. */
static void a_full_queue_blocks(void **state)
{
    const debros_event *event;
    const debros_post post = {.topic = "slow"};
    debros_pubsub sub = {.pattern = "slow", .overflow = DEBROS_BLOCK, .queue_events = 2};
    debros_pubsub third = {.posts = &post, .n_posts = 1};
    (void)state;
    assert_int_equal(run(node, &sub, debros_subscribe), 0);
    assert_int_equal(publish(node, "slow", "", 0), 0);
    assert_int_equal(publish(node, "slow", "", 0), 0);
    third.base.timeout = 100;
    assert_int_equal(run(node, &third, debros_publish), DEBROS_ETIMEDOUT);
    third.base.timeout = 0;
    assert_int_equal(debros_publish(node, &third, NULL), 0);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(debros_next(node, sub.feed, &event, 10000), 0);
        assert_int_equal(event->type, DEBROS_EVENT_MESSAGE);
    }
    assert_int_equal(debros_wait(node, &third.base), 0);
    debros_close(node, sub.feed);
}

/* Publishes `n` messages of `len` bytes in one call. */
static int publish_many(debros_node *at, const char *topic, size_t n, size_t len,
                        debros_msec timeout)
{
    static const uint8_t payload[1000];
    static debros_post posts[1024];
    debros_pubsub req = {.base.timeout = timeout, .posts = posts, .n_posts = n};
    for (size_t i = 0; i < n; i++) {
        posts[i] = (debros_post){.topic = topic, .payload = {payload, len}};
    }
    int status = run(at, &req, debros_publish);
    debros_release(at, &req.base);
    return status;
}

static void read_messages(debros_node *at, debros_feed feed, size_t n)
{
    const debros_event *event;
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(debros_next(at, feed, &event, 10000), 0);
        assert_int_equal(event->type, DEBROS_EVENT_MESSAGE);
    }
}

static void a_blocking_queue_holds_a_whole_publish(void **state)
{
    (void)state;
    for (int i = 0; i < 8; i++) {
        debros_node *at = i & 1 ? client : node;
        debros_pubsub sub = {.overflow = DEBROS_BLOCK,
                             .group = i & 2 ? "workers" : NULL,
                             .queue_events = i & 4 ? 10 : 0,
                             .queue_bytes = i & 4 ? 0 : 5000};
        char topic[16];
        snprintf(topic, sizeof(topic), "whole.%d", i);
        sub.pattern = topic;
        assert_int_equal(run(at, &sub, debros_subscribe), 0);
        assert_int_equal(publish_many(at, topic, 100, 100, 0), 0);
        assert_int_equal(publish(at, "nobody", "", 0), 0); /* they have arrived */
        read_messages(at, sub.feed, 100);
        debros_close(at, sub.feed);
    }
}

/* They all start before the first message has come back from the member. */
static void a_blocking_queue_of_a_client_holds_concurrent_publishes(void **state)
{
    enum { N = 50 };
    (void)state;
    for (int i = 0; i < 2; i++) {
        const debros_post post = {.topic = i == 0 ? "echo.all" : "echo.group"};
        debros_pubsub sub = {.pattern = post.topic,
                             .group = i == 0 ? NULL : "workers",
                             .overflow = DEBROS_BLOCK,
                             .queue_events = 2};
        debros_pubsub reqs[N];
        assert_int_equal(run(client, &sub, debros_subscribe), 0);
        for (int k = 0; k < N; k++) {
            reqs[k] = (debros_pubsub){.posts = &post, .n_posts = 1};
            assert_int_equal(debros_publish(client, &reqs[k], NULL), 0);
        }
        assert_int_equal(debros_wait(client, &reqs[1].base), 0);
        debros_close(client, subscribe(client, "nobody")); /* the others have arrived */
        assert_int_equal(publish_many(client, post.topic, 1, 0, 50), DEBROS_ETIMEDOUT);
        read_messages(client, sub.feed, N);
        for (int k = 0; k < N; k++) {
            assert_int_equal(k == 1 ? 0 : debros_wait(client, &reqs[k].base), 0);
        }
        debros_close(client, sub.feed);
    }
}

/* The reader has taken less than half of its queue. */
static void nobody_waits_for_a_queue_with_room(void **state)
{
    const debros_post post = {.topic = "spare"};
    const debros_post posts[] = {post, post, post, post, post, post, post, post};
    debros_pubsub sub = {.pattern = "spare", .overflow = DEBROS_BLOCK, .queue_events = 8};
    debros_pubsub all = {.posts = posts, .n_posts = 8};
    (void)state;
    assert_int_equal(run(node, &sub, debros_subscribe), 0);
    assert_int_equal(publish(node, "spare", "", 0), 0);
    assert_int_equal(debros_publish(node, &all, NULL), 0);
    assert_int_equal(publish_many(node, "spare", 1, 0, 50), DEBROS_ETIMEDOUT);
    read_messages(node, sub.feed, 1); /* while the publisher waits */
    assert_int_equal(debros_wait(node, &all.base), 0);
    read_messages(node, sub.feed, 1); /* before it comes */
    assert_int_equal(publish(node, "spare", "", 0), 0);
    read_messages(node, sub.feed, 8);
    debros_close(node, sub.feed);
}

static void presence_comes_as_events(void **state)
{
    const debros_event *event;
    debros_pubsub ann = {.pattern = "room", .member = "ann", .meta = {(void *)"x\0y", 3}};
    debros_pubsub bob = {.pattern = "room", .presence = true};
    (void)state;
    assert_int_equal(run(client, &ann, debros_subscribe), 0);
    assert_int_equal(run(node, &bob, debros_subscribe), 0);
    assert_int_equal(debros_next(node, bob.feed, &event, 10000), 0);
    assert_int_equal(event->type, DEBROS_EVENT_JOIN);
    assert_string_equal(event->presence->member, "ann");
    assert_int_equal(event->presence->meta.len, 3);
    assert_string_equal(event->presence->peer, debros_node_peer_id(client));
    debros_close(client, ann.feed);
    assert_int_equal(debros_next(node, bob.feed, &event, 10000), 0);
    assert_int_equal(event->type, DEBROS_EVENT_LEAVE);
    debros_close(node, bob.feed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(payloads_arrive_byte_for_byte),
        cmocka_unit_test(next_tells_how_it_is),
        cmocka_unit_test(closing_an_ended_feed_drops_its_events),
        cmocka_unit_test(who_cannot_wait_is_called),
        cmocka_unit_test(callbacks_run_and_close_themselves),
        cmocka_unit_test(the_end_of_a_node_is_the_last_event),
        cmocka_unit_test(arguments_are_checked),
        cmocka_unit_test(topics_are_listed),
        cmocka_unit_test(questions_are_answered),
        cmocka_unit_test(presence_comes_as_events),
        cmocka_unit_test(a_full_queue_blocks),
        cmocka_unit_test(nobody_waits_for_a_queue_with_room),
        cmocka_unit_test(a_blocking_queue_holds_a_whole_publish),
        cmocka_unit_test(a_blocking_queue_of_a_client_holds_concurrent_publishes),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
