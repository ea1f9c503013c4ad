#include "snapshot/install.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/detail.h"
#include "snapshot/install_note.h"
#include "snapshot/internal.h"
#include "vfs/checksums.h"
#include "vfs/page.h"
#include "vfs/vfs.h"

/* ---- INSTALL -------------------------------------------------------------------------
 */

static int check_files(struct dbr_snapshot_store *store, const struct dbr_descriptor *d,
                       debros_detail *detail)
{
    struct dbr_fs *fs = store->fs;
    for (size_t i = 0; i < d->n_files; i++) {
        char path[DBR_PATH_MAX];
        struct dbr_file *file = NULL;
        uint64_t size = 0;
        dbr_snapshot_file_in_file_path(path, d->id, i);
        int err = fs->ops->open(fs, &file, path, DBR_FS_READONLY);
        if (err == 0) {
            err = fs->ops->size(fs, file, &size);
            fs->ops->close(fs, file);
        }
        if (err != 0 || size != d->files[i].size) {
            return dbr_detail_set(detail, DEBROS_EIO,
                                  "%s/%s: has %" PRIu64
                                  " bytes, the snapshot's file %" PRIu64,
                                  fs->root, path, size, d->files[i].size);
        }
    }
    return 0;
}

static int check_targets(struct dbr_snapshot_store *store, const struct dbr_descriptor *d,
                         debros_detail *detail)
{
    const struct dbr_snapshot_targets *targets = &store->targets;
    return atomic_load(&targets->is_valid) && atomic_load(&targets->is_durable) &&
                   memcmp(targets->descriptor.id, d->id, sizeof(d->id)) == 0
               ? 0
               : dbr_detail_set(detail, DEBROS_EIO,
                                "%s: the pages of the snapshot at entry %" PRIu64
                                " are not here; restart the node",
                                store->fs->root, d->index);
}

/* Its files are kept until they have moved. */
static void remember(struct dbr_snapshot_store *store, uint64_t index, const uint8_t *id)
{
    dbr_mutex_lock(&store->lock);
    size_t place = 0;
    for (size_t i = 0; i < DBR_SNAPSHOT_INSTALLS_MAX; i++) {
        if (store->installs[i].index < store->installs[place].index) {
            place = i; /* free, or the oldest */
        }
    }
    store->installs[place].index = index;
    memcpy(store->installs[place].id, id, DBR_SNAPSHOT_ID_SIZE);
    dbr_mutex_unlock(&store->lock);
}

int dbr_snapshot_install_note(struct dbr_snapshot_store *store, uint64_t index,
                              debros_bytes bytes, debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    struct dbr_descriptor d;
    int err = dbr_snapshot_file_decode(&d, bytes);
    if (err == DEBROS_EPROTO || (err == 0 && d.index < index)) {
        dbr_descriptor_finish(&d);
        return dbr_detail_set(
            detail, DEBROS_EPROTO,
            "the snapshot received for index %" PRIu64 " does not describe it", index);
    }
    if (err == 0) {
        err = d.by_ranges ? check_targets(store, &d, detail)
                          : check_files(store, &d, detail);
    }
    if (err == 0) {
        remember(store, index, d.id);
        dbr_snapshot_file_noted_path(path, index);
        err = dbr_install_note_write(store->fs, path, bytes);
        if (err != 0) {
            dbr_detail_set(detail, err, "%s/%s: %s", store->fs->root, path,
                           debros_strerror(err));
        }
    }
    dbr_descriptor_finish(&d);
    return err;
}

/* ---- The swap ------------------------------------------------------------------------
 */

struct clear {
    struct dbr_fs *fs;
    const struct dbr_descriptor *d;
    bool spares_checksums;
    int err;
};

/* A database without a received file stays, or has moved in already. */
static int is_in_place(bool *out, struct dbr_fs *fs, const struct dbr_descriptor *d,
                       const char *ns, debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    bool has_file = false;
    size_t file = dbr_descriptor_find(d, ns);
    dbr_snapshot_file_in_file_path(path, d->id, file);
    int err = file < d->n_files ? dbr_fs_look(&has_file, fs, path, detail) : 0;
    *out = file < d->n_files && !has_file;
    return err;
}

