/* A member outside the Raft group. It has no part of the log. So it asks a connected
 * member who the voters are, keeps connections to them and sends its requests to the
 * leader. The member reports changes on the same stream.
 *
 * A member that was away may have lost its place in the group without knowing it, because
 * its own log does not say so. When it hears no leader, it asks too, and believes a
 * member that names a leader and does not list it among the voters. The next message of a
 * leader ends this state. Until then it asks one member after the other, because it may
 * not know this leader (introductions.h). */
#include "membership/learner.h"

#include "base/failpoint.h"
#include "cluster/members/zones.h"
#include "cluster/message.h"
#include "consensus/consensus.h"
#include "frame/frame.h"
#include "frame/protocols.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/clients.h"
#include "membership/event_log.h"
#include "membership/group_view.h"
#include "membership/membership.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

#define SILENT_ELECTIONS 3 /* election timeouts without a leader */
/* Time until another member is asked, also when there was nobody to ask. */
#define ASK_MS 1000
/* Time until the members' table is read, at most twice as long: so that the nodes do
 * not all read it at once, nor after each of many joins. */
#define LOOK_MS 2000
#define CHANGES_MAX 3
#define RUMOR_MS    30000 /* until all connections to a leader that hangs have ended */
#define WARN_MS     15000 /* of questions that have led to no leader */

/* The time from which a member of the group asks; NEVER: it is the leader. */
static dbr_time asks_from(const struct dbr_core *core)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    return status.role == DBR_CONSENSUS_LEADER
               ? DBR_TIME_NEVER
               : dbr_time_add(dbr_group_leader_heard_at(core->group),
                              SILENT_ELECTIONS * (uint64_t)core->config.election_ms);
}

static bool is_learner(const struct dbr_core *core, dbr_time now)
{
    return !dbr_group_is_in_group(core->group) || asks_from(core) <= now;
}

static dbr_time heard_at(const struct dbr_core *core, const struct dbr_learner_ping *ping)
{
    struct dbr_peer_info info = {0};
    dbr_swarm_peer_info(core->swarm, &ping->peer, &info);
    return info.heard_at;
}

/* `now`: it has answered. The answer to a ping can be behind a lot of other data. */
static dbr_time silent_since(const struct dbr_core *core,
                             const struct dbr_learner_ping *ping, dbr_time now)
{
    if (ping->unanswered_at == 0) {
        return now;
    }
    dbr_time at = heard_at(core, ping);
    return at > ping->unanswered_at ? at : ping->unanswered_at;
}

/* When the host will have been silent for too long. NEVER: no ping waits for it, its
 * stream has ended, or the leader is no better. */
static dbr_time host_lost_at(const struct dbr_core *core)
{
    const struct dbr_learner *learner = core->learner;
    const struct dbr_learner_ping *ping = &learner->host_ping;
    if (ping->unanswered_at == 0 || !learner->is_informed || learner->stream == 0 ||
        learner->leader_ping.unanswered_at != 0 ||
        !dbr_peer_id_equal(&ping->peer, &learner->host)) {
        return DBR_TIME_NEVER;
    }
    return dbr_time_add(silent_since(core, ping, core->now),
                        (uint64_t)core->config.election_ms + 1);
}

static const char *zone_of(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    const struct dbr_member *member = dbr_members_find(&core->membership->members, peer);
    return member != NULL ? member->marks.zone : "";
}

/* Members outside the group know only what they were told. And a voter that falls silent
 * together with the leader cannot tell of the next one. */
static unsigned worth_as_host(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    const struct dbr_peer_id *leader = &core->learner->leader;
    if (!dbr_group_knows_voter(core, peer)) {
        return 0;
    }
    if (dbr_peer_id_equal(peer, leader)) {
        return 1;
    }
    return dbr_zone_is_shared(zone_of(core, peer), zone_of(core, leader)) ? 2 : 3;
}

/* One that is not connected yet is dialed meanwhile. */
static bool has_better_host(const struct dbr_core *core)
{
    const struct dbr_learner *learner = core->learner;
    bool has_one = false;
    for (size_t i = 0; i < learner->n_voters && !has_one; i++) {
        has_one = !dbr_peer_id_equal(&learner->voters[i], &core->self) &&
                  worth_as_host(core, &learner->voters[i]) >
                      worth_as_host(core, &learner->host);
    }
    return has_one;
}

