/* One request that this node has taken in and not answered yet. */
#ifndef DBR_SQL_PENDING_H
#define DBR_SQL_PENDING_H

#include "access/pools.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/list.h"
#include "command/codec.h"
#include "command/job.h"
#include "command/request_stats.h"
#include "command/types.h"

/* Only dbr_pending_set_state() changes it. pending.c has the transitions. */
enum dbr_pending_state {
    DBR_PENDING_WAITING,   /* for a route, or for its retry time */
    DBR_PENDING_QUEUED,    /* for its turn: see lease.h */
    DBR_PENDING_HELD,      /* see lane.h, moving.h and damaged.h */
    DBR_PENDING_FORWARDED, /* a peer has it */
    DBR_PENDING_PROPOSED,  /* it runs, or is in the log */
    DBR_PENDING_READING,   /* for its read index */
    DBR_PENDING_CATCHING,  /* for the databases to reach `read.index` */
    DBR_PENDING_QUERYING,  /* a reader has it */
    DBR_PENDING_WATCHING,  /* for a key to change */
    DBR_PENDING_ENDED      /* it has left the table */
};

/* See damaged.h. */
enum dbr_pending_fault {
    DBR_DAMAGED_NONE,
    DBR_DAMAGED_SUSPECT, /* its batch has met one, so it runs alone */
    DBR_DAMAGED_PASSED,  /* a read that the leader answers for this follower */
    DBR_DAMAGED_WAITS,   /* it waits for the repair */
    DBR_DAMAGED_STALE,   /* it waits for indexes: see refill.h */
    DBR_DAMAGED_BEHIND   /* it waits for an earlier write that does */
};

struct dbr_lease;

/* The requests of one group at this node: see shares.c. */
struct dbr_group_load {
    size_t n_all;
    size_t n_calls; /* of the application; they count in max_pending */
};

/* Who waits for the answer. */
struct dbr_pending_origin {
    bool is_local;
    bool is_client;     /* a peer that is no member */
    bool takes_notices; /* see lease/notices.h */
    uint32_t hops;
    uint64_t token;  /* local: the caller's */
    uint64_t stream; /* remote: where the answer goes, and under which id */
    uint64_t remote_id;
};

/* Its way to the machine of its group, and from there to a peer. */
struct dbr_pending_route {
    bool is_routed;   /* it has come through the router, and may change the sibling */
    bool is_homeless; /* its group has sent it to group 0 */
    bool is_parked;   /* until `retry_at`, or the next copy: see reroute.h */
    bool lost;        /* with its stream: another peer may have it at once */
    bool may_be_near; /* see near.h */
    struct dbr_peer_id only; /* nobody else may answer: see direct.c; none: anybody */
    uint32_t redirects;
    uint32_t n_quota;     /* attempts that a peer has refused with DEBROS_REASON_QUOTA */
    dbr_time gives_up_at; /* without a deadline and a route; 0: not known yet */
    bool is_capped;       /* its deadline is ours: its caller has set none */

    /* FORWARDED */
    uint64_t upstream; /* our stream to the peer that has it */
    dbr_time sent_at;
    dbr_time leave_at; /* another peer may have it from then on */
    size_t n_bytes;    /* of its frame */

    /* See deaths.h. */
    uint32_t n_losses;
    uint32_t first_lost_peer;
    dbr_time first_lost_at;
    bool is_excused; /* FORWARDED: the end of this connection is no loss */

    /* See routes.h. */
    bool is_near;                   /* it was last sent to `near` */
    uint32_t epoch;                 /* also at a member: see route/hints.h */
    struct dbr_routed_group *group; /* on whose route it was last sent; or NULL */
    struct dbr_routed_namespace *counted_in; /* a write that was sent; or NULL */
};

/* Unused in a query. */
struct dbr_pending_write {
    struct dbr_list own; /* local: in the node's list of these */
    bool is_expiry;      /* expiry.c's own: nobody waits for the answer */
    bool refills;        /* with is_expiry: it is refill.c's instead */
    bool is_long;        /* it has passed its budget: see lane.h */
    bool is_put_off;     /* turns.c's */
    bool is_successor;   /* it came while a copy of it ran */
    bool has_successor;
    int64_t first_try_at; /* see horizon.h; below 0: before this machine has started */
    uint32_t room_runs;  /* that have found no room, */
    uint32_t room_waits; /* and those of them that have hoped for a checkpoint */
    const char *refusal; /* for room: its next run only notes that; see abandon.h */
    struct dbr_statement_limits limits; /* once it is authorized */
};

