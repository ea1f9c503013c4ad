#include "db/statements/cache.h"

#include "crypto/hash.h"
#include "db/functions/counters.h"

void dbr_cache_init(struct dbr_cache *cache, _Atomic int64_t *pool, int64_t max)
{
    *cache = (struct dbr_cache){.max = max};
    cache->pool = pool;
    dbr_list_init(&cache->order);
}

struct dbr_cache_key dbr_cache_key_of(const char *text, uint8_t variant)
{
    struct dbr_counters_place mark = dbr_counters_find(text);
    struct dbr_cache_key key = {.text = text,
                                .len = strlen(text) - mark.len,
                                .mark_at = mark.at,
                                .mark_len = mark.len};
    uint32_t sum = mark.at > 0 ? dbr_crc32c(0, text, mark.at) : 0;
    sum = dbr_crc32c(sum, text + mark.at + mark.len, key.len - mark.at);
    key.hash = (uint64_t)variant << 33 | (uint64_t)(mark.len > 0) << 32 | sum;
    return key;
}

static struct dbr_cached *find_hash(const struct dbr_cache *cache, uint64_t hash)
{
    struct dbr_cached *cached = NULL;
    HASH_FIND(hh, cache->table, &hash, sizeof(hash), cached);
    return cached;
}

struct dbr_cached *dbr_cache_find(const struct dbr_cache *cache,
                                  const struct dbr_cache_key *key)
{
    struct dbr_cached *cached = find_hash(cache, key->hash);
    size_t at = key->mark_at;
    const char *rest = key->text + at + key->mark_len;
    bool is_same = cached != NULL && cached->len == key->len && cached->mark_at == at &&
                   memcmp(cached->text, key->text, at) == 0 &&
                   memcmp(cached->text + at, rest, key->len - at) == 0;
    return is_same ? cached : NULL;
}

void dbr_cache_use(struct dbr_cache *cache, struct dbr_cached *cached)
{
    dbr_list_remove(&cached->link);
    dbr_list_push_back(&cache->order, &cached->link);
    cache->current = cached;
}

/* ---- Room -------------------------------------------------------------------------- */

static uint16_t *ghost_of(struct dbr_cache *cache, uint64_t hash)
{
    return &cache->ghosts[dbr_hash_number(&hash, sizeof(hash)) % DBR_CACHE_GHOSTS];
}

/* Never 0, which is an empty place. */
static uint16_t fingerprint(uint64_t hash)
{
    return (uint16_t)(hash % UINT16_MAX + 1);
}

static void drop(struct dbr_cache *cache, struct dbr_cached *cached)
{
    dbr_assert(cache->table != NULL);
    *ghost_of(cache, cached->hash) = fingerprint(cached->hash);
    cache->bytes -= cached->bytes;
    cache->current = cache->current == cached ? NULL : cache->current;
    HASH_DELETE(hh, cache->table, cached);
    dbr_list_remove(&cached->link);
    (void)sqlite3_finalize(cached->stmt);
    dbr_free(cached);
}

static void shrink_to(struct dbr_cache *cache, int64_t bytes)
{
    while (cache->bytes > bytes) {
        struct dbr_list *oldest = dbr_list_pop_front(&cache->order);
        drop(cache, DBR_LIST_ENTRY(oldest, struct dbr_cached, link));
    }
}

void dbr_cache_clear(struct dbr_cache *cache)
{
    shrink_to(cache, 0);
    if (cache->pooled > 0) {
        atomic_fetch_sub(cache->pool, cache->pooled);
        cache->pooled = 0;
    }
}

static int64_t limit_of(const struct dbr_cache *cache)
{
    return DBR_CACHE_OWN + cache->pooled;
}

/* Makes room for `bytes` more, as far as its maximum and the pool allow. */
static void grow(struct dbr_cache *cache, int64_t bytes)
{
    int64_t wanted = cache->bytes + bytes;
    int64_t more = (wanted < cache->max ? wanted : cache->max) - limit_of(cache);
    if (more <= 0 || bytes > cache->max) {
        return;
    }
    if (atomic_fetch_add(cache->pool, more) + more <= DBR_CACHE_POOL) {
        cache->pooled += more;
    } else {
        atomic_fetch_sub(cache->pool, more);
    }
}

static int64_t measure(const struct dbr_cached *cached)
{
    return (int64_t)(sizeof(*cached) + cached->len) +
           sqlite3_stmt_status(cached->stmt, SQLITE_STMTSTATUS_MEMUSED, 0);
}

void dbr_cache_trim(struct dbr_cache *cache)
{
    struct dbr_cached *current = cache->current;
    /* A new schema or a parameter can give it another program. */
    if (current != NULL &&
        sqlite3_stmt_status(current->stmt, SQLITE_STMTSTATUS_REPREPARE, 1) > 0) {
        cache->bytes -= current->bytes;
        current->bytes = measure(current);
        cache->bytes += current->bytes;
    }
    if (current != NULL && current->bytes > limit_of(cache)) {
        drop(cache, current); /* the others would go in vain */
    }
    shrink_to(cache, limit_of(cache));
}

struct dbr_cached *dbr_cache_add(struct dbr_cache *cache, const struct dbr_cache_key *key,
                                 sqlite3_stmt *stmt)
{
    dbr_cache_trim(cache);
    struct dbr_cached *old = find_hash(cache, key->hash);
    if (old != NULL) {
        drop(cache, old);
    }
    struct dbr_cached *cached = dbr_calloc(1, sizeof(*cached) + key->len);
    if (cached != NULL) {
        cached->hash = key->hash;
        HASH_ADD(hh, cache->table, hash, sizeof(cached->hash), cached);
    }
    if (cached == NULL || !dbr_hash_added(cached)) {
        (void)sqlite3_finalize(stmt);
        dbr_free(cached);
        return NULL;
    }
    size_t at = key->mark_at;
    memcpy(cached->text, key->text, at);
    memcpy(cached->text + at, key->text + at + key->mark_len, key->len - at);
    cached->len = key->len;
    cached->mark_at = at;
    cached->stmt = stmt;
    cached->bytes = measure(cached);
    if (*ghost_of(cache, key->hash) == fingerprint(key->hash)) {
        grow(cache, cached->bytes);
    }
    cache->bytes += cached->bytes;
    dbr_list_init(&cached->link);
    dbr_cache_use(cache, cached);
    return cached;
}
