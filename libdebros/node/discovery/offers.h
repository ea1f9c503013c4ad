/* Registers the services of this member in the DHT. */
#ifndef DBR_DISCOVERY_OFFERS_H
#define DBR_DISCOVERY_OFFERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "dht/name.h"
#include "frame/services.h"

struct dbr_core;

#define DBR_OFFERS_ROUNDS   4u /* registrations; after that, the DHT renews them */
#define DBR_OFFERS_RETRY_MS 60000u

struct dbr_offers {
    dbr_time register_at; /* when to register; NEVER: done, or running */
    uint32_t rounds;      /* successful registrations */
    uint32_t running;
    bool failed; /* a registration of this round could not start */
};

/* A member registers its services a few seconds after its routing table has a peer, again
 * when the table has filled, and twice more within the hour. After that, the DHT renews
 * them. */
void dbr_offers_start(struct dbr_core *core, dbr_time now);
void dbr_offers_expire(struct dbr_core *core, dbr_time now);
dbr_time dbr_offers_deadline(const struct dbr_core *core);
/* The key under which its providers are registered. */
debros_bytes dbr_offers_key(const struct dbr_core *core, enum dbr_service service,
                            uint8_t out[DBR_DHT_MULTIHASH_SIZE]);

#endif
