#include "disk.h"

#include <inttypes.h>

#include "base/detail.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "vfs/page.h"
#include "vfs/scratch.h"
#include "vfs/spill.h"
#include "store/write/hold.h"
#include "store/write/proposed.h"
#include "vfs/wal_dirty.h"

#define LOOK_MS       500 /* between two looks at the permissions */
#define MEASURE_MS    20  /* between two measurements: each visits all open ones */
#define PAGE_OVERHEAD 32u /* bytes of its frame in the WAL, or of its head in the log */
#define FRAME_SIZE    (DBR_PAGE_SIZE + 24u)
#define MOVE_BYTES    (1280u << 10) /* that are in tmp/ and in the WAL at the same time */
#define DIRTY_SHARE   8u            /* of the room for ordinary writes */
#define LOG_SHARE     64u           /* of the same, at a start */
#define FULL_BYTES    (1u << 20)
#define UNKNOWN_BYTES ((uint64_t)1 << 60) /* of a file system that does not tell */

static uint64_t at_most(uint64_t value, uint64_t max)
{
    return value < max ? value : max;
}

static uint64_t at_least(uint64_t value, uint64_t min)
{
    return value > min ? value : min;
}

static uint64_t less(uint64_t bytes, uint64_t taken)
{
    return bytes > taken ? bytes - taken : 0;
}

/* Some file systems in user space say that they have no size. */
static struct dbr_fs_space space_of(struct dbr_fs *fs)
{
    struct dbr_fs_space space;
    if (dbr_fs_room(fs, &space) != 0 || space.total == 0) {
        return (struct dbr_fs_space){.free = UNKNOWN_BYTES, .total = UNKNOWN_BYTES};
    }
    space.free = at_most(space.free, UNKNOWN_BYTES);
    return space;
}

uint64_t dbr_disk_reserve(uint64_t given, uint64_t total)
{
    if (given != 0) {
        return given;
    }
    uint64_t least = at_most(DBR_DISK_RESERVE_MIN, total / 8 + 1);
    return total / 20 > least ? at_most(total / 20, DBR_DISK_RESERVE_MAX) : least;
}

size_t dbr_disk_segment_size(struct dbr_fs *fs, size_t wanted)
{
    uint64_t n = space_of(fs).total / 32 / DBR_DISK_SEGMENT_MIN;
    return (size_t)at_most(wanted, (n > 0 ? n : 1) * DBR_DISK_SEGMENT_MIN);
}

static uint64_t reserve_of(const struct dbr_store_config *config,
                           struct dbr_fs_space space)
{
    return dbr_disk_reserve(config->disk_reserve, space.total);
}

size_t dbr_disk_log_bytes(const struct dbr_store_config *config, uint64_t max_retained)
{
    struct dbr_fs_space space = space_of(config->fs);
    uint64_t bytes = less(space.free, reserve_of(config, space)) / LOG_SHARE;
    bytes = max_retained != 0 ? at_most(bytes, max_retained) : bytes;
    return (size_t)at_least(at_most(bytes, DBR_DISK_LOG_MAX), config->log_bytes);
}

static bool is_short(const struct dbr_store_config *config, const struct dbr_log *log,
                     struct dbr_fs_space space)
{
    return space.free < at_most(reserve_of(config, space), DBR_DISK_RESERVE_MIN) +
                            2 * (uint64_t)dbr_log_segment_size(log);
}

bool dbr_disk_is_short(const struct dbr_store_config *config, const struct dbr_log *log)
{
    return is_short(config, log, space_of(config->fs));
}

/* The bytes of its WAL that shrink.c gives back when the namespace is idle. */
static uint64_t excess_wal(const struct dbr_namespace *ns)
{
    uint64_t bytes = dbr_pages_wal_bytes(dbr_pages_of(ns->db));
    return bytes > DBR_DISK_IDLE_WAL && !dbr_namespace_is_staged(ns) ? bytes : 0;
}

