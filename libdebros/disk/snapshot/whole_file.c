#include "snapshot/whole_file.h"

#include <string.h>

#include "base/check.h"
#include "base/exhaustion.h"
#include "pages/page_sum.h"
#include "vfs/checksums.h"

static uint64_t bytes_of(uint32_t n_pages)
{
    return (uint64_t)n_pages * DBR_PAGE_SIZE;
}

int dbr_whole_file_open(struct dbr_whole_file *f, struct dbr_fs *fs, const char *path,
                        uint32_t n_pages, size_t sync_bytes)
{
    *f = (struct dbr_whole_file){
        .fs = fs,
        .n_pages = n_pages,
        .n_window = (uint32_t)((sync_bytes + DBR_PAGE_SIZE - 1) / DBR_PAGE_SIZE)};
    dbr_path_format(f->path, "%s", path);
    int err = dbr_fs_open(fs, &f->file, path, DBR_FS_CREATE);
    f->file = err == 0 ? f->file : NULL;
    return err;
}

void dbr_whole_file_close(struct dbr_whole_file *f)
{
    if (f->file != NULL) {
        f->fs->ops->close(f->fs, f->file);
    }
    *f = (struct dbr_whole_file){0};
}

/* The last sync of the first `n_pages` may have failed: see dbr_fs_write_again(). */
static int write_window_again(struct dbr_whole_file *f, uint32_t n_pages)
{
    dbr_assert(f->n_window > 0);
    uint32_t first = n_pages == 0 ? 0 : (n_pages - 1) / f->n_window * f->n_window;
    return dbr_fs_write_again(f->fs, f->file, bytes_of(first), bytes_of(n_pages));
}

static int sync_window(struct dbr_whole_file *f, uint32_t n_pages)
{
    int err = f->fs->ops->sync(f->fs, f->file);
    if (err != 0) {
        (void)write_window_again(f, n_pages);
    }
    return err;
}

int dbr_whole_file_resume(struct dbr_whole_file *f, uint32_t *out)
{
    uint64_t size = 0;
    int err = f->fs->ops->size(f->fs, f->file, &size);
    *out = size >= bytes_of(f->n_pages)
               ? f->n_pages
               : (uint32_t)(size / DBR_PAGE_SIZE) / f->n_window * f->n_window;
    if (err == 0 && size != bytes_of(*out)) {
        err = f->fs->ops->truncate(f->fs, f->file, bytes_of(*out));
    }
    if (err == 0 && (err = write_window_again(f, *out)) == DEBROS_EIO) {
        *out = 0; /* it may have a bad sector */
        err = f->fs->ops->truncate(f->fs, f->file, 0);
    }
    return err;
}

/* The last window waits for the check. So the small files of a snapshot are all written
 * before the first of them is synced. */
int dbr_whole_file_write(struct dbr_whole_file *f, uint32_t number,
                         const uint8_t page[DBR_PAGE_SIZE])
{
    uint8_t first[DBR_PAGE_SIZE];
    if (number == 1) {
        memcpy(first, page, sizeof(first));
        dbr_page_guard(first, number);
        page = first;
    }
    int err =
        f->fs->ops->write(f->fs, f->file, page, DBR_PAGE_SIZE, bytes_of(number - 1));
    bool ends_window = number % f->n_window == 0 && number < f->n_pages;
    return err == 0 && ends_window ? sync_window(f, number) : err;
}

static bool is_good(const uint8_t *page, uint32_t number)
{
    return dbr_page_ok(page, number) &&
           (number != 1 || page[DBR_PAGE_WRITER] != DBR_PAGE_OPEN);
}

/* What cannot be read stays as it is, and the check finds it. */
static int fill_gaps(struct dbr_whole_file *f, const char *old, uint8_t *buffer,
                     uint32_t n)
{
    struct dbr_fs *fs = f->fs;
    struct dbr_file *file = NULL;
    int err = fs->ops->open(fs, &file, old, DBR_FS_READONLY);
    if (err != 0) {
        return dbr_is_exhaustion(err) ? err : 0;
    }
    for (uint32_t i = 0; err == 0 && i < n; i++) {
        uint8_t *page = buffer + bytes_of(i);
        uint32_t number = f->n_checked + i + 1;
        if (!is_good(page, number)) {
            (void)dbr_fs_read(fs, file, page, DBR_PAGE_SIZE, bytes_of(number - 1));
            err = dbr_whole_file_write(f, number, page);
        }
    }
    fs->ops->close(fs, file);
    return err;
}

int dbr_whole_file_check(struct dbr_whole_file *f, const char *old, uint8_t *buffer,
                         size_t size)
{
    uint32_t first = f->n_checked + 1;
    uint64_t left = bytes_of(f->n_pages - f->n_checked);
    size = left < size ? (size_t)left : size;
    uint32_t n = (uint32_t)(size / DBR_PAGE_SIZE);
    int64_t got = f->fs->ops->read(f->fs, f->file, buffer, size, bytes_of(f->n_checked));
    if (got < 0 && got != DEBROS_EIO) {
        return (int)got;
    }
    got = got < 0 ? 0 : got;
    memset(buffer + got, 0, size - (size_t)got);
    int err = old != NULL ? fill_gaps(f, old, buffer, n) : 0;
    if (err != 0) {
        return err;
    }
    for (size_t at = 0; at < size; at += DBR_PAGE_SIZE) {
        uint32_t number = f->n_checked + 1;
        if (!is_good(buffer + at, number)) {
            err = f->fs->ops->truncate(f->fs, f->file, bytes_of(f->n_checked));
            return err == 0 ? DEBROS_EPROTO : err;
        }
        f->sum += dbr_page_sum_of(number, dbr_page_stored_checksum(buffer + at));
        f->n_checked++;
    }
    if (f->n_pages > f->n_window) {
        dbr_checksums_append(f->fs, f->path, first, buffer, n);
    }
    if (f->n_checked < f->n_pages) {
        return 0;
    }
    /* A write may have gone astray. */
    err = f->fs->ops->truncate(f->fs, f->file, bytes_of(f->n_pages));
    return err == 0 ? sync_window(f, f->n_pages) : err;
}
