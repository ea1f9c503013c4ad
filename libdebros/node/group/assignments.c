#include "group/assignments.h"

#include <inttypes.h>
#include <string.h>

#include "consensus/lag.h"
#include "group/internal.h"
#include "group/quorum.h"
#include "group/versions/sqlite_builds.h"

struct view {
    struct dbr_group *group;
    struct dbr_consensus_status status;
    const struct dbr_group_assignment *assignments;
    size_t n;
    dbr_time now;
};

static const struct dbr_group_assignment *assignment_of(const struct view *v,
                                                        uint64_t server)
{
    for (size_t i = 0; i < v->n; i++) {
        if (v->assignments[i].number == server) {
            return &v->assignments[i];
        }
    }
    return NULL;
}

/* Returns true: a step was tried. */
static bool tell(const struct view *v, uint64_t server, const char *what, int err)
{
    dbr_log(v->group->config.logger, err == 0 ? DEBROS_LOG_INFO : DEBROS_LOG_WARN,
            "cluster", "replica %" PRIu64 " %s: %s", server, what,
            err == 0 ? "under way" : debros_strerror(err));
    return true;
}

/* A member that has not created its replica yet is connected, but holds no entry. */
static bool can_vote(const struct view *v, const struct dbr_server *server)
{
    return dbr_quorum_is_current(v->group, &v->status, server->id) &&
           dbr_quorum_reaches(v->group, &v->status, server, v->now);
}

/* A voter without room stops the writes, so it replaces no other one. Its member tells
 * placement, but that takes longer than to catch up (directory/own_disk.h). */
static bool may_lack_room(const struct view *v, const struct dbr_server *server)
{
    struct dbr_disk_room room = dbr_consensus_room_of(v->group->consensus, server->id);
    bool has_leaving = false;
    for (size_t i = 0; i < v->n; i++) {
        has_leaving = has_leaving || v->assignments[i].is_leaving;
    }
    /* A measurement counts if the data had arrived. */
    bool is_old = room.index < v->group->voters.added_index ||
                  room.index < v->group->voters.ready_index;
    return has_leaving && room.reserve_bytes != 0 &&
           (is_old || room.free_bytes < room.owed_bytes + room.reserve_bytes);
}

/* With its vote, the voters that have room would cease to be a majority. */
static bool would_stop_writes(const struct view *v, const struct dbr_server *standby)
{
    const struct dbr_consensus *consensus = v->group->consensus;
    size_t voters = 0;
    size_t with_room = 0;
    for (size_t i = 0; i < v->status.n_servers; i++) {
        const struct dbr_server *server = &v->status.servers[i];
        if (server->role == DBR_SERVER_VOTER) {
            voters++;
            with_room += dbr_quorum_reaches(v->group, &v->status, server, v->now) &&
                         !dbr_lag_lacks_room(consensus, server->id);
        }
    }
    return dbr_lag_lacks_room(consensus, standby->id) && 2 * with_room == voters + 1;
}

/* Raft has one server for each address. So the older replica of a member goes first. */
static const struct dbr_server *in_the_way(const struct view *v,
                                           const struct dbr_group_assignment *assignment)
{
    char address[DBR_PEER_ID_TEXT_SIZE];
    dbr_peer_id_text(&assignment->peer, address);
    for (size_t i = 0; i < v->status.n_servers; i++) {
        const struct dbr_server *server = &v->status.servers[i];
        if (server->id != assignment->number && strcmp(server->address, address) == 0) {
            return server;
        }
    }
    return NULL;
}

static bool is_replaced_at_home(const struct view *v, const struct dbr_server *server)
{
    for (size_t i = 0; i < v->n; i++) {
        if (!v->assignments[i].is_leaving &&
            in_the_way(v, &v->assignments[i]) == server) {
            return true;
        }
    }
    return false;
}

static bool may_copy_to(const struct view *v,
                        const struct dbr_group_assignment *assignment)
{
    return assignment->may_copy ||
           dbr_group_may_copy_to(v->group, &assignment->peer, v->now);
}

static bool raise_assignment(const struct view *v,
                             const struct dbr_group_assignment *assignment)
{
    struct dbr_consensus *consensus = v->group->consensus;
    const struct dbr_server *server = dbr_group_find(&v->status, assignment->number);
    char address[DBR_PEER_ID_TEXT_SIZE];
    if (server == NULL) {
        if (in_the_way(v, assignment) != NULL ||
            !dbr_feature_level_is_supported(v->group, &assignment->peer, v->now) ||
            !may_copy_to(v, assignment)) {
            return false;
        }
        v->group->voters.added_index = v->status.last_command;
        return tell(v, assignment->number, "becomes a standby",
                    dbr_consensus_add(consensus, assignment->number,
                                      dbr_peer_id_text(&assignment->peer, address),
                                      v->now));
    }
    if (server->role == DBR_SERVER_SPARE) {
        return may_copy_to(v, assignment) &&
               tell(v, assignment->number, "becomes a standby",
                    dbr_consensus_assign(consensus, assignment->number,
                                         DBR_SERVER_STANDBY, v->now));
    }
    return server->role == DBR_SERVER_STANDBY && can_vote(v, server) &&
           !may_lack_room(v, server) && !would_stop_writes(v, server) &&
           tell(v, assignment->number, "becomes a voter",
                dbr_consensus_assign(consensus, assignment->number, DBR_SERVER_VOTER,
                                     v->now));
}

