#include "vfs/wal_append.h"

#include <stddef.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/reader.h"
#include "os/clock.h"
#include "vfs/internal.h"
#include "vfs/wal_index.h"

/* SQLite's locks of a WAL index, in the order of its slots. */
#define WRITE_LOCK   0
#define CHECKPOINT_LOCK 1 /* of SQLite's checkpoints */
#define READ_LOCK       3 /* and the next four; the first is of those who read no WAL */
#define N_READ_LOCKS 5

#define LOCK_TRIES                                                                       \
    100000 /* readers hold the write lock while they look at a torn header */
#define LOCK_US 100

#define FILE_MAGIC   0x377f0682u /* + 1: sums are those of a big-endian machine */
#define FILE_VERSION 3007000u
#define FILE_COUNT   12 /* its place */
#define PAGE1_SIZE   28 /* be32: pages of the database */

/* SQLite's WalCkptInfo: what is in the database, and up to where readers read. */
struct marks {
    _Atomic uint32_t backfilled;
    _Atomic uint32_t read[N_READ_LOCKS];
    uint8_t locks[SQLITE_SHM_NLOCK];
    uint32_t attempted;
    uint32_t unused;
};

_Static_assert(2 * sizeof(struct dbr_wal_end) + sizeof(struct marks) ==
                   HEAD_PAGES * sizeof(uint32_t),
               "the WAL index has another head");

/* ---- The index -------------------------------------------------------------------- */

/* What readers see. */
static struct dbr_wal_end *shown(struct dbr_wal *wal)
{
    return (struct dbr_wal_end *)(void *)block_at(wal, 0, true);
}

/* Two threads change it, each with the mutex of the VFS. */
struct dbr_wal_end dbr_wal_read_end(struct dbr_wal *wal)
{
    const struct vfs_node *node = wal->database->node;
    struct dbr_wal_end end = {0};
    dbr_mutex_lock(&wal->file->side->vfs->lock);
    if (node->n_regions > 0) {
        memcpy(&end, node->regions[0], sizeof(end));
    }
    dbr_mutex_unlock(&wal->file->side->vfs->lock);
    return end;
}

static struct marks *marks_of(struct dbr_wal_end *head)
{
    return (struct marks *)(void *)(head + 2);
}

static uint32_t frames_before(uint32_t number)
{
    return number == 0 ? 0 : number * BLOCK_PAGES - HEAD_PAGES;
}

static _Atomic uint16_t *slots_of(uint8_t *block)
{
    return (_Atomic uint16_t *)(void *)(block + BLOCK / 2);
}

static uint32_t slot_of(uint32_t page)
{
    return page * 383 & (BLOCK_SLOTS - 1);
}

/* Frames from `at` on are of a WAL before, or of a transaction that was dropped. */
static void forget_frames(uint32_t *pages, _Atomic uint16_t *slots, uint32_t at)
{
    for (size_t i = 0; i < BLOCK_SLOTS; i++) {
        if (slots[i] >= at) {
            atomic_store_explicit(&slots[i], 0, memory_order_relaxed);
        }
    }
    memset(pages + at - 1, 0, (size_t)((uint8_t *)slots - (uint8_t *)(pages + at - 1)));
}

/* Readers may search the table now: they pass over frames behind their end. */
static int index_frame(struct dbr_wal *wal, uint32_t frame, uint32_t page)
{
    uint32_t at = 0;
    uint32_t number = place_of(frame, &at);
    uint8_t *block = block_at(wal, number, true);
    if (block == NULL) {
        return DEBROS_ENOMEM;
    }
    uint32_t *pages = pages_of(block, number);
    _Atomic uint16_t *slots = slots_of(block);
    if (at == 1 || pages[at - 1] != 0) {
        forget_frames(pages, slots, at);
    }
    uint32_t slot = slot_of(page);
    while (slots[slot] != 0) {
        slot = (slot + 1) & (BLOCK_SLOTS - 1);
    }
    pages[at - 1] = page;
    atomic_store_explicit(&slots[slot], (uint16_t)at, memory_order_release);
    return 0;
}

