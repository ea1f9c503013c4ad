#include "directory/own_disk.h"

#include "directory/state.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/advertised.h"

#define REPLICA_BYTES (64U << 20) /* that an empty one may take */
#define SLOW_MS       600000U

/* A new replica leaves when the mark is set, and its folder frees the room again. So the
 * mark stays until the replica would fit. Else it would come and go for ever. */
static void need_free(struct dbr_own_disk *own, uint64_t bytes, dbr_time now)
{
    if (own->needed_until <= now || own->needed_free < bytes) {
        own->needed_free = bytes;
    }
    own->needed_until = dbr_time_add(now, DBR_OWN_DISK_NEEDED_MS);
}

/* What the replica takes of the disk, if it has not voted yet; else 0. */
static uint64_t size_if_new(const struct dbr_core *core, const struct dbr_group *group,
                            const struct dbr_replica_status *replica)
{
    const struct dbr_directory_group *row =
        dbr_directory_find(&core->directory->table, dbr_group_id(group));
    if (row == NULL || dbr_group_server(group) <= row->voted) {
        return 0;
    }
    const struct dbr_disk *disk = replica->disk;
    return replica->snapshot.in_total + disk->databases + disk->wal + disk->excess_log +
           REPLICA_BYTES;
}

void dbr_own_disk_look(struct dbr_core *core, dbr_time now)
{
    struct dbr_own_disk *own = &core->directory->disk;
    struct dbr_advertised_addrs *told = core->advertised;
    struct dbr_replica_status replica;
    dbr_group_replica_status(core->group, &replica);
    const struct dbr_disk disk = *replica.disk;
    uint64_t margin = disk.reserve < REPLICA_BYTES ? disk.reserve : REPLICA_BYTES;
    uint64_t needed = disk.reserve + (told->lacks_room ? 2 * margin : margin);
    uint64_t new_bytes = 0;
    DBR_FOREACH_GROUP(group, core)
    {
        dbr_group_replica_status(group, &replica);
        needed += replica.disk->owed;
        new_bytes += size_if_new(core, group, &replica);
        if (replica.snapshot.in_missing > 0) { /* `disk.free` is from another moment */
            need_free(own,
                      replica.snapshot.in_free + replica.snapshot.in_missing +
                          replica.snapshot.in_done + REPLICA_BYTES,
                      now);
        }
        own->slow_until =
            replica.has_bad_disk ? dbr_time_add(now, SLOW_MS) : own->slow_until;
    }
    if (new_bytes > 0 && disk.free < needed) {
        need_free(own, needed + new_bytes, now);
    }
    bool lacks_room = disk.is_full || disk.free < needed ||
                      (now < own->needed_until && disk.free < own->needed_free);
    bool is_slow = now < own->slow_until;
    if (lacks_room != told->lacks_room || is_slow != told->has_slow_disk) {
        told->lacks_room = lacks_room;
        told->has_slow_disk = is_slow;
        told->announce_at = now;
        dbr_wake_all(core);
    }
}
