#include "subfolder.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "path.h"

#define FULL_MAX  (DBR_SUBFOLDER_PATH_MAX + DBR_PATH_MAX)
#define DEPTH_MAX 4 /* of a tree that is removed */

static struct dbr_fs *parent(struct dbr_fs *fs)
{
    return ((struct dbr_subfolder *)fs)->parent;
}

static const char *inside(struct dbr_fs *fs, char out[FULL_MAX], const char *path)
{
    const char *folder = ((struct dbr_subfolder *)fs)->path;
    if (strcmp(path, ".") == 0) {
        return folder;
    }
    int len = snprintf(out, FULL_MAX, "%s/%s", folder, path);
    dbr_assert(len > 0 && len < FULL_MAX);
    return out;
}

static int sub_open(struct dbr_fs *fs, struct dbr_file **out, const char *path,
                    unsigned flags)
{
    char full[FULL_MAX];
    return parent(fs)->ops->open(parent(fs), out, inside(fs, full, path), flags);
}

static void sub_close(struct dbr_fs *fs, struct dbr_file *file)
{
    parent(fs)->ops->close(parent(fs), file);
}

static int64_t sub_read(struct dbr_fs *fs, struct dbr_file *file, void *out, size_t len,
                        uint64_t offset)
{
    return parent(fs)->ops->read(parent(fs), file, out, len, offset);
}

static int sub_write(struct dbr_fs *fs, struct dbr_file *file, const void *data,
                     size_t len, uint64_t offset)
{
    return parent(fs)->ops->write(parent(fs), file, data, len, offset);
}

static int sub_sync(struct dbr_fs *fs, struct dbr_file *file)
{
    return parent(fs)->ops->sync(parent(fs), file);
}

static int sub_truncate(struct dbr_fs *fs, struct dbr_file *file, uint64_t size)
{
    return parent(fs)->ops->truncate(parent(fs), file, size);
}

static int sub_size(struct dbr_fs *fs, struct dbr_file *file, uint64_t *out)
{
    return parent(fs)->ops->size(parent(fs), file, out);
}

static int sub_remove(struct dbr_fs *fs, const char *path)
{
    char full[FULL_MAX];
    return parent(fs)->ops->remove(parent(fs), inside(fs, full, path));
}

static int sub_rename(struct dbr_fs *fs, const char *from, const char *to)
{
    char full_from[FULL_MAX];
    char full_to[FULL_MAX];
    return parent(fs)->ops->rename(parent(fs), inside(fs, full_from, from),
                                   inside(fs, full_to, to));
}

static int sub_rename_new(struct dbr_fs *fs, const char *from, const char *to)
{
    char full_from[FULL_MAX];
    char full_to[FULL_MAX];
    return parent(fs)->ops->rename_new(parent(fs), inside(fs, full_from, from),
                                       inside(fs, full_to, to));
}

static int sub_mkdir(struct dbr_fs *fs, const char *path)
{
    char full[FULL_MAX];
    return parent(fs)->ops->mkdir(parent(fs), inside(fs, full, path));
}

static int sub_remove_dir(struct dbr_fs *fs, const char *path)
{
    char full[FULL_MAX];
    return parent(fs)->ops->remove_dir(parent(fs), inside(fs, full, path));
}

static int sub_sync_dir(struct dbr_fs *fs, const char *path)
{
    char full[FULL_MAX];
    return parent(fs)->ops->sync_dir(parent(fs), inside(fs, full, path));
}

static int sub_find(struct dbr_fs *fs, const char *path)
{
    char full[FULL_MAX];
    return parent(fs)->ops->find(parent(fs), inside(fs, full, path));
}

static int sub_find_file(struct dbr_fs *fs, struct dbr_file *file, const char *path)
{
    char full[FULL_MAX];
    return parent(fs)->ops->find_file(parent(fs), file, inside(fs, full, path));
}

static int sub_list(struct dbr_fs *fs, const char *path,
                    void (*entry)(void *data, const char *name), void *data)
{
    char full[FULL_MAX];
    return parent(fs)->ops->list(parent(fs), inside(fs, full, path), entry, data);
}

static int sub_hold(struct dbr_fs *fs, struct dbr_file *file, char holder[DBR_FS_HOLDER])
{
    return parent(fs)->ops->hold(parent(fs), file, holder);
}

