/* The requests of a namespace that moves to another group (cluster/moves/ns_move.h). From
 * the row `moving` on, its writes wait at the leader. From `moved` on, all its requests
 * wait at each replica. Then they follow the router with their keys.
 *
 * No write slips in behind the row: no batch runs until a change of _system is applied,
 * and each write is checked here when it joins a batch, also the commit record of a
 * lane. */
#ifndef DBR_SQL_ROUTE_MOVING_H
#define DBR_SQL_ROUTE_MOVING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/list.h"

struct dbr_pending;
struct dbr_sql;

struct dbr_moving {
    struct dbr_list held; /* of dbr_pending.batch */
    dbr_time notice_at;
    bool is_behind; /* it has a namespace that group 0 knows to be elsewhere */
};

/* Whether the namespace is on its way from or to this group. */
bool dbr_moving_has(const struct dbr_sql *sql, const char *ns);
/* Whether `p` must wait if it is about to run here. */
bool dbr_moving_concerns(const struct dbr_sql *sql, const struct dbr_pending *p);
/* Before and after the check of its role. False: `p` waits, or has ended. */
bool dbr_moving_admits_any(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
bool dbr_moving_admits_write(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* The index behind which the namespace does not change here; 0: it does not move. */
uint64_t dbr_moving_since(const struct dbr_sql *sql, const char *ns);
/* The group to which the requests for `p` go, if they have come to this group. */
uint32_t dbr_moving_group_of(const struct dbr_sql *sql, const struct dbr_pending *p);
/* Whether reads of this replica must go through the router. */
bool dbr_moving_is_behind(const struct dbr_sql *sql);

/* After a new table, here or in group 0. */
void dbr_moving_access_changed(struct dbr_sql *sql, dbr_time now);
/* All requests that wait are looked at again. */
void dbr_moving_release(struct dbr_sql *sql, dbr_time now);
dbr_time dbr_moving_deadline(const struct dbr_sql *sql);
void dbr_moving_expire(struct dbr_sql *sql, dbr_time now);

#endif
