/* The rules are those of SQLite's checkpoints. A page goes to the database only when its
 * frame is durable, and the index says "backfilled" only when the database is. Until then
 * the WAL cannot begin anew, so its frames and their part of the index do not change. */
#include "vfs/wal_checkpoint.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "vfs/frozen.h"
#include "vfs/internal.h"
#include "vfs/leftovers.h"
#include "vfs/wal_dirty.h"

#define PAGE_SHIFT 32u /* in an item of the list */
#define CUT_SHARE  4u  /* a step cuts this part of its pages, because the applier waits */

/* The open files of one step. */
struct step {
    struct dbr_wal_checkpoint *cp;
    struct dbr_fs *fs;
    struct vfs_file database;
    struct vfs_file file;
    struct dbr_wal wal;
    bool is_damaged; /* a read has failed */
};

static uint64_t end_of_frames(uint32_t n)
{
    return VFS_WAL_HEAD + (uint64_t)n * VFS_FRAME;
}

/* ---- Planning ---- */

void dbr_wal_checkpoints_enable(struct dbr_vfs *vfs)
{
    vfs->has_checkpoint_thread = true;
}

static struct dbr_wal_checkpoint plan(enum dbr_wal_checkpoint_kind kind,
                                      const struct vfs_file *database)
{
    const struct dbr_dirty *d = &database->node->dirty;
    bool writes = kind == DBR_WAL_WRITE || kind == DBR_WAL_FLUSH;
    uint64_t commit = atomic_load(writes ? &d->newest : &d->written);
    return (struct dbr_wal_checkpoint){.kind = kind,
                                       .vfs = database->side->vfs,
                                       .node = database->node,
                                       .commit = commit,
                                       .n_tails = atomic_load(&database->node->n_tails),
                                       .dirty_from = database->dirty_from,
                                       .dirty_to = database->dirty_to};
}

void dbr_wal_checkpoint_pages(struct dbr_wal_checkpoint *cp, struct dbr_wal *wal,
                              const struct dbr_wal_state *state)
{
    dbr_assert(state->backfilled < state->safe && state->safe <= state->last);
    *cp = plan(DBR_WAL_PAGES, wal->database);
    cp->from = state->backfilled;
    cp->to = state->safe;
    cp->n_pages = state->n_pages;
    cp->is_whole = state->safe == state->last;
}

void dbr_wal_checkpoint_tidy(struct dbr_wal_checkpoint *cp, struct dbr_wal *wal,
                             uint64_t keep_bytes)
{
    *cp = plan(DBR_WAL_TIDY, wal->database);
    cp->keep_bytes = keep_bytes;
}

const char *dbr_wal_checkpoint_path(const struct dbr_wal_checkpoint *cp)
{
    return cp->node->path;
}

void dbr_wal_checkpoint_leftovers(struct dbr_wal_checkpoint *cp, struct dbr_wal *wal)
{
    dbr_wal_checkpoint_tidy(cp, wal, 0);
    cp->is_for_leftovers = true;
    atomic_store(&cp->node->has_leftovers, false);
}

bool dbr_wal_checkpoint_needs_flush(const struct dbr_wal_checkpoint *cp)
{
    if (cp->kind == DBR_WAL_WRITE) {
        return atomic_load(&cp->node->dirty.written) < cp->commit;
    }
    return atomic_load(&cp->node->n_flushed) <= cp->commit ||
           atomic_load(&cp->node->is_broken);
}

static bool is_old(struct vfs_node *node)
{
    uint64_t newest = atomic_load(&node->dirty.newest);
    bool is_idle = node->idle_since == newest;
    node->idle_since = newest;
    node->n_looks++;
    if (atomic_load(&node->dirty.written) >= node->oldest) {
        node->oldest = newest;
        node->n_looks = 0;
    }
    return is_idle || node->n_looks >= DBR_WAL_OLD_LOOKS;
}

static bool is_chosen(struct vfs_node *node, enum dbr_wal_choice which)
{
    if (strncmp(node->path, DBR_VFS_TEMPORARY "/", sizeof(DBR_VFS_TEMPORARY)) == 0) {
        return false; /* no start reads it */
    }
    if (which == DBR_WAL_UNFLUSHED) {
        return dbr_dirty_has_pages(&node->dirty) || atomic_load(&node->is_unflushed);
    }
    return which != DBR_WAL_OLD || is_old(node);
}

