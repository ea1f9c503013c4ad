/* The requests of one group (see router.h), from here and from peers, on their way to the
 * leader, through the log and back. Above consensus/ and swarm/, which it calls; its own
 * outputs are jobs for readers and answers for local callers.
 *
 * A request goes where the route points: here (this node leads), to a peer (the leader;
 * for a client its member), or it waits. Whoever took it in keeps it until an answer
 * comes or its deadline passes, and sends it again under the same key when the route
 * changes: the log applies a key once. */
#ifndef DBR_SQL_SQL_H
#define DBR_SQL_SQL_H

#include <stdbool.h>
#include <stdint.h>

#include "access/pools.h"
#include "base/clock.h"
#include "base/logger.h"
#include "base/rng.h"
#include "command/codec.h"
#include "command/job.h"
#include "command/types.h"
#include "consensus/consensus.h"
#include "multi/peer_id.h"
#include "sql/write/room.h"
#include "sql/write/unequal.h"
#include "swarm/swarm.h"

struct dbr_router;
struct dbr_sql;
struct dbr_staging;
struct dbr_task;

enum dbr_sql_route {
    DBR_SQL_ROUTE_NONE, /* wait */
    DBR_SQL_ROUTE_SELF,
    DBR_SQL_ROUTE_PEER
};

struct dbr_sql_limits {
    uint32_t pending;  /* requests of one namespace: half of their pool; default 8,192 */
    uint32_t retry_ms; /* pause before a refused request is sent again; default 50 */
    uint32_t batch;    /* transactions in one entry; default 1,024 */
    uint32_t hops;     /* forwards of one request; default 3 */
    /* A client sends one request so many times and then gives up; 0: until its deadline.
     * Each pause is five times as long as the one before, up to retry_max_ms. */
    uint32_t attempts;
    uint32_t retry_max_ms; /* default 5,000 */
    uint32_t redirects;    /* that a client follows for one request; default 8 */
    uint32_t patience_ms;  /* when the route changes, a peer keeps what it has had for
                              less than this; default 0 */
    uint32_t no_leader_ms; /* a request whose deadline is DBR_TIME_NEVER fails after this
                              time without a route; default 30,000 */
    uint32_t slow_ms;      /* a member logs a request that takes so long; default 1,000 */
};

struct dbr_sql_config {
    struct dbr_swarm *swarm;         /* borrowed */
    struct dbr_consensus *consensus; /* borrowed; NULL: a client or a forwarder */
    struct dbr_staging *staging;     /* borrowed; NULL: all changes go through the log */
    uint32_t protocol;               /* the swarm's index of /debros/sql/1.0.0 */
    struct dbr_rng *rng;             /* borrowed */
    struct dbr_peer_id self;
    const struct dbr_access *access; /* borrowed; a client needs none */
    struct dbr_sql_limits limits;    /* zero fields: defaults */
    const struct dbr_logger *logger; /* borrowed, may be NULL */
    const uint64_t *now_us;          /* the same; see dbr_time_us() */
    const int64_t *wall_ms; /* borrowed; Unix time, which the node keeps current */
    uint32_t group;
    struct dbr_task *task; /* borrowed, may be NULL; the router wakes it */
};

/* The machine of group 0 comes first, and goes last. */
int dbr_sql_create(struct dbr_sql **out, struct dbr_router *router,
                   const struct dbr_sql_config *config);
void dbr_sql_destroy(struct dbr_sql *sql);

/* ---- In: where to ------------------------------------------------------------ */

/* `peer` for ROUTE_PEER. Requests that were on their way elsewhere start again. */
void dbr_sql_set_route(struct dbr_sql *sql, enum dbr_sql_route route,
                       const struct dbr_peer_id *peer, dbr_time now);
/* There is a new route: what was lost with an old one need not wait any longer. */
void dbr_sql_hurry_lost(struct dbr_sql *sql, dbr_time now);
/* Whether the peer of the route is known to lead, or to pass on for whom a request is. A
 * member before 0.7 would make it a request of its own. */