int dbr_snapshot_install_is_in_place(bool *out, const struct dbr_snapshot_store *store,
                                     const struct dbr_descriptor *d, const char *ns,
                                     debros_detail *detail)
{
    return is_in_place(out, store->fs, d, ns, detail);
}

/* A database that stays keeps its WAL and its stage too. It can set clear->err. */
static bool must_go(struct clear *clear, const char *name)
{
    char ns[DBR_PATH_MAX];
    const char *ending = dbr_namespace_of_file(ns, name);
    if (ending == NULL || dbr_snapshot_file_is_in(name, clear->d->id) ||
        (clear->spares_checksums && strcmp(ending, ".checksums") == 0)) {
        return false;
    }
    bool may_stay = clear->d->by_ranges ? *ending != '\0' : strcmp(ending, ".db") == 0;
    if (!dbr_namespace_file_is_own(name) &&
        !dbr_snapshot_file_is_received(clear->fs, name)) {
        return false;
    }
    bool stays = false;
    clear->err = may_stay ? is_in_place(&stays, clear->fs, clear->d, ns, NULL) : 0;
    return clear->err == 0 && !stays;
}

/* The store makes none here. This also sees one that it cannot list. */
static bool is_folder(struct dbr_fs *fs, const char *name)
{
    char path[DBR_PATH_MAX];
    dbr_path_format(path, DBR_DB_FOLDER "/%s/", name);
    return dbr_fs_is_there(fs, path);
}

static void remove_file(void *data, const char *name)
{
    struct clear *clear = data;
    char path[DBR_PATH_MAX];
    if (clear->err == 0 && must_go(clear, name)) {
        dbr_path_format(path, DBR_DB_FOLDER "/%s", name);
        int err = clear->fs->ops->remove(clear->fs, path);
        clear->err =
            err == 0 || err == DEBROS_ENOTFOUND || is_folder(clear->fs, name) ? 0 : err;
    }
}

/* Before another program can know the file by its name. */
static int guard(struct dbr_fs *fs, const char *path)
{
    struct dbr_file *file = NULL;
    int err = fs->ops->open(fs, &file, path, 0);
    if (err != 0) {
        return err;
    }
    err = dbr_vfs_guard(fs, file);
    if (err == 0) { /* an earlier attempt may have ended in its sync */
        err = dbr_fs_write_again(fs, file, 0, DBR_PAGE_SIZE);
    }
    if (err == 0) {
        err = fs->ops->sync(fs, file);
    }
    fs->ops->close(fs, file);
    return err;
}

static void move_checksums(struct dbr_fs *fs, const char *from, const char *to)
{
    char old[DBR_PATH_MAX];
    char path[DBR_PATH_MAX];
    dbr_checksums_path(old, from);
    dbr_checksums_path(path, to);
    if (!dbr_fs_is_missing(fs, old)) {
        (void)fs->ops->rename(fs, old, path);
    }
}

static int move_in(struct dbr_fs *fs, const struct dbr_descriptor *d, size_t i)
{
    char from[DBR_PATH_MAX];
    char to[DBR_PATH_MAX];
    dbr_snapshot_file_in_file_path(from, d->id, i);
    dbr_namespace_path(to, d->files[i].name);
    bool exists = false;
    int err = dbr_fs_look(&exists, fs, from, NULL);
    if (err != 0) {
        return err;
    }
    if (exists) {
        err = d->by_ranges ? 0 : guard(fs, from);
        move_checksums(fs, from, to);
        return err == 0 ? fs->ops->rename(fs, from, to) : err;
    }
    return d->by_ranges || dbr_fs_is_there(fs, to) ? 0 : DEBROS_EIO;
}

static bool is_in(void *data, const char *name)
{
    return dbr_snapshot_file_is_in(name, data);
}

static int end_swap(struct dbr_fs *fs, struct dbr_descriptor *d)
{
    int err = dbr_install_note_remove(fs);
    if (err == 0) {
        err = dbr_snapshot_file_sweep_in(fs, is_in, d->id);
    }
    return err == 0 ? dbr_install_note_sync(fs) : err;
}

/* An empty copy takes its place. The power or the room can end before the next
 * checkpoint, and a log without a copy would then seem older than the databases. */
