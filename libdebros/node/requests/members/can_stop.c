#include "requests/members/can_stop.h"

#include <stdio.h>

#include "base/detail.h"
#include "cluster/members/obstacles.h"
#include "directory/move_list.h"
#include "directory/placer.h"
#include "directory/questions.h"
#include "frame/frame.h"
#include "group/quorum.h"
#include "group/status.h"
#include "group/voters.h"
#include "health/relay_health.h"
#include "membership/membership.h"
#include "requests/ask_leader.h"
#include "requests/groups/group_survey.h"
#include "requests/groups/list.h"
#include "requests/members/removal_check.h"
#include "requests/members/roster.h"
#include "swarm/swarm.h"

#define DETAIL_SIZE (DBR_LABEL_SIZE + DBR_WAITS_SIZE)
#define NO_MAJORITY "the other voters are no majority: see `debros cluster doctor`"
#define NO_RELAY                                                                         \
    "the other voters need this relay: add a second one, or stop it and let writes wait"
#define IS_AWAY                                                                          \
    "it has not reported since the recovery: see `debros cluster doctor`, or --cancel"

struct replica {
    struct dbr_peer_id peer;
    bool votes;
    bool gets_vote; /* at any moment */
    bool answers;
    bool is_behind;
    bool is_at_reserve;
    bool leaves;
};

/* Of one group. */
struct tally {
    uint32_t group;
    bool has_leader;
    bool is_concerned;
    bool is_away; /* so its assignments may be wrong, and cannot change */
    const struct dbr_named_member *removed; /* that still has a replica */
    uint32_t voters;
    uint32_t left;           /* of these, that go on */
    struct dbr_peer_id weak; /* one that does not, although it is not named */
    const char *weakness;
    uint32_t at_reserve; /* of `left` */
    struct dbr_peer_id one_at_reserve;
    bool loses_room;                                   /* a named one takes data now */
    struct dbr_peer_id fit[DBR_CONSENSUS_SERVERS_MAX]; /* `left`, before count_room() */
};

struct inquiry {
    struct dbr_core *core;
    struct dbr_request *request;
    const struct dbr_group_survey *survey; /* NULL: there is only group 0 */
    struct dbr_placement *placement;       /* can be NULL */
    bool is_short;                         /* of memory */
    bool loses_relay;                      /* the members that go on all need one */
    dbr_time now;
};

/* ---- Counting ---------------------------------------------------------------------- */

static void count(struct tally *tally, const struct inquiry *q,
                  const struct replica *replica)
{
    struct dbr_roster *r = q->request->roster;
    bool is_named = false;
    for (struct dbr_named_member *named = r->named; named < r->named + r->n_named;
         named++) {
        if (dbr_peer_id_equal(&named->peer, &replica->peer)) {
            is_named = true;
            named->is_removed = !named->is_listed; /* also by an older version */
            tally->removed = named->is_listed ? tally->removed : named;
        }
    }
    if (is_named && (replica->votes || replica->gets_vote)) {
        tally->is_concerned = true;
        tally->loses_room |= replica->answers && !replica->is_at_reserve;
        tally->voters++;
    } else if (replica->votes) {
        bool leaves = replica->leaves || dbr_members_find(&q->core->membership->members,
                                                          &replica->peer) == NULL;
        const char *weakness = !replica->answers    ? "does not answer"
                               : replica->is_behind ? "is behind, damaged or out of space"
                               : leaves             ? "leaves the group"
                                                    : NULL;
        tally->voters++;
        if (weakness == NULL && tally->left < DBR_COUNT(tally->fit)) {
            tally->fit[tally->left++] = replica->peer;
        }
        tally->weak = weakness != NULL ? replica->peer : tally->weak;
        tally->weakness = weakness != NULL ? weakness : tally->weakness;
        if (weakness == NULL && replica->is_at_reserve) {
            tally->at_reserve++;
            tally->one_at_reserve = replica->peer;
        }
    }
}

