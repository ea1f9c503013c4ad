/* WALs as SQLite reads them, and as it writes that of network.db; those of namespaces are
 * written by wal_append.c.
 *
 * Another SQLite may move a WAL's pages to the database (after a crash, whoever reads and
 * closes it does), so each page ends in its checksum (page.h) here already. SQLite sums
 * up a frame before it comes here, over a page with an older checksum: these sums, of
 * which each goes on from the one before, are counted anew ("The Write-Ahead Log" in
 * SQLite's file format, 4.1 and 4.2). SQLite checks them only when it recovers a WAL, so
 * the node remembers each frame's CRC while the WAL is in use. */
#include <string.h>

#include "base/alloc.h"
#include "base/reader.h"
#include "vfs/internal.h"

#define HEAD_SUM  24 /* where the file's head has its sum */
#define FRAME_SUM 16 /* and a frame's head */

static struct dbr_fs *fs_of(const struct vfs_file *file)
{
    return file->side->vfs->fs;
}

static int read_bytes(struct vfs_file *file, void *out, size_t len, uint64_t offset)
{
    int64_t got = dbr_fs_read(fs_of(file), file->file, out, len, offset);
    return got < 0 ? (int)got : (size_t)got < len ? DEBROS_EIO : 0;
}

/* Its last flush may have failed, or the process died before: what SQLite is about to
 * recover must reach the disk with the next sync, before a checkpoint relies on it. */
int dbr_vfs_renew_wal(struct vfs_file *file)
{
    dbr_mutex_lock(&file->side->vfs->lock);
    bool is_known = file->node->n_frames > 0; /* to this process */
    dbr_mutex_unlock(&file->side->vfs->lock);
    int err = is_known ? 0 : dbr_fs_write_again(fs_of(file), file->file, 0, file->size);
    uint8_t page[DBR_PAGE_SIZE];
    for (uint64_t at = 0; err == DEBROS_EIO && at < file->size; at += sizeof(page)) {
        if (dbr_fs_read(fs_of(file), file->file, page, sizeof(page), at) == DEBROS_EIO) {
            return dbr_vfs_note_damage(file->node, 0, true, at); /* no write has failed */
        }
    }
    return err;
}

/* ---- What a frame was ---------------------------------------------------------------
 */

static int grow(struct vfs_node *node, size_t count)
{
    if (count <= node->n_frames) {
        return 0;
    }
    size_t cap = 2 * node->n_frames > count ? 2 * node->n_frames : count + 256;
    struct vfs_frame *frames = dbr_realloc_array(node->frames, cap, sizeof(*frames));
    if (frames == NULL) {
        return DEBROS_ENOMEM;
    }
    memset(frames + node->n_frames, 0, (cap - node->n_frames) * sizeof(*frames));
    node->frames = frames;
    node->n_frames = cap;
    return 0;
}

static uint32_t page_in(const uint8_t *frame)
{
    struct dbr_reader r;
    dbr_reader_init(&r, dbr_bytes(frame, VFS_FRAME_HEAD));
    return dbr_reader_be32(&r);
}

static int remember(struct vfs_node *node, struct vfs_frame frame, size_t at)
{
    dbr_mutex_lock(&node->vfs->lock);
    int err = grow(node, at + 1);
    if (err == 0) {
        node->frames[at] = frame;
    }
    dbr_mutex_unlock(&node->vfs->lock);
    return err;
}

int dbr_vfs_remember_frame(struct vfs_file *file, const uint8_t *frame, size_t at)
{
    uint32_t checksum = dbr_page_stored_checksum(frame + VFS_FRAME_HEAD);
    return remember(file->node, (struct vfs_frame){page_in(frame), checksum}, at);
}

static int sum_frame(struct vfs_file *file, uint8_t frame[VFS_FRAME], uint64_t frame_at);

/* A frame that is torn or damaged has no good page checksum either, but SQLite drops
 * it. */
static bool is_dropped(struct vfs_file *file, const uint8_t *frame, uint64_t offset)
{
    uint8_t copy[VFS_FRAME];
    memcpy(copy, frame, sizeof(copy));
    int err = sum_frame(file, copy, offset);
    file->sum_at = 0;
    return page_in(frame) == 0 || (err == 0 && memcmp(copy, frame, VFS_FRAME_HEAD) != 0);
}

/* A recovery checks the frame by SQLite's sums: what it sees is remembered. */
int dbr_vfs_recover_frame(struct vfs_file *file, const uint8_t *frame, uint64_t offset)
{
    struct vfs_node *node = file->node;
    uint32_t at = (uint32_t)(offset / VFS_FRAME);
    const uint8_t *page = frame + VFS_FRAME_HEAD;
    struct vfs_frame seen = {page_in(frame), dbr_page_stored_checksum(page)};
    struct vfs_frame known = dbr_vfs_frame(node, at + 1);
    if (!dbr_page_ok(page, seen.page)) {
        seen.checksum = dbr_page_checksum(page, seen.page);
        bool is_old = !is_dropped(file, frame, offset);
        dbr_mutex_lock(&node->vfs->lock);
        node->has_old_wal = node->has_old_wal || is_old;
        dbr_mutex_unlock(&node->vfs->lock);
    }
    file->read_at = offset;
    return known.page == 0                   ? remember(node, seen, at)
           : known.checksum == seen.checksum ? 0
                                             : dbr_vfs_note_damage(node, 0, true, offset);
}

