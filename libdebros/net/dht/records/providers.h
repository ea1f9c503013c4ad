/* Provider records: for each key, the peers that say that they provide it. This node may
 * be one of them.
 *
 * When a key has too many providers, those closest to it stay, so that all peers that
 * store the key give the same answer. When there are too many keys, those closest to this
 * node stay. Records of this node itself are never removed for others. */
#ifndef DBR_DHT_RECORDS_PROVIDERS_H
#define DBR_DHT_RECORDS_PROVIDERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/list.h"
#include "dht/envelope.h"
#include "dht/key.h"
#include "dht/records/quotas.h"
#include "dht/records/row_changes.h"

struct dbr_dht_providers_limits {
    uint32_t keys;         /* default 1,024 */
    uint32_t per_key;      /* providers of one key; default 20 */
    uint32_t per_peer;     /* keys of one other peer; default 256 */
    uint32_t gone;         /* rows that wait to be deleted; default 4,096 */
    uint32_t expire_ms;    /* life of a record; default 48 h */
    uint32_t republish_ms; /* time after which own records are announced again; default 22
                              h */
};
void dbr_dht_providers_limits_default(struct dbr_dht_providers_limits *limits);

struct dbr_dht_provided;

struct dbr_dht_provider {
    struct dbr_dht_provided *key;
    struct dbr_peer_id peer;
    struct dbr_dht_key place;
    bool own;
    uint64_t received_ms; /* Unix time; for own records: the last announcement */
    dbr_time until;
    dbr_time republish;
    struct dbr_dht_row_change change;
    struct dbr_list in_key; /* in order of arrival; the oldest first */
};

struct dbr_dht_provided {
    size_t len;
    uint8_t bytes[DBR_DHT_PROVIDER_KEY_MAX];
    struct dbr_dht_key place;
    struct dbr_list peers;
    size_t n;
    bool own; /* this node is one of the providers */
    UT_hash_handle hh;
};

struct dbr_dht_providers {
    struct dbr_dht_providers_limits limits;
    struct dbr_peer_id self;
    struct dbr_dht_key place; /* this node's place in the key space */
    struct dbr_dht_provided *table;
    size_t n;    /* number of keys */
    size_t n_in; /* number of providers of all keys */
    struct dbr_dht_quotas peers;
    struct dbr_dht_row_changes changes;
    dbr_time next;
    uint64_t evicted;
};

void dbr_dht_providers_init(struct dbr_dht_providers *providers,
                            const struct dbr_dht_providers_limits *limits,
                            const struct dbr_peer_id *self);
void dbr_dht_providers_finish(struct dbr_dht_providers *providers);

/* `peer` provides a key. It must be the peer that said so on its own connection, or this
 * node. Returns NEWER: the record is stored now; SAME: it was stored before; or BAD_KEY,
 * NO_ROOM, NO_MEMORY. */
enum dbr_dht_verdict dbr_dht_providers_add(struct dbr_dht_providers *providers,
                                           debros_bytes key,
                                           const struct dbr_peer_id *peer, dbr_time now,
                                           uint64_t wall_ms);
/* At the start: adds a row that a poll has reported before. It may also return
 * EXPIRED. */
enum dbr_dht_verdict dbr_dht_providers_load(struct dbr_dht_providers *providers,
                                            const struct dbr_dht_row *row, dbr_time now,
                                            uint64_t wall_ms);
/* This node no longer provides the key. False: it did not provide it. */
bool dbr_dht_providers_remove(struct dbr_dht_providers *providers, debros_bytes key);
/* Returns up to `n` providers of a key, the oldest record first, and how many. */
size_t dbr_dht_providers_get(const struct dbr_dht_providers *providers, debros_bytes key,
                             struct dbr_peer_id *out, size_t n, dbr_time now);

/* Returns an own key that must be announced again, and counts it as announced. False:
 * there is none. Call it until it returns false. */
bool dbr_dht_providers_due(struct dbr_dht_providers *providers, debros_bytes *key,
                           dbr_time now, uint64_t wall_ms);
/* No peer could be told that this node provides the key: it is announced again at `at`,
 * or earlier if it is due before. */
void dbr_dht_providers_again(struct dbr_dht_providers *providers, debros_bytes key,
                             dbr_time at);
dbr_time dbr_dht_providers_deadline(const struct dbr_dht_providers *providers);
void dbr_dht_providers_expire(struct dbr_dht_providers *providers, dbr_time now);
/* Returns the next change for the table on disk. */
bool dbr_dht_providers_poll(struct dbr_dht_providers *providers, struct dbr_dht_row *row);

#endif
