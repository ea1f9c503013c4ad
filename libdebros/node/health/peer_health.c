#include "health/peer_health.h"

#include <inttypes.h>

#include "cluster/members/members.h"
#include "cluster/server_id.h"
#include "frame/frame.h"
#include "group/quorum.h"
#include "group/versions/sqlite_builds.h"
#include "health/relay_health.h"
#include "membership/group_view.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "membership/other_clusters.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

void dbr_health_check_quorum(struct dbr_checks *v)
{
    struct dbr_short_ids lost = {.text = ""};
    uint64_t voters = 0;
    for (size_t i = 0; i < v->raft.n_servers; i++) {
        const struct dbr_server *server = &v->raft.servers[i];
        if (server->role != DBR_SERVER_VOTER) {
            continue;
        }
        voters++;
        if (!dbr_quorum_reaches(v->core->group, &v->raft, server, v->now)) {
            dbr_short_ids_add(v, &lost, server->address);
        }
    }
    uint64_t reachable = voters - lost.n;
    uint64_t majority = voters / 2 + 1;
    dbr_checks_add_floor(v, "quorum", "voters", reachable, voters);
    if (voters > 0 && reachable < majority) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY,
                         "%" PRIu64 " of %" PRIu64
                         " voters can be reached: writes and linearizable "
                         "reads wait until %" PRIu64 " can; out of reach: %s",
                         reachable, voters, majority, dbr_short_ids_text(&lost));
    } else if (v->faults.lacks_logs) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY,
                         "files in log/ of a voter were deleted or damaged, and the "
                         "others are no majority, so writes are refused: do not stop "
                         "that voter; its check `replica` says what to do");
    } else if (v->faults.is_stuck) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY,
                         "no majority has stored a write for %u s, so writes wait: run "
                         "`debros health` on each voter to check its disk",
                         DBR_QUORUM_STUCK_MS / 1000);
    } else if (lost.n > 0) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "%" PRIu64 " of %" PRIu64 " voters can be reached: if %" PRIu64
                         " more are lost, writes wait; out of reach: %s",
                         reachable, voters, reachable - majority + 1,
                         dbr_short_ids_text(&lost));
    }
}

/* A member outside the Raft group asks other members for the leader (learner.h). */
static dbr_time leader_known_at(const struct dbr_checks *v)
{
    if (v->has_place && v->raft.role != DBR_CONSENSUS_LEADER) {
        return dbr_group_leader_heard_at(v->core->group);
    }
    return v->has_place ? v->now : dbr_learner_leader_known_at(v->core, v->now);
}

void dbr_health_check_leader(struct dbr_checks *v)
{
    uint64_t limit = v->election_ms * v->limits->contact_elections;
    uint64_t lost = v->election_ms * v->limits->contact_lost;
    uint64_t ms = v->now - leader_known_at(v);
    dbr_checks_add(v, "leader_contact", "ms", ms, limit);
    if (ms > lost) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY,
                         "there was no message from a leader for %" PRIu64
                         " ms: writes and linearizable reads wait; " DBR_TRUST_ADVICE,
                         ms);
    } else if (ms > limit) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "there was no message from a leader for %" PRIu64
                         " ms: an election may be under way",
                         ms);
    }
}

/* Whether the absence of this peer matters. Others are contacted too, but may never
 * return. */
static bool is_needed(const struct dbr_checks *v, const struct dbr_peer_id *peer)
{
    return v->has_place ? dbr_group_find(&v->raft, dbr_server_id(peer)) != NULL
                        : dbr_group_knows_voter(v->core, peer);
}

static const char *no_route_words(enum dbr_no_route no_route)
{
    switch (no_route) {
    case DBR_NO_ROUTE_REFUSED:
        return "; members cannot reach each other, so their pub/sub messages do not "
               "arrive: a relay is full, or a member needs version 0.8";
    case DBR_NO_ROUTE_NO_RELAY:
        return "; the others are down, or members cannot reach each other: a relay needs "
               "version 0.8";
    default:
        return "";
    }
}

