/* The bottom of the VFS: writes bytes, and keeps count of sizes and errors. */
#include "base/check.h"
#include "vfs/frozen.h"
#include "vfs/internal.h"
#include "vfs/meter.h"

/* SQLite does not say which connection opens a temporary file, or asks for the time. */
static _Thread_local struct dbr_vfs_thread *entered;

void dbr_vfs_enter(struct dbr_vfs_thread *state)
{
    dbr_assert(entered == NULL);
    entered = state;
}

void dbr_vfs_leave(void)
{
    entered = NULL;
}

struct dbr_vfs_thread *dbr_vfs_state(struct dbr_vfs *vfs)
{
    return entered != NULL ? entered : &vfs->state;
}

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
    if (file->is_metered) {
        dbr_meter_add_temp((int64_t)(size - file->size));
        dbr_spill_resize(file, size, dbr_meter_spill());
    }
    file->size = size;
}

/* After a failure the file stays as it is, and stays counted. */
void dbr_vfs_trim_journals(struct dbr_spill *spill)
{
    struct dbr_fs *fs = spill->vfs->fs;
    struct vfs_file *next = NULL;
    for (struct vfs_file *file = spill->files; file != NULL; file = next) {
        next = file->next;
        if (file->is_subjournal && file->size > DBR_SPILL_JOURNAL_KEPT &&
            fs->ops->truncate(fs, file->file, 0) == 0) {
            dbr_vfs_set_size(file, 0);
        }
    }
}

int dbr_vfs_write_bytes(struct vfs_file *file, const void *data, size_t len,
                        uint64_t offset)
{
    int err = dbr_frozen_write(file, data, len, offset);
    uint64_t end = offset + len;
    if (err == 0 && end > file->size) {
        dbr_vfs_set_size(file, end);
    }
    file->dirty_from = offset < file->dirty_from ? offset : file->dirty_from;
    file->dirty_to = end > file->dirty_to ? end : file->dirty_to;
    return err;
}
