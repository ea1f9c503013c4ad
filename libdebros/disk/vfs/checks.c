#include "vfs/checks.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/exhaustion.h"
#include "vfs/internal.h"

static _Thread_local struct dbr_checks *met;
static _Thread_local bool has_bad_temporary;

struct dbr_checks *dbr_checks_met(void)
{
    return met;
}

void dbr_checks_set_met(struct dbr_checks *c)
{
    met = c;
    has_bad_temporary = false;
}

void dbr_checks_blame(struct dbr_checks *c)
{
    met = met == NULL && has_bad_temporary ? c : met;
}

int dbr_vfs_note_temporary(struct dbr_vfs *vfs, int err)
{
    if (err == DEBROS_EIO) {
        has_bad_temporary = true;
        dbr_mutex_lock(&vfs->lock);
        (void)snprintf(vfs->damage, sizeof(vfs->damage),
                       "a file in " DBR_VFS_TEMPORARY "/ is damaged");
        dbr_mutex_unlock(&vfs->lock);
    }
    return err;
}

static uint64_t offset_of(uint32_t page)
{
    return (uint64_t)(page - 1) * DBR_PAGE_SIZE;
}

/* ---- Life ---- */

bool dbr_checks_init(struct dbr_checks *c, struct dbr_vfs *vfs, const char *database)
{
    *c = (struct dbr_checks){.vfs = vfs};
    dbr_checksums_init(&c->checksums, vfs->fs, database, &vfs->n_cached_checksums);
    dbr_mutex_init(&c->writing);
    dbr_mutex_lock(&vfs->lock);
    HASH_ADD_STR(vfs->checks, checksums.database, c);
    dbr_mutex_unlock(&vfs->lock);
    return dbr_hash_added(c);
}

void dbr_checks_finish(struct dbr_checks *c)
{
    dbr_assert(c->node == NULL && c->parked == NULL);
    dbr_mutex_lock(&c->vfs->lock);
    if (dbr_hash_added(c)) {
        HASH_DEL(c->vfs->checks, c);
    }
    dbr_mutex_unlock(&c->vfs->lock);
    met = met == c ? NULL : met;
    dbr_checksums_finish(&c->checksums);
    dbr_buf_finish(&c->damaged);
    dbr_mutex_finish(&c->writing);
}

int dbr_checks_load(struct dbr_checks *c)
{
    uint64_t size = 0;
    dbr_assert(c->node == NULL);
    int err = dbr_fs_size_of(c->vfs->fs, c->checksums.database, &size);
    if (err != 0) {
        return err;
    }
    c->n_repaired += c->n_damaged;
    dbr_checks_forget_all(c);
    atomic_store(&c->is_lost, false);
    c->is_trusted = size == 0;
    return dbr_checksums_load(&c->checksums, (uint32_t)(size / DBR_PAGE_SIZE));
}

/* ---- Damaged pages ---- */

static uint32_t *list_of(const struct dbr_checks *c)
{
    return (uint32_t *)(void *)c->damaged.data;
}

static uint32_t find(const struct dbr_checks *c, uint32_t page)
{
    uint32_t n = c->n_damaged;
    uint32_t at = 0;
    while (at < n && list_of(c)[at] != page) {
        at++;
    }
    return at;
}

/* A page that finds no room is noted by a later read. */
void dbr_checks_note(struct dbr_checks *c, uint32_t page)
{
    dbr_mutex_lock(&c->vfs->lock);
    if (c->n_damaged < DBR_CHECKS_DAMAGED && find(c, page) == c->n_damaged) {
        dbr_buf_add(&c->damaged, &page, sizeof(page));
        c->damaged.failed = false;
        c->n_damaged = (uint32_t)(c->damaged.len / sizeof(page));
        atomic_store(&c->vfs->has_new_damage, true);
    }
    dbr_mutex_unlock(&c->vfs->lock);
}

void dbr_checks_forget(struct dbr_checks *c, uint32_t page)
{
    dbr_mutex_lock(&c->vfs->lock);
    uint32_t at = find(c, page);
    if (at < c->n_damaged) {
        c->n_repaired++;
        list_of(c)[at] = list_of(c)[--c->n_damaged];
        c->damaged.len -= sizeof(page);
    }
    dbr_mutex_unlock(&c->vfs->lock);
}

void dbr_checks_forget_all(struct dbr_checks *c)
{
    dbr_mutex_lock(&c->vfs->lock);
    dbr_buf_finish(&c->damaged);
    c->n_damaged = 0;
    dbr_mutex_unlock(&c->vfs->lock);
}