int dbr_wal_checkpoint_flushes(struct dbr_wal_checkpoint **out, size_t *n,
                               struct dbr_vfs *vfs, enum dbr_wal_choice which)
{
    bool flushes = which == DBR_WAL_ALL || which == DBR_WAL_UNFLUSHED;
    size_t n_files = 0;
    for (const struct vfs_file *file = vfs->files; file != NULL; file = file->next) {
        n_files += file->kind == VFS_DATABASE;
    }
    *n = 0;
    *out = dbr_calloc(n_files + 1, sizeof(**out));
    for (const struct vfs_file *file = vfs->files; file != NULL && *out != NULL;
         file = file->next) {
        if (file->kind == VFS_DATABASE && is_chosen(file->node, which)) {
            (*out)[*n] = plan(flushes ? DBR_WAL_FLUSH : DBR_WAL_WRITE, file);
            *n += dbr_wal_checkpoint_needs_flush(&(*out)[*n]);
        }
    }
    return *out == NULL ? DEBROS_ENOMEM : 0;
}

/* ---- The files of a step ---- */

static int open_file(struct step *s, struct vfs_file *file, enum vfs_kind kind)
{
    struct dbr_wal_checkpoint *cp = s->cp;
    *file = (struct vfs_file){.side = &cp->vfs->applier_side,
                              .kind = kind,
                              .node = cp->node,
                              .dirty_from = UINT64_MAX};
    dbr_path_format(file->path, "%s%s", cp->node->path, kind == VFS_WAL ? "-wal" : "");
    int err = s->fs->ops->open(s->fs, &file->file, file->path, 0);
    if (err == DEBROS_ENOTFOUND && cp->node->checks != NULL) {
        dbr_checks_lose(cp->node->checks);
    }
    if (err != 0) {
        file->file = NULL;
        return err;
    }
    return kind == VFS_WAL ? s->fs->ops->size(s->fs, file->file, &file->size)
                           : dbr_vfs_database_size(cp->node, file->file, &file->size);
}

static int open_step(struct step *s)
{
    s->wal = (struct dbr_wal){.database = &s->database, .file = &s->file};
    int err = open_file(s, &s->database, VFS_DATABASE);
    s->database.size -= s->database.size % DBR_PAGE_SIZE; /* after a write that failed */
    s->database.dirty_from = s->cp->dirty_from;
    s->database.dirty_to = s->cp->dirty_to;
    return err == 0 ? open_file(s, &s->file, VFS_WAL) : err;
}

static void close_step(struct step *s)
{
    s->cp->dirty_from = s->database.dirty_from;
    s->cp->dirty_to = s->database.dirty_to;
    (void)dbr_vfs_shm_unmap(&s->database.base, 0);
    if (s->database.file != NULL) {
        s->fs->ops->close(s->fs, s->database.file);
    }
    if (s->file.file != NULL) {
        s->fs->ops->close(s->fs, s->file.file);
    }
}

/* ---- Flushing ---- */

/* The failed flush may also have lost frames that the applier has written meanwhile. */
static int write_wal_again(struct step *s, int err)
{
    if (!dbr_wal_lock_aside(&s->wal)) {
        return DEBROS_EIO;
    }
    bool has_size = s->fs->ops->size(s->fs, s->file.file, &s->file.size) == 0;
    s->file.dirty_from = 0;
    s->file.dirty_to = s->cp->node->has_tail
                           ? s->file.size
                           : end_of_frames(dbr_wal_count_frames(&s->wal));
    err = has_size ? dbr_vfs_sync_failed(&s->file, err) : DEBROS_EIO;
    dbr_wal_unlock_aside(&s->wal);
    return err;
}

/* The first time, the files may be new, or a process that died may have written them. */
static int flush(struct step *s)
{
    struct vfs_node *node = s->cp->node;
    int err = dbr_wal_write_dirty_aside(&s->wal, s->cp->commit);
    if (err != 0) {
        return err;
    }
    uint64_t written = atomic_load(&node->dirty.written);
    err = s->fs->ops->sync(s->fs, s->file.file);
    if (err != 0) {
        return write_wal_again(s, err);
    }
    atomic_store(&node->is_unflushed, false);
    if (atomic_load(&node->n_flushed) == 0) {
        s->database.fresh = true;
        err = dbr_vfs_sync_file(&s->database);
    }
    if (err == 0) {
        atomic_store(&node->n_flushed, written + 1);
    }
    return err;
}

/* ---- Copying ---- */

