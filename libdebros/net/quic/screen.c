/* Keeps input from ngtcp2 that would fail one of its assertions, and so end the process.
 *
 * These are the known ones in 0.12.1 and 1.11.0, and their guards:
 * - A connection id is retired twice. Here: only ids with rising numbers pass.
 * - A dialer gets HANDSHAKE_DONE, or has to retire its first id, before it has answered
 *   the handshake of the listener. Here: such a packet is dropped.
 * - 0.12: a late packet confirms our ACK of the newest one, and the one before the newest
 *   arrives. Here: a late short packet loses its ACK, and such a long one is dropped.
 * - Packet numbers come near 2^62. Here: the connection ends before.
 * - A peer changes its address, or returns to the old one. session.c: ngtcp2 sees one
 *   path.
 * - TLS gives a key twice, or the peer sends no transport parameters. tls/handshake.c.
 * - There is no memory for a packet that is already written. heap.c.
 * - The time goes back. state.c.
 * - A frame without bytes is sent again, or an application closes early. send.c does
 *   neither. */
#include <string.h>

#include "base/reader.h"
#include "quic/internal.h"

#define LONG_FORM         0x80u
#define LONG_TYPE         0x30u
#define KEY_PHASE         0x04u
#define IDS_MAX           16 /* ngtcp2 gives out 8 */
#define PACKET_NUMBER_MAX (INT64_C(1) << 60)

/* RFC 9000, 19. */
enum frame {
    PADDING = 0x00,
    PING = 0x01,
    ACK = 0x02,
    ACK_ECN = 0x03,
    RESET_STREAM = 0x04,
    STOP_SENDING = 0x05,
    CRYPTO = 0x06,
    NEW_TOKEN = 0x07,
    STREAM = 0x08,
    STREAM_HAS_LENGTH = 0x02,
    STREAM_HAS_OFFSET = 0x04,
    STREAM_FLAGS = 0x07,
    MAX_DATA = 0x10,
    MAX_STREAM_DATA = 0x11,
    MAX_STREAMS_BIDI = 0x12,
    MAX_STREAMS_UNI = 0x13,
    DATA_BLOCKED = 0x14,
    STREAM_DATA_BLOCKED = 0x15,
    STREAMS_BLOCKED_BIDI = 0x16,
    STREAMS_BLOCKED_UNI = 0x17,
    NEW_CONNECTION_ID = 0x18,
    RETIRE_CONNECTION_ID = 0x19,
    PATH_CHALLENGE = 0x1a,
    PATH_RESPONSE = 0x1b,
    CONNECTION_CLOSE = 0x1c,
    APPLICATION_CLOSE = 0x1d,
    HANDSHAKE_DONE = 0x1e
};

/* Frames that consist of numbers, and then of a length with its bytes, or of 8 bytes. */
static const struct {
    uint8_t n_numbers;
    bool has_text;
    uint8_t n_bytes;
} layouts[HANDSHAKE_DONE + 1] = {
    [RESET_STREAM] = {3},
    [STOP_SENDING] = {2},
    [CRYPTO] = {1, true},
    [NEW_TOKEN] = {0, true},
    [MAX_DATA] = {1},
    [MAX_STREAM_DATA] = {2},
    [MAX_STREAMS_BIDI] = {1},
    [MAX_STREAMS_UNI] = {1},
    [DATA_BLOCKED] = {1},
    [STREAM_DATA_BLOCKED] = {2},
    [STREAMS_BLOCKED_BIDI] = {1},
    [STREAMS_BLOCKED_UNI] = {1},
    [RETIRE_CONNECTION_ID] = {1},
    [PATH_CHALLENGE] = {0, false, 8},
    [PATH_RESPONSE] = {0, false, 8},
    [CONNECTION_CLOSE] = {2, true},
    [APPLICATION_CLOSE] = {1, true},
};

bool dbr_quic_has_handshake_packet(debros_bytes datagram)
{
    struct dbr_reader r;
    ngtcp2_pkt_hd header;
    ngtcp2_ssize len;
    dbr_reader_init(&r, datagram);
    while ((len = ngtcp2_pkt_decode_hd_long(&header, r.pos, dbr_reader_left(&r))) > 0) {
        if (header.type == NGTCP2_PKT_HANDSHAKE) {
            return true;
        }
        (void)dbr_reader_bytes(&r, (size_t)len + header.len);
    }
    return false;
}

