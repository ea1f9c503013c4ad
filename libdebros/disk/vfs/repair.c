#include "vfs/repair.h"

#include <string.h>

#include "base/exhaustion.h"
#include "vfs/internal.h"

#define OLD_VERSIONS 256U /* of a page are looked for in the WAL, at most */

static struct dbr_fs *fs_of(const struct dbr_page_repair *r)
{
    return r->checks->vfs->fs;
}

/* ---- The files ---- */

static int open_file(struct dbr_page_repair *r, struct vfs_file *file, enum vfs_kind kind)
{
    struct dbr_checks *c = r->checks;
    *file =
        (struct vfs_file){.side = &c->vfs->applier_side, .kind = kind, .node = c->node};
    dbr_path_format(file->path, "%s%s", c->checksums.database,
                    kind == VFS_WAL ? "-wal" : "");
    int err = fs_of(r)->ops->open(fs_of(r), &file->file, file->path, 0);
    file->file = err == 0 ? file->file : NULL;
    if (err == DEBROS_ENOTFOUND && c->node != NULL) {
        dbr_checks_lose(c);
    }
    return err == DEBROS_ENOTFOUND ? DEBROS_EIO : err;
}

int dbr_page_repair_open(struct dbr_page_repair *r, struct dbr_checks *checks)
{
    *r = (struct dbr_page_repair){.checks = checks,
                                  .wal = {.database = &r->database, .file = &r->file}};
    int err = open_file(r, &r->database, VFS_DATABASE);
    if (err != 0 || checks->node == NULL) {
        return err;
    }
    err = dbr_vfs_database_size(checks->node, r->database.file, &r->database.size);
    return err == 0 ? open_file(r, &r->file, VFS_WAL) : err;
}

/* A flush that fails may lose the writes of others too: see wal_checkpoint.h. */
static int sync_file(struct dbr_fs *fs, const struct vfs_file *file)
{
    if (file->node == NULL) {
        return fs->ops->sync(fs, file->file);
    }
    dbr_mutex_lock(&file->node->checkpointing);
    int err = fs->ops->sync(fs, file->file);
    if (err != 0) {
        atomic_store(&file->node->is_broken, true);
    }
    dbr_mutex_unlock(&file->node->checkpointing);
    return err;
}

static int close_file(struct dbr_fs *fs, const struct vfs_file *file)
{
    int err = file->dirty ? sync_file(fs, file) : 0;
    if (file->file != NULL) {
        fs->ops->close(fs, file->file);
    }
    return err;
}

int dbr_page_repair_close(struct dbr_page_repair *r)
{
    (void)dbr_vfs_shm_unmap(&r->database.base, 0);
    int err = close_file(fs_of(r), &r->database);
    int of_wal = close_file(fs_of(r), &r->file);
    return err != 0 ? err : of_wal;
}

/* ---- The WAL ---- */

static void release_frame(struct dbr_page_repair *r)
{
    dbr_wal_unlock_aside(&r->wal);
    dbr_mutex_unlock(&r->checks->node->checkpointing);
}

/* The newest frame of the page. Unless it is 0, the WAL is locked until release_frame().
 */
static int hold_frame(struct dbr_page_repair *r, uint32_t page, uint32_t *out)
{
    struct vfs_node *node = r->checks->node;
    *out = 0;
    if (node == NULL) {
        return 0;
    }
    dbr_mutex_lock(&node->checkpointing);
    bool is_empty = dbr_wal_count_frames(&r->wal) == 0;
    if (is_empty || !dbr_wal_lock_aside(&r->wal)) {
        dbr_mutex_unlock(&node->checkpointing);
        return is_empty ? 0 : DEBROS_EBUSY;
    }
    *out = dbr_wal_find_frame(&r->wal, page);
    if (*out == 0) {
        release_frame(r);
    }
    return 0;
}

/* ---- Pages ---- */

uint32_t dbr_page_repair_count(struct dbr_page_repair *r)
{
    struct vfs_node *node = r->checks->node;
    uint32_t n_pages = 0;
    if (node != NULL) {
        dbr_mutex_lock(&node->checkpointing);
        n_pages = dbr_wal_read_end(&r->wal).n_pages;
        dbr_mutex_unlock(&node->checkpointing);
    }
    return n_pages != 0 ? n_pages : r->checks->checksums.n_pages;
}

