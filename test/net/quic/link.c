#include "link.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "conn/stack.h"
#include "crypto/system.h"
#include "tls/tls.h"

#define TAG_SIZE  16
#define TURNS_MAX 10000000

struct datagram {
    struct dbr_list item;
    uint64_t at_us;
    struct dbr_endpoint from;
    struct dbr_endpoint to;
    int side;
    size_t len;
    uint8_t bytes[];
};

dbr_time link_now(const struct link *l)
{
    return l->now_us / 1000;
}

struct dbr_quic_transport *link_transport(struct link *l, int side)
{
    return DBR_CONTAINER_OF(l->side[side].quic, struct dbr_quic_transport, quic);
}

struct link *link_create(enum link_kind kind, uint64_t seed)
{
    struct link *l = dbr_calloc(1, sizeof(*l));
    dbr_assert(l != NULL && dbr_crypto_init() == 0);
    *l = (struct link){.kind = kind, .now_us = 5000000, .delay_us = 5000, .mtu = 1472};
    dbr_rng_seed(&l->rng, seed);
    dbr_list_init(&l->wire);
    for (int i = 0; i < 2; i++) {
        struct link_side *s = &l->side[i];
        dbr_rng_seed(&s->rng, 2 * seed + (uint64_t)i + 77);
        dbr_keypair_generate(&s->keys, &s->rng);
        dbr_peer_id_from_key(&s->id, s->keys.public_key);
        s->endpoint =
            (struct dbr_endpoint){.ip = {192, 0, 2, (uint8_t)(i + 1)}, .port = 4001};
        s->config = (struct dbr_session_config){.dialer = i == 0, .identity = &s->keys};
        s->forged = 1000;
        dbr_stack_limits_default(&s->config.limits);
        s->quic = dbr_tls_quic_create(&s->keys);
        dbr_assert(s->quic != NULL);
    }
    return l;
}

void link_destroy(struct link *l)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &l->wire)
    {
        dbr_free(DBR_LIST_ENTRY(item, struct datagram, item));
    }
    for (int i = 0; i < 2; i++) {
        dbr_session_destroy(l->side[i].session);
        dbr_tls_quic_destroy(l->side[i].quic);
        dbr_buf_finish(&l->side[i].data);
    }
    dbr_free(l);
}

static void create_session(struct link *l, int side, const struct dbr_endpoint *remote,
                           uint64_t key, debros_bytes first)
{
    struct link_side *s = &l->side[side];
    const struct dbr_quic_start start = {s->quic, *remote, key, first};
    struct dbr_session_config config = s->config;
    config.quic = &start;
    s->key = key;
    s->err = (l->kind == LINK_QUIC ? s->quic->session_ops : &dbr_stack_session_ops)
                 ->create(&s->session, &config, &s->rng, link_now(l));
}

void link_start(struct link *l)
{
    for (int i = 0; i < (l->kind == LINK_QUIC ? 1 : 2); i++) {
        create_session(l, i, &l->side[1 - i].endpoint, dbr_rng_u64(&l->rng),
                       dbr_bytes(NULL, 0));
    }
}

/* ---- The network --------------------------------------------------------------- */

static void put(struct link *l, int from, const struct dbr_endpoint *to,
                debros_bytes bytes)
{
    struct datagram *d = dbr_malloc(sizeof(*d) + bytes.len);
    uint64_t jitter_us = l->kind == LINK_QUIC ? dbr_rng_below(&l->rng, l->jitter_us) : 0;
    if (d == NULL) {
        return; /* a test lets the heap fail */
    }
    *d = (struct datagram){.at_us = l->now_us + l->delay_us + jitter_us,
                           .from = l->side[from].endpoint,
                           .to = *to,
                           .side = 1 - from,
                           .len = bytes.len};
    memcpy(d->bytes, bytes.data, bytes.len);
    struct dbr_list *after = &l->wire;
    while (after->prev != &l->wire &&
           DBR_LIST_ENTRY(after->prev, struct datagram, item)->at_us > d->at_us) {
        after = after->prev;
    }
    dbr_list_push_back(after, &d->item);
}

