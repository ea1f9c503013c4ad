/* The free room of the disk. */
#include "vfs/internal.h"

void dbr_vfs_keep_free(struct dbr_vfs *vfs, uint64_t bytes)
{
    atomic_store(&vfs->kept_free, bytes);
}

uint64_t dbr_vfs_missing(struct dbr_vfs *vfs, uint64_t bytes)
{
    struct dbr_fs_space space;
    uint64_t need = bytes + atomic_load(&vfs->kept_free);
    bool is_known = dbr_fs_room(vfs->fs, &space) == 0 && space.total != 0;
    return is_known && space.free < need ? need - space.free : 0;
}

bool dbr_vfs_has_room(struct dbr_vfs *vfs, uint64_t bytes)
{
    return dbr_vfs_missing(vfs, bytes) == 0;
}
