/* What sql/ counts for the metrics. A request counts only at the member that has taken it
 * from its caller, so that sums over the members are right. */
#ifndef DBR_SQL_ACTIVITY_STATS_H
#define DBR_SQL_ACTIVITY_STATS_H

#include <stddef.h>

#include "base/clock.h"
#include "command/request_stats.h"

struct dbr_caller;
struct dbr_pending;
struct dbr_router;
struct dbr_sql;
struct dbr_sql_frame;
struct dbr_sql_reply;

enum dbr_tx_end { DBR_TX_COMMITTED, DBR_TX_CONFLICT, DBR_TX_FAILED, DBR_TX_ENDS };

struct dbr_sql_stats {
    struct dbr_request_stats clients;   /* the node counts the requests of its program */
    uint64_t transactions[DBR_TX_ENDS]; /* of both */
    uint64_t forwards;                  /* requests of clients that went to a peer */
};

const struct dbr_sql_stats *dbr_router_stats(const struct dbr_router *router);
/* The requests of clients that wait for their answer, and will be counted. */
size_t dbr_router_stats_pending(const struct dbr_router *router);

/* ---- For the files of this folder ---- */

/* A peer has sent `p`. */
void dbr_sql_stats_begin(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* For every request. Without a `reply`, nobody waits for it any more. */
void dbr_sql_stats_end(struct dbr_sql *sql, const struct dbr_pending *p,
                       const struct dbr_sql_reply *reply, dbr_time now);
/* The request in `frame` was refused before it became pending. */
void dbr_sql_stats_refused(struct dbr_sql *sql, const struct dbr_caller *from,
                           const struct dbr_sql_frame *frame, int status);

#endif
