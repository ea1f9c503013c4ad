#include "group/repair.h"

#include <stdio.h>

#include "access/partitions.h"
#include "consensus/faults.h"
#include "group/internal.h"
#include "sql/damaged.h"

#define MODULE        "repair"
#define LOOK_MS       1000U /* between two looks while it has a fault, and work */
#define TICK_MS       100U  /* while it has a fault */
#define PAUSE_MS      250U  /* after the first round in vain */
#define PAUSE_MAX_MS  30000U
#define REST_MS       2000U
#define QUICK_PER_MS  8U /* so many rounds in a row add a millisecond before the next, */
#define QUICK_MAX     8000U /* because a disk may lose each repair at once */
#define HAND_OVER_MS  400U  /* the others have told their faults by then */
#define HOPE_PAGES_MS 1000U
#define HOPE_IMAGE_MS 4000U  /* an image has begun by then */
#define CUT_OFF_MS    27000U /* the swarm has closed a dead connection by then */

static uint32_t faults_of(const struct dbr_group *group)
{
    const struct dbr_damage *damage = &group->repair.damage;
    return (damage->n_pages > 0 ? DBR_FAULT_PAGES : 0) +
           (damage->n_differing * DBR_FAULT_DATABASE) +
           (dbr_group_lacks_system(group) ? DBR_FAULT_SYSTEM : 0);
}

static bool is_running(const struct dbr_group *group)
{
    return !group->is_stopping && !group->has_failed;
}

static bool gets_snapshot(const struct dbr_group *group)
{
    struct dbr_consensus_progress progress;
    dbr_consensus_progress(group->consensus, &progress);
    return progress.is_offered || group->resync.n_restores > 0;
}

static bool reaches(struct dbr_peer_id *peer, const struct dbr_group *group,
                    const struct dbr_server *server)
{
    return server->id != group->server &&
           dbr_peer_id_parse(peer, server->address, strlen(server->address)) == 0 &&
           dbr_swarm_is_connected(group->config.swarm, peer);
}

static bool reaches_all(const struct dbr_group *group)
{
    struct dbr_consensus_status status;
    struct dbr_peer_id peer;
    size_t n_reached = 0;
    dbr_consensus_status(group->consensus, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        n_reached += reaches(&peer, group, &status.servers[i]);
    }
    return n_reached + 1 >= status.n_servers;
}

static bool is_alone(const struct dbr_group *group,
                     const struct dbr_consensus_status *status)
{
    return status->n_servers == 1 && status->servers[0].id == group->server;
}

static uint32_t doubled(uint32_t ms)
{
    if (ms == 0) {
        return PAUSE_MS;
    }
    return ms < PAUSE_MAX_MS / 2 ? 2 * ms : PAUSE_MAX_MS;
}

/* ---- What callers hear ------------------------------------------------------------- */

/* A drop erases the namespace where it is now, and a move leaves a file in the source.
 * Each group with a partition has the rows of a dropped parent. */
static bool surely_holds(const struct dbr_group *group, const char *name)
{
    const struct dbr_access *access = dbr_group_access(group);
    debros_bytes bytes = dbr_bytes_str(name);
    const struct dbr_access_namespace *ns = dbr_access_namespace(access, bytes);
    const struct dbr_access_namespace *parent =
        dbr_access_namespace(access, dbr_partition_parent(bytes));
    if (!access->is_current || strcmp(name, DBR_SQL_SYSTEM_NAMESPACE) == 0 ||
        (ns != NULL && (ns->group != 0 || ns->moved))) {
        return false;
    }
    return (ns != NULL && ns->created != 0) ||
           (parent != NULL && (parent->dropped != 0 || parent->erasing != 0) &&
            (group->config.id == 0 || parent->partitions == 0));
}

/* Nobody is told to drop a namespace while a good copy may only be away. The members come
 * last, because a long text is cut. */
