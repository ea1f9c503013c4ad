/* The messages of hole punching, and its machine in both roles. The input is the bytes of
 * a stream. */
#include "fuzz.h"

#include "base/reader.h"
#include "swarm/relay/dcutr.h"

static void encode_again(const struct dbr_dcutr_message *message)
{
    struct dbr_dcutr_message again;
    struct dbr_buf out = {0};
    debros_bytes body;
    size_t used;
    dbr_dcutr_encode(&out, message);
    dbr_assert(dbr_frame_decode(dbr_bytes(out.data, out.len), DBR_DCUTR_MESSAGE_MAX,
                                &body, &used) > 0);
    dbr_assert(dbr_dcutr_decode(&again, body) == 0);
    dbr_assert(again.type == message->type && again.n_addrs == message->n_addrs);
    for (size_t i = 0; i < again.n_addrs; i++) {
        dbr_assert(dbr_multiaddr_equal(&again.addrs[i], &message->addrs[i]));
    }
    dbr_buf_finish(&out);
}

static void run(bool is_initiator, debros_bytes in)
{
    struct dbr_dcutr dcutr;
    struct dbr_dcutr_message message;
    debros_bytes body;
    size_t used;
    dbr_time now = 1;
    dbr_dcutr_init(&dcutr, is_initiator, now);
    while (dbr_frame_decode(in, DBR_DCUTR_MESSAGE_MAX, &body, &used) > 0) {
        in = dbr_bytes(in.data + used, in.len - used);
        now += 100 * used;
        (void)dbr_dcutr_expire(&dcutr, now);
        dbr_assert(dbr_dcutr_deadline(&dcutr) > now);
        if (dbr_dcutr_decode(&message, body) != 0) {
            dbr_dcutr_lost(&dcutr, now);
            continue;
        }
        encode_again(&message);
        enum dbr_dcutr_action action = dbr_dcutr_recv(&dcutr, message.type, now);
        dbr_assert(action != DBR_DCUTR_DIAL || !is_initiator);
        dbr_assert(dcutr.tries <= DBR_DCUTR_TRIES);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    run(true, dbr_bytes(data, size));
    run(false, dbr_bytes(data, size));
    return 0;
}
