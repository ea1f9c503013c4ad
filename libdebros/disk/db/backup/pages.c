#include "db/backup/pages.h"

#include <inttypes.h>
#include <string.h>

#include "base/alloc.h"
#include "base/detail.h"
#include "base/reader.h"

#define STEP (64U << 10) /* bytes of one read or write; SQLite takes less than 128 KiB */

/* Places in the header: sqlite.org/fileformat2.html, section 1.3. */
#define READ_VERSION 19
#define RESERVED     20
#define CHANGES      24
#define PAGE_COUNT   28
#define VALID_FOR    92 /* SQLite writes CHANGES here too */

#define MARK        0x44425230U /* CHANGES of a backup: "DBR0" */
#define OLD_CHANGES 3U          /* up to 0.9.1 */

/* ---- The file ---------------------------------------------------------------------- */

static sqlite3_file *file_of(sqlite3 *sql)
{
    sqlite3_file *file = NULL;
    int rc = sqlite3_file_control(sql, "main", SQLITE_FCNTL_FILE_POINTER, (void *)&file);
    return rc == SQLITE_OK && file != NULL && file->pMethods != NULL ? file : NULL;
}

uint64_t dbr_backup_pages_size(sqlite3 *sql)
{
    sqlite3_file *file = file_of(sql);
    sqlite3_int64 size = 0;
    if (file != NULL) {
        (void)file->pMethods->xFileSize(file, &size);
    }
    return (uint64_t)size;
}

static int transfer(sqlite3 *sql, uint8_t *data, size_t len, uint64_t at, bool is_write)
{
    sqlite3_file *file = file_of(sql);
    int rc = file != NULL ? SQLITE_OK : SQLITE_IOERR;
    for (size_t done = 0; rc == SQLITE_OK && done < len; done += STEP) {
        int some = (int)(len - done < STEP ? len - done : STEP);
        sqlite3_int64 offset = (sqlite3_int64)at + (sqlite3_int64)done;
        rc = is_write ? file->pMethods->xWrite(file, data + done, some, offset)
                      : file->pMethods->xRead(file, data + done, some, offset);
    }
    return rc;
}

bool dbr_backup_pages_read(sqlite3 *sql, uint8_t *out, size_t len, uint64_t at)
{
    return transfer(sql, out, len, at, false) == SQLITE_OK;
}

static uint32_t field(const uint8_t first[DBR_PAGE_SIZE], size_t at)
{
    struct dbr_reader r;
    dbr_reader_init(&r, dbr_bytes(first + at, sizeof(uint32_t)));
    return dbr_reader_be32(&r);
}

static uint32_t page_at(uint64_t at)
{
    return (uint32_t)(at / DBR_PAGE_SIZE) + 1;
}

/* ---- Checking ---------------------------------------------------------------------- */

struct check {
    const struct dbr_source *source;
    debros_detail *detail;
    uint64_t file_size;
    uint8_t *part; /* DBR_BACKUP_PART bytes */
};

static int read_part(const struct check *c, size_t len, uint64_t at)
{
    const struct dbr_source *source = c->source;
    if (source->may_go_on != NULL && !source->may_go_on(source->data, c->file_size)) {
        return dbr_detail_set(c->detail, DEBROS_ECANCELED, "stopped by the caller");
    }
    if (at + len > c->file_size) {
        return dbr_detail_set(c->detail, DEBROS_EINVAL, DBR_SOURCE_CUT, source->path,
                              (unsigned long long)c->file_size);
    }
    return dbr_backup_pages_read(source->sql, c->part, len, at)
               ? 0
               : dbr_detail_set(c->detail, DEBROS_EIO,
                                "%s cannot be read at byte %" PRIu64 ": check its disk",
                                source->path, at);
}

static int refuse_page(const struct check *c, uint32_t page)
{
    return dbr_detail_set(
        c->detail, DEBROS_EINVAL,
        "%s is damaged: page %" PRIu32 " has a wrong checksum. Use "
        "another backup. Only if sqlite3 has written this file, run VACUUM there",
        c->source->path, page);
}

