/* Identify: the identity, the protocols and the addresses of a peer.
 *
 * Spec: github.com/libp2p/specs/blob/master/identify/README.md. This is the codec;
 * identify/client.h runs it on connections. */
#ifndef DBR_SWARM_IDENTIFY_IDENTIFY_H
#define DBR_SWARM_IDENTIFY_IDENTIFY_H

#include <stdbool.h>
#include <stddef.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/bytes.h"
#include "multi/multiaddr.h"
#include "multi/peer_id.h"

#define DBR_IDENTIFY_ID      "/ipfs/id/1.0.0"
#define DBR_IDENTIFY_PUSH_ID "/ipfs/id/push/1.0.0"
#define DBR_IDENTIFY_STOCK   3 /* protocols that every node of debros has */
/* With the registered ones, and those that the swarm offers to members. */
#define DBR_IDENTIFY_OWN_MAX (DBR_SWARM_PROTOCOLS_MAX + DBR_IDENTIFY_STOCK + 4)
/* Limits for reading: bytes of one message, and number of messages; the same as in go and
 * js. */
#define DBR_IDENTIFY_MESSAGE_MAX   8192
#define DBR_IDENTIFY_MESSAGES_MAX  10
#define DBR_IDENTIFY_ANSWER_MAX    4095 /* rust reads at most 4,096 bytes */
#define DBR_IDENTIFY_TEXT_MAX      256  /* bytes of an agent or a protocol id */
#define DBR_IDENTIFY_PROTOCOLS_MAX 256
#define DBR_IDENTIFY_ADDRS_MAX     64

/* The merged messages of the peer. Texts are printable and end with a NUL. */
struct dbr_identify_info {
    struct dbr_arena arena;
    const char *agent; /* never NULL after init */
    const char **protocols;
    size_t n_protocols;
    struct dbr_multiaddr *addrs;
    size_t n_addrs;
    struct dbr_multiaddr observed;
    struct dbr_peer_id key_peer; /* from publicKey; none: it was missing */
    debros_bytes record;         /* signedPeerRecord, unchanged */
    uint64_t record_seq;         /* set after the record was verified */
    unsigned n_messages;
};

void dbr_identify_info_init(struct dbr_identify_info *info);
void dbr_identify_info_finish(struct dbr_identify_info *info);
/* Merges one message: for single values, the last non-empty one wins; lists are appended.
 * Unknown fields, and data above the limits, are skipped. 0, EPROTO malformed, EAUTH an
 * unsupported key type, ELIMIT too many messages, ENOMEM. */
int dbr_identify_merge(struct dbr_identify_info *info, debros_bytes message);

/* `info` is a push: copies what it does not contain from the older information. 0 or
 * ENOMEM. */
int dbr_identify_inherit(struct dbr_identify_info *info,
                         const struct dbr_identify_info *older);
int dbr_identify_inherit_record(struct dbr_identify_info *info,
                                const struct dbr_identify_info *older);

/* Call it after the last message: reduces the memory. */
void dbr_identify_shrink(struct dbr_identify_info *info);

struct dbr_identify_answer {
    const struct dbr_keypair *identity;
    const char *agent;
    const char *const *protocols;
    size_t n_protocols;
    const struct dbr_multiaddr *addrs;
    size_t n_addrs;
    struct dbr_multiaddr observed;
    debros_bytes record; /* signed, or none */
};
/* Appends the framed message, at most DBR_IDENTIFY_ANSWER_MAX bytes with its length. A
 * record or addresses that do not fit are left out. 0 or ENOMEM. */
int dbr_identify_encode(struct dbr_buf *out, const struct dbr_identify_answer *answer);

#endif