uint32_t dbr_checks_damaged(struct dbr_checks *c, uint32_t at)
{
    dbr_mutex_lock(&c->vfs->lock);
    uint32_t page = at < c->n_damaged ? list_of(c)[at] : 0;
    dbr_mutex_unlock(&c->vfs->lock);
    return page;
}

struct dbr_checks_counts dbr_checks_count(struct dbr_checks *c)
{
    dbr_mutex_lock(&c->vfs->lock);
    struct dbr_checks_counts counts = {c->n_damaged, c->n_repaired};
    dbr_mutex_unlock(&c->vfs->lock);
    return counts;
}

void dbr_checks_lose(struct dbr_checks *c)
{
    met = c;
    atomic_store(&c->is_lost, true);
    atomic_store(&c->vfs->has_new_damage, true);
    dbr_mutex_lock(&c->vfs->lock);
    (void)snprintf(c->vfs->damage, sizeof(c->vfs->damage),
                   "%s or its WAL was removed or cut", c->checksums.database);
    dbr_mutex_unlock(&c->vfs->lock);
}

bool dbr_checks_take_news(struct dbr_vfs *vfs)
{
    return atomic_exchange(&vfs->has_new_damage, false);
}

static bool has_open(const struct dbr_checks *c, const char *path)
{
    size_t len = strlen(c->checksums.database);
    return c->node != NULL && strncmp(path, c->checksums.database, len) == 0 &&
           (path[len] == '\0' || strcmp(path + len, "-wal") == 0);
}

void dbr_vfs_note_missing(struct dbr_vfs *vfs, const char *path)
{
    dbr_mutex_lock(&vfs->lock);
    struct dbr_checks *c = vfs->checks;
    while (c != NULL && !has_open(c, path)) {
        c = c->hh.next;
    }
    dbr_mutex_unlock(&vfs->lock);
    if (c != NULL) {
        dbr_checks_lose(c);
    }
}

int dbr_vfs_note_damage(struct vfs_node *node, uint32_t page, bool is_in_wal,
                        uint64_t offset)
{
    struct dbr_vfs *vfs = node->vfs;
    met = node->checks != NULL ? node->checks : met;
    if (node->checks != NULL && page != 0 && !atomic_load(&node->checks->is_lost)) {
        dbr_checks_note(node->checks, page);
    }
    dbr_mutex_lock(&vfs->lock);
    (void)snprintf(vfs->damage, sizeof(vfs->damage), "%s%s is damaged at offset %llu",
                   node->path, is_in_wal ? "-wal" : "", (unsigned long long)offset);
    dbr_mutex_unlock(&vfs->lock);
    return DEBROS_EIO;
}

/* ---- Reading ---- */

static int read_verified(struct dbr_fs *fs, struct dbr_file *file, uint32_t page,
                         uint8_t out[DBR_PAGE_SIZE])
{
    int64_t got = dbr_fs_read(fs, file, out, DBR_PAGE_SIZE, offset_of(page));
    if (got == DBR_PAGE_SIZE) {
        return dbr_page_ok(out, page) ? 0 : DEBROS_EIO;
    }
    memset(out, 0, DBR_PAGE_SIZE);
    return got == 0                      ? DEBROS_ENOTFOUND
           : dbr_is_exhaustion((int)got) ? (int)got
                                         : DEBROS_EIO;
}

static int read_expected(struct dbr_checks *c, struct dbr_file *file, uint32_t page,
                         uint8_t out[DBR_PAGE_SIZE])
{
    uint32_t expected = 0;
    int err = dbr_checksums_get(&c->checksums, page, &expected);
    if (err == DEBROS_EIO || atomic_load(&c->is_lost)) {
        dbr_checks_lose(c);
        return DEBROS_EIO;
    }
    err = err == 0 ? read_verified(c->vfs->fs, file, page, out) : err;
    if (expected == 0 || (err == 0 && dbr_page_stored_checksum(out) == expected)) {
        return err;
    }
    if (err == 0 && !c->is_trusted) {
        dbr_checks_note(c, page);
        return 0;
    }
    return dbr_is_exhaustion(err) ? err : DEBROS_EIO;
}

/* The first read may have met a write. */
int dbr_checks_read(struct dbr_checks *c, struct dbr_file *file, uint32_t page,
                    uint8_t out[DBR_PAGE_SIZE])
{
    int err = read_expected(c, file, page, out);
    if (err == DEBROS_EIO) {
        dbr_mutex_lock(&c->writing);
        err = read_expected(c, file, page, out);
        dbr_mutex_unlock(&c->writing);
    }
    return err;
}

