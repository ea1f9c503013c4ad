/* Feeds by themselves: their queues, and what becomes of what has no room. */
#include "runtime/calls/feed.h"

#include <stdio.h>

#include "base/alloc.h"
#include "base/series.h"
#include "runtime/node.h"
#include "test.h"

static struct dbr_feeds feeds;
static struct dbr_mutex lock = DBR_MUTEX_INIT;
static char got[4096]; /* "SIZE;" of a message, "-COUNT;" of dropped ones, "#STATUS;" */
static int ran;

static void take(void *data, const debros_event *event)
{
    size_t len = strlen(got);
    (void)data;
    ran++;
    if (event->type == DEBROS_EVENT_MESSAGE) {
        snprintf(got + len, sizeof(got) - len, "%d;", (int)event->count);
    } else if (event->type == DEBROS_EVENT_DROPPED) {
        snprintf(got + len, sizeof(got) - len, "-%d;", (int)event->count);
    } else {
        snprintf(got + len, sizeof(got) - len, "#%d;", event->status);
    }
}

static debros_feed create(enum debros_overflow overflow, uint32_t events, uint64_t bytes)
{
    const debros_pubsub req = {.event = take,
                               .overflow = overflow,
                               .queue_events = events,
                               .queue_bytes = bytes};
    return dbr_feed_create(&feeds, &req)->id;
}

static bool push(debros_feed feed, int count, size_t size)
{
    struct dbr_event *event = dbr_event_create(DEBROS_EVENT_MESSAGE, feed, size);
    event->event.count = (uint64_t)count;
    return dbr_feeds_push(&feeds, event);
}

static void assert_told(const char *text)
{
    dbr_mutex_lock(&lock);
    while (!dbr_list_is_empty(&feeds.ready)) {
        assert_in_range(dbr_feeds_deliver(&feeds, &lock, SIZE_MAX), 0, DBR_FEED_TURN);
    }
    dbr_mutex_unlock(&lock);
    assert_string_equal(got, text);
    got[0] = '\0';
}

static int set_up(void **state)
{
    (void)state;
    dbr_feeds_init(&feeds);
    got[0] = '\0';
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    dbr_feeds_finish(&feeds);
    return 0;
}

static void nothing_comes_before_it_is_open(void **state)
{
    (void)state;
    debros_feed feed = create(DEBROS_DROP_OLDEST, 0, 0);
    assert_true(push(feed, 1, 0));
    assert_told("");
    dbr_feed_open(&feeds, feed, true);
    assert_told("1;");
    debros_feed failed = create(DEBROS_DROP_OLDEST, 0, 0);
    dbr_feed_open(&feeds, failed, false);
    assert_false(push(failed, 1, 0)); /* there is no such feed */
}

static void the_oldest_go_and_are_told_in_their_place(void **state)
{
    (void)state;
    debros_feed feed = create(DEBROS_DROP_OLDEST, 3, 0);
    dbr_feed_open(&feeds, feed, true);
    for (int i = 1; i <= 10; i++) {
        assert_true(push(feed, i, 0));
    }
    assert_told("-7;8;9;10;");
    assert_true(push(feed, 11, 0));
    assert_told("11;");
}

static void the_newest_go_and_are_told_in_their_place(void **state)
{
    (void)state;
    debros_feed feed = create(DEBROS_DROP_NEWEST, 3, 0);
    dbr_feed_open(&feeds, feed, true);
    for (int i = 1; i <= 10; i++) {
        assert_true(push(feed, i, 0));
    }
    assert_told("1;2;3;-7;");
    assert_true(push(feed, 11, 0));
    assert_told("11;");
}

/* One that is larger than all fits alone. */
static void bytes_are_counted(void **state)
{
    (void)state;
    debros_feed feed = create(DEBROS_DROP_OLDEST, 0, 3000);
    dbr_feed_open(&feeds, feed, true);
    for (int i = 1; i <= 5; i++) {
        assert_true(push(feed, i, 1000));
    }
    assert_told("-3;4;5;");
    assert_true(push(feed, 6, 5000));
    assert_told("6;");
}

/* The limit is one of events, or of bytes. */
static void granted_events_exceed_the_limit_for_a_while(void **state)
{
    (void)state;
    for (int k = 0; k < 2; k++) {
        debros_feed feed = create(DEBROS_DROP_OLDEST, k == 0 ? 2 : 0, k == 0 ? 0 : 3000);
        dbr_feed_open(&feeds, feed, true);
        for (int i = 1; i <= 4; i++) {
            struct dbr_event *event = dbr_event_create(DEBROS_EVENT_MESSAGE, feed, 1000);
            event->event.count = (uint64_t)i;
            event->is_granted = true;
            assert_true(dbr_feeds_push(&feeds, event));
        }
        assert_true(push(feed, 5, 1000));
        assert_told("-1;2;3;4;5;");
        assert_true(push(feed, 6, 1000) && push(feed, 7, 1000) && push(feed, 8, 1000));
        assert_told("-1;7;8;");
    }
}

static void a_full_one_closes_if_it_shall(void **state)
{
    (void)state;
    debros_feed feed = create(DEBROS_CLOSE_WHEN_FULL, 2, 0);
    dbr_feed_open(&feeds, feed, true);
    assert_true(push(feed, 1, 0) && push(feed, 2, 0));
    assert_false(push(feed, 3, 0));
    assert_false(push(feed, 4, 0));
    assert_told("1;2;#-18;");
    assert_null(feeds.all);
}

