#include <string.h>

#include "db/backup/copy.h"
#include "files/path.h"
#include "pages/pages.h"
#include "store/disk.h"
#include "store/keep_files.h"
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

static int sync_file(struct dbr_fs *fs, const char *path)
{
    struct dbr_file *file = NULL;
    int err = fs->ops->open(fs, &file, path, 0);
    if (err == 0) {
        err = fs->ops->sync(fs, file);
        fs->ops->close(fs, file);
    }
    return err;
}

static int keep_copy(char stem[DBR_PATH_MAX], struct dbr_store *store,
                     const struct dbr_namespace *ns, const char *folder, bool is_last)
{
    char path[DBR_PATH_MAX];
    char name[DBR_PATH_MAX];
    struct dbr_fs *fs = store->fs;
    dbr_path_format(path, "%s/%s.db.tmp", folder, ns->name);
    int err = fs->ops->mkdir(fs, folder);
    dbr_keep_choose_stem(stem, fs, folder, ns->name, is_last && err == 0);
    dbr_path_format(name, "%s.db", stem);
    err = err == 0 ? copy(store, ns, path) : err;
    err = err == 0 ? sync_file(fs, path) : err;
    err = err == 0 ? dbr_keep_make_place(fs, folder, stem) : err;
    err = err == 0 ? dbr_fs_set_aside(fs, path, folder, name) : err;
    if (err != 0) {
        (void)fs->ops->remove(fs, path);
    }
    return err;
}

void dbr_keep_different(struct dbr_store *store, const struct dbr_namespace *ns,
                        bool is_last)
{
    char stem[DBR_PATH_MAX];
    const char *folder = DBR_KEPT_FOLDER;
    uint32_t n_pages = 0;
    (void)dbr_pages_count(dbr_pages_of(ns->db), DBR_PAGES_COMMITTED, &n_pages);
    bool is_large = dbr_level_stages_changes(store->feature_level) &&
                    n_pages > DBR_STORE_STAGE_BYTES / DBR_PAGE_SIZE;
    dbr_path_format(stem, "%s", ns->name);
    int err = is_large ? DBR_KEEP_TOO_LARGE : keep_copy(stem, store, ns, folder, is_last);
    if (!is_large && dbr_keep_needs_spare(err)) {
        folder = DBR_SPARE_FOLDER;
        err = keep_copy(stem, store, ns, folder, is_last);
    }
    dbr_keep_tell(store, folder, ns->name, stem, err);
}

/* The swap removes what stays behind. */
void dbr_keep_and_remove(struct dbr_store *store, struct dbr_namespace *ns)
{
    char name[sizeof(ns->name)];
    bool is_empty = !ns->fault.is_closed && ns->applied == 0;
    memcpy(name, ns->name, sizeof(name));
    dbr_namespace_remove(store, ns);
    if (!is_empty) {
        (void)dbr_keep_move(store, name, false,
                            dbr_disk_is_short(&store->config, store->log));
    }
}

int dbr_keep_and_empty(struct dbr_store *store, struct dbr_namespace *ns, bool is_last,
                       debros_detail *detail)
{
    dbr_background_cancel(store); /* of the stand-in too */
    int err = dbr_keep_files(store, ns->name, is_last, detail);
    return err == 0 ? dbr_namespace_open_files(store, ns, true, detail) : err;
}
