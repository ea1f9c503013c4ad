#include "membership/health.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/check.h"
#include "base/exhaustion.h"
#include "base/text.h"
#include "cluster/commands.h"
#include "cluster/duplicate_identity.h"
#include "cluster/members.h"
#include "cluster/server_id.h"
#include "consensus/consensus.h"
#include "core/frame.h"
#include "core/groups.h"
#include "core/request.h"
#include "directory/group_health.h"
#include "discovery/hubs.h"
#include "group/quorum.h"
#include "group/sqlite_builds.h"
#include "group/status.h"
#include "membership/advertised.h"
#include "membership/group_view.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "membership/other_clusters.h"
#include "membership/pool_health.h"
#include "membership/relay_health.h"
#include "messaging/pubsub_link.h"
#include "sql/running.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

#define CHECKS       27u
#define REASON_SIZE  320
#define NAMES_MAX    4 /* peers named in a reason; the others are only counted */
#define SMALL_WRITE  65536 /* bytes of the disk */
#define SHORT_ID_LEN DBR_LOG_PEER_LEN
#define WAIT_FOR_IT  "wait before you stop another member"

void dbr_health_limits_default(struct dbr_health_limits *limits)
{
    *limits = (struct dbr_health_limits){.loop_lag_percent = 50,
                                         .flush_us = 500000,
                                         .flush_stuck_us = 5000000,
                                         .disk_free = 256u << 20,
                                         .contact_elections = 1,
                                         .contact_lost = 3,
                                         .catch_up_elections = 2,
                                         .apply_lag = 10000,
                                         .apply_stuck_ms = 10000,
                                         .statement_ms = 5000,
                                         .queue_percent = 80};
}

/* ---- The list of checks ---------------------------------------------------------- */

struct view {
    const struct dbr_core *core;
    const struct dbr_group *group; /* of which `raft` and `replica` are */
    const struct dbr_health_limits *limits;
    const struct dbr_host *host;
    struct dbr_arena *arena;
    struct dbr_consensus_status raft; /* no servers: other members have all places */
    struct dbr_replica_status replica;
    bool has_place;
    dbr_time now;
    uint64_t election_ms;
    debros_check checks[CHECKS];
    size_t n;
    bool failed; /* out of memory */
};

#ifdef __GNUC__
__attribute__((format(printf, 3, 4)))
#endif
static void
judge(struct view *v, enum debros_health_state state, const char *reason, ...)
{
    char text[REASON_SIZE];
    va_list args;
    va_start(args, reason);
    dbr_text_format(text, sizeof(text), reason, args);
    va_end(args);
    debros_check *check = &v->checks[v->n - 1];
    check->state = state;
    check->reason = dbr_arena_strdup(v->arena, text);
    v->failed = v->failed || check->reason == NULL;
}

/* Adds a measurement, which is healthy until it is checked. */
static void add(struct view *v, const char *name, const char *unit, uint64_t value,
                uint64_t limit)
{
    dbr_assert(v->n < CHECKS);
    v->checks[v->n++] = (debros_check){
        .name = name, .unit = unit, .value = value, .limit = limit, .reason = ""};
}

/* The same for a measurement that is bad below its limit. */
static void add_floor(struct view *v, const char *name, const char *unit, uint64_t value,
                      uint64_t limit)
{
    add(v, name, unit, value, limit);
    v->checks[v->n - 1].is_floor = true;
}

/* ---- Outside: loop, disk, requests ----------------------------------------------- */

static void check_loop(struct view *v)
{
    uint64_t limit = v->election_ms * 1000 * v->limits->loop_lag_percent / 100;
    uint64_t lag = v->host->loop_lag_us;
    add(v, "loop_lag", "us", lag, limit);
    if (lag > limit) {
        judge(v, DEBROS_DEGRADED,
              "the node was blocked for %" PRIu64 " ms within the last minute: the "
              "machine is overloaded, or the process was stopped",
              lag / 1000);
    }
}

