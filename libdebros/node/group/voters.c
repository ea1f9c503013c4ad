/* The leader assigns the roles in the Raft group. cluster/members/voters.h decides, from
 * the table of members and the time since each was heard. */
#include "group/voters.h"

#include "base/alloc.h"
#include "base/failpoint.h"
#include "cluster/members/names.h"
#include "cluster/members/voters.h"
#include "cluster/members/zones.h"
#include "cluster/server_id.h"
#include "consensus/consensus.h"
#include "group/applier.h"
#include "consensus/lag.h"
#include "group/internal.h"
#include "group/quorum.h"
#include "group/raft_link.h"
#include "group/status.h"
#include "group/versions/feature_level.h"
#include "group/versions/old_replicas.h"
#include "group/versions/sqlite_builds.h"
#include "sql/sql.h"

#define LOOK_MS        500
#define STANDSTILL_MS  2000 /* between two checks */
/* By then a new member that needs a relay has said so: see membership/reach.h. */
#define SETTLE_MS 20000

static enum dbr_suffrage place_of(const struct dbr_server *server)
{
    switch (server->role) {
    case DBR_SERVER_VOTER:
        return DBR_SUFFRAGE_VOTER;
    case DBR_SERVER_STANDBY:
        return DBR_SUFFRAGE_STANDBY;
    default:
        return DBR_SUFFRAGE_SPARE;
    }
}

/* Silent since this node became the leader, or for longer. A standby that has never
 * answered may be new, and gets the same time. */
static bool is_lost(const struct dbr_group *group, const struct dbr_server *server,
                    dbr_time now)
{
    dbr_time heard_at = dbr_group_heard_at(group, server->id);
    dbr_time since = heard_at > group->voters.led_at ? heard_at : group->voters.led_at;
    if (server->role != DBR_SERVER_VOTER && since < group->voters.added_at &&
        dbr_consensus_match_index(group->consensus, server->id) == 0) {
        since = group->voters.added_at;
    }
    return server->id != group->server &&
           dbr_time_add(since, group->config.replace_ms) <= now;
}

static bool is_settled(const struct dbr_group *group, const struct dbr_peer_id *peer,
                       dbr_time now)
{
    struct dbr_peer_info info;
    return dbr_swarm_peer_info(group->config.swarm, peer, &info) && info.connected &&
           dbr_time_add(info.since, SETTLE_MS) <= now;
}

/* A member that returns can ask for votes: it is not silent, but tells no room. */
static bool has_unknown_disk(const struct dbr_group *group, uint64_t server)
{
    return dbr_consensus_match_index(group->consensus, server) == 0 &&
           dbr_consensus_room_of(group->consensus, server).reserve_bytes == 0;
}

/* `out` has room for all servers and members: the youngest may be alone in its zone. */
static size_t candidates(struct dbr_group *group, const struct dbr_members *members,
                         const struct dbr_consensus_status *status,
                         struct dbr_group_member *out, dbr_time now)
{
    size_t n = 0;
    bool has_any_room = false;
    for (size_t i = 0; i < status->n_servers; i++) {
        const struct dbr_server *server = &status->servers[i];
        struct dbr_group_member *c = &out[n];
        if (dbr_peer_id_parse(&c->peer, server->address, strlen(server->address)) != 0) {
            continue;
        }
        const struct dbr_member *member = dbr_members_find(members, &c->peer);
        c->suffrage = place_of(server);
        c->reach = member != NULL ? member->marks.reach : DBR_REACH_DIRECT;
        c->zone = member != NULL ? member->marks.zone : "";
        c->is_far = dbr_zone_is_far(c->zone, members->leader_zone);
        c->is_leader = server->id == group->server;
        c->is_removed = member == NULL;
        c->is_settled = is_settled(group, &c->peer, now);
        c->is_silent = !dbr_quorum_reaches(group, status, server, now);
        c->is_lost = is_lost(group, server, now);
        c->is_online =
            !c->is_removed && dbr_feature_level_is_supported(group, &c->peer, now);
        c->is_current = dbr_quorum_is_current(group, status, server->id);
        c->needs_snapshot = dbr_lag_needs_snapshot(group->consensus, server->id);
        c->is_unproven = !dbr_quorum_is_proven(group, status, server, now);
        c->is_full = dbr_group_server_status(group, server->id).is_full;
        c->has_unknown_disk = has_unknown_disk(group, server->id);
        has_any_room |= !c->is_full && !c->is_unproven;
        n++;
    }
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_member *member = &members->items[i];
        if (!member->is_client &&
            dbr_group_find(status, dbr_server_id(&member->peer)) == NULL) {
            out[n++] = (struct dbr_group_member){
                .peer = member->peer,
                .reach = member->marks.reach,
                .zone = member->marks.zone,
                .is_far = dbr_zone_is_far(member->marks.zone, members->leader_zone),
                .is_settled = is_settled(group, &member->peer, now),
                .is_online = dbr_feature_level_is_supported(group, &member->peer, now)};
        }
    }
    for (struct dbr_group_member *c = out; c < out + n; c++) {
        c->is_online = c->is_online && dbr_group_may_copy_to(group, &c->peer, now);
        c->is_full = c->is_full && has_any_room;
    }
    return n;
}