static int forget_checkpoint(struct dbr_fs *fs)
{
    char folder[DBR_PATH_MAX];
    dbr_path_parent(folder, DBR_CHECKPOINT_COPY);
    int err = fs->ops->remove(fs, DBR_CHECKPOINT_COPY);
    if (err != 0 && err != DEBROS_ENOTFOUND) {
        return err;
    }
    err = dbr_fs_write_file(fs, DBR_CHECKPOINT_COPY, dbr_bytes(NULL, 0));
    return err == DEBROS_ENOSPC ? fs->ops->sync_dir(fs, folder) : err;
}

static int remove_old(struct dbr_fs *fs, const struct dbr_descriptor *d,
                      bool spares_checksums)
{
    struct clear clear = {.fs = fs, .d = d, .spares_checksums = spares_checksums};
    int err = fs->ops->list(fs, DBR_DB_FOLDER, remove_file, &clear);
    err = err == 0 ? clear.err : err;
    return err == 0 ? fs->ops->sync_dir(fs, DBR_DB_FOLDER) : err;
}

/* Only kept databases are open. Removals are durable before the first new file: an old
 * WAL must never meet a new database. The checksums go last, because a database without
 * them counts as a person's copy. */
static int move_all(struct dbr_fs *fs, struct dbr_descriptor *d)
{
    int err = remove_old(fs, d, true);
    err = err == 0 ? remove_old(fs, d, false) : err;
    err = err == 0 ? forget_checkpoint(fs) : err;
    for (size_t i = 0; err == 0 && i < d->n_files; i++) {
        err = move_in(fs, d, i);
    }
    if (err == 0) {
        err = fs->ops->sync_dir(fs, DBR_DB_FOLDER);
    }
    return err == 0 && !d->by_ranges ? end_swap(fs, d) : err;
}

int dbr_snapshot_install_read(struct dbr_snapshot_store *store,
                              struct dbr_descriptor *out, debros_detail *detail)
{
    return dbr_install_note_read(store->fs, DBR_SWAP_PATH, out, detail);
}

int dbr_snapshot_install_read_next(struct dbr_snapshot_store *store, uint64_t index,
                                   struct dbr_descriptor *out, debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    dbr_snapshot_file_noted_path(path, index);
    bool has_begun = false;
    int err = dbr_snapshot_install_has_begun(&has_begun, store, detail);
    if (err != 0) {
        return err;
    }
    return has_begun ? dbr_snapshot_install_read(store, out, detail)
                     : dbr_install_note_read(store->fs, path, out, detail);
}

int dbr_snapshot_install_done(struct dbr_snapshot_store *store, struct dbr_descriptor *d,
                              debros_detail *detail)
{
    int err = end_swap(store->fs, d);
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: %s", store->fs->root,
                                     DBR_SWAP_PATH, debros_strerror(err));
}

int dbr_snapshot_install_swap(struct dbr_snapshot_store *store, uint64_t *index,
                              debros_detail *detail)
{
    struct dbr_descriptor d;
    int err = dbr_snapshot_install_read(store, &d, detail);
    if (err == 0) {
        err = move_all(store->fs, &d);
        *index = d.index;
        if (err != 0) {
            dbr_detail_set(detail, err, "%s/%s: replacing the databases: %s",
                           store->fs->root, DBR_DB_FOLDER, debros_strerror(err));
        }
        dbr_descriptor_finish(&d);
    }
    return err;
}

int dbr_snapshot_install_has_begun(bool *out, const struct dbr_snapshot_store *store,
                                   debros_detail *detail)
{
    return dbr_install_note_look(out, store->fs, DBR_SWAP_PATH, detail);
}

int dbr_snapshot_install_is_noted(bool *out, const struct dbr_snapshot_store *store,
                                  uint64_t index, debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    dbr_snapshot_file_noted_path(path, index);
    return dbr_install_note_look(out, store->fs, path, detail);
}

int dbr_snapshot_install_begin(struct dbr_snapshot_store *store, uint64_t index,
                               debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    dbr_snapshot_file_noted_path(path, index);
    int err = dbr_install_note_begin(store->fs, path);
    return err == 0
               ? 0
               : dbr_detail_set(detail, err == DEBROS_ENOTFOUND ? DEBROS_EIO : err,
                                "%s/%s: %s", store->fs->root, path, debros_strerror(err));
}

