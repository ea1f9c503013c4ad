/* What the stack costs beyond its cryptography: handshakes beside the sum of their
 * X25519 and Ed25519 operations, stream bytes beside the bare AEAD over the same bytes.
 * And QUIC beside the stack. All times are CPU time of both sides, without sockets.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/buf.h"
#include "base/check.h"
#include "conn/noise_state.h"
#include "conn/stack.h"
#include "crypto/dh.h"
#include "crypto/system.h"
#include "tls/tls.h"

#define SECONDS 1.0
#define TOTAL   (256u << 20)

static double cpu_s(void)
{
    return (double)clock() / CLOCKS_PER_SEC;
}

static void report(const char *what, double figure, double limit, const char *unit,
                   const char *limit_is)
{
    printf("%-28s %10.0f %-6s limit %10.0f (%s)  %3.0f %%\n", what, figure, unit, limit,
           limit_is, 100 * figure / limit);
}

/* ---- Two sessions in memory -------------------------------------------------------- */

struct end {
    struct dbr_keypair keys;
    struct dbr_rng rng;
    struct dbr_quic *quic; /* NULL: the session is a stack */
    struct dbr_endpoint endpoint;
    struct dbr_session *session;
    bool secured;
    bool writable;
    uint64_t received;
};

static void drain(struct end *end)
{
    struct dbr_session_event event;
    while (dbr_session_poll(end->session, &event)) {
        switch (event.type) {
        case DBR_SESSION_SECURED:
            end->secured = true;
            break;
        case DBR_SESSION_INCOMING:
            dbr_session_accept(end->session, event.stream);
            break;
        case DBR_SESSION_DATA:
            end->received += event.data.len;
            dbr_session_consume(end->session, event.stream, event.data.len);
            break;
        case DBR_SESSION_WRITABLE:
            end->writable = true;
            break;
        default:
            break;
        }
    }
}

static struct dbr_aead_library *library;

static void create(struct end *end, const struct end *peer, uint64_t key,
                   debros_bytes first)
{
    const struct dbr_quic_start start = {end->quic, peer->endpoint, key, first};
    struct dbr_session_config config = {.dialer = peer->session == NULL,
                                        .identity = &end->keys,
                                        .aead = library,
                                        .quic = &start};
    const struct dbr_session_ops *ops =
        end->quic != NULL ? end->quic->session_ops : &dbr_stack_session_ops;
    dbr_stack_limits_default(&config.limits);
    dbr_assert(ops->create(&end->session, &config, &end->rng, 1) == 0);
}

/* Batch by batch, as a socket with UDP_GRO gives them. */
static void carry_datagrams(struct end *from, struct end *to)
{
    static uint8_t out[DBR_QUIC_BATCH_MAX];
    struct dbr_quic_batch batch;
    while (from->quic->write(from->session, &batch, out, 1)) {
        for (size_t at = 0; at < batch.len; at += batch.segment) {
            size_t n = batch.len - at < batch.segment ? batch.len - at : batch.segment;
            debros_bytes datagram = dbr_bytes(out + at, n);
            struct dbr_quic_header header;
            to->quic->inspect(to->quic, &header, datagram, &from->endpoint, 1);
            if (to->session == NULL) {
                create(to, from, header.key, datagram);
            }
            dbr_assert(to->quic->recv(to->session, datagram, &from->endpoint, 1) == 0);
        }
        drain(to);
    }
}

static void carry(struct end *from, struct end *to)
{
    if (from->quic != NULL) {
        carry_datagrams(from, to);
        return;
    }
    struct dbr_buf *out = dbr_session_out(from->session);
    size_t len = out->len;
    /* As a socket gives them: at most 64 KiB at once. */
    for (size_t at = 0; at < len; at += 65536) {
        size_t n = len - at < 65536 ? len - at : 65536;
        int err = dbr_session_recv(to->session, dbr_bytes(out->data + at, n), 1);
        dbr_assert(err == 0);
        drain(to);
    }
    dbr_buf_clear(out);
}

static void connect_ends(struct end end[2])
{
    end[0].secured = end[1].secured = false;
    create(&end[0], &end[1], 1, dbr_bytes(NULL, 0));
    if (end[1].quic == NULL) {
        create(&end[1], &end[0], 0, dbr_bytes(NULL, 0));
    }
    while (!end[0].secured || !end[1].secured) {
        carry(&end[0], &end[1]);
        carry(&end[1], &end[0]);
    }
}

static void disconnect_ends(struct end end[2])
{
    dbr_session_destroy(end[0].session);
    dbr_session_destroy(end[1].session);
    end[0].session = end[1].session = NULL;
}

/* ---- Handshakes -------------------------------------------------------------------- */

/* Each side: two key pairs, three exchanges, a signature and its check. */
static double handshake_crypto_s(struct end end[2])
{
    enum { ROUNDS = 300 };
    uint8_t pub[2][DBR_DH_SIZE];
    uint8_t sec[2][DBR_DH_SIZE];
    uint8_t shared[DBR_DH_SIZE];
    uint8_t signature[DBR_SIGNATURE_SIZE];
    debros_bytes text =
        dbr_bytes_str("noise-libp2p-static-key:0123456789abcdef0123456789abcdef");
    double start = cpu_s();
    for (int i = 0; i < ROUNDS; i++) {
        for (int k = 0; k < 2; k++) {
            dbr_dh_generate(pub[k], sec[k], &end[k].rng);
        }
        for (int k = 0; k < 3; k++) {
            dbr_assert(dbr_dh(shared, sec[0], pub[1]));
        }
        dbr_sign(signature, text, &end[0].keys);
        dbr_assert(
            dbr_verify(signature, sizeof(signature), text, end[0].keys.public_key));
    }
    return 2 * (cpu_s() - start) / ROUNDS;
}