/* Any one of the best connected members. */
static bool choose(struct dbr_core *core, struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    bool takes_any = dbr_group_is_in_group(core->group) && !core->learner->needs_voter;
    unsigned best = 0;
    uint32_t n = 0;
    if (core->learner->has_silent_host && core->learner->is_informed &&
        dbr_swarm_is_connected(core->swarm, &core->learner->leader)) {
        *peer = core->learner->leader;
        return true;
    }
    for (size_t i = 0; dbr_swarm_peer_at(core->swarm, i, &info) && info.connected; i++) {
        unsigned worth = worth_as_host(core, &info.id);
        /* The best ones may be those that do not answer, or know nothing. */
        worth = core->learner->is_informed ? worth : worth > 0;
        worth = takes_any ? 0 : worth;
        if (info.cls != DBR_PEER_MEMBER || worth < best) {
            continue;
        }
        n = worth > best ? 1 : n + 1;
        best = worth;
        if (dbr_rng_below(core->rng, n) == 0) {
            *peer = info.id;
        }
    }
    return n > 0;
}

static void note_lost(struct dbr_core *core, dbr_time now)
{
    struct dbr_learner *learner = core->learner;
    if (learner->lost_at == 0) {
        learner->lost_at = dbr_learner_leader_known_at(core, now);
        learner->has_warned = false;
    } else if (!learner->has_warned && dbr_time_add(learner->lost_at, WARN_MS) <= now) {
        learner->has_warned = true;
        dbr_log(core->config.logger, DEBROS_LOG_WARN, "cluster",
                "no member that this node knows leads it to a leader; " DBR_TRUST_ADVICE);
    }
}

static void ask(struct dbr_core *core, dbr_time now)
{
    DBR_FAILPOINT("core.learner.ask");
    struct dbr_learner *learner = core->learner;
    struct dbr_cluster_frame hello = {.id = 1, .kind = DBR_CLUSTER_HELLO};
    struct dbr_peer_id peer;
    /* A member that does not know this node answers only when it is sure. */
    learner->ask_at =
        dbr_time_add(now, learner->stream == 0 ? ASK_MS : DBR_HELLO_PATIENCE_MS + ASK_MS);
    learner->stream = 0;
    if (choose(core, &peer) && dbr_swarm_open(core->swarm, &learner->stream, &peer,
                                                  DBR_PROTOCOL_CLUSTER, now) == 0) {
        learner->host = peer;
        (void)dbr_cluster_frame_send(core->swarm, learner->stream, &hello, now);
    }
    learner->n_changes += learner->is_informed;
    learner->is_informed = false;
    note_lost(core, now);
}

/* The node is in the group now, so the information from others is not needed. */
static void graduate(struct dbr_core *core, dbr_time now)
{
    uint64_t stream = core->learner->stream;
    *core->learner = (struct dbr_learner){.ask_at = now};
    if (stream != 0) {
        dbr_swarm_reset(core->swarm, stream, now);
    }
}

dbr_time dbr_learner_deadline(const struct dbr_core *core)
{
    dbr_time ask_at = core->learner->ask_at;
    if (core->is_stopping) {
        return DBR_TIME_NEVER;
    }
    if (!dbr_group_is_in_group(core->group)) {
        return dbr_time_min(ask_at, host_lost_at(core));
    }
    dbr_time from = asks_from(core);
    if (dbr_learner_is_active(core->learner) && from > core->now) {
        return 0; /* it leads or has heard a leader, so it closes the stream */
    }
    return from > ask_at ? from : ask_at;
}

void dbr_learner_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_learner *learner = core->learner;
    if (host_lost_at(core) <= now) {
        learner->has_silent_host = true;
        learner->ask_at = now;
        learner->n_changes = 0;
    }
    if (!is_learner(core, now)) {
        if (dbr_learner_is_active(learner)) {
            graduate(core, now);
        }
    } else if (learner->ask_at <= now && !core->is_stopping) {
        uint64_t silent = learner->stream;
        ask(core, now);
        if (silent != 0) {
            dbr_swarm_reset(core->swarm, silent, now);
        }
    }
}

static void take_group(struct dbr_learner *learner, const struct dbr_cluster_frame *frame)
{
    /* A term without a leader may never get one, while the earlier leader goes on. */
    if (frame->term != learner->term && !dbr_peer_id_is_none(&frame->leader)) {
        learner->n_changes = 0;
        learner->term = frame->term;
    }
    learner->leader = frame->leader;
    learner->faults = frame->faults;
    learner->n_voters = 0;
    for (size_t i = 0; i < frame->n_listed; i++) {
        if (frame->listed[i].votes && learner->n_voters < DBR_LEARNER_VOTERS) {
            learner->voters[learner->n_voters++] = frame->listed[i].peer;
        }
    }
}

/* Clients are told too, and use another member. */
static void note_unlisted(struct dbr_core *core, dbr_time now)
{
    if (core->learner->unlisted_at == 0) {
        core->learner->unlisted_at = now;
    } else if (dbr_group_is_unlisted(core)) {
        if (!core->learner->was_unlisted) {
            dbr_sql_refuse(dbr_group_sql(core->group), DEBROS_EUNREACHABLE,
                           DBR_MEMBER_IS_REMOVED, now);
        }
        dbr_event_log_unlisted(core);
        dbr_clients_changed(core, now);
    }
}