static void send_datagram(struct link *l, int from, const struct dbr_endpoint *to,
                          debros_bytes bytes)
{
    struct link_side *s = &l->side[from];
    ngtcp2_pkt_hd header;
    s->n_datagrams++;
    if (s->own_id.datalen == 0 &&
        ngtcp2_pkt_decode_hd_long(&header, bytes.data, bytes.len) > 0) {
        s->own_id = header.scid;
    }
    if (s->is_mute || bytes.len > l->mtu ||
        dbr_rng_below(&l->rng, 100) < l->loss_percent) {
        return;
    }
    put(l, from, to, bytes);
    if (dbr_rng_below(&l->rng, 100) < l->repeat_percent) {
        put(l, from, to, bytes);
    }
}

void link_flush(struct link *l, int side)
{
    static uint8_t out[DBR_QUIC_BATCH_MAX];
    struct link_side *s = &l->side[side];
    struct dbr_quic_batch batch;
    if (s->session == NULL) {
        return;
    }
    struct dbr_buf *bytes;
    while ((bytes = dbr_session_out(s->session))->len > 0) {
        if (!s->is_mute) {
            put(l, side, &l->side[1 - side].endpoint, dbr_bytes(bytes->data, bytes->len));
        }
        dbr_buf_clear(bytes);
    }
    while (l->kind == LINK_QUIC && s->quic->write(s->session, &batch, out, link_now(l))) {
        dbr_assert(batch.len <= sizeof(out) && batch.segment <= DBR_QUIC_DATAGRAM_MAX);
        dbr_assert(batch.len <= batch.segment * DBR_QUIC_SEGMENTS_MAX);
        s->largest_batch = batch.len > s->largest_batch ? batch.len : s->largest_batch;
        for (size_t at = 0; at < batch.len; at += batch.segment) {
            size_t len = batch.len - at < batch.segment ? batch.len - at : batch.segment;
            send_datagram(l, side, &batch.to, dbr_bytes(out + at, len));
        }
    }
}

static void answer(struct link *l, int side, enum dbr_quic_answer kind,
                   debros_bytes datagram, const struct dbr_endpoint *from)
{
    struct link_side *s = &l->side[side];
    uint8_t out[DBR_QUIC_ANSWER_MAX];
    size_t len =
        s->quic->answer(s->quic, out, kind, datagram, from, &s->rng, link_now(l));
    dbr_assert(len < datagram.len);
    if (len > 0) {
        send_datagram(l, side, from, dbr_bytes(out, len));
    }
}

/* As conn/quic.h describes it. */
void link_deliver(struct link *l, int side, debros_bytes datagram,
                  const struct dbr_endpoint *from)
{
    struct link_side *s = &l->side[side];
    struct dbr_quic_header header;
    if (l->kind == LINK_STACK) {
        s->err = dbr_session_recv(s->session, datagram, link_now(l));
        return;
    }
    s->largest_arrived =
        datagram.len > s->largest_arrived ? datagram.len : s->largest_arrived;
    s->quic->inspect(s->quic, &header, datagram, from, link_now(l));
    if (header.kind == DBR_QUIC_INVALID || header.kind == DBR_QUIC_VERSION) {
        return;
    }
    if (s->session == NULL && s->err == 0 && header.kind == DBR_QUIC_FIRST) {
        if (l->sends_retries && !header.is_proven) {
            answer(l, side, DBR_QUIC_ANSWER_RETRY, datagram, from);
            return;
        }
        create_session(l, side, from, header.key, datagram);
    }
    bool is_known = s->session != NULL && header.key == s->key;
    if (is_known || (s->session != NULL && header.kind == DBR_QUIC_SHORT)) {
        s->err = s->quic->recv(s->session, datagram, from, link_now(l));
    }
    if (!is_known && header.kind == DBR_QUIC_SHORT) {
        answer(l, side, DBR_QUIC_ANSWER_RESET, datagram, from);
    }
}

