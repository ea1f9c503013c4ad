/* The keys that have a role: a copy from the access table, which other threads can ask
 * without the node thread. It gives no right, so it may be a moment late. */
#ifndef DBR_RUNTIME_KNOWN_KEYS_H
#define DBR_RUNTIME_KNOWN_KEYS_H

#include "access/access.h"

struct dbr_known_key;

/* A zeroed one is empty. */
struct dbr_known_keys {
    struct dbr_known_key *table; /* by peer id */
};

/* Returns 0 or ENOMEM; then it is empty. */
int dbr_known_keys_init(struct dbr_known_keys *keys, const struct dbr_access *access);
/* Copies one key again. Returns 0 or ENOMEM; then the key is missing. */
int dbr_known_keys_update(struct dbr_known_keys *keys, const struct dbr_access *access,
                          const struct dbr_peer_id *peer);
void dbr_known_keys_finish(struct dbr_known_keys *keys);
/* The Unix time at which the last role of `peer` ends. 0: it has none. UINT64_MAX:
 * never. */
uint64_t dbr_known_keys_until(const struct dbr_known_keys *keys,
                              const struct dbr_peer_id *peer);
/* See debros_node_payer(). It is valid until `keys` changes. */
const char *dbr_known_keys_payer(const struct dbr_known_keys *keys,
                                 const struct dbr_peer_id *peer, const char *ns);

#endif
