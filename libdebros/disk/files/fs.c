#include "fs.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/buf.h"
#include "base/bytes.h"
#include "base/detail.h"
#include "base/failpoint.h"
#include "path.h"

#define READ_STEP 65536

bool dbr_fs_is_lock_text(debros_bytes content)
{
    const uint8_t *text = content.data;
    bool is_own = content.len < DBR_FS_LOCK_TEXT;
    for (size_t i = 0; is_own && i < content.len; i++) {
        bool is_digit = text[i] >= '0' && text[i] <= '9' && i + 1 < content.len;
        is_own = is_digit || text[i] == '\n' || text[i] == '\0';
    }
    return is_own;
}

int dbr_fs_open(struct dbr_fs *fs, struct dbr_file **out, const char *path,
                unsigned flags)
{
    char folder[DBR_PATH_MAX];
    int err = fs->ops->open(fs, out, path, flags);
    if (err != DEBROS_ENOTFOUND || (flags & DBR_FS_CREATE) == 0) {
        return err;
    }
    dbr_path_parent(folder, path);
    if (strcmp(folder, DBR_VFS_TEMPORARY) != 0 && strcmp(folder, DBR_IMAGE_FOLDER) != 0) {
        return err;
    }
    err = dbr_fs_make_again(fs, folder);
    return err == 0 ? fs->ops->open(fs, out, path, flags) : err;
}

int dbr_fs_make_again(struct dbr_fs *fs, const char *folder)
{
    int err = fs->ops->mkdir(fs, folder);
    return err == 0 ? fs->ops->sync_dir(fs, ".") : err;
}

int64_t dbr_fs_read(struct dbr_fs *fs, struct dbr_file *file, void *out, size_t len,
                    uint64_t offset)
{
    int64_t got = fs->ops->read(fs, file, out, len, offset);
    return got == DEBROS_EIO ? fs->ops->read(fs, file, out, len, offset) : got;
}

int dbr_fs_room(struct dbr_fs *fs, struct dbr_fs_space *out)
{
    struct dbr_fs_space rest;
    if (fs->ops->space(fs, DBR_DB_FOLDER, out) != 0 || out->total == 0) {
        return fs->ops->space(fs, ".", out);
    }
    if (out->is_elsewhere && fs->ops->space(fs, ".", &rest) == 0 && rest.total != 0 &&
        rest.free < out->free) {
        *out = rest;
    }
    return 0;
}

/* Writes and syncs the temporary file. */
static int write_temporary(struct dbr_fs *fs, const char *path, debros_bytes content)
{
    DBR_FAILPOINT("files.fs.write_temporary");
    struct dbr_file *file = NULL;
    int err = dbr_fs_open(fs, &file, path, DBR_FS_CREATE);
    if (err != 0) {
        return err;
    }
    err = fs->ops->truncate(fs, file, 0);
    if (err == 0 && content.len > 0) {
        err = fs->ops->write(fs, file, content.data, content.len, 0);
    }
    if (err == 0) {
        err = fs->ops->sync(fs, file);
    }
    fs->ops->close(fs, file);
    return err;
}

int dbr_fs_write_file(struct dbr_fs *fs, const char *path, debros_bytes content)
{
    char temporary[DBR_PATH_MAX];
    char folder[DBR_PATH_MAX];
    dbr_path_format(temporary, "%s.tmp", path);
    dbr_path_parent(folder, path);
    int err = write_temporary(fs, temporary, content);
    if (err == 0) {
        err = fs->ops->rename(fs, temporary, path);
    }
    if (err != 0) {
        (void)fs->ops->remove(fs, temporary);
        return err;
    }
    return fs->ops->sync_dir(fs, folder);
}

int dbr_fs_read_written(struct dbr_fs *fs, const char *path, struct dbr_buf *out)
{
    struct dbr_file *file = NULL;
    int err = fs->ops->open(fs, &file, path, DBR_FS_READONLY);
    if (err != 0) {
        return err;
    }
    size_t begin = out->len;
    int64_t got = 0;
    for (uint64_t offset = 0;; offset += (uint64_t)got) {
        uint8_t *place = dbr_buf_reserve(out, READ_STEP);
        err = place == NULL ? DEBROS_ENOMEM : 0;
        got = err == 0 ? fs->ops->read(fs, file, place, READ_STEP, offset) : 0;
        if (got <= 0) {
            break;
        }
        if (dbr_bytes_is_zero(dbr_bytes(place, (size_t)got))) {
            continue; /* the next step overwrites this one, or a gap replaces it */
        }
        size_t gap = begin + (size_t)offset - out->len;
        if (gap > 0) {
            uint8_t *zeroes = dbr_buf_extend(out, gap);
            if (zeroes == NULL) {
                err = DEBROS_ENOMEM;
                break;
            }
            memset(zeroes, 0, gap);
            got = 0; /* the same step again, after the gap */
            continue;
        }
        out->len += (size_t)got;
    }
    fs->ops->close(fs, file);
    return err != 0 ? err : got < 0 ? (int)got : 0;
}

int dbr_fs_find(struct dbr_fs *fs, const char *path)
{
    int err = fs->ops->find(fs, path);
    return err == 0 || err == DEBROS_ENOTFOUND ? err : fs->ops->find(fs, path);
}

