#include "discovery/offers.h"

#include "base/hash.h"
#include "dht/dht.h"
#include "dht/name.h"
#include "discovery/dht_part.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/services.h"

static const uint32_t pauses_ms[DBR_OFFERS_ROUNDS] = {5000, 300000, 1200000, 0};

debros_bytes dbr_offers_key(const struct dbr_core *core, enum dbr_service service,
                            uint8_t out[DBR_DHT_MULTIHASH_SIZE])
{
    char text[DBR_SERVICE_KEY_SIZE];
    (void)dbr_dht_name_to_multihash(out, dbr_service_key(core, service, text), NULL);
    return dbr_bytes(out, DBR_DHT_MULTIHASH_SIZE);
}

void dbr_offers_start(struct dbr_core *core, dbr_time now)
{
    core->offers->register_at = core->dht->link != NULL ? now : DBR_TIME_NEVER;
}

static bool is_alone(const struct dbr_core *core)
{
    return core->dht->link == NULL || dbr_dht_table(core->dht->link->dht)->n == 0;
}

dbr_time dbr_offers_deadline(const struct dbr_core *core)
{
    /* While the routing table is empty, no peer can store the record. */
    return is_alone(core) || core->is_stopping || core->is_fatal
               ? DBR_TIME_NEVER
               : core->offers->register_at;
}

/* Peers that enter the table later may be closer to the key. Each pause has a random
 * part; otherwise members that start together would all connect to the same few peers at
 * once. */
static void plan(struct dbr_core *core, dbr_time now)
{
    struct dbr_offers *s = core->offers;
    if (s->running > 0) {
        return;
    }
    s->rounds += !s->failed;
    uint64_t wait_ms = s->failed ? DBR_OFFERS_RETRY_MS : pauses_ms[s->rounds - 1];
    s->register_at = DBR_TIME_NEVER;
    if (s->failed || s->rounds < DBR_OFFERS_ROUNDS) {
        s->register_at = dbr_time_add(now, wait_ms + dbr_rng_below(core->rng, wait_ms));
    }
    s->failed = false;
}

/* The result does not matter: when a key has its 20 providers, others are refused and
 * need not try again. */
static void registered(struct dbr_core *core, struct dbr_operation *op,
                       const struct dbr_dht_event *event, dbr_time now)
{
    (void)event;
    core->offers->running--;
    dbr_operation_destroy(core, op);
    plan(core, now);
}

static bool begin(struct dbr_core *core, enum dbr_service service, dbr_time now)
{
    uint8_t key[DBR_DHT_MULTIHASH_SIZE];
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_SERVICE, DBR_TIME_NEVER);
    if (op == NULL) {
        return false;
    }
    if (dbr_dht_provide(core->dht->link->dht, op->token,
                        dbr_offers_key(core, service, key), now) != 0) {
        dbr_operation_destroy(core, op);
        return false;
    }
    dbr_dht_part_await(op, registered);
    return true;
}

void dbr_offers_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_offers *s = core->offers;
    if (dbr_offers_deadline(core) > now) {
        return;
    }
    s->register_at = DBR_TIME_NEVER;
    for (int i = 0; i < DBR_SERVICES; i++) {
        bool begun = begin(core, (enum dbr_service)i, now);
        s->running += begun;
        s->failed = s->failed || !begun;
    }
    plan(core, now);
}