/* A standby is not among the voters anyway. And a member that is no voter may only be
 * slower to miss the same leader. So a standby asks a voter before it believes that.
 *
 * The term of the log counts. Its own can be that of an election without a winner. */
static void note_replaced(struct dbr_core *core, dbr_time now)
{
    struct dbr_learner *learner = core->learner;
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    const struct dbr_server *place = dbr_group_find(&status, core->server);
    bool is_replaced = !dbr_peer_id_is_none(&learner->leader) &&
                       learner->term >= status.last_term &&
                       !dbr_group_knows_voter(core, &core->self) && place != NULL;
    bool is_rumor = is_replaced && dbr_group_is_in_group(core->group) &&
                    place->role != DBR_SERVER_VOTER && learner->term <= status.term &&
                    !dbr_group_knows_voter(core, &learner->host) &&
                    now < dbr_time_add(learner->lost_at, RUMOR_MS);
    if (is_rumor && !learner->needs_voter) {
        learner->ask_at = now;
    }
    learner->needs_voter = is_rumor;
    dbr_group_set_replaced(core->group, is_replaced && !is_rumor);
}

/* A few tries in each term, because the better ones may be out of reach. */
static void plan_change_of_host(struct dbr_core *core, dbr_time now)
{
    struct dbr_learner *learner = core->learner;
    if (learner->n_changes >= CHANGES_MAX || learner->has_silent_host ||
        !has_better_host(core)) {
        learner->ask_at = DBR_TIME_NEVER;
    } else {
        learner->ask_at = dbr_time_min(learner->ask_at, dbr_time_add(now, ASK_MS));
    }
    learner->is_informed = true;
}

/* Its host may hear that leader, but the requests of this node go to it directly. */
static bool is_leader_silent(const struct dbr_core *core)
{
    const struct dbr_learner_ping *ping = &core->learner->leader_ping;
    return dbr_peer_id_equal(&ping->peer, &core->learner->leader) &&
           dbr_swarm_is_connected(core->swarm, &ping->peer) &&
           heard_at(core, ping) < ping->unanswered_at;
}

bool dbr_learner_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                      const struct dbr_cluster_frame *frame, dbr_time now)
{
    struct dbr_learner *learner = core->learner;
    if (learner->stream == 0 || event->stream != learner->stream ||
        frame->kind != DBR_CLUSTER_HELLO_REPLY) {
        return false;
    }
    if (dbr_introductions_take(core, &event->peer, frame, now)) {
        dbr_membership_keep(core, now);
    }
    if (frame->cls == DBR_PEER_STRANGER ||
        !dbr_bytes_equal(frame->cluster_id, dbr_core_cluster(core))) {
        bool is_behind = frame->unsure_index != 0 &&
                         frame->unsure_index < core->membership->index &&
                         dbr_bytes_equal(frame->cluster_id, dbr_core_cluster(core));
        /* With an index, it is the host that was removed. */
        if (frame->cls != DBR_PEER_STRANGER ||
            (frame->members_index == 0 && !is_behind)) {
            note_unlisted(core, now); /* or the table does not list it yet */
        }
        learner->ask_at = dbr_time_min(learner->ask_at, dbr_time_add(now, ASK_MS));
        return true;
    }
    learner->unlisted_at = 0;
    if (frame->term >= learner->term) {
        take_group(learner, frame);
        note_replaced(core, now);
        dbr_membership_keep(core, now);
    }
    bool is_outside = !dbr_group_is_in_group(core->group);
    if (is_outside && dbr_peer_id_is_none(&frame->leader)) {
        /* Its host may be cut off, or be removed like itself. */
        learner->ask_at = dbr_time_min(learner->ask_at, dbr_time_add(now, ASK_MS));
        if (learner->leader_ping.unanswered_at != 0) {
            note_lost(core, now); /* an answer of the host must not end the alarm */
        }
    } else if (is_outside) {
        learner->lost_at = 0;
        if (!is_leader_silent(core)) {
            learner->leader_ping.unanswered_at = 0;
        }
        if (!learner->has_silent_host) {
            learner->host_ping.unanswered_at = 0;
        }
        if (dbr_group_knows_voter(core, &learner->host)) {
            plan_change_of_host(core, now);
        }
    }
    uint64_t look = LOOK_MS + dbr_rng_below(core->rng, LOOK_MS);
    core->membership->look_at =
        dbr_time_min(core->membership->look_at, dbr_time_add(now, look));
    return true;
}

bool dbr_learner_stream_closed(struct dbr_core *core, uint64_t stream, dbr_time now)
{
    if (core->learner->stream == 0 || core->learner->stream != stream) {
        return false;
    }
    core->learner->stream = 0;
    core->learner->ask_at = dbr_time_add(now, ASK_MS);
    return true;
}