static void check_flush(struct view *v)
{
    const struct dbr_host *host = v->host;
    uint64_t running = host->flush_running_us;
    uint64_t value = running > v->limits->flush_us ? running : host->flush_p99_us;
    add(v, "disk_flush", "us", value, v->limits->flush_us);
    if (running > v->limits->flush_stuck_us) {
        judge(v, DEBROS_UNHEALTHY,
              "the disk of '%s' has not finished a write for %" PRIu64
              " ms: writes wait for it",
              host->folder, running / 1000);
    } else if (value > v->limits->flush_us) {
        judge(v, DEBROS_DEGRADED,
              "the disk of '%s' is slow: 1 of 100 writes took %" PRIu64 " ms or longer",
              host->folder, value / 1000);
    }
}

/* Also after the next checkpoint. The leader asks only voters. */
static bool lacks_room(const struct view *v)
{
    const struct dbr_disk *disk = v->replica.disk;
    uint64_t free = disk->free + disk->temporary + disk->excess_log + disk->excess_wal;
    const struct dbr_server *self = dbr_group_find(&v->raft, v->raft.id);
    return self != NULL && self->role == DBR_SERVER_VOTER &&
           free < disk->owed + disk->reserve + SMALL_WRITE;
}

static void check_disk(struct view *v)
{
    const struct dbr_host *host = v->host;
    add_floor(v, "disk_free", "bytes", host->disk_free, v->limits->disk_free);
    if (host->disk_free < v->limits->disk_free) {
        judge(v, DEBROS_DEGRADED, "only %" PRIu64 " MiB are free in '%s': make room",
              host->disk_free >> 20, host->folder);
    }
    uint64_t waits = host->log_waits_ms > host->apply_waits_ms ? host->log_waits_ms
                                                               : host->apply_waits_ms;
    add(v, "disk_writes", "ms", waits, 0);
    if (host->log_waits_ms > 0 && host->log_short_of != DEBROS_ENOSPC) {
        judge(v, DEBROS_UNHEALTHY,
              "the log in '%s' could not be written for %" PRIu64 " ms: %s", host->folder,
              host->log_waits_ms, dbr_exhaustion_text(host->log_short_of));
    } else if (host->log_waits_ms > 0 && host->apply_waits_ms == 0) {
        judge(v, DEBROS_UNHEALTHY,
              "no space left in '%s' for %" PRIu64 " ms: writes wait until there is room",
              host->folder, host->log_waits_ms);
    } else if (host->apply_waits_ms > 0) {
        judge(v, DEBROS_UNHEALTHY,
              "the databases in '%s' could not be written for %" PRIu64 " ms: %s",
              host->folder, host->apply_waits_ms, host->apply_detail);
    } else if (lacks_room(v)) {
        judge(v, DEBROS_UNHEALTHY,
              "no space left in '%s' beside the reserve of %" PRIu64
              " MiB: writes that add data are refused; delete data, or make room",
              host->folder, v->replica.disk->reserve >> 20);
    }
}

static void check_backup(struct view *v)
{
    if (!v->host->makes_backups) {
        return;
    }
    add(v, "backup", "ms", v->host->backup_late_ms, 0);
    if (v->host->backup_late_ms > 0) {
        judge(v, DEBROS_DEGRADED, "no backup could be made for %" PRIu64 " ms: %s",
              v->host->backup_late_ms, v->host->backup_detail);
    }
}

static void check_queue(struct view *v)
{
    uint64_t limit = (uint64_t)v->host->max_pending * v->limits->queue_percent / 100;
    add(v, "queue", "requests", v->host->pending, limit);
    if (v->host->pending > limit) {
        judge(v, DEBROS_DEGRADED,
              "%" PRIu32 " of %" PRIu32
              " requests are pending: above it they are refused "
              "(EBUSY)",
              v->host->pending, v->host->max_pending);
    }
}

/* Never unhealthy: a migration may take hours. Any role can ask for the health, so the
 * reason tells only what `debros requests` would show to the caller. */
