/* Answers as protobuf-c writes and reads them, and as we do. */
#include "command/codec/reply.h"

#include "base/alloc.h"
#include "base/proto.h"
#include "base/rng.h"
#include "command/codec/pb.h"
#include "test.h"

#define COLUMNS 3
#define ROWS    5
#define CELLS   (COLUMNS * ROWS)

static const char *const columns[COLUMNS] = {"a", "", "a longer name"};
static const char *const types[COLUMNS] = {"", "INTEGER", "TEXT"};

/* Numbers of all lengths, on both sides of 0. */
static int64_t any_number(struct dbr_rng *rng)
{
    uint64_t n = dbr_rng_u64(rng) >> (dbr_rng_u64(rng) % 64);
    return (int64_t)(dbr_rng_u64(rng) % 2 == 0 ? n : ~n);
}

static debros_value any_value(struct dbr_rng *rng)
{
    static const uint8_t bytes[300] = "some text \0 and more";
    debros_value value = {.type = (enum debros_value_type)(dbr_rng_u64(rng) % 5)};
    if (value.type == DEBROS_INTEGER) {
        value.as.integer = any_number(rng);
    } else if (value.type == DEBROS_REAL) {
        value.as.real = (double)any_number(rng) / 3;
    } else if (value.type != DEBROS_NULL) {
        value.as.bytes = dbr_bytes(bytes, dbr_rng_u64(rng) % sizeof(bytes));
    }
    return value;
}

static void assert_value(const DbrPb__Value *a, const debros_value *b)
{
    ProtobufCBinaryData bytes = a->text;
    switch (b->type) {
    case DEBROS_NULL:
        assert_int_equal(a->kind_case, DBR_PB__VALUE__KIND__NOT_SET);
        return;
    case DEBROS_INTEGER:
        assert_int_equal(a->kind_case, DBR_PB__VALUE__KIND_INTEGER);
        assert_true(a->integer == b->as.integer);
        return;
    case DEBROS_REAL:
        assert_int_equal(a->kind_case, DBR_PB__VALUE__KIND_REAL);
        assert_true(a->real == b->as.real);
        return;
    case DEBROS_TEXT:
        assert_int_equal(a->kind_case, DBR_PB__VALUE__KIND_TEXT);
        break;
    case DEBROS_BLOB:
        assert_int_equal(a->kind_case, DBR_PB__VALUE__KIND_BLOB);
        bytes = a->blob;
        break;
    }
    assert_int_equal(bytes.len, b->as.bytes.len);
    assert_memory_equal(bytes.data, b->as.bytes.data, bytes.len);
}

/* Theirs reads what ours wrote, and writes it to the byte; ours reads that. */
static void both_say_the_same(void **state)
{
    (void)state;
    struct dbr_rng rng;
    dbr_rng_seed(&rng, 1);
    for (int round = 0; round < 300; round++) {
        debros_value cells[CELLS];
        for (size_t i = 0; i < CELLS; i++) {
            cells[i] = any_value(&rng);
        }
        debros_result results[2] = {{columns, types, cells, COLUMNS, ROWS,
                                     any_number(&rng), any_number(&rng)},
                                    {.rows_affected = round % 3}};
        struct dbr_sql_reply reply = {.status = -(round % 4),
                                      .reason = round % 5 * 1000,
                                      .detail = round % 2 == 0 ? "" : "words",
                                      .failed = (size_t)round % 3,
                                      .index = (uint64_t)any_number(&rng),
                                      .results = results,
                                      .n_results = (size_t)round % 3};
        struct dbr_buf ours = {0};
        struct dbr_buf theirs = {0};
        struct dbr_arena arena;
        dbr_arena_init(&arena, 0);
        dbr_sql_reply_encode(&ours, (uint64_t)round, &reply);
        DbrPb__Frame *frame = dbr_proto_unpack(&dbr_pb__frame__descriptor, &arena,
                                               dbr_bytes(ours.data, ours.len));
        assert_non_null(frame);
        assert_int_equal(frame->id, round);
        assert_int_equal(frame->reply->n_results, reply.n_results);
        assert_int_equal(frame->reply->status, reply.status);
        assert_int_equal(frame->reply->reason, reply.reason);
        for (size_t i = 0; i < CELLS && reply.n_results > 0; i++) {
            assert_value(frame->reply->results[0]->cells[i], &cells[i]);
        }
        dbr_proto_pack(&frame->base, &theirs);
        assert_int_equal(theirs.len, ours.len);
        assert_memory_equal(theirs.data, ours.data, ours.len);
        struct dbr_sql_reply *back = NULL;
        uint64_t id = 0;
        assert_int_equal(
            dbr_sql_reply_decode(&back, &id, dbr_bytes(theirs.data, theirs.len)), 1);
        dbr_buf_clear(&theirs);
        dbr_sql_reply_encode(&theirs, id, back);
        assert_int_equal(theirs.len, ours.len);
        assert_memory_equal(theirs.data, ours.data, ours.len);
        dbr_sql_reply_destroy(back);
        dbr_arena_finish(&arena);
        dbr_buf_finish(&ours);
        dbr_buf_finish(&theirs);
    }
}

/* Cut anywhere, or with one bit flipped, it is an answer, none, or malformed. */
static void what_is_damaged_does_no_harm(void **state)
{
    (void)state;
    debros_value cells[CELLS] = {
        {.type = DEBROS_TEXT, .as.bytes = dbr_bytes("text", 4)},
        {.type = DEBROS_REAL, .as.real = 0.5},
        {.type = DEBROS_INTEGER, .as.integer = -1}};
    debros_result result = {columns, types, cells, COLUMNS, ROWS, 1, 2};
    struct dbr_sql_reply reply = {.detail = "x", .results = &result, .n_results = 1};
    struct dbr_buf buf = {0};
    struct dbr_sql_reply *back = NULL;
    uint64_t id;
    int n_good = 0;
    dbr_sql_reply_encode(&buf, 300, &reply);
    for (size_t i = 0; i < 9 * buf.len; i++) {
        uint8_t *copy = dbr_memdup(buf.data, buf.len); /* sanitizers see its end */
        size_t len = i < buf.len ? i : buf.len;
        if (i >= buf.len) {
            copy[(i - buf.len) / 8] ^= (uint8_t)(1 << i % 8);
        }
        uint8_t *exact = dbr_memdup(copy, len);
        int got = dbr_sql_reply_decode(&back, &id, dbr_bytes(exact, len));
        assert_true(got == 1 || got == 0 || got == DEBROS_EPROTO);
        if (got == 1) {
            n_good++;
            dbr_sql_reply_destroy(back);
        }
        dbr_free(exact);
        dbr_free(copy);
    }
    assert_in_range(n_good, 1, 8 * buf.len - 1);
    dbr_buf_finish(&buf);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_say_the_same),
        cmocka_unit_test(what_is_damaged_does_no_harm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
