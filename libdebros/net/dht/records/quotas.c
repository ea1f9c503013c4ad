#include "dht/records/quotas.h"

#include "base/alloc.h"
#include "base/check.h"

static struct dbr_dht_quota *find(const struct dbr_dht_quotas *quotas,
                                  const struct dbr_peer_id *peer)
{
    struct dbr_dht_quota *quota;
    HASH_FIND(hh, quotas->table, peer, sizeof(*peer), quota);
    return quota;
}

static void drop(struct dbr_dht_quotas *quotas, struct dbr_dht_quota *quota)
{
    HASH_DEL(quotas->table, quota);
    dbr_free(quota);
}

void dbr_dht_quotas_finish(struct dbr_dht_quotas *quotas)
{
    struct dbr_dht_quota *quota;
    struct dbr_dht_quota *tmp;
    HASH_ITER(hh, quotas->table, quota, tmp)
    {
        drop(quotas, quota);
    }
}

uint32_t dbr_dht_quotas_of(const struct dbr_dht_quotas *quotas,
                           const struct dbr_peer_id *peer)
{
    const struct dbr_dht_quota *quota = find(quotas, peer);
    return quota == NULL ? 0 : quota->n;
}

bool dbr_dht_quotas_add(struct dbr_dht_quotas *quotas, const struct dbr_peer_id *peer)
{
    struct dbr_dht_quota *quota = find(quotas, peer);
    if (quota != NULL) {
        quota->n++;
        return true;
    }
    quota = dbr_calloc(1, sizeof(*quota));
    if (quota == NULL) {
        return false;
    }
    quota->peer = *peer;
    quota->n = 1;
    HASH_ADD(hh, quotas->table, peer, sizeof(quota->peer), quota);
    if (!dbr_hash_added(quota)) {
        dbr_free(quota);
        return false;
    }
    return true;
}

void dbr_dht_quotas_take(struct dbr_dht_quotas *quotas, const struct dbr_peer_id *peer)
{
    struct dbr_dht_quota *quota = find(quotas, peer);
    dbr_assert(quota != NULL && quota->n > 0);
    if (--quota->n == 0) {
        drop(quotas, quota);
    }
}