static void explain(char out[DBR_HOPELESS_SIZE], const struct dbr_group *group)
{
    const char *ns = group->repair.damage.ns;
    struct dbr_consensus_status status;
    struct dbr_peer_id peer;
    char next[DBR_HOPELESS_SIZE / 2] = "see `debros cluster verify`";
    dbr_consensus_status(group->consensus, &status);
    bool has_all = group->repair.has_asked_all;
    int parent = (int)dbr_partition_parent(dbr_bytes_str(ns)).len;
    if (!has_all) {
        (void)snprintf(next, sizeof(next), "start the members that are away");
    } else if (!group->repair.is_final) {
        (void)snprintf(next, sizeof(next),
                       "one may be cut off: wait 30 s, and see `debros cluster verify`");
    } else if (group->config.commons->n_lost_logs > 0) {
        (void)snprintf(next, sizeof(next),
                       "do not stop this member, because it has lost files in log/ too: "
                       "back up the other namespaces, and see `debros health`");
    } else if (surely_holds(group, ns)) {
        (void)snprintf(
            next, sizeof(next),
            "restart this member; if `debros cluster verify` then agrees, run "
            "`debros ns drop %.*s --now --yes` and `debros restore -n %.*s FILE`",
            parent, ns, parent, ns);
    } else if (strcmp(ns, DBR_SQL_SYSTEM_NAMESPACE) != 0) {
        (void)snprintf(next, sizeof(next),
                       "this group does not serve it, so do not drop the namespace: see "
                       "`debros cluster verify %.*s`",
                       parent, ns);
    } else if (group->config.id != 0) {
        (void)snprintf(next, sizeof(next),
                       "restart this member; if that does not help, stop the members, "
                       "move the folders of this group away and keep them, start the "
                       "members, and ask `debros cluster doctor`");
    }
    (void)snprintf(out, DBR_HOPELESS_SIZE,
                   "no replica can repair db/%s.db: %s%s; %s:", ns,
                   group->repair.damage.was_empty
                       ? "db/ was empty at the start: is its disk mounted? If it is, "
                       : "",
                   next, has_all ? "members" : "these are");
    for (size_t i = 0; i < status.n_servers; i++) {
        const struct dbr_server *server = &status.servers[i];
        size_t len = strlen(out);
        if (has_all || server->id == group->repair.unheard ||
            (server->id != group->server && !reaches(&peer, group, server))) {
            (void)snprintf(out + len, DBR_HOPELESS_SIZE - len, " %s", server->address);
        }
    }
}

static void tell(struct dbr_group *group, bool is_hopeless, dbr_time now)
{
    struct dbr_repair *repair = &group->repair;
    char *words = repair->advice;
    words[0] = '\0';
    repair->has_asked_all = is_hopeless && repair->unheard == 0 && reaches_all(group);
    repair->doubted_at = repair->has_asked_all ? repair->doubted_at : now;
    /* Nobody is asked for a database that differs, so only a ping shows who is away. */
    repair->is_final =
        repair->has_asked_all && (repair->damage.n_differing == 0 || repair->is_alone ||
                                  dbr_time_add(repair->doubted_at, CUT_OFF_MS) <= now);
    if (is_hopeless) {
        explain(words, group);
    }
    if (is_hopeless && !repair->is_hopeless) {
        dbr_log(group->config.logger, DEBROS_LOG_ERROR, MODULE, "%s", words);
    }
    repair->is_hopeless = is_hopeless;
    repair->has_no_source =
        is_hopeless || (repair->pause_ms > PAUSE_MS && repair->damage.n_differing == 0);
    dbr_sql_set_damage(group->sql, &repair->damage, words, now);
}

/* ---- Rounds ------------------------------------------------------------------------ */

static void end_round(struct dbr_group *group, dbr_time now)
{
    struct dbr_repair *repair = &group->repair;
    bool is_in_vain = !repair->has_news && faults_of(group) != 0;
    repair->state = DBR_REPAIR_IDLE;
    repair->unheard = repair->missed;
    repair->ended_at = now;
    repair->pause_ms = is_in_vain ? doubled(repair->pause_ms) : 0;
}

static void end_asking(struct dbr_group *group)
{
    group->repair.state = DBR_REPAIR_LOOKING;
    dbr_repair_look_now(group);
}

static void ask_disk(struct dbr_group *group)
{
    struct dbr_repair *repair = &group->repair;
    repair->state = DBR_REPAIR_ASKING;
    repair->job = is_running(group) ? dbr_bulk_job_create(DBR_BULK_WANT_DAMAGED) : NULL;
    if (repair->job == NULL) {
        end_asking(group);
        return;
    }
    repair->job->group = group->config.id;
    memcpy(repair->job->ns, repair->done, sizeof(repair->done));
}

