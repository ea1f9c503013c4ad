/* The lease on the writer of a namespace. While an interactive transaction holds it, the
 * other writes of the namespace wait in a queue. It is in the memory of the leader, and
 * only chooses the order: a transaction that has lost it is replayed and checked like one
 * that never had it (command/tx.h).
 *
 * Between two leases, all waiting writes without a lease go ahead. Then the next holder
 * is the first one in the queue, and the peer of the last holder goes to its end.
 *
 * Two kinds of requests do not wait for the end of the lease. Writes of keys run between
 * two calls of the holder, which cannot see keys. A guest is a request for which the
 * holder itself waits (struct dbr_lease_scope): a write runs, and a transaction borrows
 * the lease. lease/times.h says when. */
#ifndef DBR_SQL_LEASE_LEASE_H
#define DBR_SQL_LEASE_LEASE_H

#include "sql/pending.h"

#define DBR_LEASE_RECALL_MS                                                              \
    60000u /* a new leader expects the holder of such a recent one */
#define DBR_LEASE_LOST_MAX 1024u /* holders that are told why they have a conflict */
#define DBR_LEASE_LIST_MAX 64u   /* in a status */

struct dbr_sql;
struct dbr_sql_batch;

enum dbr_lease_state {
    DBR_LEASE_FREE,
    DBR_LEASE_RESERVED, /* by a new leader, for whoever held it at the last one */
    DBR_LEASE_TAKEN
};

struct dbr_lease_holder {
    uint64_t seed;             /* of its transaction; 0: there is none */
    struct dbr_peer_id peer;   /* the same */
    enum dbr_caller_kind kind; /* of `peer` */
    uint32_t tag;              /* of its transaction; 0: its heartbeats cannot arrive */
    uint32_t max_pause_ms;     /* the same */
    uint64_t stream;           /* of its last call; 0: not its own connection */
    uint64_t via;              /* the same, also if a member has passed it on */
    bool is_known;             /* a call has run, so the holder may know that it is one */
    bool is_logged;            /* as one that makes others wait */
    int lost_before;           /* why the holder has had to take it again; or 0 */
    dbr_time taken_at;
    dbr_time idle_since; /* the end of its last call */
    dbr_time alive_at;   /* the same, or its last heartbeat */
    dbr_time runs_since; /* its call */
    dbr_time keys_at;    /* writes of keys wait until then */
    size_t size;         /* of its statements */
    int64_t tried_ms;    /* its 'now', while trials stand for its snapshot; or 0 */
    bool is_large;       /* it must not be replayed */
    bool has_created;    /* a table or an index, perhaps */
    bool sees_pages;     /* a write of a key could change one of its results */
};

struct dbr_lease {
    UT_hash_handle hh;
    struct dbr_list link; /* in `active`, while a request has to do with it */
    char ns[DBR_SQL_MAX_NAME + 1];
    enum dbr_lease_state state;
    bool is_moving; /* it was in use when its namespace began to move */
    struct dbr_lease_holder holder;
    struct dbr_lease_holder lender; /* gets it back from its guest */
    uint32_t pass_ms;     /* at most that of any guest that waits; 0: none does */
    dbr_time waits_since; /* somebody has waited for this holder since then */
    dbr_time used_at;     /* here, or as the leader has announced */
    dbr_time announce_at; /* see lease/notices.h */
    dbr_time notice_at;
    dbr_time pause_ms; /* first_read.h: the last one between two calls of a holder */
    dbr_time look_at;  /* the same: its read waits until then; 0: it does not */
    /* The same: the read in `ahead` that takes a late snapshot; or NULL */
    const struct dbr_pending *pin;
    uint64_t reserved_after; /* order.h: no entry up to this one was lost */
    struct dbr_buf passed;   /* the same: names of the writes that have run since */
    /* Of dbr_pending.turn.link: */
    struct dbr_list queue;
    struct dbr_list keys;  /* writes of keys that wait */
    struct dbr_list ahead; /* writes that run before the holder */
    struct dbr_list calls; /* of the holder */
};

struct dbr_leases {
    struct dbr_lease *table; /* by namespace; also free ones that were used recently */
    struct dbr_list active;
    size_t n_queued;
    bool has_news; /* since the last flush: somebody may have a turn */
    dbr_time leads_since;
    /* first_read.h: the newest token that has come back, and the same with success */
    uint64_t last_round;
    uint64_t proven_round;
    uint64_t proven_index;
    uint64_t voters; /* a checksum of those that got the announcements */
    dbr_time sweep_at;
    uint64_t n_lost_idle;
    uint64_t n_lost_disconnected;
};

/* This node leads from now on, or no longer. */
void dbr_leases_lead(struct dbr_sql *sql, dbr_time now);
void dbr_leases_leave(struct dbr_sql *sql, dbr_time now);
/* After a new table. A move is a slow leader change: the requests wait (moving.h), and
 * whoever serves the namespace afterwards reserves the lease. */
void dbr_leases_follow_moves(struct dbr_sql *sql, dbr_time now);

/* In each flush of the leader: first for each request that waits, which may go into a
 * queue or end a lease. Then once, to give requests their turn. */
void dbr_lease_admit(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
void dbr_leases_flush(struct dbr_sql *sql, dbr_time now);
dbr_time dbr_leases_deadline(const struct dbr_sql *sql);

/* `p` has DBR_LEASE_ALIVE, and ends. */
void dbr_lease_heartbeat(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
void dbr_leases_connection_lost(struct dbr_sql *sql, uint64_t stream, dbr_time now);

#endif
