#include "command/codec/statement.h"

#include "base/proto.h"
#include "command/codec.h"
#include "command/codec/pb.h"
#include "test.h"

static void protobuf_c_reads_and_writes_the_same(void **state)
{
    (void)state;
    static const uint8_t blob[300] = {1, 2};
    const debros_value params[] = {{DEBROS_INTEGER, .as.integer = INT64_MIN},
                                   {DEBROS_REAL, .as.real = -0.5},
                                   {DEBROS_BLOB, .as.bytes = {blob, sizeof(blob)}},
                                   {DEBROS_NULL},
                                   {DEBROS_TEXT},
                                   {DEBROS_INTEGER}};
    debros_statement statement = {"SELECT 1", params, DBR_COUNT(params)};
    struct dbr_arena arena;
    struct dbr_buf theirs = {0};
    dbr_arena_init(&arena, 0);
    debros_bytes ours = dbr_sql_statement_encode(&arena, &statement);
    DbrPb__Statement *message =
        dbr_proto_unpack(&dbr_pb__statement__descriptor, &arena, ours);
    assert_int_equal(message->n_params, DBR_COUNT(params));
    assert_int_equal(message->params[0]->integer, INT64_MIN);
    assert_true(message->params[1]->real == -0.5);
    assert_memory_equal(message->params[2]->blob.data, blob, sizeof(blob));
    assert_int_equal(message->params[4]->kind_case, DBR_PB__VALUE__KIND_TEXT);
    dbr_proto_pack(&message->base, &theirs);
    assert_true(dbr_bytes_equal(ours, dbr_bytes(theirs.data, theirs.len)));
    statement = (debros_statement){0};
    assert_int_equal(dbr_sql_statement_decode(&statement, &arena, ours, true), 0);
    assert_true(dbr_bytes_equal(ours, dbr_sql_statement_encode(&arena, &statement)));
    dbr_buf_finish(&theirs);
    dbr_arena_finish(&arena);
}

static int decode(const void *data, size_t len, bool is_strict)
{
    struct dbr_arena arena;
    debros_statement statement;
    dbr_arena_init(&arena, 0);
    int err =
        dbr_sql_statement_decode(&statement, &arena, dbr_bytes(data, len), is_strict);
    dbr_arena_finish(&arena);
    return err;
}

static void only_entries_refuse_unknown_fields(void **state)
{
    (void)state;
    assert_int_equal(decode("\x18\x01", 2, false), 0);
    assert_int_equal(decode("\x18\x01", 2, true), DEBROS_ESTATE);
    assert_int_equal(decode("\x12\x02\x28\x01", 4, false), 0); /* in a value */
    assert_int_equal(decode("\x12\x02\x28\x01", 4, true), DEBROS_ESTATE);
}

static void malformed_statements_are_refused(void **state)
{
    (void)state;
    static uint8_t nulls[2 * (DBR_SQL_MAX_PARAMS + 1)];
    for (size_t i = 0; i < sizeof(nulls); i += 2) {
        nulls[i] = 0x12;
    }
    assert_int_equal(decode(nulls, sizeof(nulls) - 2, false), 0);
    assert_int_equal(decode(nulls, sizeof(nulls), false), DEBROS_EPROTO);
    assert_int_equal(decode("\x0a\x02x", 4, false), DEBROS_EPROTO); /* a NUL */
    assert_int_equal(decode("\x0a\x02x", 3, false), DEBROS_EPROTO);
    assert_int_equal(decode("\x10\x01", 2, false), DEBROS_EPROTO); /* wrong wire types */
    assert_int_equal(decode("\x12\x02\x18\x01", 4, false), DEBROS_EPROTO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(protobuf_c_reads_and_writes_the_same),
        cmocka_unit_test(only_entries_refuse_unknown_fields),
        cmocka_unit_test(malformed_statements_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
