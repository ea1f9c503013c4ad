#include "membership/connection_shares.h"

#include "frame/frame.h"
#include "membership/tenants.h"

/* NULL: the peer is no tenant, or it may write everywhere. */
static const struct dbr_access_key *tenant_of(const struct dbr_core *core,
                                              const struct dbr_peer_info *info)
{
    const struct dbr_access_key *key = dbr_access_key(core->access, &info->id);
    return key != NULL && !key->is_operator && !info->kept && info->cls <= DBR_PEER_TENANT
               ? key
               : NULL;
}

struct census {
    const struct dbr_core *core;
    struct dbr_pool pool; /* the connections of tenants */
    size_t n_known;       /* those of all peers of the cluster */
    bool failed;          /* out of memory */
};

static void count_peer(void *user, const struct dbr_peer_info *info)
{
    struct census *census = user;
    const struct dbr_access_key *key = tenant_of(census->core, info);
    if (key != NULL || info->kept || info->cls != DBR_PEER_STRANGER) {
        census->n_known += info->n_conns;
    }
    if (key == NULL || info->n_conns == 0) {
        return;
    }
    for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
        if (dbr_pool_add(&census->pool, dbr_bytes_str(g->ns), info->n_conns) == NULL) {
            census->failed = true;
        }
    }
}

static void count(struct census *out, const struct dbr_core *core)
{
    *out = (struct census){.core = core,
                           .pool = {.kind = DBR_POOL_CONNECTIONS, .size = SIZE_MAX}};
    dbr_swarm_each_connected(core->swarm, count_peer, out);
}

static uint64_t limit_of(const struct dbr_core *core, const struct dbr_grant *grant)
{
    return dbr_pool_limit(DBR_POOL_CONNECTIONS, core->access, dbr_bytes_str(grant->ns));
}

/* Whether each namespace of the key has a limit, and holds at least so many. Without a
 * `pool`, only the first counts. */
static bool is_limited(const struct dbr_core *core, const struct dbr_access_key *key,
                       const struct dbr_pool *pool)
{
    for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
        uint64_t limit = limit_of(core, g);
        if (limit == 0 ||
            (pool != NULL && dbr_pool_held(pool, dbr_bytes_str(g->ns)) < limit)) {
            return false;
        }
    }
    return true;
}

static size_t weight_of(const struct dbr_pool *pool, const struct dbr_access_key *key)
{
    return dbr_pool_held(pool, dbr_bytes_str(dbr_pool_lightest(pool, key)));
}

/* The search for the key with the most connections in the heaviest namespace. */
struct search {
    const struct census *census;
    const struct dbr_access_key *key;
    size_t weight;
    uint32_t n_conns;
};

static void weigh_peer(void *user, const struct dbr_peer_info *info)
{
    struct search *best = user;
    const struct dbr_access_key *key = tenant_of(best->census->core, info);
    size_t weight = key != NULL ? weight_of(&best->census->pool, key) : 0;
    if (weight > best->weight ||
        (weight == best->weight && info->n_conns > best->n_conns)) {
        *best = (struct search){best->census, key, weight, info->n_conns};
    }
}

/* The loser keeps at least as many as the newcomer gets, so they do not take turns. NULL:
 * there is none. */
static const struct dbr_access_key *find_loser(const struct census *census,
                                               const struct dbr_access_key *newcomer)
{
    struct search best = {.census = census,
                          .weight = weight_of(&census->pool, newcomer) + 1,
                          .n_conns = UINT32_MAX};
    dbr_swarm_each_connected(census->core->swarm, weigh_peer, &best);
    return best.key;
}

enum dbr_swarm_verdict dbr_connection_shares_judge(struct dbr_peer_id *loser, void *user,
                                                   const struct dbr_peer_id *peer,
                                                   bool is_full, dbr_time now)
{
    struct dbr_core *core = user;
    const struct dbr_access_key *key = dbr_access_key(core->access, peer);
    struct census census;
    if (key == NULL || key->is_operator || !dbr_access_admits(core->access, peer)) {
        return DBR_SWARM_NO_TENANT;
    }
    if (!is_full && !is_limited(core, key, NULL)) {
        return DBR_SWARM_TENANT;
    }
    count(&census, core);
    bool is_at_limit = is_limited(core, key, &census.pool);
    const struct dbr_access_key *other =
        is_full && !is_at_limit ? find_loser(&census, key) : NULL;
    if (other != NULL) {
        *loser = other->peer;
    }
    /* Otherwise a peer outside the cluster makes room. */
    if (is_at_limit || census.n_known >= dbr_swarm_max_connections(core->swarm)) {
        const char *ns = dbr_pool_lightest(&census.pool, other != NULL ? other : key);
        dbr_pool_refused(&core->tenants->connections, core->config.logger,
                         DBR_POOL_CONNECTIONS, dbr_bytes_str(ns), now);
    }
    dbr_pool_finish(&census.pool);
    return is_at_limit ? DBR_SWARM_AT_LIMIT : DBR_SWARM_TENANT;
}

bool dbr_connection_shares_view(struct dbr_pool_view *out, const struct dbr_core *core)
{
    size_t size = dbr_swarm_max_connections(core->swarm);
    struct census census;
    count(&census, core);
    if (census.n_known >= size) {
        census.pool.size = census.pool.used;
    }
    dbr_pool_view(out, &census.pool, core->access);
    out->used = census.n_known;
    out->size = size;
    out->log = core->tenants->connections;
    dbr_pool_finish(&census.pool);
    return !census.failed;
}