static void begin_round(struct dbr_group *group, dbr_time now)
{
    struct dbr_repair *repair = &group->repair;
    bool has_rested = dbr_time_add(repair->ended_at, REST_MS) <= now;
    repair->n_quick = has_rested ? 0 : repair->n_quick + (repair->n_quick < QUICK_MAX);
    repair->has_news = false;
    repair->missed = 0;
    repair->done[0] = repair->ns[0] = '\0';
    ask_disk(group);
}

static void ask_replica(struct dbr_group *group, const struct dbr_bulk_job *want,
                        dbr_time now)
{
    struct dbr_repair *repair = &group->repair;
    struct dbr_consensus_status status;
    struct dbr_peer_id peer;
    dbr_consensus_status(group->consensus, &status);
    if (strcmp(repair->ns, want->ns) != 0) {
        memcpy(repair->ns, want->ns, sizeof(repair->ns));
        repair->n_asked = 0;
    }
    while (repair->n_asked < status.n_servers) {
        /* The first question goes to the one that was asked last: it may have helped. */
        repair->turn = (repair->turn + (repair->n_asked++ > 0)) % status.n_servers;
        const struct dbr_server *server = &status.servers[repair->turn];
        if (reaches(&peer, group, server) &&
            dbr_transfer_fetch_named(group->transfer, &peer,
                                     dbr_bytes(want->data.data, want->data.len),
                                     now) == 0) {
            return;
        }
        repair->missed = server->id != group->server ? server->id : repair->missed;
    }
    memcpy(repair->done, repair->ns, sizeof(repair->done));
    ask_disk(group);
}

bool dbr_repair_bulk_done(struct dbr_group *group, struct dbr_bulk_job *job, dbr_time now)
{
    if (job->type != DBR_BULK_WANT_DAMAGED) {
        /* A page that another replica lacks may be damaged here too. */
        if (job->type == DBR_BULK_READ_NAMED || job->status == DEBROS_EIO) {
            dbr_repair_look_now(group);
        }
        return false;
    }
    if (job->status != 0 || job->data.len == 0 || group->resync.n_restores > 0) {
        end_asking(group);
    } else {
        ask_replica(group, job, now);
    }
    dbr_bulk_job_destroy(job);
    return true;
}

void dbr_repair_fetched(struct dbr_group *group, const struct dbr_transfer_event *event)
{
    char peer[DBR_PEER_ID_TEXT_SIZE];
    if (event->n_pages > 0) {
        dbr_peer_id_text(&event->peer, peer);
        dbr_log_peer(group->config.logger, DEBROS_LOG_WARN, MODULE, peer,
                     "repaired %u page%s of the namespace %s from %s", event->n_pages,
                     event->n_pages == 1 ? "" : "s", group->repair.ns, peer);
        dbr_repair_look_now(group);
    }
    if (event->status == DEBROS_ETIMEDOUT || event->status == DEBROS_EUNREACHABLE) {
        group->repair.missed = dbr_group_server_of(group, &event->peer);
    }
    ask_disk(group);
}

void dbr_repair_connected(struct dbr_group *group, const struct dbr_peer_id *peer)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    if (group->repair.damage.n_pages > 0 &&
        dbr_group_find(&status, dbr_group_server_of(group, peer)) != NULL) {
        group->repair.has_news = true;
    }
}

bool dbr_repair_take_job(struct dbr_group *group, struct dbr_group_event *event)
{
    if (group->repair.job == NULL) {
        return false;
    }
    *event = (struct dbr_group_event){.type = DBR_GROUP_BULK, .job = group->repair.job};
    group->repair.job = NULL;
    return true;
}

bool dbr_repair_is_trying(const struct dbr_group *group)
{
    return group->repair.pause_ms == 0 || group->repair.has_news;
}

/* ---- Looks ------------------------------------------------------------------------- */

void dbr_repair_look_now(struct dbr_group *group)
{
    struct dbr_repair *repair = &group->repair;
    repair->looks_again = repair->is_looking;
    if (!repair->is_looking && is_running(group)) {
        repair->is_looking = true;
        dbr_applier_submit_copy(
            group, &(struct dbr_apply_job){.type = DBR_APPLY_MEASURE,
                                           .upkeep.turn = group->resync.turn});
    }
}

