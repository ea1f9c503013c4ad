/* The routes of a client in a cluster with groups: the group of each namespace, and the
 * replicas of each group, as replies have named them (route/hints.h). The node chooses
 * the member for each group. Other requests take the route of sql.h.
 *
 * A wrong route only costs a forward, and its reply corrects it. The writes of one
 * namespace are on one stream at a time, so that they keep their order. */
#ifndef DBR_SQL_ROUTE_ROUTES_H
#define DBR_SQL_ROUTE_ROUTES_H

#include "base/clock.h"
#include "sql/pending.h"

#define DBR_ROUTES_GROUPS_MAX     1024U  /* further ones take the route of sql.h */
#define DBR_ROUTES_NAMESPACES_MAX 16384U /* and those with writes on their way */
#define DBR_ROUTES_SUSPECTS       3U
#define DBR_ROUTES_SUSPECT_MS     10000U /* a member that has failed a group is avoided */
#define DBR_ROUTES_LOOK_MS        1000U  /* between two looks at a route with a detour */

struct dbr_router;
struct dbr_sql;

/* A group above 0. It stays until the client ends. */
struct dbr_routed_group {
    UT_hash_handle hh;
    uint32_t id;
    uint32_t route_epoch;                              /* of the next three */
    struct dbr_peer_id replicas[DBR_SQL_MAX_REPLICAS]; /* the leader first; then none */
    struct dbr_multiaddr *addrs;                       /* of the leader; on the heap */
    size_t n_addrs;
    struct dbr_peer_id via;  /* the node's choice; none: the route of sql.h */
    struct dbr_peer_id near; /* the same for reads that need no leader; none: `via` */
    struct {
        struct dbr_peer_id peer;
        dbr_time until;
    } suspects[DBR_ROUTES_SUSPECTS];
    dbr_time chosen_at; /* of `via` */
    dbr_time used_at;
    dbr_time answered_at; /* the last success that has needed the leader */
    struct dbr_group_load load;
};

struct dbr_routed_namespace {
    UT_hash_handle hh;
    struct dbr_routed_group *group; /* NULL: group 0, or not known */
    size_t n_writes;                /* that were sent, and have no answer */
    uint64_t stream;                /* on which they were sent first */
    bool holds_writes;              /* until those have their answers */
    char name[];
};

/* Zeroed: the client knows of no group, and nothing here has any effect. */
struct dbr_routes {
    struct dbr_routed_group *groups;
    struct dbr_routed_namespace *namespaces; /* the oldest first */
    dbr_time look_at;                        /* the node should choose again */
    dbr_time stall_at;                       /* no request waits too long before this */
};

/* For a change, so it wakes the machine. */
struct dbr_routes *dbr_routes_of(struct dbr_router *router);
const struct dbr_routes *dbr_routes_view(const struct dbr_router *router);
bool dbr_routes_suspects(const struct dbr_routed_group *group,
                         const struct dbr_peer_id *peer, dbr_time now);

/* ---- For the files of this folder ---- */

void dbr_routes_finish(struct dbr_routes *routes);
/* The group of `p`. NULL: group 0, or not known. */
struct dbr_routed_group *dbr_routes_group(const struct dbr_routes *routes,
                                          const struct dbr_pending *p);
/* `p` is about to leave on `stream`. False: it waits for earlier writes. */
bool dbr_routes_keep_order(struct dbr_routes *routes, struct dbr_pending *p,
                           uint64_t stream);
/* `peer` has not served the group. */
void dbr_routes_suspect(struct dbr_routes *routes, struct dbr_routed_group *group,
                        const struct dbr_peer_id *peer, dbr_time now);
/* `peer` has answered `p`. */
void dbr_routes_learn(struct dbr_sql *sql, const struct dbr_pending *p,
                      const struct dbr_peer_id *peer, const struct dbr_sql_reply *reply,
                      dbr_time now);
/* `p` ends. `reply` can be NULL. */
void dbr_routes_end(struct dbr_sql *sql, struct dbr_pending *p,
                    const struct dbr_sql_reply *reply, dbr_time now);

#endif