static void count_databases(struct dbr_disk *disk, const struct dbr_store *store)
{
    bool is_unpaged = !dbr_level_replicates_pages(store->feature_level);
    disk->unpaged = is_unpaged ? store->idle.largest : 0;
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        uint32_t n = 0;
        if (ns->db != NULL) {
            dbr_pages_catch_up(dbr_pages_of(ns->db));
            ns->noted.wal = dbr_pages_wal_bytes(dbr_pages_of(ns->db));
        }
        disk->wal += ns->noted.wal;
        if (ns->hold != NULL) { /* its temporary files stay */
            disk->owed += ns->hold->missing_bytes;
            disk->temporary = 0;
            continue;
        }
        dbr_assert(ns->db != NULL); /* only a hold takes it away */
        struct dbr_pages *pages = dbr_pages_of(ns->db);
        if (dbr_wal_has_dirty(&pages->wal) || ns->db->wal_pages > 0) {
            disk->owed +=
                dbr_pages_missing_bytes(pages) + dbr_wal_owed_bytes(&pages->wal);
        }
        disk->excess_wal += excess_wal(ns);
        if (ns->db->trial != 0) { /* an open transaction keeps its files */
            disk->temporary = 0;
        }
        if (is_unpaged) {
            (void)dbr_pages_count(dbr_pages_of(ns->db), DBR_PAGES_COMMITTED, &n);
        }
        disk->unpaged = at_least((uint64_t)n * DBR_PAGE_SIZE, disk->unpaged);
    }
}

/* Ordinary writes stop at the reserve: sql/write/room.h. Deletions go on, and they need a
 * journal. So a namespace can always have small temporary files. */
static void share_room(const struct dbr_store *store)
{
    const struct dbr_disk *disk = &store->disk;
    size_t n = atomic_load(&store->slots->n_stores) - 1; /* each has a namespace */
    for (const struct dbr_namespace *ns = store->namespaces; ns != NULL && n < 2;
         ns = ns->hh.next) {
        n += ns->name[0] != '_';
    }
    dbr_spill_set_room(store->vfs, n > 1 ? disk->reserve + disk->owed : 0,
                       at_most(disk->reserve, DBR_DISK_SMALL_TEMP));
}

/* The dirty pages need their room later, when others may have taken it.
 * Each store of the node has an equal part of the memory and of the room. */
static void limit_dirty(const struct dbr_store *store)
{
    struct dbr_dirty_pool *pool = dbr_vfs_dirty_pool(store->vfs);
    uint64_t room = less(store->disk.free, store->disk.reserve + store->disk.owed);
    size_t n = atomic_load(&store->slots->n_stores);
    pool->max = store->config.dirty_pages / n;
    pool->allowed = (size_t)at_most(room / n / DIRTY_SHARE / DBR_PAGE_SIZE, pool->max);
}

/* The open files still work, but the next segment or checkpoint will wait. */
static bool has_closed_folder(struct dbr_store *store, int64_t now_ms)
{
    return now_ms / LOOK_MS == store->measured_ms / LOOK_MS
               ? store->disk.is_denied
               : dbr_fs_is_denied(store->fs, DBR_LOG_FOLDER, 0, NULL) ||
                     dbr_fs_is_denied(store->fs, DBR_DB_FOLDER, 0, NULL);
}

void dbr_disk_measure(struct dbr_store *store, bool must)
{
    const struct dbr_store_config *config = &store->config;
    int64_t now_ms = config->now_ms != NULL ? config->now_ms(config->clock_data) : 0;
    if (!must && config->now_ms != NULL && now_ms - store->measured_ms < MEASURE_MS) {
        return;
    }
    struct dbr_fs_space space = space_of(store->fs);
    uint64_t log = dbr_log_size(store->log);
    uint64_t usual = config->log_bytes + 2 * (uint64_t)dbr_log_segment_size(store->log);
    uint64_t reserve = reserve_of(config, space);
    struct dbr_log_loss loss = dbr_log_look(store->log);
    bool is_denied = has_closed_folder(store, now_ms);
    store->measured_ms = now_ms;
    store->disk =
        (struct dbr_disk){.free = space.free,
                          .excess_log = at_least(log, usual) - usual,
                          .owed = at_least(log, usual) - log,
                          .temporary = dbr_vfs_temporary_size(store->vfs),
                          .reserve = reserve,
                          .databases = dbr_store_size(store),
                          .index = atomic_load(&store->applied),
                          .lost_below = loss.below,
                          .lacks_log = loss.is_lost,
                          .is_denied = is_denied,
                          .is_full = space.free < at_most(FULL_BYTES, reserve / 16)};
    count_databases(&store->disk, store);
    dbr_vfs_keep_free(store->vfs, reserve / DBR_DISK_KEPT_SHARE);
    share_room(store);
    limit_dirty(store);
    dbr_log_set_short(store->log, is_short(config, store->log, space));
}

