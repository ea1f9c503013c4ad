#include "requests/members/removal_check.h"

#include <stdio.h>

#include "base/alloc.h"
#include "base/detail.h"
#include "cluster/group_end.h"
#include "cluster/members/names.h"
#include "cluster/server_id.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "group/status.h"
#include "group/voters.h"
#include "health/relay_health.h"
#include "membership/membership.h"
#include "requests/peer_requests.h"

const char *dbr_removal_successor_text(char *out, size_t size,
                                       const struct dbr_core *core)
{
    struct dbr_replica_status replica;
    dbr_group_replica_status(core->group, &replica);
    if (dbr_voters_have_stalled(core->group, core->now)) {
        (void)snprintf(
            out, size,
            "a new member takes no data: see its `debros health`, or remove it");
    } else if (replica.snapshot.out_total > 0) {
        (void)snprintf(out, size, "a new member fetches the data, and has %u %%",
                       (unsigned)(replica.snapshot.out_done /
                                  (replica.snapshot.out_total / 100 + 1)));
    } else {
        (void)snprintf(out, size,
                       "the other members must confirm that they have the data and room");
    }
    return out;
}

static bool votes_in(const struct dbr_core *core, uint32_t group,
                     const struct dbr_peer_id *peer)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    const struct dbr_server *server = dbr_group_find(&status, dbr_server_id(peer));
    return group == 0 ? server != NULL && server->role == DBR_SERVER_VOTER
                      : dbr_directory_has_peer(&core->directory->table, group, peer);
}

static int refuse_majority(const struct dbr_core *core, uint32_t group,
                           debros_detail *why, dbr_time now)
{
    const struct dbr_members *members = &core->membership->members;
    char silent[DBR_LABEL_SIZE] = "another member";
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_peer_id *peer = &members->items[i].peer;
        if (dbr_voters_is_silent(core->group, peer, now) && votes_in(core, group, peer)) {
            dbr_member_label(silent, members, peer);
            break;
        }
    }
    dbr_detail_set(
        why, DEBROS_ESTATE,
        "this member runs, and group %u has no majority without it: %s does not "
        "answer; start or remove that one first",
        group, silent);
    return dbr_detail_reason(why, DEBROS_REASON_NO_MAJORITY, DEBROS_ESTATE);
}

/* As dbr_group_end_surplus() will choose them. It leaves those to `group end` that the
 * archive still needs. */
static void find_ending(bool *ends, const struct dbr_core *core, uint32_t n_members)
{
    const struct dbr_directory *table = &core->directory->table;
    size_t kept = dbr_group_end_kept(n_members, core->config.voters, table->is_auto);
    size_t n = table->n_groups;
    for (size_t i = 0; i < n; i++) {
        ends[i] = !table->groups[i].is_seeded && !table->groups[i].is_away;
    }
    for (const struct dbr_access_namespace *ns = core->access->namespaces; ns != NULL;
         ns = ns->hh.next) {
        const struct dbr_directory_group *group = dbr_directory_find(table, ns->group);
        if (group != NULL) {
            ends[group - table->groups] = false;
        }
    }
    for (size_t i = n; i-- > 0;) {
        ends[i] = ends[i] && n > kept;
        n -= ends[i];
    }
}

/* 0: none. Until it has reported, nobody knows which members it needs. */
static uint32_t find_away_group(const struct dbr_core *core)
{
    const struct dbr_directory *table = &core->directory->table;
    for (size_t i = 0; i < table->n_groups; i++) {
        if (table->groups[i].is_away) {
            return table->groups[i].id;
        }
    }
    return 0;
}