static struct datagram *next_datagram(struct link *l)
{
    return dbr_list_is_empty(&l->wire)
               ? NULL
               : DBR_LIST_ENTRY(l->wire.next, struct datagram, item);
}

int link_intercept(struct link *l, struct dbr_buf *out)
{
    struct datagram *d = next_datagram(l);
    if (d == NULL) {
        return -1;
    }
    int side = d->side;
    dbr_buf_clear(out);
    dbr_buf_add(out, d->bytes, d->len);
    dbr_list_remove(&d->item);
    dbr_free(d);
    return side;
}

/* ---- The owners ---------------------------------------------------------------- */

void link_poll(struct link *l, int side)
{
    struct link_side *s = &l->side[side];
    struct dbr_session_event event;
    while (s->session != NULL && !s->is_asleep &&
           (s->err == 0 || s->err == DEBROS_EUNREACHABLE) &&
           dbr_session_poll(s->session, &event)) {
        s->n_events[event.type]++;
        s->stream_of[event.type] = event.stream;
        s->received += event.data.len;
        if (event.type == DBR_SESSION_SECURED) {
            s->peer = event.peer;
        } else if (event.type == DBR_SESSION_INCOMING) {
            bool speaks = s->speaks == NULL ||
                          dbr_bytes_equal(event.protocol, dbr_bytes_str(s->speaks));
            (speaks ? dbr_session_accept : dbr_session_refuse)(s->session, event.stream);
        } else if (event.type == DBR_SESSION_DATA) {
            dbr_buf_add(&s->data, event.data.data, s->discards ? 0 : event.data.len);
            dbr_session_consume(s->session, event.stream, s->holds ? 0 : event.data.len);
        }
    }
}

/* One turn of a side. Returns the time of its next one. */
static uint64_t turn(struct link *l, int side)
{
    struct link_side *s = &l->side[side];
    if (s->session != NULL && s->err == 0 &&
        dbr_session_deadline(s->session) <= link_now(l)) {
        s->err = dbr_session_expire(s->session, link_now(l));
    }
    for (int i = 0; i < 2; i++) { /* a write can cause events */
        link_poll(l, side);
        link_flush(l, side);
    }
    dbr_time deadline = s->session == NULL || s->err != 0
                            ? DBR_TIME_NEVER
                            : dbr_session_deadline(s->session);
    return deadline >= UINT64_MAX / 1000 ? UINT64_MAX : deadline * 1000;
}

void link_run(struct link *l, uint64_t ms)
{
    uint64_t end_us = l->now_us + ms * 1000;
    for (int i = 0; i < TURNS_MAX; i++) {
        struct datagram *d;
        while ((d = next_datagram(l)) != NULL && d->at_us <= l->now_us) {
            dbr_list_remove(&d->item);
            if (d->to.port == l->side[d->side].endpoint.port) {
                link_deliver(l, d->side, dbr_bytes(d->bytes, d->len), &d->from);
            }
            dbr_free(d);
        }
        uint64_t next_us = turn(l, 0);
        next_us = dbr_time_min(next_us, turn(l, 1));
        d = next_datagram(l);
        next_us = dbr_time_min(next_us, d == NULL ? UINT64_MAX : d->at_us);
        if (next_us > end_us) {
            l->now_us = end_us;
            return;
        }
        l->now_us = next_us > l->now_us ? next_us : l->now_us;
    }
    dbr_unreachable(); /* a session keeps its owner busy */
}

bool link_connect(struct link *l)
{
    link_start(l);
    for (int i = 0; i < 2000; i++) {
        link_run(l, 10);
        if (l->side[0].n_events[DBR_SESSION_SECURED] > 0 &&
            l->side[1].n_events[DBR_SESSION_SECURED] > 0) {
            return true;
        }
    }
    return false;
}

