#include "runtime/known_keys.h"

#include "base/alloc.h"

struct dbr_known_key {
    UT_hash_handle hh;
    struct dbr_peer_id peer;
    uint64_t until;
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
        HASH_ADD(hh, keys->table, peer, sizeof(next->peer), next);
        if (!dbr_hash_added(next)) {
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
}

uint64_t dbr_known_keys_until(const struct dbr_known_keys *keys,
                              const struct dbr_peer_id *peer)
{
    struct dbr_known_key *key;
    HASH_FIND(hh, keys->table, peer, sizeof(*peer), key);
    return key != NULL ? key->until : 0;
}
