#include "sql/route/deaths.h"

#include "sql/internal.h"
#include "sql/replica.h"
#include "sql/route/state.h"

void dbr_deaths_begin(struct dbr_deaths *deaths, dbr_time now)
{
    for (size_t i = 0; !deaths->has_begun && i < DBR_DEATHS_MAX; i++) {
        deaths->leader_at[i] = now;
    }
    deaths->has_begun = true;
}

void dbr_deaths_see_leader(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_deaths *deaths = &sql->replica->deaths;
    struct dbr_consensus_status status;
    dbr_consensus_status(sql->config.consensus, &status);
    if (status.term == deaths->term) {
        return;
    }
    for (size_t i = 0; i < DBR_DEATHS_MAX; i++) {
        deaths->leader_at[i] = i + 1 < DBR_DEATHS_MAX ? deaths->leader_at[i + 1] : now;
    }
    deaths->term = status.term;
}

/* The SQL of keys is our own, and a lock should outlast a power cut. */
static bool can_kill(const struct dbr_pending *p)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    for (size_t i = 0; i < t->n_statements; i++) {
        if (!dbr_command_is_kv(dbr_command_type(t->statements[i].sql))) {
            return !p->internal && !dbr_sql_is_watch(p);
        }
    }
    return false;
}

static uint32_t short_id(const struct dbr_peer_id *peer)
{
    uint32_t id = 0;
    for (size_t i = 0; i < peer->len; i++) {
        id = id << 8U | peer->bytes[i];
    }
    return id;
}

/* A client can notice a death first, and ask a member that still has that leader. */
void dbr_deaths_sent(const struct dbr_sql *sql, struct dbr_pending *p,
                     const struct dbr_peer_id *peer)
{
    p->route.is_excused = p->route.n_losses > 0 &&
                          short_id(peer) == p->route.first_lost_peer &&
                          dbr_swarm_secured_at(sql->config.swarm, p->route.upstream) <
                              p->route.first_lost_at;
}

void dbr_deaths_count(struct dbr_sql *sql, uint64_t stream,
                      const struct dbr_peer_id *peer, dbr_time now)
{
    for (struct dbr_list *i = sql->busy.next; i != &sql->busy; i = i->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        if (p->state != DBR_PENDING_FORWARDED || p->route.upstream != stream ||
            p->route.is_excused || p->route.n_losses >= DBR_DEATHS_MAX || !can_kill(p)) {
            continue;
        }
        if (p->route.n_losses++ == 0) {
            p->route.first_lost_at = now;
            p->route.first_lost_peer = short_id(peer);
        }
        dbr_sql_send_notice(sql, p, now); /* this member may be the next to die */
    }
}

void dbr_router_announce_stop(struct dbr_router *router, dbr_time now)
{
    router->is_stopping = true;
    DBR_FOREACH_SIBLING(sql, router)
    {
        for (const struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
            dbr_sql_send_notice(sql, p, now);
        }
    }
}

void dbr_deaths_hear(struct dbr_sql *sql, struct dbr_pending *p,
                     const struct dbr_sql_frame *frame, dbr_time now)
{
    p->route.is_excused = p->route.is_excused || frame->losses.sender_stops;
    if (frame->losses.n > p->route.n_losses) {
        p->route.n_losses = frame->losses.n;
        p->route.first_lost_at = now - dbr_time_min(frame->losses.age_ms, now);
        p->route.first_lost_peer = frame->losses.peer;
    }
    if (sql->router->is_stopping) {
        dbr_sql_send_notice(sql, p, now);
    }
}

bool dbr_deaths_refuse(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->route.n_losses < DBR_DEATHS_MAX ||
        sql->replica->deaths.leader_at[0] <= p->route.first_lost_at) {
        return false;
    }
    dbr_sql_fail_for(sql, p, now, DEBROS_ETIMEDOUT,
                     p->is_query ? 0 : DEBROS_REASON_OUTCOME_UNKNOWN,
                     "two members were lost during this request, so no third one runs "
                     "it: read their logs before you send it again%s",
                     p->is_query ? "" : "; the write may have happened");
    return true;
}