/* The pages from `at` to `end`. `digest` can be NULL. */
static int check_checksums(const struct check *c, struct dbr_backup_digest *digest,
                           uint64_t at, uint64_t end)
{
    int err = 0;
    for (; err == 0 && at < end; at += DBR_BACKUP_PART) {
        size_t len = end - at < DBR_BACKUP_PART ? (size_t)(end - at) : DBR_BACKUP_PART;
        err = read_part(c, len, at);
        for (size_t i = 0; err == 0 && i < len; i += DBR_PAGE_SIZE) {
            uint32_t page = page_at(at + i);
            err = dbr_page_ok(c->part + i, page) ? 0 : refuse_page(c, page);
        }
        if (err == 0 && digest != NULL) {
            dbr_backup_digest_add(digest, at, c->part);
        }
    }
    return err;
}

/* The digest also finds a page of another backup, whose checksum is right. A backup from
 * before 0.9 has no trailer. */
static int check_trailer(struct dbr_backup_pages *out, const struct check *c)
{
    struct dbr_backup_trailer found;
    uint64_t size = out->trailer.size;
    if (c->file_size == size) {
        return 0;
    }
    int err = check_checksums(c, NULL, size, size + DBR_PAGE_SIZE);
    out->is_signed =
        err == 0 && dbr_backup_trailer_decode(&found, dbr_bytes(c->part, DBR_PAGE_SIZE));
    if (!out->is_signed) {
        /* A member that could not sign has left the page blank. */
        bool is_blank = c->part[0] == 0 && c->file_size == size + DBR_PAGE_SIZE;
        return err != 0 || is_blank ? err : refuse_page(c, page_at(size));
    }
    if (memcmp(found.digest, out->trailer.digest, sizeof(found.digest)) != 0) {
        return dbr_detail_set(c->detail, DEBROS_EINVAL,
                              "%s is damaged: it has pages of several backups. Use "
                              "another backup",
                              c->source->path);
    }
    out->trailer.filled_by = found.filled_by;
    return 0;
}

static int check_backup(struct dbr_backup_pages *out, const struct check *c,
                        uint64_t size)
{
    struct dbr_backup_digest digest;
    if (size == 0 || size > c->file_size) {
        return refuse_page(c, 1);
    }
    if (dbr_backup_digest_init(&digest, size) != 0) {
        return dbr_detail_set(c->detail, DEBROS_ENOMEM, "out of memory");
    }
    int err = check_checksums(c, &digest, 0, size);
    out->trailer.size = size;
    (void)dbr_backup_digest_end(&digest, out->trailer.digest);
    dbr_backup_digest_finish(&digest);
    err = err == 0 ? check_trailer(out, c) : err;
    out->is_backup = err == 0;
    return err;
}

/* Its label names no cluster. A copy by SQLite can have its counter too, by chance. */
static bool may_be_old_backup(sqlite3 *sql, const uint8_t *first)
{
    return (field(first, CHANGES) == OLD_CHANGES ||
            field(first, VALID_FOR) == OLD_CHANGES) &&
           sqlite3_table_column_metadata(sql, "main", "_debros_backup", "cluster_id",
                                         NULL, NULL, NULL, NULL, NULL) != SQLITE_OK;
}

/* Page 1 has a wrong checksum. It is damaged if most later pages have right ones. */
static int check_next_pages(const struct check *c)
{
    size_t len = c->file_size < DBR_BACKUP_PART ? (size_t)c->file_size : DBR_BACKUP_PART;
    size_t n_pages = len / DBR_PAGE_SIZE;
    size_t n_right = 0;
    int err = read_part(c, len, 0);
    for (size_t i = 1; err == 0 && i < n_pages; i++) {
        n_right += dbr_page_ok(c->part + i * DBR_PAGE_SIZE, (uint32_t)i + 1);
    }
    return 2 * n_right >= n_pages ? refuse_page(c, 1) : err;
}

