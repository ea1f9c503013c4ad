#include "vfs/checksums.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/exhaustion.h"
#include "crypto/hash.h"
#include "vfs/page.h"

#define ITEM_SIZE  ((size_t)4)
#define BLOCK_SIZE (DBR_CHECKSUMS_BLOCK * ITEM_SIZE)

struct dbr_checksums_block {
    uint8_t *data; /* NULL: it is not in the cache */
    uint32_t crc;  /* of what the file has */
    bool is_in_file;
    bool is_dirty;
};

void dbr_checksums_path(char out[DBR_PATH_MAX], const char *database)
{
    size_t len = strlen(database);
    len -= len > 3 && strcmp(database + len - 3, ".db") == 0 ? 3 : 0;
    dbr_path_format(out, "%.*s.checksums", (int)len, database);
}

static uint32_t count_blocks(uint32_t n_pages)
{
    return n_pages / DBR_CHECKSUMS_BLOCK + (n_pages % DBR_CHECKSUMS_BLOCK != 0);
}

/* ---- The file ---- */

void dbr_checksums_append(struct dbr_fs *fs, const char *database, uint32_t first,
                          const uint8_t *pages, uint32_t n)
{
    uint8_t items[2 * BLOCK_SIZE] = {0}; /* the file has whole blocks */
    char path[DBR_PATH_MAX];
    struct dbr_file *file = NULL;
    size_t from = (first - 1) * ITEM_SIZE;
    dbr_assert(first > 0 && n <= DBR_CHECKSUMS_BLOCK);
    for (size_t i = 0; i < n; i++) {
        memcpy(items + i * ITEM_SIZE, pages + (i + 1) * DBR_PAGE_SIZE - DBR_PAGE_RESERVED,
               ITEM_SIZE);
    }
    dbr_checksums_path(path, database);
    if (fs->ops->open(fs, &file, path, DBR_FS_CREATE) == 0) {
        size_t end = count_blocks(first - 1 + n) * BLOCK_SIZE;
        (void)fs->ops->write(fs, file, items, end - from, from);
        fs->ops->close(fs, file);
    }
}

/* It is not kept open: a node can have thousands of databases. */
static int open_file(struct dbr_checksums *c, struct dbr_file **out, unsigned flags)
{
    char path[DBR_PATH_MAX];
    dbr_checksums_path(path, c->database);
    return c->fs->ops->open(c->fs, out, path, flags);
}

static int write_block(struct dbr_checksums *c, struct dbr_file *file, uint32_t number)
{
    struct dbr_checksums_block *block = &c->blocks[number];
    int err =
        c->fs->ops->write(c->fs, file, block->data, BLOCK_SIZE, number * BLOCK_SIZE);
    if (err == 0) {
        block->crc = dbr_crc32c(0, block->data, BLOCK_SIZE);
        block->is_in_file = true;
        block->is_dirty = false;
    }
    return err;
}

static bool is_block(const struct dbr_checksums *c, uint32_t number, const uint8_t *data)
{
    return dbr_crc32c(0, data, BLOCK_SIZE) == c->blocks[number].crc;
}

/* The pages have the same checksums in their last bytes. */
static int rebuild_block(struct dbr_checksums *c, uint32_t number, uint8_t *data)
{
    struct dbr_file *file = NULL;
    int err = c->fs->ops->open(c->fs, &file, c->database, DBR_FS_READONLY);
    if (err != 0) {
        return dbr_is_exhaustion(err) ? err : DEBROS_EIO;
    }
    memset(data, 0, BLOCK_SIZE);
    for (uint64_t i = 0; i < DBR_CHECKSUMS_BLOCK; i++) {
        uint64_t end = ((uint64_t)number * DBR_CHECKSUMS_BLOCK + i + 1) * DBR_PAGE_SIZE;
        (void)c->fs->ops->read(c->fs, file, data + i * ITEM_SIZE, ITEM_SIZE,
                               end - DBR_PAGE_RESERVED);
    }
    c->fs->ops->close(c->fs, file);
    if (!is_block(c, number, data)) {
        return DEBROS_EIO;
    }
    c->blocks[number].is_dirty = c->is_changed = true;
    return 0;
}

