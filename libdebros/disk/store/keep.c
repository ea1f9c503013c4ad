#include <string.h>

#include "base/detail.h"
#include "db/backup/copy.h"
#include "files/path.h"
#include "pages/pages.h"
#include "store/disk.h"
#include "store/write/replicate.h"

static int copy(struct dbr_store *store, const struct dbr_namespace *ns, const char *to)
{
    char from[DBR_PATH_MAX];
    debros_detail detail;
    struct dbr_db *pin = NULL;
    struct dbr_copy copy = {0};
    dbr_namespace_path(from, ns->name);
    int err = dbr_db_open(&pin, store->vfs, DBR_DB_READER, from, false, &detail);
    if (err != 0) {
        return err;
    }
    int rc = dbr_copy_begin(&copy, store->vfs, store->fs, to, pin);
    while (rc == SQLITE_OK) {
        rc = dbr_copy_step(&copy, pin, store->config.bulk_sync);
    }
    dbr_copy_finish(&copy);
    dbr_db_close(pin);
    return rc == SQLITE_DONE ? 0 : rc == SQLITE_FULL ? DEBROS_ENOSPC : DEBROS_EIO;
}

/* An old WAL must never meet a new database. */
static int make_place(struct dbr_fs *fs, const char *name)
{
    char path[DBR_PATH_MAX];
    dbr_path_format(path, DBR_KEPT_FOLDER "/%s.db-wal", name);
    int err = fs->ops->mkdir(fs, DBR_KEPT_FOLDER);
    return err == 0 && fs->ops->exists(fs, path) ? fs->ops->remove(fs, path) : err;
}

static void tell(struct dbr_store *store, const char *name, int err)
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

void dbr_keep_different(struct dbr_store *store, const struct dbr_namespace *ns)
{
    char path[DBR_PATH_MAX];
    struct dbr_fs *fs = store->fs;
    uint32_t n_pages = 0;
    (void)dbr_pages_count(dbr_pages_of(ns->db), DBR_PAGES_COMMITTED, &n_pages);
    if (dbr_level_stages_changes(store->feature_level) &&
        n_pages > DBR_STORE_STAGE_BYTES / DBR_PAGE_SIZE) {
        tell(store, ns->name, DEBROS_ELIMIT);
        return;
    }
    dbr_path_format(path, DBR_KEPT_FOLDER "/%s.db", ns->name);
    int err = make_place(fs, ns->name);
    err = err == 0 ? copy(store, ns, path) : err;
    if (err != 0) {
        (void)fs->ops->remove(fs, path);
    }
    tell(store, ns->name, err);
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

static int move_files(struct dbr_store *store, const char *name, bool needs_room)
{
    if (!has_file(store->fs, name)) {
        return 0;
    }
    int err = needs_room ? DEBROS_ENOSPC : make_place(store->fs, name);
    err = err == 0 ? move(store->fs, name, ".db") : err;
    err = err == 0 ? move(store->fs, name, ".db-wal") : err;
    err = err == 0 ? move(store->fs, name, ".missed") : err;
    tell(store, name, err);
    return err;
}

/* The swap removes what stays behind. */
void dbr_keep_and_remove(struct dbr_store *store, struct dbr_namespace *ns)
{
    char name[sizeof(ns->name)];
    bool is_empty = !ns->fault.is_closed && ns->applied == 0;
    memcpy(name, ns->name, sizeof(name));
    dbr_namespace_remove(store, ns);
    if (!is_empty) {
        (void)move_files(store, name, dbr_disk_is_short(&store->config, store->log));
    }
}

int dbr_keep_files(struct dbr_store *store, const char *name, debros_detail *detail)
{
    static const char *const suffixes[] = {".db", ".db-wal", ".staged", ".checksums",
                                           ".missed"};
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    dbr_namespace_path(path, name);
    int err = move_files(store, name, false); /* the image is not here yet */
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

int dbr_keep_and_empty(struct dbr_store *store, struct dbr_namespace *ns,
                       debros_detail *detail)
{
    dbr_background_cancel(store); /* of the stand-in too */
    int err = dbr_keep_files(store, ns->name, detail);
    return err == 0 ? dbr_namespace_open_files(store, ns, true, detail) : err;
}
