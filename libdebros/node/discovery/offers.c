/* Registers the services of this member in the hash table, and finds other providers of a
 * service. */
#include "discovery/offers.h"

#include "base/detail.h"
#include "base/hash.h"
#include "dht/dht.h"
#include "dht/name.h"
#include "discovery/dht_part.h"
#include "discovery/services.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "requests/views.h"
#include "swarm/swarm.h"

static const uint32_t pauses_ms[DBR_OFFERS_ROUNDS] = {5000, 300000, 1200000, 0};

static debros_bytes key_of(const struct dbr_core *core, enum dbr_service service,
                           uint8_t out[DBR_DHT_MULTIHASH_SIZE])
{
    char text[DBR_SERVICE_KEY_SIZE];
    (void)dbr_dht_name_to_multihash(out, dbr_service_key(core, service, text), NULL);
    return dbr_bytes(out, DBR_DHT_MULTIHASH_SIZE);
}

/* ---- Registration ---------------------------------------------------------------- */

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

static bool begin(struct dbr_core *core, enum dbr_service service, dbr_time now)
{
    uint8_t key[DBR_DHT_MULTIHASH_SIZE];
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_SERVICE, DBR_TIME_NEVER);
    if (op == NULL) {
        return false;
    }
    if (dbr_dht_provide(core->dht->link->dht, op->token, key_of(core, service, key),
                        now) != 0) {
        dbr_operation_destroy(core, op);
        return false;
    }
    op->state = DBR_OPERATION_LOOKING;
    return true;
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

/* The result does not matter: when a key has its 20 providers, others are refused and
 * need not try again. */
void dbr_offers_registered(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    core->offers->running--;
    dbr_operation_destroy(core, op);
    plan(core, now);
}

/* ---- Who offers one -------------------------------------------------------------- */

static bool offers(const struct dbr_core *core, const struct dbr_peer_info *info,
                   enum dbr_service service)
{
    enum dbr_service all[DBR_SERVICES];
    size_t n = dbr_services_of(core, info->protocols, info->n_protocols, all);
    for (size_t i = 0; i < n; i++) {
        if (all[i] == service) {
            return true;
        }
    }
    return false;
}

void dbr_offers_ask(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    uint8_t key[DBR_DHT_MULTIHASH_SIZE];
    enum dbr_service service;
    if (!dbr_service_find(&service, op->request->service)) {
        char words[DBR_SERVICE_WORDS];
        debros_detail detail;
        dbr_detail_set(&detail, DEBROS_EINVAL,
                       "\"%.64s\" is not a service: the services are %s",
                       op->request->service, dbr_services_words(words));
        dbr_operation_done(core, op, DEBROS_EINVAL, detail.text, now);
        return;
    }
    op->state = DBR_OPERATION_LOOKING;
    if (dbr_dht_find_providers(core->dht->link->dht, op->token,
                               key_of(core, service, key), 0, now) != 0) {
        dbr_offers_list(core, op, NULL, now);
    }
}

static bool is_among(const struct dbr_peer_id *ids, size_t n,
                     const struct dbr_peer_id *id)
{
    for (size_t i = 0; i < n; i++) {
        if (dbr_peer_id_equal(&ids[i], id)) {
            return true;
        }
    }
    return false;
}

/* Collects connected providers, this node, and those that the lookup has found; each
 * once. */
static size_t gather(const struct dbr_core *core, enum dbr_service service,
                     const struct dbr_dht_event *event, struct dbr_peer_id *out)
{
    struct dbr_peer_info info;
    size_t n = 0;
    for (size_t i = 0; dbr_swarm_peer_at(core->swarm, i, &info) && info.connected; i++) {
        if (offers(core, &info, service)) {
            out[n++] = info.id;
        }
    }
    out[n++] = core->self;
    for (size_t i = 0; event != NULL && i < event->n_peers; i++) {
        if (!is_among(out, n, &event->peers[i])) {
            out[n++] = event->peers[i];
        }
    }
    return n;
}

void dbr_offers_list(struct dbr_core *core, struct dbr_operation *op,
                     const struct dbr_dht_event *event, dbr_time now)
{
    struct dbr_request *request = op->request;
    size_t max = dbr_swarm_connected_count(core->swarm) + 1 + DBR_DHT_FOUND_MAX;
    struct dbr_peer_id *ids = dbr_arena_calloc(&request->arena, max, sizeof(*ids));
    enum dbr_service service = DBR_SERVICE_DATABASE;
    (void)dbr_service_find(&service, request->service);
    int err = DEBROS_ENOMEM;
    if (ids != NULL) {
        err = dbr_view_found(core, request, ids, gather(core, service, event, ids));
    }
    dbr_operation_done(core, op, err, NULL, now);
}
