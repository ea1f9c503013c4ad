#include "sql/write/refill.h"

#include <string.h>

#include "sql/internal.h"
#include "sql/write/lane.h"
#include "sql/write/state.h"

static bool has_begun(const struct dbr_sql *sql, const char *ns)
{
    if (dbr_lane_find(&sql->writes->lanes, ns) != NULL) {
        return true;
    }
    for (const struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
        if (p->write.refills && strcmp(p->transaction.ns, ns) == 0) {
            return true;
        }
    }
    return false;
}

void dbr_refill_ask(struct dbr_sql *sql, const char *ns, dbr_time now)
{
    if (dbr_sql_clock(sql, now) == 0 || has_begun(sql, ns) ||
        (sql->writes->builds.oldest != sql->writes->builds.newest &&
         now < dbr_time_add(sql->writes->clock.since, DBR_REFILL_GRACE_MS))) {
        return;
    }
    /* The text is for the lists of running and slow requests. */
    const debros_statement statement = {
        .sql = "SELECT 'fill the indexes of another SQLite'"};
    struct dbr_sql_transaction transaction = {
        .ns = ns, .statements = &statement, .n_statements = 1};
    transaction.key = dbr_router_next_key(sql->router);
    struct dbr_pending *p = dbr_sql_admit(sql, &transaction, DBR_TIME_NEVER);
    if (p != NULL) {
        p->write.is_expiry = p->write.refills = true;
    }
}