static void check_statements(struct view *v, const struct dbr_caller *caller)
{
    struct dbr_activity oldest;
    char id[DBR_ACTIVITY_ID_SIZE];
    char key[DBR_PEER_ID_TEXT_SIZE];
    uint32_t slow_ms = v->core->config.slow_ms;
    uint32_t limit =
        slow_ms > v->limits->statement_ms ? slow_ms : v->limits->statement_ms;
    bool may_see =
        dbr_running_oldest(&oldest, dbr_group_sql_view(v->core->group), caller, v->now);
    add(v, "statements", "ms", oldest.age_ms, limit);
    if (oldest.age_ms > limit && may_see) {
        judge(v, DEBROS_DEGRADED,
              "a %s of %s in '%s' has run for %" PRIu64
              " ms: `debros requests` shows it, and `debros requests cancel %s` stops it",
              dbr_activity_kind_name(oldest.kind), dbr_peer_id_text(&oldest.caller, key),
              dbr_namespace_is_valid(oldest.ns) ? oldest.ns : "?", oldest.age_ms,
              dbr_activity_id_text(oldest.id, id));
    } else if (oldest.age_ms > limit) {
        judge(v, DEBROS_DEGRADED,
              "a statement of another caller has run for %" PRIu64 " ms", oldest.age_ms);
    }
}

/* ---- Inside: the raft group ------------------------------------------------------ */

/* A text like "abcd1234, efgh5678 and 3 more". */
struct names {
    char text[NAMES_MAX * (SHORT_ID_LEN + 2) + 32];
    size_t len;
    size_t n;
};

static void name(struct names *names, const char *id)
{
    size_t len = strlen(id);
    if (names->n++ < NAMES_MAX) {
        names->len += (size_t)snprintf(
            names->text + names->len, sizeof(names->text) - names->len, "%s%s",
            names->n > 1 ? ", " : "", len > SHORT_ID_LEN ? id + len - SHORT_ID_LEN : id);
    }
}

static const char *names_end(struct names *names)
{
    if (names->n > NAMES_MAX) {
        snprintf(names->text + names->len, sizeof(names->text) - names->len,
                 " and %zu more", names->n - NAMES_MAX);
    }
    return names->text;
}

static void check_quorum(struct view *v)
{
    struct names lost = {.text = ""};
    uint64_t voters = 0;
    for (size_t i = 0; i < v->raft.n_servers; i++) {
        const struct dbr_server *server = &v->raft.servers[i];
        if (server->role != DBR_SERVER_VOTER) {
            continue;
        }
        voters++;
        if (!dbr_quorum_reaches(v->core->group, &v->raft, server, v->now)) {
            name(&lost, server->address);
        }
    }
    uint64_t reachable = voters - lost.n;
    uint64_t majority = voters / 2 + 1;
    add_floor(v, "quorum", "voters", reachable, voters);
    if (voters > 0 && reachable < majority) {
        judge(v, DEBROS_UNHEALTHY,
              "%" PRIu64 " of %" PRIu64 " voters can be reached: writes and linearizable "
              "reads wait until %" PRIu64 " can; out of reach: %s",
              reachable, voters, majority, names_end(&lost));
    } else if (lost.n > 0) {
        judge(v, DEBROS_DEGRADED,
              "%" PRIu64 " of %" PRIu64 " voters can be reached: if %" PRIu64
              " more are lost, writes wait; out of reach: %s",
              reachable, voters, reachable - majority + 1, names_end(&lost));
    }
}

/* Members outside the Raft group do not hear the leader; they ask any member. */
static void check_leader(struct view *v)
{
    uint64_t limit = v->election_ms * v->limits->contact_elections;
    uint64_t lost = v->election_ms * v->limits->contact_lost;
    bool hears_none = v->raft.role == DBR_CONSENSUS_LEADER || !v->has_place;
    uint64_t ms = hears_none ? 0 : v->now - dbr_group_leader_heard_at(v->core->group);
    add(v, "leader_contact", "ms", ms, limit);
    if (ms > lost) {
        judge(v, DEBROS_UNHEALTHY,
              "there was no message from a leader for %" PRIu64
              " ms: writes and linearizable reads wait",
              ms);
    } else if (ms > limit) {
        judge(v, DEBROS_DEGRADED,
              "there was no message from a leader for %" PRIu64
              " ms: an election may be under way",
              ms);
    }
}

/* Whether the absence of this peer matters. Others are contacted too, but may never
 * return. */
static bool is_needed(const struct view *v, const struct dbr_peer_id *peer)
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

