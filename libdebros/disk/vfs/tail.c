#include "vfs/tail.h"

#include <string.h>

#include "base/check.h"
#include "base/exhaustion.h"
#include "base/reader.h"
#include "vfs/internal.h"
#include "vfs/leftovers.h"
#include "vfs/wal_checkpoint.h"

#define ROOM_STEP (1u << 20) /* bytes between two looks at the disk, at most */
#define HEAD_SALT 16         /* in the header of the WAL; its sum follows */

static struct dbr_fs *fs_of(const struct dbr_tail *tail)
{
    return tail->side.vfs->fs;
}

static uint64_t offset_of(const struct dbr_tail *tail, uint32_t place)
{
    return VFS_WAL_HEAD + ((uint64_t)tail->base.last + place - 1) * VFS_FRAME;
}

static int read_bytes(struct dbr_tail *tail, const struct vfs_file *file, void *out,
                      size_t len, uint64_t offset)
{
    int64_t got = dbr_fs_read(fs_of(tail), file->file, out, len, offset);
    return got < 0 ? (int)got : (size_t)got < len ? DEBROS_ENOTFOUND : 0;
}

/* ---- Life ---- */

static int open_file(struct dbr_tail *tail, struct vfs_file *file, const char *path,
                     int kind)
{
    sqlite3_vfs base = {.pAppData = &tail->side};
    int rc =
        dbr_vfs_open_file(&base, path, &file->base, kind | SQLITE_OPEN_READWRITE, NULL);
    int err = atomic_load(&tail->side.last_error);
    return rc == SQLITE_OK      ? 0
           : rc == SQLITE_NOMEM ? DEBROS_ENOMEM
           : err != 0           ? err
                                : DEBROS_EIO;
}

int dbr_tail_open(struct dbr_tail *tail, const struct dbr_wal *wal)
{
    *tail = (struct dbr_tail){.side = {.vfs = wal->file->side->vfs},
                              .wal = {.database = &tail->database, .file = &tail->file},
                              .commit = atomic_load(&wal->database->node->dirty.newest)};
    int err = open_file(tail, &tail->database, wal->database->path, SQLITE_OPEN_MAIN_DB);
    return err == 0 ? open_file(tail, &tail->file, wal->file->path, SQLITE_OPEN_WAL)
                    : err;
}

void dbr_tail_close(struct dbr_tail *tail)
{
    if (tail->file.base.pMethods != NULL) {
        (void)tail->file.base.pMethods->xClose(&tail->file.base);
    }
    if (tail->database.base.pMethods != NULL) {
        (void)tail->database.base.pMethods->xClose(&tail->database.base);
    }
}

static int read_sizes(struct dbr_tail *tail)
{
    struct dbr_fs *fs = fs_of(tail);
    int err = fs->ops->size(fs, tail->database.file, &tail->database.size);
    tail->database.size -= tail->database.size % DBR_PAGE_SIZE; /* a write has failed */
    return err == 0 ? fs->ops->size(fs, tail->file.file, &tail->file.size) : err;
}

/* The flush writes the dirty pages. It also waits for the step of a checkpoint
 * that runs now. */
static int end_checkpoints(struct dbr_tail *tail)
{
    struct dbr_wal_checkpoint flush = {.kind = DBR_WAL_FLUSH,
                                       .vfs = tail->side.vfs,
                                       .node = tail->database.node,
                                       .commit = tail->commit,
                                       .dirty_from = UINT64_MAX};
    atomic_fetch_add(&flush.node->n_tails, 1);
    int err = dbr_wal_checkpoint_step(&flush, 1);
    return err == DEBROS_EBUSY ? DEBROS_EIO : err;
}

static int find_base(struct dbr_tail *tail)
{
    tail->base = dbr_wal_read_end(&tail->wal);
    if (tail->base.last > 0) {
        return 0;
    }
    if (!dbr_wal_lock_aside(&tail->wal)) {
        return DEBROS_EIO;
    }
    int err = dbr_wal_prepare_head(&tail->wal);
    struct dbr_wal_end next = tail->database.node->next_end;
    memcpy(next.sum, tail->base.sum, sizeof(next.sum)); /* for dbr_wal_resume() */
    tail->base = next;
    dbr_wal_unlock_aside(&tail->wal);
    return err;
}