/* RFC 9000, 16. */
static uint64_t read_number(struct dbr_reader *r)
{
    uint8_t first = dbr_reader_u8(r);
    uint64_t number = first & 0x3fu;
    for (unsigned i = 1; i < 1u << (first >> 6); i++) {
        number = number << 8 | dbr_reader_u8(r);
    }
    return number;
}

static void skip_numbers(struct dbr_reader *r, uint64_t n)
{
    for (uint64_t i = 0; i < n && !r->bad; i++) {
        (void)read_number(r);
    }
}

static void skip_frame(struct dbr_reader *r, unsigned type)
{
    if ((type & ~(unsigned)STREAM_FLAGS) == STREAM) {
        skip_numbers(r, (type & STREAM_HAS_OFFSET) != 0 ? 2 : 1);
        (void)dbr_reader_bytes(r, (type & STREAM_HAS_LENGTH) != 0 ? read_number(r)
                                                                  : dbr_reader_left(r));
    } else if (type == ACK || type == ACK_ECN) {
        skip_numbers(r, 2);
        skip_numbers(r, 2 * read_number(r) + (type == ACK ? 1 : 4));
    } else if (type < DBR_COUNT(layouts)) {
        skip_numbers(r, layouts[type].n_numbers);
        (void)dbr_reader_bytes(r, layouts[type].has_text ? read_number(r)
                                                         : layouts[type].n_bytes);
    } else {
        dbr_reader_fail(r);
    }
}

/* `frame` is where it begins. An old id becomes a PING, so that it is acknowledged. This
 * node uses only one id of the peer at a time, and does not miss it. */
static bool screen_new_id(struct dbr_quic_session *q, struct dbr_reader *r,
                          uint8_t *frame)
{
    const ngtcp2_transport_params *params =
        ngtcp2_conn_get_remote_transport_params(q->handshake.conn);
    uint64_t number = read_number(r);
    uint64_t retire_prior_to = read_number(r);
    debros_bytes id = dbr_reader_bytes(r, dbr_reader_u8(r));
    debros_bytes token = dbr_reader_bytes(r, sizeof(q->spare_token));
    if (r->bad || params == NULL || (q->is_early && retire_prior_to > 0)) {
        return false;
    }
    /* The id of a preferred address has the number 1. */
    if (number <= q->newest_id || (number == 1 && params->preferred_addr_present)) {
        memset(frame, PADDING, (size_t)(r->pos - frame));
        frame[0] = PING;
        return true;
    }
    q->newest_id = number;
    if (!q->handshake.is_dialer && id.len <= NGTCP2_MAX_CIDLEN) {
        ngtcp2_cid_init(&q->spare_id, id.data, id.len);
        memcpy(q->spare_token, token.data, token.len);
    }
    return true;
}

static bool screen_frames(struct dbr_quic_session *q, uint8_t *frames, size_t len,
                          bool is_late)
{
    struct dbr_reader r;
    uint64_t newest_id = q->newest_id;
    bool passes = true;
    dbr_reader_init(&r, dbr_bytes(frames, len));
    while (passes && dbr_reader_left(&r) > 0) {
        uint8_t *frame = frames + (r.pos - frames);
        unsigned type = dbr_reader_u8(&r);
        if (type == NEW_CONNECTION_ID) {
            passes = screen_new_id(q, &r, frame);
        } else if (type == HANDSHAKE_DONE) {
            passes = !q->is_early;
        } else if (type != PADDING) {
            skip_frame(&r, type);
        }
        if (DBR_NGTCP2_IS_OLD && is_late && (type == ACK || type == ACK_ECN)) {
            memset(frame, PADDING, (size_t)(r.pos - frame));
        }
    }
    if (r.bad) {
        dbr_quic_fail(q, DEBROS_EPROTO, NGTCP2_FRAME_ENCODING_ERROR,
                      "the peer sent a malformed or unknown QUIC frame");
    }
    if (!passes) {
        q->newest_id = newest_id; /* the peer sends these frames again */
    }
    return passes && !r.bad;
}