static int read_block(struct dbr_checksums *c, uint32_t number, uint8_t *data)
{
    struct dbr_file *file = NULL;
    int err = open_file(c, &file, DBR_FS_READONLY);
    if (err == 0) {
        int64_t got = dbr_fs_read(c->fs, file, data, BLOCK_SIZE, number * BLOCK_SIZE);
        err = got < 0 ? (int)got : 0;
        c->fs->ops->close(c->fs, file);
    }
    if (dbr_is_worth_waiting(err)) {
        return err;
    }
    return is_block(c, number, data) ? 0 : rebuild_block(c, number, data);
}

/* ---- The cache ---- */

static void uncache(struct dbr_checksums *c, struct dbr_checksums_block *block)
{
    if (block->data != NULL) {
        dbr_free(block->data);
        block->data = NULL;
        c->n_cached--;
        atomic_fetch_sub(c->n_all_cached, 1);
    }
}

/* A block that cannot be written stays. */
static void make_room(struct dbr_checksums *c)
{
    struct dbr_file *file = NULL;
    if (c->n_cached < DBR_CHECKSUMS_OWN ||
        atomic_load(c->n_all_cached) < DBR_CHECKSUMS_CACHED) {
        return;
    }
    do {
        c->hand = (c->hand + 1) % c->n_blocks;
    } while (c->blocks[c->hand].data == NULL);
    if (c->blocks[c->hand].is_dirty && open_file(c, &file, DBR_FS_CREATE) == 0) {
        (void)write_block(c, file, c->hand);
        c->fs->ops->close(c->fs, file);
    }
    if (!c->blocks[c->hand].is_dirty) {
        uncache(c, &c->blocks[c->hand]);
    }
}

static int cache(struct dbr_checksums *c, uint32_t number)
{
    make_room(c);
    uint8_t *data = dbr_calloc(1, BLOCK_SIZE);
    int err = data == NULL ? DEBROS_ENOMEM : 0;
    if (err == 0 && c->blocks[number].is_in_file) {
        err = read_block(c, number, data);
    }
    if (err != 0) {
        dbr_free(data);
        return err;
    }
    c->blocks[number].data = data;
    c->n_cached++;
    atomic_fetch_add(c->n_all_cached, 1);
    return 0;
}

static int find_item(struct dbr_checksums *c, uint32_t page, uint8_t **out)
{
    uint32_t number = (page - 1) / DBR_CHECKSUMS_BLOCK;
    dbr_assert(page > 0 && number < c->n_blocks);
    int err = c->blocks[number].data == NULL ? cache(c, number) : 0;
    if (err == 0) {
        *out = c->blocks[number].data + (page - 1) % DBR_CHECKSUMS_BLOCK * ITEM_SIZE;
    }
    return err;
}

static int grow(struct dbr_checksums *c, uint32_t n_pages)
{
    uint32_t n = count_blocks(n_pages);
    if (n <= c->n_blocks) {
        return 0;
    }
    n += n / 8;
    struct dbr_checksums_block *blocks = dbr_realloc_array(c->blocks, n, sizeof(*blocks));
    if (blocks == NULL) {
        return DEBROS_ENOMEM;
    }
    memset(blocks + c->n_blocks, 0, (n - c->n_blocks) * sizeof(*blocks));
    c->blocks = blocks;
    c->n_blocks = n;
    return 0;
}

/* ---- Checksums ---- */

int dbr_checksums_get(struct dbr_checksums *c, uint32_t page, uint32_t *out)
{
    uint8_t *item = NULL;
    dbr_mutex_lock(&c->lock);
    int err = page <= c->n_pages ? find_item(c, page, &item) : 0;
    *out = item != NULL ? dbr_page_checksum_at(item) : 0;
    dbr_mutex_unlock(&c->lock);
    return err;
}

static int put(struct dbr_checksums *c, uint32_t page, uint32_t checksum)
{
    uint8_t *item = NULL;
    int err = find_item(c, page, &item);
    if (err != 0) {
        return err;
    }
    if (dbr_page_checksum_at(item) != checksum) {
        for (size_t i = 0; i < ITEM_SIZE; i++) {
            item[i] = (uint8_t)(checksum >> (8 * i));
        }
        c->blocks[(page - 1) / DBR_CHECKSUMS_BLOCK].is_dirty = c->is_changed = true;
    }
    if (page > c->n_pages) {
        c->n_pages = page;
    }
    return 0;
}

