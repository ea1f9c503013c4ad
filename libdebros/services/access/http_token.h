/* An HTTP token is the secret of a key of its own: "dbt_" and 160 random bits in base32.
 * The seed of its Ed25519 key is the SHA-256 of "debros token 1", a NUL and the token. */
#ifndef DBR_ACCESS_HTTP_TOKEN_H
#define DBR_ACCESS_HTTP_TOKEN_H

#include "base/rng.h"
#include "base/secret/token.h"
#include "multi/peer_id.h"

/* With the NUL. */
#define DBR_HTTP_TOKEN_SIZE (sizeof(DBR_HTTP_TOKEN_PREFIX) + DBR_HTTP_TOKEN_CHARS)

void dbr_http_token_make(char out[DBR_HTTP_TOKEN_SIZE], struct dbr_rng *rng);

/* The peer id of the key. White space in `text` is ignored. 0 or DEBROS_EINVAL. */
int dbr_http_token_peer(struct dbr_peer_id *out, const char *text);

#endif
