/* The rules are those of SQLite's "File Locking And Concurrency" and of its unix VFS,
 * for connections of one process only. Other programs are kept out altogether, from the
 * applier's first lock until it closes the file. */
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "vfs/internal.h"

/* Slots of the WAL's index: SQLite's "WAL-mode File Format". */
#define CHECKPOINT_LOCK 1
#define FIRST_READ_LOCK 3

static struct vfs_file *self(sqlite3_file *base)
{
    return (struct vfs_file *)base;
}

static void enter(struct vfs_file *file)
{
    dbr_mutex_lock(&file->side->vfs->lock);
}

static int leave(struct vfs_file *file, int rc)
{
    dbr_mutex_unlock(&file->side->vfs->lock);
    return rc;
}

/* ---- Nodes --------------------------------------------------------------------- */

/* A WAL is named after its database. */
static void database_path(char out[DBR_PATH_MAX], const struct vfs_file *file)
{
    size_t len = strlen(file->path);
    size_t cut = file->kind == VFS_WAL && len > 4 ? 4 : 0; /* -wal */
    dbr_path_format(out, "%.*s", (int)(len - cut), file->path);
}

void dbr_vfs_staged_path(char out[DBR_PATH_MAX], const char *database)
{
    size_t len = strlen(database);
    size_t cut = len > 3 && strcmp(database + len - 3, ".db") == 0 ? 3 : 0;
    dbr_path_format(out, "%.*s.staged", (int)(len - cut), database);
}

bool dbr_vfs_is_staged(const struct vfs_file *database)
{
    struct dbr_fs *fs = database->side->vfs->fs;
    char path[DBR_PATH_MAX];
    dbr_vfs_staged_path(path, database->path);
    return !dbr_fs_is_missing(fs, path);
}

static void join_checks(struct dbr_vfs *vfs, struct vfs_node *node)
{
    struct dbr_checks *checks = NULL;
    HASH_FIND_STR(vfs->checks, node->path, checks);
    if (checks != NULL) {
        checks->node = node;
    }
    node->vfs = vfs;
    node->checks = checks;
}

int dbr_vfs_node_acquire(struct vfs_file *file)
{
    struct dbr_vfs *vfs = file->side->vfs;
    char path[DBR_PATH_MAX];
    database_path(path, file);
    enter(file);
    struct vfs_node *node = vfs->nodes;
    while (node != NULL && strcmp(node->path, path) != 0) {
        node = node->next;
    }
    if (node == NULL) {
        node = dbr_calloc(1, sizeof(*node));
        if (node == NULL) {
            return leave(file, SQLITE_NOMEM);
        }
        dbr_path_format(node->path, "%s", path);
        dbr_mutex_init(&node->checkpointing);
        dbr_mutex_init(&node->cutting);
        dbr_dirty_init(&node->dirty, &vfs->dirty);
        join_checks(vfs, node);
        node->next = vfs->nodes;
        vfs->nodes = node;
    }
    node->refs++;
    file->node = node;
    return leave(file, SQLITE_OK);
}

bool dbr_vfs_is_only_connection(struct vfs_file *database)
{
    enter(database);
    bool is_only = database->node->refs == 2; /* the other one is its WAL */
    (void)leave(database, SQLITE_OK);
    return is_only;
}

static void free_regions(struct vfs_node *node)
{
    for (size_t i = 0; i < node->n_regions; i++) {
        dbr_free(node->regions[i]);
    }
    dbr_free(node->regions);
    node->regions = NULL;
    node->n_regions = 0;
}

void dbr_vfs_node_release(struct vfs_file *file)
{
    struct vfs_node *node = file->node;
    if (node == NULL) {
        return;
    }
    enter(file);
    dbr_assert(node->refs > 0);
    if (--node->refs == 0) {
        struct vfs_node **at = &file->side->vfs->nodes;
        while (*at != node) {
            at = &(*at)->next;
        }
        *at = node->next;
        if (node->checks != NULL) {
            node->checks->node = NULL;
        }
        dbr_assert(node->proposals == NULL && node->incoming == NULL);
        dbr_assert(atomic_load(&node->frozen_database_end) == 0);
        free_regions(node);
        dbr_dirty_finish(&node->dirty);
        dbr_mutex_finish(&node->checkpointing);
        dbr_mutex_finish(&node->cutting);
        dbr_free(node->frames);
        dbr_free(node);
    }
    file->node = NULL;
    (void)leave(file, SQLITE_OK);
}

/* ---- Locks of the file ----------------------------------------------------------- */

static int lock_shared(struct vfs_file *file)
{
    if (file->node->pending != NULL) {
        return SQLITE_BUSY;
    }
    file->node->n_shared++;
    file->lock = SQLITE_LOCK_SHARED;
    return SQLITE_OK;
}

