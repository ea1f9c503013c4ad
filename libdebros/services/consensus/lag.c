#include "consensus/lag.h"

#include "consensus/internal.h"

void dbr_lag_tick(struct dbr_consensus *c)
{
    struct dbr_lag *lag = &c->lag;
    if (dbr_time_add(lag->marked_at, c->config.election_ms) <= c->now) {
        lag->due = lag->next_due;
        lag->next_due = c->view.commit;
        lag->marked_at = c->now;
    }
}

void dbr_lag_heard(struct dbr_consensus *c, const struct dbr_message_append *append)
{
    c->lag.leader_commit = append->commit;
    c->lag.voters = append->lagging;
    c->lag.lacks_logs = append->lacks_logs;
}

bool dbr_consensus_lags(const struct dbr_consensus *c, uint64_t id)
{
    return dbr_consensus_leads(c) && id != c->config.id &&
           dbr_step_match_index(c, id) < c->lag.due;
}

bool dbr_lag_lacks_room(const struct dbr_consensus *c, uint64_t id)
{
    struct dbr_disk_room room = dbr_consensus_room_of(c, id);
    return dbr_consensus_leads(c) && dbr_disk_room_is_filled(&room);
}

bool dbr_lag_needs_snapshot(struct dbr_consensus *c, uint64_t id)
{
    const struct dbr_follower *f = dbr_follower_of(c, id);
    return f != NULL && f->need.is_restoring &&
           dbr_step_match_index(c, id) < f->need.index;
}

static bool is_weak(const struct dbr_consensus *c, uint64_t id)
{
    struct dbr_disk_room room = dbr_consensus_room_of(c, id);
    return dbr_consensus_lags(c, id) || dbr_follower_is_silent(c, id) ||
           dbr_disk_room_is_filled(&room) || dbr_disk_room_is_at_reserve(&room) ||
           room.lacks_log || room.is_denied;
}

uint32_t dbr_consensus_lagging_voters(const struct dbr_consensus *c)
{
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    uint32_t n = 0;
    if (!dbr_consensus_leads(c)) {
        return c->lag.voters;
    }
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_server *server = &members->servers[i];
        n += server->role == DBR_SERVER_VOTER && is_weak(c, server->id);
    }
    return n;
}

bool dbr_consensus_lacks_logs(const struct dbr_consensus *c)
{
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    size_t voters = 0;
    size_t storing = 0;
    bool is_deleted = false;
    if (!dbr_consensus_leads(c)) {
        return c->lag.lacks_logs;
    }
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_server *server = &members->servers[i];
        if (server->role == DBR_SERVER_VOTER) {
            bool lacks_log = dbr_consensus_room_of(c, server->id).lacks_log;
            voters++;
            storing += !lacks_log && !dbr_follower_is_silent(c, server->id);
            is_deleted = is_deleted || lacks_log;
        }
    }
    return is_deleted && 2 * storing <= voters;
}
