/* Connection ids and tokens, and with them all that needs no session.
 *
 * Our ids are key (8 bytes) || random (4) || MAC (4). The id that a dialer has chosen has
 * no valid MAC; its key is a MAC of that id and of the address of the dialer.
 *
 * The token of a Retry is TOKEN_MARK || time (8) || the dialer's id || MAC (16). Its MAC
 * also covers the address, and the id that the Retry has given. */
#include <string.h>

#include "base/reader.h"
#include "crypto/hash.h"
#include "quic/internal.h"

#define KEY_SIZE       8
#define ID_MAC_AT      12
#define LONG_FORM      0x80u
#define TOKEN_MARK     0xdbu
#define TOKEN_MAC_SIZE 16
#define TOKEN_MAX      (1 + 8 + NGTCP2_MAX_CIDLEN + TOKEN_MAC_SIZE)
#define TOKEN_MS       10000u
#define RESET_MIN      21u /* RFC 9000, 10.3 */
#define RESET_MAX      43u
#define SHORT_MIN      (1 + DBR_QUIC_ID_SIZE + 4 + 16) /* a true packet for this node */

enum purpose { FOR_ID, FOR_KEY, FOR_RETRY, FOR_RESET };

/* `from` may be NULL. */
static void mac(uint8_t out[DBR_SHA256_SIZE], const struct dbr_quic_transport *transport,
                enum purpose purpose, const struct dbr_endpoint *from, debros_bytes id,
                debros_bytes more)
{
    enum { IP_AT = 5, ID_AT = IP_AT + 16 };
    uint8_t text[ID_AT + NGTCP2_MAX_CIDLEN + TOKEN_MAX] = {(uint8_t)purpose,
                                                           (uint8_t)id.len};
    dbr_assert(id.len <= NGTCP2_MAX_CIDLEN && more.len <= TOKEN_MAX);
    if (from != NULL) {
        text[2] = from->is_ip6;
        memcpy(text + 3, &from->port, sizeof(from->port));
        memcpy(text + IP_AT, from->ip, from->is_ip6 ? 16 : 4);
    }
    memcpy(text + ID_AT, id.data, id.len);
    if (more.len > 0) {
        memcpy(text + ID_AT + id.len, more.data, more.len);
    }
    dbr_hmac_sha256(out, dbr_bytes(text, ID_AT + id.len + more.len), transport->secret);
}

/* Its time does not depend on the bytes. */
static bool is_same_mac(const uint8_t *a, const uint8_t *b, size_t len)
{
    unsigned difference = 0;
    for (size_t i = 0; i < len; i++) {
        difference |= (unsigned)(a[i] ^ b[i]);
    }
    return difference == 0;
}

static debros_bytes bytes_of(const ngtcp2_cid *id)
{
    return dbr_bytes(id->data, id->datalen);
}

static uint64_t key_at(const uint8_t *bytes)
{
    uint64_t key;
    memcpy(&key, bytes, KEY_SIZE);
    return key;
}

void dbr_quic_id_make(ngtcp2_cid *id, const struct dbr_quic_transport *transport,
                      uint64_t key, struct dbr_rng *rng)
{
    uint8_t sum[DBR_SHA256_SIZE];
    *id = (ngtcp2_cid){.datalen = DBR_QUIC_ID_SIZE};
    memcpy(id->data, &key, KEY_SIZE);
    dbr_rng_fill(rng, id->data + KEY_SIZE, ID_MAC_AT - KEY_SIZE);
    mac(sum, transport, FOR_ID, NULL, dbr_bytes(id->data, ID_MAC_AT), dbr_bytes(NULL, 0));
    memcpy(id->data + ID_MAC_AT, sum, DBR_QUIC_ID_SIZE - ID_MAC_AT);
}

static bool is_our_id(const struct dbr_quic_transport *transport, const ngtcp2_cid *id)
{
    uint8_t sum[DBR_SHA256_SIZE];
    if (id->datalen != DBR_QUIC_ID_SIZE) {
        return false;
    }
    mac(sum, transport, FOR_ID, NULL, dbr_bytes(id->data, ID_MAC_AT), dbr_bytes(NULL, 0));
    return is_same_mac(id->data + ID_MAC_AT, sum, DBR_QUIC_ID_SIZE - ID_MAC_AT);
}

void dbr_quic_reset_token(uint8_t token[NGTCP2_STATELESS_RESET_TOKENLEN],
                          const struct dbr_quic_transport *transport, const uint8_t *id)
{
    uint8_t sum[DBR_SHA256_SIZE];
    mac(sum, transport, FOR_RESET, NULL, dbr_bytes(id, DBR_QUIC_ID_SIZE),
        dbr_bytes(NULL, 0));
    memcpy(token, sum, NGTCP2_STATELESS_RESET_TOKENLEN);
}

