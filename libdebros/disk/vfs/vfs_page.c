/* What SQLite reads of a database is what was written: its pages carry a checksum
 * (page.h), put there on their way to the file. */
#include <string.h>

#include "vfs/internal.h"

static bool is_page(size_t len, uint64_t offset)
{
    return len == DBR_PAGE_SIZE && offset % DBR_PAGE_SIZE == 0;
}

static uint32_t page_number(uint64_t offset)
{
    return (uint32_t)(offset / DBR_PAGE_SIZE + 1);
}

/* Pages that were allocated and freed again are never written: the file has no holes, so
 * that each of its pages can be checked. */
int dbr_vfs_fill(struct vfs_file *file, uint64_t end)
{
    uint8_t page[DBR_PAGE_SIZE];
    int err = 0;
    uint64_t at = file->size - file->size % DBR_PAGE_SIZE; /* it may have been cut */
    for (; err == 0 && at + DBR_PAGE_SIZE <= end; at += DBR_PAGE_SIZE) {
        memset(page, 0, sizeof(page));
        dbr_page_seal(page, page_number(at));
        err = dbr_vfs_write_bytes(file, page, sizeof(page), at);
    }
    return err;
}

int dbr_vfs_write_page(struct vfs_file *file, const void *data, size_t len,
                       uint64_t offset)
{
    uint8_t page[DBR_PAGE_SIZE];
    if (!is_page(len, offset)) {
        return DEBROS_EIO; /* nothing of ours has other pages */
    }
    /* A checkpoint brings pages that have their checksum. */
    if (page_number(offset) == 1 || !dbr_page_ok(data, page_number(offset))) {
        memcpy(page, data, sizeof(page));
        if (file->side->applier) { /* else it is a copy for another member */
            dbr_page_guard(page, page_number(offset));
        }
        dbr_page_seal(page, page_number(offset));
        data = page;
    }
    int err = dbr_vfs_fill(file, offset);
    return err == 0 ? dbr_vfs_write_bytes(file, data, len, offset) : err;
}

int dbr_vfs_guard(struct dbr_fs *fs, struct dbr_file *file)
{
    uint8_t head[DBR_PAGE_WRITER + 1];
    int64_t got = fs->ops->read(fs, file, head, sizeof(head), 0);
    if (got < (int64_t)sizeof(head) || head[DBR_PAGE_WRITER] != DBR_PAGE_OPEN) {
        return got < 0 ? (int)got : 0;
    }
    head[DBR_PAGE_WRITER] = DBR_PAGE_GUARDED;
    return fs->ops->write(fs, file, head + DBR_PAGE_WRITER, 1, DBR_PAGE_WRITER);
}

const char *dbr_vfs_damage(struct dbr_vfs *vfs, char out[DBR_VFS_DAMAGE])
{
    dbr_mutex_lock(&vfs->lock);
    memcpy(out, vfs->damage, DBR_VFS_DAMAGE);
    dbr_mutex_unlock(&vfs->lock);
    return out;
}
