/* One open file of SQLite's: a database, its WAL, or what outgrows memory. */
#include <inttypes.h>
#include <string.h>

#include "vfs/frozen.h"
#include "vfs/internal.h"
#include "vfs/leftovers.h"
#include "vfs/meter.h"
#include "vfs/sqlite_calls.h"

#define SECTOR_SIZE     4096
#define FILE_HEAD       100U
#define TEMPORARY_TRIES 100

static struct vfs_file *self(sqlite3_file *base)
{
    return (struct vfs_file *)base;
}

static struct dbr_fs *fs_of(const struct vfs_file *file)
{
    return file->side->vfs->fs;
}

/* ---- As SQLite uses it ----------------------------------------------------------- */

/* ENOTFOUND: the file ends before, and the rest of `out` has zeros. */
static int read_bytes(struct vfs_file *file, uint8_t *out, size_t len, uint64_t offset)
{
    int64_t got = dbr_fs_read(fs_of(file), file->file, out, len, offset);
    if (got == DEBROS_EIO && file->node != NULL) {
        bool is_wal = file->kind == VFS_WAL;
        return dbr_vfs_note_damage(file->node, is_wal ? 0 : 1, is_wal, offset);
    }
    if (got >= 0 && (size_t)got < len) {
        memset(out + got, 0, len - (size_t)got);
        return DEBROS_ENOTFOUND;
    }
    return got < 0 ? (int)got : 0;
}

static int read_part(struct vfs_file *file, uint8_t *out, size_t len, uint64_t offset)
{
    uint8_t page[DBR_PAGE_SIZE];
    uint32_t number = (uint32_t)(offset / DBR_PAGE_SIZE) + 1;
    size_t from = (size_t)(offset % DBR_PAGE_SIZE);
    /* SQLite looks at the head of the file when it opens it, and reads page 1 later. */
    if (offset + len <= FILE_HEAD) {
        return read_bytes(file, out, len, offset);
    }
    if (from + len > DBR_PAGE_SIZE) { /* the head has told it a wrong size of pages */
        return dbr_vfs_note_damage(file->node, 1, false, 0);
    }
    int err = dbr_vfs_read_page(file->node, file->file, number, page);
    if (err == 0 || err == DEBROS_ENOTFOUND) {
        memcpy(out, page + from, len);
    }
    return err;
}

static int read_kind(struct vfs_file *file, uint8_t *out, size_t len, uint64_t offset)
{
    if (file->kind == VFS_TEMPORARY) {
        int err =
            dbr_temp_sums_read(&file->sums, fs_of(file), file->file, out, len, offset);
        return err == 0 && offset + len > file->size
                   ? DEBROS_ENOTFOUND
                   : dbr_vfs_note_temporary(file->side->vfs, err);
    }
    if (file->kind == VFS_DATABASE) {
        return len == DBR_PAGE_SIZE && offset % DBR_PAGE_SIZE == 0
                   ? dbr_vfs_read_page(file->node, file->file,
                                       (uint32_t)(offset / DBR_PAGE_SIZE) + 1, out)
                   : read_part(file, out, len, offset);
    }
    uint32_t frame = (uint32_t)(offset / VFS_FRAME) + 1;
    bool is_in_frame = file->kind == VFS_WAL &&
                       offset + len == dbr_vfs_frame_offset(frame) + DBR_PAGE_SIZE;
    if (is_in_frame && len == DBR_PAGE_SIZE) {
        file->read_at = 0;
        return dbr_vfs_read_frame(file->node, file->file, frame, out);
    }
    int err = read_bytes(file, out, len, offset);
    return err == 0 && is_in_frame && len == VFS_FRAME
               ? dbr_vfs_recover_frame(file, out, offset)
               : err;
}