void dbr_health_check_peers(struct dbr_checks *v)
{
    const struct dbr_core *core = v->core;
    struct dbr_short_ids lost = {.text = ""};
    enum dbr_no_route no_route = DBR_NO_ROUTE_UNKNOWN;
    uint64_t known = 0;
    for (size_t i = 0; i < core->membership->members.n; i++) {
        const struct dbr_member *member = &core->membership->members.items[i];
        char id[DBR_PEER_ID_TEXT_SIZE];
        struct dbr_peer_info info = {0};
        dbr_swarm_peer_info(core->swarm, &member->peer, &info);
        if (member->is_client || !info.kept ||
            (!info.connected && !is_needed(v, &member->peer) &&
             info.no_route == DBR_NO_ROUTE_UNKNOWN)) {
            continue;
        }
        no_route = info.no_route != DBR_NO_ROUTE_UNKNOWN ? info.no_route : no_route;
        known++;
        if (!info.connected) {
            dbr_short_ids_add(v, &lost, dbr_peer_id_text(&member->peer, id));
        }
    }
    uint64_t connected = known - lost.n;
    dbr_checks_add_floor(v, "peers", "members", connected, known);
    if (dbr_group_is_unlisted(core)) {
        dbr_checks_judge(
            v, DEBROS_UNHEALTHY,
            "the members of the cluster do not list this node: it was removed, or has "
            "just joined");
    } else if (connected == 0 && known > 0 && !v->has_place) {
        dbr_checks_judge(
            v, DEBROS_UNHEALTHY,
            "no member of the cluster is connected: requests wait; missing: %s; %s",
            dbr_short_ids_text(&lost), DBR_TRUST_ADVICE);
    } else if (lost.n > 0) {
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "%" PRIu64 " of %" PRIu64 " other members are connected%s; missing: %s",
            connected, known, no_route_words(no_route), dbr_short_ids_text(&lost));
    }
}

void dbr_health_check_relays(struct dbr_checks *v)
{
    const struct dbr_relay_health found = dbr_relay_health(v->core);
    struct dbr_short_ids relay = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    bool is_at_risk = found.n_relayed_voters > 1 && found.n_direct <= 1;
    if (found.n_relayed == 0) {
        return;
    }
    dbr_checks_add(v, "relays", "members", is_at_risk ? found.n_direct : 0, 0);
    if (is_at_risk && found.n_direct == 1) {
        dbr_short_ids_add(v, &relay, dbr_peer_id_text(&found.direct, id));
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "%zu voters need a relay, and %s is the only one: its loss can take the "
            "majority; add a second member that all can dial, or forward a port to one "
            "and use --advertise",
            found.n_relayed_voters, relay.text);
    } else if (is_at_risk) {
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "%zu voters need a relay, and no connected member reaches all others "
            "directly: a lost connection can take the majority; start or add a member "
            "that all can dial",
            found.n_relayed_voters);
    }
}

/* The node stays healthy: the settings differ while members restart with a new one, and
 * an operator waits for `healthy` before the next restart. */
void dbr_health_check_voters(struct dbr_checks *v)
{
    const struct dbr_members *members = &v->core->membership->members;
    struct dbr_short_ids others = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_member *member = &members->items[i];
        if (dbr_member_wants_other_voters(member, v->core->config.voters) &&
            !dbr_peer_id_equal(&member->peer, &v->core->self)) {
            dbr_short_ids_add(v, &others, dbr_peer_id_text(&member->peer, id));
        }
    }
    if (others.n > 0) {
        dbr_checks_add(v, "voters", "members", others.n, others.n);
        dbr_checks_judge(
            v, DEBROS_HEALTHY,
            "the setting database.voters is %" PRIu32 " here, and differs at %s: the "
            "number of voters changes with the leader; give all members the same value",
            v->core->config.voters, dbr_short_ids_text(&others));
    }
}

/* If a member runs a version before 0.6, every member runs every statement. Then
 * different versions of SQLite could produce different rows. */
void dbr_health_check_sqlite(struct dbr_checks *v)
{
    struct dbr_sql_builds b;
    uint32_t n_silent = 0;
    dbr_sqlite_builds(v->core->group, &b, &n_silent);
    dbr_checks_add(v, "sqlite", "members", n_silent, 0);
    if (!dbr_level_runs_only_on_leader(v->replica.feature_level) &&
        (b.oldest != b.newest || b.math_differs)) {
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "the members run SQLite %u.%u.%u to %u.%u.%u%s: writes with functions "
            "whose results differ are refused; install one version on all machines",
            b.oldest / 1000000, b.oldest / 1000 % 1000, b.oldest % 1000,
            b.newest / 1000000, b.newest / 1000 % 1000, b.newest % 1000,
            b.math_differs ? ", with different results of mathematical functions" : "");
    }
}

/* In an open network this may be intended. */
void dbr_health_check_bootstrap(struct dbr_checks *v)
{
    const struct dbr_other_clusters *others = v->core->others;
    struct dbr_short_ids foreign = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (others->n == 0 || v->core->config.open) {
        return;
    }
    for (size_t i = 0; i < others->n; i++) {
        dbr_short_ids_add(v, &foreign, dbr_peer_id_text(&others->peers[i], id));
    }
    dbr_checks_add(v, "bootstrap", "peers", foreign.n, 0);
    dbr_checks_judge(
        v, DEBROS_DEGRADED,
        "bootstrap peers that belong to another cluster than this node: %s; to join "
        "that one, run `debros join INVITE` with a new folder, or after a recovery "
        "with --keep-groups",
        dbr_short_ids_text(&foreign));
}