int dbr_vfs_read_page(struct vfs_node *node, struct dbr_file *file, uint32_t page,
                      uint8_t out[DBR_PAGE_SIZE])
{
    int err = node->checks != NULL ? dbr_checks_read(node->checks, file, page, out)
                                   : read_verified(node->vfs->fs, file, page, out);
    return err == DEBROS_EIO ? dbr_vfs_note_damage(node, page, false, offset_of(page))
                             : err;
}

struct vfs_frame dbr_vfs_frame(struct vfs_node *node, uint32_t frame)
{
    dbr_mutex_lock(&node->vfs->lock);
    struct vfs_frame known =
        frame <= node->n_frames ? node->frames[frame - 1] : (struct vfs_frame){0};
    dbr_mutex_unlock(&node->vfs->lock);
    return known;
}

/* The pages of an old WAL have no checksum. So the body decides, and the page gets
 * one. */
bool dbr_vfs_is_frame(struct vfs_frame known, uint8_t page[DBR_PAGE_SIZE])
{
    if (known.page != 0) {
        dbr_page_seal(page, known.page);
    }
    return known.page == 0 || dbr_page_stored_checksum(page) == known.checksum;
}

int dbr_vfs_read_frame(struct vfs_node *node, struct dbr_file *file, uint32_t frame,
                       uint8_t out[DBR_PAGE_SIZE])
{
    struct dbr_fs *fs = node->vfs->fs;
    uint64_t at = dbr_vfs_frame_offset(frame);
    struct vfs_frame known = dbr_vfs_frame(node, frame);
    int64_t got = dbr_fs_read(fs, file, out, DBR_PAGE_SIZE, at);
    if (got == DBR_PAGE_SIZE && dbr_vfs_is_frame(known, out)) {
        return 0;
    }
    if (got >= 0 && got < DBR_PAGE_SIZE && node->checks != NULL) {
        dbr_checks_lose(node->checks);
    }
    return dbr_is_exhaustion((int)got) ? (int)got
                                       : dbr_vfs_note_damage(node, known.page, true, at);
}

static bool is_cut(const struct dbr_checks *c, uint64_t size)
{
    return size / DBR_PAGE_SIZE < c->checksums.n_pages || atomic_load(&c->is_lost);
}

int dbr_vfs_database_size(struct vfs_node *node, struct dbr_file *file, uint64_t *out)
{
    struct dbr_fs *fs = node->vfs->fs;
    struct dbr_checks *c = node->checks;
    int err = fs->ops->size(fs, file, out);
    if (err != 0 || c == NULL || !is_cut(c, *out)) {
        return err;
    }
    dbr_mutex_lock(&c->writing);
    err = fs->ops->size(fs, file, out);
    if (err == 0 && is_cut(c, *out)) {
        dbr_checks_lose(c);
        err = DEBROS_EIO;
    }
    dbr_mutex_unlock(&c->writing);
    return err;
}

/* ---- Writing ---- */

/* After an error nobody reads the page: its WAL has it, or its stage is dropped. */
static int write_expected(struct dbr_checks *c, struct dbr_file *file, uint32_t page,
                          const uint8_t data[DBR_PAGE_SIZE])
{
    struct dbr_fs *fs = c->vfs->fs;
    uint32_t n_before = c->checksums.n_pages;
    int err = dbr_checksums_set(&c->checksums, page, dbr_page_stored_checksum(data));
    if (err == DEBROS_EIO) {
        dbr_checks_lose(c);
    }
    err = err == 0 ? fs->ops->write(fs, file, data, DBR_PAGE_SIZE, offset_of(page)) : err;
    if (err != 0) {
        (void)dbr_checksums_set(&c->checksums, page, 0);
        dbr_checksums_cut(&c->checksums, n_before);
    }
    return err;
}

int dbr_vfs_store_page(struct vfs_node *node, struct dbr_file *file, uint32_t page,
                       const uint8_t data[DBR_PAGE_SIZE])
{
    struct dbr_fs *fs = node->vfs->fs;
    if (node->checks == NULL) {
        return fs->ops->write(fs, file, data, DBR_PAGE_SIZE, offset_of(page));
    }
    dbr_mutex_lock(&node->checks->writing);
    int err = write_expected(node->checks, file, page, data);
    dbr_mutex_unlock(&node->checks->writing);
    return err;
}

void dbr_vfs_forget_pages(struct vfs_node *node, uint64_t size)
{
    if (node->checks != NULL) {
        dbr_mutex_lock(&node->checks->writing);
        dbr_checksums_cut(&node->checks->checksums, (uint32_t)(size / DBR_PAGE_SIZE));
        dbr_mutex_unlock(&node->checks->writing);
    }
}