static void take_damage(struct dbr_group *group, const struct dbr_damage *damage,
                        dbr_time now)
{
    struct dbr_repair *repair = &group->repair;
    struct dbr_consensus_status status;
    uint32_t before = faults_of(group);
    bool is_new = damage->n_found != repair->damage.n_found ||
                  damage->n_repaired != repair->damage.n_repaired ||
                  (damage->can_resume && !repair->damage.can_resume);
    if (before == 0 && damage->n_pages > 0 && damage->n_differing == 0) {
        dbr_log(group->config.logger, DEBROS_LOG_WARN, MODULE, "%s (check the disk)",
                damage->what);
    }
    repair->damage = *damage;
    group->stats.damage_found = damage->n_found;
    group->stats.damage_repaired = damage->n_repaired;
    repair->has_looked = true;
    repair->looked_at = now;
    /* A statement may find one damaged page after the other: that is one fault. */
    if (before == 0 && dbr_time_add(repair->ended_at, REST_MS) <= now) {
        repair->hand_over_at = dbr_time_add(now, HAND_OVER_MS);
        repair->hand_over_ms = 0;
    }
    is_new = is_new || faults_of(group) != before;
    if (is_new) {
        repair->has_news = true;
        repair->pause_ms = 0;
        repair->hoped_at = now;
    }
    dbr_faults_set(group->consensus, faults_of(group));
    tell(group, repair->is_hopeless && !is_new, now);
    dbr_consensus_status(group->consensus, &status);
    repair->is_alone = is_alone(group, &status);
    /* A group above 0 does not end the node, which still serves the other groups. */
    if (group->config.id == 0 && dbr_group_lacks_system(group) && !damage->can_resume &&
        repair->is_alone) {
        dbr_group_fail(group, DEBROS_EIO,
                       "%s; no other server can repair db/_system.db: start this member "
                       "again, because its log may rebuild the file; if that has "
                       "failed, restore backups into a new cluster",
                       damage->what);
    }
}

/* Damaged pages may have left with their namespace or table. A round finds that out. */
static void take_size(struct dbr_repair *repair, uint64_t size)
{
    if (size < repair->size && repair->pause_ms > LOOK_MS) {
        repair->pause_ms = LOOK_MS;
    }
    repair->size = size;
}

static void looked(struct dbr_group *group, dbr_time now)
{
    struct dbr_repair *repair = &group->repair;
    repair->is_looking = false;
    /* Requests that fail can ask for looks without an end, so the round does not wait for
     * the last one. If that brings news, another round follows. */
    if (repair->state == DBR_REPAIR_LOOKING) {
        if (repair->damage.can_resume && is_running(group) && !gets_snapshot(group)) {
            repair->state = DBR_REPAIR_RESUMING;
            dbr_applier_job(group, DBR_APPLY_RESUME);
        } else {
            end_round(group, now);
        }
    }
    if (repair->looks_again) {
        dbr_repair_look_now(group);
    }
}

static bool is_look_due(const struct dbr_group *group, const struct dbr_apply_job *job,
                        dbr_time now)
{
    if (faults_of(group) == 0) {
        return job->report.disk.has_fault;
    }
    return job->type == DBR_APPLY_RESTORE ||
           dbr_time_add(group->repair.looked_at, LOOK_MS) <= now;
}

void dbr_repair_applied(struct dbr_group *group, const struct dbr_apply_job *job,
                        dbr_time now)
{
    if (job->type == DBR_APPLY_MEASURE) {
        take_damage(group, &job->upkeep.damage, now);
        take_size(&group->repair, job->report.disk.databases);
        looked(group, now);
    } else if (job->type == DBR_APPLY_RESUME) {
        if (job->status == 0) {
            take_damage(group, &job->upkeep.damage, now);
        }
        end_round(group, now);
    } else if (dbr_apply_job_met_damage(job) || is_look_due(group, job, now)) {
        dbr_repair_look_now(group);
    }
}

/* ---- The leadership ---------------------------------------------------------------- */

bool dbr_repair_is_worse(const struct dbr_group *group, uint64_t server)
{
    uint32_t faults = dbr_faults_of(group->consensus, server);
    return faults != DBR_FAULTS_UNKNOWN && faults > faults_of(group);
}

