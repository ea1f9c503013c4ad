/* A datagram of a stranger: all answers without a session, and then the start of one.
 * Packets are not encrypted, because anybody has the keys of a first packet. The datagram
 * is tried as it is, and with zeros up to the size that a first one must have. */
#include <string.h>

#include "fuzz.h"
#include "quic/link.h"

static void try_answers(struct link *l, debros_bytes datagram)
{
    struct link_side *s = &l->side[1];
    uint8_t out[DBR_QUIC_ANSWER_MAX];
    for (int kind = 0; kind <= DBR_QUIC_ANSWER_RESET; kind++) {
        size_t len = s->quic->answer(s->quic, out, kind, datagram, &l->side[0].endpoint,
                                     &s->rng, link_now(l));
        dbr_assert(len == 0 || len < datagram.len);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t padded[1200] = {0};
    struct link *l = link_create(LINK_QUIC, 1);
    debros_bytes datagram = dbr_bytes(data, size);
    link_remove_ciphers(l);
    try_answers(l, datagram);
    if (size < sizeof(padded)) {
        memcpy(padded, data, size);
        datagram = dbr_bytes(padded, sizeof(padded));
        try_answers(l, datagram);
    }
    l->side[1].is_mute = true;
    for (int i = 0; i < 2; i++) {
        link_deliver(l, 1, datagram, &l->side[0].endpoint);
        link_run(l, 6000);
    }
    dbr_assert(l->side[1].n_events[DBR_SESSION_SECURED] == 0);
    dbr_assert(l->side[1].session == NULL || l->side[1].err != 0);
    link_destroy(l);
    return 0;
}
