#include "pubsub/wire/message.h"

#include <stdlib.h>

#include "test.h"

static struct dbr_arena arena;
static struct dbr_buf bytes;

static int set_up(void **state)
{
    (void)state;
    dbr_arena_init(&arena, 0);
    dbr_buf_init(&bytes);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    dbr_arena_finish(&arena);
    dbr_buf_finish(&bytes);
    return 0;
}

static int pass(struct dbr_pubsub_frame *out, const struct dbr_pubsub_frame *frame)
{
    dbr_buf_clear(&bytes);
    assert_int_equal(dbr_pubsub_frame_encode(&bytes, frame), 0);
    return dbr_pubsub_frame_decode(out, &arena, dbr_bytes(bytes.data, bytes.len));
}

static struct dbr_pubsub_frame message_frame(debros_bytes payload)
{
    static const struct dbr_pubsub_header header = {{(const uint8_t *)"h", 1},
                                                    {(const uint8_t *)"v\0w", 3}};
    struct dbr_pubsub_frame frame = {.type = DBR_PUBSUB_MESSAGE};
    const uint8_t key[DBR_PUBLIC_KEY_SIZE] = {1};
    frame.message = (struct dbr_pubsub_message){.position = 3,
                                                .session = UINT64_MAX,
                                                .number = 5,
                                                .place = 4,
                                                .time_ms = 1790000000000,
                                                .ns = dbr_bytes_str("x"),
                                                .topic = dbr_bytes_str("a.b"),
                                                .headers = &header,
                                                .n_headers = 1,
                                                .payload = payload};
    dbr_peer_id_from_key(&frame.message.author, key);
    return frame;
}

static void messages_of_any_size_arrive(void **state)
{
    static const size_t sizes[] = {0, 1, 65536, DBR_PUBSUB_PAYLOAD_MAX};
    uint8_t *payload = malloc(DBR_PUBSUB_PAYLOAD_MAX + 1);
    struct dbr_pubsub_frame out;
    (void)state;
    for (size_t i = 0; i <= DBR_PUBSUB_PAYLOAD_MAX; i++) {
        payload[i] = (uint8_t)(i * 31);
    }
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct dbr_pubsub_frame in = message_frame(dbr_bytes(payload, sizes[i]));
        assert_int_equal(pass(&out, &in), 0);
        assert_true(bytes.len <= DBR_PUBSUB_FRAME_MAX);
        assert_true(dbr_bytes_equal(out.message.payload, in.message.payload));
        assert_true(dbr_peer_id_equal(&out.message.author, &in.message.author));
        assert_int_equal(out.message.session, UINT64_MAX);
        assert_int_equal(out.message.place, 4);
        assert_int_equal(out.message.headers[0].value.len, 3);
    }
    struct dbr_pubsub_frame large =
        message_frame(dbr_bytes(payload, DBR_PUBSUB_PAYLOAD_MAX + 1));
    assert_int_equal(pass(&out, &large), DEBROS_EPROTO);
    free(payload);
}

