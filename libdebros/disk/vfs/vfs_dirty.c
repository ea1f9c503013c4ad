/* SQLite asks the database or the WAL for a page. A newer one may be dirty (dirty.h). */
#include "base/check.h"
#include "vfs/wal_index.h"

bool dbr_vfs_read_dirty(struct vfs_file *file, void *out, size_t len, uint64_t offset,
                        uint64_t *wal_offset)
{
    struct vfs_file *database = file->kind == VFS_WAL ? file->partner : file;
    uint32_t page = (uint32_t)(offset / DBR_PAGE_SIZE) + 1;
    size_t from = (size_t)(offset % DBR_PAGE_SIZE);
    uint32_t frame = 0;
    if (database == NULL || !dbr_dirty_is_needed(&database->reader)) {
        return false;
    }
    if (file->kind == VFS_WAL) {
        dbr_assert(offset % VFS_FRAME == VFS_WAL_HEAD + VFS_FRAME_HEAD);
        struct dbr_wal wal = {.database = database, .file = file};
        page = page_of(&wal, (uint32_t)(offset / VFS_FRAME) + 1);
        from = 0;
    }
    bool is_here = dbr_dirty_read(&file->node->dirty, &database->reader, page, out, from,
                                  len, &frame);
    *wal_offset =
        frame == 0 ? 0 : VFS_WAL_HEAD + (uint64_t)frame * VFS_FRAME - DBR_PAGE_SIZE;
    return is_here;
}