/* A database that has shrunk still has its old pages, in the file or in the WAL. */
static uint32_t find_floor(struct dbr_tail *tail, uint32_t n_pages)
{
    uint32_t in_file = (uint32_t)(tail->database.size / DBR_PAGE_SIZE);
    uint32_t floor = in_file > n_pages ? in_file : n_pages;
    for (uint32_t frame = 1; frame <= tail->base.last; frame++) {
        uint32_t page = dbr_wal_page_of(&tail->wal, frame);
        floor = page > floor ? page : floor;
    }
    return floor;
}

int dbr_tail_begin(struct dbr_tail *tail, uint32_t n_pages)
{
    dbr_assert(!tail->is_begun);
    int err = end_checkpoints(tail);
    (void)dbr_leftovers_cut_pages(&tail->database, UINT64_MAX);
    err = err == 0 ? read_sizes(tail) : err;
    err = err == 0 ? find_base(tail) : err;
    if (err != 0) {
        return err;
    }
    uint32_t in_file = (uint32_t)(tail->database.size / DBR_PAGE_SIZE);
    tail->floor = find_floor(tail, n_pages);
    tail->database_size = tail->database.size;
    tail->file_size = tail->file.size;
    tail->is_begun = true;
    /* The WAL has these pages. Their checkpoint then needs no more room. */
    return in_file < tail->floor
               ? dbr_tail_write_page(tail, in_file + 1, tail->floor, NULL)
               : 0;
}

/* SQLite's index does not have the sum of a header that no commit follows. */
static int read_head(struct dbr_tail *tail)
{
    const uint32_t one = 1;
    uint8_t head[VFS_WAL_HEAD] = {0};
    struct dbr_wal_end *base = &tail->base;
    struct dbr_reader r;
    int err = read_bytes(tail, &tail->file, head, sizeof(head), 0);
    memcpy(base->salt, head + HEAD_SALT, sizeof(base->salt));
    dbr_reader_init(&r, dbr_bytes(head + HEAD_SALT + sizeof(base->salt), 8));
    base->frame_sum[0] = dbr_reader_be32(&r);
    base->frame_sum[1] = dbr_reader_be32(&r);
    base->page_size = DBR_PAGE_SIZE;
    base->big_endian = *(const uint8_t *)&one == 0;
    return err;
}

int dbr_tail_find(struct dbr_tail *tail, uint32_t floor)
{
    dbr_assert(!tail->is_begun);
    tail->base = dbr_wal_read_end(&tail->wal);
    tail->floor = floor;
    tail->database_size = (uint64_t)floor * DBR_PAGE_SIZE;
    tail->file_size = offset_of(tail, 1);
    tail->is_begun = true;
    int err = end_checkpoints(tail);
    err = err == 0 ? read_sizes(tail) : err;
    return err == 0 && tail->base.last == 0 ? read_head(tail) : err;
}

/* The applier's files learn their sizes; after an error, those that the tail has counted.
 * A file that is taken for shorter than it is would be filled over its pages. */
static void tell_sizes(const struct dbr_tail *tail)
{
    struct dbr_fs *fs = fs_of(tail);
    for (struct vfs_file *file = tail->side.vfs->files; file != NULL; file = file->next) {
        const struct vfs_file *own =
            file->kind == VFS_WAL ? &tail->file : &tail->database;
        if (file->node != tail->database.node) {
            continue;
        }
        if (fs->ops->size(fs, own->file, &file->size) != 0) {
            file->size = own->size;
        }
        if (file->kind == VFS_DATABASE) {
            file->size = dbr_leftovers_size(file->node, file->size);
        }
    }
}

/* The applier may have seen the longer files: at a start, with a new connection, or at
 * the end of a checkpoint. */