/* ---- Sums of frames ------------------------------------------------------------------
 */

/* In the machine's order of bytes, as SQLite does it where the WAL is written. */
void dbr_vfs_add_to_sum(uint32_t sum[2], const uint8_t *data, size_t len)
{
    uint32_t a = sum[0];
    uint32_t b = sum[1];
    uint32_t words[2];
    for (size_t i = 0; i < len; i += sizeof(words)) {
        memcpy(words, data + i, sizeof(words));
        a += words[0] + b;
        b += words[1] + a;
    }
    sum[0] = a;
    sum[1] = b;
}

/* The sum that the frame at `frame_at` goes on from: the last one written, or what the
 * file says. */
static int find_sum(struct vfs_file *file, uint64_t frame_at)
{
    uint8_t before[8];
    struct dbr_reader r;
    if (file->sum_at == frame_at) {
        return 0;
    }
    int err = read_bytes(file, before, sizeof(before),
                         frame_at == VFS_WAL_HEAD ? HEAD_SUM
                                                  : frame_at - VFS_FRAME + FRAME_SUM);
    dbr_reader_init(&r, dbr_bytes(before, err == 0 ? sizeof(before) : 0));
    file->sum[0] = dbr_reader_be32(&r);
    file->sum[1] = dbr_reader_be32(&r);
    return err;
}

void dbr_vfs_put_be32(uint8_t *out, uint32_t value)
{
    for (size_t i = 0; i < 4; i++) {
        out[i] = (uint8_t)(value >> (24 - 8 * i));
    }
}

static int sum_frame(struct vfs_file *file, uint8_t frame[VFS_FRAME], uint64_t frame_at)
{
    int err = find_sum(file, frame_at);
    file->sum_at = 0;
    if (err == 0) {
        dbr_vfs_add_to_sum(file->sum, frame, 8); /* page number and size, not the salt */
        dbr_vfs_add_to_sum(file->sum, frame + VFS_FRAME_HEAD, DBR_PAGE_SIZE);
        dbr_vfs_put_be32(frame + FRAME_SUM, file->sum[0]);
        dbr_vfs_put_be32(frame + FRAME_SUM + 4, file->sum[1]);
        file->sum_at = frame_at + VFS_FRAME;
    }
    return err;
}

/* ---- Writing ----------------------------------------------------------------------- */

/* SQLite writes a frame as head and page; the head waits, one write is cheaper. It comes
 * before anything else happens to the file. */
int dbr_vfs_write_head(struct vfs_file *file)
{
    if (!file->head_waits) {
        return 0;
    }
    file->head_waits = false;
    return dbr_vfs_write_bytes(file, file->head, sizeof(file->head), file->head_at);
}

static int take_head(struct vfs_file *file, const void *head, uint64_t frame_at)
{
    memcpy(file->head, head, sizeof(file->head));
    file->head_at = frame_at;
    file->head_waits = true;
    if (file->read_at != frame_at) {
        return 0;
    }
    file->sum_at = 0; /* SQLite has read the frame to sum it up anew: no page follows */
    return dbr_vfs_write_head(file);
}

/* A page without a head before it takes the place of one that the same transaction wrote:
 * SQLite sums up these frames, and those behind them, when it commits. */
static int begin_frame(struct vfs_file *file, uint8_t frame[VFS_FRAME], uint64_t frame_at)
{
    if (file->head_waits && file->head_at == frame_at) {
        memcpy(frame, file->head, VFS_FRAME_HEAD);
        file->head_waits = false;
        return 0;
    }
    int err = dbr_vfs_write_head(file);
    return err == 0 ? read_bytes(file, frame, VFS_FRAME_HEAD, frame_at) : err;
}

static int write_page(struct vfs_file *file, const void *page, uint64_t frame_at)
{
    uint8_t frame[VFS_FRAME];
    struct dbr_reader r;
    int err = begin_frame(file, frame, frame_at);
    if (err != 0) {
        return err;
    }
    memcpy(frame + VFS_FRAME_HEAD, page, DBR_PAGE_SIZE);
    dbr_reader_init(&r, dbr_bytes(frame, VFS_FRAME_HEAD));
    uint32_t number = dbr_reader_be32(&r);
    dbr_page_guard(frame + VFS_FRAME_HEAD, number);
    dbr_page_seal(frame + VFS_FRAME_HEAD, number);
    err = sum_frame(file, frame, frame_at);
    if (err == 0) {
        err = dbr_vfs_remember_frame(file, frame,
                                     (size_t)((frame_at - VFS_WAL_HEAD) / VFS_FRAME));
    }
    return err == 0 ? dbr_vfs_write_bytes(file, frame, sizeof(frame), frame_at) : err;
}

int dbr_vfs_write_wal(struct vfs_file *file, const void *data, size_t len,
                      uint64_t offset)
{
    if (len == DBR_PAGE_SIZE && offset >= VFS_WAL_HEAD + VFS_FRAME_HEAD) {
        return write_page(file, data, offset - VFS_FRAME_HEAD);
    }
    int err = dbr_vfs_write_head(file);
    if (err == 0 && len == VFS_FRAME_HEAD && offset >= VFS_WAL_HEAD) {
        return take_head(file, data, offset);
    }
    return err == 0 ? dbr_vfs_write_bytes(file, data, len, offset) : err;
}
