/* A QUIC session whose peer has the keys, and sends any frames at any moment.
 *
 * The first byte chooses the side that is tested, and how many flights of an honest
 * handshake come first. Each step then has a byte for its kind and one for its value. */
#include "base/reader.h"
#include "fuzz.h"
#include "quic/link.h"

#define STEPS_MAX 200

enum step {
    FORGE_INITIAL = LINK_INITIAL, /* these and RAW: `value` bytes follow */
    FORGE_HANDSHAKE = LINK_HANDSHAKE,
    FORGE_SHORT = LINK_SHORT,
    RAW,
    CHANGE, /* a byte of the next honest datagram; its place follows */
    SKIP_NUMBERS,
    WAIT,
    LOSE,
    OPEN,
    SEND,
    FINISH,
    RESET,
    GOAWAY,
    N_STEPS
};

/* Delivers a flight, but lets the receiver neither poll nor write. */
static void carry(struct link *l, int from, size_t place, uint8_t change)
{
    struct dbr_buf datagram = {0};
    int to;
    link_flush(l, from);
    for (int i = 0; i < 4 && (to = link_intercept(l, &datagram)) >= 0; i++) {
        datagram.data[place % datagram.len] ^= i == 0 ? change : 0;
        link_deliver(l, to, dbr_bytes(datagram.data, datagram.len),
                     &l->side[1 - to].endpoint);
    }
    dbr_buf_finish(&datagram);
}

static void act(struct link *l, struct dbr_session *session, enum step step,
                uint8_t value)
{
    static const uint8_t zeros[32 * 1000];
    uint32_t stream = value % 8u;
    if (step == OPEN) {
        (void)dbr_session_open(session, &stream, dbr_bytes_str("/x"), link_now(l));
    } else if (step == SEND) {
        (void)dbr_session_send(session, stream,
                               dbr_bytes(zeros, 1 + (size_t)(value / 8) * 1000));
    } else if (step == FINISH) {
        dbr_session_finish(session, stream);
    } else if (step == RESET) {
        dbr_session_reset(session, stream);
    } else {
        dbr_session_goaway(session);
    }
}

static void take_step(struct link *l, int side, struct dbr_reader *r)
{
    enum step step = dbr_reader_u8(r) % N_STEPS;
    uint8_t value = dbr_reader_u8(r);
    struct link_side *s = &l->side[side];
    size_t len = value < dbr_reader_left(r) ? value : dbr_reader_left(r);
    if (step < RAW) {
        l->side[1 - side].is_mute = true; /* it would close at the first answer */
        link_forge(l, side, (enum link_packet)step, dbr_reader_bytes(r, len));
    } else if (step == RAW && s->session != NULL) {
        s->err = dbr_session_recv(s->session, dbr_reader_bytes(r, len), link_now(l));
    } else if (step == CHANGE) {
        carry(l, 1 - side, dbr_reader_be16(r), value);
    } else if (step == SKIP_NUMBERS) {
        s->forged += (uint32_t)(value - 128) << (value % 4 * 8);
    } else if (step == WAIT) {
        link_run(l, (uint64_t)value * value / 8);
    } else if (step == LOSE) {
        l->loss_percent = value % 64u;
        l->jitter_us = (uint64_t)(value / 64u) * 5000;
    } else if (s->session != NULL && s->err == 0) {
        act(l, s->session, step, value);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct link *l = link_create(LINK_QUIC, 1);
    struct dbr_reader r;
    dbr_reader_init(&r, dbr_bytes(data, size));
    uint8_t first = dbr_reader_u8(&r);
    int side = first % 2;
    int n_flights = first / 2 % 8;
    link_remove_ciphers(l);
    link_start(l);
    for (int i = 0; i < n_flights; i++) {
        carry(l, i % 2, 0, 0);
    }
    for (int i = 0; i < STEPS_MAX && dbr_reader_left(&r) > 0; i++) {
        take_step(l, side, &r);
    }
    link_run(l, 1500);
    dbr_assert(l->side[side].n_events[DBR_SESSION_SECURED] == 0 ||
               dbr_peer_id_equal(&l->side[side].peer, &l->side[1 - side].id));
    link_destroy(l);
    return 0;
}