void dbr_tail_cut(struct dbr_tail *tail)
{
    struct dbr_vfs *vfs = tail->side.vfs;
    if (!tail->is_begun) {
        return;
    }
    dbr_leftovers_cut(&tail->database, tail->database_size);
    dbr_leftovers_cut(&tail->file, tail->file_size);
    if (dbr_vfs_state(vfs) == &vfs->state) {
        tell_sizes(tail);
    }
}

int dbr_tail_sync(struct dbr_tail *tail)
{
    tail->unsynced = 0;
    int err = tail->database.dirty ? dbr_vfs_sync_file(&tail->database) : 0;
    return err == 0 && tail->file.dirty ? dbr_vfs_sync_file(&tail->file) : err;
}

/* ---- Writing ---- */

static bool take_room(struct dbr_tail *tail, uint64_t bytes)
{
    if (tail->room < bytes) {
        uint64_t step = atomic_load(&tail->side.vfs->kept_free) / 4;
        if (!dbr_vfs_has_room(tail->side.vfs, bytes)) {
            return false;
        }
        tail->room = bytes + (step < ROOM_STEP ? step : ROOM_STEP);
    }
    tail->room -= bytes;
    return true;
}

static int write_bytes(struct dbr_tail *tail, struct vfs_file *file, const void *data,
                       size_t len, uint64_t offset)
{
    if (offset + len > file->size && !take_room(tail, offset + len - file->size)) {
        return DEBROS_ENOSPC;
    }
    file->dirty = true;
    tail->unsynced += DBR_PAGE_SIZE;
    int err = dbr_vfs_write_bytes(file, data, len, offset);
    return err == 0 && tail->unsynced >= DBR_TAIL_SYNC_BYTES ? dbr_tail_sync(tail) : err;
}

void dbr_tail_make_head(const struct dbr_tail *tail, uint8_t frame[VFS_FRAME],
                        uint32_t number, uint32_t n_pages, uint32_t sum[2])
{
    dbr_vfs_put_be32(frame, number);
    dbr_vfs_put_be32(frame + 4, n_pages);
    memcpy(frame + 8, tail->base.salt, sizeof(tail->base.salt));
    dbr_vfs_add_to_sum(sum, frame, 8);
    dbr_vfs_add_to_sum(sum, frame + VFS_FRAME_HEAD, DBR_PAGE_SIZE);
    dbr_vfs_put_be32(frame + 16, sum[0]);
    dbr_vfs_put_be32(frame + 20, sum[1]);
}

void dbr_tail_make_frame(const struct dbr_tail *tail, uint8_t frame[VFS_FRAME],
                         uint32_t number, uint32_t n_pages, uint32_t sum[2])
{
    dbr_page_guard(frame + VFS_FRAME_HEAD, number);
    dbr_page_seal(frame + VFS_FRAME_HEAD, number);
    dbr_tail_make_head(tail, frame, number, n_pages, sum);
}

int dbr_tail_write_frame(struct dbr_tail *tail, uint32_t place, const uint8_t *frame,
                         size_t len)
{
    int err = dbr_vfs_remember_frame(&tail->file, frame, tail->base.last + place - 1);
    return err == 0 ? write_bytes(tail, &tail->file, frame, len, offset_of(tail, place))
                    : err;
}

int dbr_tail_write_page(struct dbr_tail *tail, uint32_t from, uint32_t number,
                        const uint8_t *page)
{
    uint8_t data[DBR_PAGE_SIZE] = {0};
    int err = 0;
    for (uint64_t i = from < number ? from : number; err == 0 && i <= number; i++) {
        if (i == number && page != NULL) {
            memcpy(data, page, sizeof(data));
        }
        dbr_page_seal(data, (uint32_t)i);
        err = write_bytes(tail, &tail->database, data, sizeof(data),
                          (i - 1) * DBR_PAGE_SIZE);
    }
    return err;
}

/* ---- Reading ---- */