/* A voter at its reserve still takes deletions, so it can stand in for another such one.
 * Else none of them could stop to get a larger disk. */
static void count_room(struct tally *tally)
{
    if (tally->loses_room && tally->at_reserve > 0) {
        tally->left -= tally->at_reserve;
        tally->weak = tally->one_at_reserve;
        tally->weakness = "has only the reserve of its disk left";
    }
}

static bool names_all_relays(const struct dbr_core *core, const struct dbr_roster *r)
{
    struct dbr_relay_health relays = dbr_relay_health(core);
    size_t n = 0;
    for (size_t i = 0; i < r->n_named; i++) {
        size_t first = 0; /* a member can be named twice */
        while (!dbr_peer_id_equal(&r->named[first].peer, &r->named[i].peer)) {
            first++;
        }
        n += first == i && dbr_relay_health_is_direct(core, &r->named[i].peer);
    }
    return n > 0 && n == relays.n_direct;
}

/* This leader knows its own routes, and those of others only as their relay. */
static bool is_relayed(const struct dbr_core *core, const struct dbr_peer_id *a,
                       const struct dbr_peer_id *b)
{
    struct dbr_route route;
    bool is_a = dbr_peer_id_equal(a, &core->self);
    if (is_a || dbr_peer_id_equal(b, &core->self)) {
        return dbr_swarm_route(core->swarm, is_a ? b : a, &route) &&
               route.kind == DBR_CONN_CIRCUIT;
    }
    return !dbr_relay_health_is_direct(core, &core->self) ||
           dbr_swarm_carries(core->swarm, a, b);
}

/* The voters that are left are a majority, but none of them reaches one directly. */
static bool needs_relay(const struct dbr_core *core, const struct tally *tally)
{
    for (size_t i = 0; i < tally->left; i++) {
        uint32_t reached = 0;
        for (size_t k = 0; k < tally->left; k++) {
            reached += i == k || !is_relayed(core, &tally->fit[i], &tally->fit[k]);
        }
        if (2 * reached > tally->voters) {
            return false;
        }
    }
    return 2 * tally->left > tally->voters;
}

static bool is_heard(const struct dbr_core *core, const struct dbr_server *server,
                     dbr_time since)
{
    return server->id == core->server ||
           dbr_group_heard_at(core->group, server->id) >= since;
}

static struct tally count_first(const struct inquiry *q)
{
    const struct dbr_core *core = q->core;
    struct tally tally = {.has_leader = true};
    struct dbr_consensus_status status;
    uint32_t reachable = 0;
    uint32_t voters = 0;
    dbr_group_raft_status(core->group, &status);
    dbr_quorum_count(core->group, &reachable, &voters, q->now);
    bool grows = status.changing || voters < core->config.voters ||
                 core->membership->removed_voters.n > 0;
    for (size_t i = 0; i < status.n_servers; i++) {
        const struct dbr_server *server = &status.servers[i];
        struct replica replica = {
            .votes = server->role == DBR_SERVER_VOTER,
            .gets_vote = grows,
            .answers = is_heard(core, server, q->request->roster->since),
            .is_at_reserve =
                dbr_group_server_status(core->group, server->id).is_at_reserve,
            .is_behind = !dbr_group_survey_is_fit(core->group, &status, server, q->now)};
        (void)dbr_peer_id_parse(&replica.peer, server->address, strlen(server->address));
        count(&tally, q, &replica);
    }
    return tally;
}