static void check_peers(struct view *v)
{
    const struct dbr_core *core = v->core;
    struct names lost = {.text = ""};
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
            name(&lost, dbr_peer_id_text(&member->peer, id));
        }
    }
    uint64_t connected = known - lost.n;
    add_floor(v, "peers", "members", connected, known);
    if (dbr_group_is_unlisted(core)) {
        judge(v, DEBROS_UNHEALTHY,
              "the members of the cluster do not list this node: it was removed, or has "
              "just joined");
    } else if (connected == 0 && known > 0 && !v->has_place) {
        judge(v, DEBROS_UNHEALTHY,
              "no member of the cluster is connected: requests wait; missing: %s",
              names_end(&lost));
    } else if (lost.n > 0) {
        judge(v, DEBROS_DEGRADED,
              "%" PRIu64 " of %" PRIu64 " other members are connected%s; missing: %s",
              connected, known, no_route_words(no_route), names_end(&lost));
    }
}

static void check_relays(struct view *v)
{
    const struct dbr_relay_health found = dbr_relay_health(v->core);
    struct names relay = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    bool is_at_risk = found.n_relayed_voters > 1 && found.n_direct <= 1;
    if (found.n_relayed == 0) {
        return;
    }
    add(v, "relays", "members", is_at_risk ? found.n_direct : 0, 0);
    if (is_at_risk && found.n_direct == 1) {
        name(&relay, dbr_peer_id_text(&found.direct, id));
        judge(v, DEBROS_DEGRADED,
              "%zu voters need a relay, and %s is the only one: its loss can take the "
              "majority; add a second member that all can dial, or forward a port to one "
              "and use --advertise",
              found.n_relayed_voters, relay.text);
    } else if (is_at_risk) {
        judge(v, DEBROS_DEGRADED,
              "%zu voters need a relay, and no connected member reaches all others "
              "directly: a lost connection can take the majority; start or add a member "
              "that all can dial",
              found.n_relayed_voters);
    }
}

/* The node stays healthy: the settings differ while members restart with a new one, and
 * an operator waits for `healthy` before the next restart. */
static void check_voters(struct view *v)
{
    const struct dbr_members *members = &v->core->membership->members;
    struct names others = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_member *member = &members->items[i];
        if (dbr_member_wants_other_voters(member, v->core->config.voters) &&
            !dbr_peer_id_equal(&member->peer, &v->core->self)) {
            name(&others, dbr_peer_id_text(&member->peer, id));
        }
    }
    if (others.n > 0) {
        add(v, "voters", "members", others.n, others.n);
        judge(v, DEBROS_HEALTHY,
              "the setting database.voters is %" PRIu32 " here, and differs at %s: the "
              "number of voters changes with the leader; give all members the same value",
              v->core->config.voters, names_end(&others));
    }
}

static void check_apply(struct view *v)
{
    bool waits = v->replica.applied < v->replica.handed_over;
    uint64_t lag = waits && v->raft.commit_index > v->replica.applied
                       ? v->raft.commit_index - v->replica.applied
                       : 0;
    uint64_t still_ms = waits ? v->now - v->replica.moved_at : 0;
    add(v, "apply_lag", "entries", lag, v->limits->apply_lag);
    if (still_ms > v->limits->apply_stuck_ms) {
        judge(
            v, DEBROS_UNHEALTHY,
            "%" PRIu64
            " committed entries wait for the databases, and none was applied for %" PRIu64
            " ms",
            lag, still_ms);
    } else if (lag > v->limits->apply_lag) {
        judge(v, DEBROS_DEGRADED,
              "the databases are %" PRIu64 " entries behind: this node reads old rows",
              lag);
    }
}

/* An operator restarts the next machine when this one is healthy. So it must have the
 * data, not only a connection with the leader. */