void dbr_snapshot_install_end(struct dbr_snapshot_store *store, uint64_t index)
{
    dbr_mutex_lock(&store->lock);
    for (size_t i = 0; i < DBR_SNAPSHOT_INSTALLS_MAX; i++) {
        if (store->installs[i].index <= index) {
            store->installs[i].index = 0;
        }
    }
    dbr_mutex_unlock(&store->lock);
}

/* ---- At open --------------------------------------------------------------------------
 */

/* Noted, but the log never said so; half written; of a sender's last life. */
static bool is_left_over(void *data, const char *name)
{
    const char *wanted = data; /* the name of what the log says is installed */
    if (strncmp(name, "in-", 3) == 0 || strncmp(name, "swap", 4) == 0) {
        return strstr(name, ".tmp") != NULL;
    }
    bool is_own =
        (strncmp(name, "out-", 4) == 0 && strspn(name + 4, "0123456789") > 0) ||
        (strspn(name, "0123456789abcdef") == 16 && strncmp(name + 16, ".img", 4) == 0);
    return is_own && strcmp(name, wanted) != 0;
}

int dbr_snapshot_install_recover(struct dbr_snapshot_store *store,
                                 uint64_t snapshot_index, debros_detail *detail)
{
    char wanted[DBR_PATH_MAX] = "";
    uint64_t index = 0;
    char path[DBR_PATH_MAX];
    bool swaps = false;
    dbr_snapshot_file_noted_path(path, snapshot_index);
    if (snapshot_index != 0) {
        (void)snprintf(wanted, sizeof(wanted), "%s", path + sizeof(DBR_IMAGE_FOLDER));
    }
    int err = dbr_snapshot_install_has_begun(&swaps, store, detail);
    if (err == 0 && swaps) {
        err = dbr_snapshot_install_swap(store, &index, detail);
    }
    if (err != 0) {
        return err;
    }
    err = dbr_snapshot_file_sweep(store->fs, is_left_over, wanted);
    err = err == 0 ? dbr_install_note_sweep(store->fs, path) : err;
    if (err != 0) {
        return dbr_detail_set(detail, err, "%s/%s: %s", store->fs->root, DBR_IMAGE_FOLDER,
                              debros_strerror(err));
    }
    err = dbr_install_note_look(&swaps, store->fs, path, detail);
    if (err == 0 && swaps) {
        err = dbr_snapshot_install_begin(store, snapshot_index, detail);
        err = err == 0 ? dbr_snapshot_install_swap(store, &index, detail) : err;
    }
    return err;
}

/* ---- What was not finished ------------------------------------------------------------
 */

struct partial {
    struct dbr_snapshot_store *store;
    uint64_t applied;
    uint8_t id[DBR_SNAPSHOT_ID_SIZE];
    bool found;
};

static void look_at_partial(void *data, const char *name)
{
    struct partial *partial = data;
    struct dbr_descriptor d;
    debros_detail detail;
    char path[DBR_PATH_MAX];
    if (partial->found || strncmp(name, "in-", 3) != 0 || strchr(name + 3, '-') != NULL ||
        strlen(name) >= DBR_PATH_MAX - 16) {
        return;
    }
    dbr_path_format(path, DBR_IMAGE_FOLDER "/%s", name);
    if (dbr_snapshot_file_read(partial->store->fs, path, &d, &detail) == 0) {
        partial->found = d.index <= partial->applied;
        memcpy(partial->id, d.id, sizeof(partial->id));
        dbr_descriptor_finish(&d);
    }
}

int dbr_snapshot_install_forget_old(struct dbr_snapshot_store *store, uint64_t applied,
                                    debros_detail *detail)
{
    struct partial partial = {.store = store, .applied = applied};
    int err =
        store->fs->ops->list(store->fs, DBR_IMAGE_FOLDER, look_at_partial, &partial);
    if (err == 0 && partial.found) {
        err = dbr_snapshot_file_sweep_in(store->fs, is_in, partial.id);
    }
    return err == 0 || err == DEBROS_ENOTFOUND
               ? 0
               : dbr_detail_set(detail, err, "%s/%s: old snapshots cannot be removed: %s",
                                store->fs->root, DBR_IMAGE_FOLDER, debros_strerror(err));
}
