#include "directory/group_health.h"

#include <stdio.h>

#include "directory/state.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/quorum.h"
#include "group/status.h"
#include "membership/membership.h"

#define LOST_ELECTIONS 3 /* election timeouts without a leader */
#define REPORT_MS 1500   /* a new leader of group 0 tells the faults within this time */

static const char *const texts[] = {
    [DBR_FAULT_NONE] = "",
    [DBR_FAULT_UNKNOWN] = "has not reported its state: wait before you stop a member",
    [DBR_FAULT_NEW] =
        "is new, and takes no requests yet; writes wait while a namespace moves to it",
    [DBR_FAULT_MOVES] = "moves a replica: wait before you stop a member",
    [DBR_FAULT_LACKS_VOTER] = "lacks a voter: wait before you stop another member",
    [DBR_FAULT_NO_LEADER] = "has no leader, so its namespaces take no writes",
    [DBR_FAULT_NO_MAJORITY] =
        "has no majority of voters that work, so its namespaces take no writes",
    [DBR_FAULT_AWAY] = "waits for its members: debros join --keep-groups"};

struct assignments {
    uint32_t wanted;
    uint32_t leaving;
    bool is_here;
};

static struct assignments count_assignments(const struct dbr_core *core, uint32_t group)
{
    const struct dbr_directory *table = &core->directory->table;
    struct assignments assignments = {0};
    for (size_t i = 0; i < table->n_assignments; i++) {
        const struct dbr_assignment *assignment = &table->assignments[i];
        if (assignment->group == group && dbr_assignment_is_live(assignment)) {
            assignments.is_here =
                assignments.is_here || dbr_peer_id_equal(&assignment->peer, &core->self);
            assignments.leaving += assignment->state == DBR_ASSIGNMENT_LEAVING;
            assignments.wanted += assignment->state != DBR_ASSIGNMENT_LEAVING;
        }
    }
    return assignments;
}

/* Placement makes no assignment if no member can take the replica. So the setting counts
 * too, unless the members disagree about it. */
static uint32_t count_wanted_voters(const struct dbr_core *core, uint32_t group)
{
    const struct dbr_members *members = &core->membership->members;
    uint32_t assigned = count_assignments(core, group).wanted;
    uint32_t possible = 0;
    for (size_t i = 0; group != 0 && i < members->n && !members->items[i].is_client;
         i++) {
        if (dbr_member_wants_other_voters(&members->items[i], core->config.voters)) {
            return assigned;
        }
        possible += possible < core->config.voters;
    }
    return possible > assigned ? possible : assigned;
}

static dbr_time lost_at(const struct dbr_core *core, dbr_time heard_at)
{
    return dbr_time_add(heard_at, LOST_ELECTIONS * (uint64_t)core->config.election_ms);
}

enum dbr_group_fault dbr_group_health_of_replica(const struct dbr_core *core,
                                                 const struct dbr_group *group,
                                                 dbr_time now)
{
    uint32_t reachable = 0;
    uint32_t voters = 0;
    struct dbr_quorum_faults faults = dbr_quorum_faults(group, now);
    dbr_quorum_count(group, &reachable, &voters, now);
    if (2 * reachable <= voters || faults.is_stuck || faults.lacks_logs ||
        dbr_group_is_unusable(group)) {
        return DBR_FAULT_NO_MAJORITY;
    }
    if (!dbr_group_leads(group) &&
        lost_at(core, dbr_group_leader_heard_at(group)) <= now) {
        return DBR_FAULT_NO_LEADER;
    }
    bool lacks_voter = reachable < voters || faults.n_weak > 0 ||
                       voters < count_wanted_voters(core, dbr_group_id(group));
    return lacks_voter ? DBR_FAULT_LACKS_VOTER : DBR_FAULT_NONE;
}

