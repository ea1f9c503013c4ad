/* A backup shows the request keys of other clients. With such a key, a tenant could get
 * their saved answers, or make their next write look like a repeated one. So the request
 * key of a tenant is *bound* to its peer id. */
#ifndef DBR_COMMAND_BOUND_KEY_H
#define DBR_COMMAND_BOUND_KEY_H

#include "command/types.h"
#include "crypto/hash.h"

static inline void dbr_sql_bind_client(uint8_t *out, const uint8_t *client,
                                       const struct dbr_peer_id *peer)
{
    uint8_t digest[DBR_SHA256_SIZE];
    dbr_sha256_two(digest, dbr_bytes(client, DBR_SQL_CLIENT_SIZE),
                   dbr_bytes(peer->bytes, peer->len));
    memcpy(out, digest, DBR_SQL_CLIENT_SIZE);
}

#endif
