/* The prepared statements of one connection, found by their text.
 *
 * Each cache has DBR_CACHE_OWN bytes, and the least recently used statement goes first.
 * It grows only when a statement that it has dropped comes again, so texts that run once
 * take no more memory. All caches of a node take this growth from one pool. */
#ifndef DBR_DB_STATEMENTS_CACHE_H
#define DBR_DB_STATEMENTS_CACHE_H

#include <sqlite3.h>
#include <stdatomic.h>

#include "base/hash.h"
#include "base/list.h"

#define DBR_CACHE_OWN    (128 << 10)
#define DBR_CACHE_WRITER (8 << 20) /* at most; a namespace has one writer, */
#define DBR_CACHE_READER (2 << 20) /* and can have many readers */
#define DBR_CACHE_POOL   (32 << 20)
#define DBR_CACHE_GHOSTS 1024u /* dropped statements that it can recognize */

/* A text, without the mark of counters.h, which changes each time. */
struct dbr_cache_key {
    const char *text;
    size_t len;      /* without the mark */
    size_t mark_at;  /* a comment behind it may have no effect */
    size_t mark_len; /* 0: it has none */
    uint64_t hash;
};

struct dbr_cached {
    UT_hash_handle hh;
    struct dbr_list link;
    uint64_t hash;
    sqlite3_stmt *stmt;
    int64_t bytes;
    /* What the authorizer has found. */
    bool changes_schema;
    bool needs_admin;
    bool has_slow_call;
    /* quick.h */
    uint32_t steps; /* of its last run; 0: there was none */
    bool was_long;  /* that run */
    uint32_t pause; /* so many runs until a trial may risk it again */
    size_t len;
    size_t mark_at;
    char text[];
};

struct dbr_cache {
    struct dbr_cached *table;
    struct dbr_list order;      /* the least recently used first */
    struct dbr_cached *current; /* of the last use or add; NULL: it is gone */
    int64_t bytes;
    int64_t pooled; /* it may have so many more than DBR_CACHE_OWN */
    int64_t max;
    _Atomic int64_t *pool;
    uint16_t ghosts[DBR_CACHE_GHOSTS];
};

void dbr_cache_init(struct dbr_cache *cache, _Atomic int64_t *pool, int64_t max);
/* Finalizes all statements. The cache then holds no memory. */
void dbr_cache_clear(struct dbr_cache *cache);

/* It borrows `text`. The same text with another `variant` is another statement. */
struct dbr_cache_key dbr_cache_key_of(const char *text, uint8_t variant);
struct dbr_cached *dbr_cache_find(const struct dbr_cache *cache,
                                  const struct dbr_cache_key *key);
void dbr_cache_use(struct dbr_cache *cache, struct dbr_cached *cached);
/* Takes `stmt`, and replaces one with the same key. Whatever its size, it stays until the
 * next add or trim. NULL: out of memory. */
struct dbr_cached *dbr_cache_add(struct dbr_cache *cache, const struct dbr_cache_key *key,
                                 sqlite3_stmt *stmt);
/* Drops what is above the limit. No statement may be running. */
void dbr_cache_trim(struct dbr_cache *cache);

#endif
