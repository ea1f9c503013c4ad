#include "group/disk.h"

#include <inttypes.h>

#include "base/exhaustion.h"
#include "consensus/consensus.h"
#include "group/applier.h"
#include "group/internal.h"
#include "group/quorum.h"
#include "group/versions/sqlite_builds.h"
#include "sql/sql.h"
#include "sql/write/room.h"
#include "transfer/transfer.h"

#define GIVE_WAY_MAX_MS 24000U

/* The place of the voter that should lead instead; n_servers: none. A full disk refuses
 * even the writes that keep the cluster alive, so then each other disk is better. */
static size_t find_next(const struct dbr_group *group,
                        const struct dbr_consensus_status *status)
{
    struct dbr_room_debts none = {0};
    struct dbr_room room;
    size_t found = status->n_servers;
    dbr_room_look(&room, group->consensus, &none);
    for (size_t i = 0; status->ready && i < status->n_servers; i++) {
        size_t at = (group->disk.turn + i) % status->n_servers;
        const struct dbr_server *server = &status->servers[at];
        if (server->id == group->server || server->role != DBR_SERVER_VOTER ||
            dbr_consensus_match_index(group->consensus, server->id) == 0 ||
            dbr_consensus_lags(group->consensus, server->id)) {
            continue;
        }
        if (dbr_room_is_better_at(&room, server->address) &&
            dbr_quorum_may_lead(group, server) &&
            !dbr_repair_is_worse(group, server->id) &&
            !dbr_sqlite_builds_cannot_read(group, server->address)) {
            return at;
        }
        if (found == status->n_servers && group->disk.measured.is_full &&
            !dbr_consensus_room_of(group->consensus, server->id).is_full) {
            found = at;
        }
    }
    return found;
}

static void hand_over(struct dbr_group *group, dbr_time now)
{
    struct dbr_disk_part *part = &group->disk;
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    size_t at = find_next(group, &status);
    if (at == status.n_servers) {
        part->hand_over_at = 0;
        return;
    }
    if (part->hand_over_at == 0) {
        part->hand_over_at = dbr_time_add(now, DBR_DISK_HAND_OVER_MS);
    }
    if ((part->measured.is_full || part->hand_over_at <= now) &&
        dbr_consensus_transfer(group->consensus, status.servers[at].id, now) == 0) {
        part->hand_over_at = 0;
        part->turn = at + 1;
        dbr_log(group->config.logger, DEBROS_LOG_WARN, "store",
                "the disk of this leader has only %" PRIu64
                " bytes free: another voter takes over; make room on this disk",
                part->measured.free);
    }
}

/* The next leader may have the same fault. So the pauses grow. */
void dbr_disk_part_give_way(struct dbr_group *group, dbr_time now)
{
    struct dbr_disk_part *part = &group->disk;
    if (group->consensus == NULL || !dbr_group_leads(group) || now < part->give_way_at) {
        return;
    }
    uint64_t next = dbr_quorum_next_leader(group, now);
    if (next == 0 || dbr_consensus_transfer(group->consensus, next, now) != 0) {
        part->give_way_at = dbr_time_add(now, DBR_DISK_MEASURE_MS);
        return;
    }
    bool repeats = now < dbr_time_add(part->give_way_at, GIVE_WAY_MAX_MS);
    uint32_t pause = repeats ? 2 * part->give_way_ms : 0;
    part->give_way_ms = pause < DBR_DISK_HAND_OVER_MS ? DBR_DISK_HAND_OVER_MS
                        : pause < GIVE_WAY_MAX_MS     ? pause
                                                      : GIVE_WAY_MAX_MS;
    part->give_way_at = dbr_time_add(now, part->give_way_ms);
    dbr_log(group->config.logger, DEBROS_LOG_WARN, "store",
            "this leader cannot use its files now: another voter takes over; see `debros "
            "health`");
}

/* Its log or its applier waits, and it has become the leader again, or has stayed so. For
 * a full disk, hand_over() knows which voter is better. */
static bool leads_and_waits(const struct dbr_group *group)
{
    return group->short_of != 0 && group->short_of != DEBROS_ENOSPC &&
           group->consensus != NULL && dbr_group_leads(group);
}

static bool is_filled(const struct dbr_group *group)
{
    struct dbr_disk_room room = dbr_consensus_room_of(group->consensus, group->server);
    return dbr_disk_room_is_filled(&room);
}

static void tell_operator(const struct dbr_group *group, const struct dbr_disk *disk)
{
    if (disk->is_full) {
        dbr_log(group->config.logger, DEBROS_LOG_ERROR, "store",
                "no space left on the disk of this node: make room");
    } else {
        dbr_log(group->config.logger, DEBROS_LOG_WARN, "store",
                "there is room for writes on the disk of this node again");
    }
}