static int sub_space(struct dbr_fs *fs, const char *folder, struct dbr_fs_space *out)
{
    char full[FULL_MAX];
    return parent(fs)->ops->space(parent(fs), inside(fs, full, folder), out);
}

static bool sub_is_displaced(struct dbr_fs *fs)
{
    return dbr_fs_is_displaced(parent(fs));
}

static bool sub_has_hard_link(struct dbr_fs *fs, const char *path)
{
    char full[FULL_MAX];
    return dbr_fs_has_hard_link(parent(fs), inside(fs, full, path));
}

static bool sub_is_denied(struct dbr_fs *fs, const char *path, unsigned flags,
                          debros_detail *why)
{
    char full[FULL_MAX];
    return dbr_fs_is_denied(parent(fs), path != NULL ? inside(fs, full, path) : NULL,
                            flags, why);
}

static int sub_lock(struct dbr_fs *fs)
{
    (void)fs;
    return 0;
}

static const struct dbr_fs_ops ops = {
    .open = sub_open,
    .close = sub_close,
    .read = sub_read,
    .write = sub_write,
    .sync = sub_sync,
    .truncate = sub_truncate,
    .size = sub_size,
    .remove = sub_remove,
    .rename = sub_rename,
    .rename_new = sub_rename_new,
    .mkdir = sub_mkdir,
    .remove_dir = sub_remove_dir,
    .sync_dir = sub_sync_dir,
    .find = sub_find,
    .find_file = sub_find_file,
    .list = sub_list,
    .hold = sub_hold,
    .space = sub_space,
    .lock = sub_lock,
    .is_displaced = sub_is_displaced,
    .has_hard_link = sub_has_hard_link,
    .is_denied = sub_is_denied,
};

int dbr_subfolder_init(struct dbr_subfolder *folder, struct dbr_fs *parent,
                       const char *path)
{
    size_t size = strlen(parent->root) + 1 + strlen(path) + 1;
    char *root = dbr_malloc(size);
    dbr_assert(strlen(path) < sizeof(folder->path));
    if (root == NULL) {
        return DEBROS_ENOMEM;
    }
    (void)snprintf(root, size, "%s/%s", parent->root, path);
    *folder = (struct dbr_subfolder){.fs = {.ops = &ops, .root = root}, .parent = parent};
    (void)snprintf(folder->path, sizeof(folder->path), "%s", path);
    return 0;
}

void dbr_subfolder_finish(struct dbr_subfolder *folder)
{
    dbr_free((char *)(uintptr_t)folder->fs.root);
    *folder = (struct dbr_subfolder){0};
}

/* ---- Removal --------------------------------------------------------------------- */

struct removal {
    struct dbr_fs *fs;
    const char *folder;
    int depth;
    int err; /* the first one */
};

static void remove_entry(void *data, const char *name);

/* A name that cannot be removed like a file is a folder. */
static int remove_any(struct dbr_fs *fs, const char *path, int depth)
{
    struct removal removal = {.fs = fs, .folder = path, .depth = depth};
    int err = fs->ops->remove(fs, path);
    if (err == 0 || depth == DEPTH_MAX) {
        return err;
    }
    err = fs->ops->list(fs, path, remove_entry, &removal);
    err = err != 0 ? err : removal.err;
    err = err != 0 ? err : fs->ops->sync_dir(fs, path);
    err = err != 0 ? err : fs->ops->remove_dir(fs, path);
    return err == DEBROS_ENOTFOUND && dbr_fs_is_missing(fs, path) ? 0 : err;
}

static void remove_entry(void *data, const char *name)
{
    struct removal *removal = data;
    char path[2 * FULL_MAX]; /* other programs may have put files here */
    int len = snprintf(path, sizeof(path), "%s/%s", removal->folder, name);
    int err = len > 0 && (size_t)len < sizeof(path)
                  ? remove_any(removal->fs, path, removal->depth + 1)
                  : DEBROS_EIO;
    removal->err = removal->err != 0 ? removal->err : err;
}

int dbr_fs_remove_tree(struct dbr_fs *fs, const char *path)
{
    char folder[DBR_PATH_MAX];
    dbr_path_parent(folder, path);
    int err = remove_any(fs, path, 0);
    return err != 0 ? err : fs->ops->sync_dir(fs, folder);
}
