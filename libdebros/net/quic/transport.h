/* conn/quic.h, implemented with ngtcp2. TLS is a table of functions, which tls/ fills. */
#ifndef DBR_QUIC_TRANSPORT_H
#define DBR_QUIC_TRANSPORT_H

#include <stdalign.h>

#include "conn/quic.h"
#include "quic/compat.h"

#define DBR_QUIC_REASON_SIZE  200
#define DBR_QUIC_SECRET_SIZE  32
#define DBR_QUIC_RESERVE_SIZE 131072

/* What a session and its TLS share. It is the `user_data` of ngtcp2's callbacks. */
struct dbr_quic_handshake {
    ngtcp2_conn *conn;
    bool is_dialer;
    struct dbr_peer_id expected; /* none: any peer */
    /* Sees each decrypted packet before ngtcp2 does, and may change its frames. False:
     * the packet counts as one that could not be decrypted. */
    bool (*screen)(struct dbr_quic_handshake *handshake,
                   const ngtcp2_crypto_aead_ctx *key, debros_bytes header,
                   uint8_t *frames, size_t len);

    /* TLS writes these. */
    void *tls;
    struct dbr_peer_id peer; /* its certificate is valid */
    int err;                 /* why it has refused the peer */
    char reason[DBR_QUIC_REASON_SIZE];
};

struct dbr_quic_transport;

struct dbr_quic_tls {
    /* Those for keys, ciphers and CRYPTO frames. The session adds the others. */
    ngtcp2_callbacks callbacks;
    /* Gives TLS to handshake->conn. Errors: ENOMEM, EINTERNAL. */
    int (*start)(struct dbr_quic_transport *transport,
                 struct dbr_quic_handshake *handshake);
    /* Also after start() has failed, or was not called. */
    void (*stop)(struct dbr_quic_handshake *handshake);
    /* Names the handshake whose packets this thread reads now; NULL: none. ngtcp2 does
     * not tell that to its callback `decrypt`, which has to call screen(). */
    void (*enter)(struct dbr_quic_handshake *handshake);
    /* ngtcp2_crypto_write_retry() and ngtcp2_crypto_write_connection_close(). */
    ngtcp2_ssize (*write_retry)(uint8_t *out, size_t size, uint32_t version,
                                const ngtcp2_cid *dcid, const ngtcp2_cid *scid,
                                const ngtcp2_cid *original_dcid, const uint8_t *token,
                                size_t token_len);
    ngtcp2_ssize (*write_close)(uint8_t *out, size_t size, uint32_t version,
                                const ngtcp2_cid *dcid, const ngtcp2_cid *scid,
                                uint64_t code, const uint8_t *reason, size_t reason_len);
};

/* Memory for ngtcp2 when the heap has none: see heap.c. */
struct dbr_quic_reserve {
    size_t used;
    size_t n_blocks;
    alignas(max_align_t) uint8_t bytes[DBR_QUIC_RESERVE_SIZE];
};

struct dbr_quic_transport {
    struct dbr_quic quic;
    struct dbr_quic_tls tls;
    /* For ids and tokens. It is derived from the identity, so a restart keeps it. */
    uint8_t secret[DBR_QUIC_SECRET_SIZE];
    struct dbr_quic_reserve reserve;
};

/* It needs no finish(), but wipe `secret`. */
void dbr_quic_transport_init(struct dbr_quic_transport *transport,
                             const struct dbr_quic_tls *tls,
                             const struct dbr_keypair *identity);

#endif