static int lock_reserved(struct vfs_file *file)
{
    if (file->node->reserved != NULL) {
        return SQLITE_BUSY;
    }
    file->node->reserved = file;
    file->lock = SQLITE_LOCK_RESERVED;
    return SQLITE_OK;
}

static int lock_exclusive(struct vfs_file *file)
{
    struct vfs_node *node = file->node;
    if (dbr_dirty_has_pages(&node->dirty)) {
        return SQLITE_BUSY; /* see wal_dirty.h */
    }
    if ((node->pending != NULL && node->pending != file) ||
        (node->reserved != NULL && node->reserved != file)) {
        return SQLITE_BUSY;
    }
    node->pending = file;
    file->lock = SQLITE_LOCK_PENDING;
    if (node->n_shared > 1) {
        return SQLITE_BUSY; /* no new reader comes in; try again */
    }
    file->lock = SQLITE_LOCK_EXCLUSIVE;
    return SQLITE_OK;
}

/* SQLite asks again while its busy handler lets it. */
static int hold_database(struct vfs_file *file)
{
    struct dbr_vfs *vfs = file->side->vfs;
    char holder[DBR_FS_HOLDER];
    int err = vfs->fs->ops->hold(vfs->fs, file->file, holder);
    if (err == DEBROS_EBUSY) {
        enter(file);
        (void)snprintf(vfs->damage, sizeof(vfs->damage),
                       "%s has it open: close it there, then start the node again",
                       holder);
        return leave(file, SQLITE_BUSY);
    }
    file->is_held = err == 0;
    if (err == 0) {
        (void)dbr_vfs_guard(vfs->fs, file->file); /* what cannot be changed now stays */
    }
    return err == 0 ? SQLITE_OK : SQLITE_IOERR_LOCK;
}

/* Another connection of the applier to the same database; NULL: none. */
static struct vfs_file *find_twin(const struct vfs_file *file)
{
    struct vfs_file *twin = file->side->vfs->files;
    while (twin != NULL && (twin == file || twin->kind != VFS_DATABASE ||
                            strcmp(twin->path, file->path) != 0)) {
        twin = twin->next;
    }
    return twin;
}

void dbr_vfs_pass_hold(const struct vfs_file *file)
{
    struct vfs_file *twin = file->is_held ? find_twin(file) : NULL;
    if (twin != NULL) {
        (void)hold_database(twin); /* whoever came in between reads, and cannot write */
    }
}

static int hold_first(struct vfs_file *file)
{
    const struct vfs_file *twin = find_twin(file);
    return twin != NULL && twin->is_held ? SQLITE_OK : hold_database(file);
}

int dbr_vfs_lock(sqlite3_file *base, int level)
{
    struct vfs_file *file = self(base);
    if (file->lock >= level) {
        return SQLITE_OK;
    }
    /* With this lock, the last connection would checkpoint the WAL and remove it. */
    if (level == SQLITE_LOCK_EXCLUSIVE && file->shm && dbr_vfs_is_staged(file)) {
        return SQLITE_BUSY;
    }
    int rc = file->side->applier && !file->is_held ? hold_first(file) : SQLITE_OK;
    if (rc != SQLITE_OK) {
        return rc;
    }
    enter(file);
    if (level == SQLITE_LOCK_SHARED) {
        return leave(file, lock_shared(file));
    }
    if (level == SQLITE_LOCK_RESERVED) {
        return leave(file, lock_reserved(file));
    }
    return leave(file, lock_exclusive(file));
}

int dbr_vfs_unlock(sqlite3_file *base, int level)
{
    struct vfs_file *file = self(base);
    struct vfs_node *node = file->node;
    if (file->lock <= level) {
        return SQLITE_OK;
    }
    enter(file);
    if (node->pending == file) {
        node->pending = NULL;
    }
    if (node->reserved == file) {
        node->reserved = NULL;
    }
    if (level == SQLITE_LOCK_NONE) {
        dbr_assert(node->n_shared > 0);
        node->n_shared--;
    }
    file->lock = level;
    return leave(file, SQLITE_OK);
}

int dbr_vfs_check_reserved(sqlite3_file *base, int *out)
{
    struct vfs_file *file = self(base);
    enter(file);
    *out = file->node->reserved != NULL || file->node->pending != NULL;
    return leave(file, SQLITE_OK);
}

/* ---- Shared memory of the WAL ------------------------------------------------------ */

