/* The content of the hash table and its routing table, for people and programs. */
#include "requests/dht_views.h"

#include "dht/dht.h"
#include "dht/records/records.h"
#include "dht/table.h"
#include "discovery/dht_part.h"
#include "frame/frame.h"
#include "frame/request.h"

static debros_table_peer *copy_entries(const struct dbr_dht_table *table,
                                       struct dbr_arena *arena, dbr_time now)
{
    debros_table_peer *peers = dbr_arena_calloc(arena, table->n + 1, sizeof(*peers));
    for (size_t i = 0; peers != NULL && i < table->n; i++) {
        char text[DBR_PEER_ID_TEXT_SIZE];
        const struct dbr_dht_entry *entry = &table->entries[i];
        peers[i] = (debros_table_peer){
            .id = dbr_arena_strdup(arena, dbr_peer_id_text(&entry->id, text)),
            .connected = entry->connected,
            .outbound = entry->outbound,
            .failures = entry->failures,
            .idle_ms = now > entry->seen ? now - entry->seen : 0};
        if (peers[i].id == NULL) {
            return NULL;
        }
    }
    return peers;
}

/* The entries are sorted by key, so each bucket is one range. */
static debros_bucket *split(const struct dbr_dht_table *table,
                            const debros_table_peer *peers, struct dbr_arena *arena)
{
    size_t n = (size_t)table->last + 1;
    debros_bucket *buckets = dbr_arena_calloc(arena, n, sizeof(*buckets));
    for (size_t b = 0; buckets != NULL && b < n; b++) {
        buckets[b] = (debros_bucket){.prefix = (uint32_t)b, .peers = peers};
    }
    for (size_t i = 0; buckets != NULL && i < table->n; i++) {
        debros_bucket *bucket =
            &buckets[dbr_dht_table_bucket(table, &table->entries[i].key)];
        if (bucket->n_peers++ == 0) {
            bucket->peers = &peers[i];
        }
    }
    return buckets;
}

int dbr_dht_view_table(const struct dbr_core *core, struct dbr_request *request,
                       dbr_time now)
{
    const struct dbr_dht_table *table = dbr_dht_table(core->dht->link->dht);
    const struct dbr_dht_records *records = dbr_dht_records(core->dht->link->dht);
    debros_table *out = dbr_arena_calloc(&request->arena, 1, sizeof(*out));
    debros_table_peer *peers = copy_entries(table, &request->arena, now);
    debros_bucket *buckets =
        peers != NULL ? split(table, peers, &request->arena) : NULL;
    if (out == NULL || buckets == NULL) {
        return DEBROS_ENOMEM;
    }
    *out = (debros_table){.buckets = buckets,
                          .n_buckets = (size_t)table->last + 1,
                          .values = (uint32_t)records->values.n,
                          .keys = (uint32_t)records->providers.n,
                          .providers = (uint32_t)records->providers.n_in};
    request->table = out;
    return 0;
}

int dbr_dht_view_status(const struct dbr_core *core, struct dbr_arena *arena,
                        debros_status *status)
{
    const struct dbr_dht_table *table = dbr_dht_table(core->dht->link->dht);
    const struct dbr_dht_records *records = dbr_dht_records(core->dht->link->dht);
    size_t n = (size_t)table->last + 1;
    uint32_t *sizes = dbr_arena_calloc(arena, n, sizeof(*sizes));
    if (sizes == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t b = 0; b < n; b++) {
        sizes[b] = (uint32_t)dbr_dht_table_bucket_len(table, (unsigned)b);
    }
    status->buckets = sizes;
    status->n_buckets = n;
    status->values = (uint32_t)records->values.n;
    status->providers = (uint32_t)records->providers.n_in;
    return 0;
}