/* ---- Reading ------------------------------------------------------------------- */

bool dbr_quic_is_reset(debros_bytes datagram,
                       const uint8_t token[NGTCP2_STATELESS_RESET_TOKENLEN])
{
    const size_t len = NGTCP2_STATELESS_RESET_TOKENLEN;
    return datagram.len >= RESET_MIN &&
           is_same_mac(datagram.data + datagram.len - len, token, len);
}

static bool read_token(struct dbr_quic_first *first,
                       const struct dbr_quic_transport *transport,
                       const struct dbr_endpoint *from, dbr_time now)
{
    debros_bytes token = dbr_ngtcp2_token(&first->header);
    uint8_t sum[DBR_SHA256_SIZE];
    struct dbr_reader r;
    if (token.len < 1 + 8 + TOKEN_MAC_SIZE || token.len > TOKEN_MAX) {
        return false;
    }
    debros_bytes text = dbr_bytes(token.data, token.len - TOKEN_MAC_SIZE);
    dbr_reader_init(&r, text);
    (void)dbr_reader_u8(&r);
    dbr_time made_at = dbr_reader_le64(&r);
    debros_bytes id = dbr_reader_bytes(&r, dbr_reader_left(&r));
    ngtcp2_cid_init(&first->original_dcid, id.data, id.len);
    mac(sum, transport, FOR_RETRY, from, bytes_of(&first->header.dcid), text);
    return is_same_mac(token.data + text.len, sum, TOKEN_MAC_SIZE) && made_at <= now &&
           now - made_at <= TOKEN_MS;
}

/* A token to an id that is not ours is from another server, and is ignored. */
static struct dbr_quic_header
inspect_initial(struct dbr_quic_first *first, const struct dbr_quic_transport *transport,
                size_t datagram_len, const struct dbr_endpoint *from, dbr_time now)
{
    const ngtcp2_cid *id = &first->header.dcid;
    debros_bytes token = dbr_ngtcp2_token(&first->header);
    struct dbr_quic_header header = {DBR_QUIC_LONG, key_at(id->data), false};
    bool is_large = datagram_len >= DBR_QUIC_DATAGRAM_MIN;
    if (!is_our_id(transport, id)) {
        uint8_t sum[DBR_SHA256_SIZE];
        mac(sum, transport, FOR_KEY, from, bytes_of(id), dbr_bytes(NULL, 0));
        header.key = key_at(sum);
        header.kind = is_large ? DBR_QUIC_FIRST : DBR_QUIC_INVALID;
        first->original_dcid = *id;
    } else if (is_large && token.len > 0 && token.data[0] == TOKEN_MARK) {
        header.is_proven = read_token(first, transport, from, now);
        header.kind = header.is_proven ? DBR_QUIC_FIRST : DBR_QUIC_BAD_TOKEN;
    }
    return header;
}

/* The part of a long header that all versions have: RFC 8999. */
static bool read_invariants(ngtcp2_version_cid *out, debros_bytes datagram)
{
    struct dbr_reader r;
    dbr_reader_init(&r, datagram);
    (void)dbr_reader_u8(&r);
    out->version = dbr_reader_be32(&r);
    out->dcidlen = dbr_reader_u8(&r);
    out->dcid = dbr_reader_bytes(&r, out->dcidlen).data;
    out->scidlen = dbr_reader_u8(&r);
    out->scid = dbr_reader_bytes(&r, out->scidlen).data;
    return !r.bad;
}

struct dbr_quic_header dbr_quic_inspect(struct dbr_quic_first *first,
                                        const struct dbr_quic_transport *transport,
                                        debros_bytes datagram,
                                        const struct dbr_endpoint *from, dbr_time now)
{
    struct dbr_quic_header header = {.kind = DBR_QUIC_INVALID};
    ngtcp2_version_cid ids;
    if (datagram.len < RESET_MIN || datagram.len > DBR_QUIC_DATAGRAM_MAX) {
        return header;
    }
    if ((datagram.data[0] & LONG_FORM) == 0) {
        return (struct dbr_quic_header){DBR_QUIC_SHORT, key_at(datagram.data + 1), false};
    }
    if (!read_invariants(&ids, datagram)) {
        return header;
    }
    if (ids.version != NGTCP2_PROTO_VER_V1 && ids.version != 0) {
        header.kind =
            datagram.len >= DBR_QUIC_DATAGRAM_MIN ? DBR_QUIC_VERSION : DBR_QUIC_INVALID;
        return header;
    }
    if (ids.dcidlen < KEY_SIZE ||
        ngtcp2_pkt_decode_hd_long(&first->header, datagram.data, datagram.len) < 0) {
        return header;
    }
    if (first->header.type == NGTCP2_PKT_INITIAL) {
        return inspect_initial(first, transport, datagram.len, from, now);
    }
    return (struct dbr_quic_header){DBR_QUIC_LONG, key_at(ids.dcid), false};
}