static int read_file(struct vfs_file *file, void *out, int len, sqlite3_int64 offset)
{
    int err = dbr_vfs_write_head(file);
    if (err != 0) {
        return dbr_vfs_failure(file->side, err, SQLITE_IOERR_READ);
    }
    err = read_kind(file, out, (size_t)len, (uint64_t)offset);
    if (err == 0 && file->node != NULL && (len == DBR_PAGE_SIZE || offset == 0)) {
        dbr_page_unguard(out, (size_t)len);
    }
    if (err == 0 || err == DEBROS_ENOTFOUND) {
        return err == 0 ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
    }
    bool is_damaged = err == DEBROS_EIO && file->node != NULL;
    return dbr_vfs_failure(file->side, err,
                           is_damaged ? SQLITE_IOERR_DATA : SQLITE_IOERR_READ);
}

static int file_read(sqlite3_file *base, void *out, int len, sqlite3_int64 offset)
{
    struct vfs_file *file = self(base);
    uint8_t page[DBR_PAGE_SIZE];
    uint64_t wal_offset = 0;
    int rc = dbr_vfs_progress(file);
    if (rc != SQLITE_OK) {
        return rc;
    }
    if (!dbr_vfs_read_dirty(file, out, (size_t)len, (uint64_t)offset, &wal_offset)) {
        return read_file(file, out, len, offset);
    }
    if (wal_offset != 0) {
        bool is_wal = file->kind == VFS_WAL;
        rc = read_file(is_wal ? file : file->partner, page, sizeof(page),
                       (sqlite3_int64)wal_offset);
        memcpy(out, page + (is_wal ? 0 : offset % DBR_PAGE_SIZE), (size_t)len);
    }
    return rc;
}

/* Whether a temporary file may be `end` bytes long. */
static bool may_grow(const struct vfs_file *file, uint64_t end)
{
    const struct vfs_side *side = file->side;
    uint64_t before = atomic_load(&side->temporary_size);
    uint64_t more = end > file->size ? end - file->size : 0;
    uint64_t step = atomic_load(&side->vfs->kept_free) / 4 + 1; /* between two looks */
    return (before + more) / step == before / step ||
           (side->applier && !dbr_vfs_state(side->vfs)->is_proposing) ||
           dbr_vfs_has_room(side->vfs, more);
}

static int write_kind(struct vfs_file *file, const void *data, size_t len,
                      uint64_t offset)
{
    switch (file->kind) {
    case VFS_DATABASE:
        return dbr_vfs_write_page(file, data, len, offset);
    case VFS_WAL:
        return dbr_vfs_write_wal(file, data, len, offset);
    case VFS_TEMPORARY:
        if (!may_grow(file, offset + len)) {
            return DEBROS_ENOSPC;
        }
        return dbr_vfs_note_temporary(file->side->vfs,
                                      dbr_vfs_write_bytes(file, data, len, offset));
    case VFS_OTHER:
        break;
    }
    return dbr_vfs_write_bytes(file, data, len, offset);
}

static int file_write(sqlite3_file *base, const void *data, int len, sqlite3_int64 offset)
{
    struct vfs_file *file = self(base);
    uint64_t end = (uint64_t)offset + (uint64_t)len;
    if (file->is_metered && end > file->size && !dbr_meter_may_spill(end - file->size)) {
        return SQLITE_INTERRUPT; /* the disk is not at fault */
    }
    file->dirty = true;
    int err = write_kind(file, data, (size_t)len, (uint64_t)offset);
    return err == 0 ? SQLITE_OK : dbr_vfs_failure(file->side, err, SQLITE_IOERR_WRITE);
}

static int file_truncate(sqlite3_file *base, sqlite3_int64 size)
{
    struct vfs_file *file = self(base);
    file->dirty = true;
    int err = dbr_vfs_write_head(file);
    if (err == 0 && file->kind == VFS_DATABASE && (uint64_t)size > file->size) {
        err = dbr_vfs_fill(file, (uint64_t)size);
    }
    if (err == 0) {
        err = dbr_frozen_truncate(file, (uint64_t)size);
    }
    dbr_vfs_set_size(file, err == 0 ? (uint64_t)size : file->size);
    return err == 0 ? SQLITE_OK : dbr_vfs_failure(file->side, err, SQLITE_IOERR_TRUNCATE);
}

/* Whether the pages written since the last sync read as they were written. One that the
 * system could not keep may hold what the disk has. */
