/* Who owns the slot that a request takes in a pool of a store (store/slots.h): the
 * connection on which the request has entered the cluster, maybe at another member.
 * When the connection ends, that member tells its own store and the leader's.
 *
 * If that member fails, nobody tells. Its clients may be alive, so their slots stay until
 * they have not been used for DBR_ROWS_KEEP_MS. */
#ifndef DBR_SQL_OWNERS_H
#define DBR_SQL_OWNERS_H

#include "access/pools.h"
#include "sql/pending.h"

struct dbr_router;
struct dbr_sql;
struct dbr_sql_owner;

struct dbr_sql_owners {
    struct dbr_sql_owner *table; /* by connection: those that may own slots */
    uint64_t n_ended;            /* connections of the swarm, at the last look */
    struct dbr_pool_log logs[DBR_STORE_POOLS];
};

void dbr_owners_finish(struct dbr_sql_owners *owners);
/* Sets the owner of `p`, which has come in `frame` from a peer. */
void dbr_owners_note(struct dbr_sql *sql, struct dbr_pending *p,
                     const struct dbr_sql_frame *frame);
/* Gives the job of `p` its owner and its limit. */
void dbr_owners_prepare(const struct dbr_sql *sql, const struct dbr_pending *p,
                        struct dbr_query_job *job);
/* A connection has ended. If its peer has another one, the machines get no event. */
void dbr_owners_wake(struct dbr_router *router);
/* In each flush: ends the owners whose connections have ended. */
void dbr_owners_flush(struct dbr_sql *sql, dbr_time now);
/* A reader has run `job`. */
void dbr_owners_job_done(struct dbr_sql *sql, const struct dbr_query_job *job,
                         dbr_time now);

#endif
