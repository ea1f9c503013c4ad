/* The form in which a value is stored under a key of kind.h: with a version and an expiry
 * time, signed by its writer together with the key. So a peer that stores it cannot
 * change it or present it under another key. There is one format, and one encoding for
 * each content:
 *
 *   u8 1 | writer, an Ed25519 public key [32] | le64 version | le64 expires, unix ms |
 *   signature [64] | value
 *
 * The signature covers uvarint(len) || part for these parts: "debros-dht-value", the key,
 * everything before the signature, and the value. */
#ifndef DBR_DHT_ENVELOPE_H
#define DBR_DHT_ENVELOPE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "dht/kind.h"
#include "dht/message.h"
#include "dht/signer.h"

#define DBR_DHT_ENVELOPE_HEAD (1u + DBR_PUBLIC_KEY_SIZE + 8u + 8u + DBR_SIGNATURE_SIZE)
/* The most bytes of the value itself. The whole envelope has at most
 * DBR_DHT_VALUE_MAX. */
#define DBR_DHT_CONTENT_MAX   (DBR_DHT_VALUE_MAX - DBR_DHT_ENVELOPE_HEAD)
#define DBR_DHT_CLOCK_SKEW_MS 120000u /* the clock difference between peers that is
                                         accepted */

struct dbr_dht_envelope {
    uint8_t writer[DBR_PUBLIC_KEY_SIZE];
    uint64_t version;
    uint64_t expires_ms;
    uint8_t signature[DBR_SIGNATURE_SIZE];
    debros_bytes value; /* borrowed */
};

/* The result of checking a value that somebody wants to store. */
enum dbr_dht_verdict {
    DBR_DHT_VALUE_NEWER, /* valid, and better than the stored one */
    DBR_DHT_VALUE_SAME,  /* identical to the stored one */
    /* The others are refusals: */
    DBR_DHT_VALUE_OLDER, /* older than the stored one */
    DBR_DHT_VALUE_EXPIRED,
    DBR_DHT_VALUE_TOO_LARGE,
    DBR_DHT_VALUE_BAD_KEY, /* not /debros/KIND/NAME; for providers: empty or too long */
    DBR_DHT_VALUE_UNKNOWN_KIND,
    DBR_DHT_VALUE_UNSIGNED,    /* it is not an envelope */
    DBR_DHT_VALUE_NOT_ALLOWED, /* this kind of key does not let this writer write this
                                  name */
    DBR_DHT_VALUE_FORGED,      /* the signature does not match the writer and the key */
    DBR_DHT_VALUE_NO_MEMORY,
    /* These come from the stores of records.h: */
    DBR_DHT_VALUE_NO_ROOM,  /* the stored values are more important, or the writer has
                               used its quota */
    DBR_DHT_VALUE_TOO_OFTEN /* the peer stores more per second than it may */
};
#define DBR_DHT_VERDICTS 13u

/* The rules for checking. Everything is borrowed. */
struct dbr_dht_rules {
    const struct dbr_dht_kind *kinds;
    size_t n_kinds;
    const struct dbr_dht_signer *signer;
};

/* Appends the envelope of a value that the signer itself writes. Returns 0; EINVAL: not a
 * key of kind.h; ELIMIT: the value is longer than DBR_DHT_CONTENT_MAX; ENOMEM. */
int dbr_dht_envelope_seal(struct dbr_buf *out, const struct dbr_dht_signer *signer,
                          debros_bytes key, uint64_t version, uint64_t expires_ms,
                          debros_bytes value);
/* Reads only the format and checks nothing else. Returns 0, EPROTO, or ELIMIT when it is
 * too large. */
int dbr_dht_envelope_decode(struct dbr_dht_envelope *out, debros_bytes bytes);
/* The peer id of the writer. */
void dbr_dht_envelope_writer(struct dbr_peer_id *out,
                             const struct dbr_dht_envelope *envelope);

/* Checks a value for `key`; cheap checks come first. `held` is the stored value, which
 * was valid when it arrived, or empty. */
enum dbr_dht_verdict dbr_dht_envelope_judge(struct dbr_dht_envelope *out,
                                            const struct dbr_dht_rules *rules,
                                            debros_bytes key, debros_bytes bytes,
                                            debros_bytes held, uint64_t wall_ms);
static inline bool dbr_dht_verdict_is_good(enum dbr_dht_verdict verdict)
{
    return verdict == DBR_DHT_VALUE_NEWER || verdict == DBR_DHT_VALUE_SAME;
}
/* error: 0 or the error of the public API. text: a message for people. */
int dbr_dht_verdict_error(enum dbr_dht_verdict verdict);
const char *dbr_dht_verdict_words(enum dbr_dht_verdict verdict);

/* Compares two valid values of one key. Above 0: `a` is better, because it has the higher
 * version or, with equal versions, the greater signature. 0: they are identical. */
int dbr_dht_envelope_compare(const struct dbr_dht_envelope *a,
                             const struct dbr_dht_envelope *b);
/* Whether these are two different envelopes with one version. */
bool dbr_dht_envelope_is_tie(debros_bytes a, debros_bytes b);
bool dbr_dht_envelope_is_expired(const struct dbr_dht_envelope *envelope,
                                 uint64_t wall_ms);

#endif
