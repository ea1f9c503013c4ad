/* The values that this node stores for the network, including its own.
 *
 * When the store is full, the writer with the most values loses one: the one that is
 * furthest from this node, because other peers store it too. A new value that is not
 * better than that one is refused. So nobody can push out the values of others by
 * creating many values close to this node. Own values are never removed for others. */
#ifndef DBR_DHT_RECORDS_VALUES_H
#define DBR_DHT_RECORDS_VALUES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/hash.h"
#include "dht/envelope.h"
#include "dht/key.h"
#include "dht/records/quotas.h"
#include "dht/records/row_changes.h"

struct dbr_dht_values_limits {
    uint32_t values;       /* default 1,024 */
    uint32_t bytes;        /* bytes of keys and envelopes; default 16 MiB */
    uint32_t per_writer;   /* values of one other writer; default 256 */
    uint32_t gone;         /* rows that wait to be deleted; default 1,024 */
    uint32_t expire_ms;    /* life of a value after it arrived; default 48 h */
    uint32_t republish_ms; /* time after which own values are published again; default 22
                              h */
};
void dbr_dht_values_limits_default(struct dbr_dht_values_limits *limits);

struct dbr_dht_value {
    debros_bytes key;
    debros_bytes value; /* the envelope */
    struct dbr_dht_key place;
    struct dbr_peer_id writer;
    bool own;
    bool may_go;          /* it can be removed for a new value; used while room is made */
    uint64_t received_ms; /* Unix time; for own values: when it was last published */
    dbr_time until;
    dbr_time republish; /* for own values; otherwise NEVER */
    struct dbr_dht_row_change change;
    UT_hash_handle hh;
    uint8_t key_bytes[];
};

struct dbr_dht_values {
    struct dbr_dht_values_limits limits;
    struct dbr_dht_rules rules;
    bool has_self;
    struct dbr_dht_key self;
    struct dbr_dht_value *table;
    size_t n;
    size_t n_bytes;
    struct dbr_dht_quotas writers; /* number of values of other writers */
    struct dbr_dht_row_changes changes;
    dbr_time next;    /* no value expires or must be published before this time */
    uint64_t evicted; /* removed to make room */
};

/* `self`: this node's place in the key space. NULL: the value that expires first is
 * removed first. */
void dbr_dht_values_init(struct dbr_dht_values *values,
                         const struct dbr_dht_values_limits *limits,
                         const struct dbr_dht_rules *rules,
                         const struct dbr_dht_key *self);
void dbr_dht_values_finish(struct dbr_dht_values *values);

/* Stores a value. With `own` it belongs to this node and stays until it is removed or
 * expires. NEWER and SAME mean that it is stored now. */
enum dbr_dht_verdict dbr_dht_values_put(struct dbr_dht_values *values, debros_bytes key,
                                        debros_bytes bytes, bool own, dbr_time now,
                                        uint64_t wall_ms);
/* At the start: adds a row that a poll has reported before. The value is checked
 * again. */
enum dbr_dht_verdict dbr_dht_values_load(struct dbr_dht_values *values,
                                         const struct dbr_dht_row *row, dbr_time now,
                                         uint64_t wall_ms);
/* NULL: there is none. Valid until the store changes. */
const struct dbr_dht_value *dbr_dht_values_get(const struct dbr_dht_values *values,
                                               debros_bytes key, dbr_time now);
/* An own value is not kept and republished any more. False: it is not an own value. */
bool dbr_dht_values_remove(struct dbr_dht_values *values, debros_bytes key);

/* Returns an own value that must be published again, and counts it as published. NULL:
 * there is none. Call it until it returns NULL. */
const struct dbr_dht_value *dbr_dht_values_due(struct dbr_dht_values *values,
                                               dbr_time now, uint64_t wall_ms);
/* No peer has stored an own value: it is published again at `at`, or earlier if it is due
 * before. */
void dbr_dht_values_again(struct dbr_dht_values *values, debros_bytes key, dbr_time at);
dbr_time dbr_dht_values_deadline(const struct dbr_dht_values *values);
void dbr_dht_values_expire(struct dbr_dht_values *values, dbr_time now);
/* Returns the next change for the table on disk. */
bool dbr_dht_values_poll(struct dbr_dht_values *values, struct dbr_dht_row *row);

#endif