void dbr_sql_set_route_keeps_caller(struct dbr_sql *sql, bool keeps_caller);
bool dbr_sql_has_replica(const struct dbr_sql *sql);
/* And its log is that of the leader, so it can answer a read with a `min_index`. */
bool dbr_sql_has_true_replica(const struct dbr_sql *sql);
/* None, unless the route is ROUTE_PEER. */
const struct dbr_peer_id *dbr_sql_route_peer(const struct dbr_sql *sql);
/* Closes the streams of dbr_router_query_at(), unless a request waits on one of them. */
void dbr_sql_close_directs(struct dbr_sql *sql, dbr_time now);
/* Whether dbr_sql_expire() looks for requests whose time is up. */
bool dbr_sql_is_due(const struct dbr_sql *sql, dbr_time now);
/* Before that: how many voters this node can reach, of how many. They are told. */
void dbr_sql_set_voters(struct dbr_sql *sql, uint32_t reachable, uint32_t voters);

/* ---- In: local requests; `token` names the answer ------------------------------ */

/* Who wants a write. Users are told when a leader is short of something; what a node
 * itself wants is tried all the same. */
enum dbr_sql_origin {
    DBR_SQL_OF_USER,  /* statements, which must not name _system */
    DBR_SQL_FOR_USER, /* a command for _system that a user waits for */
    DBR_SQL_OF_NODE   /* another one */
};

/* It stays in this group. Copies everything. 0: DONE follows; EBUSY, ENOMEM. */
int dbr_sql_exec(struct dbr_sql *sql, uint64_t token, const char *ns,
                 const debros_statement *statements, size_t n_statements,
                 const int32_t *expect, enum dbr_sql_origin origin, dbr_time deadline,
                 dbr_time now);
/* The same for a read of the node itself, which may name _system. */
int dbr_sql_read(struct dbr_sql *sql, uint64_t token, const struct dbr_sql_read *read,
                 dbr_time deadline, dbr_time now);
/* No peer takes our requests any more: DONE with `status` for those that were not sent,
 * and for reads. What became of a write that was sent is not known: it waits. */
void dbr_sql_refuse(struct dbr_sql *sql, int status, const char *why, dbr_time now);
/* A replica above group 0 ends. It passes on what the router has given it. For the rest,
 * see dbr_router_abort(). */
void dbr_sql_abort(struct dbr_sql *sql, int status, dbr_time now);

/* ---- Only with `consensus`: the replica -------------------------------------------- */

/* Whether local reads are possible: this node holds the databases; and whether it votes.
 */
void dbr_sql_set_replica(struct dbr_sql *sql, bool has_replica, bool votes);
/* The committed log has no command after `last_command`, up to the entry `index`. */
void dbr_sql_set_given(struct dbr_sql *sql, uint64_t last_command, uint64_t index,
                       dbr_time now);
/* The databases, once they hold `index`, are as the leader's were at `at` or later. */
void dbr_sql_set_fresh(struct dbr_sql *sql, dbr_time at, uint64_t index);
/* The databases are as the leader's were at this time, or later; 0: not known. */
dbr_time dbr_sql_fresh_at(const struct dbr_sql *sql);
/* A peer has connected. A voter may have restarted, and lost what it knew. */
void dbr_sql_server_connected(struct dbr_sql *sql, uint64_t server);
/* What this node is short of (base/exhaustion.h), 0: nothing. As the leader it refuses
 * writes meanwhile that it has not sent on their way yet. */
void dbr_sql_set_short(struct dbr_sql *sql, int of);
/* The leader's: whether an ordinary write may use `bytes` of the voters' disks. */
bool dbr_sql_has_room(struct dbr_sql *sql, struct dbr_room_refusal *refusal,
                      uint64_t bytes);
/* The databases that have reached their limit (taken). As the leader it refuses what can
 * make them grow. */
void dbr_sql_set_full(struct dbr_sql *sql, struct dbr_full *full);
/* The faults of this replica (damaged.h); both are copied. `hopeless` is "", or at most
 * 511 bytes for the callers of `damage->ns` if no replica can help: the members, the
 * file, and the next commands. These are `debros ns drop NAME --now --yes`, and then
 * `debros restore -n NAME FILE`. For a partition, NAME is that of its namespace. */
void dbr_sql_set_damage(struct dbr_sql *sql, const struct dbr_damage *damage,
                        const char *hopeless, dbr_time now);
/* How the members' SQLite versions differ. As the leader it refuses functions that would
 * give unequal results. */