/* *checksum is that of the newest frame, or 0. An older page is not needed any more. */
static int check_in_database(struct dbr_page_repair *r, uint32_t page, uint32_t *checksum)
{
    uint8_t data[DBR_PAGE_SIZE];
    uint32_t expected = 0;
    int err = dbr_checksums_get(&r->checks->checksums, page, &expected);
    bool is_unused = expected == 0 && r->checks->node != NULL;
    if (err == 0 && (is_unused || (*checksum != 0 && *checksum != expected))) {
        return 0;
    }
    *checksum = expected;
    err = dbr_checks_read(r->checks, r->database.file, page, data);
    return err == DEBROS_ENOTFOUND ? 0 : err;
}

int dbr_page_repair_check(struct dbr_page_repair *r, uint32_t page, uint32_t *checksum)
{
    uint8_t data[DBR_PAGE_SIZE];
    uint32_t frame = 0;
    *checksum = 0;
    int err = hold_frame(r, page, &frame);
    if (frame != 0) {
        *checksum = dbr_vfs_frame(r->checks->node, frame).checksum;
        err = dbr_vfs_read_frame(r->checks->node, r->file.file, frame, data);
        release_frame(r);
    }
    err = err == 0 ? check_in_database(r, page, checksum) : err;
    if (err == DEBROS_EIO) {
        dbr_checks_note(r->checks, page);
    } else if (err == 0 && r->checks->n_damaged > 0) {
        dbr_checks_forget(r->checks, page);
    }
    return err;
}

static bool has_at(struct dbr_fs *fs, const struct vfs_file *file, uint64_t offset,
                   struct vfs_frame wanted, uint8_t *out)
{
    return fs->ops->read(fs, file->file, out, DBR_PAGE_SIZE, offset) == DBR_PAGE_SIZE &&
           dbr_vfs_is_frame(wanted, out);
}

static bool find_in_wal(struct dbr_page_repair *r, struct vfs_frame wanted, uint8_t *out)
{
    uint32_t frame = 0;
    bool is_found = false;
    if (hold_frame(r, wanted.page, &frame) != 0 || frame == 0) {
        return false;
    }
    for (uint32_t i = 0; i < OLD_VERSIONS && frame != 0 && !is_found; i++) {
        is_found = dbr_vfs_frame(r->checks->node, frame).checksum == wanted.checksum &&
                   has_at(fs_of(r), &r->file, dbr_vfs_frame_offset(frame), wanted, out);
        frame = dbr_wal_find_older(&r->wal, wanted.page, frame);
    }
    release_frame(r);
    return is_found;
}

/* In the order in which a page moves, so that it cannot slip through. */
bool dbr_page_repair_find(struct dbr_page_repair *r, uint32_t page, uint32_t checksum,
                          uint8_t out[DBR_PAGE_SIZE])
{
    const struct vfs_frame wanted = {.page = page, .checksum = checksum};
    struct vfs_node *node = r->checks->node;
    uint32_t frame = 0;
    if (page == 0) {
        return false;
    }
    if (node != NULL &&
        dbr_dirty_read(&node->dirty, NULL, page, out, 0, DBR_PAGE_SIZE, &frame) &&
        frame == 0 && dbr_vfs_is_frame(wanted, out)) {
        return true;
    }
    return find_in_wal(r, wanted, out) ||
           has_at(fs_of(r), &r->database, (uint64_t)(page - 1) * DBR_PAGE_SIZE, wanted,
                  out);
}

static int write_at(struct dbr_fs *fs, struct vfs_file *file, uint64_t offset,
                    const uint8_t *data)
{
    file->dirty = true;
    return fs->ops->write(fs, file->file, data, DBR_PAGE_SIZE, offset);
}

int dbr_page_repair_write(struct dbr_page_repair *r, uint32_t page,
                          const uint8_t data[DBR_PAGE_SIZE])
{
    struct dbr_checks *c = r->checks;
    uint8_t own[DBR_PAGE_SIZE];
    uint32_t frame = 0;
    uint32_t expected = 0;
    if (page == 0 || !dbr_page_ok(data, page)) {
        return 0;
    }
    memcpy(own, data, sizeof(own));
    dbr_page_guard(own, page);
    int err = hold_frame(r, page, &frame);
    if (frame != 0) {
        if (dbr_vfs_frame(c->node, frame).checksum == dbr_page_stored_checksum(own)) {
            err = write_at(fs_of(r), &r->file, dbr_vfs_frame_offset(frame), own);
        }
        release_frame(r);
    }
    dbr_mutex_lock(&c->writing);
    err = err == 0 ? dbr_checksums_get(&c->checksums, page, &expected) : err;
    if (err == 0 && expected != 0 && expected == dbr_page_stored_checksum(own)) {
        err = write_at(fs_of(r), &r->database, (uint64_t)(page - 1) * DBR_PAGE_SIZE, own);
    }
    dbr_mutex_unlock(&c->writing);
    return err;
}