static int check_file(struct dbr_backup_pages *out, const struct check *c)
{
    const uint8_t *first = c->part;
    int err = read_part(c, DBR_PAGE_SIZE, 0);
    if (err != 0) {
        return err;
    }
    if (dbr_page_ok(first, 1)) {
        /* A database of a node is no backup: its newest pages are in its WAL. */
        uint64_t size = (uint64_t)field(first, PAGE_COUNT) * DBR_PAGE_SIZE;
        return first[READ_VERSION] == DBR_PAGE_OPEN ? 0 : check_backup(out, c, size);
    }
    if (field(first, CHANGES) == MARK || field(first, VALID_FOR) == MARK) {
        return refuse_page(c, 1);
    }
    return may_be_old_backup(c->source->sql, first) ? check_next_pages(c) : 0;
}

int dbr_backup_pages_check(struct dbr_backup_pages *out, const struct dbr_source *source,
                           debros_detail *detail)
{
    debros_detail why = {{0}};
    struct check c = {source, &why, dbr_backup_pages_size(source->sql), NULL};
    *out = (struct dbr_backup_pages){0};
    if (c.file_size / DBR_PAGE_SIZE < 2) { /* the label alone has a page */
        return 0;
    }
    c.part = dbr_calloc(1, DBR_BACKUP_PART);
    int err = c.part != NULL ? check_file(out, &c)
                             : dbr_detail_set(&why, DEBROS_ENOMEM, "out of memory");
    dbr_free(c.part);
    return err == 0 ? 0 : dbr_detail_set(detail, err, "%s", why.text);
}

/* ---- Renewing ---------------------------------------------------------------------- */

void dbr_backup_pages_mark(uint8_t first[DBR_PAGE_SIZE])
{
    for (size_t i = 0; i < sizeof(uint32_t); i++) {
        first[CHANGES + i] = first[VALID_FOR + i] = (uint8_t)(MARK >> (24 - 8 * i));
    }
    dbr_page_seal(first, 1);
}

static int renew_part(sqlite3 *sql, struct dbr_backup_digest *digest, uint8_t *part,
                      uint64_t at)
{
    size_t len = dbr_backup_digest_part(digest, at);
    int rc = transfer(sql, part, len, at, false);
    if (rc != SQLITE_OK) {
        return rc;
    }
    if (at == 0) {
        dbr_backup_pages_mark(part);
    }
    bool has_changed = at == 0;
    for (size_t i = 0; i < len; i += DBR_PAGE_SIZE) {
        if (has_changed || !dbr_page_ok(part + i, page_at(at + i))) {
            dbr_page_seal(part + i, page_at(at + i));
            has_changed = true;
        }
    }
    dbr_backup_digest_add(digest, at, part);
    return has_changed ? transfer(sql, part, len, at, true) : SQLITE_OK;
}

/* Everybody knows the key, so the signature gives the pages no trust. */
static int add_trailer(sqlite3 *sql, const struct dbr_backup_digest *digest)
{
    uint8_t page[DBR_PAGE_SIZE];
    struct dbr_keypair anybody;
    struct dbr_backup_trailer trailer = {.size = digest->size};
    dbr_keypair_from_seed(&anybody, (const uint8_t[32]){0});
    (void)dbr_backup_digest_end(digest, trailer.digest);
    dbr_backup_trailer_encode(page, &trailer, &anybody);
    return transfer(sql, page, sizeof(page), trailer.size, true);
}

int dbr_backup_pages_renew(sqlite3 *sql)
{
    struct dbr_backup_digest digest = {0};
    uint8_t *part = dbr_calloc(1, DBR_BACKUP_PART);
    if (part == NULL) {
        return SQLITE_NOMEM;
    }
    int rc = transfer(sql, part, DBR_PAGE_SIZE, 0, false);
    uint64_t size = (uint64_t)field(part, PAGE_COUNT) * DBR_PAGE_SIZE;
    if (rc == SQLITE_OK && (size == 0 || part[RESERVED] != DBR_PAGE_RESERVED)) {
        rc = SQLITE_CORRUPT;
    }
    if (rc == SQLITE_OK && dbr_backup_digest_init(&digest, size) != 0) {
        rc = SQLITE_NOMEM;
    }
    for (uint64_t at = 0; rc == SQLITE_OK && at < size; at += DBR_BACKUP_PART) {
        rc = renew_part(sql, &digest, part, at);
    }
    rc = rc == SQLITE_OK ? add_trailer(sql, &digest) : rc;
    dbr_backup_digest_finish(&digest);
    dbr_free(part);
    return rc;
}