static int change_place(struct dbr_group *group, enum dbr_voter_change change,
                        const struct dbr_peer_id *peer, dbr_time now)
{
    DBR_FAILPOINT("core.voters.change_place");
    char address[DBR_PEER_ID_TEXT_SIZE];
    uint64_t id = dbr_server_id(peer);
    if (id == group->server) { /* the next leader does it */
        return dbr_consensus_transfer(group->consensus,
                                      dbr_quorum_next_leader(group, now), now);
    }
    switch (change) {
    case DBR_CHANGE_ADD:
        group->voters.added_at = now;
        return dbr_consensus_add(group->consensus, id, dbr_peer_id_text(peer, address),
                                 now);
    case DBR_CHANGE_STANDBY:
    case DBR_CHANGE_RETIRE:
        return dbr_consensus_assign(group->consensus, id, DBR_SERVER_STANDBY, now);
    case DBR_CHANGE_VOTER:
        return dbr_consensus_assign(group->consensus, id, DBR_SERVER_VOTER, now);
    case DBR_CHANGE_DEMOTE:
        return dbr_consensus_assign(group->consensus, id, DBR_SERVER_SPARE, now);
    case DBR_CHANGE_RELIEVE:
        return dbr_consensus_transfer(group->consensus, id, now);
    case DBR_CHANGE_REMOVE:
        return dbr_consensus_remove(group->consensus, id, now);
    case DBR_CHANGE_NOTHING:
    default:
        return 0;
    }
}

static const char *reason_of(enum dbr_voter_change change,
                             const struct dbr_group_member *who)
{
    if (who->is_removed) {
        return ", because it was removed from the cluster";
    }
    if (who->is_lost) {
        return ", because it was silent for too long";
    }
    if (change != DBR_CHANGE_RETIRE && change != DBR_CHANGE_REMOVE) {
        return "";
    }
    if (change == DBR_CHANGE_RETIRE && (who->zone[0] != '\0' || who->is_far)) {
        return ", because the others are enough, and spread as well over the zones";
    }
    return who->reach != DBR_REACH_DIRECT
               ? ", because it needs a relay"
               : ", because there are enough others (database.voters)";
}

static void tell_change(const struct dbr_group *group, const struct dbr_members *members,
                        enum dbr_voter_change change, const struct dbr_group_member *who,
                        int err)
{
    static const char *const words[] = {[DBR_CHANGE_ADD] = "becomes a standby",
                                        [DBR_CHANGE_STANDBY] = "becomes a standby",
                                        [DBR_CHANGE_VOTER] = "becomes a voter",
                                        [DBR_CHANGE_RETIRE] = "loses its vote",
                                        [DBR_CHANGE_DEMOTE] = "loses its vote",
                                        [DBR_CHANGE_RELIEVE] =
                                            "takes over the leadership",
                                        [DBR_CHANGE_REMOVE] = "leaves the raft group"};
    char peer[DBR_PEER_ID_TEXT_SIZE];
    const char *word = change < DBR_COUNT(words) ? words[change] : "";
    char label[DBR_LABEL_SIZE];
    dbr_peer_id_text(&who->peer, peer);
    dbr_member_label(label, members, &who->peer);
    dbr_log_peer(group->config.logger, err == 0 ? DEBROS_LOG_INFO : DEBROS_LOG_WARN,
                 "cluster", peer, "%s %s%s: %s", label, word, reason_of(change, who),
                 err == 0 ? "under way" : debros_strerror(err));
}

