#include "requests/providers.h"

#include "base/detail.h"
#include "dht/dht.h"
#include "discovery/dht_part.h"
#include "discovery/offers.h"
#include "frame/frame.h"
#include "frame/services.h"
#include "membership/membership.h"
#include "requests/views.h"
#include "swarm/swarm.h"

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

/* Only members register the database of this cluster, but the record outlives a removal.
 * A connected member of another cluster has no such record. */
static bool is_removed(const struct dbr_core *core, enum dbr_service service,
                       const struct dbr_dht_event *event, const struct dbr_peer_id *peer)
{
    return service == DBR_SERVICE_DATABASE && core->membership->is_known &&
           event != NULL && is_among(event->peers, event->n_peers, peer) &&
           dbr_members_find(&core->membership->members, peer) == NULL;
}

/* Collects connected providers, this node, and those that the lookup has found; each
 * once. */
static size_t gather(const struct dbr_core *core, enum dbr_service service,
                     const struct dbr_dht_event *event, struct dbr_peer_id *out)
{
    struct dbr_peer_info info;
    size_t n = 0;
    for (size_t i = 0; dbr_swarm_peer_at(core->swarm, i, &info) && info.connected; i++) {
        if (offers(core, &info, service) && !is_removed(core, service, event, &info.id)) {
            out[n++] = info.id;
        }
    }
    out[n++] = core->self;
    for (size_t i = 0; event != NULL && i < event->n_peers; i++) {
        if (!is_among(out, n, &event->peers[i]) &&
            !is_removed(core, service, event, &event->peers[i])) {
            out[n++] = event->peers[i];
        }
    }
    return n;
}

/* `event` is NULL if there was no lookup. */
static void list(struct dbr_core *core, struct dbr_operation *op,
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

void dbr_providers_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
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
    dbr_dht_part_await(op, list);
    if (dbr_dht_find_providers(core->dht->link->dht, op->token,
                               dbr_offers_key(core, service, key), 0, now) != 0) {
        list(core, op, NULL, now);
    }
}
