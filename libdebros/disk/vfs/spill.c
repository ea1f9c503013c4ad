#include "vfs/spill.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "vfs/internal.h"

/* Guarded by the mutex of the VFS, except for `bytes`. */
struct vfs_spill_sum {
    struct vfs_spill_sum *next;
    char path[DBR_PATH_MAX];
    size_t refs;
    _Atomic int64_t bytes;
};

int dbr_spill_open(struct dbr_spill *spill, struct dbr_vfs *vfs, const char *path)
{
    dbr_mutex_lock(&vfs->lock);
    struct vfs_spill_sum *sum = vfs->spills;
    while (sum != NULL && strcmp(sum->path, path) != 0) {
        sum = sum->next;
    }
    if (sum == NULL) {
        sum = dbr_calloc(1, sizeof(*sum));
        if (sum == NULL) {
            dbr_mutex_unlock(&vfs->lock);
            return DEBROS_ENOMEM;
        }
        dbr_path_format(sum->path, "%s", path);
        sum->next = vfs->spills;
        vfs->spills = sum;
    }
    sum->refs++;
    dbr_mutex_unlock(&vfs->lock);
    *spill = (struct dbr_spill){.vfs = vfs, .sum = sum};
    return 0;
}

void dbr_spill_close(struct dbr_spill *spill)
{
    struct vfs_spill_sum *sum = spill->sum;
    if (sum == NULL) {
        return;
    }
    dbr_assert(spill->files == NULL);
    dbr_spill_add(spill, -spill->bytes);
    dbr_mutex_lock(&spill->vfs->lock);
    if (--sum->refs == 0) {
        struct vfs_spill_sum **at = &spill->vfs->spills;
        while (*at != sum) {
            at = &(*at)->next;
        }
        *at = sum->next;
        dbr_free(sum);
    }
    dbr_mutex_unlock(&spill->vfs->lock);
    spill->sum = NULL;
}

void dbr_spill_add(struct dbr_spill *spill, int64_t bytes)
{
    spill->bytes += bytes;
    atomic_fetch_add(&spill->sum->bytes, bytes);
}

int64_t dbr_spill_total(const struct dbr_spill *spill)
{
    return atomic_load(&spill->sum->bytes);
}

/* ---- Files ------------------------------------------------------------------------- */

static void count_growth(struct vfs_file *file, uint64_t bytes, struct dbr_spill *payer)
{
    if (file->spill == NULL) {
        file->spill = payer;
        file->next = payer->files;
        payer->files = file;
    }
    file->spilled += bytes;
    dbr_spill_add(file->spill, (int64_t)bytes);
}

static void count_cut(struct vfs_file *file, uint64_t size)
{
    dbr_spill_add(file->spill, -(int64_t)(file->spilled - size));
    file->spilled = size;
    if (size == 0) {
        struct vfs_file **at = &file->spill->files;
        while (*at != file) {
            at = &(*at)->next;
        }
        *at = file->next;
        file->spill = NULL;
    }
}

void dbr_spill_resize(struct vfs_file *file, uint64_t size, struct dbr_spill *payer)
{
    if (size > file->size && payer != NULL) {
        count_growth(file, size - file->size, payer);
    } else if (size < file->spilled) {
        count_cut(file, size);
    }
}

/* ---- The disk ---------------------------------------------------------------------- */

void dbr_spill_set_room(struct dbr_vfs *vfs, uint64_t kept, uint64_t small)
{
    atomic_store(&vfs->small_spill, small);
    atomic_store(&vfs->kept_from_writes, kept);
}

bool dbr_spill_leaves_room(struct dbr_vfs *vfs, uint64_t total, uint64_t unwritten)
{
    struct dbr_fs_space space;
    uint64_t kept = atomic_load(&vfs->kept_from_writes);
    if (kept == 0 || total <= atomic_load(&vfs->small_spill)) {
        return true;
    }
    bool is_known = dbr_fs_room(vfs->fs, &space) == 0 && space.total != 0;
    return !is_known || space.free >= kept + unwritten + total;
}
