#include "sql/route/hints.h"

#include "sql/internal.h"

/* The step of FNV-1a, for a whole number. */
static uint64_t mix(uint64_t hash, uint64_t n)
{
    return (hash ^ n) * 0x100000001b3U;
}

static uint32_t route_epoch_of(uint32_t group, const struct dbr_consensus_status *status)
{
    uint64_t hash = mix(mix(0xcbf29ce484222325U, group), status->term);
    for (size_t i = 0; i < status->n_servers; i++) {
        if (status->servers[i].role == DBR_SERVER_VOTER) {
            hash = mix(hash, status->servers[i].id);
        }
    }
    uint32_t route_epoch = (uint32_t)(hash ^ (hash >> 32));
    return route_epoch > DBR_SQL_NO_ROUTE_EPOCH ? route_epoch : route_epoch + 2;
}

static bool has_role(const struct dbr_access *access, const struct dbr_pending *p)
{
    const struct dbr_caller *caller = &p->transaction.caller;
    return caller->kind != DBR_CALLER_TENANT ||
           dbr_access_rights(access, &caller->peer, dbr_bytes_str(p->transaction.ns)) !=
               0;
}

static size_t list_replicas(struct dbr_peer_id out[DBR_SQL_MAX_REPLICAS],
                            const struct dbr_consensus_status *status)
{
    const char *leader = status->leader_address;
    size_t n = dbr_peer_id_parse(&out[0], leader, strlen(leader)) == 0;
    for (size_t i = 0; i < status->n_servers && n > 0 && n < DBR_SQL_MAX_REPLICAS; i++) {
        const struct dbr_server *server = &status->servers[i];
        if (server->role == DBR_SERVER_VOTER && server->id != status->leader) {
            n +=
                dbr_peer_id_parse(&out[n], server->address, strlen(server->address)) == 0;
        }
    }
    return n;
}

/* False: out of memory, or the leader has no id. */
static bool add_replicas(const struct dbr_sql *sql,
                         const struct dbr_consensus_status *status,
                         struct dbr_sql_reply *reply)
{
    const struct dbr_swarm *swarm = sql->config.swarm;
    struct dbr_peer_id *replicas =
        dbr_arena_calloc(&reply->arena, DBR_SQL_MAX_REPLICAS, sizeof(*replicas));
    struct dbr_multiaddr *addrs =
        dbr_arena_calloc(&reply->arena, DBR_SQL_MAX_LEADER_ADDRS, sizeof(*addrs));
    size_t n = replicas != NULL && addrs != NULL ? list_replicas(replicas, status) : 0;
    if (n == 0) {
        return false;
    }
    reply->replicas = replicas;
    reply->n_replicas = n;
    reply->leader_addrs = addrs;
    reply->n_leader_addrs =
        status->leader == status->id
            ? dbr_swarm_own_addrs(swarm, addrs, DBR_SQL_MAX_LEADER_ADDRS)
            : dbr_swarm_known_addrs(swarm, replicas, addrs, DBR_SQL_MAX_LEADER_ADDRS);
    for (size_t i = 0; i < reply->n_leader_addrs; i++) {
        (void)dbr_multiaddr_set_peer(&addrs[i], replicas);
    }
    return true;
}

void dbr_route_hints_add(const struct dbr_sql *sql, const struct dbr_pending *p,
                         struct dbr_sql_reply *reply)
{
    struct dbr_consensus_status status = {0};
    uint32_t group = sql->config.group;
    bool is_asked = p->route.epoch != 0;
    /* If a peer has answered, it has seen the route epoch. Each group has a _system. */
    if (is_asked ? reply->by.len > 0
                 : !p->origin.is_client || group == 0 || p->internal) {
        return;
    }
    if (is_asked && group != 0 && sql->config.consensus != NULL) {
        dbr_consensus_status(sql->config.consensus, &status);
    }
    uint32_t route_epoch = status.leader != 0 ? route_epoch_of(group, &status) : 0;
    if ((is_asked && route_epoch == p->route.epoch) || !has_role(sql->config.access, p)) {
        return;
    }
    reply->group = group;
    reply->route_epoch = route_epoch != 0 && add_replicas(sql, &status, reply)
                             ? route_epoch
                             : DBR_SQL_NO_ROUTE_EPOCH;
}