static void check_catch_up(struct view *v)
{
    const struct dbr_consensus_status *raft = &v->raft;
    const struct dbr_transfer_progress snapshot = v->replica.snapshot;
    dbr_time fresh_at = dbr_sql_fresh_at(dbr_group_sql_view(v->group));
    dbr_time heard_at = dbr_group_leader_heard_at(v->group);
    uint64_t applied = v->replica.applied;
    /* A new member learns of its place only with the data. */
    bool gets_place = raft->leader_commit != 0 && v->now - heard_at <= v->election_ms;
    bool follows = (v->has_place || gets_place) && raft->role != DBR_CONSENSUS_LEADER;
    /* The time without a leader counts in leader_contact. */
    bool is_older = follows && fresh_at != 0 && heard_at > fresh_at;
    uint64_t ms = is_older ? heard_at - fresh_at : 0;
    uint64_t limit = v->election_ms * v->limits->catch_up_elections;
    add(v, "catch_up", "ms", ms, limit);
    if (snapshot.in_missing > 0) {
        judge(v, DEBROS_UNHEALTHY,
              "this member is far behind, and its snapshot does not fit into '%s': it "
              "needs at least %" PRIu64 " bytes more",
              v->host->folder, snapshot.in_missing);
    } else if (snapshot.in_total > 0) {
        judge(v, DEBROS_DEGRADED,
              "this member is far behind, and has fetched %" PRIu64 " of %" PRIu64
              " bytes of a snapshot: " WAIT_FOR_IT,
              snapshot.in_done, snapshot.in_total);
    } else if (follows && raft->leader_commit == 0 && fresh_at == 0) {
        judge(v, DEBROS_DEGRADED,
              "this member has not compared its data with a leader's yet: " WAIT_FOR_IT);
    } else if (follows && (fresh_at == 0 || ms > limit)) {
        judge(v, DEBROS_DEGRADED,
              "this member is far behind: its databases have entry %" PRIu64
              ", and the leader has committed entry %" PRIu64 ": " WAIT_FOR_IT,
              applied, raft->leader_commit);
    }
}

/* The leader knows their names, other members only the number of voters. */
static void check_followers(struct view *v)
{
    const struct dbr_group *group = v->group;
    struct names behind = {.text = ""};
    uint32_t voters = v->has_place ? dbr_group_lagging_voters(group) : 0;
    for (size_t i = 0; i < v->raft.n_servers; i++) {
        if (dbr_group_server_status(group, v->raft.servers[i].id).lags) {
            name(&behind, v->raft.servers[i].address);
        }
    }
    add(v, "followers", "members", behind.n > 0 ? behind.n : voters, 0);
    if (behind.n > 0) {
        judge(v, DEBROS_DEGRADED,
              "members are far behind this leader: %s; " WAIT_FOR_IT, names_end(&behind));
    } else if (voters > 0) {
        judge(v, DEBROS_DEGRADED,
              "%" PRIu32 " of the voters are far behind the leader, whose health names "
              "them: " WAIT_FOR_IT,
              voters);
    }
}

static void check_schema(struct view *v)
{
    const char *bad = v->replica.bad_index;
    const struct dbr_unreadable_schemas *unreadable = v->replica.unreadable;
    add(v, "schema", "faults", (bad[0] != '\0') + unreadable->n, 0);
    if (unreadable->n > 0) {
        judge(v, DEBROS_DEGRADED,
              "this member's SQLite cannot read the schema of the namespace %s: %s: "
              "update its SQLite, or drop this object",
              unreadable->ns, unreadable->why);
    } else if (bad[0] != '\0') {
        judge(v, DEBROS_DEGRADED,
              "%s uses the current time, so writes to its table fail: drop this index, "
              "and create one on a column with the time",
              bad);
    }
}

/* If a member runs a version before 0.6, every member runs every statement. Then
 * different versions of SQLite could produce different rows. */
static void check_sqlite(struct view *v)
{
    struct dbr_sql_builds b;
    uint32_t n_silent = 0;
    dbr_sqlite_builds(v->core->group, &b, &n_silent);
    add(v, "sqlite", "members", n_silent, 0);
    if (v->replica.feature_level < DBR_FEATURE_PAGES &&
        (b.oldest != b.newest || b.math_differs)) {
        judge(v, DEBROS_DEGRADED,
              "the members run SQLite %u.%u.%u to %u.%u.%u%s: writes with functions "
              "whose results differ are refused; install one version on all machines",
              b.oldest / 1000000, b.oldest / 1000 % 1000, b.oldest % 1000,
              b.newest / 1000000, b.newest / 1000 % 1000, b.newest % 1000,
              b.math_differs ? ", with different results of mathematical functions" : "");
    }
}

