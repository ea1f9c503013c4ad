/* The keyring of a seal: one signed record with its readers and its keys. Members store
 * it, but cannot read the keys or change the readers. Numbers have 4 bytes, little
 * endian.
 *
 *   "debros-keyring-1", the length (1 byte) and the name of the seal
 *   revision, epoch, number of readers, position of the signer among the readers
 *   for each reader, the creator first:
 *       its public key (32), the newest key in a box for it (80), `appointed`,
 *       and, if that is not 0, the appointment (64)
 *   all older keys, as a value that is sealed with the newest key
 *   the signature over all of this (64)
 *
 * The signer must be an owner. An owner has an appointment, which the creator signs. */
#ifndef DBR_SEAL_KEYRING_H
#define DBR_SEAL_KEYRING_H

#include "base/buf.h"
#include "seal/value.h"

#define DBR_SEAL_NAME_MAX    63u
#define DBR_SEAL_READERS_MAX 1024u
#define DBR_SEAL_OWNERS_MAX  8u
#define DBR_SEAL_EPOCHS_MAX  16384u

/* Unused bytes are zero, so memcmp can compare the structs. */
struct dbr_seal_name {
    uint8_t creator[DBR_PUBLIC_KEY_SIZE];
    char text[DBR_SEAL_NAME_MAX + 1];
};

struct dbr_seal_reader {
    uint8_t public_key[DBR_PUBLIC_KEY_SIZE];
    uint8_t box[DBR_BOX_SIZE];
    uint32_t appointed; /* the revision that made it an owner; 0: it is not an owner */
    uint8_t appointment[DBR_SIGNATURE_SIZE];
};

struct dbr_keyring {
    struct dbr_seal_name name;
    uint32_t revision; /* from 1; each change adds 1 */
    struct dbr_seal_reader *readers;
    uint32_t n_readers;
    uint32_t signer;
    struct dbr_seal_keys keys; /* `key` is NULL for an identity that is not a reader */
    uint8_t signature[DBR_SIGNATURE_SIZE];
};

/* Parses "NAME" or "PEER/NAME". Without a PEER, `creator` stays zero. False: the text is
 * not valid. */
bool dbr_seal_name_parse(struct dbr_seal_name *out, const char *text);

/* Wipes the keys and zeroes the struct. A zeroed struct is allowed. */
void dbr_keyring_finish(struct dbr_keyring *ring);
/* NULL: this identity is not a reader. */
struct dbr_seal_reader *dbr_keyring_find(const struct dbr_keyring *ring,
                                         const uint8_t public_key[DBR_PUBLIC_KEY_SIZE]);
/* Makes `reader` an owner, from the current revision on. */
void dbr_keyring_appoint(const struct dbr_keyring *ring, struct dbr_seal_reader *reader,
                         const struct dbr_keypair *creator);

/* Writes the record to an empty buffer, and signs it. `me` must be a reader. */
void dbr_keyring_encode(struct dbr_buf *out, const struct dbr_keyring *ring,
                        const struct dbr_keypair *me, struct dbr_rng *rng);
/* Verifies the record, and decrypts the keys if `me` is a reader. Errors: EAUTH, ENOMEM;
 * then `out` is zeroed. */
int dbr_keyring_decode(struct dbr_keyring *out, debros_bytes record,
                       const struct dbr_seal_name *name, const struct dbr_keypair *me);
/* Whether `next` can be a later state of `known`. It cannot if it is older, has other
 * keys, or names an owner that was already removed. */
bool dbr_keyring_follows(const struct dbr_keyring *next, const struct dbr_keyring *known);
/* Adds 8 hex digits for each key, the oldest first. With them, a program that has no key
 * can tell whether one keyring has all keys of another one. */
void dbr_keyring_fingerprints(struct dbr_buf *out, const struct dbr_keyring *ring);

#endif
