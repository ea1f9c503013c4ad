/* Where the requests for the databases enter a node, from its application and from peers.
 * The router gives each one to the machine (sql.h) of its group, and wakes that machine.
 * The answers come out of the machines.
 *
 * It also has what all of them share: the pools, the counters, and the keys of this
 * node's writes. So a write keeps its key when it changes the group. */
#ifndef DBR_SQL_ROUTER_H
#define DBR_SQL_ROUTER_H

#include "sql/sql.h"

#define DBR_REQUEST_BYTES_MIN (256U << 20) /* the least size of their pool */
#define DBR_SMALL_REQUEST     (4U << 10)   /* bytes; it needs no room in that pool */

struct dbr_router_config {
    const struct dbr_access *access; /* of group 0; borrowed; a client needs none */
    size_t pending_bytes;            /* the pool for the large requests of tenants */
    uint32_t calls; /* max_pending of the application; 0: it has no limit */
};

/* 0 or ENOMEM. It takes requests once the machine of group 0 is there. */
int dbr_router_create(struct dbr_router **out, const struct dbr_router_config *config);
/* After all its machines. */
void dbr_router_destroy(struct dbr_router *router);

/* ---- In: where to ------------------------------------------------------------------ */

/* Makes a forwarder, which its caller owns. NULL: out of memory. */
typedef struct dbr_sql *(*dbr_sql_make_forwarder)(void *data, uint32_t group);
/* `task` is woken together with the task of any forwarder. */
void dbr_router_set_maker(struct dbr_router *router, dbr_sql_make_forwarder make,
                          void *data, struct dbr_task *task);
/* While it holds, the replicas above group 0 run no request for a namespace, but
 * reads of the level NONE. */
void dbr_router_hold(struct dbr_router *router, bool holds);
/* A client's: the member for reads that need no leader (near.h); NULL: none. */
void dbr_router_set_near(struct dbr_router *router, const struct dbr_peer_id *peer,
                         bool votes);
bool dbr_router_wants_near(const struct dbr_router *router); /* there was such a read */

/* ---- In: local requests; `token` names the answer ---------------------------------- */

/* A command of the cluster in `transaction->group`, which a user waits for. Copies
 * everything. 0: DONE follows, at the machine that has it then; EBUSY, ENOMEM. */
int dbr_router_exec_in(struct dbr_router *router, uint64_t token,
                       const struct dbr_sql_transaction *transaction, dbr_time deadline,
                       dbr_time now);
/* The same for a request of the application. It names its `caller`: this node, or the key
 * that a member acts for. It can have a `lease` (tx.h). */
int dbr_router_exec_for(struct dbr_router *router, uint64_t token,
                        const struct dbr_sql_transaction *transaction, dbr_time deadline,
                        dbr_time now);
/* `internal` ones may name _system, and the others must name their `caller`. The same
 * statuses. */
int dbr_router_query(struct dbr_router *router, uint64_t token,
                     const struct dbr_sql_read *read, bool internal, dbr_time deadline,
                     dbr_time now);
/* The same for one certain peer, which has answered before (dbr_sql_reply.by): asked once
 * and, whatever becomes of the route, nobody else. EUNREACHABLE: it was lost. */
int dbr_router_query_at(struct dbr_router *router, uint64_t token,
                        const struct dbr_peer_id *peer, const struct dbr_sql_read *read,
                        dbr_time deadline, dbr_time now);
/* The same for the node's own question to a replica of `read->group`. */
int dbr_router_probe(struct dbr_router *router, uint64_t token,
                     const struct dbr_peer_id *peer, const struct dbr_sql_read *read,
                     dbr_time deadline, dbr_time now);
/* DONE with ECANCELED follows, unless the answer is there already. */
void dbr_router_cancel(struct dbr_router *router, uint64_t token, dbr_time now);
/* DONE with `status` for every local request but the END of a transaction. Reads of
 * others end without an answer. */
void dbr_router_abort(struct dbr_router *router, int status, dbr_time now);
/* The node stops in order, which its peers must not take for a death. */
void dbr_router_announce_stop(struct dbr_router *router, dbr_time now);

/* ---- In: the network --------------------------------------------------------------- */

/* A frame on a stream of /debros/sql/1.0.0, ours or the peer's. */
void dbr_router_recv(struct dbr_router *router, uint64_t stream,
                     const struct dbr_caller *from, debros_bytes message, dbr_time now);
/* The same from a removed member whose replicas have not left yet. It may answer, and
 * read _system: as the leader of a group it must copy the roles and the assignments. */
void dbr_router_recv_of_removed(struct dbr_router *router, uint64_t stream,
                                const struct dbr_peer_id *peer, debros_bytes message,
                                dbr_time now);
void dbr_router_stream_closed(struct dbr_router *router, uint64_t stream, int status,
                              dbr_time now);

/* ---- Out --------------------------------------------------------------------------- */

/* A member's: fills the views of the requests, their bytes, and the watches. The views of
 * the store's pools get their `log`. */
void dbr_router_view_pools(struct dbr_pool_view out[DBR_POOLS],
                           const struct dbr_router *router);
/* Fills the fields of `out` about leases, as `caller` may see them. 0 or ENOMEM. */
int dbr_router_view_leases(debros_status *out, struct dbr_arena *arena,
                           const struct dbr_router *router,
                           const struct dbr_caller *caller, dbr_time now);

/* ---- For the files of this folder -------------------------------------------------- */

/* Of a request: no two machines use the same one. */
uint64_t dbr_router_next_id(struct dbr_router *router);
struct dbr_sql_key dbr_router_next_key(struct dbr_router *router);
/* Random, and new with each start. */
debros_bytes dbr_router_client_id(const struct dbr_router *router);
/* The lowest number of a local write that has no answer yet; 0: there is none. */
uint64_t dbr_router_first_unanswered(const struct dbr_router *router);
/* The group of a namespace, as the table of group 0 has it. */
uint32_t dbr_router_listed_group(const struct dbr_router *router, const char *ns);
/* Those above group 0. */
uint32_t dbr_router_count_replicas(const struct dbr_router *router);

#endif