/* The header has only the last bytes of the number: RFC 9000, A.3. */
static int64_t packet_number(debros_bytes header, int64_t newest)
{
    size_t size = (header.data[0] & 3u) + 1;
    int64_t span = INT64_C(1) << (8 * size);
    int64_t expected = newest + 1;
    int64_t number = 0;
    for (size_t i = header.len - size; i < header.len; i++) {
        number = number * 256 + header.data[i];
    }
    number += expected - expected % span;
    if (number <= expected - span / 2) {
        return number + span;
    }
    return number > expected + span / 2 && number >= span ? number - span : number;
}

/* ngtcp2 can drop a long packet halfway, so its newest number is not known here. But the
 * last byte of each number is certain. It refuses the frames that only short ones
 * have. */
static bool screen_long(struct dbr_quic_session *q, debros_bytes header,
                        debros_bytes frames)
{
    struct dbr_quic_seen *seen =
        (header.data[0] & LONG_TYPE) == 0 ? &q->initials : &q->handshakes;
    unsigned number = header.data[header.len - 1];
    unsigned next = (number + 1) % 256;
    struct dbr_reader r;
    dbr_reader_init(&r, frames);
    while (dbr_reader_left(&r) > 0) {
        unsigned type = dbr_reader_u8(&r);
        seen->has_ack = seen->has_ack || type == ACK || type == ACK_ECN;
        if (type != PADDING) {
            skip_frame(&r, type);
        }
    }
    if (r.bad || (DBR_NGTCP2_IS_OLD && seen->has_ack &&
                  (seen->numbers[next / 8] >> next % 8 & 1) != 0)) {
        return false;
    }
    seen->numbers[number / 8] |= (uint8_t)(1u << number % 8);
    q->is_newest = q->is_newest || !q->is_secured;
    return true;
}

static bool is_id_in_use(ngtcp2_conn *conn, const uint8_t *id)
{
    ngtcp2_cid ids[IDS_MAX];
    size_t n = dbr_ngtcp2_count_ids(conn) > IDS_MAX ? 0 : ngtcp2_conn_get_scid(conn, ids);
    for (size_t i = 0; i < n; i++) {
        if (memcmp(ids[i].data, id, DBR_QUIC_ID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

/* ngtcp2 decrypts and then ignores a packet with a wrong key phase or an unknown id. Such
 * a packet must not become the newest one here either. */
static bool will_count(struct dbr_quic_session *q, const void *key, debros_bytes header)
{
    bool is_other_phase = ((header.data[0] & KEY_PHASE) != 0) != q->newest_phase;
    bool is_other_key = q->newest_key != NULL && key != q->newest_key;
    bool is_same_id = q->newest_key != NULL &&
                      memcmp(header.data + 1, q->newest_dcid, DBR_QUIC_ID_SIZE) == 0;
    return is_other_phase == is_other_key &&
           (is_same_id || is_id_in_use(q->handshake.conn, header.data + 1));
}

bool dbr_quic_screen_packet(struct dbr_quic_handshake *handshake,
                            const ngtcp2_crypto_aead_ctx *key, debros_bytes header,
                            uint8_t *frames, size_t len)
{
    struct dbr_quic_session *q = dbr_quic_session_of(handshake);
    if (q->err != 0) {
        return false;
    }
    if ((header.data[0] & LONG_FORM) != 0) {
        return screen_long(q, header, dbr_bytes(frames, len));
    }
    int64_t number = packet_number(header, q->newest_packet);
    bool is_late = number <= q->newest_packet;
    if (number > PACKET_NUMBER_MAX) {
        dbr_quic_fail(q, DEBROS_ELIMIT, NGTCP2_PROTOCOL_VIOLATION,
                      "the peer has used up its packet numbers");
        return false;
    }
    if ((!is_late && !will_count(q, key->native_handle, header)) ||
        !screen_frames(q, frames, len, is_late)) {
        return false;
    }
    if (!is_late) {
        q->newest_packet = number;
        q->newest_key = key->native_handle;
        q->newest_phase = (header.data[0] & KEY_PHASE) != 0;
        memcpy(q->newest_dcid, header.data + 1, DBR_QUIC_ID_SIZE);
        q->is_newest = true;
    }
    return true;
}