/* A replica whose folder is lost has a vote until its group takes that. */
static struct tally count_other(const struct inquiry *q, size_t at)
{
    const struct dbr_group_survey *s = q->survey;
    struct tally tally = {.group = s->table.groups[at].id,
                          .has_leader = s->ranks[at] % 2 != 0,
                          .is_away = s->table.groups[at].is_away};
    const struct dbr_roster *r = q->request->roster;
    for (size_t i = 0; tally.is_away && i < r->n_named; i++) {
        tally.removed = r->named[i].is_listed ? tally.removed : &r->named[i];
    }
    for (size_t i = 0; i < s->table.n_assignments; i++) {
        const struct dbr_assignment *assignment = &s->table.assignments[i];
        const struct dbr_assignment_news *news = &s->assignments[i];
        bool votes =
            news->role == DEBROS_ROLE_LEADER || news->role == DEBROS_ROLE_FOLLOWER;
        if (assignment->group == tally.group &&
            (votes || dbr_assignment_is_live(assignment))) {
            count(
                &tally, q,
                &(struct replica){.peer = assignment->peer,
                                  .votes = votes,
                                  .gets_vote = true,
                                  .answers = news->has_answered,
                                  .is_behind = news->is_behind,
                                  .is_at_reserve = news->is_at_reserve,
                                  .leaves = assignment->state >= DBR_ASSIGNMENT_LEAVING});
        }
    }
    return tally;
}

/* ---- The answer -------------------------------------------------------------------- */

/* Returns whether it is stuck. */
static bool explain_removal(char out[DETAIL_SIZE], const struct inquiry *q,
                            const struct tally *tally)
{
    char waits[DBR_WAITS_SIZE];
    enum dbr_placement_wait_type block = DBR_WAIT_NONE;
    if (tally->is_away) {
        (void)snprintf(out, DETAIL_SIZE, IS_AWAY);
        return true;
    }
    if (tally->group == 0) {
        dbr_removal_successor_text(waits, sizeof(waits), q->core);
        if (dbr_voters_need_of(q->core->group, &q->core->membership->members,
                               &tally->removed->peer, false,
                               q->now) == DBR_NEED_MAJORITY) {
            block = DBR_WAIT_NO_MAJORITY;
        } else if (dbr_voters_have_stalled(q->core->group, q->now)) {
            block = DBR_WAIT_TARGET;
        }
    } else {
        dbr_group_list_waits(waits, q->survey, tally->group, q->placement,
                             dbr_move_list_find(q->core, tally->group));
        block = q->placement != NULL ? dbr_placement_blocks(q->placement, tally->group)
                                     : block;
    }
    (void)snprintf(out, DETAIL_SIZE, "%s",
                   block == DBR_WAIT_NO_MAJORITY ? NO_MAJORITY
                   : waits[0] != '\0'            ? waits
                                                 : "the replica is about to move");
    return block != DBR_WAIT_NONE;
}

static void explain_majority(char out[DETAIL_SIZE], const struct inquiry *q,
                             const struct tally *tally)
{
    char label[DBR_LABEL_SIZE];
    int len = snprintf(out, DETAIL_SIZE, "%u of %u voters would be left", tally->left,
                       tally->voters);
    if (!tally->has_leader) {
        (void)snprintf(out, DETAIL_SIZE, "the group has no leader");
    } else if (tally->weakness != NULL) {
        (void)snprintf(
            out + len, DETAIL_SIZE - (size_t)len, ": %s %s",
            dbr_member_label(label, &q->core->membership->members, &tally->weak),
            tally->weakness);
    }
}

static void judge(struct inquiry *q, struct tally tally)
{
    struct dbr_request *request = q->request;
    debros_obstacle obstacle = {.group = tally.group,
                                .is_removal = tally.removed != NULL};
    char detail[DETAIL_SIZE];
    bool is_cut = q->loses_relay && needs_relay(q->core, &tally);
    count_room(&tally);
    if (tally.removed != NULL) {
        obstacle.is_stuck = explain_removal(detail, q, &tally);
    } else if (tally.is_concerned &&
               (!tally.has_leader || 2 * tally.left <= tally.voters)) {
        explain_majority(detail, q, &tally);
    } else if (is_cut) {
        (void)snprintf(detail, sizeof(detail), NO_RELAY);
    } else {
        return;
    }
    obstacle.detail = dbr_arena_strdup(&request->arena, detail);
    q->is_short = q->is_short || obstacle.detail == NULL;
    if (!q->is_short && request->n_obstacles < DBR_OBSTACLES_MAX) {
        request->obstacles[request->n_obstacles++] = obstacle;
    }
}

