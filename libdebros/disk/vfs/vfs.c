#include "vfs/vfs.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "os/clock.h"
#include "vfs/internal.h"
#include "vfs/leftovers.h"
#include "vfs/sqlite_calls.h"

#define JULIAN_UNIX_MS 210866760000000 /* of 1970-01-01 */

static struct dbr_vfs *vfs_of(sqlite3_vfs *base)
{
    return ((struct vfs_side *)base->pAppData)->vfs;
}

/* ---- The folder ------------------------------------------------------------------- */

static int vfs_delete(sqlite3_vfs *base, const char *name, int sync_dir)
{
    struct vfs_side *side = base->pAppData;
    struct dbr_fs *fs = side->vfs->fs;
    int err = fs->ops->remove(fs, name);
    if (err == DEBROS_ENOTFOUND) {
        return SQLITE_IOERR_DELETE_NOENT;
    }
    if (err == 0 && sync_dir) {
        char folder[DBR_PATH_MAX];
        dbr_path_parent(folder, name);
        err = fs->ops->sync_dir(fs, folder);
    }
    return err == 0 ? SQLITE_OK : dbr_vfs_failure(side, err, SQLITE_IOERR_DELETE);
}

static int vfs_access(sqlite3_vfs *base, const char *name, int flags, int *out)
{
    (void)flags;
    bool exists = false;
    int err = dbr_fs_look(&exists, vfs_of(base)->fs, name, NULL);
    *out = exists;
    return err == 0 ? SQLITE_OK
                    : dbr_vfs_failure(base->pAppData, err, SQLITE_IOERR_ACCESS);
}

static int vfs_full_path(sqlite3_vfs *base, const char *name, int size, char *out)
{
    (void)base;
    return snprintf(out, (size_t)size, "%s", name) < size ? SQLITE_OK : SQLITE_CANTOPEN;
}

/* ---- Time and chance ----------------------------------------------------------------
 */

static int vfs_randomness(sqlite3_vfs *base, int size, char *out)
{
    /* SQLite seeds its own generator elsewhere; random() is ours (functions.c). */
    (void)base;
    memset(out, 0, (size_t)size);
    return size;
}

static int vfs_sleep(sqlite3_vfs *base, int us)
{
    (void)base;
    dbr_clock_sleep_us((uint64_t)us);
    return us;
}

/* SQLite does not say which connection asks for the time. */
static _Thread_local int64_t reader_time_ms;
static _Thread_local struct {
    bool is_on;
    int64_t ms; /* 0: nobody has asked yet */
} held_time;

static int vfs_time_ms(sqlite3_vfs *base, sqlite3_int64 *out)
{
    const struct vfs_side *side = base->pAppData;
    const struct dbr_vfs_clock *clock = &side->vfs->clock;
    int64_t now = 0;
    if (side->applier) {
        now = dbr_vfs_state(side->vfs)->time_ms;
    } else if (reader_time_ms != 0) {
        now = reader_time_ms;
    } else if (held_time.ms != 0) {
        now = held_time.ms;
    } else if (clock->wall_ms != NULL) {
        now = clock->wall_ms(clock->data);
        held_time.ms = held_time.is_on ? now : 0;
    }
    *out = now + JULIAN_UNIX_MS;
    return SQLITE_OK;
}

static int vfs_time(sqlite3_vfs *base, double *out)
{
    sqlite3_int64 ms = 0;
    int rc = vfs_time_ms(base, &ms);
    *out = (double)ms / 86400000.0;
    return rc;
}

/* For sqlite3_system_errno(). Of several readers that fail at once one may tell another's
 * reason. */
static int vfs_last_error(sqlite3_vfs *base, int size, char *out)
{
    struct vfs_side *side = base->pAppData;
    if (size > 0) {
        out[0] = '\0';
    }
    return atomic_load(&side->last_error);
}

/* ---- Life -----------------------------------------------------------------------------
 */

