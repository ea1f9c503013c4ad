/* Signed peer records: addresses that a peer has signed with its identity key, so that
 * others can pass them on.
 *
 * Spec: github.com/libp2p/specs/blob/master/RFC/0002-signed-envelopes.md and 0003. */
#ifndef DBR_SWARM_IDENTIFY_PEER_RECORD_H
#define DBR_SWARM_IDENTIFY_PEER_RECORD_H

#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/bytes.h"
#include "crypto/keypair.h"
#include "multi/multiaddr.h"
#include "multi/peer_id.h"

#define DBR_PEER_RECORD_MAX       8192 /* maximum size of a received envelope */
#define DBR_PEER_RECORD_ADDRS_MAX 64   /* more are skipped */

struct dbr_peer_record {
    struct dbr_peer_id peer;
    uint64_t seq;
    struct dbr_multiaddr *addrs; /* in the arena */
    size_t n_addrs;
};

/* Appends the signed envelope with the addresses of `identity`. 0 or ENOMEM. */
int dbr_peer_record_seal(struct dbr_buf *out, const struct dbr_keypair *identity,
                         uint64_t seq, const struct dbr_multiaddr *addrs, size_t n_addrs);
/* Verifies that the record is signed with the key of its own peer. The caller must
 * compare `peer` with the expected one. 0, EPROTO malformed or not a peer record, EAUTH
 * an unsupported key, a wrong signature or another peer, ELIMIT too large, ENOMEM. */
int dbr_peer_record_open(struct dbr_peer_record *out, struct dbr_arena *arena,
                         debros_bytes envelope);

#endif
