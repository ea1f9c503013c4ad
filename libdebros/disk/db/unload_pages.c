#include "db/unload_pages.h"

#include "base/alloc.h"
#include "db/backup_file.h"

#define STEP  (64u << 10) /* bytes of one read; SQLite takes less than 128 KiB */
#define SMALL (1u << 20)  /* bytes that are sent in no time */

static sqlite3_file *file_of(sqlite3 *sql)
{
    sqlite3_file *file = NULL;
    int rc = sqlite3_file_control(sql, "main", SQLITE_FCNTL_FILE_POINTER, (void *)&file);
    return rc == SQLITE_OK && file != NULL && file->pMethods != NULL ? file : NULL;
}

uint64_t dbr_unload_pages_size(sqlite3 *sql)
{
    sqlite3_file *file = file_of(sql);
    sqlite3_int64 size = 0;
    if (file != NULL) {
        (void)file->pMethods->xFileSize(file, &size);
    }
    return (uint64_t)size;
}

bool dbr_unload_pages_read(sqlite3 *sql, uint8_t *out, size_t len, uint64_t at)
{
    sqlite3_file *file = file_of(sql);
    bool is_ok = file != NULL;
    for (size_t done = 0; is_ok && done < len; done += STEP) {
        size_t some = len - done < STEP ? len - done : STEP;
        uint64_t offset = at + done;
        is_ok = file->pMethods->xRead(file, out + done, (int)some,
                                      (sqlite3_int64)offset) == SQLITE_OK;
    }
    return is_ok;
}

static bool has_trailer(sqlite3 *sql, uint64_t size)
{
    uint8_t page[DBR_PAGE_SIZE];
    struct dbr_backup_trailer trailer;
    return size > sizeof(page) &&
           dbr_unload_pages_read(sql, page, sizeof(page), size - sizeof(page)) &&
           dbr_backup_trailer_decode(&trailer, dbr_bytes(page, sizeof(page))) &&
           trailer.size == size - sizeof(page);
}

/* Another program that writes the file does not know the checksums. */
static bool has_checksums(sqlite3 *sql, uint64_t size)
{
    uint8_t *pages = dbr_malloc(STEP);
    bool is_ok = pages != NULL;
    for (uint64_t at = 0; is_ok && at < size; at += STEP) {
        size_t len = size - at < STEP ? (size_t)(size - at) : STEP;
        is_ok = dbr_unload_pages_read(sql, pages, len, at);
        for (size_t i = 0; is_ok && i < len; i += DBR_PAGE_SIZE) {
            is_ok = dbr_page_ok(pages + i, (uint32_t)((at + i) / DBR_PAGE_SIZE) + 1);
        }
    }
    dbr_free(pages);
    return is_ok;
}

/* 0 after an error. */
static uint64_t number(sqlite3 *sql, const char *text)
{
    sqlite3_stmt *stmt = NULL;
    bool has_row = sqlite3_prepare_v2(sql, text, -1, &stmt, NULL) == SQLITE_OK &&
                   sqlite3_step(stmt) == SQLITE_ROW;
    uint64_t n = has_row ? (uint64_t)sqlite3_column_int64(stmt, 0) : 0;
    (void)sqlite3_finalize(stmt);
    return n;
}

/* Free pages and those of keys would travel for nothing. */
static bool is_mostly_tables(sqlite3 *sql, uint64_t size)
{
    uint64_t unused = number(sql, "PRAGMA freelist_count") * DBR_PAGE_SIZE +
                      number(sql, "SELECT sum(length(key) + length(value) + "
                                  "length(version)) FROM _debros_kv");
    return size <= SMALL || unused <= size / 2;
}

bool dbr_unload_pages_fit(sqlite3 *sql)
{
    uint64_t size = dbr_unload_pages_size(sql);
    return has_trailer(sql, size) && has_checksums(sql, size) &&
           is_mostly_tables(sql, size);
}
