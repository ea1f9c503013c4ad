#include "health/replica_health.h"

#include <inttypes.h>
#include <stdio.h>

#include "access/partitions.h"
#include "base/check.h"
#include "cluster/members/duplicate_identity.h"
#include "directory/group_health.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "frame/groups.h"
#include "group/quorum.h"
#include "membership/advertised.h"
#include "membership/old_image.h"
#include "sql/sql.h"
#include "sql/write/stuck.h"

#define WAIT_FOR_IT "wait before you stop another member"

void dbr_health_check_apply(struct dbr_checks *v)
{
    bool waits = v->replica.applied < v->replica.handed_over;
    uint64_t lag = waits && v->raft.commit_index > v->replica.applied
                       ? v->raft.commit_index - v->replica.applied
                       : 0;
    uint64_t still_ms = waits ? v->now - v->replica.moved_at : 0;
    uint64_t stuck_ms = dbr_stuck_ms(dbr_group_sql_view(v->group));
    dbr_checks_add(v, "apply_lag", "entries", lag, v->limits->apply_lag);
    if (stuck_ms > 0) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY,
                         "this member has been stuck in one write for %" PRIu64
                         " ms, so it applies nothing and cannot lead: check its disk, "
                         "and restart it if this lasts",
                         stuck_ms);
    } else if (still_ms > v->limits->apply_stuck_ms) {
        dbr_checks_judge(
            v, DEBROS_UNHEALTHY,
            "%" PRIu64
            " committed entries wait for the databases, and none was applied for %" PRIu64
            " ms",
            lag, still_ms);
    } else if (lag > v->limits->apply_lag) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "the databases are %" PRIu64
                         " entries behind: this node reads old rows",
                         lag);
    }
}

/* An operator restarts the next machine when this one is healthy. So it must have the
 * data, not only a connection with the leader. */
void dbr_health_check_catch_up(struct dbr_checks *v)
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
    bool is_stale = follows && (fresh_at == 0 || ms > limit);
    dbr_checks_add(v, "catch_up", "ms", ms, limit);
    if (snapshot.in_missing > 0) {
        dbr_checks_judge(
            v, DEBROS_UNHEALTHY,
            "this member is far behind, and its snapshot does not fit into '%s': it "
            "needs at least %" PRIu64 " bytes more",
            v->host->folder, snapshot.in_missing);
    } else if (snapshot.in_total > 0) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "this member is far behind, and has fetched %" PRIu64
                         " of %" PRIu64 " bytes of a snapshot: " WAIT_FOR_IT,
                         snapshot.in_done, snapshot.in_total);
    } else if (is_stale && raft->leader_commit <= applied) {
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "this member has not compared its data with a leader's yet: " WAIT_FOR_IT);
    } else if (is_stale) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "this member is far behind: its databases have entry %" PRIu64
                         ", and the leader has committed entry %" PRIu64 ": " WAIT_FOR_IT,
                         applied, raft->leader_commit);
    }
}

/* For a leader: a majority needs a follower whose disk is full. `full` gets them all. */
static bool needs_full_voter(struct dbr_short_ids *full, const struct dbr_checks *v)
{
    size_t voters = 0;
    size_t fit = 0;
    for (size_t i = 0; i < v->raft.n_servers; i++) {
        const struct dbr_server *server = &v->raft.servers[i];
        if (server->role == DBR_SERVER_VOTER) {
            bool is_full = server->id != v->raft.id &&
                           dbr_group_server_status(v->group, server->id).is_full;
            voters++;
            if (is_full) {
                dbr_short_ids_add(v, full, server->address);
            }
            fit += !is_full && dbr_quorum_reaches(v->group, &v->raft, server, v->now);
        }
    }
    return full->n > 0 && fit <= voters / 2;
}

/* The leader knows their names, other members only the number of voters. */
void dbr_health_check_followers(struct dbr_checks *v)
{
    const struct dbr_group *group = v->group;
    struct dbr_short_ids behind = {.text = ""};
    struct dbr_short_ids full = {.text = ""};
    bool leads = v->raft.role == DBR_CONSENSUS_LEADER;
    uint32_t voters = leads ? 0 : v->faults.n_weak;
    for (size_t i = 0; i < v->raft.n_servers; i++) {
        const struct dbr_server *server = &v->raft.servers[i];
        struct dbr_server_status status = dbr_group_server_status(group, server->id);
        bool is_other_voter =
            server->role == DBR_SERVER_VOTER && server->id != v->raft.id;
        if (status.lags || (is_other_voter && status.is_at_reserve)) {
            dbr_short_ids_add(v, &behind, server->address);
        }
    }
    dbr_checks_add(v, "followers", "members", behind.n > 0 ? behind.n : voters, 0);
    if (behind.n > 0 && needs_full_voter(&full, v)) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY,
                         "no majority of the voters answers and has room, so writes wait "
                         "or fail: free disk space on %s",
                         dbr_short_ids_text(&full));
    } else if (behind.n > 0) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "members are far behind this leader, or their disks are full or "
                         "closed to them: %s; " WAIT_FOR_IT,
                         dbr_short_ids_text(&behind));
    } else if (voters > 0) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "%" PRIu32
                         " of the voters are far behind, silent, or their disks are full "
                         "or damaged; the health of the leader names them: " WAIT_FOR_IT,
                         voters);
    }
}