/* The newest frame of `page` up to `last`; 0: none. */
static uint32_t find_frame(struct dbr_wal *wal, uint32_t page, uint32_t last)
{
    uint32_t at = 0;
    uint32_t found = 0;
    uint32_t n_blocks = last == 0 ? 0 : place_of(last, &at) + 1;
    for (uint32_t number = n_blocks; number > 0 && found == 0; number--) {
        uint8_t *block = block_at(wal, number - 1, false);
        const uint32_t *pages = pages_of(block, number - 1);
        _Atomic uint16_t *slots = slots_of(block);
        uint32_t before = frames_before(number - 1);
        for (uint32_t i = slot_of(page); (at = slots[i]) != 0;
             i = (i + 1) & (BLOCK_SLOTS - 1)) {
            uint32_t frame = before + at;
            bool is_it = frame <= last && frame > found && pages[at - 1] == page;
            found = is_it ? frame : found;
        }
    }
    return found;
}

/* With the mutex of the VFS. A reader takes the header only if both copies are equal and
 * have the right sum. */
static void store_end(struct dbr_wal_end *head, struct dbr_wal_end *end)
{
    end->change = head->change + 1;
    end->sum[0] = end->sum[1] = 0;
    dbr_vfs_add_to_sum(end->sum, (const uint8_t *)end, offsetof(struct dbr_wal_end, sum));
    head[1] = *end;
    head[0] = *end;
}

/* With the write lock. Unless it is a commit, the size of the database stays: commits in
 * memory may have changed it. */
static void put_end(struct dbr_wal *wal, struct dbr_wal_end *head, bool is_commit)
{
    dbr_mutex_lock(&wal->file->side->vfs->lock);
    wal->end.n_pages = is_commit ? wal->end.n_pages : head->n_pages;
    store_end(head, &wal->end);
    dbr_mutex_unlock(&wal->file->side->vfs->lock);
}

void dbr_wal_show_frames(struct dbr_wal *wal)
{
    put_end(wal, shown(wal), false);
}

/* A reader that has met a torn header takes the write lock, and looks again. If the
 * header were torn once more, it would build the index anew from the file. */
bool dbr_wal_show_size(struct dbr_wal *wal, uint32_t n_pages, uint32_t *n_before)
{
    const struct vfs_node *node = wal->database->node;
    for (int i = 0; i < LOCK_TRIES; i++) {
        dbr_mutex_lock(&wal->file->side->vfs->lock);
        const struct vfs_file *holder = node->shm_exclusive[WRITE_LOCK];
        struct dbr_wal_end *head = node->n_regions > 0 ? node->regions[0] : NULL;
        bool is_there = head != NULL && head->is_init != 0;
        bool is_free = holder == NULL || holder->side != &holder->side->vfs->reader_side;
        if (is_there && is_free) {
            struct dbr_wal_end end = *head;
            *n_before = end.n_pages;
            end.n_pages = n_pages;
            store_end(head, &end);
        }
        dbr_mutex_unlock(&wal->file->side->vfs->lock);
        if (is_free) {
            return is_there;
        }
        dbr_clock_sleep_us(LOCK_US);
    }
    return false;
}

/* ---- A transaction ---------------------------------------------------------------- */

static bool lock(struct dbr_wal *wal, int slot, int count)
{
    return dbr_vfs_shm_lock(&wal->database->base, slot, count,
                            SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE) == SQLITE_OK;
}

static void unlock(struct dbr_wal *wal, int slot, int count)
{
    (void)dbr_vfs_shm_lock(&wal->database->base, slot, count,
                           SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE);
}

