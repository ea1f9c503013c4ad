#include "directory/own_disk.h"

#include "core/frame.h"
#include "core/groups.h"
#include "core/wake.h"
#include "directory/state.h"
#include "group/status.h"
#include "membership/advertised.h"

#define REPLICA_BYTES (64U << 20) /* that an empty one may take */
#define NEEDED_MS     3600000U
#define SLOW_MS       600000U

void dbr_own_disk_look(struct dbr_core *core, dbr_time now)
{
    struct dbr_own_disk *own = &core->directory->disk;
    struct dbr_advertised_addrs *told = core->advertised;
    struct dbr_replica_status replica;
    dbr_group_replica_status(core->group, &replica);
    const struct dbr_disk disk = *replica.disk;
    uint64_t margin = disk.reserve < REPLICA_BYTES ? disk.reserve : REPLICA_BYTES;
    uint64_t needed = disk.reserve + (told->lacks_room ? 2 * margin : margin);
    DBR_FOREACH_GROUP(group, core)
    {
        dbr_group_replica_status(group, &replica);
        needed += replica.disk->owed;
        if (replica.snapshot.in_missing > 0) { /* its folder will go, and free some */
            own->needed_free = disk.free + replica.snapshot.in_missing +
                               replica.snapshot.in_done + REPLICA_BYTES;
            own->needed_until = dbr_time_add(now, NEEDED_MS);
        }
        own->slow_until =
            replica.has_bad_disk ? dbr_time_add(now, SLOW_MS) : own->slow_until;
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