static bool do_all_assignments_vote(const struct view *v)
{
    for (size_t i = 0; i < v->n; i++) {
        const struct dbr_server *server =
            dbr_group_find(&v->status, v->assignments[i].number);
        if (!v->assignments[i].is_leaving &&
            (server == NULL || server->role != DBR_SERVER_VOTER)) {
            return false;
        }
    }
    return true;
}

/* Full disks count as in cluster/members/voters.h. */
static bool can_do_without(const struct view *v, const struct dbr_server *voter)
{
    const struct dbr_consensus *consensus = v->group->consensus;
    bool takes_writes = dbr_quorum_reaches(v->group, &v->status, voter, v->now) &&
                        !dbr_lag_lacks_room(consensus, voter->id);
    size_t proven = 0;
    size_t others = 0;
    for (size_t i = 0; i < v->status.n_servers; i++) {
        const struct dbr_server *server = &v->status.servers[i];
        if (server != voter && server->role == DBR_SERVER_VOTER) {
            others++;
            proven += dbr_quorum_is_proven(v->group, &v->status, server, v->now) &&
                      !(takes_writes && dbr_lag_lacks_room(consensus, server->id));
        }
    }
    return 2 * proven > others;
}

static bool must_go(const struct view *v, const struct dbr_server *server)
{
    const struct dbr_group_assignment *assignment = assignment_of(v, server->id);
    if (assignment != NULL && !assignment->is_leaving) {
        return false;
    }
    return server->role != DBR_SERVER_VOTER ||
           ((assignment == NULL || is_replaced_at_home(v, server) ||
             do_all_assignments_vote(v)) &&
            can_do_without(v, server));
}

/* A spare still gets the entry that takes its vote, so it starts no elections. */
static bool lower_server(const struct view *v, const struct dbr_server *server)
{
    struct dbr_consensus *consensus = v->group->consensus;
    uint64_t id = server->id; /* the change ends the view */
    if (server->role == DBR_SERVER_VOTER) {
        return tell(v, id, "loses its vote",
                    dbr_consensus_assign(consensus, id, DBR_SERVER_SPARE, v->now));
    }
    return tell(v, id, "leaves the group", dbr_consensus_remove(consensus, id, v->now));
}

/* The leader goes last: the next one removes it. */
static void lower_next(const struct view *v)
{
    bool must_hand_over = false;
    for (size_t i = 0; i < v->status.n_servers; i++) {
        const struct dbr_server *server = &v->status.servers[i];
        if (!must_go(v, server)) {
            continue;
        }
        if (server->id != v->group->server) {
            (void)lower_server(v, server);
            return;
        }
        must_hand_over = true;
    }
    if (must_hand_over) {
        (void)tell(v, v->group->server, "hands over the leadership",
                   dbr_consensus_transfer(v->group->consensus,
                                          dbr_quorum_next_leader(v->group, v->now),
                                          v->now));
    }
}

/* NULL: there is none, or the assignments still change. */
static const struct dbr_group_assignment *wanted_leader(const struct view *v)
{
    const struct dbr_group_assignment *found = NULL;
    for (size_t i = 0; i < v->n; i++) {
        if (v->assignments[i].is_leaving) {
            return NULL;
        }
        found = v->assignments[i].should_lead ? &v->assignments[i] : found;
    }
    return v->status.n_servers == v->n && do_all_assignments_vote(v) ? found : NULL;
}

void dbr_assignments_fill(struct dbr_group *group,
                          const struct dbr_group_assignment *assignments, size_t n,
                          dbr_time now)
{
    struct view v = {.group = group, .assignments = assignments, .n = n, .now = now};
    bool has_assignment = false;
    dbr_consensus_status(group->consensus, &v.status);
    if (!dbr_voters_may_change(group, &v.status)) {
        return;
    }
    for (size_t i = 0; i < n; i++) {
        if (!assignments[i].is_leaving && raise_assignment(&v, &assignments[i])) {
            return;
        }
        has_assignment = has_assignment || !assignments[i].is_leaving;
    }
    if (wanted_leader(&v) != NULL) {
        dbr_lead_look(group, wanted_leader(&v), now);
    } else if (has_assignment) {
        /* Without one, the group would shrink to its leader, and never grow. */
        lower_next(&v);
    }
}
