#include "pubsub/recent.h"

#include "test.h"

static struct dbr_recent_message *add(struct dbr_recent *recent, size_t size,
                                      dbr_time now)
{
    static uint8_t payload[5000];
    struct dbr_pubsub_message message = {.session = 1,
                                         .number = 1,
                                         .place = 1,
                                         .ns = dbr_bytes_str("x"),
                                         .topic = dbr_bytes_str("a.b"),
                                         .payload = dbr_bytes(payload, size)};
    struct dbr_recent_message *post = dbr_recent_add(recent, &message, true, now);
    assert_int_equal(message.position, post->position);
    return post;
}

static void posts_have_positions_and_frames(void **state)
{
    struct dbr_recent recent;
    struct dbr_pubsub_frame frame;
    struct dbr_arena arena;
    (void)state;
    dbr_recent_init(&recent, 1u << 20);
    dbr_arena_init(&arena, 0);
    for (uint64_t i = 1; i <= 200; i++) {
        assert_int_equal(add(&recent, i, 10 * i)->position, i);
    }
    const struct dbr_recent_message *post = dbr_recent_at(&recent, 150);
    assert_true(dbr_bytes_equal(post->topic, dbr_bytes_str("a.b")));
    assert_int_equal(dbr_pubsub_frame_decode(&frame, &arena, post->bytes), 0);
    assert_int_equal(frame.message.position, 150);
    assert_int_equal(frame.message.payload.len, 150);
    assert_null(dbr_recent_at(&recent, 0));
    assert_null(dbr_recent_at(&recent, 201));
    assert_int_equal(dbr_recent_since(&recent, 0), 1);
    assert_int_equal(dbr_recent_since(&recent, 1500), 150);
    assert_int_equal(dbr_recent_since(&recent, 1501), 151);
    assert_int_equal(dbr_recent_since(&recent, 9999), 201);
    dbr_arena_finish(&arena);
    dbr_recent_finish(&recent);
}

static void the_oldest_go_and_the_newest_stays(void **state)
{
    struct dbr_recent recent;
    (void)state;
    dbr_recent_init(&recent, 4000);
    for (uint64_t i = 1; i <= 50; i++) {
        add(&recent, 900, i);
        assert_true(recent.size <= 4000);
    }
    assert_null(dbr_recent_at(&recent, 40));
    assert_non_null(dbr_recent_at(&recent, 48));
    add(&recent, 5000, 51); /* larger than all */
    assert_int_equal(recent.first, 51);
    assert_non_null(dbr_recent_at(&recent, 51));
    dbr_recent_finish(&recent);
}

/* The numbers grow longer on the way, and heads leave the ring before their followers. */
static void a_follower_has_the_frame_that_it_would_have_alone(void **state)
{
    (void)state;
    static uint8_t payload[3000];
    uint8_t room[DBR_RECENT_ROOM];
    struct dbr_recent recent;
    struct dbr_pubsub_message message = {.session = 1,
                                         .number = 50,
                                         .place = 1,
                                         .pause_ms = DBR_PUBSUB_NO_PAUSE,
                                         .ns = dbr_bytes_str("x"),
                                         .topic = dbr_bytes_str("a.b")};
    size_t n_followers = 0;
    for (size_t i = 0; i < sizeof(payload); i++) {
        payload[i] = (uint8_t)i;
    }
    dbr_recent_init(&recent, 100000);
    assert_non_null(dbr_recent_add(&recent, &message, true, 5));
    for (size_t i = 2; i < 2000; i++) {
        message.number++;
        message.place++;
        message.payload = dbr_bytes(payload + i % 50, i % 400 == 0 ? 2900 : i % 30);
        n_followers += dbr_recent_add_next(&recent, &message, 5)->head != NULL;
    }
    assert_true(n_followers > 1500 && recent.first > 1000 && recent.size <= recent.max);
    for (uint64_t i = recent.first; i < recent.next; i++) {
        struct dbr_pubsub_frame frame = {.type = DBR_PUBSUB_MESSAGE, .message = message};
        struct dbr_buf alone = {0};
        frame.message.position = frame.message.place = i;
        frame.message.number = i + 49;
        frame.message.payload = dbr_bytes(payload + i % 50, i % 400 == 0 ? 2900 : i % 30);
        assert_int_equal(dbr_pubsub_frame_encode(&alone, &frame), 0);
        assert_true(dbr_bytes_equal(dbr_recent_frame(room, dbr_recent_at(&recent, i)),
                                    dbr_bytes(alone.data, alone.len)));
        dbr_buf_finish(&alone);
    }
    dbr_recent_finish(&recent);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(posts_have_positions_and_frames),
        cmocka_unit_test(a_follower_has_the_frame_that_it_would_have_alone),
        cmocka_unit_test(the_oldest_go_and_the_newest_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
