#include "store/keep_files.h"

#include "base/detail.h"
#include "store/internal.h"
#include "store/write/replicate.h"

/* An old WAL must never meet a new database. */
int dbr_keep_make_place(struct dbr_fs *fs, const char *name)
{
    char path[DBR_PATH_MAX];
    dbr_path_format(path, DBR_KEPT_FOLDER "/%s.db-wal", name);
    int err = fs->ops->mkdir(fs, DBR_KEPT_FOLDER);
    return err == 0 && fs->ops->exists(fs, path) ? fs->ops->remove(fs, path) : err;
}

void dbr_keep_tell(struct dbr_store *store, const char *name, int err)
{
    dbr_log(store->config.logger, DEBROS_LOG_WARN, "store",
            "the database of the namespace %s is replaced; %s %s/" DBR_KEPT_FOLDER
            "/%s.db",
            name,
            err == 0               ? "what it was is in"
            : err == DEBROS_ELIMIT ? "it is too large for a copy of what it was:"
            : err == DEBROS_ENOSPC ? "there was no room for a copy of what it was:"
                                   : "a copy of what it was cannot be written to",
            store->fs->root, name);
    (void)dbr_vfs_error(store->vfs, true);
}

static int move(struct dbr_fs *fs, const char *name, const char *suffix)
{
    char from[DBR_PATH_MAX];
    char to[DBR_PATH_MAX];
    dbr_path_format(from, DBR_DB_FOLDER "/%s%s", name, suffix);
    dbr_path_format(to, DBR_KEPT_FOLDER "/%s%s", name, suffix);
    return fs->ops->exists(fs, from) ? fs->ops->rename(fs, from, to) : 0;
}

static bool has_file(struct dbr_fs *fs, const char *name)
{
    char path[DBR_PATH_MAX];
    uint64_t size = 0;
    dbr_namespace_path(path, name);
    return dbr_fs_size_of(fs, path, &size) != 0 || size > 0;
}

int dbr_keep_move(struct dbr_store *store, const char *name, bool needs_room)
{
    if (!has_file(store->fs, name)) {
        return 0;
    }
    int err = needs_room ? DEBROS_ENOSPC : dbr_keep_make_place(store->fs, name);
    err = err == 0 ? move(store->fs, name, ".db") : err;
    err = err == 0 ? move(store->fs, name, ".db-wal") : err;
    err = err == 0 ? move(store->fs, name, ".missed") : err;
    dbr_keep_tell(store, name, err);
    return err;
}

int dbr_keep_files(struct dbr_store *store, const char *name, debros_detail *detail)
{
    static const char *const suffixes[] = {".db", ".db-wal", ".staged", ".checksums",
                                           ".missed"};
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    dbr_namespace_path(path, name);
    int err = dbr_keep_move(store, name, false); /* the image is not here yet */
    if (err != 0) {
        return dbr_detail_set(detail, err,
                              "%s/%s: cannot be moved: %s. Check that " DBR_KEPT_FOLDER
                              " is a folder that the node can write to",
                              fs->root, path, debros_strerror(err));
    }
    for (size_t i = 0; err == 0 && i < DBR_COUNT(suffixes); i++) {
        dbr_path_format(path, DBR_DB_FOLDER "/%s%s", name, suffixes[i]);
        err = fs->ops->exists(fs, path) ? fs->ops->remove(fs, path) : 0;
    }
    err = err == 0 ? fs->ops->sync_dir(fs, DBR_DB_FOLDER) : err;
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: cannot be removed: %s",
                                     fs->root, path, debros_strerror(err));
}
