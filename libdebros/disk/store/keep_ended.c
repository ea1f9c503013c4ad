/* The copies of an ended replica: keep_files.h. */
#include <string.h>

#include "command/types.h"
#include "files/path.h"
#include "store/keep_files.h"
#include "store/write/replicate.h"

#define DIGITS   "0123456789"
#define MAX_NAME sizeof("4294967295-18446744073709551615.spare")

struct ended {
    struct dbr_fs *fs;
    const char *folder;
    const char *name; /* G-N, and an ending */
    char earlier[DBR_PATH_MAX];
};

static void replace_copy(void *data, const char *file)
{
    const struct ended *e = data;
    char name[DBR_PATH_MAX];
    char newer[DBR_PATH_MAX];
    size_t len = strcspn(file, ".");
    if (len == 0 || len > DBR_SQL_MAX_NAME || strcmp(file + len, ".db") != 0) {
        return;
    }
    dbr_path_format(name, "%.*s", (int)len, file);
    dbr_path_format(newer, "%s/%s/%s", e->folder, e->name, file);
    if (e->fs->ops->exists(e->fs, newer) &&
        dbr_keep_make_place(e->fs, e->earlier, name) == 0) {
        dbr_path_format(name, "%s/%.*s.missed", e->earlier, (int)len, file);
        (void)e->fs->ops->remove(e->fs, name);
    }
}

static const char *ending_of(const char *number)
{
    return number + strspn(number, DIGITS);
}

/* As within a replica, a copy NAME.db replaces the older one. So replicas of a group that
 * come and go do not fill the disk. */
static void replace_earlier(void *data, const char *name)
{
    struct ended *e = data;
    size_t len = strspn(e->name, DIGITS) + 1;
    if (strncmp(name, e->name, len) == 0 && strcmp(name, e->name) != 0 &&
        strlen(name) < MAX_NAME &&
        strcmp(ending_of(name + len), ending_of(e->name + len)) == 0) {
        dbr_path_format(e->earlier, "%s/%s", e->folder, name);
        (void)e->fs->ops->list(e->fs, e->earlier, replace_copy, e);
        (void)e->fs->ops->remove_dir(e->fs, e->earlier);
    }
}

/* ESTATE: `folder` is on another disk. */
static int move_to(struct dbr_fs *fs, const char *from, const char *folder,
                   const char *name)
{
    char path[DBR_PATH_MAX];
    dbr_path_parent(path, folder);
    int err = fs->ops->mkdir(fs, folder);
    err = err == 0 ? fs->ops->sync_dir(fs, path) : err;
    dbr_path_format(path, "%s/%s", folder, name);
    err = err == 0 ? fs->ops->rename(fs, from, path) : err;
    err = err == 0 ? fs->ops->sync_dir(fs, folder) : err;
    if (err == 0) {
        struct ended e = {.fs = fs, .folder = folder, .name = name};
        (void)fs->ops->list(fs, folder, replace_earlier, &e);
    }
    return err;
}

static int keep_folder(struct dbr_fs *fs, const char *replica, const char *part,
                       const char *ending)
{
    char from[DBR_PATH_MAX];
    char name[DBR_PATH_MAX];
    char parent[DBR_PATH_MAX];
    char spare[DBR_PATH_MAX];
    dbr_path_format(from, "%s/%s", replica, part);
    dbr_path_format(name, "%s%s", dbr_path_name(replica), ending);
    if (dbr_fs_is_missing(fs, from) || fs->ops->remove_dir(fs, from) == 0) {
        return 0;
    }
    int err = move_to(fs, from, DBR_KEPT_FOLDER, name);
    if (!dbr_keep_needs_spare(err) || dbr_fs_is_missing(fs, from)) {
        return err;
    }
    dbr_path_parent(parent, replica);
    dbr_path_format(spare, "%s/" DBR_KEPT_FOLDER, parent);
    err = move_to(fs, from, spare, name);
    return err == DEBROS_ESTATE ? 0 : err; /* behind a link, which no deletion follows */
}

int dbr_keep_ended(struct dbr_fs *fs, const char *replica)
{
    int err = keep_folder(fs, replica, DBR_KEPT_FOLDER, "");
    return err == 0 ? keep_folder(fs, replica, DBR_SPARE_FOLDER, ".spare") : err;
}