/* ---- Answers ------------------------------------------------------------------- */

static ngtcp2_ssize write_versions(uint8_t *out, debros_bytes datagram,
                                   struct dbr_rng *rng)
{
    const uint32_t version = NGTCP2_PROTO_VER_V1;
    ngtcp2_version_cid ids;
    (void)read_invariants(&ids, datagram);
    return ngtcp2_pkt_write_version_negotiation(
        out, DBR_QUIC_ANSWER_MAX, (uint8_t)(dbr_rng_u64(rng) | 0x40), ids.scid,
        ids.scidlen, ids.dcid, ids.dcidlen, &version, 1);
}

/* Shorter than its cause, so that two nodes cannot answer each other forever. */
static ngtcp2_ssize write_reset(uint8_t *out, const struct dbr_quic_transport *transport,
                                debros_bytes datagram, struct dbr_rng *rng)
{
    uint8_t token[NGTCP2_STATELESS_RESET_TOKENLEN];
    uint8_t noise[RESET_MAX];
    if (datagram.len < SHORT_MIN) {
        return 0;
    }
    size_t len = datagram.len > RESET_MAX ? RESET_MAX : datagram.len - 1;
    dbr_quic_reset_token(token, transport, datagram.data + 1);
    dbr_rng_fill(rng, noise, sizeof(noise));
    return ngtcp2_pkt_write_stateless_reset(out, len, token, noise, sizeof(noise));
}

static ngtcp2_ssize write_retry(uint8_t *out, const struct dbr_quic_transport *transport,
                                const ngtcp2_pkt_hd *header, const ngtcp2_cid *new_id,
                                const struct dbr_endpoint *from, dbr_time now)
{
    uint8_t token[TOKEN_MAX] = {TOKEN_MARK};
    uint8_t sum[DBR_SHA256_SIZE];
    size_t len = 1;
    for (unsigned shift = 0; shift < 64; shift += 8) {
        token[len++] = (uint8_t)(now >> shift);
    }
    memcpy(token + len, header->dcid.data, header->dcid.datalen);
    len += header->dcid.datalen;
    mac(sum, transport, FOR_RETRY, from, bytes_of(new_id), dbr_bytes(token, len));
    memcpy(token + len, sum, TOKEN_MAC_SIZE);
    return transport->tls.write_retry(out, DBR_QUIC_ANSWER_MAX, header->version,
                                      &header->scid, new_id, &header->dcid, token,
                                      len + TOKEN_MAC_SIZE);
}

static ngtcp2_ssize write_close(uint8_t *out, const struct dbr_quic_transport *transport,
                                const ngtcp2_pkt_hd *header, uint64_t code)
{
    return transport->tls.write_close(out, DBR_QUIC_ANSWER_MAX, header->version,
                                      &header->scid, &header->dcid, code, NULL, 0);
}

size_t dbr_quic_answer(struct dbr_quic *quic, uint8_t out[DBR_QUIC_ANSWER_MAX],
                       enum dbr_quic_answer answer, debros_bytes datagram,
                       const struct dbr_endpoint *from, struct dbr_rng *rng, dbr_time now)
{
    const struct dbr_quic_transport *transport =
        DBR_CONTAINER_OF(quic, struct dbr_quic_transport, quic);
    struct dbr_quic_first first;
    struct dbr_quic_header header =
        dbr_quic_inspect(&first, transport, datagram, from, now);
    ngtcp2_ssize len = 0;
    if (answer == DBR_QUIC_ANSWER_VERSION && header.kind == DBR_QUIC_VERSION) {
        len = write_versions(out, datagram, rng);
    } else if (answer == DBR_QUIC_ANSWER_RESET && header.kind == DBR_QUIC_SHORT) {
        len = write_reset(out, transport, datagram, rng);
    } else if (answer == DBR_QUIC_ANSWER_BAD_TOKEN && header.kind == DBR_QUIC_BAD_TOKEN) {
        len = write_close(out, transport, &first.header, NGTCP2_INVALID_TOKEN);
    } else if (answer == DBR_QUIC_ANSWER_REFUSE && header.kind == DBR_QUIC_FIRST) {
        len = write_close(out, transport, &first.header, NGTCP2_CONNECTION_REFUSED);
    } else if (answer == DBR_QUIC_ANSWER_RETRY && header.kind == DBR_QUIC_FIRST &&
               !header.is_proven) { /* a dialer takes only one Retry */
        ngtcp2_cid id;
        dbr_quic_id_make(&id, transport, header.key, rng);
        len = write_retry(out, transport, &first.header, &id, from, now);
    }
    return len > 0 ? (size_t)len : 0;
}