int dbr_fs_look(bool *exists, struct dbr_fs *fs, const char *path, debros_detail *detail)
{
    int err = dbr_fs_find(fs, path);
    *exists = err == 0;
    if (err == 0 || err == DEBROS_ENOTFOUND) {
        return 0;
    }
    /* EIO as from the other operations: dbr_fs_local_explain(). */
    return dbr_detail_set(detail, err == DEBROS_EACCES ? DEBROS_EIO : err,
                          "%s/%s: cannot be looked up: %s", fs->root, path,
                          debros_strerror(err));
}

bool dbr_fs_is_there(struct dbr_fs *fs, const char *path)
{
    return dbr_fs_find(fs, path) == 0;
}

bool dbr_fs_is_missing(struct dbr_fs *fs, const char *path)
{
    return dbr_fs_find(fs, path) == DEBROS_ENOTFOUND;
}

bool dbr_fs_has_hard_link(struct dbr_fs *fs, const char *path)
{
    return fs->ops->has_hard_link != NULL && fs->ops->has_hard_link(fs, path);
}

void dbr_fs_wait_for_rights(struct dbr_fs *fs)
{
    if (fs->ops->wait_for_rights != NULL) {
        fs->ops->wait_for_rights(fs);
    }
}

bool dbr_fs_is_denied(struct dbr_fs *fs, const char *path, unsigned flags,
                      debros_detail *why)
{
    return fs->ops->is_denied != NULL && fs->ops->is_denied(fs, path, flags, why);
}

bool dbr_fs_is_displaced(struct dbr_fs *fs)
{
    return fs->ops->is_displaced != NULL && fs->ops->is_displaced(fs);
}

int dbr_fs_remove_if_there(struct dbr_fs *fs, const char *path)
{
    int err = dbr_fs_is_missing(fs, path) ? 0 : fs->ops->remove(fs, path);
    return err == DEBROS_ENOTFOUND ? 0 : err;
}

int dbr_fs_size_of(struct dbr_fs *fs, const char *path, uint64_t *out)
{
    struct dbr_file *file = NULL;
    *out = 0;
    int err = fs->ops->open(fs, &file, path, DBR_FS_READONLY);
    if (err == 0) {
        err = fs->ops->size(fs, file, out);
        fs->ops->close(fs, file);
    }
    return err == DEBROS_ENOTFOUND ? 0 : err;
}

int dbr_fs_write_again(struct dbr_fs *fs, struct dbr_file *file, uint64_t from,
                       uint64_t to)
{
    uint8_t *step = from < to ? dbr_malloc(READ_STEP) : NULL;
    int err = from < to && step == NULL ? DEBROS_ENOMEM : 0;
    while (err == 0 && from < to) {
        size_t len = to - from < READ_STEP ? (size_t)(to - from) : READ_STEP;
        int64_t got = dbr_fs_read(fs, file, step, len, from);
        if (got <= 0) {
            err = (int)got;
            break; /* the file ends before this position */
        }
        err = fs->ops->write(fs, file, step, (size_t)got, from);
        from += (uint64_t)got;
    }
    dbr_free(step);
    return err;
}

static int read_file(struct dbr_fs *fs, const char *path, struct dbr_buf *out, size_t max,
                     bool cuts)
{
    struct dbr_file *file = NULL;
    int err = fs->ops->open(fs, &file, path, DBR_FS_READONLY);
    if (err != 0) {
        return err;
    }
    uint64_t size = 0;
    err = fs->ops->size(fs, file, &size);
    if (err == 0 && size > max) {
        err = cuts ? 0 : DEBROS_EIO;
        size = max;
    }
    for (uint64_t offset = 0; err == 0 && offset < size;) {
        size_t step = size - offset < READ_STEP ? (size_t)(size - offset) : READ_STEP;
        uint8_t *place = dbr_buf_reserve(out, step);
        if (place == NULL) {
            err = DEBROS_ENOMEM;
            break;
        }
        int64_t got = dbr_fs_read(fs, file, place, step, offset);
        if (got <= 0) {
            err = got < 0 ? (int)got : 0;
            break; /* the file was shortened */
        }
        out->len += (size_t)got;
        offset += (uint64_t)got;
    }
    fs->ops->close(fs, file);
    return err;
}

int dbr_fs_read_file(struct dbr_fs *fs, const char *path, struct dbr_buf *out, size_t max)
{
    return read_file(fs, path, out, max, false);
}

int dbr_fs_read_start(struct dbr_fs *fs, const char *path, struct dbr_buf *out,
                      size_t max)
{
    return read_file(fs, path, out, max, true);
}

void dbr_fs_write_cache(struct dbr_fs *fs, const char *path,
                        const struct dbr_buf *content)
{
    struct dbr_file *file = NULL;
    if (!content->failed && fs->ops->open(fs, &file, path, DBR_FS_CREATE) == 0) {
        (void)fs->ops->write(fs, file, content->data, content->len, 0);
        (void)fs->ops->truncate(fs, file, content->len);
        fs->ops->close(fs, file);
    }
}