static int grow_regions(struct vfs_node *node, size_t count, size_t size)
{
    void **regions = dbr_realloc_array(node->regions, count, sizeof(*regions));
    if (regions == NULL) {
        return SQLITE_NOMEM;
    }
    node->regions = regions;
    while (node->n_regions < count) {
        void *region = dbr_calloc(1, size);
        if (region == NULL) {
            return SQLITE_NOMEM;
        }
        regions[node->n_regions++] = region;
    }
    return SQLITE_OK;
}

int dbr_vfs_shm_map(sqlite3_file *base, int region, int size, int extend,
                    void volatile **out)
{
    struct vfs_file *file = self(base);
    struct vfs_node *node = file->node;
    size_t index = (size_t)region;
    *out = NULL;
    enter(file);
    if (!file->shm) {
        file->shm = true;
        node->shm_refs++;
    }
    if (index >= node->n_regions) {
        if (!extend) {
            return leave(file, SQLITE_OK);
        }
        int rc = grow_regions(node, index + 1, (size_t)size);
        if (rc != SQLITE_OK) {
            return leave(file, rc);
        }
    }
    *out = node->regions[index];
    return leave(file, SQLITE_OK);
}

static int shm_unlock(struct vfs_file *file, int offset, int count)
{
    for (int i = offset; i < offset + count; i++) {
        uint16_t bit = (uint16_t)(1u << i);
        if ((file->shm_exclusive & bit) != 0) {
            file->node->shm_exclusive[i] = NULL;
        } else if ((file->shm_shared & bit) != 0) {
            file->node->shm_shared[i]--;
        }
        file->shm_exclusive &= (uint16_t)~bit;
        file->shm_shared &= (uint16_t)~bit;
    }
    return SQLITE_OK;
}

static int shm_lock_shared(struct vfs_file *file, int slot)
{
    uint16_t bit = (uint16_t)(1u << slot);
    if ((file->shm_shared & bit) != 0) {
        return SQLITE_OK;
    }
    if (file->node->shm_exclusive[slot] != NULL) {
        return SQLITE_BUSY;
    }
    file->node->shm_shared[slot]++;
    file->shm_shared |= bit;
    return SQLITE_OK;
}

static int shm_lock_exclusive(struct vfs_file *file, int offset, int count)
{
    struct vfs_node *node = file->node;
    for (int i = offset; i < offset + count; i++) {
        bool mine = node->shm_exclusive[i] == file;
        if (!mine && (node->shm_exclusive[i] != NULL || node->shm_shared[i] != 0)) {
            return SQLITE_BUSY;
        }
    }
    for (int i = offset; i < offset + count; i++) {
        node->shm_exclusive[i] = file;
        file->shm_exclusive |= (uint16_t)(1u << i);
    }
    return SQLITE_OK;
}

int dbr_vfs_shm_lock(sqlite3_file *base, int offset, int count, int flags)
{
    struct vfs_file *file = self(base);
    struct dbr_dirty *dirty = &file->node->dirty;
    dbr_assert(offset >= 0 && count > 0 && offset + count <= SQLITE_SHM_NLOCK);
    if (offset >= FIRST_READ_LOCK && (flags & SQLITE_SHM_SHARED) != 0) {
        dbr_dirty_end_read(dirty, &file->reader);
    }
    enter(file);
    if ((flags & SQLITE_SHM_UNLOCK) != 0) {
        return leave(file, shm_unlock(file, offset, count));
    }
    if ((flags & SQLITE_SHM_SHARED) != 0) {
        int rc = leave(file, shm_lock_shared(file, offset));
        if (rc == SQLITE_OK && offset >= FIRST_READ_LOCK) {
            dbr_dirty_begin_read(dirty, &file->reader);
        }
        return rc;
    }
    if (offset == CHECKPOINT_LOCK && dbr_dirty_has_pages(dirty)) {
        return leave(file, SQLITE_BUSY); /* see wal_dirty.h */
    }
    return leave(file, shm_lock_exclusive(file, offset, count));
}

void dbr_vfs_shm_barrier(sqlite3_file *base)
{
    /* The mutex orders memory for all threads that pass here. */
    struct vfs_file *file = self(base);
    enter(file);
    (void)leave(file, SQLITE_OK);
}

int dbr_vfs_shm_unmap(sqlite3_file *base, int remove)
{
    (void)remove;
    struct vfs_file *file = self(base);
    if (!file->shm) {
        return SQLITE_OK;
    }
    dbr_dirty_end_read(&file->node->dirty, &file->reader);
    enter(file);
    (void)shm_unlock(file, 0, SQLITE_SHM_NLOCK);
    file->shm = false;
    if (--file->node->shm_refs == 0) {
        free_regions(file->node);
    }
    return leave(file, SQLITE_OK);
}