static sqlite3_vfs make_vfs(const char *name, struct vfs_side *side)
{
    return (sqlite3_vfs){.iVersion = 2,
                         .szOsFile = sizeof(struct vfs_file),
                         .mxPathname = DBR_PATH_MAX - 16,
                         .zName = name,
                         .pAppData = side,
                         .xOpen = dbr_vfs_open_file,
                         .xDelete = vfs_delete,
                         .xAccess = vfs_access,
                         .xFullPathname = vfs_full_path,
                         .xRandomness = vfs_randomness,
                         .xSleep = vfs_sleep,
                         .xCurrentTime = vfs_time,
                         .xGetLastError = vfs_last_error,
                         .xCurrentTimeInt64 = vfs_time_ms};
}

struct sweep {
    struct dbr_fs *fs;
    int err;
};

static bool is_own_temporary(const char *name)
{
    static const struct {
        const char *prefix;
        size_t digits; /* at least so many follow it */
    } kinds[] = {{"backup-", 16}, {"frozen-", 1}, {"move-", 1}, {"stand-in.", 0}};
    for (size_t i = 0; i < DBR_COUNT(kinds); i++) {
        size_t len = strlen(kinds[i].prefix);
        if (strncmp(name, kinds[i].prefix, len) == 0) {
            return strspn(name + len, "0123456789abcdef") >= kinds[i].digits;
        }
    }
    return name[strspn(name, "0123456789")] == '\0';
}

static void sweep_one(void *data, const char *name)
{
    struct sweep *sweep = data;
    char path[DBR_PATH_MAX];
    if (is_own_temporary(name) &&
        strlen(name) < DBR_PATH_MAX - sizeof(DBR_VFS_TEMPORARY "/")) {
        dbr_path_format(path, DBR_VFS_TEMPORARY "/%s", name);
        int err = sweep->fs->ops->remove(sweep->fs, path);
        sweep->err = sweep->err == 0 ? err : sweep->err;
    }
}

int dbr_vfs_make_temporary(struct dbr_fs *fs)
{
    struct sweep sweep = {.fs = fs};
    int err = fs->ops->mkdir(fs, DBR_VFS_TEMPORARY);
    if (err == 0) {
        err = fs->ops->list(fs, DBR_VFS_TEMPORARY, sweep_one, &sweep);
    }
    return err == 0 ? sweep.err : err;
}

int dbr_vfs_create(struct dbr_vfs **out, struct dbr_fs *fs,
                   const struct dbr_vfs_clock *clock)
{
    struct dbr_vfs *vfs = dbr_calloc(1, sizeof(*vfs));
    if (vfs == NULL) {
        return DEBROS_ENOMEM;
    }
    vfs->fs = fs;
    vfs->clock = *clock;
    vfs->memory = &vfs->own_memory;
    vfs->applier_side = (struct vfs_side){.vfs = vfs, .applier = true};
    vfs->reader_side = (struct vfs_side){.vfs = vfs};
    (void)snprintf(vfs->applier_name, sizeof(vfs->applier_name), "debros-%p-a",
                   (void *)vfs);
    (void)snprintf(vfs->reader_name, sizeof(vfs->reader_name), "debros-%p-r",
                   (void *)vfs);
    vfs->applier = make_vfs(vfs->applier_name, &vfs->applier_side);
    vfs->reader = make_vfs(vfs->reader_name, &vfs->reader_side);
    dbr_mutex_init(&vfs->lock);
    dbr_mutex_init(&vfs->frozen_lock);
    dbr_mutex_init(&vfs->dirty.lock);
    if (sqlite3_vfs_register(&vfs->applier, 0) != SQLITE_OK ||
        sqlite3_vfs_register(&vfs->reader, 0) != SQLITE_OK) {
        dbr_vfs_destroy(vfs);
        return DEBROS_ENOMEM;
    }
    *out = vfs;
    return 0;
}

void dbr_vfs_destroy(struct dbr_vfs *vfs)
{
    if (vfs == NULL) {
        return;
    }
    dbr_assert(vfs->nodes == NULL && vfs->files == NULL && vfs->spills == NULL);
    dbr_leftovers_close_all(vfs);
    (void)sqlite3_vfs_unregister(&vfs->applier);
    (void)sqlite3_vfs_unregister(&vfs->overlay);
    (void)sqlite3_vfs_unregister(&vfs->reader);
    dbr_mutex_finish(&vfs->frozen_lock);
    dbr_mutex_finish(&vfs->lock);
    dbr_dirty_pool_trim(&vfs->dirty);
    dbr_mutex_finish(&vfs->dirty.lock);
    while (vfs->n_chunks > 0) {
        dbr_free(vfs->chunks[--vfs->n_chunks]);
    }
    dbr_free(vfs->frames);
    dbr_free(vfs);
}