/* A checkpoint holds the lock during a flush, which may take any time. */
bool dbr_wal_lock(struct dbr_wal *wal)
{
    const atomic_bool *is_aside = &wal->database->node->is_locked_aside;
    for (int i = 0; i < LOCK_TRIES; i += !atomic_load(is_aside)) {
        if (lock(wal, WRITE_LOCK, 1)) {
            return true;
        }
        dbr_clock_sleep_us(LOCK_US);
    }
    return false;
}

void dbr_wal_unlock(struct dbr_wal *wal)
{
    unlock(wal, WRITE_LOCK, 1);
}

/* How often the file has begun anew, with this time. */
static int count_beginnings(struct dbr_wal *wal, uint8_t out[4])
{
    struct vfs_file *file = wal->file;
    struct dbr_reader r;
    if (file->size < VFS_WAL_HEAD) {
        dbr_vfs_put_be32(out, 0);
        return 0;
    }
    struct dbr_fs *fs = file->side->vfs->fs;
    int64_t got = dbr_fs_read(fs, file->file, out, 4, FILE_COUNT);
    dbr_reader_init(&r, dbr_bytes(out, got == 4 ? 4 : 0));
    dbr_vfs_put_be32(out, dbr_reader_be32(&r) + 1);
    return got < 0 && got != DEBROS_EIO ? (int)got : 0; /* a damaged head is replaced */
}

/* Frames that a power cut leaves must never follow the header of the WAL before: hence
 * the sync. */
static int write_file_head(struct dbr_wal *wal)
{
    uint8_t head[VFS_WAL_HEAD] = {0};
    struct vfs_file *file = wal->file;
    struct dbr_wal_end *end = &wal->end;
    int err = count_beginnings(wal, head + FILE_COUNT);
    if (err != 0) {
        return err;
    }
    dbr_vfs_put_be32(head, FILE_MAGIC + end->big_endian);
    dbr_vfs_put_be32(head + 4, FILE_VERSION);
    dbr_vfs_put_be32(head + 8, DBR_PAGE_SIZE);
    memcpy(head + 16, end->salt, sizeof(end->salt));
    end->frame_sum[0] = end->frame_sum[1] = 0;
    dbr_vfs_add_to_sum(end->frame_sum, head, 24);
    dbr_vfs_put_be32(head + 24, end->frame_sum[0]);
    dbr_vfs_put_be32(head + 28, end->frame_sum[1]);
    file->dirty = true;
    err = dbr_vfs_write_bytes(file, head, sizeof(head), 0);
    if (err == 0) {
        err = dbr_vfs_sync_file(file);
    }
    if (err == 0 && file->size > DBR_WAL_KEPT &&
        !file->side->vfs->has_checkpoint_thread) {
        struct dbr_fs *fs = file->side->vfs->fs;
        err = fs->ops->truncate(fs, file->file, DBR_WAL_KEPT);
        file->size = err == 0 ? DBR_WAL_KEPT : file->size;
    }
    return err;
}

static void renew_end(struct dbr_wal_end *end)
{
    const uint32_t one = 1;
    uint32_t first = (uint32_t)end->salt[0] << 24 | (uint32_t)end->salt[1] << 16 |
                     (uint32_t)end->salt[2] << 8 | end->salt[3];
    dbr_vfs_put_be32(end->salt, first + 1);
    sqlite3_randomness(4, end->salt + 4);
    end->last = 0;
    end->page_size = DBR_PAGE_SIZE;
    end->big_endian = *(const uint8_t *)&one == 0;
}

/* See dbr_wal_prepare_head(). */
static bool has_head(const struct vfs_node *node, const struct dbr_wal_end *head)
{
    return node->has_head && head->last == 0 &&
           memcmp(node->head_for, head->salt, sizeof(head->salt)) == 0;
}

/* The index forgets the frames first: should the file's new header not get there, the
 * next transaction writes it. True: the file needs that header. */
