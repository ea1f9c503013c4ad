#include "pubsub/wire/message_pb.h"

#include "base/rng.h"
#include "test.h"

#define ROUNDS 2000

static struct dbr_rng rng;
static uint8_t noise[300];

static debros_bytes some(size_t max)
{
    return dbr_bytes(noise, dbr_rng_below(&rng, max + 1));
}

/* Of any size, and often 0. */
static uint64_t number(void)
{
    return dbr_rng_u64(&rng) >> (dbr_rng_below(&rng, 65) % 64) >> 1;
}

static struct dbr_pubsub_frame some_message(struct dbr_pubsub_header *headers)
{
    static const char *const topics[] = {"a", "orders.eu.new", "x.y"};
    const uint8_t key[DBR_PUBLIC_KEY_SIZE] = {1};
    bool is_publish = dbr_rng_below(&rng, 2) == 0;
    struct dbr_pubsub_frame frame = {.type = is_publish ? DBR_PUBSUB_PUBLISH
                                                        : DBR_PUBSUB_MESSAGE};
    struct dbr_pubsub_message *m = &frame.message;
    m->position = number();
    m->session = dbr_rng_u64(&rng);
    m->number = number() | 1;
    m->place = 1 + dbr_rng_below(&rng, m->number);
    m->time_ms = number();
    m->pause_ms = number();
    m->ns = dbr_bytes_str("default");
    m->topic = dbr_bytes_str(topics[dbr_rng_below(&rng, 3)]);
    m->n_headers = dbr_rng_below(&rng, 4);
    m->headers = headers;
    for (size_t i = 0; i < m->n_headers; i++) {
        headers[i] = (struct dbr_pubsub_header){dbr_bytes_str("name"), some(300)};
    }
    if (!is_publish) {
        dbr_peer_id_from_key(&m->author, key);
    }
    return frame;
}

static void assert_same(const struct dbr_pubsub_message *a,
                        const struct dbr_pubsub_message *b)
{
    assert_int_equal(a->position, b->position);
    assert_int_equal(a->session, b->session);
    assert_int_equal(a->number, b->number);
    assert_int_equal(a->place, b->place);
    assert_int_equal(a->time_ms, b->time_ms);
    assert_int_equal(a->pause_ms, b->pause_ms);
    assert_true(dbr_peer_id_equal(&a->author, &b->author));
    assert_true(dbr_bytes_equal(a->topic, b->topic) && dbr_bytes_equal(a->ns, b->ns));
    assert_int_equal(a->n_headers, b->n_headers);
    for (size_t i = 0; i < a->n_headers; i++) {
        assert_true(dbr_bytes_equal(a->headers[i].value, b->headers[i].value));
    }
}

/* message.c writes exactly the same bytes as protobuf-c. */
static void both_write_the_same(void **state)
{
    (void)state;
    dbr_rng_seed(&rng, 1);
    dbr_rng_fill(&rng, noise, sizeof(noise));
    for (int i = 0; i < ROUNDS; i++) {
        struct dbr_pubsub_header headers[4];
        struct dbr_pubsub_frame in = some_message(headers);
        struct dbr_pubsub_frame out;
        struct dbr_buf a = {0};
        struct dbr_buf b = {0};
        struct dbr_arena arena;
        dbr_arena_init(&arena, 0);
        assert_int_equal(dbr_pubsub_frame_encode(&a, &in), 0);
        assert_int_equal(dbr_message_pb_write(&b, &in), 0);
        assert_int_equal(a.len, b.len);
        assert_memory_equal(a.data, b.data, a.len);
        assert_int_equal(dbr_pubsub_frame_decode(&out, &arena, dbr_bytes(a.data, a.len)),
                         0);
        assert_int_equal(out.type, in.type);
        assert_same(&out.message, &in.message);
        dbr_arena_finish(&arena);
        dbr_buf_finish(&a);
        dbr_buf_finish(&b);
    }
}

/* protobuf-c skips a field of a later version. */
static void unknown_fields_are_left_to_protobuf(void **state)
{
    struct dbr_pubsub_header headers[4];
    struct dbr_pubsub_frame in = some_message(headers);
    struct dbr_pubsub_frame out;
    struct dbr_buf bytes = {0};
    struct dbr_arena arena;
    (void)state;
    dbr_arena_init(&arena, 0);
    in.message.headers = NULL;
    in.message.n_headers = 0;
    assert_int_equal(dbr_pubsub_frame_encode(&bytes, &in), 0);
    assert_in_range(bytes.len, 10, 120);
    dbr_buf_u8(&bytes, 15 << 3); /* field 15: 1 */
    dbr_buf_u8(&bytes, 1);
    bytes.data[0] += 2; /* the lengths of the frame and of the message */
    bytes.data[2] += 2;
    assert_int_equal(
        dbr_pubsub_frame_decode(&out, &arena, dbr_bytes(bytes.data, bytes.len)), 0);
    assert_same(&out.message, &in.message);
    dbr_arena_finish(&arena);
    dbr_buf_finish(&bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_write_the_same),
        cmocka_unit_test(unknown_fields_are_left_to_protobuf),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