static bool reads_back(struct vfs_file *file)
{
    uint8_t page[DBR_PAGE_SIZE];
    bool is_wal = file->kind == VFS_WAL;
    uint64_t first = is_wal ? VFS_WAL_HEAD + VFS_FRAME_HEAD : 0;
    uint64_t step = is_wal ? VFS_FRAME : DBR_PAGE_SIZE;
    uint64_t skip = file->dirty_from > first ? (file->dirty_from - first) / step : 0;
    int err = 0;
    for (uint64_t at = first + skip * step;
         err == 0 && at < file->dirty_to && at + sizeof(page) <= file->size; at += step) {
        err = read_kind(file, page, sizeof(page), at);
    }
    dbr_checks_set_met(NULL); /* it is a failed write, and no repair can help */
    return err == 0;
}

/* After a failure SQLite takes what it wrote before for written, and the next sync must
 * cover it; see dbr_fs_write_again(). */
int dbr_vfs_sync_failed(struct vfs_file *file, int err)
{
    int again =
        dbr_fs_write_again(fs_of(file), file->file, file->dirty_from, file->dirty_to);
    return again == 0 && reads_back(file) ? err : DEBROS_EIO;
}

static int sync_bytes(struct vfs_file *file)
{
    struct dbr_fs *fs = fs_of(file);
    int err = fs->ops->sync(fs, file->file);
    if (err == 0) {
        file->dirty_from = UINT64_MAX;
        file->dirty_to = 0;
        return 0;
    }
    bool is_ours = file->kind == VFS_DATABASE || file->kind == VFS_WAL;
    return is_ours && file->side->applier ? dbr_vfs_sync_failed(file, err) : err;
}

int dbr_vfs_sync_file(struct vfs_file *file)
{
    struct dbr_fs *fs = fs_of(file);
    int err = dbr_vfs_write_head(file);
    if (err == 0) {
        err = sync_bytes(file);
    }
    if (err == 0 && file->kind == VFS_DATABASE && file->node->checks != NULL) {
        dbr_checksums_flush(&file->node->checks->checksums);
    }
    if (err == 0 && file->fresh) {
        char folder[DBR_PATH_MAX];
        dbr_path_parent(folder, file->path);
        err = fs->ops->sync_dir(fs, folder);
        if (err == DEBROS_ENOTFOUND && file->node != NULL && file->node->checks != NULL) {
            dbr_checks_lose(file->node->checks); /* no checkpoint counts on it now */
            err = 0;
        }
    }
    if (err == 0) {
        file->dirty = false;
        file->fresh = false;
    }
    return err;
}

static int file_sync(sqlite3_file *base, int flags)
{
    (void)flags;
    int err = self(base)->kind == VFS_TEMPORARY ? 0 : dbr_vfs_sync_file(self(base));
    return err == 0 ? SQLITE_OK
                    : dbr_vfs_failure(self(base)->side, err, SQLITE_IOERR_FSYNC);
}

static int file_size(sqlite3_file *base, sqlite3_int64 *out)
{
    struct vfs_file *file = self(base);
    uint64_t size = 0;
    int err = dbr_vfs_write_head(file);
    if (err == 0) {
        err = file->kind == VFS_DATABASE
                  ? dbr_vfs_database_size(file->node, file->file, &size)
                  : fs_of(file)->ops->size(fs_of(file), file->file, &size);
    }
    *out = (sqlite3_int64)size;
    return err == 0 ? SQLITE_OK : dbr_vfs_failure(file->side, err, SQLITE_IOERR_FSTAT);
}

static int file_control(sqlite3_file *base, int op, void *arg)
{
    if (op == DBR_VFS_SET_PROGRESS) {
        self(base)->progress = *(const struct dbr_vfs_progress *)arg;
        return SQLITE_OK;
    }
    if (op == DBR_VFS_HAS_OLD_WAL) {
        const struct vfs_node *node = self(base)->node;
        struct dbr_vfs *vfs = self(base)->side->vfs;
        dbr_mutex_lock(&vfs->lock);
        bool is_old = node->has_old_wal;
        dbr_mutex_unlock(&vfs->lock);
        *(bool *)arg = is_old && node->stage == NULL && !dbr_vfs_is_staged(self(base));
        return SQLITE_OK;
    }
    return SQLITE_NOTFOUND;
}

