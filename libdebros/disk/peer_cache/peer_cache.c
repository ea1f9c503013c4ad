#include "peer_cache/peer_cache.h"

#include <sqlite3.h>

#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "files/path.h"
#include "vfs/page.h"
#include "vfs/vfs.h"

#define MODULE      "store"
#define MAX_FOREIGN 100U /* files */

/* ---- Files that the node has not made ---------------------------------------------- */

/* It can be the only copy, so it replaces nothing. The database moves last. */
static int move_foreign(struct dbr_peer_cache_db *network, const char *path)
{
    static const char *const endings[] = {"-wal", "-journal", ""};
    struct dbr_fs *fs = network->fs;
    char name[DBR_PATH_MAX];
    char from[DBR_PATH_MAX];
    char to[DBR_PATH_MAX];
    int err = DEBROS_EIO;
    for (unsigned n = 1; n <= MAX_FOREIGN && err != 0; n++) {
        dbr_path_format(name, "%s.foreign-%u", path, n);
        err = dbr_fs_is_missing(fs, name) ? 0 : err;
    }
    for (size_t i = 0; err == 0 && i < DBR_COUNT(endings); i++) {
        dbr_path_format(from, "%s%s", path, endings[i]);
        dbr_path_format(to, "%s%s", name, endings[i]);
        err = dbr_fs_is_missing(fs, from) ? 0 : fs->ops->rename_new(fs, from, to);
    }
    err = err == 0 ? fs->ops->sync_dir(fs, ".") : err;
    if (err == 0) {
        dbr_log(network->logger, DEBROS_LOG_WARN, MODULE,
                "%s/%s is not a file of this node, and was renamed to %s", fs->root, path,
                name);
    }
    return err;
}

/* A file that another program has open stays: EBUSY. */
static int move_if_foreign(struct dbr_peer_cache_db *network, const char *path)
{
    struct dbr_fs *fs = network->fs;
    uint8_t first[DBR_PAGE_SIZE] = {0};
    char holder[DBR_FS_HOLDER];
    struct dbr_file *file = NULL;
    if (dbr_fs_is_missing(fs, path)) {
        return 0;
    }
    int64_t got = fs->ops->open(fs, &file, path, DBR_FS_READONLY);
    if (got == 0) {
        got = dbr_fs_read(fs, file, first, sizeof(first), 0);
        fs->ops->close(fs, file);
    }
    bool moves = got > 0 && dbr_page_is_foreign(first, (size_t)got);
    int err = got < 0 && dbr_is_exhaustion((int)got) ? (int)got : 0;
    if (moves && fs->ops->open(fs, &file, path, 0) == 0) {
        err = fs->ops->hold(fs, file, holder);
        fs->ops->close(fs, file);
    }
    err = err == 0 && moves ? move_foreign(network, path) : err;
    if (err != 0 && err != DEBROS_EBUSY && err != DEBROS_ENOSPC && err != DEBROS_ENOMEM) {
        err = DEBROS_EIO;
    }
    return err == 0 ? 0
                    : dbr_detail_set(&network->detail, err, "%s/%s cannot be used: %s",
                                     fs->root, path,
                                     err == DEBROS_EBUSY ? "another program has it open"
                                                         : debros_strerror(err));
}

/* ---- The connection ---------------------------------------------------------------- */

static void disconnect(struct dbr_peer_cache_db *network)
{
    for (size_t i = 0; i < DBR_PEER_CACHE_DB_STATEMENTS; i++) {
        (void)sqlite3_finalize(network->statements[i]);
        network->statements[i] = NULL;
    }
    int rc = sqlite3_close(network->sql);
    dbr_assert(rc == SQLITE_OK);
    network->sql = NULL;
    dbr_vfs_destroy(network->vfs);
    network->vfs = NULL;
}

