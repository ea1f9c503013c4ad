#include "db/backup/copy.h"

#include <string.h>

int dbr_copy_open_file(sqlite3 **out, const struct dbr_vfs *vfs, const char *path)
{
    int rc = sqlite3_open_v2(path, out,
                             SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE |
                                 SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE,
                             dbr_vfs_reader(vfs));
    if (rc == SQLITE_OK) {
        dbr_unreadable_ignore(*out);
        rc = sqlite3_exec(*out, "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF",
                          NULL, NULL, NULL);
    }
    return rc;
}

int dbr_copy_begin(struct dbr_copy *copy, struct dbr_vfs *vfs, struct dbr_fs *fs,
                   const char *path, const struct dbr_db *from)
{
    int err = fs->ops->remove(fs, path);
    if (err != 0 && err != DEBROS_ENOTFOUND) {
        return SQLITE_IOERR;
    }
    int rc = dbr_copy_open_file(&copy->to, vfs, path);
    if (rc == SQLITE_OK) {
        copy->backup = sqlite3_backup_init(copy->to, "main", from->sql, "main");
        rc = copy->backup == NULL ? sqlite3_errcode(copy->to) : SQLITE_OK;
    }
    if (rc != SQLITE_OK) {
        dbr_copy_finish(copy);
    }
    return rc;
}

static int sync_some(struct dbr_copy *copy, uint64_t sync_bytes)
{
    sqlite3_file *file = NULL;
    copy->unsynced += DBR_COPY_STEP;
    if (copy->unsynced < sync_bytes) {
        return SQLITE_OK;
    }
    copy->unsynced = 0;
    int rc = sqlite3_file_control(copy->to, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    return rc == SQLITE_OK && file != NULL
               ? file->pMethods->xSync(file, SQLITE_SYNC_NORMAL)
               : rc;
}

int dbr_copy_step(struct dbr_copy *copy, struct dbr_db *from, uint64_t sync_bytes)
{
    from->trusted = true;
    int rc = sqlite3_backup_step(copy->backup, DBR_COPY_STEP / 4096);
    from->trusted = false;
    if (rc == SQLITE_OK) {
        uint64_t rest = (uint64_t)sqlite3_backup_remaining(copy->backup) * DBR_PAGE_SIZE;
        return dbr_vfs_has_room(from->vfs, rest) ? sync_some(copy, sync_bytes)
                                                 : SQLITE_FULL;
    }
    if (rc != SQLITE_DONE) {
        return rc;
    }
    rc = sqlite3_backup_finish(copy->backup);
    copy->backup = NULL;
    if (rc == SQLITE_OK) {
        rc = sqlite3_close(copy->to);
        copy->to = NULL;
    }
    return rc == SQLITE_OK ? SQLITE_DONE : rc;
}

void dbr_copy_finish(struct dbr_copy *copy)
{
    (void)sqlite3_backup_finish(copy->backup);
    (void)sqlite3_close(copy->to);
    *copy = (struct dbr_copy){0};
}

int dbr_copy_mend(struct dbr_fs *fs, const char *path, const uint8_t first[DBR_PAGE_SIZE])
{
    uint8_t page[DBR_PAGE_SIZE];
    struct dbr_file *file = NULL;
    memcpy(page, first, sizeof(page));
    dbr_page_seal(page, 1);
    int err = fs->ops->open(fs, &file, path, 0);
    if (err == 0) {
        err = fs->ops->write(fs, file, page, sizeof(page), 0);
        fs->ops->close(fs, file);
    }
    return err;
}
