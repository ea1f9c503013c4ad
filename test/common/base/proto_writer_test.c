#include "test.h"

#include "base/proto.h"
#include "base/proto_writer.h"
#include "proto_message.pb-c.h"

enum { NUMBER = 1, DATA, TEXT, MANY, INNER };

#define DATA_MAX 16384u /* the first length that needs three bytes */

static void check_as_protobuf_c(uint64_t number, size_t len)
{
    static uint8_t data[DATA_MAX] = {1, 2, 3};
    static uint8_t memory[DATA_MAX + 64];
    TestInner inner = TEST_INNER__INIT;
    TestInner *inners[] = {&inner};
    TestMessage message = TEST_MESSAGE__INIT;
    inner.has_value = true;
    inner.value = 300;
    message.number = number;
    message.has_data = true;
    message.data = dbr_proto_bytes(dbr_bytes(data, len));
    message.inner = inners;
    message.n_inner = 1;
    struct dbr_buf expected = {0};
    dbr_proto_pack(&message.base, &expected);

    size_t size = dbr_proto_number_size(number) + dbr_proto_bytes_size(len) +
                  dbr_proto_bytes_size(dbr_proto_number_size(inner.value));
    assert_int_equal(size, expected.len);
    uint8_t *at = memory + size;
    dbr_proto_put_number(&at, 1, inner.value);
    dbr_proto_put_length(&at, INNER, memory + size);
    dbr_proto_put_bytes(&at, DATA, data, len);
    dbr_proto_put_number(&at, NUMBER, number);
    assert_ptr_equal(at, memory);
    assert_memory_equal(memory, expected.data, size);
    dbr_buf_finish(&expected);
}

static void the_bytes_are_those_of_protobuf_c(void **state)
{
    (void)state;
    for (unsigned bit = 0; bit < 64; bit++) {
        check_as_protobuf_c(UINT64_C(1) << bit, 0);
        check_as_protobuf_c(UINT64_MAX >> bit, 127);
    }
    check_as_protobuf_c(1, 128);
    check_as_protobuf_c(1, DATA_MAX - 1);
    check_as_protobuf_c(1, DATA_MAX);
}

static void zero_and_empty_fields_are_left_out(void **state)
{
    (void)state;
    uint8_t memory[3];
    uint8_t *at = memory + sizeof(memory);
    dbr_proto_put_number(&at, NUMBER, 0);
    dbr_proto_put_nonempty(&at, TEXT, NULL, 0);
    dbr_proto_put_nonempty(&at, DATA, "a", 1);
    assert_ptr_equal(at, memory);
    assert_memory_equal(memory, "\x12\x01\x61", sizeof(memory));
    assert_int_equal(dbr_proto_number_size(0), 0);
    assert_int_equal(dbr_proto_nonempty_size(0), 0);
    assert_int_equal(dbr_proto_nonempty_size(1), sizeof(memory));
}

static void the_lowest_of_eight_bytes_comes_first(void **state)
{
    (void)state;
    uint8_t memory[DBR_PROTO_FIXED64_SIZE];
    uint8_t *at = memory + sizeof(memory);
    dbr_proto_put_fixed64(&at, 15, UINT64_C(0x0807060504030201));
    assert_ptr_equal(at, memory);
    assert_memory_equal(memory, "\x79\x01\x02\x03\x04\x05\x06\x07\x08", sizeof(memory));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_bytes_are_those_of_protobuf_c),
        cmocka_unit_test(zero_and_empty_fields_are_left_out),
        cmocka_unit_test(the_lowest_of_eight_bytes_comes_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