/* The node works as well as it does without tenants, so it stays healthy. */
static void check_memory_limit(struct view *v)
{
    if (v->host->lacks_memory_limit) {
        add(v, "memory_limit", "bytes", 0, 0);
        judge(v, DEBROS_HEALTHY,
              "max_memory does not stop every statement, because this program has used "
              "SQLite before it loaded libdebros: load libdebros first");
    }
}

static void judge_duplicates(struct view *v, const struct names *duplicates)
{
    char place[DBR_MULTIADDR_TEXT_SIZE];
    if (dbr_duplicate_is_listed(&v->core->advertised->duplicate, v->now)) {
        judge(v, DEBROS_DEGRADED,
              "another process runs with the key of this node, at %s: stop the one whose "
              "folder is a copy",
              dbr_multiaddr_text(&v->core->advertised->duplicate.addr, place));
    } else if (duplicates->n > 0) {
        judge(v, DEBROS_DEGRADED,
              "another process runs with the same key as %s: stop the one whose folder "
              "is a copy",
              duplicates->text);
    }
}

/* Members whose data folder was copied or restored from an older state. */
static void check_copies(struct view *v)
{
    const struct dbr_consensus_status *raft = &v->raft;
    struct names self = {.text = ""}, others = {.text = ""}, duplicates = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id twice[DBR_CONSENSUS_SERVERS_MAX];
    size_t n = dbr_group_duplicates(v->group, twice, DBR_COUNT(twice), v->now);
    for (size_t i = 0; i < raft->n_divergences; i++) {
        const struct dbr_server *s = dbr_group_find(raft, raft->divergences[i].server);
        name(&others, s != NULL ? s->address : "a former member");
    }
    for (size_t i = 0; i < n; i++) {
        name(&duplicates, dbr_peer_id_text(&twice[i], id));
    }
    add(v, "copies", "members",
        others.n + duplicates.n +
            dbr_duplicate_is_listed(&v->core->advertised->duplicate, v->now),
        0);
    judge_duplicates(v, &duplicates);
    if (others.n > 0) {
        name(&self, dbr_peer_id_text(&v->core->self, id));
        judge(v, raft->role == DBR_CONSENSUS_LEADER ? DEBROS_DEGRADED : DEBROS_UNHEALTHY,
              "the logs of this node, %s, and of %s differ at entry %" PRIu64
              ": one side was restored to an older state; compare their rows, and let "
              "the wrong side join again with new folders, and keep the old ones",
              self.text, names_end(&others), raft->divergences[0].index);
    }
}

/* In an open network this may be intended. */
static void check_bootstrap(struct view *v)
{
    const struct dbr_other_clusters *others = v->core->others;
    struct names foreign = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (others->n == 0 || v->core->config.open) {
        return;
    }
    for (size_t i = 0; i < others->n; i++) {
        name(&foreign, dbr_peer_id_text(&others->peers[i], id));
    }
    add(v, "bootstrap", "peers", foreign.n, 0);
    judge(v, DEBROS_DEGRADED,
          "bootstrap peers that belong to another cluster than this node: %s; to join "
          "that one, run `debros join INVITE` with a new folder, or after a recovery "
          "with --keep-groups",
          names_end(&foreign));
}

static void check_replica(struct view *v)
{
    const char *why = v->replica.differs;
    if (why[0] == '\0') {
        return;
    }
    add(v, "replica", "databases", 1, 0);
    judge(v, DEBROS_DEGRADED,
          "%s: it answers no reads here until the leader has sent its pages", why);
}

static void check_pools(struct view *v)
{
    add(v, "pools", "pools", 0, 0);
    if (!dbr_pool_health(&v->checks[v->n - 1], v->arena, v->core, v->host, v->now)) {
        v->failed = true;
    }
}

static void check_groups(struct view *v)
{
    if (v->core->access->has_groups &&
        !dbr_group_health(&v->checks[v->n++], v->arena, v->core, v->now)) {
        v->failed = true;
    }
}