static bool begin_anew(struct dbr_wal *wal, struct dbr_wal_end *head)
{
    struct vfs_node *node = wal->database->node;
    bool is_written = has_head(node, &wal->end);
    node->has_head = false;
    if (is_written) {
        wal->end = node->next_end;
    } else {
        renew_end(&wal->end);
    }
    put_end(wal, head, false);
    return !is_written;
}

/* Whether the database has all of the WAL and nobody reads it: then nobody can begin to
 * until the locks go. */
static bool is_done(struct dbr_wal *wal, struct dbr_wal_end *head)
{
    return marks_of(head)->backfilled == wal->end.last &&
           lock(wal, READ_LOCK + 1, N_READ_LOCKS - 1);
}

/* After is_done(), when the index has forgotten the frames.
 *
 * SQLite 3.7.0 to 3.51.2 has the "WAL-reset bug": a checkpoint that runs now would mark
 * the next frames as backfilled, and their commits would be lost. None runs, because
 * store/checkpoint/one.c keeps writer threads away, and wal_checkpoint.c never drops
 * frames. */
static void admit_readers(struct dbr_wal *wal, struct marks *marks)
{
    dbr_mutex_lock(&wal->file->side->vfs->lock);
    dbr_assert(wal->database->node->shm_exclusive[CHECKPOINT_LOCK] == NULL);
    dbr_mutex_unlock(&wal->file->side->vfs->lock);
    marks->backfilled = 0;
    marks->attempted = 0;
    marks->read[1] = 0;
    for (size_t i = 2; i < N_READ_LOCKS; i++) {
        marks->read[i] = UINT32_MAX;
    }
    unlock(wal, READ_LOCK + 1, N_READ_LOCKS - 1);
}

static bool has_frames(struct dbr_vfs *vfs)
{
    if (vfs->frames == NULL) {
        vfs->frames = dbr_malloc((size_t)DBR_WAL_TOGETHER * VFS_FRAME);
    }
    return vfs->frames != NULL;
}

int dbr_wal_begin_locked(struct dbr_wal *wal, bool may_begin_anew)
{
    struct dbr_wal_end *head = shown(wal);
    wal->is_begun = true;
    wal->n_frames = 0;
    wal->end = dbr_wal_read_end(wal);
    if (head == NULL || wal->end.is_init == 0) {
        return head == NULL ? DEBROS_ENOMEM : DEBROS_EIO;
    }
    wal->database->node->has_tail = false;
    bool done = may_begin_anew && is_done(wal, head);
    bool needs_head = (done || wal->end.last == 0) && begin_anew(wal, head);
    if (done) {
        admit_readers(wal, marks_of(head)); /* they must not wait for the flush */
    }
    return needs_head ? write_file_head(wal) : 0;
}

int dbr_wal_begin(struct dbr_wal *wal)
{
    DBR_FAILPOINT("db.wal_append.begin");
    dbr_assert(!wal->is_begun && !dbr_dirty_has_pages(&wal->database->node->dirty));
    dbr_assert(wal->database->node->stage == NULL);
    if (!has_frames(wal->file->side->vfs)) {
        return DEBROS_ENOMEM;
    }
    if (!dbr_wal_lock(wal)) {
        return DEBROS_EIO;
    }
    int err = dbr_wal_begin_locked(wal, true);
    if (err != 0) {
        dbr_wal_drop(wal);
    }
    return err;
}

int dbr_wal_resume(struct dbr_wal *wal, const struct dbr_wal_end *end)
{
    dbr_assert(!wal->is_begun);
    if (!dbr_wal_lock(wal)) {
        return DEBROS_EIO;
    }
    const struct dbr_wal_end *head = shown(wal);
    wal->is_begun = true;
    wal->n_frames = 0;
    wal->end = *end;
    /* The sum is still that of the header with which the transaction began. */
    bool is_same = head != NULL && memcmp(head->sum, end->sum, sizeof(end->sum)) == 0;
    return is_same ? 0 : DEBROS_EIO;
}