static void warn_of_settings(struct dbr_group *group, const struct dbr_members *members,
                             uint64_t term)
{
    for (size_t i = 0; i < members->n && group->voters.warned_term != term; i++) {
        const struct dbr_member *member = &members->items[i];
        char peer[DBR_LABEL_SIZE];
        if (dbr_member_wants_other_voters(member, group->config.voters) &&
            !dbr_peer_id_equal(&member->peer, &group->config.self)) {
            group->voters.warned_term = term;
            dbr_log(group->config.logger, DEBROS_LOG_WARN, "cluster",
                    "the setting database.voters is %u at this leader, and %u at %s: the "
                    "number of voters changes with the leader; give all members the same "
                    "value",
                    group->config.voters, member->marks.voters,
                    dbr_member_label(peer, members, &member->peer));
        }
    }
}

/* A node that starts may hold an old table, in which newer members are missing. */
static bool may_change(struct dbr_group *group, const struct dbr_consensus_status *status)
{
    struct dbr_voters *voters = &group->voters;
    if (!status->ready || group->is_stopping || dbr_group_lacks_system(group)) {
        return false;
    }
    if (voters->ready_term != status->term) {
        voters->ready_term = status->term;
        voters->ready_index = group->applier.handed_over;
    }
    return group->applier.applied >= voters->ready_index && !status->changing;
}

/* The silence of others counts only from the first look in this term. */
bool dbr_voters_may_change(struct dbr_group *group,
                           const struct dbr_consensus_status *status)
{
    return status->term == group->voters.led_term && may_change(group, status);
}

static void lead_from_zone(struct dbr_group *group, const struct dbr_group_member *all,
                           size_t n, dbr_time now)
{
    const struct dbr_group_member *best = NULL;
    for (const struct dbr_group_member *m = all; m < all + n; m++) {
        if (m->is_leader && !m->is_far) {
            return;
        }
        if (m->suffrage == DBR_SUFFRAGE_VOTER && !m->is_far && !m->is_silent &&
            !m->is_removed && m->is_current && (best == NULL || m->reach < best->reach)) {
            best = m;
        }
    }
    if (best != NULL) {
        const struct dbr_group_assignment assignment = {
            .number = dbr_server_id(&best->peer), .peer = best->peer};
        dbr_lead_look(group, &assignment, now);
    }
}

/* A request waits until an old member leads, and only a standby is old. It gets a vote
 * and then the lead, and takes the surplus vote from another member. */
static bool find_old_leader(size_t *which, struct dbr_group *group,
                            const struct dbr_group_member *all, size_t n, dbr_time now)
{
    bool is_found = false;
    if (!dbr_sql_awaits_old_replica(group->sql) || group->voters.hand_over_at > now) {
        return false;
    }
    for (const struct dbr_group_member *m = all; m < all + n; m++) {
        struct dbr_peer_info info;
        bool is_old = dbr_group_is_old_member(group, &m->peer);
        if (m->is_removed ||
            (m->suffrage == DBR_SUFFRAGE_VOTER && (is_old || m->is_silent))) {
            return false;
        }
        if (is_old && m->suffrage == DBR_SUFFRAGE_STANDBY && m->is_current &&
            !m->is_silent && !m->is_unproven && m->reach == DBR_REACH_DIRECT &&
            dbr_swarm_peer_info(group->config.swarm, &m->peer, &info)) {
            uint32_t version = dbr_sqlite_version_of(info.agent);
            struct dbr_disk_room room =
                dbr_consensus_room_of(group->consensus, dbr_server_id(&m->peer));
            if (version != 0 && version < dbr_sqlite_version_of(group->config.agent) &&
                !dbr_disk_room_is_filled(&room)) {
                *which = (size_t)(m - all);
                is_found = true;
            }
        }
    }
    return is_found;
}

void dbr_voters_choose(struct dbr_group *group, const struct dbr_members *members,
                       dbr_time now)
{
    struct dbr_consensus_status status;
    size_t which = 0;
    dbr_consensus_status(group->consensus, &status);
    if (!dbr_voters_may_change(group, &status)) {
        return;
    }
    warn_of_settings(group, members, status.term);
    struct dbr_group_member *all =
        dbr_calloc(status.n_servers + members->n + 1, sizeof(*all));
    if (all == NULL) {
        return;
    }
    size_t n = candidates(group, members, &status, all, now);
    enum dbr_voter_change change = dbr_voters_next(all, n, group->config.voters, &which);
    if (change == DBR_CHANGE_NOTHING && find_old_leader(&which, group, all, n, now)) {
        change = DBR_CHANGE_VOTER;
    }
    if (change != DBR_CHANGE_NOTHING) {
        int err = change_place(group, change, &all[which].peer, now);
        tell_change(group, members, change, &all[which], err);
    } else {
        lead_from_zone(group, all, n, now);
    }
    dbr_free(all);
}

