/* The copies of an ended replica: keep_files.h. */
#include <string.h>

#include "base/logger.h"
#include "command/types.h"
#include "files/path.h"
#include "store/keep_files.h"
#include "store/write/replicate.h"

#define SPARE ".spare"

struct copies {
    struct dbr_fs *fs;
    const char *folder;
};

/* A good replica has remained when an ordinary copy was made. */
static void remove_ordinary(void *data, const char *file)
{
    const struct copies *c = data;
    char name[DBR_PATH_MAX];
    size_t len = strcspn(file, ".");
    if (len == 0 || len > DBR_SQL_MAX_NAME || strcmp(file + len, ".db") != 0) {
        return;
    }
    dbr_path_format(name, "%.*s", (int)len, file);
    if (dbr_keep_make_place(c->fs, c->folder, name) == 0) {
        dbr_path_format(name, "%s/%.*s.missed", c->folder, (int)len, file);
        (void)c->fs->ops->remove(c->fs, name);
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
    return err == 0 ? fs->ops->sync_dir(fs, folder) : err;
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
    if (dbr_fs_is_missing(fs, from) || fs->ops->remove(fs, from) == 0) {
        return 0; /* of a link, only the link goes */
    }
    (void)fs->ops->list(fs, from, remove_ordinary, &(struct copies){fs, from});
    if (fs->ops->remove_dir(fs, from) == 0) {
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
    return err == 0 ? keep_folder(fs, replica, DBR_SPARE_FOLDER, SPARE) : err;
}

void dbr_keep_tell_ended(struct dbr_fs *fs, const char *replica,
                         const struct dbr_logger *logger)
{
    char parent[DBR_PATH_MAX];
    char path[DBR_PATH_MAX];
    dbr_path_parent(parent, replica);
    for (unsigned i = 0; i < 4; i++) {
        bool is_beside = i >= 2;
        dbr_path_format(path, "%s%s" DBR_KEPT_FOLDER "/%s%s", is_beside ? parent : "",
                        is_beside ? "/" : "", dbr_path_name(replica),
                        i % 2 == 0 ? "" : SPARE);
        if (dbr_fs_is_there(fs, path)) {
            dbr_log(logger, DEBROS_LOG_WARN, "store",
                    "files of the ended replica stay in %s/%s, because they can be the "
                    "only copy of their rows: delete them when you do not need them",
                    fs->root, path);
        }
    }
}