static uint8_t *frame_at(struct dbr_wal *wal, size_t i)
{
    uint8_t *frames = wal->frames != NULL ? wal->frames : wal->file->side->vfs->frames;
    return frames + i * VFS_FRAME;
}

/* Gives a frame its checksums and its place. `n_pages`: it is the transaction's last one.
 */
static int finish_frame(struct dbr_wal *wal, size_t i, uint32_t n_pages)
{
    struct dbr_wal_end *end = &wal->end;
    uint8_t *frame = frame_at(wal, i);
    uint8_t *data = frame + VFS_FRAME_HEAD;
    uint32_t page = wal->pages[i];
    dbr_vfs_put_be32(frame, page);
    dbr_vfs_put_be32(frame + 4, n_pages);
    memcpy(frame + 8, end->salt, sizeof(end->salt));
    dbr_page_guard(data, page);
    dbr_page_seal(data, page);
    dbr_vfs_add_to_sum(end->frame_sum, frame, 8);
    dbr_vfs_add_to_sum(end->frame_sum, data, DBR_PAGE_SIZE);
    dbr_vfs_put_be32(frame + 16, end->frame_sum[0]);
    dbr_vfs_put_be32(frame + 20, end->frame_sum[1]);
    int err = dbr_vfs_remember_frame(wal->file, frame, end->last++);
    return err == 0 ? index_frame(wal, end->last, page) : err;
}

static int flush(struct dbr_wal *wal, uint32_t n_pages)
{
    uint64_t at = VFS_WAL_HEAD + (uint64_t)wal->end.last * VFS_FRAME;
    int err = 0;
    for (size_t i = 0; err == 0 && i < wal->n_frames; i++) {
        err = finish_frame(wal, i, i + 1 == wal->n_frames ? n_pages : 0);
    }
    if (err == 0) {
        wal->file->dirty = true;
        err = dbr_vfs_write_bytes(wal->file, frame_at(wal, 0), wal->n_frames * VFS_FRAME,
                                  at);
    }
    wal->n_frames = 0;
    return err;
}

int dbr_wal_add(struct dbr_wal *wal, uint32_t page, uint8_t **data)
{
    dbr_assert(wal->is_begun);
    int err = wal->n_frames == DBR_WAL_TOGETHER ? flush(wal, 0) : 0;
    if (err == 0) {
        wal->pages[wal->n_frames] = page;
        *data = frame_at(wal, wal->n_frames++) + VFS_FRAME_HEAD;
    }
    return err;
}

int dbr_wal_flush(struct dbr_wal *wal)
{
    dbr_assert(wal->is_begun);
    wal->database->node->has_tail = true;
    return wal->n_frames > 0 ? flush(wal, 0) : 0;
}

int dbr_wal_write(struct dbr_wal *wal, uint32_t n_pages)
{
    DBR_FAILPOINT("db.wal_append.write");
    dbr_assert(wal->is_begun && wal->n_frames > 0);
    wal->end.n_pages = n_pages;
    return flush(wal, n_pages);
}

void dbr_wal_show(struct dbr_wal *wal)
{
    DBR_FAILPOINT("db.wal_append.show");
    struct dbr_dirty *dirty = &wal->database->node->dirty;
    dbr_assert(wal->is_begun && !dbr_dirty_has_pages(dirty));
    wal->database->node->has_tail = false;
    dbr_mutex_lock(&dirty->lock);
    put_end(wal, shown(wal), true);
    atomic_store(&dirty->newest, atomic_fetch_add(&dirty->written, 1) + 1);
    dbr_mutex_unlock(&dirty->lock);
    dbr_wal_drop(wal);
}

void dbr_wal_drop(struct dbr_wal *wal)
{
    if (wal->is_begun) {
        wal->is_begun = false;
        unlock(wal, WRITE_LOCK, 1);
    }
}

/* ---- What is committed ------------------------------------------------------------ */

