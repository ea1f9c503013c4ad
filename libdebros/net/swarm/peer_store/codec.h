/* The peer store as bytes:
 *
 *   "DBBOOK01" | for each peer: uvarint length, StoredPeer of peer_store.proto | le32
 *   CRC-32C of everything before */
#ifndef DBR_SWARM_PEER_STORE_CODEC_H
#define DBR_SWARM_PEER_STORE_CODEC_H

#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "swarm/peer_store/peer_store.h"

/* 8,192 peers with the longest addresses: 18 MiB. */
#define DBR_PEER_STORE_BYTES_MAX (32u << 20)
#define DBR_STORED_PEER_MAX 4096u /* bytes of one */

/* Appends the peer store. Expiry times are stored as Unix time, because time continues
 * while the node is stopped. 0 or ENOMEM. */
int dbr_peer_store_encode(struct dbr_buf *out, const struct dbr_peer_store *store,
                          dbr_time now, uint64_t wall_ms);
/* Adds all addresses that have not expired, if the filter accepts them and there is room.
 * 0; EPROTO damaged, nothing was added; ELIMIT too large; ENOMEM. */
int dbr_peer_store_decode(struct dbr_peer_store *store, debros_bytes bytes, dbr_time now,
                          uint64_t wall_ms);

#endif