/* No repair brings a staged frame back, so its page is not noted. */
int dbr_tail_read_frame(struct dbr_tail *tail, uint32_t place, uint8_t frame[VFS_FRAME],
                        uint32_t *number)
{
    struct dbr_reader r;
    const uint8_t *page = frame + VFS_FRAME_HEAD;
    struct vfs_frame known = dbr_vfs_frame(tail->file.node, tail->base.last + place);
    int err = read_bytes(tail, &tail->file, frame, VFS_FRAME, offset_of(tail, place));
    if (dbr_is_exhaustion(err)) {
        return err;
    }
    dbr_reader_init(&r, dbr_bytes(frame, err == 0 ? VFS_FRAME_HEAD : 0));
    *number = dbr_reader_be32(&r);
    if (err == 0 && dbr_page_ok(page, *number) &&
        (known.page == 0 || known.checksum == dbr_page_stored_checksum(page))) {
        return 0;
    }
    (void)dbr_vfs_note_damage(tail->file.node, 0, true, offset_of(tail, place));
    return DEBROS_ENOTFOUND;
}

int dbr_tail_read_page(struct dbr_tail *tail, uint32_t number, uint8_t *out)
{
    int err = dbr_vfs_read_page(tail->database.node, tail->database.file, number, out);
    return err == DEBROS_EIO ? DEBROS_ENOTFOUND : err;
}

int dbr_tail_read_committed(struct dbr_tail *tail, uint32_t number, uint8_t *out)
{
    uint32_t frame = dbr_wal_find_frame(&tail->wal, number);
    if (frame == 0) {
        return dbr_tail_read_page(tail, number, out);
    }
    int err = dbr_vfs_read_frame(tail->file.node, tail->file.file, frame, out);
    return err == DEBROS_EIO ? DEBROS_ENOTFOUND : err;
}

int dbr_tail_expect(struct dbr_tail *tail, uint32_t number, const uint8_t *page)
{
    struct dbr_checks *c = tail->database.node->checks;
    return c == NULL
               ? 0
               : dbr_checksums_set(&c->checksums, number, dbr_page_stored_checksum(page));
}

uint32_t dbr_tail_checksum(struct dbr_tail *tail, uint32_t number)
{
    struct vfs_node *node = tail->database.node;
    uint32_t frame = dbr_wal_find_frame(&tail->wal, number);
    uint32_t checksum = frame != 0 ? dbr_vfs_frame(node, frame).checksum : 0;
    if (frame == 0 && node->checks != NULL) {
        (void)dbr_checksums_get(&node->checks->checksums, number, &checksum);
    }
    return checksum;
}

/* ---- The commit ---- */

int dbr_tail_index(struct dbr_tail *tail, uint32_t place, uint32_t number,
                   const uint8_t frame[VFS_FRAME])
{
    uint32_t at = tail->base.last + place;
    int err = dbr_vfs_remember_frame(&tail->file, frame, at - 1);
    return err == 0 ? dbr_wal_index_frame(&tail->wal, at, number) : err;
}

int dbr_tail_append(struct dbr_tail *tail, struct dbr_wal_end *end,
                    uint8_t frame[VFS_FRAME], uint32_t number, uint32_t n_pages)
{
    uint32_t place = ++end->last - tail->base.last;
    end->n_pages = n_pages;
    dbr_tail_make_frame(tail, frame, number, n_pages, end->frame_sum);
    int err = dbr_tail_index(tail, place, number, frame);
    return err == 0 ? dbr_vfs_write_bytes(&tail->file, frame, VFS_FRAME,
                                          offset_of(tail, place))
                    : err;
}

int dbr_tail_commit(struct dbr_tail *tail, struct dbr_wal *wal,
                    const struct dbr_wal_end *end)
{
    int err = dbr_vfs_sync_file(&tail->file);
    err = err == 0 ? dbr_wal_resume(wal, end) : err;
    if (err != 0) {
        dbr_wal_drop(wal);
        return err;
    }
    wal->database->node->has_head = false;
    tell_sizes(tail);
    return 0;
}