static int file_sector_size(sqlite3_file *base)
{
    (void)base;
    return SECTOR_SIZE;
}

static int file_characteristics(sqlite3_file *base)
{
    (void)base;
    return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

static int file_close(sqlite3_file *base)
{
    struct vfs_file *file = self(base);
    (void)dbr_vfs_write_head(file); /* without it, its transaction is applied again */
    if (file->kind == VFS_DATABASE) {
        (void)dbr_vfs_shm_unmap(base, 0);
        (void)dbr_vfs_unlock(base, SQLITE_LOCK_NONE);
    }
    if (file->partner != NULL) {
        file->partner->partner = NULL;
    }
    dbr_vfs_node_release(file);
    if (file->side->applier && file->kind != VFS_TEMPORARY) {
        struct vfs_file **at = &file->side->vfs->files;
        while (*at != file) {
            at = &(*at)->next;
        }
        *at = file->next;
    }
    if (file->kind == VFS_TEMPORARY) {
        dbr_leftovers_close(file);
    } else {
        fs_of(file)->ops->close(fs_of(file), file->file);
    }
    dbr_vfs_set_size(file, 0);
    dbr_vfs_pass_hold(file);
    return SQLITE_OK;
}

static const sqlite3_io_methods file_methods = {
    .iVersion = 2,
    .xClose = file_close,
    .xRead = file_read,
    .xWrite = file_write,
    .xTruncate = file_truncate,
    .xSync = file_sync,
    .xFileSize = file_size,
    .xLock = dbr_vfs_lock,
    .xUnlock = dbr_vfs_unlock,
    .xCheckReservedLock = dbr_vfs_check_reserved,
    .xFileControl = file_control,
    .xSectorSize = file_sector_size,
    .xDeviceCharacteristics = file_characteristics,
    .xShmMap = dbr_vfs_shm_map,
    .xShmLock = dbr_vfs_shm_lock,
    .xShmBarrier = dbr_vfs_shm_barrier,
    .xShmUnmap = dbr_vfs_shm_unmap,
};

/* ---- Opening it -------------------------------------------------------------------- */

static int open_path(struct vfs_file *file, const char *name, int flags)
{
    struct dbr_fs *fs = fs_of(file);
    unsigned how = 0;
    dbr_path_format(file->path, "%s", name);
    if ((flags & SQLITE_OPEN_CREATE) != 0) {
        how |= DBR_FS_CREATE;
        /* Also when it exists: its creator may have died before it synced the folder. */
        file->fresh = true;
    }
    if ((flags & SQLITE_OPEN_READONLY) != 0) {
        how |= DBR_FS_READONLY;
    }
    int err = dbr_fs_open(fs, &file->file, name, how);
    if (err == DEBROS_ENOTFOUND) {
        dbr_vfs_note_missing(file->side->vfs, name);
        return SQLITE_CANTOPEN;
    }
    if (err == 0) {
        /* A file that is taken for shorter than it is would be filled over its pages. */
        err = fs->ops->size(fs, file->file, &file->size);
        if (err != 0) {
            fs->ops->close(fs, file->file);
        }
    }
    return err == 0 ? SQLITE_OK : dbr_vfs_failure(file->side, err, SQLITE_CANTOPEN);
}

/* For sorts and whatever else outgrows the memory that SQLite gives it. The name goes at
 * once, so the file ends with its process; another of our file systems may be about to
 * use the same one. */
static int create_temporary(struct vfs_file *file)
{
    struct dbr_vfs *vfs = file->side->vfs;
    struct dbr_fs *fs = vfs->fs;
    int err = DEBROS_EEXISTS;
    for (int i = 0; err == DEBROS_EEXISTS && i < TEMPORARY_TRIES; i++) {
        dbr_path_format(file->path, DBR_VFS_TEMPORARY "/%" PRIu64,
                        atomic_fetch_add(&vfs->n_temporary, 1));
        err = dbr_fs_open(fs, &file->file, file->path, DBR_FS_CREATE | DBR_FS_EXCLUSIVE);
    }
    if (err == 0) {
        err = dbr_fs_remove_if_there(fs, file->path);
        if (err != 0) {
            fs->ops->close(fs, file->file);
        }
    }
    return err;
}

/* A new file takes the place of a large one. */
static int empty_temporary(struct vfs_file *file)
{
    struct vfs_file other = {.side = file->side};
    if (!dbr_leftovers_is_large(file) || create_temporary(&other) != 0) {
        return fs_of(file)->ops->truncate(fs_of(file), file->file, 0);
    }
    dbr_leftovers_close(file);
    file->file = other.file;
    return 0;
}

/* After a failure the file stays as it is, and stays counted. */
void dbr_vfs_trim_journals(struct dbr_spill *spill)
{
    struct vfs_file *next = NULL;
    for (struct vfs_file *file = spill->files; file != NULL; file = next) {
        next = file->next;
        if (file->is_subjournal && file->size > DBR_SPILL_JOURNAL_KEPT &&
            empty_temporary(file) == 0) {
            dbr_vfs_set_size(file, 0);
        }
    }
}

static int open_temporary(struct vfs_file *file, int flags, int *out_flags)
{
    file->kind = VFS_TEMPORARY;
    file->is_metered = (flags & SQLITE_OPEN_DELETEONCLOSE) != 0;
    file->is_subjournal = (flags & SQLITE_OPEN_SUBJOURNAL) != 0;
    int err = create_temporary(file);
    if (err != 0) {
        return dbr_vfs_failure(file->side, err, SQLITE_CANTOPEN);
    }
    if (out_flags != NULL) {
        *out_flags = flags;
    }
    file->base.pMethods = &file_methods;
    return SQLITE_OK;
}

int dbr_vfs_open_file(sqlite3_vfs *base, const char *name, sqlite3_file *out, int flags,
                      int *out_flags)
{
    struct vfs_file *file = self(out);
    memset(file, 0, sizeof(*file));
    file->side = base->pAppData;
    if (name == NULL) {
        return open_temporary(file, flags, out_flags);
    }
    if (strlen(name) >= DBR_PATH_MAX) {
        return SQLITE_CANTOPEN;
    }
    int rc = open_path(file, name, flags);
    if (rc != SQLITE_OK) {
        return rc;
    }
    file->kind = (flags & SQLITE_OPEN_MAIN_DB) != 0 ? VFS_DATABASE
                 : (flags & SQLITE_OPEN_WAL) != 0   ? VFS_WAL
                                                    : VFS_OTHER;
    if (file->kind != VFS_OTHER) {
        rc = dbr_vfs_node_acquire(file);
        if (rc != SQLITE_OK) {
            fs_of(file)->ops->close(fs_of(file), file->file);
            return rc;
        }
    }
    if (file->kind == VFS_DATABASE) {
        file->size = dbr_leftovers_size(file->node, file->size);
    }
    if (file->kind == VFS_WAL && file->side->applier) {
        int err = dbr_vfs_renew_wal(file);
        if (err != 0) {
            dbr_vfs_node_release(file);
            fs_of(file)->ops->close(fs_of(file), file->file);
            return dbr_vfs_failure(file->side, err, SQLITE_CANTOPEN);
        }
    }
    if (file->kind == VFS_WAL && base->zName != NULL) { /* SQLite has made the name */
        file->partner = self(sqlite3_database_file_object(name));
        file->partner->partner = file;
    }
    file->dirty = true;
    /* A database's pages are in its WAL until they have been synced. */
    file->dirty_from = file->kind == VFS_WAL ? 0 : UINT64_MAX;
    file->dirty_to = file->kind == VFS_WAL ? file->size : 0;
    if (file->side->applier) {
        file->next = file->side->vfs->files;
        file->side->vfs->files = file;
    }
    if (out_flags != NULL) {
        *out_flags = flags;
    }
    file->base.pMethods = &file_methods;
    return SQLITE_OK;
}
