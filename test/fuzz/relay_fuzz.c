/* The messages of circuit relay v2, as HOP and as STOP. */
#include "fuzz.h"

#include "swarm/relay/message.h"

static void check(enum dbr_relay_protocol protocol, debros_bytes bytes)
{
    struct dbr_relay_message message;
    struct dbr_relay_message again;
    struct dbr_buf out = {0};
    if (dbr_relay_message_decode(&message, protocol, bytes) != 0) {
        return;
    }
    dbr_assert((message.type == DBR_RELAY_CONNECT) != dbr_peer_id_is_none(&message.peer));
    dbr_relay_message_encode(&out, protocol, &message);
    dbr_assert(dbr_relay_message_decode(&again, protocol, dbr_bytes(out.data, out.len)) ==
               0);
    dbr_assert(again.type == message.type && again.status == message.status &&
               dbr_peer_id_equal(&again.peer, &message.peer));
    dbr_buf_finish(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check(DBR_RELAY_HOP, dbr_bytes(data, size));
    check(DBR_RELAY_STOP, dbr_bytes(data, size));
    return 0;
}
