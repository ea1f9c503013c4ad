/* Join tokens (`debros invite`): a one-time key, as text, that lets one node into the
 * cluster.
 *
 * The cluster stores the public half of the key. The joining node signs this with the
 * key:
 *     "debros-join:" || cluster id (16) || peer id of the joining node || admin key (32,
 *     or empty)
 * A token that somebody else reads on the way cannot be used for another node.
 *
 * An access code (`debros ns code`) has the same form, and gives a role to a client. */
#ifndef DBR_CLUSTER_INVITE_H
#define DBR_CLUSTER_INVITE_H

#include "base/buf.h"
#include "base/secret/secret.h"
#include "crypto/keypair.h"
#include "multi/multiaddr.h"

#define DBR_INVITE_MAX_MEMBERS 8
#define DBR_INVITE_MAX_TEXT    8192
#define DBR_INVITE_ID_SIZE     17 /* with the NUL */

struct dbr_invite {
    uint8_t cluster_id[16];
    uint8_t seed[32];
    uint64_t expires; /* unix seconds */
    struct dbr_multiaddr members[DBR_INVITE_MAX_MEMBERS];
    size_t n_members;
    uint32_t rights; /* of an access code; 0: a join token */
    char ns[64];     /* of an access code */
};

/* Appends the text and a NUL. Returns 0 or ENOMEM. */
int dbr_invite_encode(struct dbr_buf *out, const struct dbr_invite *invite);
/* Ignores white space. Returns 0, EINVAL (with detail) or ENOMEM. */
int dbr_invite_decode(struct dbr_invite *out, const char *text, debros_detail *detail);

/* Whether the text begins like an access code. */
bool dbr_invite_is_code(const char *text);

/* Lists name a token or a code by an id: the first 8 bytes of its public key, in hex. */
void dbr_invite_id(char id[DBR_INVITE_ID_SIZE], const struct dbr_invite *invite);
bool dbr_invite_is_id(const char *text);

void dbr_invite_sign(uint8_t signature[DBR_SIGNATURE_SIZE], const struct dbr_keypair *key,
                     const uint8_t cluster_id[16], const struct dbr_peer_id *joiner,
                     debros_bytes operator_key);
bool dbr_invite_verify(debros_bytes signature, const uint8_t key[DBR_PUBLIC_KEY_SIZE],
                       const uint8_t cluster_id[16], const struct dbr_peer_id *joiner,
                       debros_bytes operator_key);

#endif
