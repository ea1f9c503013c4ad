/* Counts the records of each peer in a store, so that no peer takes more than its
 * quota. */
#ifndef DBR_DHT_RECORDS_QUOTAS_H
#define DBR_DHT_RECORDS_QUOTAS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/hash.h"
#include "multi/peer_id.h"

struct dbr_dht_quota {
    struct dbr_peer_id peer;
    uint32_t n; /* above 0 */
    UT_hash_handle hh;
};

/* All zero: no peer has records. It grows with the store. */
struct dbr_dht_quotas {
    struct dbr_dht_quota *table;
};

void dbr_dht_quotas_finish(struct dbr_dht_quotas *quotas);
uint32_t dbr_dht_quotas_of(const struct dbr_dht_quotas *quotas,
                           const struct dbr_peer_id *peer);
/* Adds one. False: out of memory. */
bool dbr_dht_quotas_add(struct dbr_dht_quotas *quotas, const struct dbr_peer_id *peer);
/* Removes one; the peer must have one. */
void dbr_dht_quotas_take(struct dbr_dht_quotas *quotas, const struct dbr_peer_id *peer);

#endif