enum dbr_voter_need dbr_voters_need_of(struct dbr_group *group,
                                       const struct dbr_members *members,
                                       const struct dbr_peer_id *peer, bool is_forced,
                                       dbr_time now)
{
    struct dbr_consensus_status status;
    enum dbr_voter_need need = DBR_NEED_NONE;
    dbr_consensus_status(group->consensus, &status);
    struct dbr_group_member *all =
        dbr_calloc(status.n_servers + members->n + 1, sizeof(*all));
    if (all == NULL) {
        return DBR_NEED_SUCCESSOR; /* the caller asks again */
    }
    size_t n = candidates(group, members, &status, all, now);
    for (size_t i = 0; i < n; i++) {
        if (all[i].suffrage == DBR_SUFFRAGE_VOTER &&
            dbr_peer_id_equal(&all[i].peer, peer)) {
            all[i].is_removed = true;
            need = dbr_voters_need(all, n, group->config.voters, is_forced);
        }
    }
    dbr_free(all);
    return need;
}

/* A new leader has not listened long enough. */
bool dbr_voters_is_silent(const struct dbr_group *group, const struct dbr_peer_id *peer,
                          dbr_time now)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    const struct dbr_server *server = dbr_group_find(&status, dbr_server_id(peer));
    if (server != NULL && server->role != DBR_SERVER_SPARE &&
        group->voters.led_term == status.term &&
        dbr_time_add(group->voters.led_at, group->config.election_ms) <= now) {
        return !dbr_quorum_reaches(group, &status, server, now);
    }
    return !dbr_peer_id_equal(peer, &group->config.self) &&
           !dbr_swarm_is_connected(group->config.swarm, peer);
}

static bool has_passing_voters(const struct dbr_group *group, dbr_time now)
{
    uint32_t reachable;
    uint32_t voters;
    dbr_quorum_count(group, &reachable, &voters, now);
    return dbr_voters_are_passing(voters, group->config.voters);
}

static void note_progress(struct dbr_group *group,
                          const struct dbr_consensus_status *status, dbr_time now)
{
    struct dbr_transfer_progress snapshot;
    bool is_any_behind = false;
    dbr_transfer_progress(group->transfer, &snapshot);
    uint64_t fetched = status->term + snapshot.out_done;
    for (size_t i = 0; i < status->n_servers; i++) {
        const struct dbr_server *server = &status->servers[i];
        if (server->role == DBR_SERVER_STANDBY &&
            !dbr_quorum_is_current(group, status, server->id)) {
            is_any_behind = true;
            fetched +=
                server->id + dbr_consensus_match_index(group->consensus, server->id);
        }
    }
    if (!is_any_behind || fetched != group->voters.fetched) {
        group->voters.fetched = fetched;
        group->voters.fetched_at = now;
    }
}

bool dbr_voters_have_stalled(const struct dbr_group *group, dbr_time now)
{
    return dbr_time_add(group->voters.fetched_at, DBR_VOTERS_STALL_MS) <= now;
}

static void look(struct dbr_group *group, dbr_time now)
{
    struct dbr_consensus_status status;
    struct dbr_voters *voters = &group->voters;
    dbr_consensus_status(group->consensus, &status);
    if (status.role != DBR_CONSENSUS_LEADER) {
        voters->look_at = DBR_TIME_NEVER;
        return;
    }
    /* A leader that was suspended has heard nobody in that time, so the silence of others
     * means nothing. */
    if (voters->led_term != status.term || voters->looked_at + STANDSTILL_MS < now) {
        voters->led_term = status.term;
        voters->led_at = now;
    }
    voters->looked_at = now;
    note_progress(group, &status, now);
    voters->look_at = dbr_time_add(now, LOOK_MS);
    dbr_sqlite_builds_look(group);
    if (!status.ready || group->is_stopping || dbr_group_lacks_system(group)) {
        return;
    }
    dbr_feature_level_raise(group, &status, now);
    /* The last leader may have handed over so that it can lose its vote. */
    if (!has_passing_voters(group, now) || dbr_sql_awaits_old_replica(group->sql)) {
        dbr_sqlite_builds_hand_over(group, &status, now);
    }
    group->news.needs_members = may_change(group, &status);
}

dbr_time dbr_voters_deadline(const struct dbr_group *group)
{
    return group->voters.look_at;
}

void dbr_voters_expire(struct dbr_group *group, dbr_time now)
{
    if (group->voters.look_at <= now) {
        look(group, now);
    }
}