static int compare_items(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static int make_list(struct step *s)
{
    struct dbr_wal_checkpoint *cp = s->cp;
    size_t n = cp->to - cp->from;
    cp->list = dbr_calloc(n, sizeof(*cp->list));
    if (cp->list == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        uint32_t frame = cp->from + 1 + (uint32_t)i;
        cp->list[i] = (uint64_t)dbr_wal_page_of(&s->wal, frame) << PAGE_SHIFT | frame;
    }
    qsort(cp->list, n, sizeof(*cp->list), compare_items);
    return 0;
}

static int copy_page(struct step *s, uint32_t page, uint32_t frame)
{
    uint8_t data[DBR_PAGE_SIZE];
    int err = dbr_vfs_read_frame(s->cp->node, s->file.file, frame, data);
    if (err != 0) {
        s->is_damaged = true;
        return err;
    }
    return dbr_vfs_write_page(&s->database, data, sizeof(data),
                              (uint64_t)(page - 1) * DBR_PAGE_SIZE);
}

static int set_database_size(struct step *s)
{
    uint64_t size = (uint64_t)s->cp->n_pages * DBR_PAGE_SIZE;
    if (size >= s->database.size) {
        return dbr_vfs_fill(&s->database, size);
    }
    int err = dbr_frozen_truncate(&s->database, size);
    s->database.size = err == 0 ? size : s->database.size;
    return err;
}

/* Each step flushes. One large flush at the end would delay those of the log. */
static int copy_some(struct step *s, size_t n_pages)
{
    struct dbr_wal_checkpoint *cp = s->cp;
    size_t n = cp->to - cp->from;
    int err = cp->list == NULL ? make_list(s) : 0;
    for (size_t copied = 0; err == 0 && cp->at < n && copied < n_pages; cp->at++) {
        uint32_t page = (uint32_t)(cp->list[cp->at] >> PAGE_SHIFT);
        bool is_newest = cp->at + 1 == n || cp->list[cp->at + 1] >> PAGE_SHIFT != page;
        if (is_newest && page <= cp->n_pages) {
            err = copy_page(s, page, (uint32_t)cp->list[cp->at]);
            copied++;
        }
    }
    if (err == 0 && cp->at == n && cp->is_whole) {
        err = set_database_size(s);
    }
    cp->database_size = s->database.size;
    err = err == 0 ? dbr_vfs_sync_file(&s->database) : err;
    if (err == 0 && cp->at == n) {
        DBR_FAILPOINT("db.wal_move.moved");
        dbr_wal_set_backfilled(&s->wal, cp->to);
        cp->is_done = true;
    }
    return err;
}

/* ---- Tidying ---- */

/* With the write lock. Under its old header, the rest of a file that is cut would be a
 * valid WAL with old pages. So the new header comes first. */
static int tidy_locked(struct step *s, uint64_t step_bytes)
{
    struct dbr_wal_checkpoint *cp = s->cp;
    int err = s->fs->ops->size(s->fs, s->file.file, &s->file.size);
    err = err == 0 ? dbr_wal_prepare_head(&s->wal) : err;
    if (err != 0) {
        return err;
    }
    uint32_t n_frames = dbr_wal_count_frames(&s->wal);
    uint64_t used = end_of_frames(n_frames);
    uint64_t wanted =
        n_frames > 0 && !cp->is_for_leftovers ? DBR_WAL_KEPT : cp->keep_bytes;
    uint64_t end = used > wanted ? used : wanted;
    cp->is_done = s->file.size <= end + step_bytes;
    if (s->file.size <= end) {
        return 0;
    }
    return s->fs->ops->truncate(s->fs, s->file.file,
                                cp->is_done ? end : s->file.size - step_bytes);
}

static int tidy_some(struct step *s, size_t n_pages)
{
    int err = 0;
    s->cp->is_done = true;
    if (dbr_wal_lock_aside(&s->wal)) {
        if (!s->cp->node->has_tail) {
            err = tidy_locked(s, (uint64_t)(n_pages / CUT_SHARE + 1) * VFS_FRAME);
        }
        dbr_wal_unlock_aside(&s->wal);
    }
    return err;
}

/* ---- Steps ---- */

/* It would cut the pages of tail.h, or write empty pages over them. */
static bool is_overtaken(const struct dbr_wal_checkpoint *cp)
{
    return cp->kind != DBR_WAL_FLUSH && cp->n_tails != atomic_load(&cp->node->n_tails);
}

static int run_step(struct step *s, size_t n_pages)
{
    struct dbr_wal_checkpoint *cp = s->cp;
    if (is_overtaken(cp)) {
        cp->is_done = true;
        return 0;
    }
    if (cp->kind == DBR_WAL_WRITE) {
        cp->is_done = true;
        return dbr_wal_write_dirty_aside(&s->wal, cp->commit);
    }
    uint64_t kept = dbr_leftovers_size(cp->node, s->database.size);
    if (cp->kind != DBR_WAL_FLUSH &&
        dbr_leftovers_cut_pages(&s->database,
                                (uint64_t)(n_pages / CUT_SHARE + 1) * DBR_PAGE_SIZE)) {
        cp->database_size = kept;
        return 0;
    }
    if (cp->kind == DBR_WAL_TIDY) {
        return tidy_some(s, n_pages);
    }
    if (dbr_wal_checkpoint_needs_flush(cp)) {
        cp->is_done = cp->kind == DBR_WAL_FLUSH;
        return flush(s);
    }
    cp->is_done = cp->kind == DBR_WAL_FLUSH;
    return cp->is_done ? 0 : copy_some(s, n_pages);
}

int dbr_wal_checkpoint_step(struct dbr_wal_checkpoint *cp, size_t n_pages)
{
    DBR_FAILPOINT("db.wal_move.step");
    struct vfs_node *node = cp->node;
    struct step s = {.cp = cp, .fs = cp->vfs->fs};
    dbr_assert(!cp->is_done && n_pages > 0);
    dbr_mutex_lock(&node->checkpointing);
    int err = DEBROS_EIO;
    if (!atomic_load(&node->is_broken)) {
        err = open_step(&s);
        err = err == 0 ? run_step(&s, n_pages) : err;
        close_step(&s);
    }
    if (err != 0 && node->checks != NULL &&
        (s.is_damaged || atomic_load(&node->checks->is_lost))) {
        err = dbr_is_exhaustion(err) ? err : DEBROS_EBUSY;
    } else if (err != 0 && !dbr_is_exhaustion(err)) {
        atomic_store(&node->is_broken, true);
        err = DEBROS_EIO;
    }
    dbr_mutex_unlock(&node->checkpointing);
    return err;
}

bool dbr_wal_checkpoint_is_put_off(int err)
{
    return err == DEBROS_EBUSY || dbr_is_exhaustion(err);
}

/* ---- The applier ---- */

static void update_file(const struct dbr_wal_checkpoint *cp, struct vfs_file *file)
{
    struct dbr_fs *fs = cp->vfs->fs;
    uint64_t size = 0;
    if (file->kind == VFS_WAL && cp->kind == DBR_WAL_TIDY &&
        fs->ops->size(fs, file->file, &size) == 0) {
        file->size = size;
    }
    if (file->kind == VFS_DATABASE && cp->database_size != 0) {
        bool is_longer = is_overtaken(cp) && file->size > cp->database_size;
        file->size = is_longer ? file->size : cp->database_size;
        file->dirty_from = cp->dirty_from;
        file->dirty_to = cp->dirty_to;
        file->dirty = file->dirty || !cp->is_done;
    }
}

void dbr_wal_checkpoint_finish(struct dbr_wal_checkpoint *cp)
{
    for (struct vfs_file *file = cp->vfs->files; file != NULL; file = file->next) {
        if (file->node == cp->node) {
            update_file(cp, file);
        }
    }
    dbr_free(cp->list);
    cp->list = NULL;
}

int dbr_wal_list_frames(struct dbr_wal_frames *out, const struct dbr_wal *wal)
{
    struct vfs_file database = {
        .side = wal->database->side, .kind = VFS_DATABASE, .node = wal->database->node};
    struct vfs_file file = {
        .side = database.side, .kind = VFS_WAL, .node = database.node};
    struct dbr_wal own = {.database = &database, .file = &file};
    struct dbr_wal_state state;
    dbr_wal_look(&own, &state);
    *out = (struct dbr_wal_frames){.node = database.node,
                                   .first = state.backfilled + 1,
                                   .n = state.last - state.backfilled};
    out->pages = dbr_calloc((size_t)out->n + 1, sizeof(*out->pages));
    for (uint32_t i = 0; out->pages != NULL && i < out->n; i++) {
        out->pages[i] = dbr_wal_page_of(&own, out->first + i);
    }
    (void)dbr_vfs_shm_unmap(&database.base, 0);
    return out->pages == NULL ? DEBROS_ENOMEM : 0;
}

bool dbr_wal_exclude_checkpoints(struct dbr_wal *wal)
{
    struct vfs_node *node = wal->database->node;
    dbr_mutex_lock(&node->checkpointing);
    bool is_broken = atomic_load(&node->is_broken);
    if (is_broken) {
        dbr_mutex_unlock(&node->checkpointing);
    }
    return !is_broken;
}

void dbr_wal_admit_checkpoints(struct dbr_wal *wal)
{
    dbr_mutex_unlock(&wal->database->node->checkpointing);
}
