/* Keys that are watched through the public API: at a node and at a light client. */
#include <stdio.h>

#include "with_client.h"

static debros_bytes bytes(const char *text)
{
    return (debros_bytes){(const uint8_t *)text, strlen(text)};
}

typedef int (*submit)(debros_node *, debros_kv *, debros_kv_cb);

static void run(submit call, const char *key, const char *value)
{
    debros_kv req = {.key = bytes(key), .value = bytes(value)};
    assert_int_equal(call(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    debros_release(node, &req.base);
}

static debros_feed watch(debros_node *at, debros_watch req)
{
    assert_int_equal(debros_kv_watch(at, &req, NULL), 0);
    assert_int_equal(debros_wait(at, &req.base), 0);
    debros_feed feed = req.feed;
    debros_release(at, &req.base);
    assert_int_not_equal(feed, 0);
    return feed;
}

/* The next event is this one; "" of a key that is gone. */
static void expect(debros_node *at, debros_feed feed, enum debros_event_type type,
                   const char *key, const char *value)
{
    const debros_event *event;
    assert_int_equal(debros_next(at, feed, &event, 20000), 0);
    assert_int_equal(event->type, type);
    assert_int_equal(event->pair->key.len, strlen(key));
    assert_memory_equal(event->pair->key.data, key, strlen(key));
    assert_int_equal(event->pair->value.len, strlen(value));
    assert_memory_equal(event->pair->value.data, value, strlen(value));
    assert_true(event->pair->version.len >= 12);
}

static void end(debros_node *at, debros_feed feed)
{
    const debros_event *event;
    debros_close(at, feed);
    assert_int_equal(debros_next(at, feed, &event, 20000), 0);
    assert_int_equal(event->type, DEBROS_EVENT_CLOSED);
    assert_int_equal(event->status, 0);
}

static void changes_are_told_as_they_come(void **state)
{
    (void)state;
    run(debros_kv_put, "a/1", "old");
    debros_node *places[] = {node, client};
    debros_feed feeds[2];
    for (int i = 0; i < 2; i++) {
        feeds[i] = watch(places[i], (debros_watch){.key = bytes("a/")});
    }
    run(debros_kv_put, "b/1", "another's");
    run(debros_kv_put, "a/1", "new");
    for (int i = 0; i < 2; i++) {
        expect(places[i], feeds[i], DEBROS_EVENT_PUT, "a/1", "new");
    }
    run(debros_kv_delete, "a/1", "");
    run(debros_kv_delete, "a/1", ""); /* changes nothing */
    run(debros_kv_put, "a/", "");
    for (int i = 0; i < 2; i++) {
        expect(places[i], feeds[i], DEBROS_EVENT_DELETE, "a/1", "");
        expect(places[i], feeds[i], DEBROS_EVENT_PUT, "a/", "");
        end(places[i], feeds[i]);
    }
}

static void one_key_is_not_its_neighbours(void **state)
{
    (void)state;
    debros_feed feed = watch(client, (debros_watch){.key = bytes("one"), .exact = true});
    run(debros_kv_put, "one more", "1");
    run(debros_kv_put, "on", "2");
    run(debros_kv_put, "one", "3");
    expect(client, feed, DEBROS_EVENT_PUT, "one", "3");
    end(client, feed);
}

/* Whoever has lost its feed goes on behind the last event that it has seen. */
static void a_watch_begins_behind_a_version(void **state)
{
    (void)state;
    const debros_event *event;
    uint8_t version[16];
    debros_feed feed = watch(client, (debros_watch){.key = bytes("v/")});
    run(debros_kv_put, "v/1", "1");
    run(debros_kv_delete, "v/1", "");
    run(debros_kv_put, "v/2", "2");
    do {
        assert_int_equal(debros_next(client, feed, &event, 20000), 0);
    } while (event->type != DEBROS_EVENT_DELETE);
    debros_bytes after = {version, event->pair->version.len};
    memcpy(version, event->pair->version.data, after.len);
    end(client, feed);
    run(debros_kv_put, "v/3", "3");
    feed = watch(node, (debros_watch){.key = bytes("v/"), .after = after});
    expect(node, feed, DEBROS_EVENT_PUT, "v/2", "2");
    expect(node, feed, DEBROS_EVENT_PUT, "v/3", "3");
    end(node, feed);
}

/* The log of changes begins with the node's life: what was before is for a list. */
static void a_version_that_is_too_old_says_so(void **state)
{
    (void)state;
    const uint8_t first[12] = {0};
    const debros_event *event;
    debros_feed feed = watch(
        client, (debros_watch){.key = bytes("o"), .after = {first, sizeof(first)}});
    assert_int_equal(debros_next(client, feed, &event, 20000), 0);
    assert_int_equal(event->type, DEBROS_EVENT_LIST_AGAIN);
    run(debros_kv_put, "o", "1");
    expect(client, feed, DEBROS_EVENT_PUT, "o", "1");
    end(client, feed);
}

/* Nobody takes its events for a while: the latest states come, and no queue grows. */
static void who_is_slow_gets_the_latest_state(void **state)
{
    (void)state;
    enum { WRITES = 3000, KEYS = 3 };
    static debros_kv puts[WRITES];
    static char values[WRITES][12];
    const debros_event *event;
    char last[KEYS][8] = {""};
    size_t n = 0;
    debros_feed feed = watch(node, (debros_watch){.key = bytes("s")});
    for (int i = 0; i < WRITES; i++) {
        static const char *const keys[KEYS] = {"s0", "s1", "s2"};
        snprintf(values[i], sizeof(values[i]), "%d", i);
        puts[i] = (debros_kv){.key = bytes(keys[i % KEYS]), .value = bytes(values[i])};
        assert_int_equal(debros_kv_put(node, &puts[i], NULL), 0);
    }
    for (int i = 0; i < WRITES; i++) {
        assert_int_equal(debros_wait(node, &puts[i].base), 0);
        debros_release(node, &puts[i].base);
    }
    while (strcmp(last[KEYS - 1], values[WRITES - 1]) != 0) {
        assert_int_equal(debros_next(node, feed, &event, 20000), 0);
        assert_int_equal(event->type, DEBROS_EVENT_PUT);
        char *value = last[event->pair->key.data[1] - '0'];
        memcpy(value, event->pair->value.data, event->pair->value.len);
        value[event->pair->value.len] = '\0';
        n++;
    }
    assert_string_equal(last[0], values[WRITES - 3]);
    assert_string_equal(last[1], values[WRITES - 2]);
    assert_true(n <= 1024 + KEYS);
    end(node, feed);
}

static void what_cannot_be_watched_is_refused(void **state)
{
    (void)state;
    static const uint8_t long_key[1025] = {1};
    static const uint8_t no_version[3] = {1};
    debros_watch req = {.key = {long_key, sizeof(long_key)}};
    assert_int_equal(debros_kv_watch(client, &req, NULL), DEBROS_ELIMIT);
    req = (debros_watch){.exact = true};
    assert_int_equal(debros_kv_watch(client, &req, NULL), DEBROS_EINVAL);
    req = (debros_watch){.after = {no_version, sizeof(no_version)}};
    assert_int_equal(debros_kv_watch(client, &req, NULL), DEBROS_EINVAL);
    req = (debros_watch){.ns = "nobody-made-it"};
    assert_int_equal(debros_kv_watch(client, &req, NULL), 0);
    assert_int_equal(debros_wait(client, &req.base), DEBROS_ENOTFOUND);
    assert_int_equal(req.feed, 0);
    debros_release(client, &req.base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(changes_are_told_as_they_come),
        cmocka_unit_test(one_key_is_not_its_neighbours),
        cmocka_unit_test(a_watch_begins_behind_a_version),
        cmocka_unit_test(a_version_that_is_too_old_says_so),
        cmocka_unit_test(who_is_slow_gets_the_latest_state),
        cmocka_unit_test(what_cannot_be_watched_is_refused),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