const char *dbr_vfs_applier(const struct dbr_vfs *vfs)
{
    return vfs->applier_name;
}

const char *dbr_vfs_overlay(struct dbr_vfs *vfs, const sqlite3_vfs *files)
{
    if (vfs->overlay.zName == NULL) {
        (void)snprintf(vfs->overlay_name, sizeof(vfs->overlay_name), "debros-%p-l",
                       (void *)vfs);
        vfs->overlay = make_vfs(vfs->overlay_name, &vfs->applier_side);
        vfs->overlay.xOpen = files->xOpen;
        vfs->overlay.xAccess = files->xAccess;
        vfs->overlay.xDelete = files->xDelete;
        /* Only the start of SQLite can fail here, and dbr_vfs_create() has started it. */
        int rc = sqlite3_vfs_register(&vfs->overlay, 0);
        dbr_assert(rc == SQLITE_OK);
    }
    dbr_assert(vfs->overlay.xOpen == files->xOpen);
    return vfs->overlay_name;
}

const char *dbr_vfs_reader(const struct dbr_vfs *vfs)
{
    return vfs->reader_name;
}

void dbr_vfs_set_reader_time(int64_t time_ms)
{
    reader_time_ms = time_ms;
}

void dbr_vfs_hold_reader_time(bool is_on)
{
    held_time.is_on = is_on;
    held_time.ms = 0;
}

void dbr_vfs_set_time(struct dbr_vfs *vfs, int64_t time_ms)
{
    /* What SQLite tells as a date: years 0 to 9999. */
    int64_t low = -62167219200000;
    int64_t high = 253402300799999;
    dbr_vfs_state(vfs)->time_ms = time_ms < low ? low : time_ms > high ? high : time_ms;
}

int dbr_vfs_error(struct dbr_vfs *vfs, bool clear)
{
    struct dbr_vfs_thread *state = dbr_vfs_state(vfs);
    int err = state->error;
    state->error = clear ? 0 : err;
    return err;
}

int dbr_vfs_sync(struct dbr_vfs *vfs)
{
    for (struct vfs_file *file = vfs->files; file != NULL; file = file->next) {
        int err = file->dirty || file->fresh ? dbr_vfs_sync_file(file) : 0;
        if (err != 0) {
            return err;
        }
    }
    return 0;
}

struct vfs_file *dbr_vfs_find_file(const struct dbr_vfs *vfs, enum vfs_kind kind,
                                   const char *path)
{
    struct vfs_file *file = vfs->files;
    while (file != NULL && (file->kind != kind || strcmp(file->node->path, path) != 0)) {
        file = file->next;
    }
    return file;
}

struct dbr_fs *dbr_vfs_fs(const struct dbr_vfs *vfs)
{
    return vfs->fs;
}

struct dbr_vfs_memory *dbr_vfs_memory(struct dbr_vfs *vfs)
{
    return vfs->memory;
}

void dbr_vfs_share_memory(struct dbr_vfs *vfs, struct dbr_vfs *first)
{
    vfs->memory = first->memory;
}

int64_t *dbr_vfs_build(struct dbr_vfs *vfs)
{
    return &vfs->build;
}

uint64_t dbr_vfs_size(const struct dbr_vfs *vfs)
{
    uint64_t size = 0;
    for (const struct vfs_file *file = vfs->files; file != NULL; file = file->next) {
        size += file->size;
    }
    return size;
}

uint64_t dbr_vfs_temporary_size(const struct dbr_vfs *vfs)
{
    return atomic_load(&vfs->applier_side.temporary_size);
}

void dbr_vfs_set_proposing(struct dbr_vfs *vfs, bool is_on)
{
    dbr_vfs_state(vfs)->is_proposing = is_on;
}
