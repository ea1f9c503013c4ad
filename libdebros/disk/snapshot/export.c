#include "snapshot/export.h"

#include <inttypes.h>

#include "base/detail.h"
#include "base/exhaustion.h"
#include "snapshot/internal.h"
#include "vfs/frozen.h"
#include "vfs/vfs.h"

void dbr_snapshot_export_path(char out[DBR_PATH_MAX], uint64_t number, debros_bytes ns)
{
    dbr_path_format(out, DBR_VFS_TEMPORARY "/move-%" PRIx64 "-%.*s", number, (int)ns.len,
                    (const char *)ns.data);
}

/* The bytes from `from` to `to` of one database. */
struct piece {
    struct dbr_frozen *frozen;
    size_t number;
    uint64_t from;
    uint64_t to;
};

static int write_pages(struct dbr_snapshot_store *store, struct dbr_file *file,
                       const struct piece *piece)
{
    uint8_t *buffer = dbr_snapshot_buffer(store);
    int err = buffer != NULL ? 0 : DEBROS_ENOMEM;
    for (uint64_t at = piece->from; err == 0 && at < piece->to;) {
        size_t len = 0;
        for (; err == 0 && len < DBR_SNAPSHOT_BUFFER && at + len < piece->to;
             len += DBR_PAGE_SIZE) {
            uint32_t page = (uint32_t)((at + len) / DBR_PAGE_SIZE) + 1;
            err = dbr_frozen_read(piece->frozen, piece->number, page, buffer + len);
        }
        if (err == 0 && at == 0) {
            dbr_page_guard(buffer, 1);
        }
        err = err != 0 ? err : store->fs->ops->write(store->fs, file, buffer, len, at);
        at += len;
    }
    return err;
}

static int copy(struct dbr_snapshot_store *store, const char *path,
                const struct piece *piece)
{
    struct dbr_fs *fs = store->fs;
    struct dbr_file *file = NULL;
    int err = dbr_vfs_has_room(store->config.vfs, piece->to - piece->from)
                  ? dbr_fs_open(fs, &file, path, DBR_FS_CREATE)
                  : DEBROS_ENOSPC;
    if (err != 0) {
        return err;
    }
    err = write_pages(store, file, piece);
    err = err != 0 ? err : fs->ops->sync(fs, file);
    fs->ops->close(fs, file);
    return err;
}

int dbr_snapshot_export_step(struct dbr_snapshot_store *store, struct dbr_frozen *frozen,
                             const struct dbr_descriptor_file *files, size_t n_files,
                             struct dbr_bulk_job *job)
{
    struct piece piece = {.frozen = frozen, .from = job->offset};
    uint64_t step = (store->config.bulk_step / DBR_PAGE_SIZE + 1) * DBR_PAGE_SIZE;
    char path[DBR_PATH_MAX];
    while (piece.number < n_files && piece.from >= files[piece.number].size) {
        piece.from -= files[piece.number++].size;
    }
    job->done = piece.number == n_files;
    if (job->done) {
        return 0;
    }
    const struct dbr_descriptor_file *file = &files[piece.number];
    piece.to = file->size - piece.from > step ? piece.from + step : file->size;
    job->offset += piece.to - piece.from;
    dbr_snapshot_export_path(path, job->freeze, dbr_bytes_str(file->name));
    int err = copy(store, path, &piece);
    if (err == DEBROS_ENOTFOUND && dbr_frozen_status(frozen) != 0) {
        err = dbr_frozen_status(frozen);
    }
    return err == 0 ? 0
                    : dbr_detail_set(&job->detail, err,
                                     "the namespace %s cannot be copied: %s", file->name,
                                     err == DEBROS_EIO
                                         ? "a page is damaged, or the disk has failed; "
                                           "see `debros cluster verify`"
                                         : dbr_exhaustion_text(err));
}

void dbr_snapshot_export_remove(struct dbr_snapshot_store *store, uint64_t number,
                                const struct dbr_descriptor_file *files, size_t n_files)
{
    char path[DBR_PATH_MAX];
    for (size_t i = 0; i < n_files; i++) {
        dbr_snapshot_export_path(path, number, dbr_bytes_str(files[i].name));
        (void)store->fs->ops->remove(store->fs, path);
    }
}
