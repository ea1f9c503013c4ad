/* A file gets another name, also on another disk, or bytes of its own. */
#include "base/alloc.h"
#include "files/atomic_file.h"

#define COPY_STEP (1U << 20U)
#define SYNC_STEP (8U << 20U) /* so that no flush of the log waits long */
/* A copy leaves twice the usual reserve of the other disk free: store/disk.h. */
#define KEPT_SHARE 10U
#define KEPT_MAX   (2U << 30U)
#define SMALL_FILE 512U /* it is always copied */

static bool fits(struct dbr_fs *fs, const char *folder, uint64_t size)
{
    struct dbr_fs_space space;
    if (size <= SMALL_FILE || fs->ops->space(fs, folder, &space) != 0 ||
        space.total == 0) {
        return true;
    }
    uint64_t kept = space.total / KEPT_SHARE;
    return space.free >= size + (kept < KEPT_MAX ? kept : KEPT_MAX);
}

static int copy_bytes(struct dbr_fs *fs, struct dbr_file *from, struct dbr_file *to,
                      uint64_t size)
{
    uint8_t *bytes = dbr_malloc(COPY_STEP);
    int err = bytes == NULL ? DEBROS_ENOMEM : 0;
    for (uint64_t at = 0; err == 0 && at < size; at += COPY_STEP) {
        size_t len = size - at < COPY_STEP ? (size_t)(size - at) : COPY_STEP;
        int64_t got = dbr_fs_read(fs, from, bytes, len, at);
        err = got < 0 ? (int)got : got < (int64_t)len ? DEBROS_EIO : 0;
        err = err == 0 ? fs->ops->write(fs, to, bytes, len, at) : err;
        if (err == 0 && (at + len) % SYNC_STEP == 0) {
            err = fs->ops->sync(fs, to);
        }
    }
    dbr_free(bytes);
    return err == 0 ? fs->ops->sync(fs, to) : err;
}

static int copy_durably(struct dbr_fs *fs, const char *from, const char *to)
{
    char folder[DBR_PATH_MAX];
    struct dbr_file *file = NULL;
    struct dbr_atomic_file copy = {0};
    uint64_t size = 0;
    int err = fs->ops->open(fs, &file, from, DBR_FS_READONLY);
    if (err != 0) {
        return err;
    }
    /* An empty folder can have the size 0, but no folder can be read. */
    int64_t got = dbr_fs_read(fs, file, &(uint8_t){0}, 1, 0);
    dbr_path_parent(folder, to);
    err = got < 0 ? (int)got : fs->ops->size(fs, file, &size);
    err = err == 0 ? dbr_atomic_file_open(&copy, fs, to) : err;
    err = err == 0 && !fits(fs, folder, size) ? DEBROS_ENOSPC : err;
    err = err == 0 ? copy_bytes(fs, file, copy.file, size) : err;
    err = err == 0 ? dbr_atomic_file_commit(&copy, true) : err;
    dbr_atomic_file_abort(&copy);
    fs->ops->close(fs, file);
    return err == 0 ? fs->ops->sync_dir(fs, folder) : err;
}

int dbr_fs_move(struct dbr_fs *fs, const char *from, const char *to)
{
    char folder[DBR_PATH_MAX];
    int err = fs->ops->rename(fs, from, to);
    if (err != DEBROS_ESTATE) {
        return err;
    }
    dbr_path_parent(folder, from);
    err = copy_durably(fs, from, to);
    err = err == 0 ? fs->ops->remove(fs, from) : err;
    return err == 0 ? fs->ops->sync_dir(fs, folder) : err;
}

int dbr_fs_unshare(struct dbr_fs *fs, const char *path)
{
    return dbr_fs_has_hard_link(fs, path) ? copy_durably(fs, path, path)
                                          : DEBROS_ENOTFOUND;
}

int dbr_fs_set_aside(struct dbr_fs *fs, const char *from, const char *folder,
                     const char *name)
{
    char to[DBR_PATH_MAX];
    char parent[DBR_PATH_MAX];
    if (dbr_fs_is_missing(fs, from)) {
        return 0;
    }
    dbr_path_format(to, "%s/%s", folder, name);
    dbr_path_parent(parent, folder);
    int err = fs->ops->mkdir(fs, folder);
    err = err == 0 ? fs->ops->sync_dir(fs, parent) : err;
    err = err == 0 ? dbr_fs_move(fs, from, to) : err;
    return err == 0 ? fs->ops->sync_dir(fs, folder) : err;
}