/* The bytes of the log, where they are not all known yet. */
static uint64_t estimate_log(const struct dbr_store *store, uint64_t pages)
{
    uint64_t bytes = pages;
    for (const struct dbr_change *c = store->encoding.proposed->changes.first; c != NULL;
         c = c->next) {
        bytes += c->size;
    }
    return bytes;
}

/* The pages are in the log, and in tmp/ or in the WAL. New ones go to the database before
 * the log and the WAL are cut. */
struct dbr_room_need dbr_disk_need(const struct dbr_store *store, uint64_t index,
                                   const struct dbr_apply_job *job)
{
    struct dbr_room_need need = {0};
    uint64_t pages = 0;
    uint64_t log = 0;
    for (const struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        struct dbr_pages *below = ns->proposed_at < index ? NULL : dbr_pages_of(ns->db);
        const struct dbr_proposal *p =
            below != NULL ? dbr_proposals_find(below, index) : NULL;
        uint32_t n_before = 0;
        if (p != NULL) {
            (void)dbr_pages_count(below, index, &n_before);
            pages += (uint64_t)(ns->image_at == index ? p->n_pages : p->pages.n);
            need.growth += (at_least(p->n_pages, n_before) - n_before) * DBR_PAGE_SIZE;
        }
    }
    pages *= DBR_PAGE_SIZE + PAGE_OVERHEAD;
    for (const struct dbr_apply_part *part = job->write.parts; part != NULL;
         part = part->next) {
        log += part->data.len;
    }
    need.bytes =
        (job->write.has_more ? estimate_log(store, pages) : log) + pages + need.growth;
    return need;
}

struct dbr_room_need dbr_disk_need_of_stage(const struct dbr_staged *staged)
{
    uint64_t growth = less(staged->n_pages, staged->n_before) * DBR_PAGE_SIZE;
    return (struct dbr_room_need){
        .bytes = at_least((uint64_t)staged->n_staged * FRAME_SIZE, growth),
        .growth = growth};
}

bool dbr_disk_fits_checkpoint(const struct dbr_store *store,
                              const struct dbr_namespace *ns)
{
    uint64_t missing = dbr_pages_missing_bytes(dbr_pages_of(ns->db));
    return missing == 0 || missing <= space_of(store->fs).free;
}

bool dbr_disk_is_wal_large(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    uint64_t bytes = dbr_pages_wal_bytes(dbr_pages_of(ns->db));
    bool is_for_thread = ns->wal.staged_end != 0 && store->config.checkpoint_pages != 0;
    return !is_for_thread && bytes > store->disk.free / 4 + DBR_DISK_IDLE_WAL;
}

/* The pages are in tmp/ first, and then in the WAL, whose file may have room for them. */
static uint64_t need_of_incoming(const struct dbr_namespace *ns)
{
    uint64_t bytes = ns->incoming.n_pages * FRAME_SIZE;
    uint64_t unused = less(dbr_pages_wal_bytes(dbr_pages_of(ns->db)),
                           (uint64_t)ns->db->wal_pages * FRAME_SIZE);
    uint64_t waiting = less(bytes, DBR_SCRATCH_MEMORY);
    return at_least(less(bytes, unused), waiting) + (waiting > 0 ? MOVE_BYTES : 0);
}

uint64_t dbr_disk_missing(const struct dbr_store *store)
{
    uint64_t need = 0;
    for (const struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        need += ns->incoming.n_pages > 0 ? need_of_incoming(ns) : 0;
        need += ns->db != NULL ? dbr_wal_owed_bytes(&dbr_pages_of(ns->db)->wal) : 0;
    }
    return less(need, space_of(store->fs).free + dbr_vfs_temporary_size(store->vfs));
}

/* With what it takes to cut the log afterwards, and to delete data. */
int dbr_disk_explain(const struct dbr_store *store, debros_detail *detail)
{
    return dbr_detail_set(detail, DEBROS_ENOSPC,
                          "no space left in '%s': a committed write needs at least "
                          "%" PRIu64 " bytes more",
                          store->fs->root, dbr_disk_missing(store) + 2 * FULL_BYTES);
}

size_t dbr_store_log_bytes(const struct dbr_store *store)
{
    return store->config.log_bytes;
}

struct dbr_disk dbr_store_disk(const struct dbr_store *store)
{
    struct dbr_disk disk = store->disk;
    for (const struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        disk.has_fault = disk.has_fault || dbr_namespace_has_fault(ns);
    }
    return disk;
}