/* Neither keeps the other one waiting for more than its turn. */
static void feeds_take_turns(void **state)
{
    (void)state;
    debros_feed a = create(DEBROS_DROP_OLDEST, 0, 0);
    debros_feed b = create(DEBROS_DROP_OLDEST, 0, 0);
    dbr_feed_open(&feeds, a, true);
    dbr_feed_open(&feeds, b, true);
    for (int i = 0; i < 100; i++) {
        push(a, 1, 0);
    }
    push(b, 2, 0);
    dbr_mutex_lock(&lock);
    assert_int_equal(dbr_feeds_deliver(&feeds, &lock, SIZE_MAX), 64);
    assert_int_equal(dbr_feeds_deliver(&feeds, &lock, SIZE_MAX), 1);
    assert_int_equal(dbr_feeds_deliver(&feeds, &lock, 10), 10);
    assert_int_equal(dbr_feeds_deliver(&feeds, &lock, SIZE_MAX), 26);
    dbr_mutex_unlock(&lock);
    assert_true(dbr_list_is_empty(&feeds.ready));
}

static void the_end_comes_once(void **state)
{
    (void)state;
    debros_feed feed = create(DEBROS_DROP_OLDEST, 0, 0);
    dbr_feed_open(&feeds, feed, true);
    push(feed, 1, 0);
    dbr_feeds_end_all(&feeds, DEBROS_ECANCELED, "over");
    dbr_feeds_end_all(&feeds, DEBROS_EIO, "again");
    assert_told("1;#-5;");
    dbr_feeds_end_all(&feeds, DEBROS_EIO, "again");
    assert_told("");
}

/* Three messages with the payloads "a", "bb" and "ccc". */
static void push_series(debros_feed feed, uint64_t first)
{
    struct data {
        debros_message message;
        struct dbr_series series;
        uint8_t bytes[8];
    };
    struct dbr_event *event =
        dbr_event_create(DEBROS_EVENT_MESSAGE, feed, sizeof(struct data));
    struct data *data = (struct data *)(void *)event->data;
    *data = (struct data){.message = {.number = first, .payload = {data->bytes, 1}},
                          .series = {.n = 2, .payload_len = 5},
                          .bytes = {'a', 2, 'b', 'b', 3, 'c', 'c', 'c'}};
    dbr_reader_init(&data->series.rest, dbr_bytes(data->bytes + 1, 7));
    event->event.message = &data->message;
    event->series = &data->series;
    assert_true(dbr_feeds_push(&feeds, event));
}

static void assert_message(const debros_event *event, uint64_t number, const char *text)
{
    assert_int_equal(event->type, DEBROS_EVENT_MESSAGE);
    assert_int_equal(event->message->number, number);
    assert_true(dbr_bytes_equal(event->message->payload, dbr_bytes_str(text)));
}

static void a_series_counts_as_its_messages(void **state)
{
    (void)state;
    const debros_pubsub req = {.queue_events = 4};
    struct dbr_feed *feed = dbr_feed_create(&feeds, &req);
    dbr_feed_open(&feeds, feed->id, true);
    push_series(feed->id, 1);
    const debros_event *held = dbr_feed_next(&feeds, feed);
    push_series(feed->id, 4);
    push_series(feed->id, 7);
    assert_message(held, 1, "a"); /* the rest of its series was dropped meanwhile */
    const debros_event *dropped = dbr_feed_next(&feeds, feed);
    assert_true(dropped->type == DEBROS_EVENT_DROPPED && dropped->count == 4);
    assert_int_equal(feeds.dropped_messages, 4);
    assert_message(dbr_feed_next(&feeds, feed), 6, "ccc");
    assert_message(dbr_feed_next(&feeds, feed), 7, "a");
    assert_message(dbr_feed_next(&feeds, feed), 8, "bb");
    assert_message(dbr_feed_next(&feeds, feed), 9, "ccc");
    assert_true(dbr_feed_next(&feeds, feed) == NULL && feed->size == 0);
    push_series(feed->id, 10);
    held = dbr_feed_next(&feeds, feed);
    dbr_feed_close(&feeds, feed);
    assert_non_null(feed->taken);
    assert_message(held, 10, "a");
    assert_int_equal(dbr_feed_next(&feeds, feed)->type, DEBROS_EVENT_CLOSED);
}

static void a_dropped_gap_counts_as_its_messages(void **state)
{
    (void)state;
    for (int oldest = 0; oldest <= 1; oldest++) {
        debros_feed feed = create(oldest ? DEBROS_DROP_OLDEST : DEBROS_DROP_NEWEST, 1, 0);
        struct dbr_event *gap = dbr_event_create(DEBROS_EVENT_GAP, feed, 0);
        gap->event.count = 40;
        dbr_feed_open(&feeds, feed, true);
        assert_true(push(feed, 5, 0) && dbr_feeds_push(&feeds, gap) && push(feed, 6, 0));
        assert_told(oldest ? "-41;6;" : "5;-41;");
    }
    assert_int_equal(feeds.dropped_messages, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nothing_comes_before_it_is_open, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_oldest_go_and_are_told_in_their_place, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_newest_go_and_are_told_in_their_place, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(bytes_are_counted, set_up, tear_down),
        cmocka_unit_test_setup_teardown(granted_events_exceed_the_limit_for_a_while,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_series_counts_as_its_messages, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_full_one_closes_if_it_shall, set_up, tear_down),
        cmocka_unit_test_setup_teardown(feeds_take_turns, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_end_comes_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_dropped_gap_counts_as_its_messages, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