void dbr_health_check_schema(struct dbr_checks *v)
{
    const char *bad = v->replica.bad_index;
    const struct dbr_unreadable_schemas *unreadable = v->replica.unreadable;
    dbr_checks_add(v, "schema", "faults", (bad[0] != '\0') + unreadable->n, 0);
    if (unreadable->n > 0) {
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "this member's SQLite cannot read the schema of the namespace %s: %s: "
            "update its SQLite, or drop this object",
            unreadable->ns, unreadable->why);
    } else if (bad[0] != '\0') {
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "%s uses the current time, so writes to its table fail: drop this index, "
            "and create one on a column with the time",
            bad);
    }
}

static void judge_duplicates(struct dbr_checks *v, const struct dbr_short_ids *duplicates)
{
    char place[DBR_MULTIADDR_TEXT_SIZE];
    if (dbr_duplicate_is_listed(&v->core->advertised->duplicate, v->now)) {
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "another process runs with the key of this node, at %s: stop the one whose "
            "folder is a copy",
            dbr_multiaddr_text(&v->core->advertised->duplicate.addr, place));
    } else if (duplicates->n > 0) {
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "another process runs with the same key as %s: stop the one whose folder "
            "is a copy",
            duplicates->text);
    }
}

/* Members whose data folder was copied or restored from an older state. */
void dbr_health_check_copies(struct dbr_checks *v)
{
    const struct dbr_consensus_status *raft = &v->raft;
    struct dbr_short_ids self = {.text = ""}, others = {.text = ""},
                         duplicates = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id twice[DBR_CONSENSUS_SERVERS_MAX];
    bool is_old_image = v->core->groups->commons.is_old_image;
    size_t n = dbr_group_duplicates(v->group, twice, DBR_COUNT(twice), v->now);
    for (size_t i = 0; i < raft->n_divergences; i++) {
        const struct dbr_server *s = dbr_group_find(raft, raft->divergences[i].server);
        dbr_short_ids_add(v, &others, s != NULL ? s->address : "another");
    }
    for (size_t i = 0; i < n; i++) {
        dbr_short_ids_add(v, &duplicates, dbr_peer_id_text(&twice[i], id));
    }
    dbr_checks_add(v, "copies", "members",
                   others.n + duplicates.n + (raft->lost_index != 0) + is_old_image +
                       dbr_duplicate_is_listed(&v->core->advertised->duplicate, v->now),
                   0);
    judge_duplicates(v, &duplicates);
    if (raft->lost_index != 0) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "this node has lost entry %" PRIu64
                         ", which it had acknowledged: its folder went back to an older "
                         "state; keep all members running until it has caught up",
                         raft->lost_index);
    }
    if (others.n > 0) {
        dbr_short_ids_add(v, &self, dbr_peer_id_text(&v->core->self, id));
        dbr_checks_judge(
            v, raft->role == DBR_CONSENSUS_LEADER ? DEBROS_DEGRADED : DEBROS_UNHEALTHY,
            "the logs of this node, %s, and of %s differ at entry %" PRIu64
            ": one side was restored to an older state; compare their rows, and let "
            "the wrong side join again with new folders, and keep the old ones",
            self.text, dbr_short_ids_text(&others), raft->divergences[0].index);
    }
    if (is_old_image) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY, DBR_OLD_IMAGE_TEXT,
                         dbr_peer_id_text(&v->core->old_image->proven_by, id));
    }
}

static void check_damage_of_others(struct dbr_checks *v)
{
    struct dbr_short_ids damaged = {.text = ""};
    for (size_t i = 0; i < v->raft.n_servers; i++) {
        struct dbr_server_status status =
            dbr_group_server_status(v->group, v->raft.servers[i].id);
        if (status.has_damage || status.lacks_log) {
            dbr_short_ids_add(v, &damaged, v->raft.servers[i].address);
        }
    }
    if (damaged.n > 0) {
        dbr_checks_add(v, "replica", "members", damaged.n, 0);
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "members have damaged data: %s; their health names the files: " WAIT_FOR_IT,
            dbr_short_ids_text(&damaged));
    }
}

/* Any role can ask for the health, but not for the names of other namespaces. */
static bool may_see(const struct dbr_checks *v, const char *ns)
{
    return v->caller->kind != DBR_CALLER_TENANT ||
           dbr_access_rights(v->core->access, &v->caller->peer,
                             dbr_partition_parent(dbr_bytes_str(ns))) != 0;
}

