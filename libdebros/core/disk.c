#include "core/disk.h"

#include "consensus/consensus.h"
#include "core/applier.h"
#include "core/frame.h"

void dbr_disk_part_measured(struct dbr_core *core, const struct dbr_disk *disk,
                            dbr_time now)
{
    core->disk->measured = *disk;
    core->disk->measure_at = dbr_time_add(now, DBR_DISK_MEASURE_MS);
    dbr_disk_part_tell(core);
}

/* More log than that costs more than a snapshot. */
static uint64_t max_retained(const struct dbr_core *core)
{
    uint64_t databases = core->disk->measured.databases;
    if (core->config.max_retained_log != 0) {
        return core->config.max_retained_log;
    }
    return databases > DBR_DISK_RETAINED_MIN ? databases : DBR_DISK_RETAINED_MIN;
}

void dbr_disk_part_tell(struct dbr_core *core)
{
    const struct dbr_disk *disk = &core->disk->measured;
    bool is_full = disk->is_full || core->short_of == DEBROS_ENOSPC;
    /* The leader counts the changes that wait in tmp/ itself. */
    const struct dbr_disk_room room = {.free_bytes = disk->room + disk->temporary,
                                       .reserve_bytes = disk->reserve,
                                       .index = disk->index,
                                       .is_full = is_full};
    const struct dbr_retention_limits limits = {
        .max_bytes = max_retained(core),
        .room_bytes =
            !is_full && disk->room > disk->reserve ? disk->room - disk->reserve : 0};
    if (core->consensus != NULL) {
        dbr_consensus_set_room(core->consensus, &room, &limits);
    }
}

dbr_time dbr_disk_part_deadline(const struct dbr_core *core)
{
    return core->is_stopping || core->is_fatal ? DBR_TIME_NEVER : core->disk->measure_at;
}

void dbr_disk_part_expire(struct dbr_core *core, dbr_time now)
{
    if (dbr_disk_part_deadline(core) <= now) {
        core->disk->measure_at = DBR_TIME_NEVER;
        dbr_applier_job(core, DBR_APPLY_MEASURE, 0, 0);
    }
}