static int check_assignments(struct dbr_core *core, const struct dbr_peer_id *peer,
                             uint32_t n_members, debros_detail *why, dbr_time now)
{
    const struct dbr_directory *table = &core->directory->table;
    struct dbr_placement trial = {0};
    uint32_t group = find_away_group(core);
    if (group != 0) {
        return dbr_detail_set(why, DEBROS_ESTATE,
                              "group %u has not reported since the recovery, and may "
                              "need this member for that: see `debros cluster doctor`",
                              group);
    }
    bool *ends = dbr_calloc(table->n_groups + 1, sizeof(*ends));
    if (ends == NULL || dbr_placer_show(&trial, core, table, peer, now) != 0) {
        dbr_free(ends);
        return dbr_detail_set(why, DEBROS_ENOMEM, "the leader is out of memory");
    }
    find_ending(ends, core, n_members - 1);
    enum dbr_placement_wait_type wait =
        dbr_placement_try_removal(&group, &trial, peer, ends);
    dbr_placement_finish(&trial);
    dbr_free(ends);
    if (wait == DBR_WAIT_NO_MEMBER) {
        return dbr_detail_set(
            why, DEBROS_ELIMIT,
            "no other member can take its replica of group %u: their disks "
            "are full, or they have the most replicas. Add a member, make "
            "room, or end a group (debros group end)",
            group);
    }
    return wait == DBR_WAIT_NONE ? 0 : refuse_majority(core, group, why, now);
}

static int check_cancel(const struct dbr_core *core, const struct dbr_peer_id *peer,
                        debros_detail *why)
{
    return votes_in(core, 0, peer) || find_away_group(core) != 0 ||
                   dbr_directory_has_peer(&core->directory->table, 0, peer)
               ? 0
               : dbr_detail_set(
                     why, DEBROS_ESTATE,
                     "its replicas have left, so the removal has ended: let the "
                     "machine join again with an empty folder");
}

/* Without it, nobody could join or cancel the removal. */
static bool is_only_relay(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    struct dbr_relay_health relays = dbr_relay_health(core);
    return relays.n_relayed >= 2 && relays.n_direct == 1 &&
           dbr_peer_id_equal(&relays.direct, peer);
}

static bool can_tell(const struct dbr_core *core, uint64_t n_members)
{
    const struct dbr_members *members = &core->membership->members;
    struct dbr_consensus_status status;
    size_t n = 0;
    dbr_group_raft_status(core->group, &status);
    while (n < members->n && !members->items[n].is_client) {
        n++;
    }
    return status.ready && n == n_members &&
           (!core->access->has_groups || core->directory->index > 0);
}

int dbr_removal_check(struct dbr_core *core, const struct dbr_request *question,
                      debros_detail *why, dbr_time now)
{
    bool is_forced = strcmp(question->note, DBR_CHECK_FORCE) == 0;
    struct dbr_peer_id peer;
    char text[80];
    if (dbr_peer_request_target(&peer, question->subject, why) != 0) {
        return DEBROS_EINVAL;
    }
    if (!can_tell(core, question->number)) {
        return dbr_detail_set(why, DEBROS_ENOTLEADER,
                              "the leader or the members change: try again");
    }
    if (strcmp(question->note, DBR_CHECK_CANCEL) == 0) {
        return check_cancel(core, &peer, why);
    }
    if (dbr_voters_is_silent(core->group, &peer, now)) {
        return 0; /* no group has its vote now, and it may be stolen */
    }
    if (!is_forced && is_only_relay(core, &peer)) {
        return dbr_detail_set(why, DEBROS_ESTATE,
                              "other members reach each other only through this one: "
                              "first let a member join that all can dial");
    }
    switch (dbr_voters_need_of(core->group, &core->membership->members, &peer, is_forced,
                               now)) {
    case DBR_NEED_MAJORITY:
        return refuse_majority(core, 0, why, now);
    case DBR_NEED_SUCCESSOR:
        return dbr_detail_set(
            why, dbr_voters_have_stalled(core->group, now) ? DEBROS_ESTATE : DEBROS_EBUSY,
            "group 0 still needs this member: %s",
            dbr_removal_successor_text(text, sizeof(text), core));
    default:
        return is_forced
                   ? 0
                   : check_assignments(core, &peer, (uint32_t)question->number, why, now);
    }
}

void dbr_removal_check_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    debros_detail why = {{0}};
    int err = dbr_removal_check(core, op->request, &why, now);
    op->request->reason = debros_detail_reason(&why);
    dbr_operation_done(core, op, err, why.text, now);
}
