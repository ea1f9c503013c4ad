#include "internal.h"

#include "base/detail.h"
#include "base/failpoint.h"

#define SPARE_PATH DBR_LOG_FOLDER "/spare"
#define ZERO_STEP  65536u     /* bytes of one write */
#define ZERO_MIN   65536u     /* zeroed after each batch at least */
#define ZERO_MAX   (1u << 20) /* and at most */
#define SYNC_EVERY (1u << 20) /* bytes that may wait for a sync */
#define BLOCK      4096u

/* So many bytes are zeroed for each written one. The answers of a batch wait for that. A
 * large factor delays few batches, and the others find the spare ready. */
#define ZERO_FACTOR 64u

static int spare_open(struct dbr_log *log)
{
    DBR_FAILPOINT("log.log_spare.spare_open");
    log->spare.given_up = false;
    if (log->spare.file != NULL) {
        return 0;
    }
    struct dbr_file *file = NULL;
    int err = log->fs->ops->open(log->fs, &file, SPARE_PATH, DBR_FS_CREATE);
    if (err == 0) {
        /* What an earlier life left in it is not known to be zero. */
        err = log->fs->ops->truncate(log->fs, file, 0);
        if (err != 0) {
            log->fs->ops->close(log->fs, file);
            return err;
        }
        log->spare = (struct dbr_log_spare){.file = file};
    }
    return err;
}

/* Zeroes up to `size` bytes in all, syncing often so that no sync is long. */
static int spare_fill(struct dbr_log *log, uint64_t size)
{
    DBR_FAILPOINT("log.log_spare.spare_fill");
    static const uint8_t zeroes[ZERO_STEP];
    struct dbr_log_spare *spare = &log->spare;
    int err = 0;
    while (err == 0 && spare->zeroed < size) {
        uint64_t left = size - spare->zeroed;
        size_t step = left < ZERO_STEP ? (size_t)left : ZERO_STEP;
        err = log->fs->ops->write(log->fs, spare->file, zeroes, step, spare->zeroed);
        spare->zeroed += err == 0 ? step : 0;
    }
    bool whole = spare->zeroed >= log->segment_size;
    if (err == 0 && (spare->zeroed - spare->synced >= SYNC_EVERY ||
                     (whole && spare->synced < spare->zeroed))) {
        err = log->fs->ops->sync(log->fs, spare->file);
        spare->synced = err == 0 ? spare->zeroed : spare->synced;
    }
    return err;
}

void dbr_log_spare_step(struct dbr_log *log, size_t written)
{
    if (log->spare.given_up || atomic_load(&log->is_short) ||
        (log->spare.file != NULL && log->spare.synced >= log->segment_size)) {
        return;
    }
    uint64_t more =
        written < ZERO_MAX / ZERO_FACTOR ? ZERO_FACTOR * (uint64_t)written : ZERO_MAX;
    more = more < ZERO_MIN ? ZERO_MIN : more;
    int err = spare_open(log);
    if (err == 0) {
        uint64_t target = log->spare.zeroed + more;
        err = spare_fill(log, target < log->segment_size ? target : log->segment_size);
    }
    if (err != 0) {
        /* Nothing depends on it yet: the batch that needs it reports. */
        dbr_log_spare_drop(log);
        log->spare.given_up = true;
    }
}

static uint64_t whole_blocks(uint64_t bytes)
{
    return (bytes + BLOCK - 1) / BLOCK * BLOCK;
}

/* The batch may be the one that lets old segments go, so it must fit if it can. */
static uint64_t size_for(struct dbr_log *log, size_t needed)
{
    struct dbr_fs_space space;
    uint64_t size = log->segment_size;
    if (atomic_load(&log->is_short) &&
        log->fs->ops->space(log->fs, DBR_LOG_FOLDER, &space) == 0) {
        uint64_t more = space.free > needed ? (space.free - needed) / 4 : 0;
        more = more < DBR_LOG_LEAN ? more : DBR_LOG_LEAN;
        uint64_t lean = whole_blocks(needed + more);
        size = lean < size ? lean : size;
    }
    return needed > size ? needed : size;
}

int dbr_log_spare_take(struct dbr_log *log, struct dbr_file **out, uint64_t *size,
                       uint64_t number, size_t needed)
{
    DBR_FAILPOINT("log.log_spare.take");
    char path[DBR_PATH_MAX];
    const struct dbr_fs_ops *ops = log->fs->ops;
    uint64_t target = size_for(log, needed);
    if (log->spare.file != NULL &&
        ops->find_file(log->fs, log->spare.file, SPARE_PATH) == DEBROS_ENOTFOUND) {
        dbr_log_spare_drop(log); /* another program has deleted or replaced it */
    }
    int err = spare_open(log);
    if (err == DEBROS_ENOTFOUND) { /* log/ was deleted, and dbr_log_look() tells that */
        err = dbr_fs_make_again(log->fs, DBR_LOG_FOLDER);
        err = err == 0 ? spare_open(log) : err;
    }
    if (err == 0) {
        err = spare_fill(log, target);
    }
    if (err == 0 && log->spare.synced < log->spare.zeroed) {
        err = ops->sync(log->fs, log->spare.file);
    }
    if (err != 0) {
        dbr_log_spare_drop(log);
        return err;
    }
    dbr_log_path(path, number);
    err = ops->rename(log->fs, SPARE_PATH, path);
    if (err != 0) {
        dbr_log_spare_drop(log);
        return err;
    }
    struct dbr_file *file = log->spare.file;
    *size = log->spare.zeroed;
    log->spare = (struct dbr_log_spare){0};
    err = ops->sync_dir(log->fs, DBR_LOG_FOLDER);
    if (err != 0) {
        ops->close(log->fs, file); /* the next attempt renames over it */
        return err;
    }
    *out = file;
    return 0;
}

void dbr_log_spare_drop(struct dbr_log *log)
{
    if (log->spare.file != NULL) {
        log->fs->ops->close(log->fs, log->spare.file);
        log->spare = (struct dbr_log_spare){0};
    }
    (void)log->fs->ops->remove(log->fs, SPARE_PATH);
}

void dbr_log_set_short(struct dbr_log *log, bool is_short)
{
    atomic_store(&log->is_short, is_short);
}

/* Only zeroes go, so a crash may leave either size. */
int dbr_log_cut_unused(struct dbr_log *log, debros_detail *detail)
{
    uint64_t size = whole_blocks(log->offset + DBR_LOG_LEAN);
    if (log->file == NULL || size >= log->size) {
        return 0;
    }
    struct dbr_log_segment *last = &log->segments[log->n_segments - 1];
    int err = log->fs->ops->truncate(log->fs, log->file, size);
    if (err == 0) {
        log->segments_size -= log->size - size;
        last->size = log->size = size;
        atomic_store(&log->total_size, log->segments_size);
        err = dbr_log_vote_settle(log);
    }
    if (err == DEBROS_ENOSPC) {
        return 0; /* a file system that copies on write needs room even for that */
    }
    if (err != 0) {
        char path[DBR_PATH_MAX];
        dbr_log_path(path, last->number);
        return dbr_detail_set(detail, err, "%s/%s: cannot be cut: %s", log->fs->root,
                              path, debros_strerror(err));
    }
    return 0;
}
