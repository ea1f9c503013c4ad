#include "snapshot/inbox.h"

#include <inttypes.h>

#include "base/detail.h"
#include "snapshot/internal.h"
#include "vfs/vfs.h"

#define INSTALL_ROOM (2U << 20) /* for the log, which goes on before old files are gone */

struct others {
    struct dbr_snapshot_store *store;
    const uint8_t *id; /* NULL: none is kept */
};

/* Of snapshots that are not wanted any more; one that the log has installed and that
 * waits for its swap is. */
static bool is_other(void *data, const char *name)
{
    const struct others *others = data;
    struct dbr_snapshot_store *store = others->store;
    bool keep = others->id != NULL && dbr_snapshot_file_is_in(name, others->id);
    dbr_mutex_lock(&store->lock);
    for (size_t i = 0; !keep && i < DBR_SNAPSHOT_INSTALLS_MAX; i++) {
        keep = store->installs[i].index != 0 &&
               dbr_snapshot_file_is_in(name, store->installs[i].id);
    }
    dbr_mutex_unlock(&store->lock);
    return !keep;
}

int dbr_snapshot_inbox_sweep(struct dbr_snapshot_store *store, const uint8_t *id)
{
    struct others others = {store, id};
    return dbr_snapshot_file_sweep_in(store->fs, is_other, &others);
}

int dbr_snapshot_inbox_claim(struct dbr_snapshot_store *store, const uint8_t *id,
                             debros_bytes descriptor)
{
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    int err = dbr_snapshot_inbox_sweep(store, id);
    dbr_snapshot_file_in_path(path, id);
    return err == 0 && !dbr_fs_is_there(fs, path)
               ? dbr_fs_write_file(fs, path, descriptor)
               : err;
}

int dbr_snapshot_inbox_lack_room(struct dbr_snapshot_store *store, uint64_t rest,
                                 struct dbr_bulk_job *job)
{
    struct dbr_fs_space space;
    job->free = dbr_fs_room(store->fs, &space) == 0 ? space.free : 0;
    job->missing = dbr_vfs_missing(store->config.vfs, rest) + INSTALL_ROOM;
    return dbr_detail_set(&job->detail, DEBROS_ENOSPC,
                          "no space left in '%s': it needs at least %" PRIu64
                          " bytes more: make room, or replace this member",
                          store->fs->root, job->missing);
}
