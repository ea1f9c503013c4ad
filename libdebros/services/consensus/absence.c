#include "consensus/absence.h"

#include "consensus/internal.h"

/* Heartbeats after a connection has closed. A member dials again within a quarter of a
 * second, which is less than three of them by default. */
#define GRANT_AFTER 2
#define STAND_AFTER 3

static bool is_absent(const struct dbr_consensus *c)
{
    const struct dbr_step_view *v = &c->view;
    return c->absence.leader != 0 && c->absence.term == v->term &&
           (v->leader == 0 || v->leader == c->absence.leader) &&
           v->role == DBR_CONSENSUS_FOLLOWER;
}

static dbr_time after(const struct dbr_consensus *c, dbr_time since, uint64_t heartbeats)
{
    return dbr_time_add(since, heartbeats * c->config.heartbeat_ms);
}

/* How many of the other voters stand before this one. */
static uint64_t rank(const struct dbr_consensus *c)
{
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    uint64_t n = 0;
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_server *s = &members->servers[i];
        n += s->role == DBR_SERVER_VOTER && s->id < c->config.id &&
             s->id != c->absence.leader;
    }
    return n;
}

/* It asks only once. So it waits until the promises of the others have ended too, which
 * can be younger than its own (read_lease.h). */
static dbr_time first_stand_at(const struct dbr_consensus *c)
{
    dbr_time usual = after(c, c->now, STAND_AFTER);
    uint64_t bound_ms = dbr_read_lease_bound_ms(c);
    if (bound_ms == 0) {
        return usual;
    }
    bound_ms = bound_ms > c->lease.ms ? bound_ms : c->lease.ms;
    dbr_time free_at = after(c, c->now + bound_ms, STAND_AFTER - GRANT_AFTER);
    return free_at > usual ? free_at : usual;
}

void dbr_absence_note(struct dbr_consensus *c, uint64_t id, bool is_open)
{
    struct dbr_absence *a = &c->absence;
    if (is_open) {
        a->leader = a->leader == id ? 0 : a->leader;
    } else if (c->view.role == DBR_CONSENSUS_FOLLOWER && c->view.leader == id) {
        a->leader = id;
        a->term = c->view.term;
        a->since = c->now;
        a->stand_at = after(c, first_stand_at(c), rank(c));
    }
}

bool dbr_absence_lasts(const struct dbr_consensus *c)
{
    return is_absent(c) && after(c, c->absence.since, GRANT_AFTER) <= c->now;
}

dbr_time dbr_absence_deadline(const struct dbr_consensus *c)
{
    return is_absent(c) ? c->absence.stand_at : DBR_TIME_NEVER;
}

/* libraft lets nobody stand whose entries are on their way to the disk. */
bool dbr_absence_is_due(struct dbr_consensus *c)
{
    if (dbr_absence_deadline(c) > c->now) {
        return false;
    }
    bool is_stored = c->view.stored == dbr_entries_last(&c->entries);
    dbr_time again = dbr_time_add(c->now, 1 + c->config.heartbeat_ms / 10);
    c->absence.stand_at = is_stored ? DBR_TIME_NEVER : again;
    return is_stored;
}