int dbr_wal_read(struct dbr_wal *wal, void *out, uint32_t page, size_t from, size_t len)
{
    uint8_t data[DBR_PAGE_SIZE];
    uint8_t *whole = len == DBR_PAGE_SIZE ? out : data;
    dbr_assert(from + len <= DBR_PAGE_SIZE);
    uint32_t frame = 0;
    struct dbr_dirty *dirty = &wal->database->node->dirty;
    if (dbr_dirty_has_pages(dirty) &&
        dbr_dirty_read(dirty, NULL, page, out, from, len, &frame)) {
        return SQLITE_OK;
    }
    frame = find_frame(wal, page, dbr_wal_count_frames(wal));
    struct vfs_file *file = frame == 0 ? wal->database : wal->file;
    uint64_t at = frame == 0
                      ? (uint64_t)(page - 1) * DBR_PAGE_SIZE
                      : VFS_WAL_HEAD + (uint64_t)(frame - 1) * VFS_FRAME + VFS_FRAME_HEAD;
    int rc =
        file->base.pMethods->xRead(&file->base, whole, DBR_PAGE_SIZE, (sqlite3_int64)at);
    if (whole != out) {
        memcpy(out, data + from, len);
    }
    return rc;
}

int dbr_wal_cut_tail(struct dbr_wal *wal, uint64_t min_bytes)
{
    struct vfs_file *file = wal->file;
    uint64_t end = VFS_WAL_HEAD + (uint64_t)dbr_wal_count_frames(wal) * VFS_FRAME;
    return shown(wal) == NULL || file->size < end + min_bytes
               ? SQLITE_OK
               : file->base.pMethods->xTruncate(&file->base, (sqlite3_int64)end);
}

uint32_t dbr_wal_count_frames(struct dbr_wal *wal)
{
    return dbr_wal_read_end(wal).last;
}

int dbr_wal_count_pages(struct dbr_wal *wal, uint32_t *out)
{
    sqlite3_int64 size = 0;
    *out = dbr_wal_read_end(wal).n_pages;
    if (*out != 0) {
        return SQLITE_OK;
    }
    int rc = wal->database->base.pMethods->xFileSize(&wal->database->base, &size);
    *out = (uint32_t)((uint64_t)size / DBR_PAGE_SIZE);
    struct vfs_node *node = wal->database->node;
    if (rc != SQLITE_OK || *out == 0 ||
        (atomic_load(&node->had_no_tail) && atomic_load(&node->n_tails) == 0)) {
        return rc;
    }
    /* The file may have staged pages behind its end. So page 1 decides. */
    uint8_t said[4];
    struct dbr_reader r;
    rc = dbr_wal_read(wal, said, 1, PAGE1_SIZE, sizeof(said));
    dbr_reader_init(&r, dbr_bytes(said, rc == SQLITE_OK ? sizeof(said) : 0));
    uint32_t n_pages = dbr_reader_be32(&r);
    atomic_store(&node->had_no_tail, n_pages == *out);
    *out = n_pages > 0 && n_pages < *out ? n_pages : *out;
    return rc;
}

/* ---- For tails -------------------------------------------------------------------- */

uint32_t dbr_wal_find_frame(struct dbr_wal *wal, uint32_t page)
{
    return find_frame(wal, page, dbr_wal_count_frames(wal));
}

uint32_t dbr_wal_find_older(struct dbr_wal *wal, uint32_t page, uint32_t frame)
{
    return find_frame(wal, page, frame - 1);
}

int dbr_wal_index_frame(struct dbr_wal *wal, uint32_t frame, uint32_t page)
{
    return index_frame(wal, frame, page);
}

/* ---- For checkpoints -------------------------------------------------------------- */

/* As in SQLite's walCheckpoint(): a mark that nobody uses moves on. A reader that comes
 * later sees the last frame, so the result stays true. */
