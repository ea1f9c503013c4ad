#include "test.h"

#include "swarm/relay/message.h"

static void expect(enum dbr_relay_protocol protocol,
                   const struct dbr_relay_message *message, debros_bytes head)
{
    struct dbr_relay_message again;
    struct dbr_buf out = {0};
    dbr_relay_message_encode(&out, protocol, message);
    assert_int_equal(out.len, head.len + message->peer.len);
    assert_memory_equal(out.data, head.data, head.len);
    assert_int_equal(
        dbr_relay_message_decode(&again, protocol, dbr_bytes(out.data, out.len)), 0);
    assert_int_equal(again.type, message->type);
    assert_int_equal(again.status, message->status);
    assert_true(dbr_peer_id_equal(&again.peer, &message->peer));
    dbr_buf_finish(&out);
}

/* The two protocols have different numbers for their types and for the status. */
static void the_bytes_are_those_of_libp2p(void **state)
{
    const uint8_t key[32] = {1};
    struct dbr_relay_message connect = {.type = DBR_RELAY_CONNECT};
    const struct dbr_relay_message ok = {.type = DBR_RELAY_STATUS, .status = 100};
    (void)state;
    dbr_peer_id_from_key(&connect.peer, key);
    expect(DBR_RELAY_HOP, &connect, dbr_bytes("\x08\x01\x12\x28\x0a\x26", 6));
    expect(DBR_RELAY_STOP, &connect, dbr_bytes("\x08\x00\x12\x28\x0a\x26", 6));
    expect(DBR_RELAY_HOP, &ok, dbr_bytes("\x08\x02\x28\x64", 4));
    expect(DBR_RELAY_STOP, &ok, dbr_bytes("\x08\x01\x20\x64", 4));
}

static void wrong_messages_are_refused(void **state)
{
    static const char *const wrong[] = {"\x08", "\x08\x03", "\x08\x01",
                                        "\x08\x01\x12\x03\x0a\x01x"};
    struct dbr_relay_message message;
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(wrong); i++) {
        assert_int_equal(
            dbr_relay_message_decode(&message, DBR_RELAY_HOP, dbr_bytes_str(wrong[i])),
            DEBROS_EPROTO);
    }
    assert_int_equal(
        dbr_relay_message_decode(&message, DBR_RELAY_STOP, dbr_bytes_str("\x08\x02")),
        DEBROS_EPROTO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_bytes_are_those_of_libp2p),
        cmocka_unit_test(wrong_messages_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
