#include "pages/stage_record.h"

#include <string.h>

#include "base/reader.h"
#include "crypto/hash.h"
#include "vfs/vfs_file.h"

#define MAGIC      "DBSTAGE1"
#define MAGIC_SIZE 8u
#define MAX_SIZE   512u

void dbr_stage_record_encode(struct dbr_buf *out, const struct dbr_stage_record *record)
{
    const struct dbr_staged *staged = &record->staged;
    dbr_buf_add(out, MAGIC, MAGIC_SIZE);
    dbr_buf_le64(out, staged->id.term);
    dbr_buf_le64(out, staged->id.number);
    dbr_buf_le64(out, staged->base);
    dbr_buf_le64(out, staged->sum);
    dbr_buf_le64(out, record->sum_of_own);
    dbr_buf_le32(out, staged->n_before);
    dbr_buf_le32(out, staged->n_pages);
    dbr_buf_le32(out, staged->n_staged);
    dbr_buf_le32(out, staged->is_image);
    dbr_buf_le32(out, record->floor);
    dbr_buf_le32(out, record->last);
    dbr_buf_le32(out, record->n_frames);
    dbr_buf_le32(out, record->wal_sum[0]);
    dbr_buf_le32(out, record->wal_sum[1]);
    dbr_buf_le32(out, (uint32_t)strlen(staged->ns));
    dbr_buf_str(out, staged->ns);
    dbr_buf_le32(out, dbr_crc32c(0, out->data, out->len));
}

bool dbr_stage_record_decode(struct dbr_stage_record *out, debros_bytes file)
{
    struct dbr_staged *staged = &out->staged;
    struct dbr_reader r;
    *out = (struct dbr_stage_record){0};
    dbr_reader_init(&r, file);
    bool has_magic =
        dbr_bytes_equal(dbr_reader_bytes(&r, MAGIC_SIZE), dbr_bytes_str(MAGIC));
    staged->id.term = dbr_reader_le64(&r);
    staged->id.number = dbr_reader_le64(&r);
    staged->base = dbr_reader_le64(&r);
    staged->sum = dbr_reader_le64(&r);
    out->sum_of_own = dbr_reader_le64(&r);
    staged->n_before = dbr_reader_le32(&r);
    staged->n_pages = dbr_reader_le32(&r);
    staged->n_staged = dbr_reader_le32(&r);
    staged->is_image = dbr_reader_le32(&r) != 0;
    out->floor = dbr_reader_le32(&r);
    out->last = dbr_reader_le32(&r);
    out->n_frames = dbr_reader_le32(&r);
    out->wal_sum[0] = dbr_reader_le32(&r);
    out->wal_sum[1] = dbr_reader_le32(&r);
    debros_bytes name = dbr_reader_bytes(&r, dbr_reader_le32(&r));
    size_t len = file.len - dbr_reader_left(&r);
    uint32_t crc = dbr_reader_le32(&r);
    if (!has_magic || r.bad || name.len > DBR_SQL_MAX_NAME ||
        crc != dbr_crc32c(0, file.data, len)) {
        return false;
    }
    if (name.len > 0) {
        memcpy(staged->ns, name.data, name.len);
    }
    return staged->n_pages > 0 && out->floor >= staged->n_before &&
           out->n_frames <= out->floor;
}

int dbr_stage_record_write(struct dbr_fs *fs, const char *database,
                           const struct dbr_stage_record *record)
{
    char path[DBR_PATH_MAX];
    char folder[DBR_PATH_MAX];
    struct dbr_buf content = {0};
    struct dbr_file *file = NULL;
    dbr_vfs_staged_path(path, database);
    dbr_path_parent(folder, path);
    dbr_stage_record_encode(&content, record);
    int err =
        content.failed ? DEBROS_ENOMEM : fs->ops->open(fs, &file, path, DBR_FS_CREATE);
    if (err == 0) {
        err = fs->ops->write(fs, file, content.data, content.len, 0);
        err = err == 0 ? fs->ops->sync(fs, file) : err;
        fs->ops->close(fs, file);
    }
    dbr_buf_finish(&content);
    return err == 0 ? fs->ops->sync_dir(fs, folder) : err;
}

int dbr_stage_record_read(struct dbr_stage_record *out, struct dbr_fs *fs,
                          const char *database)
{
    char path[DBR_PATH_MAX];
    uint8_t content[MAX_SIZE];
    struct dbr_file *file = NULL;
    dbr_vfs_staged_path(path, database);
    int err = fs->ops->open(fs, &file, path, DBR_FS_READONLY);
    if (err != 0) {
        return err;
    }
    int64_t got = dbr_fs_read(fs, file, content, sizeof(content), 0);
    fs->ops->close(fs, file);
    if (got < 0) {
        return got == DEBROS_EIO ? DEBROS_ENOTFOUND : (int)got;
    }
    return dbr_stage_record_decode(out, dbr_bytes(content, (size_t)got))
               ? 0
               : DEBROS_ENOTFOUND;
}

void dbr_stage_record_remove(struct dbr_fs *fs, const char *database)
{
    char path[DBR_PATH_MAX];
    dbr_vfs_staged_path(path, database);
    (void)dbr_fs_remove_if_there(fs, path);
}

static void lost_path(char out[DBR_PATH_MAX], const char *database)
{
    char path[DBR_PATH_MAX];
    dbr_vfs_staged_path(path, database);
    dbr_path_format(out, "%.*s.dropped", (int)(strrchr(path, '.') - path), path);
}

int dbr_stage_record_set_lost(struct dbr_fs *fs, const char *database)
{
    char from[DBR_PATH_MAX];
    char to[DBR_PATH_MAX];
    dbr_vfs_staged_path(from, database);
    lost_path(to, database);
    return fs->ops->rename(fs, from, to);
}

int dbr_stage_record_find_lost(struct dbr_fs *fs, const char *database)
{
    char path[DBR_PATH_MAX];
    lost_path(path, database);
    return dbr_fs_find(fs, path);
}

void dbr_stage_record_forget_lost(struct dbr_fs *fs, const char *database)
{
    char path[DBR_PATH_MAX];
    lost_path(path, database);
    (void)fs->ops->remove(fs, path);
}