int dbr_checksums_set(struct dbr_checksums *c, uint32_t page, uint32_t checksum)
{
    dbr_mutex_lock(&c->lock);
    int err = grow(c, page);
    while (err == 0 && c->n_pages < page - 1) {
        err = put(c, c->n_pages + 1, 0);
    }
    err = err == 0 ? put(c, page, checksum) : err;
    dbr_mutex_unlock(&c->lock);
    return err;
}

void dbr_checksums_cut(struct dbr_checksums *c, uint32_t n_pages)
{
    dbr_mutex_lock(&c->lock);
    c->n_pages = n_pages < c->n_pages ? n_pages : c->n_pages;
    for (uint32_t i = count_blocks(c->n_pages); i < c->n_blocks; i++) {
        c->is_changed = c->is_changed || c->blocks[i].is_in_file;
        uncache(c, &c->blocks[i]);
        c->blocks[i] = (struct dbr_checksums_block){0};
    }
    dbr_mutex_unlock(&c->lock);
}

/* Readers get the lock between two blocks. */
static int write_dirty(struct dbr_checksums *c, struct dbr_file *file)
{
    uint64_t size = 0;
    int err = 0;
    for (uint32_t i = 0; err == 0 && i < c->n_blocks; i++) {
        if (c->blocks[i].is_dirty) {
            err = write_block(c, file, i);
            dbr_mutex_unlock(&c->lock);
            dbr_mutex_lock(&c->lock);
        }
    }
    uint64_t end = count_blocks(c->n_pages) * BLOCK_SIZE;
    err = err == 0 ? c->fs->ops->size(c->fs, file, &size) : err;
    return err == 0 && size > end ? c->fs->ops->truncate(c->fs, file, end) : err;
}

/* A new database has one page, and its WAL has that too. */
void dbr_checksums_flush(struct dbr_checksums *c)
{
    struct dbr_file *file = NULL;
    dbr_mutex_lock(&c->lock);
    bool is_open =
        c->is_changed && c->n_pages > 1 && open_file(c, &file, DBR_FS_CREATE) == 0;
    if (is_open) {
        c->is_changed = false;
        c->is_changed = write_dirty(c, file) != 0 || c->is_changed;
    }
    dbr_mutex_unlock(&c->lock);
    if (is_open) {
        (void)c->fs->ops->sync(c->fs, file);
        c->fs->ops->close(c->fs, file);
    }
}

void dbr_checksums_release(struct dbr_checksums *c)
{
    dbr_mutex_lock(&c->lock);
    for (uint32_t i = 0; i < c->n_blocks && c->n_cached > 0; i++) {
        if (!c->blocks[i].is_dirty) {
            uncache(c, &c->blocks[i]);
        }
    }
    dbr_mutex_unlock(&c->lock);
}

/* ---- Life ---- */

void dbr_checksums_init(struct dbr_checksums *c, struct dbr_fs *fs, const char *database,
                        _Atomic size_t *n_all_cached)
{
    *c = (struct dbr_checksums){.fs = fs, .n_all_cached = n_all_cached};
    dbr_path_format(c->database, "%s", database);
    dbr_mutex_init(&c->lock);
}

void dbr_checksums_finish(struct dbr_checksums *c)
{
    dbr_checksums_cut(c, 0);
    dbr_free(c->blocks);
    dbr_mutex_finish(&c->lock);
}

int dbr_checksums_load(struct dbr_checksums *c, uint32_t n_pages)
{
    uint8_t data[BLOCK_SIZE];
    struct dbr_file *file = NULL;
    dbr_checksums_cut(c, 0);
    int err = grow(c, n_pages);
    if (err != 0 || n_pages == 0) {
        return err;
    }
    c->n_pages = n_pages;
    err = open_file(c, &file, 0);
    if (err != 0) {
        return err == DEBROS_ENOTFOUND ? 0 : err;
    }
    for (uint32_t i = 0; i < count_blocks(n_pages); i++) {
        if (c->fs->ops->read(c->fs, file, data, BLOCK_SIZE, i * BLOCK_SIZE) ==
            (int64_t)BLOCK_SIZE) {
            c->blocks[i].is_in_file = true;
            c->blocks[i].crc = dbr_crc32c(0, data, BLOCK_SIZE);
        }
    }
    c->fs->ops->close(c->fs, file);
    return 0;
}
