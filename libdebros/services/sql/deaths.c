#include "sql/deaths.h"

#include "sql/internal.h"

#define NEXT_DEATH_MS 20U /* at least: it takes an election, and the request again */

void dbr_deaths_begin(struct dbr_deaths *deaths, dbr_time now)
{
    for (size_t i = 0; !deaths->has_begun && i < DBR_DEATHS_MAX; i++) {
        deaths->leader_at[i] = now;
    }
    deaths->has_begun = true;
}

void dbr_deaths_see_leader(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_deaths *deaths = &sql->deaths;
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

/* A client can notice a death first, and ask a follower that still has that leader. */
static bool is_counted(const struct dbr_sql *sql, const struct dbr_pending *p,
                       dbr_time now)
{
    bool has_same_leader = sql->config.consensus != NULL &&
                           sql->deaths.leader_at[DBR_DEATHS_MAX - 1] <= p->first_lost_at;
    return p->n_losses > 0 && (has_same_leader || now < p->first_lost_at + NEXT_DEATH_MS);
}

void dbr_deaths_count(struct dbr_sql *sql, uint64_t stream, dbr_time now)
{
    for (struct dbr_list *i = sql->busy.next; i != &sql->busy; i = i->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        if (p->state == DBR_PENDING_FORWARDED && p->upstream == stream && can_kill(p) &&
            !is_counted(sql, p, now) && p->n_losses < DBR_DEATHS_MAX) {
            p->first_lost_at = p->n_losses == 0 ? now : p->first_lost_at;
            p->n_losses++;
            dbr_sql_send_notice(sql, p, now); /* this member may be the next to die */
        }
    }
}

void dbr_deaths_hear(struct dbr_pending *p, const struct dbr_sql_frame *frame,
                     dbr_time now)
{
    if (frame->n_losses > p->n_losses) {
        p->n_losses = frame->n_losses;
        p->first_lost_at = now - dbr_time_min(frame->age_ms, now);
    }
}

bool dbr_deaths_refuse(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->n_losses < DBR_DEATHS_MAX || sql->deaths.leader_at[0] <= p->first_lost_at) {
        return false;
    }
    dbr_sql_fail_for(sql, p, now, DEBROS_ETIMEDOUT,
                     p->is_query ? 0 : DEBROS_REASON_OUTCOME_UNKNOWN,
                     "two leaders were lost during this request, so no third one runs "
                     "it: read their logs before you send it again%s",
                     p->is_query ? "" : "; the write may have happened");
    return true;
}