void dbr_sql_set_builds(struct dbr_sql *sql, const struct dbr_sql_builds *builds);
/* Whether a request waits for a stale index, and an old replica forbids to fill it. */
bool dbr_sql_awaits_old_replica(const struct dbr_sql *sql);
/* Sets the feature level that new entries name. */
void dbr_sql_set_feature_level(struct dbr_sql *sql, uint32_t feature_level);
/* The access table has changed: reads and watches that it forbids end now. */
void dbr_sql_access_changed(struct dbr_sql *sql, dbr_time now);
/* What expires next, as the databases say; before dbr_sql_applied() of the same job. */
void dbr_sql_set_expiry(struct dbr_sql *sql, const struct dbr_expiry *expiry);
/* Whether a write has a lane (lane.h). */
bool dbr_sql_has_long_writes(const struct dbr_sql *sql);
/* The same for a request for all pages of a database. */
bool dbr_sql_has_long_image(const struct dbr_sql *sql);

/* ---- Only with `consensus`: the log and the databases ------------------------------ */

/* Entry (index, term) is committed. True: somebody here waits for its outcomes. */
bool dbr_sql_committed(struct dbr_sql *sql, uint64_t index, uint64_t term, dbr_time now);
/* The applier's outcomes (taken) and how far it is. */
void dbr_sql_applied(struct dbr_sql *sql, struct dbr_apply_outcome *outcomes,
                     uint64_t applied, dbr_time now);
/* What DBR_SQL_EXECUTE has wanted is done, or could not be done for a shortage. The log
 * may take the data of its parts. */
void dbr_sql_executed(struct dbr_sql *sql, const struct dbr_apply_job *job, dbr_time now);
/* The same for a job of the type HOLD, LONG or RELEASE (taken). */
void dbr_sql_lane_done(struct dbr_sql *sql, struct dbr_apply_job *job, dbr_time now);
/* An applied job's changes of keys (taken), before dbr_sql_applied(). */
void dbr_sql_changed(struct dbr_sql *sql, struct dbr_apply_job *job, dbr_time now);
/* The databases hold everything up to `applied`, and nobody knows how that changed. */
void dbr_sql_begin(struct dbr_sql *sql, uint64_t applied);
/* Answer to dbr_consensus_read(): `token` is one of ours. */
void dbr_sql_read_ready(struct dbr_sql *sql, uint64_t token, int status, uint64_t index,
                        dbr_time now);
void dbr_sql_query_done(struct dbr_sql *sql, struct dbr_query_job *job, dbr_time now);

/* ---- Out --------------------------------------------------------------------------- */

enum dbr_sql_event_type {
    DBR_SQL_QUERY,   /* `job` for a reader */
    DBR_SQL_EXECUTE, /* `execute` for the applier, or for a writer thread */
    DBR_SQL_DONE,    /* local request `token` has `reply` (the receiver's) */
    DBR_SQL_REDIRECT /* `leader` at `addrs` should be asked instead of the route's peer;
                        valid until the next call */
};

struct dbr_sql_event {
    enum dbr_sql_event_type type;
    struct dbr_query_job *job;
    struct dbr_apply_job *execute;
    uint64_t token;
    struct dbr_sql_reply *reply;
    struct dbr_peer_id leader;
    const struct dbr_multiaddr *addrs;
    size_t n_addrs;
};

bool dbr_sql_poll(struct dbr_sql *sql, struct dbr_sql_event *event);
/* The tick's end: what waits and has a route goes out, all transactions as one entry. */
void dbr_sql_flush(struct dbr_sql *sql, dbr_time now);

/* ---- Time ------------------------------------------------------------------------ */

/* When the oldest request that the route's peer has not answered was sent to it, of those
 * that may be sent again; NEVER: none. */
dbr_time dbr_sql_waits_since(const struct dbr_sql *sql);
/* The same without watches, which wait by their nature. */
dbr_time dbr_sql_silent_since(const struct dbr_sql *sql);
/* The size of the requests that `peer` has not answered, if it is the route; else 0. */
size_t dbr_sql_unanswered_bytes(const struct dbr_sql *sql,
                                const struct dbr_peer_id *peer);
/* Whether a request waits for its next attempt: the route's peer could not take it. */
bool dbr_sql_is_sent_back(const struct dbr_sql *sql);
dbr_time dbr_sql_deadline(const struct dbr_sql *sql);
void dbr_sql_expire(struct dbr_sql *sql, dbr_time now);

size_t dbr_sql_count_pending(const struct dbr_sql *sql);

#endif