static void answer(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_roster *r = request->roster;
    struct inquiry q = {.core = core, .request = request, .survey = op->work, .now = now};
    size_t n_groups = q.survey != NULL ? q.survey->table.n_groups : 0;
    if (!dbr_group_leads(core->group)) {
        dbr_operation_done(core, op, DEBROS_ENOTLEADER,
                           "the leader has changed: try again", now);
        return;
    }
    request->obstacles =
        dbr_arena_calloc(&request->arena, 1 + n_groups, sizeof(*request->obstacles));
    q.is_short = request->obstacles == NULL;
    q.loses_relay = names_all_relays(core, r);
    q.placement = q.survey != NULL ? dbr_placer_look(core, &q.survey->table, now) : NULL;
    judge(&q, count_first(&q));
    for (size_t i = 0; i < n_groups; i++) {
        judge(&q, count_other(&q, i));
    }
    int err = q.is_short ? DEBROS_ENOMEM : 0;
    for (size_t i = 0; i < r->n_named; i++) {
        if (!r->named[i].is_listed && !r->named[i].is_removed) {
            err = dbr_detail_set(&r->why, DEBROS_ENOTFOUND,
                                 "%s is not a member: see `debros cluster members`",
                                 r->named[i].label);
        }
    }
    dbr_operation_done(core, op, err, r->why.text, now);
}

/* ---- The steps --------------------------------------------------------------------- */

static bool names_listed(const struct dbr_roster *r)
{
    bool found = false;
    for (size_t i = 0; i < r->n_named; i++) {
        found = found || r->named[i].is_listed;
    }
    return found;
}

static void take_directory(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(op->request->sql);
    if (rows == NULL) {
        dbr_operation_sql_done(core, op, now);
    } else {
        dbr_group_survey_begin(core, op, rows, names_listed(op->request->roster), answer,
                               now);
    }
}

/* A voter that seems to run has not answered the heartbeat of the reads yet. */
static bool awaits_voter(const struct dbr_core *core, dbr_time since, dbr_time now)
{
    struct dbr_consensus_status status;
    bool awaits = false;
    dbr_group_raft_status(core->group, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        const struct dbr_server *server = &status.servers[i];
        awaits |= server->role == DBR_SERVER_VOTER &&
                  dbr_quorum_reaches(core->group, &status, server, now) &&
                  (!is_heard(core, server, since) ||
                   !dbr_quorum_is_proven(core->group, &status, server, now));
    }
    return awaits;
}

static void ask_groups(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_roster *r = op->request->roster;
    const debros_value counts = dbr_sql_integer(0);
    if (!dbr_group_leads(core->group)) {
        dbr_ask_leader(core, op, now);
    } else if (names_listed(r) && awaits_voter(core, r->since, now) &&
               dbr_roster_pause(core, op, core->config.election_ms, ask_groups, now)) {
        return;
    } else if (r->has_groups) {
        op->then = take_directory;
        dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                            (debros_statement){dbr_directory_query, &counts, 1}, now);
    } else {
        answer(core, op, now);
    }
}

void dbr_can_stop_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    dbr_roster_read(core, op, ask_groups, now);
}

void dbr_can_stop_write_result(struct dbr_buf *out, const struct dbr_request *request)
{
    dbr_obstacles_encode(out, request->obstacles, request->n_obstacles);
}

int dbr_can_stop_read_result(struct dbr_request *request, debros_bytes payload,
                             debros_detail *detail)
{
    (void)detail;
    return dbr_obstacles_decode(&request->obstacles, &request->n_obstacles,
                                &request->arena, payload);
}
