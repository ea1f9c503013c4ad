#include "disk.h"

#include "db/pages.h"
#include "internal.h"

#define MEASURE_MS    20 /* between two measurements: each visits all namespaces */
#define FULL_BYTES    (1u << 20)
#define UNKNOWN_BYTES ((uint64_t)1 << 60) /* of a file system that does not tell */

static uint64_t at_most(uint64_t value, uint64_t max)
{
    return value < max ? value : max;
}

/* Some file systems in user space say that they have no size. */
static struct dbr_fs_space space_of(struct dbr_fs *fs)
{
    struct dbr_fs_space space;
    if (fs->ops->space(fs, &space) != 0 || space.total == 0) {
        return (struct dbr_fs_space){.free = UNKNOWN_BYTES, .total = UNKNOWN_BYTES};
    }
    space.free = at_most(space.free, UNKNOWN_BYTES);
    return space;
}

uint64_t dbr_disk_reserve(uint64_t total)
{
    uint64_t least = at_most(DBR_DISK_RESERVE_MIN, total / 8 + 1);
    return total / 20 > least ? at_most(total / 20, DBR_DISK_RESERVE_MAX) : least;
}

size_t dbr_disk_segment_size(struct dbr_fs *fs, size_t wanted)
{
    uint64_t n = space_of(fs).total / 32 / DBR_DISK_SEGMENT_MIN;
    return (size_t)at_most(wanted, (n > 0 ? n : 1) * DBR_DISK_SEGMENT_MIN);
}

/* What the files will still take without any new change: the log grows to its usual
 * size, and checkpoints move new pages to the databases. */
static uint64_t count_owed(const struct dbr_store *store)
{
    uint64_t owed = store->config.log_bytes + 2 * (uint64_t)store->config.segment_size;
    for (const struct dbr_namespace *ns = store->namespaces; ns != NULL;
         ns = ns->hh.next) {
        owed += ns->db->wal_pages > 0 ? dbr_pages_missing_bytes(dbr_pages_of(ns->db)) : 0;
    }
    return owed;
}

void dbr_disk_measure(struct dbr_store *store, bool must)
{
    const struct dbr_store_config *config = &store->config;
    int64_t now_ms = config->now_ms != NULL ? config->now_ms(config->clock_data) : 0;
    if (!must && config->now_ms != NULL && now_ms - store->measured_ms < MEASURE_MS) {
        return;
    }
    struct dbr_fs_space space = space_of(store->fs);
    uint64_t usable = space.free + dbr_log_size(store->log);
    uint64_t owed = count_owed(store);
    uint64_t reserve =
        config->disk_reserve != 0 ? config->disk_reserve : dbr_disk_reserve(space.total);
    store->measured_ms = now_ms;
    store->disk = (struct dbr_disk){
        .room = usable > owed ? usable - owed : 0,
        .temporary = dbr_vfs_temporary_size(store->vfs),
        .reserve = reserve,
        .databases = dbr_vfs_size(store->vfs),
        .index = atomic_load(&store->applied),
        .is_full = space.free < at_most(FULL_BYTES, reserve / 8)};
}

struct dbr_disk dbr_store_disk(const struct dbr_store *store)
{
    return store->disk;
}
