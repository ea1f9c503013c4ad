#include "runtime/known_keys.h"

#include <string.h>

#include "access/partitions.h"
#include "base/alloc.h"

struct dbr_known_key {
    UT_hash_handle hh;
    struct dbr_peer_id peer;
    uint64_t until;
    char names[]; /* of its namespaces, each with its NUL, and then "" */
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

static int add(struct dbr_known_keys *keys, const struct dbr_access_key *key)
{
    static const struct dbr_grant all = {.ns = DBR_ALL_NAMESPACES};
    const struct dbr_grant *grants = key->is_operator ? &all : key->grants;
    size_t size = sizeof(struct dbr_known_key) + 1;
    for (const struct dbr_grant *g = grants; g != NULL; g = g->next) {
        size += strlen(g->ns) + 1;
    }
    struct dbr_known_key *known = dbr_calloc(1, size);
    if (known == NULL) {
        return DEBROS_ENOMEM;
    }
    char *at = known->names;
    for (const struct dbr_grant *g = grants; g != NULL; g = g->next) {
        size = strlen(g->ns) + 1;
        memcpy(at, g->ns, size);
        at += size;
    }
    known->peer = key->peer;
    known->until = until_of(key);
    HASH_ADD(hh, keys->table, peer, sizeof(known->peer), known);
    if (!dbr_hash_added(known)) {
        dbr_free(known);
        return DEBROS_ENOMEM;
    }
    return 0;
}

int dbr_known_keys_init(struct dbr_known_keys *keys, const struct dbr_access *access)
{
    *keys = (struct dbr_known_keys){0};
    for (const struct dbr_access_key *key = access->keys; key != NULL;
         key = key->hh.next) {
        if (add(keys, key) != 0) {
            dbr_known_keys_finish(keys);
            return DEBROS_ENOMEM;
        }
    }
    return 0;
}

int dbr_known_keys_update(struct dbr_known_keys *keys, const struct dbr_access *access,
                          const struct dbr_peer_id *peer)
{
    const struct dbr_access_key *key = dbr_access_key(access, peer);
    struct dbr_known_key *old = NULL;
    HASH_FIND(hh, keys->table, peer, sizeof(*peer), old);
    if (old != NULL) {
        HASH_DELETE(hh, keys->table, old);
        dbr_free(old);
    }
    return key != NULL ? add(keys, key) : 0;
}

void dbr_known_keys_finish(struct dbr_known_keys *keys)
{
    struct dbr_known_key *key = keys->table;
    HASH_CLEAR(hh, keys->table);
    while (key != NULL) {
        struct dbr_known_key *next = key->hh.next;
        dbr_free(key);
        key = next;
    }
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
