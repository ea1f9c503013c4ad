#include "membership/zone_health.h"

#include <inttypes.h>

#include "cluster/zones.h"
#include "core/frame.h"
#include "directory/state.h"
#include "membership/checks.h"
#include "membership/learner.h"
#include "membership/membership.h"

#define VOTES_MAX    16U /* of a group, with those that leave */
#define ENOUGH_ZONES 3U

struct votes {
    const struct dbr_members *members;
    const char *zones[VOTES_MAX];
    size_t n;
};

static void add_vote(struct votes *votes, const struct dbr_peer_id *peer)
{
    const struct dbr_member *member = dbr_members_find(votes->members, peer);
    if (votes->n < VOTES_MAX) {
        votes->zones[votes->n++] = member != NULL ? member->marks.zone : "";
    }
}

static size_t count_in(const struct votes *votes, const char *zone)
{
    size_t n = 0;
    for (size_t i = 0; i < votes->n; i++) {
        n += dbr_zone_is_shared(votes->zones[i], zone);
    }
    return n;
}

/* The zone without which the votes are no majority, or NULL. */
static const char *find_vital(const struct votes *votes)
{
    for (size_t i = 0; i < votes->n; i++) {
        if (2 * count_in(votes, votes->zones[i]) >= votes->n) {
            return votes->zones[i];
        }
    }
    return NULL;
}

static const char *vital_for_group_0(const struct dbr_checks *v)
{
    struct votes votes = {.members = &v->core->membership->members};
    for (size_t i = 0; v->has_place && i < v->raft.n_servers; i++) {
        const struct dbr_server *server = &v->raft.servers[i];
        struct dbr_peer_id peer;
        if (server->role == DBR_SERVER_VOTER &&
            dbr_peer_id_parse(&peer, server->address, strlen(server->address)) == 0) {
            add_vote(&votes, &peer);
        }
    }
    for (size_t i = 0; !v->has_place && i < v->core->learner->n_voters; i++) {
        add_vote(&votes, &v->core->learner->voters[i]);
    }
    return find_vital(&votes);
}

static const char *vital_for(const struct dbr_core *core,
                             const struct dbr_directory_group *group)
{
    const struct dbr_directory *table = &core->directory->table;
    struct votes votes = {.members = &core->membership->members};
    for (size_t i = 0; i < table->n_seats && group->is_open; i++) {
        const struct dbr_seat *seat = &table->seats[i];
        if (seat->group == group->id && dbr_seat_is_live(seat) &&
            seat->number <= group->voted) {
            add_vote(&votes, &seat->peer);
        }
    }
    return find_vital(&votes);
}

/* Up to ENOUGH_ZONES. 0: no member has told one. */
static size_t count_zones(const struct dbr_members *members)
{
    struct votes seen = {0};
    bool has_any = false;
    for (size_t i = 0; i < members->n && !members->items[i].is_client; i++) {
        const char *zone = members->items[i].marks.zone;
        has_any = has_any || zone[0] != '\0';
        if (seen.n < ENOUGH_ZONES && count_in(&seen, zone) == 0) {
            seen.zones[seen.n++] = zone;
        }
    }
    return has_any ? seen.n : 0;
}

static bool lacks_leader_zone(const struct dbr_members *members)
{
    bool lacks = members->n > 0;
    for (size_t i = 0; i < members->n && lacks; i++) {
        lacks = dbr_zone_is_far(members->items[i].marks.zone, members->leader_zone);
    }
    return lacks;
}

void dbr_health_check_zones(struct dbr_checks *v)
{
    const struct dbr_members *members = &v->core->membership->members;
    const struct dbr_directory *table = &v->core->directory->table;
    size_t n_zones = count_zones(members);
    if (n_zones == 0 && !lacks_leader_zone(members)) {
        return;
    }
    const char *zone = vital_for_group_0(v);
    uint32_t group = 0;
    uint64_t n = zone != NULL;
    for (size_t i = 0; i < table->n_groups; i++) {
        const char *vital = vital_for(v->core, &table->groups[i]);
        if (vital != NULL && n++ == 0) {
            zone = vital;
            group = table->groups[i].id;
        }
    }
    /* Nobody expects a cluster in one zone to survive it. */
    dbr_checks_add(v, "zones", "groups", n, n_zones == 1 ? n : 0);
    if (zone != NULL) {
        dbr_checks_judge(
            v, n_zones == 1 ? DEBROS_HEALTHY : DEBROS_DEGRADED,
            "the loss of the zone %s would stop group %" PRIu32 ": %s", zone, group,
            n_zones < ENOUGH_ZONES
                ? "a cluster needs members in three zones to survive that"
                : "if its voters do not move by themselves, start or add members in the "
                  "other zones, or use `debros group move`");
    } else if (lacks_leader_zone(members)) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "no member is in the leader_zone %s: choose a zone from `debros "
                         "cluster members`, or none (debros ns set '*' leader_zone=)",
                         members->leader_zone);
    }
}
