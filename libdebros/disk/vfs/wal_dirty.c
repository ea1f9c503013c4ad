#include "vfs/wal_dirty.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "vfs/internal.h"

static struct vfs_node *node_of(const struct dbr_wal *wal)
{
    return wal->database->node;
}

static uint64_t end_of_frames(uint64_t n)
{
    return VFS_WAL_HEAD + n * VFS_FRAME;
}

struct dbr_dirty_pool *dbr_vfs_dirty_pool(struct dbr_vfs *vfs)
{
    return &vfs->dirty;
}

bool dbr_wal_has_dirty(const struct dbr_wal *wal)
{
    return dbr_dirty_has_pages(&node_of(wal)->dirty);
}

uint64_t dbr_wal_owed_bytes(struct dbr_wal *wal)
{
    uint32_t n = atomic_load(&node_of(wal)->dirty.n_unwritten);
    uint64_t end = n == 0 ? 0 : end_of_frames((uint64_t)dbr_wal_count_frames(wal) + n);
    return end > wal->file->size ? end - wal->file->size : 0;
}

/* ---- Commits ---- */

void dbr_wal_allow_dirty(struct dbr_wal *wal)
{
    node_of(wal)->may_stay_dirty = !dbr_wal_is_old(wal);
}

/* A database that shrinks gives its room back soon, so the WAL needs this commit. */
bool dbr_wal_may_stay_dirty(struct dbr_wal *wal, uint32_t n_pages)
{
    uint32_t n_before = 0;
    return node_of(wal)->may_stay_dirty && !atomic_load(&node_of(wal)->has_tail) &&
           dbr_wal_count_pages(wal, &n_before) == SQLITE_OK && n_before <= n_pages;
}

bool dbr_wal_commit_dirty(struct dbr_wal *wal, struct dbr_version *list, uint32_t n_pages)
{
    DBR_FAILPOINT("db.wal_waiting.commit");
    struct vfs_node *node = node_of(wal);
    struct dbr_dirty *d = &node->dirty;
    uint32_t n_before = 0;
    for (const struct dbr_version *v = list; v != NULL; v = v->next) {
        node->n_dirtied++;
    }
    dbr_mutex_lock(&d->lock);
    bool is_done =
        dbr_dirty_prepare(d, list) && dbr_wal_show_size(wal, n_pages, &n_before);
    if (is_done) {
        d->n_pages_written = dbr_dirty_has_pages(d) ? d->n_pages_written : n_before;
        dbr_dirty_add(d, list);
    }
    dbr_mutex_unlock(&d->lock);
    if (!is_done) {
        dbr_dirty_pool_give(d->pool, list);
    }
    return is_done;
}

uint64_t dbr_wal_count_dirtied(const struct dbr_wal *wal)
{
    return node_of(wal)->n_dirtied;
}

/* ---- Writes ---- */

/* A write that stops halfway would keep the last free byte. */
static bool has_room(struct dbr_wal *wal)
{
    struct dbr_fs *fs = wal->file->side->vfs->fs;
    struct dbr_fs_space space;
    uint64_t owed = dbr_wal_owed_bytes(wal);
    return owed == 0 || dbr_fs_room(fs, &space) != 0 || space.total == 0 ||
           owed <= space.free;
}

static int append(struct dbr_wal *wal, const struct dbr_version *list, uint32_t n_pages)
{
    int err = 0;
    for (const struct dbr_version *v = list; v != NULL && err == 0; v = v->next) {
        uint8_t *data = NULL;
        err = dbr_wal_add(wal, v->page, &data);
        if (err == 0) {
            memcpy(data, v->data, DBR_PAGE_SIZE);
        }
    }
    return err == 0 ? dbr_wal_write(wal, n_pages) : err;
}

/* Commits go on meanwhile. */
static int write_begun(struct dbr_wal *wal)
{
    struct dbr_dirty *d = &node_of(wal)->dirty;
    uint32_t frame = wal->end.last + 1;
    dbr_mutex_lock(&d->lock);
    struct dbr_version *list = dbr_dirty_take(d);
    uint64_t commit = atomic_load(&d->newest);
    uint32_t n_pages = dbr_wal_read_end(wal).n_pages;
    dbr_mutex_unlock(&d->lock);
    int err = append(wal, list, n_pages);
    DBR_FAILPOINT("db.wal_waiting.written");
    dbr_mutex_lock(&d->lock);
    if (err == 0) {
        dbr_wal_show_frames(wal);
        atomic_store(&node_of(wal)->has_new_frames, true);
        d->n_pages_written = n_pages;
        dbr_dirty_set_written(d, list, frame, commit);
    } else {
        dbr_dirty_put_back(list);
    }
    dbr_mutex_unlock(&d->lock);
    return err;
}

/* With the write lock. */
static int write_locked(const struct dbr_wal *files, bool may_begin_anew)
{
    struct dbr_wal wal = {.database = files->database, .file = files->file};
    if (!dbr_wal_has_dirty(&wal)) {
        return 0;
    }
    wal.frames = dbr_malloc((size_t)DBR_WAL_TOGETHER * VFS_FRAME);
    int err =
        wal.frames == NULL ? DEBROS_ENOMEM : dbr_wal_begin_locked(&wal, may_begin_anew);
    if (err == 0) {
        err = has_room(&wal) ? write_begun(&wal) : DEBROS_ENOSPC;
    }
    dbr_free(wal.frames);
    return err;
}

static void update_file(struct dbr_wal *wal)
{
    struct vfs_file *file = wal->file;
    uint32_t n_frames = dbr_wal_count_frames(wal);
    if (n_frames > 0 && end_of_frames(n_frames) > file->size) {
        file->size = end_of_frames(n_frames);
    }
    if (atomic_load(&node_of(wal)->is_unflushed)) {
        file->dirty = true;
        file->dirty_from = 0;
        file->dirty_to = file->size;
    }
}

int dbr_wal_write_dirty(struct dbr_wal *wal)
{
    dbr_assert(!wal->is_begun);
    bool has_dirty = dbr_wal_has_dirty(wal);
    if (has_dirty && !dbr_wal_lock(wal)) {
        return DEBROS_EIO;
    }
    if (atomic_load(&node_of(wal)->has_new_frames)) {
        update_file(wal);
    }
    if (!has_dirty) {
        return 0;
    }
    int err = write_locked(wal, true);
    dbr_wal_unlock(wal);
    return err;
}

bool dbr_wal_catch_up(struct dbr_wal *wal)
{
    atomic_bool *is_new = &node_of(wal)->has_new_frames;
    if (!atomic_load(is_new)) {
        return false;
    }
    atomic_store(is_new, false);
    update_file(wal);
    return true;
}

/* If another thread keeps the lock, it writes these pages itself. */
int dbr_wal_write_dirty_aside(struct dbr_wal *wal, uint64_t commit)
{
    struct vfs_node *node = node_of(wal);
    struct dbr_fs *fs = wal->file->side->vfs->fs;
    do {
        if (atomic_load(&node->dirty.written) >= commit) {
            return 0;
        }
    } while (!dbr_wal_lock_aside(wal));
    atomic_store(&node->is_unflushed, true);
    int err = fs->ops->size(fs, wal->file->file, &wal->file->size);
    /* The applier may run a checkpoint: see the WAL-reset bug in wal_append.c. */
    err = err == 0 ? write_locked(wal, false) : err;
    dbr_wal_unlock_aside(wal);
    return err;
}