static void check_hubs(struct view *v)
{
    if (dbr_hubs_have_leaves(v->core)) {
        v->checks[v->n++] = dbr_pubsub_link_health(v->core);
    }
}

/* ---- All ------------------------------------------------------------------------- */

static void look_at(struct view *v, const struct dbr_group *group)
{
    v->group = group;
    dbr_group_raft_status(group, &v->raft);
    dbr_group_replica_status(group, &v->replica);
    v->has_place = dbr_group_is_in_group(group);
    v->raft.n_servers = dbr_group_is_replaced(group) ? 0 : v->raft.n_servers;
}

static void keep_worse(struct view *v, const debros_check *check, uint32_t group)
{
    char text[REASON_SIZE + 24];
    size_t i = 0;
    while (i < v->n && strcmp(v->checks[i].name, check->name) != 0) {
        i++;
    }
    if (i == v->n) {
        add(v, check->name, check->unit, 0, check->limit);
    }
    debros_check *old = &v->checks[i];
    if (check->state > old->state) {
        (void)snprintf(text, sizeof(text), "group %" PRIu32 ": %s", group, check->reason);
        *old = *check;
        old->reason = dbr_arena_strdup(v->arena, text);
        v->failed = v->failed || old->reason == NULL;
    } else if (old->state == DEBROS_HEALTHY && !old->is_floor &&
               check->value > old->value) {
        old->value = check->value;
    }
}

/* A check about the data of this member shows the worst of its replicas. */
static void check_other_replicas(struct view *v)
{
    for (const struct dbr_group *group = dbr_groups_next(v->core, v->group);
         group != NULL; group = dbr_groups_next(v->core, group)) {
        struct view other = *v;
        other.n = 0;
        look_at(&other, group);
        check_disk(&other);
        check_apply(&other);
        check_schema(&other);
        check_copies(&other);
        check_catch_up(&other);
        check_followers(&other);
        check_replica(&other);
        v->failed = other.failed;
        for (size_t i = 0; i < other.n && !v->failed; i++) {
            keep_worse(v, &other.checks[i], dbr_group_id(group));
        }
    }
}

static enum debros_health_state worst(const struct view *v)
{
    enum debros_health_state state = DEBROS_HEALTHY;
    for (size_t i = 0; i < v->n; i++) {
        state = v->checks[i].state > state ? v->checks[i].state : state;
    }
    return state;
}

int dbr_health_view(const struct dbr_core *core, struct dbr_request *request,
                    const struct dbr_caller *caller, const struct dbr_host *host,
                    dbr_time now)
{
    struct view v = {.core = core,
                     .limits = &core->health->limits,
                     .host = host,
                     .arena = &request->arena,
                     .now = now,
                     .election_ms = core->config.election_ms};
    char id[DBR_PEER_ID_TEXT_SIZE];
    look_at(&v, core->group);
    check_loop(&v);
    check_flush(&v);
    check_disk(&v);
    check_quorum(&v);
    check_leader(&v);
    check_peers(&v);
    check_relays(&v);
    check_apply(&v);
    check_queue(&v);
    check_statements(&v, caller);
    check_schema(&v);
    check_sqlite(&v);
    check_memory_limit(&v);
    check_copies(&v);
    check_catch_up(&v);
    check_followers(&v);
    check_pools(&v);
    check_backup(&v);
    check_bootstrap(&v);
    check_replica(&v);
    check_other_replicas(&v);
    check_voters(&v);
    check_groups(&v);
    check_hubs(&v);
    debros_health *health = dbr_arena_calloc(v.arena, 1, sizeof(*health));
    debros_check *checks = dbr_arena_calloc(v.arena, v.n, sizeof(*checks));
    if (health == NULL || checks == NULL || v.failed) {
        return DEBROS_ENOMEM;
    }
    memcpy(checks, v.checks, v.n * sizeof(*checks));
    *health = (debros_health){
        .state = worst(&v),
        .node_id = dbr_arena_strdup(v.arena, dbr_peer_id_text(&core->self, id)),
        .checks = checks,
        .n_checks = v.n};
    request->health = health;
    return health->node_id == NULL ? DEBROS_ENOMEM : 0;
}