/* By the leader of group 0. */
static enum dbr_group_fault told(const struct dbr_core *core, uint32_t group)
{
    const struct dbr_buf *faults = &core->directory->reports.faults;
    struct dbr_group_row row;
    for (size_t at = 0;
         dbr_group_report_next(&row, dbr_bytes(faults->data, faults->len), &at);) {
        if (row.group == group) {
            return row.fault;
        }
    }
    return faults->len > 0 ? DBR_FAULT_NONE : DBR_FAULT_UNKNOWN;
}

static enum dbr_group_fault worse(enum dbr_group_fault a, enum dbr_group_fault b)
{
    return a > b ? a : b;
}

/* A follower does not see that another one is silent. In all else it is more up to date
 * than the reports. */
static enum dbr_group_fault judge_follower(const struct dbr_core *core,
                                           const struct dbr_group *group, dbr_time now)
{
    bool lacks_voter = !dbr_group_leads(group) &&
                       told(core, dbr_group_id(group)) == DBR_FAULT_LACKS_VOTER;
    return worse(dbr_group_health_of_replica(core, group, now),
                 lacks_voter ? DBR_FAULT_LACKS_VOTER : DBR_FAULT_NONE);
}

static enum dbr_group_fault judge(const struct dbr_core *core,
                                  const struct dbr_directory_group *row, dbr_time now)
{
    const struct dbr_group *group = dbr_groups_find(core, row->id);
    struct assignments assignments = count_assignments(core, row->id);
    enum dbr_group_fault moves =
        assignments.leaving > 0 ? DBR_FAULT_MOVES : DBR_FAULT_NONE;
    if (row->is_away) {
        return DBR_FAULT_AWAY;
    }
    if (!row->is_open) {
        return DBR_FAULT_NEW;
    }
    if (group != NULL && assignments.is_here && dbr_group_has_replica(group)) {
        return worse(judge_follower(core, group, now), moves);
    }
    return worse(told(core, row->id),
                 assignments.is_here ? DBR_FAULT_LACKS_VOTER : moves);
}

static enum dbr_group_fault judge_group_0(const struct dbr_core *core, dbr_time now)
{
    const struct dbr_reports *reports = &core->directory->reports;
    if (dbr_group_is_in_group(core->group)) {
        return judge_follower(core, core->group, now);
    }
    bool is_lost = reports->faults.len == 0 && reports->known_at != 0 &&
                   dbr_time_add(lost_at(core, reports->known_at), REPORT_MS) <= now;
    return is_lost ? DBR_FAULT_NO_LEADER : told(core, 0);
}

static void count(struct dbr_group_counts *counts, uint32_t group,
                  enum dbr_group_fault fault)
{
    if (fault == DBR_FAULT_NONE) {
        counts->n_healthy++;
    } else if (fault < DBR_FAULT_NO_LEADER) {
        counts->n_degraded++;
    } else {
        counts->n_unhealthy++;
    }
    if (fault > counts->fault) {
        counts->fault = fault;
        counts->worst = group;
    }
}

struct dbr_group_counts dbr_group_health_count(const struct dbr_core *core, dbr_time now)
{
    const struct dbr_directory *table = &core->directory->table;
    struct dbr_group_counts counts = {0};
    for (size_t i = 0; i < table->n_groups; i++) {
        count(&counts, table->groups[i].id, judge(core, &table->groups[i], now));
    }
    count(&counts, 0, judge_group_0(core, now));
    return counts;
}

bool dbr_group_health(debros_check *out, struct dbr_arena *arena,
                      const struct dbr_core *core, dbr_time now)
{
    struct dbr_group_counts counts = dbr_group_health_count(core, now);
    char text[160] = "";
    *out = (debros_check){.name = "groups",
                          .unit = "groups",
                          .value = counts.n_degraded + counts.n_unhealthy,
                          .state = counts.n_unhealthy > 0  ? DEBROS_UNHEALTHY
                                   : counts.n_degraded > 0 ? DEBROS_DEGRADED
                                                           : DEBROS_HEALTHY};
    if (out->value > 0) {
        (void)snprintf(text, sizeof(text), "group %u %s (debros group list)",
                       counts.worst, texts[counts.fault]);
    }
    out->reason = dbr_arena_strdup(arena, text);
    return out->reason != NULL;
}