/* The voter with the fewest faults, if these are fewer than here; 0: none. Equal ones
 * take turns, because an older version does not tell its faults, and hands back. */
static uint64_t find_successor(const struct dbr_group *group,
                               const struct dbr_consensus_status *status)
{
    uint32_t fewest = faults_of(group);
    uint64_t successor = 0;
    for (size_t i = 0; i < status->n_servers; i++) {
        const struct dbr_server *server =
            &status->servers[(group->repair.successor_turn + i) % status->n_servers];
        uint32_t faults = dbr_faults_of(group->consensus, server->id);
        if (faults < fewest && server->role == DBR_SERVER_VOTER &&
            dbr_consensus_match_index(group->consensus, server->id) != 0 &&
            !dbr_consensus_lags(group->consensus, server->id) &&
            !dbr_consensus_room_of(group->consensus, server->id).is_full) {
            fewest = faults;
            successor = server->id;
        }
    }
    return successor;
}

static void hand_over(struct dbr_group *group, const struct dbr_consensus_status *status,
                      dbr_time now)
{
    struct dbr_repair *repair = &group->repair;
    uint64_t successor = repair->hand_over_at <= now ? find_successor(group, status) : 0;
    if (successor != 0 && dbr_consensus_transfer(group->consensus, successor, now) == 0) {
        repair->successor_turn++;
        repair->hand_over_ms = doubled(repair->hand_over_ms);
        repair->hand_over_at = dbr_time_add(now, repair->hand_over_ms);
        dbr_log(group->config.logger, DEBROS_LOG_WARN, "cluster",
                "another member leads from now on: %s", repair->damage.what);
    }
}

/* A better replica leads, or will. Or an image may be on its way, which makes one. */
static bool has_hope(const struct dbr_group *group,
                     const struct dbr_consensus_status *status)
{
    for (size_t i = 0; i < status->n_servers; i++) {
        if (status->servers[i].role == DBR_SERVER_VOTER &&
            dbr_faults_of(group->consensus, status->servers[i].id) == 0) {
            return true;
        }
    }
    bool has_leader = status->role == DBR_CONSENSUS_LEADER || status->leader != 0;
    bool may_get_image =
        group->repair.damage.n_differing > 0 &&
        (dbr_staging_has_image(group->staging) || dbr_sql_has_long_image(group->sql));
    /* A database that may go on has no damage: another program may only have it open. */
    return dbr_repair_is_trying(group) || group->repair.damage.can_resume ||
           (!group->repair.is_hopeless && (!has_leader || may_get_image));
}

static void tick(struct dbr_group *group, dbr_time now)
{
    struct dbr_repair *repair = &group->repair;
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    uint32_t hope_ms = repair->damage.n_differing > 0 ? HOPE_IMAGE_MS : HOPE_PAGES_MS;
    hope_ms = is_alone(group, &status) ? TICK_MS : hope_ms;
    repair->tick_at = dbr_time_add(now, TICK_MS);
    repair->hoped_at = has_hope(group, &status) ? now : repair->hoped_at;
    tell(group, dbr_time_add(repair->hoped_at, hope_ms) <= now, now);
    if (status.role == DBR_CONSENSUS_LEADER) {
        hand_over(group, &status, now);
    }
}

/* ---- Time -------------------------------------------------------------------------- */

static dbr_time round_at(const struct dbr_repair *repair)
{
    if (repair->state != DBR_REPAIR_IDLE) {
        return DBR_TIME_NEVER;
    }
    return dbr_time_add(repair->ended_at, repair->has_news
                                              ? repair->n_quick / QUICK_PER_MS
                                              : repair->pause_ms);
}

dbr_time dbr_repair_deadline(const struct dbr_group *group)
{
    return faults_of(group) != 0 && is_running(group)
               ? dbr_time_min(group->repair.tick_at, round_at(&group->repair))
               : DBR_TIME_NEVER;
}

void dbr_repair_expire(struct dbr_group *group, dbr_time now)
{
    if (dbr_repair_deadline(group) > now) {
        return;
    }
    if (round_at(&group->repair) <= now) {
        begin_round(group, now);
    }
    if (group->repair.tick_at <= now) {
        tick(group, now);
    }
}