/* A file system of its own for SQLite: its errors are never taken for the databases'. */
static int connect_file(struct dbr_peer_cache_db *network)
{
    struct dbr_vfs_clock clock = {.wall_ms = NULL};
    int flags = SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE | SQLITE_OPEN_READWRITE |
                SQLITE_OPEN_CREATE;
    int reserved = DBR_PAGE_RESERVED;
    int err = dbr_vfs_create(&network->vfs, network->fs, &clock);
    if (err != 0) {
        return dbr_detail_set(&network->detail, err, "out of memory");
    }
    int rc = sqlite3_open_v2(DBR_PEER_CACHE_DB_FILE, &network->sql, flags,
                             dbr_vfs_applier(network->vfs));
    if (rc == SQLITE_OK) {
        (void)sqlite3_extended_result_codes(network->sql, 1);
        (void)sqlite3_busy_timeout(network->sql, DBR_VFS_HOLD_MS);
        (void)sqlite3_db_config(network->sql, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
        (void)sqlite3_db_config(network->sql, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
        (void)sqlite3_db_config(network->sql, SQLITE_DBCONFIG_ENABLE_LOAD_EXTENSION, 0,
                                NULL);
        (void)sqlite3_limit(network->sql, SQLITE_LIMIT_ATTACHED, 0);
        (void)sqlite3_limit(network->sql, SQLITE_LIMIT_LENGTH,
                            DBR_PEER_CACHE_DB_READ_BYTES);
        /* Room for the checksum of each page: counts when the file is made. */
        rc = sqlite3_file_control(network->sql, "main", SQLITE_FCNTL_RESERVE_BYTES,
                                  &reserved);
    }
    return rc == SQLITE_OK ? dbr_peer_cache_db_prepare(network)
                           : dbr_peer_cache_db_failed(network, rc);
}

static int connect_or_close(struct dbr_peer_cache_db *network)
{
    /* SQLite would write to it. */
    int err = move_if_foreign(network, DBR_PEER_CACHE_DB_FILE);
    err = err == 0 ? connect_file(network) : err;
    if (err != 0) {
        disconnect(network);
    }
    return err;
}

/* ---- A file that is of no use ------------------------------------------------------ */

static int set_aside(struct dbr_peer_cache_db *network)
{
    const struct dbr_fs_ops *ops = network->fs->ops;
    disconnect(network);
    network->is_known = false;
    int err = move_if_foreign(network, DBR_PEER_CACHE_DB_OLD);
    if (err != 0) {
        return err;
    }
    err = ops->remove(network->fs, DBR_PEER_CACHE_DB_FILE "-wal");
    if (err == 0 || err == DEBROS_ENOTFOUND) {
        err = ops->remove(network->fs, DBR_PEER_CACHE_DB_FILE "-journal");
    }
    if (err == 0 || err == DEBROS_ENOTFOUND) {
        err = ops->rename(network->fs, DBR_PEER_CACHE_DB_FILE, DBR_PEER_CACHE_DB_OLD);
    }
    if (err != 0) {
        return dbr_detail_set(&network->detail, err,
                              DBR_PEER_CACHE_DB_FILE " cannot be moved aside: %s",
                              debros_strerror(err));
    }
    dbr_log(network->logger, DEBROS_LOG_WARN, MODULE,
            "%s: begins anew, the old file is " DBR_PEER_CACHE_DB_OLD
            " (no data of the cluster is lost)",
            network->detail.text);
    return 0;
}

/* ---- Life -------------------------------------------------------------------------- */

static int read_file(struct dbr_peer_cache_db *network,
                     struct dbr_peer_cache_batch *found)
{
    int err = connect_or_close(network);
    if (err == 0) {
        err = dbr_peer_cache_db_read(network, found);
    }
    if (err != 0) { /* part of it is of no use: the rest would be deleted */
        dbr_peer_cache_batch_finish(found);
        found->is_partial = true;
    }
    if (err == DEBROS_EPROTO) {
        return set_aside(network);
    }
    if (err != 0) {
        disconnect(network);
    }
    return err;
}

int dbr_peer_cache_db_open(struct dbr_peer_cache_db *network, struct dbr_fs *fs,
                           const struct dbr_logger *logger)
{
    *network = (struct dbr_peer_cache_db){.fs = fs, .logger = logger, .is_known = true};
    if (dbr_fs_is_missing(fs, DBR_PEER_CACHE_DB_FILE)) {
        return 0;
    }
    int err = read_file(network, &network->found);
    if (err == DEBROS_EBUSY) {
        return err;
    }
    if (err != 0) {
        dbr_log(logger, DEBROS_LOG_WARN, MODULE,
                "%s: the node learns anew what it knew of the network",
                network->detail.text);
    }
    network->is_known = true; /* found.is_partial says the rest */
    return 0;
}

void dbr_peer_cache_db_close(struct dbr_peer_cache_db *network)
{
    if (network->fs != NULL) {
        disconnect(network); /* which moves the WAL's pages to the file */
    }
    dbr_peer_cache_batch_finish(&network->found);
}

/* ---- Jobs -------------------------------------------------------------------------- */

static int change(struct dbr_peer_cache_db *network, const struct dbr_peer_cache_job *job)
{
    int err = network->sql != NULL ? 0 : connect_or_close(network);
    return err != 0 ? err : dbr_peer_cache_db_change(network, &job->changes);
}

void dbr_peer_cache_db_write(struct dbr_peer_cache_db *network,
                             struct dbr_peer_cache_job *job)
{
    DBR_FAILPOINT("store.network.write");
    int err = change(network, job);
    if (err == DEBROS_EPROTO) {
        err = set_aside(network);
        err = err != 0 ? err : change(network, job);
    }
    if (err == DEBROS_EPROTO || err == DEBROS_EIO || err == DEBROS_EBUSY) {
        disconnect(network); /* the next try opens it anew */
        err = DEBROS_EIO;
    }
    job->is_lost = !network->is_known;
    network->is_known = true;
    job->status = err;
    job->detail = err == 0 ? (debros_detail){.text = ""} : network->detail;
}
