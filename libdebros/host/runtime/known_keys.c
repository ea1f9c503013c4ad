#include "runtime/known_keys.h"

#include <string.h>

#include "access/partitions.h"
#include "base/alloc.h"

struct dbr_known_key {
    UT_hash_handle hh;
    struct dbr_peer_id peer;
    uint64_t until;
    const char *names; /* of its namespaces, each with its NUL, and then "" */
};

static uint64_t until_of(const struct dbr_access_key *key)
{
    uint64_t until = key->is_operator ? UINT64_MAX : 0;
    for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
        uint64_t end = g->expires != 0 ? g->expires : UINT64_MAX;
        until = end > until ? end : until;
    }
    return until;
}

static const char *names_of(struct dbr_arena *arena, const struct dbr_access_key *key)
{
    if (key->is_operator) {
        return DBR_ALL_NAMESPACES "\0";
    }
    size_t size = 1;
    for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
        size += strlen(g->ns) + 1;
    }
    char *names = dbr_arena_calloc(arena, size, 1);
    char *at = names;
    for (const struct dbr_grant *g = key->grants; g != NULL && at != NULL; g = g->next) {
        size = strlen(g->ns) + 1;
        memcpy(at, g->ns, size);
        at += size;
    }
    return names;
}

int dbr_known_keys_init(struct dbr_known_keys *keys, const struct dbr_access *access)
{
    struct dbr_known_key *next = dbr_calloc(HASH_COUNT(access->keys) + 1, sizeof(*next));
    *keys = (struct dbr_known_keys){.block = next};
    if (next == NULL) {
        return DEBROS_ENOMEM;
    }
    for (const struct dbr_access_key *key = access->keys; key != NULL;
         key = key->hh.next, next++) {
        next->peer = key->peer;
        next->until = until_of(key);
        next->names = names_of(&keys->names, key);
        HASH_ADD(hh, keys->table, peer, sizeof(next->peer), next);
        if (!dbr_hash_added(next) || next->names == NULL) {
            dbr_known_keys_finish(keys);
            return DEBROS_ENOMEM;
        }
    }
    return 0;
}

void dbr_known_keys_finish(struct dbr_known_keys *keys)
{
    HASH_CLEAR(hh, keys->table);
    dbr_free(keys->block);
    keys->block = NULL;
    dbr_arena_finish(&keys->names);
}

uint64_t dbr_known_keys_until(const struct dbr_known_keys *keys,
                              const struct dbr_peer_id *peer)
{
    struct dbr_known_key *key;
    HASH_FIND(hh, keys->table, peer, sizeof(*peer), key);
    return key != NULL ? key->until : 0;
}

const char *dbr_known_keys_payer(const struct dbr_known_keys *keys,
                                 const struct dbr_peer_id *peer, const char *ns)
{
    struct dbr_known_key *key;
    HASH_FIND(hh, keys->table, peer, sizeof(*peer), key);
    debros_bytes parent = dbr_partition_parent(dbr_bytes_str(ns));
    const char *payer = key != NULL ? key->names : "";
    for (const char *name = payer; *name != '\0'; name += strlen(name) + 1) {
        if (dbr_bytes_equal(dbr_bytes_str(name), parent)) {
            return name;
        }
        payer = strcmp(name, DBR_ALL_NAMESPACES) == 0 ? name : payer;
    }
    return payer;
}
