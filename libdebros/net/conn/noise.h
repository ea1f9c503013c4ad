/* The Noise channel of libp2p: the XX handshake with a proof of the identity key, early
 * muxer negotiation, and the framing.
 *
 * Spec: github.com/libp2p/specs/tree/master/noise; libp2p-wire section 3.
 *
 * A message is a 2-byte big-endian length and this number of bytes. Pass received bytes
 * to dbr_noise_next() until it returns 0. After `done` it returns decrypted text. To
 * send, use dbr_noise_text() and dbr_noise_seal(). After an error, only call finish. */
#ifndef DBR_CONN_NOISE_H
#define DBR_CONN_NOISE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/rng.h"
#include "crypto/keypair.h"
#include "multi/peer_id.h"
#include "noise_state.h"

struct dbr_noise_config {
    bool initiator;
    bool offer_muxer;                   /* list /yamux/1.0.0 in our payload */
    const struct dbr_keypair *identity; /* borrowed until done */
    const struct dbr_aead_library *aead; /* borrowed, may be NULL */
    struct dbr_peer_id expected;        /* none: any peer */
};

struct dbr_noise {
    struct dbr_noise_config config;
    struct dbr_noise_handshake handshake; /* wiped when done */
    struct dbr_noise_cipher send;
    struct dbr_noise_cipher recv;
    struct dbr_peer_id peer; /* proven when `done` */
    bool done;
    bool muxer_agreed;  /* both sides support yamux: no multistream for it */
    const char *reason; /* of the last error, for people */
};

/* Creates new static and ephemeral keys. Appends message 1 of the initiator to `out`. */
int dbr_noise_init(struct dbr_noise *noise, const struct dbr_noise_config *config,
                   struct dbr_rng *rng, struct dbr_buf *out);
void dbr_noise_finish(struct dbr_noise *noise); /* wipes the keys; a zeroed struct is
                                                   allowed */

/* Reads one message from the front of `in`, and decrypts it in place. Appends answers of
 * the handshake to `out`. Returns 1 with *used and `text` (empty during the handshake); 0
 * if the message is incomplete; DEBROS_EPROTO, DEBROS_EAUTH, DEBROS_ENOMEM. */
int dbr_noise_next(struct dbr_noise *noise, uint8_t *in, size_t len, size_t *used,
                   debros_bytes *text, struct dbr_buf *out);

/* dbr_noise_text() returns the place for up to `room` bytes of text, or NULL if there is
 * no memory. dbr_noise_seal() makes a message of the first `len` of them, at the end of
 * `out`. 0 or DEBROS_ELIMIT. */
uint8_t *dbr_noise_text(struct dbr_buf *out, size_t room);
int dbr_noise_seal(struct dbr_noise *noise, struct dbr_buf *out, size_t len);

#endif