void dbr_disk_part_measured(struct dbr_group *group, const struct dbr_disk *disk,
                            dbr_time now)
{
    if (disk->is_full != group->disk.measured.is_full) {
        tell_operator(group, disk);
    }
    group->config.commons->owed += disk->owed - group->disk.measured.owed;
    group->config.commons->n_lost_logs += disk->lacks_log;
    group->config.commons->n_lost_logs -= group->disk.measured.lacks_log;
    group->disk.measured = *disk;
    group->disk.measure_at = dbr_time_add(now, DBR_DISK_MEASURE_MS);
    dbr_disk_part_tell(group);
    if (group->consensus != NULL && is_filled(group)) {
        hand_over(group, now);
    } else {
        group->disk.hand_over_at = 0;
    }
}

/* More log than that costs more than a snapshot. */
static uint64_t max_retained(const struct dbr_group *group)
{
    uint64_t databases = group->disk.measured.databases;
    if (group->config.max_retained_log != 0) {
        return group->config.max_retained_log;
    }
    return databases > DBR_DISK_RETAINED_MIN ? databases : DBR_DISK_RETAINED_MIN;
}

static uint64_t less(uint64_t bytes, uint64_t taken)
{
    return bytes > taken ? bytes - taken : 0;
}

/* The leaders of the groups do not know of each other's writes. So each replica has an
 * equal part of the bytes that must stay free, and leaves each other one what that can
 * take before the next measurement. On a disk that is nearly full, these are equal parts
 * too. Larger changes are staged: they take their room, and are then checked again. */
static struct dbr_disk share_of(const struct dbr_group *group)
{
    const struct dbr_group_commons *commons = group->config.commons;
    struct dbr_disk share = group->disk.measured;
    uint32_t n = commons->n_replicas;
    if (n > 1) {
        uint64_t each = less(share.free, commons->owed + share.reserve) / n;
        share.free = share.free / n + (n - 1) * less(each, DBR_ROOM_SMALL_MAX);
        share.owed = (commons->owed + n - 1) / n;
        share.reserve = (share.reserve + n - 1) / n;
    }
    return share;
}

/* The writes of other groups cannot take this room back, so they keep their parts. */
static uint64_t room_for_log(const struct dbr_group *group)
{
    const struct dbr_group_commons *commons = group->config.commons;
    const struct dbr_disk *disk = &group->disk.measured;
    return less(disk->free + disk->excess_log, commons->owed + disk->reserve) /
           (commons->n_replicas > 1 ? commons->n_replicas : 1);
}

void dbr_disk_part_tell(struct dbr_group *group)
{
    const struct dbr_disk share = share_of(group);
    const struct dbr_disk *disk = &share;
    bool is_full = disk->is_full || group->short_of == DEBROS_ENOSPC;
    bool is_denied = disk->is_denied || group->short_of == DBR_EDENIED;
    /* The leader counts the changes that wait in tmp/ itself. */
    const struct dbr_disk_room room = {.free_bytes = disk->free + disk->temporary,
                                       .owed_bytes = disk->owed,
                                       .returning_bytes = disk->excess_wal,
                                       .reserve_bytes = disk->reserve,
                                       .index = disk->index,
                                       .is_full = is_full,
                                       .is_denied = is_denied,
                                       .lacks_log = disk->lacks_log};
    const struct dbr_retention_limits limits = {.max_bytes = max_retained(group),
                                                .room_bytes =
                                                    !is_full ? room_for_log(group) : 0,
                                                .excess_bytes = disk->excess_log,
                                                .lost_below = disk->lost_below};
    if (group->consensus != NULL) {
        dbr_consensus_set_room(group->consensus, &room, &limits);
    }
    if (is_full && group->transfer != NULL) {
        dbr_transfer_drop_copies(group->transfer);
    }
}

dbr_time dbr_disk_part_deadline(const struct dbr_group *group)
{
    const struct dbr_disk_part *part = &group->disk;
    if (group->is_stopping || group->has_failed) {
        return DBR_TIME_NEVER;
    }
    return leads_and_waits(group) ? dbr_time_min(part->measure_at, part->give_way_at)
                                  : part->measure_at;
}

void dbr_disk_part_expire(struct dbr_group *group, dbr_time now)
{
    if (dbr_disk_part_deadline(group) > now) {
        return;
    }
    if (leads_and_waits(group)) {
        dbr_disk_part_give_way(group, now);
    }
    if (group->disk.measure_at <= now) {
        group->disk.measure_at = DBR_TIME_NEVER;
        dbr_repair_look_now(group);
    }
}