static void the_other_frames_arrive(void **state)
{
    const struct dbr_interest interests[] = {
        {.ns = dbr_bytes_str("x"), .pattern = dbr_bytes_str("a.>"), .age_ms = 7},
        {.ns = dbr_bytes_str("y"), .pattern = dbr_bytes_str("b"), .over = true}};
    const struct dbr_topic_count topic = {
        .pattern = dbr_bytes_str("a.*"), .group = dbr_bytes_str("g"), .peers = 3};
    struct dbr_pubsub_frame out;
    struct dbr_pubsub_frame in = {.type = DBR_PUBSUB_HELLO,
                                  .id = 1,
                                  .boot = 2,
                                  .patterns = 3,
                                  .had_boot = 4,
                                  .had_position = 5,
                                  .missing_ms = 6};
    (void)state;
    assert_int_equal(pass(&out, &in), 0);
    assert_memory_equal(&out, &in, sizeof(in));
    in = (struct dbr_pubsub_frame){
        .type = DBR_PUBSUB_INTEREST, .id = 9, .interests = interests, .n_interests = 2};
    assert_int_equal(pass(&out, &in), 0);
    assert_int_equal(out.n_interests, 2);
    assert_int_equal(out.interests[0].age_ms, 7);
    assert_true(out.interests[1].over);
    in = (struct dbr_pubsub_frame){
        .type = DBR_PUBSUB_SYNCED, .id = 9, .status = DEBROS_ELIMIT, .missing_ms = 5};
    assert_int_equal(pass(&out, &in), 0);
    assert_int_equal(out.status, DEBROS_ELIMIT);
    assert_int_equal(out.missing_ms, 5);
    in = (struct dbr_pubsub_frame){
        .type = DBR_PUBSUB_ACK, .id = 9, .subscribers = 2, .peers = 3};
    assert_int_equal(pass(&out, &in), 0);
    assert_int_equal(out.peers, 3);
    in = (struct dbr_pubsub_frame){
        .type = DBR_PUBSUB_LIST, .id = 9, .ns = dbr_bytes_str("x")};
    assert_int_equal(pass(&out, &in), 0);
    in = (struct dbr_pubsub_frame){
        .type = DBR_PUBSUB_TOPICS, .id = 9, .topics = &topic, .n_topics = 1};
    assert_int_equal(pass(&out, &in), 0);
    assert_int_equal(out.topics[0].peers, 3);
}

static void refuse(struct dbr_pubsub_frame in)
{
    struct dbr_pubsub_frame out;
    assert_int_equal(pass(&out, &in), DEBROS_EPROTO);
}

static void wrong_frames_are_refused(void **state)
{
    struct dbr_pubsub_frame out;
    struct dbr_pubsub_frame in = message_frame(dbr_bytes("x", 1));
    (void)state;
    assert_int_equal(pass(&out, &in), 0);
    in.message.topic = dbr_bytes_str("a.*");
    refuse(in);
    in.message.topic = dbr_bytes_str("a");
    in.message.ns = dbr_bytes_str("");
    refuse(in);
    in.message.ns = dbr_bytes_str("x");
    in.message.place = 6; /* above its number */
    refuse(in);
    in.message.place = 0;
    refuse(in);
    refuse((struct dbr_pubsub_frame){.type = DBR_PUBSUB_LIST});
    refuse((struct dbr_pubsub_frame){.type = DBR_PUBSUB_SYNCED, .status = 1});
    assert_int_equal(dbr_pubsub_frame_decode(&out, &arena, dbr_bytes("\x00", 1)),
                     DEBROS_EPROTO);
    assert_int_equal(dbr_pubsub_frame_decode(&out, &arena, dbr_bytes("", 0)),
                     DEBROS_EPROTO);
}

static void headers_have_limits(void **state)
{
    static const uint8_t large[DBR_PUBSUB_HEADERS_SIZE];
    struct dbr_pubsub_header headers[65] = {
        {dbr_bytes_str("n"), dbr_bytes(large, sizeof(large) - 1)}};
    struct dbr_pubsub_message message = message_frame(dbr_bytes("", 0)).message;
    const char *why;
    (void)state;
    message.headers = headers;
    assert_int_equal(dbr_pubsub_check(&message, &why), 0);
    headers[0].value.len++;
    assert_int_equal(dbr_pubsub_check(&message, &why), DEBROS_ELIMIT);
    assert_non_null(strstr(why, "2,048"));
    headers[0].value.len = 0;
    message.n_headers = 64;
    assert_int_equal(dbr_pubsub_check(&message, &why), 0);
    message.n_headers = 65;
    assert_int_equal(dbr_pubsub_check(&message, &why), DEBROS_ELIMIT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(messages_of_any_size_arrive, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_other_frames_arrive, set_up, tear_down),
        cmocka_unit_test_setup_teardown(wrong_frames_are_refused, set_up, tear_down),
        cmocka_unit_test(headers_have_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
