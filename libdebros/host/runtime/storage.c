#include "runtime/storage.h"

#include <string.h>

#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "db/namespace_file.h"
#include "files/user_file.h"
#include "runtime/cluster_file.h"
#include "runtime/replicas/rejoin.h"
#include "runtime/replicas/runs.h"
#include "store/checkpoint/checkpoint.h"
#include "store/folder.h"
#include "store/hard_links.h"

#define SYSTEM_FILE DBR_DB_FOLDER "/_system.db"
#define SPARE_FILE  DBR_LOG_FOLDER "/spare"

static const char *next_name(const char *path)
{
    while (strspn(path, "/\\") > 0 || (path[0] == '.' && strcspn(path, "/\\") == 1)) {
        path++;
    }
    return path;
}

/* The rest of `path`; NULL: it is not in `folder`. */
static const char *below(const char *folder, const char *path)
{
    for (folder = next_name(folder); *folder != '\0'; folder = next_name(folder)) {
        size_t len = strcspn(folder, "/\\");
        path = next_name(path);
        if (strcspn(path, "/\\") != len || memcmp(path, folder, len) != 0) {
            return NULL;
        }
        folder += len;
        path += len;
    }
    return path;
}

int dbr_storage_check_place(const char *data_dir, const char *path, debros_detail *detail)
{
    char root[DBR_USER_PATH_MAX];
    char whole[DBR_USER_PATH_MAX];
    if (strstr(path, "/..") != NULL || dbr_user_file_absolute(root, data_dir) != 0 ||
        dbr_user_file_absolute(whole, path) != 0) {
        return 0;
    }
    const char *rest = below(root, whole);
    for (size_t i = 0; rest != NULL && i < DBR_COUNT(dbr_folder_swept); i++) {
        if (below(dbr_folder_swept[i], rest) != NULL) {
            return dbr_detail_set(
                detail, DEBROS_EINVAL,
                "the node deletes files in its %s/: choose another place than %s",
                dbr_folder_swept[i], path);
        }
    }
    return 0;
}

static void note_file(void *has_files, const char *name)
{
    *(bool *)has_files |= strcmp(name, "lost+found") != 0 && strcmp(name, ".keep") != 0 &&
                          strcmp(name, ".gitkeep") != 0;
}

/* A project or a home can have such folders too. */
static int refuse_foreign_files(struct dbr_fs *fs, debros_detail *detail)
{
    for (size_t i = 0; i < DBR_COUNT(dbr_folder_swept); i++) {
        bool has_files = false;
        /* If it cannot be listed, nothing in it is deleted. */
        (void)fs->ops->list(fs, dbr_folder_swept[i], note_file, &has_files);
        if (has_files) {
            /* Not EEXISTS: programs take that for a cluster, and go on. */
            return dbr_detail_set(detail, DEBROS_EINVAL,
                                  "%s/%s has files that a node would delete: choose an "
                                  "empty folder",
                                  fs->root, dbr_folder_swept[i]);
        }
    }
    struct dbr_buf spare = {0}; /* that of a node has only zeros */
    bool is_foreign = !dbr_fs_is_missing(fs, SPARE_FILE) &&
                      dbr_fs_read_written(fs, SPARE_FILE, &spare) == 0 &&
                      !dbr_bytes_is_zero(dbr_bytes(spare.data, spare.len));
    dbr_buf_finish(&spare);
    return !is_foreign ? 0
                       : dbr_detail_set(detail, DEBROS_EINVAL,
                                        "%s/" SPARE_FILE " is a file that a node would "
                                        "delete: choose an empty folder",
                                        fs->root);
}

