#include "consensus/followers.h"

#include "base/check.h"
#include "consensus/internal.h"

#define SILENT_ELECTIONS 3u /* after so many timeouts, its room is not known any more */

static bool is_member(const struct dbr_consensus *c, uint64_t id)
{
    return dbr_configuration_find(dbr_history_newest(&c->members), id) != NULL;
}

static size_t place_of(const struct dbr_followers *all, uint64_t id)
{
    size_t i = 0;
    while (i < all->n && all->items[i].id != id) {
        i++;
    }
    return i;
}

/* A server that is removed and comes back begins anew. */
static void forget_former(struct dbr_consensus *c)
{
    struct dbr_followers *all = &c->followers;
    for (size_t i = all->n; i > 0; i--) {
        if (all->term != c->view.term || !is_member(c, all->items[i - 1].id)) {
            all->items[i - 1] = all->items[--all->n];
        }
    }
    all->term = c->view.term;
    all->changes = c->members.changes;
}

struct dbr_follower *dbr_follower_of(struct dbr_consensus *c, uint64_t id)
{
    struct dbr_followers *all = &c->followers;
    if (!dbr_consensus_leads(c) || id == c->config.id) {
        return NULL;
    }
    if (all->term != c->view.term || all->changes != c->members.changes) {
        forget_former(c);
    }
    size_t at = place_of(all, id);
    if (at == all->n && is_member(c, id)) {
        dbr_assert(all->n < DBR_CONFIGURATION_SERVERS_MAX);
        all->items[all->n++] =
            (struct dbr_follower){.id = id, .need = dbr_retention_first_need(c)};
    }
    return at < all->n ? &all->items[at] : NULL;
}

static const struct dbr_follower *find(const struct dbr_consensus *c, uint64_t id)
{
    const struct dbr_followers *all = &c->followers;
    size_t at = place_of(all, id);
    return dbr_consensus_leads(c) && all->term == c->view.term && at < all->n
               ? &all->items[at]
               : NULL;
}

static bool is_silent(const struct dbr_consensus *c, const struct dbr_follower *f)
{
    return c->now - f->need.heard_at > (uint64_t)SILENT_ELECTIONS * c->config.election_ms;
}

bool dbr_follower_is_silent(const struct dbr_consensus *c, uint64_t id)
{
    const struct dbr_follower *f = find(c, id);
    return f != NULL && is_silent(c, f);
}

const struct dbr_follower *dbr_follower_heard(const struct dbr_consensus *c, uint64_t id)
{
    const struct dbr_follower *f = find(c, id);
    return f == NULL || is_silent(c, f) || f->need.is_restoring ? NULL : f;
}

struct dbr_disk_room dbr_consensus_room_of(const struct dbr_consensus *c, uint64_t id)
{
    if (id == c->config.id) {
        return c->room;
    }
    const struct dbr_follower *f = dbr_follower_heard(c, id);
    if (f == NULL) {
        return (struct dbr_disk_room){0};
    }
    bool tells_none = f->room.reserve_bytes == 0 && dbr_step_match_index(c, id) != 0;
    struct dbr_disk_room room = tells_none ? c->room : f->room;
    room.is_full = f->room.is_full;
    room.lacks_log = f->room.lacks_log;
    room.is_denied = f->room.is_denied;
    return room;
}