void dbr_wal_look(struct dbr_wal *wal, struct dbr_wal_state *out)
{
    struct dbr_wal_end *head = shown(wal);
    *out = (struct dbr_wal_state){0};
    if (head == NULL) {
        return;
    }
    struct marks *marks = marks_of(head);
    struct dbr_dirty *dirty = &wal->database->node->dirty;
    dbr_mutex_lock(&dirty->lock);
    struct dbr_wal_end end = dbr_wal_read_end(wal);
    out->n_pages = dbr_dirty_has_pages(dirty) ? dirty->n_pages_written : end.n_pages;
    dbr_mutex_unlock(&dirty->lock);
    uint64_t used = VFS_WAL_HEAD + (uint64_t)end.last * VFS_FRAME;
    out->last = out->safe = end.last;
    out->backfilled = marks->backfilled;
    out->spare_bytes = wal->file->size > used ? wal->file->size - used : 0;
    for (int i = 0; i < N_READ_LOCKS; i++) {
        if (lock(wal, READ_LOCK + i, 1)) {
            if (i > 0 && marks->read[i] < end.last) {
                marks->read[i] = i == 1 ? end.last : UINT32_MAX;
            }
            unlock(wal, READ_LOCK + i, 1);
            continue;
        }
        uint32_t mark = i == 0 ? 0 : marks->read[i]; /* 0: it reads only the database */
        out->safe = mark < out->safe ? mark : out->safe;
        out->has_readers = true;
    }
    out->safe = out->safe > out->backfilled ? out->safe : out->backfilled;
}

bool dbr_wal_forget(struct dbr_wal *wal)
{
    dbr_assert(!wal->is_begun);
    if (atomic_load(&wal->database->node->is_locked_aside) || !dbr_wal_lock(wal)) {
        return false;
    }
    struct dbr_wal_end *head = shown(wal);
    wal->end = *head;
    bool done = !wal->database->node->has_tail && is_done(wal, head);
    if (done) {
        renew_end(&wal->end);
        put_end(wal, head, false);
        admit_readers(wal, marks_of(head));
    }
    unlock(wal, WRITE_LOCK, 1);
    return done;
}

bool dbr_wal_is_old(struct dbr_wal *wal)
{
    struct dbr_vfs *vfs = wal->file->side->vfs;
    dbr_mutex_lock(&vfs->lock);
    bool is_old = wal->file->node->has_old_wal;
    dbr_mutex_unlock(&vfs->lock);
    return is_old;
}

bool dbr_wal_is_cut(const struct dbr_wal *wal)
{
    return wal->file->size <= VFS_WAL_HEAD;
}

uint32_t dbr_wal_page_of(struct dbr_wal *wal, uint32_t frame)
{
    return page_of(wal, frame);
}

void dbr_wal_set_backfilled(struct dbr_wal *wal, uint32_t frame)
{
    struct marks *marks = marks_of(shown(wal));
    marks->attempted = frame;
    marks->backfilled = frame;
}

bool dbr_wal_lock_aside(struct dbr_wal *wal)
{
    bool is_locked = dbr_wal_lock(wal);
    atomic_store(&wal->database->node->is_locked_aside, is_locked);
    return is_locked;
}

void dbr_wal_unlock_aside(struct dbr_wal *wal)
{
    unlock(wal, WRITE_LOCK, 1);
    atomic_store(&wal->database->node->is_locked_aside, false);
}

int dbr_wal_prepare_head(struct dbr_wal *wal)
{
    struct vfs_node *node = wal->database->node;
    const struct dbr_wal_end head = dbr_wal_read_end(wal);
    if (head.last > 0 || has_head(node, &head)) {
        return 0;
    }
    wal->end = head;
    renew_end(&wal->end);
    int err = write_file_head(wal);
    node->has_head = err == 0;
    node->next_end = wal->end;
    memcpy(node->head_for, head.salt, sizeof(head.salt));
    return err;
}
