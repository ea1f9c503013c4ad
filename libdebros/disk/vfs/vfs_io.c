/* The bottom of the VFS: writes bytes, and keeps count of sizes and errors. */
#include "vfs/frozen.h"
#include "vfs/internal.h"
#include "vfs/leftovers.h"
#include "vfs/meter.h"

int dbr_vfs_failure(struct vfs_side *side, int err, int code)
{
    atomic_store(&side->last_error, err);
    if (side->applier && dbr_vfs_state(side->vfs)->error == 0) {
        dbr_vfs_state(side->vfs)->error = err;
    }
    return err == DEBROS_ENOSPC   ? SQLITE_FULL
           : err == DEBROS_ENOMEM ? SQLITE_IOERR_NOMEM
                                  : code;
}

void dbr_vfs_set_size(struct vfs_file *file, uint64_t size)
{
    if (file->kind == VFS_TEMPORARY) {
        atomic_fetch_add(&file->side->temporary_size, size - file->size);
    }
    if (size < file->size || size == 0) {
        dbr_temp_sums_cut(&file->sums, size);
    }
    if (file->is_metered) {
        dbr_meter_add_temp((int64_t)(size - file->size));
        dbr_spill_resize(file, size, dbr_meter_spill());
    }
    file->size = size;
}

int dbr_vfs_write_bytes(struct vfs_file *file, const void *data, size_t len,
                        uint64_t offset)
{
    if (file->kind == VFS_DATABASE) {
        (void)dbr_leftovers_cut_pages(file, UINT64_MAX);
    }
    int err = file->kind == VFS_TEMPORARY
                  ? dbr_temp_sums_write(&file->sums, file->side->vfs->fs, file->file,
                                        dbr_bytes(data, len), offset)
                  : dbr_frozen_write(file, data, len, offset);
    uint64_t end = offset + len;
    if (err == 0 && end > file->size) {
        dbr_vfs_set_size(file, end);
    }
    file->dirty_from = offset < file->dirty_from ? offset : file->dirty_from;
    file->dirty_to = end > file->dirty_to ? end : file->dirty_to;
    return err;
}