static double handshakes_per_s(struct end end[2])
{
    double start = cpu_s();
    int n = 0;
    while (cpu_s() - start < SECONDS) {
        connect_ends(end);
        disconnect_ends(end);
        n++;
    }
    return n / (cpu_s() - start);
}

static void bench_handshakes(struct end end[2])
{
    report("handshakes, both sides", handshakes_per_s(end), 1 / handshake_crypto_s(end),
           "/s", "X25519 and Ed25519 alone");
}

/* ---- Streams ----------------------------------------------------------------------- */

static double aead_bytes_per_s(void)
{
    static uint8_t buf[DBR_NOISE_MESSAGE_MAX];
    struct dbr_noise_cipher out = {.key = {1}, .has_key = true};
    struct dbr_noise_cipher in = out;
    debros_bytes none = dbr_bytes(NULL, 0);
    double start = cpu_s();
    uint64_t n = 0;
    dbr_noise_cipher_prepare(&out, library, true);
    dbr_noise_cipher_prepare(&in, library, false);
    for (; n * DBR_NOISE_TEXT_MAX < TOTAL; n++) {
        dbr_assert(
            dbr_noise_encrypt(&out, buf, dbr_bytes(buf, DBR_NOISE_TEXT_MAX), none) == 0);
        dbr_assert(dbr_noise_decrypt(&in, buf, dbr_bytes(buf, sizeof(buf)), none) == 0);
    }
    dbr_noise_cipher_finish(&out);
    dbr_noise_cipher_finish(&in);
    return (double)(n * DBR_NOISE_TEXT_MAX) / (cpu_s() - start);
}

static double stream_bytes_per_s(struct end end[2], size_t chunk, uint32_t n_streams)
{
    static const uint8_t bytes[65536];
    uint32_t stream[64];
    connect_ends(end);
    for (uint32_t i = 0; i < n_streams; i++) {
        dbr_assert(dbr_session_open(end[0].session, &stream[i], dbr_bytes_str("/x"), 1) ==
                   0);
    }
    end[1].received = 0;
    uint64_t sent = 0;
    double start = cpu_s();
    while (end[1].received < TOTAL / 2) {
        for (uint32_t i = 0; i < n_streams; i++) {
            while (dbr_session_send(end[0].session, stream[i], dbr_bytes(bytes, chunk)) ==
                   0) {
                sent += chunk;
            }
        }
        carry(&end[0], &end[1]);
        carry(&end[1], &end[0]);
        drain(&end[0]);
    }
    double speed = (double)end[1].received / (cpu_s() - start);
    dbr_assert(sent >= end[1].received);
    disconnect_ends(end);
    return speed;
}

static void bench_streams(struct end end[2])
{
    const double mib = 1024 * 1024;
    double limit = aead_bytes_per_s() / mib;
    const char *limit_is = "seal and open alone";
    report("one stream, 64 KiB sends", stream_bytes_per_s(end, 65536, 1) / mib, limit,
           "MiB/s", limit_is);
    report("one stream, 1 KiB sends", stream_bytes_per_s(end, 1024, 1) / mib, limit,
           "MiB/s", limit_is);
    report("16 streams, 16 KiB sends", stream_bytes_per_s(end, 16384, 16) / mib, limit,
           "MiB/s", limit_is);
}

static void bench_quic(struct end end[2])
{
    const double mib = 1024 * 1024;
    double handshakes = handshakes_per_s(end);
    double large = stream_bytes_per_s(end, 65536, 1) / mib;
    double small = stream_bytes_per_s(end, 1024, 1) / mib;
    for (int i = 0; i < 2; i++) {
        end[i].quic = dbr_tls_quic_create(&end[i].keys);
        end[i].endpoint = (struct dbr_endpoint){.ip = {192, 0, 2, 1}, .port = 4001};
    }
    report("QUIC, handshakes", handshakes_per_s(end), handshakes, "/s", "the stack");
    report("QUIC, 64 KiB sends", stream_bytes_per_s(end, 65536, 1) / mib, large, "MiB/s",
           "the stack");
    report("QUIC, 1 KiB sends", stream_bytes_per_s(end, 1024, 1) / mib, small, "MiB/s",
           "the stack");
    end[0].endpoint.ip[0] = end[1].endpoint.ip[0] = 127;
    report("QUIC, 64 KiB sends, loopback", stream_bytes_per_s(end, 65536, 1) / mib, large,
           "MiB/s", "the stack");
    dbr_tls_quic_destroy(end[0].quic);
    dbr_tls_quic_destroy(end[1].quic);
}

int main(void)
{
    library = dbr_aead_library_create();
    struct end end[2] = {0};
    if (dbr_crypto_init() != 0) {
        return 1;
    }
    for (int i = 0; i < 2; i++) {
        dbr_rng_system(&end[i].rng);
        dbr_keypair_generate(&end[i].keys, &end[i].rng);
    }
    bench_handshakes(end);
    bench_streams(end);
    if (dbr_tls_has_quic()) {
        bench_quic(end);
    }
    dbr_aead_library_destroy(library);
    return 0;
}
