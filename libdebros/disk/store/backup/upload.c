#include "store/backup/upload.h"

#include <inttypes.h>
#include <string.h>

#include "base/alloc.h"
#include "base/detail.h"
#include "store/internal.h"

/* Below this level, the log would carry all pages while the other namespaces wait. */
static const char is_accepted[] =
    "SELECT 1 FROM members, cluster WHERE peer = ifnull(?1, peer) AND key = 'rules' AND "
    "CAST(value AS INTEGER) >= ?2";

/* For group 0, whose _system has the members. `name` NULL: any of them. */
static int find_member(bool *is_member, const struct dbr_upload *u, const char *name,
                       debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    struct dbr_db *system = NULL;
    sqlite3_stmt *stmt = NULL;
    dbr_namespace_path(path, DBR_SQL_SYSTEM_NAMESPACE);
    int err = dbr_db_open(&system, u->store->vfs, DBR_DB_READER, path, true, detail);
    if (err != 0) {
        return err;
    }
    *is_member =
        sqlite3_prepare_v2(system->sql, is_accepted, -1, &stmt, NULL) == SQLITE_OK &&
        sqlite3_bind_text(stmt, 1, name, -1, SQLITE_STATIC) == SQLITE_OK &&
        sqlite3_bind_int(stmt, 2, DBR_LEVEL_FOR_UPLOADS) == SQLITE_OK &&
        sqlite3_step(stmt) == SQLITE_ROW;
    (void)sqlite3_finalize(stmt);
    dbr_db_close(system);
    return 0;
}

static int check_signer(const struct dbr_upload *u, const struct dbr_query_job *job,
                        debros_detail *detail)
{
    char name[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id signer;
    dbr_peer_id_from_key(&signer, u->trailer.signer);
    (void)dbr_peer_id_text(&signer, name);
    /* Such an admin could also add a member, and let it sign. */
    bool is_trusted = job->may_sign && dbr_peer_id_equal(&job->caller, &signer);
    int err = job->group == 0
                  ? find_member(&is_trusted, u, is_trusted ? NULL : name, detail)
                  : 0;
    for (size_t i = 0; i < job->n_signers; i++) {
        is_trusted = is_trusted || dbr_peer_id_equal(&job->signers[i], &signer);
    }
    return err != 0 || is_trusted
               ? err
               : dbr_detail_set(detail, DEBROS_EINVAL,
                                "%s, which has signed the backup, is neither a member "
                                "nor an admin of *, "
                                "or a member is older than 0.9: send its rows",
                                name);
}

/* The namespace needs as much again. Only tenants have a limit for their time. */
static int check_room(struct dbr_upload *u, const struct dbr_statement_limits *limits,
                      debros_detail *detail)
{
    struct dbr_vfs *vfs = u->store->vfs;
    uint64_t size = u->trailer.size;
    dbr_spill_add(&u->spill, (int64_t)size);
    uint64_t total = (uint64_t)dbr_spill_total(&u->spill);
    bool is_allowed = limits->time_ms == 0 ||
                      ((limits->temp == 0 || (size <= limits->temp &&
                                              total / DBR_USAGE_TEMPS <= limits->temp)) &&
                       dbr_spill_leaves_room(vfs, total, size));
    return is_allowed && dbr_vfs_has_room(vfs, 2 * size)
               ? 0
               : dbr_detail_set(detail, is_allowed ? DEBROS_ENOSPC : DEBROS_ELIMIT,
                                "there is no room for a temporary file of %" PRIu64
                                " bytes: send the rows of the backup",
                                size);
}

static int file_failed(const struct dbr_upload *u, int err, debros_detail *detail)
{
    return dbr_detail_set(detail, err, "%s/%s: %s", u->store->fs->root, u->path,
                          debros_strerror(err));
}

static int begin(struct dbr_upload *u, const struct dbr_query_job *job,
                 debros_detail *detail)
{
    struct dbr_fs *fs = u->store->fs;
    char database[DBR_PATH_MAX];
    if (!dbr_backup_trailer_decode(&u->trailer, job->statement.params->as.bytes)) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "the backup has no valid signature: send its rows");
    }
    int err = check_signer(u, job, detail);
    if (err != 0) {
        return err;
    }
    dbr_namespace_path(database, job->ns);
    if (dbr_spill_open(&u->spill, u->store->vfs, database) != 0 ||
        dbr_backup_digest_init(&u->digest, u->trailer.size) != 0) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    err = check_room(u, &job->limits, detail);
    if (err != 0) {
        return err;
    }
    err = dbr_fs_open(fs, &u->file, u->path, DBR_FS_CREATE);
    return err == 0 ? 0 : file_failed(u, err, detail);
}

int dbr_upload_create(struct dbr_upload **out, struct dbr_store *store,
                      const struct dbr_query_job *job, const char *path,
                      debros_detail *detail)
{
    struct dbr_upload *u = dbr_calloc(1, sizeof(*u));
    if (u == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    u->store = store;
    dbr_path_format(u->path, "%s", path);
    int err = begin(u, job, detail);
    if (err != 0) {
        dbr_upload_destroy(u);
        return err;
    }
    *out = u;
    return 0;
}

static void close_file(struct dbr_upload *u)
{
    if (u->file != NULL) {
        u->store->fs->ops->close(u->store->fs, u->file);
        u->file = NULL;
    }
}

void dbr_upload_destroy(struct dbr_upload *u)
{
    if (u != NULL) {
        close_file(u);
        dbr_backup_digest_finish(&u->digest);
        dbr_spill_close(&u->spill);
        dbr_free(u);
    }
}

int dbr_upload_write(struct dbr_upload *u, uint64_t at, debros_bytes part,
                     debros_detail *detail)
{
    struct dbr_fs *fs = u->store->fs;
    if (part.len == 0 || part.len != dbr_backup_digest_part(&u->digest, at)) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "%zu bytes at %" PRIu64 " are not a part of the backup",
                              part.len, at);
    }
    dbr_backup_digest_add(&u->digest, at, part.data);
    int err = dbr_vfs_has_room(u->store->vfs, part.len)
                  ? fs->ops->write(fs, u->file, part.data, part.len, at)
                  : DEBROS_ENOSPC;
    u->unsynced += part.len;
    if (err == 0 && u->trailer.size > DBR_BACKUP_UNSYNCED &&
        u->unsynced >= u->store->config.bulk_sync) {
        u->unsynced = 0;
        err = fs->ops->sync(fs, u->file);
    }
    return err == 0 ? 0 : file_failed(u, err, detail);
}

bool dbr_upload_end(struct dbr_upload *u)
{
    uint8_t digest[DBR_BLAKE2B_SIZE];
    close_file(u);
    return dbr_backup_digest_end(&u->digest, digest) &&
           memcmp(digest, u->trailer.digest, sizeof(digest)) == 0;
}
