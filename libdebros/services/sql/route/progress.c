#include "sql/route/progress.h"

#include "sql/internal.h"

static dbr_time counts_until(dbr_time moved_at)
{
    return moved_at != 0 ? dbr_time_add(moved_at, DBR_PROGRESS_GAP_MS) : 0;
}

static dbr_time moves_until(const struct dbr_sql *sql, uint64_t stream, dbr_time now)
{
    return stream != 0
               ? counts_until(dbr_swarm_progress_at(sql->config.swarm, stream, now))
               : 0;
}

void dbr_progress_replicates(struct dbr_sql *sql, dbr_time at)
{
    if (at > sql->progress.replicated_at) {
        sql->progress.replicated_at = at;
    }
}

void dbr_progress_note(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    p->route.sent_at = now;
    dbr_sql_set_busy(sql, p, DBR_PENDING_FORWARDED);
    dbr_sql_send_notice(sql, p, now);
}

dbr_time dbr_progress_keeps_until(const struct dbr_sql *sql, const struct dbr_pending *p,
                                  dbr_time now)
{
    dbr_time patient = dbr_time_add(p->route.sent_at, sql->config.limits.patience_ms);
    dbr_time moving = moves_until(sql, p->route.upstream, now);
    return patient > moving ? patient : moving;
}

void dbr_progress_of_holder(const struct dbr_sql *sql, struct dbr_lease_holder *holder,
                            dbr_time now)
{
    if (holder->via != 0) {
        dbr_time at = dbr_swarm_progress_at(sql->config.swarm, holder->via, now);
        holder->alive_at = at > holder->alive_at ? at : holder->alive_at;
    }
}

void dbr_progress_look(struct dbr_sql *sql, dbr_time now)
{
    bool replicates = sql->route == DBR_SQL_ROUTE_SELF &&
                      counts_until(sql->progress.replicated_at) > now;
    sql->progress.look_at = dbr_time_add(now, DBR_PROGRESS_LOOK_MS);
    for (struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
        if (p->state == DBR_PENDING_FORWARDED) {
            if (moves_until(sql, p->route.upstream, now) > now) {
                dbr_progress_note(sql, p, now);
            }
        } else if (replicates && p->state != DBR_PENDING_QUERYING &&
                   p->state != DBR_PENDING_WATCHING) {
            dbr_sql_send_notice(sql, p, now);
        }
    }
}
