#include "directory/group_health.h"

#include <stdio.h>

#include "core/frame.h"
#include "core/groups.h"
#include "directory/state.h"
#include "group/quorum.h"
#include "group/status.h"
#include "swarm/swarm.h"

#define LOST_ELECTIONS 3 /* election timeouts without a leader */

struct verdict {
    enum debros_health_state state;
    const char *why;
};

static const struct verdict healthy = {DEBROS_HEALTHY, ""};
static const struct verdict no_majority = {
    DEBROS_UNHEALTHY, "has no majority of its voters, so its namespaces take no writes"};
static const struct verdict lacks_voter = {
    DEBROS_DEGRADED, "lacks a voter: wait before you stop another member"};

struct seats {
    uint32_t wanted;
    uint32_t leaving;
    uint32_t reachable;
    bool is_here;
};

static struct seats count_seats(const struct dbr_core *core, uint32_t group)
{
    const struct dbr_directory *table = &core->directory->table;
    struct seats seats = {0};
    for (size_t i = 0; i < table->n_seats; i++) {
        const struct dbr_seat *seat = &table->seats[i];
        if (seat->group != group || !dbr_seat_is_live(seat)) {
            continue;
        }
        bool is_here = dbr_peer_id_equal(&seat->peer, &core->self);
        seats.is_here = seats.is_here || is_here;
        seats.leaving += seat->state == DBR_SEAT_LEAVING;
        seats.wanted += seat->state != DBR_SEAT_LEAVING;
        seats.reachable += is_here || dbr_swarm_is_connected(core->swarm, &seat->peer);
    }
    return seats;
}

static struct verdict judge_replica(const struct dbr_core *core,
                                    const struct dbr_group *group, uint32_t n_wanted,
                                    dbr_time now)
{
    struct dbr_replica_status replica;
    uint32_t reachable = 0;
    uint32_t voters = 0;
    dbr_quorum_count(group, &reachable, &voters, now);
    dbr_group_replica_status(group, &replica);
    dbr_time lost_at = dbr_time_add(dbr_group_leader_heard_at(group),
                                    LOST_ELECTIONS * (uint64_t)core->config.election_ms);
    if (2 * reachable <= voters) {
        return no_majority;
    }
    if (!dbr_group_leads(group) && lost_at <= now) {
        return (struct verdict){DEBROS_UNHEALTHY,
                                "has no leader, so its namespaces take no writes"};
    }
    if (replica.differs[0] != '\0') {
        return (struct verdict){DEBROS_DEGRADED,
                                "has a database here that differs from the leader's"};
    }
    return reachable < voters || voters < n_wanted || dbr_group_lagging_voters(group) > 0
               ? lacks_voter
               : healthy;
}

static struct verdict judge(const struct dbr_core *core,
                            const struct dbr_directory_group *row, dbr_time now)
{
    const struct dbr_group *group = dbr_groups_find(core, row->id);
    struct seats seats = count_seats(core, row->id);
    if (row->is_away) {
        return (struct verdict){DEBROS_UNHEALTHY,
                                "waits for its members: debros join --keep-groups"};
    }
    if (!row->is_open) {
        return (struct verdict){DEBROS_DEGRADED, "is new, and takes no requests yet"};
    }
    if (group == NULL || !dbr_group_has_replica(group)) {
        return seats.reachable == 0 ? no_majority : seats.is_here ? lacks_voter : healthy;
    }
    struct verdict verdict = judge_replica(core, group, seats.wanted, now);
    if (verdict.state == DEBROS_HEALTHY && seats.leaving > 0) {
        return (struct verdict){DEBROS_DEGRADED,
                                "moves a replica: wait before you stop a member"};
    }
    return verdict;
}

bool dbr_group_health(debros_check *out, struct dbr_arena *arena,
                      const struct dbr_core *core, dbr_time now)
{
    const struct dbr_directory *table = &core->directory->table;
    char text[160] = "";
    *out = (debros_check){.name = "groups", .unit = "groups", .state = DEBROS_HEALTHY};
    for (size_t i = 0; i < table->n_groups; i++) {
        struct verdict verdict = judge(core, &table->groups[i], now);
        out->value += verdict.state != DEBROS_HEALTHY;
        if (verdict.state > out->state) {
            out->state = verdict.state;
            (void)snprintf(text, sizeof(text), "group %u %s (debros group list)",
                           table->groups[i].id, verdict.why);
        }
    }
    out->reason = dbr_arena_strdup(arena, text);
    return out->reason != NULL;
}
