#include "api/with_seal.h"

static debros_feed subscribe(const char *with)
{
    debros_pubsub req = {.seal = with, .pattern = "*"};
    assert_int_equal(RUN(debros_subscribe, client, req), 0);
    return req.feed;
}

static void publish(debros_node *at, const char *with, const char *topic,
                    debros_bytes payload)
{
    debros_post post = {.topic = topic, .payload = payload};
    debros_pubsub req = {.seal = with, .posts = &post, .n_posts = 1};
    assert_int_equal(RUN(debros_publish, at, req), 0);
}

static const debros_event *next(debros_feed feed, enum debros_event_type type)
{
    const debros_event *event;
    assert_int_equal(debros_next(client, feed, &event, 20000), 0);
    assert_int_equal(event->type, type);
    return event;
}

static void expect_refusal(debros_feed feed, const char *why)
{
    const debros_event *event = next(feed, DEBROS_EVENT_REFUSED);
    assert_int_equal(event->status, DEBROS_EAUTH);
    assert_non_null(strstr(event->detail, why));
    assert_int_equal(
        event->message != NULL ? event->message->payload.len : event->pair->value.len, 0);
}

static void plain_repeated_and_moved_messages_are_refused(void **state)
{
    (void)state;
    static const uint8_t unknown_key[80] = {1, 99};
    create_seal("live");
    debros_feed feed = subscribe(seal);
    debros_feed raw = subscribe(NULL);
    publish(node, seal, "a", dbr_bytes_str("pay"));
    assert_text(next(feed, DEBROS_EVENT_MESSAGE)->message->payload, "pay");
    debros_bytes sent = next(raw, DEBROS_EVENT_MESSAGE)->message->payload;
    publish(node, NULL, "a", sent);
    expect_refusal(feed, "repeats");
    publish(node, NULL, "b", sent);
    expect_refusal(feed, "moved");
    publish(client, NULL, "a", sent);
    expect_refusal(feed, "moved");
    publish(node, NULL, "a", dbr_bytes(unknown_key, sizeof(unknown_key)));
    publish(node, NULL, "a", dbr_bytes_str("pay"));
    publish(node, seal, "a", dbr_bytes(NULL, 0));
    expect_refusal(feed, "another seal");
    expect_refusal(feed, "not sealed");
    assert_text(next(feed, DEBROS_EVENT_MESSAGE)->message->payload, "");
    debros_close(client, feed);
    debros_close(client, raw);
}

static void requests_and_replies_are_sealed(void **state)
{
    (void)state;
    create_seal("ask");
    debros_feed feed = subscribe(seal);
    debros_post post = {.topic = "a", .payload = dbr_bytes_str("price?")};
    debros_pubsub req = {.seal = seal, .posts = &post, .n_posts = 1};
    assert_int_equal(debros_ask(node, &req, NULL), 0);
    publish(client, seal, next(feed, DEBROS_EVENT_MESSAGE)->message->reply_to,
            dbr_bytes_str("7"));
    assert_int_equal(debros_wait(node, &req.base), 0);
    assert_text(req.reply->payload, "7");
    assert_int_equal(debros_ask(node, &req, NULL), 0);
    publish(client, NULL, next(feed, DEBROS_EVENT_MESSAGE)->message->reply_to,
            dbr_bytes_str("7"));
    assert_int_equal(debros_wait(node, &req.base), DEBROS_EAUTH);
    assert_null(req.reply);
}

static void a_watch_follows_a_new_key_until_its_reader_is_removed(void **state)
{
    (void)state;
    create_seal("watch");
    debros_watch req = {.seal = seal};
    assert_int_equal(RUN(debros_kv_watch, client, req), 0);
    assert_int_equal(manage(debros_seal_remove, node, ABSENT), 0);
    assert_int_equal(put(node, seal, "a", dbr_bytes_str("1")), 0);
    assert_int_equal(put(node, NULL, "b", dbr_bytes_str("2")), 0);
    assert_text(next(req.feed, DEBROS_EVENT_PUT)->pair->value, "1");
    expect_refusal(req.feed, "not sealed");
    assert_int_equal(manage(debros_seal_remove, node, debros_node_peer_id(client)), 0);
    assert_int_equal(put(node, seal, "a", dbr_bytes_str("3")), 0);
    assert_int_equal(next(req.feed, DEBROS_EVENT_CLOSED)->status, DEBROS_EACCES);
    assert_int_equal(RUN(debros_kv_watch, client, req), DEBROS_EACCES);
    get(client, seal, "a", DEBROS_EACCES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(plain_repeated_and_moved_messages_are_refused),
        cmocka_unit_test(requests_and_replies_are_sealed),
        cmocka_unit_test(a_watch_follows_a_new_key_until_its_reader_is_removed),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
