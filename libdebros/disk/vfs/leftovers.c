#include "vfs/leftovers.h"

#include "base/alloc.h"
#include "vfs/internal.h"

#define SHORT_DISK 16u /* times the room that is kept free: two reserves */

struct vfs_leftover {
    struct vfs_leftover *next;
    struct dbr_file *file;
};

void dbr_leftovers_enable(struct dbr_vfs *vfs, uint64_t piece_bytes)
{
    vfs->piece_bytes = piece_bytes;
}

/* False: the file is still longer than `size`. An error ends the work: the next start or
 * checkpoint cuts a file that stays too long. */
static bool cut_piece(struct dbr_fs *fs, struct dbr_file *file, uint64_t size,
                      uint64_t max_bytes)
{
    uint64_t now = 0;
    if (fs->ops->size(fs, file, &now) != 0 || now <= size) {
        return true;
    }
    uint64_t to = now - size > max_bytes ? now - max_bytes : size;
    return fs->ops->truncate(fs, file, to) != 0 || to == size;
}

static bool is_large(const struct vfs_file *file, uint64_t size)
{
    struct dbr_vfs *vfs = file->side->vfs;
    uint64_t now = 0;
    return vfs->piece_bytes != 0 && vfs->fs->ops->size(vfs->fs, file->file, &now) == 0 &&
           now > size + vfs->piece_bytes;
}

static bool holds_up_applier(struct dbr_vfs *vfs)
{
    const struct dbr_vfs_thread *thread = dbr_vfs_state(vfs);
    return thread == &vfs->state ||
           (thread->is_awaited != NULL && atomic_load(thread->is_awaited));
}

/* Then the next writes would be refused, until the checkpoint thread has made room. */
static bool is_short(struct dbr_vfs *vfs)
{
    return !dbr_vfs_has_room(vfs, SHORT_DISK * atomic_load(&vfs->kept_free));
}

/* False: the rest is for the checkpoint thread. */
static bool cut_here(const struct vfs_file *file, uint64_t size)
{
    struct dbr_vfs *vfs = file->side->vfs;
    bool must = is_large(file, size) && is_short(vfs);
    while (is_large(file, size)) {
        if (!must && holds_up_applier(vfs)) {
            return false;
        }
        if (cut_piece(vfs->fs, file->file, size, vfs->piece_bytes)) {
            return true;
        }
    }
    return cut_piece(vfs->fs, file->file, size, UINT64_MAX);
}

/* ---- Databases and their WALs ---- */

void dbr_leftovers_cut(struct vfs_file *file, uint64_t size)
{
    struct dbr_vfs *vfs = file->side->vfs;
    struct vfs_node *node = file->node;
    dbr_mutex_lock(&vfs->lock);
    bool gets_no_checkpoints = node->has_old_wal;
    dbr_mutex_unlock(&vfs->lock);
    if (file->kind == VFS_DATABASE) {
        dbr_vfs_forget_pages(node, size);
    }
    if (gets_no_checkpoints) {
        (void)cut_piece(vfs->fs, file->file, size, UINT64_MAX);
        return;
    }
    if (cut_here(file, size)) {
        return;
    }
    if (file->kind == VFS_DATABASE) {
        atomic_store(&node->dropped_from, size);
        atomic_store(&node->has_dropped_pages, true);
    }
    atomic_store(&node->has_leftovers, true);
    atomic_store(&vfs->has_leftovers, true);
}

bool dbr_leftovers_need_tidy(const struct dbr_wal *wal)
{
    return atomic_load(&wal->database->node->has_leftovers);
}

bool dbr_leftovers_need_plan(struct dbr_vfs *vfs)
{
    return atomic_load(&vfs->has_leftovers);
}

void dbr_leftovers_set_need_plan(struct dbr_vfs *vfs, bool need_plan)
{
    atomic_store(&vfs->has_leftovers, need_plan);
}

uint64_t dbr_leftovers_size(const struct vfs_node *node, uint64_t size)
{
    uint64_t end =
        atomic_load(&node->has_dropped_pages) ? atomic_load(&node->dropped_from) : size;
    return end < size ? end : size;
}

bool dbr_leftovers_cut_pages(const struct vfs_file *database, uint64_t max_bytes)
{
    struct vfs_node *node = database->node;
    if (!atomic_load(&node->has_dropped_pages)) {
        return false;
    }
    dbr_mutex_lock(&node->cutting);
    if (atomic_load(&node->has_dropped_pages) &&
        cut_piece(database->side->vfs->fs, database->file,
                  atomic_load(&node->dropped_from), max_bytes)) {
        atomic_store(&node->has_dropped_pages, false);
    }
    dbr_mutex_unlock(&node->cutting);
    return true;
}

/* ---- Temporary files ---- */

static void push(struct dbr_vfs *vfs, struct vfs_leftover *item)
{
    dbr_mutex_lock(&vfs->lock);
    item->next = atomic_load(&vfs->leftovers);
    atomic_store(&vfs->leftovers, item);
    dbr_mutex_unlock(&vfs->lock);
}

static struct vfs_leftover *pop(struct dbr_vfs *vfs)
{
    dbr_mutex_lock(&vfs->lock);
    struct vfs_leftover *item = atomic_load(&vfs->leftovers);
    atomic_store(&vfs->leftovers, item != NULL ? item->next : NULL);
    dbr_mutex_unlock(&vfs->lock);
    return item;
}

static void destroy(struct dbr_vfs *vfs, struct vfs_leftover *item)
{
    vfs->fs->ops->close(vfs->fs, item->file);
    dbr_free(item);
}

bool dbr_leftovers_is_large(const struct vfs_file *file)
{
    return file->side->applier && is_large(file, 0);
}

void dbr_leftovers_close(const struct vfs_file *file)
{
    struct dbr_vfs *vfs = file->side->vfs;
    struct vfs_leftover *item = dbr_leftovers_is_large(file) && !cut_here(file, 0)
                                    ? dbr_malloc(sizeof(*item))
                                    : NULL;
    if (item == NULL) {
        vfs->fs->ops->close(vfs->fs, file->file);
        return;
    }
    item->file = file->file;
    push(vfs, item);
}

bool dbr_leftovers_have_files(struct dbr_vfs *vfs)
{
    return atomic_load(&vfs->leftovers) != NULL;
}

void dbr_leftovers_step(struct dbr_vfs *vfs)
{
    struct vfs_leftover *item = pop(vfs);
    if (item != NULL && cut_piece(vfs->fs, item->file, 0, vfs->piece_bytes)) {
        destroy(vfs, item);
    } else if (item != NULL) {
        push(vfs, item);
    }
}

void dbr_leftovers_close_all(struct dbr_vfs *vfs)
{
    struct vfs_leftover *item = NULL;
    while ((item = pop(vfs)) != NULL) {
        destroy(vfs, item);
    }
}