void dbr_health_check_next_start(struct dbr_checks *v)
{
    struct dbr_short_ids self = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    bool has_worse = false;
    for (size_t i = 0; i < v->n; i++) {
        has_worse = has_worse || strcmp(v->checks[i].name, "replica") == 0;
    }
    /* A file that the node may not read looks changed. */
    if (v->host->bad_file == NULL || v->host->denied != NULL || has_worse) {
        return;
    }
    dbr_short_ids_add(v, &self, dbr_peer_id_text(&v->core->self, id));
    dbr_checks_add(v, "replica", "faults", 1, 0);
    dbr_checks_judge(v, DEBROS_DEGRADED,
                     "on this member, %s: %s was deleted or changed, so %s: keep it "
                     "running, and put the file back, or replace this member",
                     self.text, v->host->bad_file,
                     v->host->cannot_start ? "the next start would fail"
                                           : "its replica would stop at the next start");
}

#define MEND_PERMISSION "keep it running, mend what `permissions` names, and ask again"

/* Each group needs a majority without the replicas that have lost their logs. */
static bool may_restart(const struct dbr_checks *v)
{
    bool may = v->group != v->core->group && !v->host->cannot_start;
    DBR_FOREACH_GROUP(group, v->core)
    {
        struct dbr_replica_status replica;
        dbr_group_replica_status(group, &replica);
        may = may &&
              (!replica.disk->lacks_log ||
               dbr_group_health_of_replica(v->core, group, v->now) < DBR_FAULT_NO_LEADER);
    }
    return may;
}

static const char *advise_on_lost_log(const struct dbr_checks *v)
{
    if (v->host->denied != NULL) {
        return MEND_PERMISSION;
    }
    if (may_restart(v)) {
        return "make backups, and restart this member: it gets a new replica";
    }
    return "keep it running, and make backups; then remove it with `debros cluster "
           "remove --wait` (if it is alone, join another member first), and let it "
           "join again with an empty folder";
}

/* While other namespaces work, a proxy must not avoid this member. */
void dbr_health_check_replica(struct dbr_checks *v)
{
    const struct dbr_damage *damage = v->replica.damage;
    uint64_t n = (uint64_t)damage->n_pages + damage->n_differing;
    const char *what = n > 0 ? damage->what : v->replica.differs;
    const char *advice = v->replica.advice;
    struct dbr_short_ids self = {.text = ""};
    char id[DBR_PEER_ID_TEXT_SIZE];
    char words[DBR_CHECK_REASON_SIZE / 2];
    bool lacks_log = v->replica.disk->lacks_log;
    if (n == 0 && what[0] == '\0' && !damage->has_fork && !lacks_log &&
        !v->host->is_displaced) {
        check_damage_of_others(v);
        return;
    }
    if (v->host->is_displaced) {
        what = "the data folder was moved, and another one has its name, so a start "
               "would lose writes";
        advice = "make backups while it runs; then stop it, move the other folder away, "
                 "and put its own back";
    } else if (lacks_log && !damage->has_fork && v->replica.disk->lost_below != 0) {
        what = "a segment in log/ was deleted or damaged, so it cannot start now";
        advice = "keep it running until it has made a snapshot; if that takes minutes, "
                 "make backups, and replace it";
    } else if (lacks_log && !damage->has_fork) {
        what = "the files in log/ were deleted or damaged, so it cannot start again";
        advice = advise_on_lost_log(v);
    } else if (what[0] == '\0') {
        what = "a leader has written to a wrong copy of a database";
        advice = "the earlier data is in " DBR_FORKED_FOLDER "/: restore it, and then "
                 "empty that folder";
    } else if (!may_see(v, damage->ns)) {
        what = "a database is damaged";
        advice = "a key with a role for * sees which one";
    } else if (advice[0] == '\0') {
        advice = "it repairs itself from the other replicas: keep all members running";
    } else if (v->host->denied != NULL) { /* the advice of a repair can be a restart */
        advice = MEND_PERMISSION;
    } else if (v->host->cannot_start) {
        (void)snprintf(words, sizeof(words),
                       "%s was deleted or changed too: keep this member running, and put "
                       "the file back",
                       v->host->bad_file);
        advice = words;
    }
    dbr_short_ids_add(v, &self, dbr_peer_id_text(&v->core->self, id));
    dbr_checks_add(v, "replica", "faults", n > 0 ? n : 1, 0);
    dbr_checks_judge(v,
                     dbr_group_is_unusable(v->group) ? DEBROS_UNHEALTHY : DEBROS_DEGRADED,
                     "on this member, %s: %s; %s", self.text, what, advice);
}

void dbr_health_check_repairs(struct dbr_checks *v)
{
    struct dbr_group_stats all = *dbr_group_stats(v->core->group);
    struct dbr_staging_stats unused = {0};
    dbr_groups_count_transfers(v->core, &all, &unused);
    if (all.damage_repaired > 0) {
        dbr_checks_add(v, "repairs", "faults", all.damage_repaired, all.damage_repaired);
        dbr_checks_judge(v, DEBROS_HEALTHY,
                         "this member has repaired damaged data since its start, and its "
                         "log names it: check its disk, and run `debros cluster verify`");
    }
}