/* Before anything is made. With a new log, a member could elect one that lacks writes. */
static int check_folder(struct dbr_fs *fs, debros_detail *detail)
{
    struct dbr_cluster_file file;
    struct dbr_buf votes = {0};
    int err = dbr_fs_read_written(fs, DBR_LOG_VOTE_PATH, &votes);
    bool is_empty = err == DEBROS_ENOTFOUND ||
                    (err == 0 && dbr_bytes_is_zero(dbr_bytes(votes.data, votes.len)));
    dbr_buf_finish(&votes);
    if (!is_empty) {
        /* The log tells an error of this file. */
        return dbr_replica_runs_check(fs, detail);
    }
    debros_detail why;
    err = dbr_cluster_file_read(&file, fs, &why);
    if (err == DEBROS_EIO || dbr_is_exhaustion(err)) {
        return dbr_detail_set(detail, err, "%s", why.text);
    }
    if (err == 0) {
        return dbr_detail_set(detail, DEBROS_EIO,
                              "%s/log/ is missing or empty, or log/vote is: this member "
                              "has lost its votes; restore it from the others (a new "
                              "folder, then join)",
                              fs->root);
    }
    bool is_own = false;
    err = dbr_fs_look(&is_own, fs, DBR_REJOIN_FILE, detail);
    err = err != 0 || is_own ? err : dbr_fs_look(&is_own, fs, SYSTEM_FILE, detail);
    err = err != 0 || is_own ? err : refuse_foreign_files(fs, detail);
    if (err == 0) { /* a failed join can have left its count */
        dbr_replica_runs_forget(fs, 0, 0);
    }
    return err;
}

static int open_peer_cache(struct dbr_peer_cache_db *peer_cache,
                           const struct dbr_store_config *config, debros_detail *detail)
{
    dbr_hard_links_end(config, DBR_PEER_CACHE_DB_FILE);
    int err = dbr_peer_cache_db_open(peer_cache, config->fs, config->logger);
    return err == 0 ? 0 : dbr_detail_set(detail, err, "%s", peer_cache->detail.text);
}

int dbr_storage_open(struct dbr_log **log, struct dbr_store **store,
                     struct dbr_peer_cache_db *peer_cache,
                     const struct dbr_store_config *config, debros_detail *detail)
{
    dbr_assert(*log == NULL && *store == NULL && peer_cache->fs == NULL);
    int err = check_folder(config->fs, detail);
    if (err == 0) {
        err = dbr_folder_check_disk(config->fs, DBR_DB_FOLDER, SYSTEM_FILE, detail);
    }
    if (err == 0) {
        err = dbr_folder_prepare(config->fs, detail);
    }
    if (err == 0) {
        err = dbr_folder_open_log(log, config, detail);
    }
    if (err == 0) {
        dbr_folder_note_disk(config->fs, DBR_DB_FOLDER);
        err = dbr_store_open(store, config, *log, detail);
    }
    /* A recovery can be ahead of the log until it ends. */
    bool recovers = false;
    err = err == 0 ? dbr_fs_look(&recovers, config->fs, DBR_RECOVERY_MARK, detail) : err;
    if (err == 0 && !recovers) {
        err = dbr_checkpoint_check_log(*store, detail);
    }
    if (err == 0) {
        err = open_peer_cache(peer_cache, config, detail);
    }
    if (err == 0) {
        err = dbr_store_start(*store, detail);
    }
    if (err != 0) {
        dbr_storage_close(log, store, peer_cache);
    }
    return err;
}

int dbr_storage_check_system(const struct dbr_store *store, debros_detail *detail)
{
    const char *why = dbr_store_system_fault(store);
    return why[0] == '\0' ? 0
                          : dbr_detail_set(detail, DEBROS_EIO,
                                           "db/_system.db cannot be used: %s; use the "
                                           "folder of another member, or a copy",
                                           why);
}

void dbr_storage_close(struct dbr_log **log, struct dbr_store **store,
                       struct dbr_peer_cache_db *peer_cache)
{
    dbr_peer_cache_db_close(peer_cache);
    dbr_store_close(*store);
    dbr_log_close(*log); /* last: the store has borrowed it */
    *peer_cache = (struct dbr_peer_cache_db){0};
    *store = NULL;
    *log = NULL;
}