/* ---- A peer that has the keys -------------------------------------------------- */

static struct dbr_quic_handshake *entered;

static void on_enter(struct dbr_quic_handshake *handshake)
{
    entered = handshake;
}

static int on_encrypt(uint8_t *out, const ngtcp2_crypto_aead *aead,
                      const ngtcp2_crypto_aead_ctx *key, const uint8_t *text, size_t len,
                      const uint8_t *nonce, size_t nonce_len, const uint8_t *header,
                      size_t header_len)
{
    (void)aead, (void)key, (void)nonce, (void)nonce_len, (void)header, (void)header_len;
    memmove(out, text, len);
    memset(out + len, 0, TAG_SIZE);
    return 0;
}

static int on_decrypt(uint8_t *out, const ngtcp2_crypto_aead *aead,
                      const ngtcp2_crypto_aead_ctx *key, const uint8_t *cipher,
                      size_t len, const uint8_t *nonce, size_t nonce_len,
                      const uint8_t *header, size_t header_len)
{
    (void)aead, (void)nonce, (void)nonce_len;
    if (len < TAG_SIZE) {
        return NGTCP2_ERR_DECRYPT;
    }
    memmove(out, cipher, len - TAG_SIZE);
    return entered->screen(entered, key, dbr_bytes(header, header_len), out,
                           len - TAG_SIZE)
               ? 0
               : NGTCP2_ERR_DECRYPT;
}

static int on_mask(uint8_t *out, const ngtcp2_crypto_cipher *cipher,
                   const ngtcp2_crypto_cipher_ctx *key, const uint8_t *sample)
{
    (void)cipher, (void)key, (void)sample;
    memset(out, 0, NGTCP2_HP_MASKLEN);
    return 0;
}

void link_remove_ciphers(struct link *l)
{
    for (int i = 0; i < 2; i++) {
        struct dbr_quic_tls *tls = &link_transport(l, i)->tls;
        tls->enter = on_enter;
        tls->callbacks.encrypt = on_encrypt;
        tls->callbacks.decrypt = on_decrypt;
        tls->callbacks.hp_mask = on_mask;
    }
}

void link_forge(struct link *l, int side, enum link_packet type, debros_bytes frames)
{
    static const uint8_t zeros[1200];
    static const uint8_t first_bytes[] = {0xc3, 0xe3, 0x43}; /* numbers of 4 bytes */
    const ngtcp2_cid *to = &l->side[side].own_id;
    const ngtcp2_cid *from = &l->side[1 - side].own_id;
    size_t n_zeros = type == LINK_INITIAL ? sizeof(zeros) : TAG_SIZE;
    struct dbr_buf packet = {0};
    dbr_buf_u8(&packet, first_bytes[type]);
    if (type != LINK_SHORT) {
        dbr_buf_be32(&packet, NGTCP2_PROTO_VER_V1);
        dbr_buf_u8(&packet, (uint8_t)to->datalen);
    }
    dbr_buf_add(&packet, to->data, to->datalen);
    if (type != LINK_SHORT) {
        dbr_buf_u8(&packet, (uint8_t)from->datalen);
        dbr_buf_add(&packet, from->data, from->datalen);
        dbr_buf_add(&packet, zeros, type == LINK_INITIAL ? 1 : 0); /* no token */
        dbr_buf_be16(&packet, (uint16_t)(0x4000 | (4 + frames.len + n_zeros)));
    }
    dbr_buf_be32(&packet, ++l->side[side].forged);
    dbr_buf_add(&packet, frames.data, frames.len);
    dbr_buf_add(&packet, zeros, n_zeros);
    link_deliver(l, side, dbr_bytes(packet.data, packet.len),
                 &l->side[1 - side].endpoint);
    dbr_buf_finish(&packet);
}
