#include "group/status.h"

#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "cluster/server_id.h"
#include "consensus/lag.h"
#include "consensus/slow_disk.h"
#include "consensus/faults.h"
#include "group/internal.h"

const struct dbr_group_stats *dbr_group_stats(const struct dbr_group *group)
{
    return &group->stats;
}

const struct dbr_staging_stats *dbr_group_staging_stats(const struct dbr_group *group)
{
    static const struct dbr_staging_stats none = {0};
    return group->staging != NULL ? dbr_staging_stats(group->staging) : &none;
}

uint32_t dbr_group_id(const struct dbr_group *group)
{
    return group->config.id;
}

uint64_t dbr_group_server(const struct dbr_group *group)
{
    return group->server;
}

/* A member runs one replica of a group, and a newer one has a higher number. The links
 * have the servers that the log does not list yet. */
uint64_t dbr_group_server_of(const struct dbr_group *group,
                             const struct dbr_peer_id *peer)
{
    struct dbr_consensus_status status = {0};
    char address[DBR_PEER_ID_TEXT_SIZE];
    uint64_t found = 0;
    if (group->config.id == 0) {
        return dbr_server_id(peer);
    }
    if (group->consensus != NULL) {
        dbr_consensus_status(group->consensus, &status);
    }
    dbr_peer_id_text(peer, address);
    for (size_t i = 0; i < status.n_servers; i++) {
        const struct dbr_server *server = &status.servers[i];
        if (server->id > found && strcmp(server->address, address) == 0) {
            found = server->id;
        }
    }
    for (const struct dbr_raft_link *link = group->raft.links; link != NULL;
         link = link->hh.next) {
        if (link->server > found && dbr_peer_id_equal(&link->peer, peer)) {
            found = link->server;
        }
    }
    return found;
}

const struct dbr_access *dbr_group_access(const struct dbr_group *group)
{
    return group->config.access;
}

const struct dbr_sql *dbr_group_sql_view(const struct dbr_group *group)
{
    return group->sql;
}

void dbr_group_raft_status(const struct dbr_group *group,
                           struct dbr_consensus_status *out)
{
    dbr_assert(group->consensus != NULL);
    dbr_consensus_status(group->consensus, out);
}

/* Also after the next checkpoint. The leader asks only voters. */
static bool is_at_reserve(const struct dbr_group *group)
{
    const struct dbr_group_commons *commons = group->config.commons;
    const struct dbr_disk *disk = &group->disk.measured;
    uint64_t free = disk->free + disk->temporary + disk->excess_log + disk->excess_wal;
    uint64_t needed =
        commons->owed + (uint64_t)commons->n_replicas * DBR_DISK_SMALL_WRITE;
    if (disk->reserve == 0 || free >= disk->reserve + needed) {
        return false;
    }
    struct dbr_consensus_status raft;
    dbr_group_raft_status(group, &raft);
    const struct dbr_server *self = dbr_group_find(&raft, raft.id);
    return self != NULL && self->role == DBR_SERVER_VOTER;
}

void dbr_group_replica_status(const struct dbr_group *group,
                              struct dbr_replica_status *out)
{
    const struct dbr_applier *applier = &group->applier;
    dbr_assert(group->consensus != NULL);
    *out = (struct dbr_replica_status){.applied = applier->applied,
                                       .handed_over = applier->handed_over,
                                       .moved_at = applier->moved_at,
                                       .database_size = applier->database_size,
                                       .feature_level = group->feature_level.used,
                                       .bad_index = applier->bad_index,
                                       .differs = group->resync.why,
                                       .damage = &group->repair.damage,
                                       .advice = group->repair.advice,
                                       .has_no_source = group->repair.has_no_source,
                                       .unreadable = &applier->unreadable,
                                       .disk = &group->disk.measured,
                                       .is_at_reserve = is_at_reserve(group),
                                       .has_bad_disk =
                                           dbr_slow_disk_is_bad(group->consensus)};
    dbr_transfer_progress(group->transfer, &out->snapshot);
}

struct dbr_server_status dbr_group_server_status(const struct dbr_group *group,
                                                 uint64_t server)
{
    uint32_t faults = dbr_faults_of(group->consensus, server);
    struct dbr_disk_room room = dbr_consensus_room_of(group->consensus, server);
    bool has_damage = faults != 0 && faults != DBR_FAULTS_UNKNOWN;
    return (struct dbr_server_status){
        .is_full = dbr_disk_room_is_filled(&room),
        .is_at_reserve = dbr_disk_room_is_at_reserve(&room),
        .lacks_log = room.lacks_log,
        .match_index = dbr_consensus_match_index(group->consensus, server),
        .has_damage = has_damage,
        .awaits_repair = has_damage && !group->repair.is_final,
        .lags = dbr_consensus_lags(group->consensus, server) ||
                dbr_lag_lacks_room(group->consensus, server) || room.is_denied};
}