bool dbr_learner_route(const struct dbr_core *core, struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    *peer = core->learner->leader;
    if (!dbr_peer_id_is_none(peer) && dbr_swarm_is_connected(core->swarm, peer)) {
        return true;
    }
    *peer = core->learner->host;
    if (core->learner->stream != 0) {
        return true;
    }
    for (size_t i = 0; dbr_swarm_peer_at(core->swarm, i, &info) && info.connected; i++) {
        if (info.cls == DBR_PEER_MEMBER) {
            *peer = info.id;
            return true;
        }
    }
    return false;
}

static void send_ping(struct dbr_core *core, struct dbr_learner_ping *ping,
                      const struct dbr_peer_id *peer, dbr_time now)
{
    if (!dbr_peer_id_equal(peer, &ping->peer) ||
        dbr_time_add(ping->sent_at, core->config.election_ms) <= now) {
        ping->peer = *peer;
        ping->sent_at = now;
        ping->unanswered_at = ping->unanswered_at != 0 ? ping->unanswered_at : now;
        dbr_swarm_ping(core->swarm, peer, DBR_LEARNER_PING, now);
    }
}

void dbr_learner_ping(struct dbr_core *core, dbr_time now)
{
    struct dbr_learner *learner = core->learner;
    struct dbr_peer_id peer;
    if (dbr_group_is_in_group(core->group) || learner->stream == 0 ||
        learner->lost_at != 0 || !dbr_learner_route(core, &peer)) {
        return;
    }
    send_ping(core, &learner->leader_ping, &peer, now);
    const struct dbr_peer_id other =
        learner->has_silent_host ? learner->host_ping.peer : learner->host;
    if (learner->has_silent_host || !dbr_peer_id_equal(&peer, &other)) {
        send_ping(core, &learner->host_ping, &other, now);
    }
}

/* A timeout ends the connection and its other pings, but the silence lasts until the next
 * member answers. */
void dbr_learner_pinged(struct dbr_core *core, const struct dbr_swarm_event *event,
                        dbr_time now)
{
    struct dbr_learner *learner = core->learner;
    struct dbr_learner_ping *pings[] = {&learner->leader_ping, &learner->host_ping};
    if (learner->has_silent_host &&
        dbr_peer_id_equal(&event->peer, &learner->host_ping.peer)) {
        learner->has_silent_host = false;
        learner->host_ping.unanswered_at = 0;
        if (learner->ask_at == DBR_TIME_NEVER) {
            plan_change_of_host(core, now);
        }
    }
    for (size_t i = 0; i < DBR_COUNT(pings); i++) {
        if (pings[i]->unanswered_at == 0 ||
            !dbr_peer_id_equal(&event->peer, &pings[i]->peer)) {
            continue;
        }
        if (event->status == DEBROS_ETIMEDOUT ||
            !dbr_swarm_is_connected(core->swarm, &event->peer)) {
            dbr_learner_ping(core, now);
        } else {
            pings[i]->unanswered_at = 0;
        }
    }
}

static bool is_awaited(const struct dbr_core *core, const struct dbr_learner_ping *ping,
                       uint64_t limit_ms, dbr_time now)
{
    return ping->unanswered_at != 0 && dbr_time_add(heard_at(core, ping), limit_ms) < now;
}

dbr_time dbr_learner_answer_due(const struct dbr_core *core, uint64_t limit_ms,
                                dbr_time now)
{
    const struct dbr_learner *learner = core->learner;
    if (dbr_group_is_in_group(core->group)) {
        return 0;
    }
    if (is_awaited(core, &learner->leader_ping, limit_ms, now)) {
        return dbr_time_add(dbr_learner_leader_known_at(core, now), limit_ms);
    }
    return is_awaited(core, &learner->host_ping, limit_ms, now)
               ? dbr_time_add(silent_since(core, &learner->host_ping, now), limit_ms)
               : 0;
}

dbr_time dbr_learner_leader_known_at(const struct dbr_core *core, dbr_time now)
{
    const struct dbr_learner *learner = core->learner;
    return learner->lost_at != 0 ? learner->lost_at
                                 : silent_since(core, &learner->leader_ping, now);
}

struct dbr_quorum_faults dbr_learner_faults(const struct dbr_core *core, dbr_time now)
{
    const struct dbr_learner_ping *ping = &core->learner->host_ping;
    struct dbr_quorum_faults faults = core->learner->faults;
    if (faults.n_weak == 0 && dbr_group_knows_voter(core, &ping->peer) &&
        now - silent_since(core, ping, now) > core->config.election_ms) {
        faults.n_weak = 1;
    }
    return faults;
}