/* Zeroed in a write. */
struct dbr_pending_read {
    bool is_lookup; /* reroute.c's own: nobody waits for the answer */
    bool was_stale; /* when it began to wait for `min_index` */
    bool had_min_index; /* when its query began */
    enum debros_level level;
    uint32_t freshness_ms;
    uint32_t min_log;
    uint64_t min_index;
    uint64_t min_copied;
    uint64_t own_index; /* see own_writes.h */
    dbr_time own_until; /* CATCHING: it waits for that one so long; 0: it does not */
    uint64_t after;     /* with the lease it sees this entry, too */
    uint64_t index;     /* CATCHING */
    struct dbr_query_job *job; /* QUERYING: the executor's */
};

/* See lease.h. */
struct dbr_pending_turn {
    struct dbr_list link;    /* in a list of `lease` */
    struct dbr_lease *lease; /* that it waits for, goes ahead of, or holds; or NULL */
    int lease_lost;          /* why its transaction has lost the lease; 0: it has not */
    uint64_t round;          /* the token of its read index: first_read.h; 0: none */
};

/* What it takes of the pools, and how it is counted. */
struct dbr_pending_account {
    uint64_t owner;                /* see owners.h; 0: none */
    struct dbr_pool_holder *share; /* its slot among the requests; or NULL */
    struct dbr_pool_holder *bytes; /* has `n_bytes` of request_bytes; or NULL */
    size_t n_bytes;
    struct dbr_pool_holder *watch;  /* WATCHING: its slot among the watches */
    struct dbr_group_load *load;    /* in which it counts; or NULL */
    bool is_call;                   /* there */
    bool is_logged;                 /* as slow, before its end */
    enum dbr_stats_kind stats_kind; /* of a client's request; see stats.h */
    uint64_t began_us;              /* the same */
    dbr_time began_at; /* at a member; 0: no flush has seen it yet. See slow.h */
};

struct dbr_pending {
    struct dbr_list link;  /* in the machine's waiting, busy or done list */
    struct dbr_list batch; /* in the list of its batch or lane; else unlinked */
    UT_hash_handle hh;     /* by id */
    uint64_t id;           /* ours; also the id on the wire when forwarded */
    enum dbr_pending_state state;
    bool is_query;
    bool internal;
    bool was_flushed;  /* dbr_sql_flush() has seen it */
    bool sent;         /* it has left at least once: the outcome may be unknown */
    uint32_t attempts; /* to a peer or into the log */
    enum dbr_pending_fault fault;
    uint64_t n_repairs; /* of this replica, before it ran */
    dbr_time deadline;
    dbr_time retry_at;

    struct dbr_pending_origin origin;
    struct dbr_pending_route route;
    struct dbr_pending_write write;
    struct dbr_pending_read read;
    struct dbr_pending_turn turn;
    struct dbr_pending_account account;

    struct dbr_sql_reply *reply; /* at its end; or of a trial, which waits for entries */
    struct dbr_sql_transaction transaction; /* a query uses ns and statements[0] */
    struct dbr_arena arena;
    struct dbr_shared shared; /* the applier's job may need `transaction` for longer */
};

/* It is WAITING, with a deep copy of `transaction`. NULL: out of memory. */
struct dbr_pending *dbr_pending_create(uint64_t id,
                                       const struct dbr_sql_transaction *transaction);
/* Whether the table allows the step, and `p` holds what the new state needs, and nothing
 * that only another state may hold. */
bool dbr_pending_may_become(const struct dbr_pending *p, enum dbr_pending_state state);
/* Asserts that. */
void dbr_pending_set_state(struct dbr_pending *p, enum dbr_pending_state state);
/* Unlinks from lists; the caller has taken it out of the table. */
void dbr_pending_destroy(struct dbr_pending *pending);

#endif