uint64_t dbr_group_applied(const struct dbr_group *group)
{
    return group->applier.applied;
}

const struct dbr_server *dbr_group_find(const struct dbr_consensus_status *status,
                                        uint64_t id)
{
    for (size_t i = 0; i < status->n_servers; i++) {
        if (status->servers[i].id == id) {
            return &status->servers[i];
        }
    }
    return NULL;
}

bool dbr_group_leads(const struct dbr_group *group)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(group, &status);
    return status.role == DBR_CONSENSUS_LEADER;
}

bool dbr_group_is_in_group(const struct dbr_group *group)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(group, &status);
    return dbr_group_place(group, &status) != NULL;
}

bool dbr_group_is_replaced(const struct dbr_group *group)
{
    return group->is_replaced;
}

bool dbr_group_lacks_system(const struct dbr_group *group)
{
    const struct dbr_damage *damage = &group->repair.damage;
    return damage->n_differing > 0 && strcmp(damage->ns, DBR_SQL_SYSTEM_NAMESPACE) == 0;
}

bool dbr_group_is_unusable(const struct dbr_group *group)
{
    struct dbr_consensus_status status;
    if (!dbr_group_lacks_system(group) || !group->repair.has_no_source) {
        return false;
    }
    dbr_group_raft_status(group, &status);
    return status.leader == 0 || status.role == DBR_CONSENSUS_LEADER ||
           (dbr_faults_of(group->consensus, status.leader) & DBR_FAULT_SYSTEM) != 0;
}

bool dbr_group_may_lack_system(const struct dbr_group *group)
{
    return !dbr_level_is_set(group->feature_level.used) &&
           group->disk.measured.has_fault && !group->repair.has_looked;
}

bool dbr_group_is_sole_voter(const struct dbr_group *group)
{
    struct dbr_consensus_status status;
    size_t n_voters = 0;
    dbr_group_raft_status(group, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        n_voters += status.servers[i].role == DBR_SERVER_VOTER;
    }
    const struct dbr_server *own = dbr_group_find(&status, status.id);
    return n_voters == 1 && own != NULL && own->role == DBR_SERVER_VOTER;
}

bool dbr_group_has_replica(const struct dbr_group *group)
{
    return group->consensus != NULL && dbr_group_has_rows(group) &&
           !dbr_group_lacks_system(group) && dbr_group_is_in_group(group);
}

const struct dbr_server *dbr_group_place(const struct dbr_group *group,
                                         const struct dbr_consensus_status *status)
{
    return group->is_replaced ? NULL : dbr_group_find(status, group->server);
}

bool dbr_group_has_rows(const struct dbr_group *group)
{
    return group->applier.applied > 0 || group->had_rows;
}

const char *dbr_group_peer_agent(const struct dbr_group *group,
                                 const struct dbr_peer_id *peer)
{
    return dbr_feature_level_agent(group, peer);
}

dbr_time dbr_group_heard_at(const struct dbr_group *group, uint64_t server)
{
    const struct dbr_raft_link *link = NULL;
    HASH_FIND(hh, group->raft.links, &server, sizeof(server), link);
    return link != NULL ? link->heard_at : 0;
}

dbr_time dbr_group_leader_heard_at(const struct dbr_group *group)
{
    return group->raft.leader_heard_at;
}

size_t dbr_group_duplicates(const struct dbr_group *group, struct dbr_peer_id *out,
                            size_t max, dbr_time now)
{
    size_t n = 0;
    for (const struct dbr_raft_link *link = group->raft.links; link != NULL && n < max;
         link = link->hh.next) {
        if (dbr_duplicate_is_heard(&link->duplicate, now)) {
            out[n++] = link->peer;
        }
    }
    return n;
}

bool dbr_group_job_changed_system(const struct dbr_apply_job *job)
{
    bool applies = job->type == DBR_APPLY_ENTRIES || job->type == DBR_APPLY_RESUME;
    return job->status == 0 &&
           (job->type == DBR_APPLY_RESTORE || (applies && job->system_changed));
}
