/* A request can be the reason why a leader dies. If it were sent on and on, it would end
 * the whole cluster. So no third leader runs it.
 *
 * A sender cannot tell a death from a bad line, and a leader cannot tell it from another
 * change. So both must agree. The request carries how many connections have ended while a
 * peer had it, and the time since the first. The member refuses it if that has happened
 * twice, and the leader has changed twice since. Its own start counts as a change. */
#ifndef DBR_SQL_DEATHS_H
#define DBR_SQL_DEATHS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"

#define DBR_DEATHS_MAX 2U

struct dbr_pending;
struct dbr_sql;
struct dbr_sql_frame;

struct dbr_deaths {
    bool has_begun;
    uint64_t term;                      /* of the last leader; 0: none is known yet */
    dbr_time leader_at[DBR_DEATHS_MAX]; /* when the last ones came, the oldest first */
};

/* The member runs. Only the first call counts. */
void dbr_deaths_begin(struct dbr_deaths *deaths, dbr_time now);
/* The route leads to a leader now. */
void dbr_deaths_see_leader(struct dbr_sql *sql, dbr_time now);
/* The connection of `stream` has ended. */
void dbr_deaths_count(struct dbr_sql *sql, uint64_t stream, dbr_time now);
/* Takes what a peer has counted for `p`. */
void dbr_deaths_hear(struct dbr_pending *p, const struct dbr_sql_frame *frame,
                     dbr_time now);
/* True: `p` must not run here, and has ended. */
bool dbr_deaths_refuse(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

#endif
