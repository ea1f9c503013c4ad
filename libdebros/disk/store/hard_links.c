#include "store/hard_links.h"

#include <string.h>

#include "base/buf.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "files/atomic_file.h"
#include "files/path.h"
#include "log/log.h"
#include "vfs/checksums.h"

struct work {
    struct dbr_fs *fs;
    const struct dbr_logger *logger;
    const char *folder;        /* that is being listed */
    struct dbr_buf paths;      /* each with its NUL */
    struct dbr_buf unfinished; /* the same: copies that a crash has interrupted */
};

static void add(struct work *w, const char *path)
{
    if (dbr_fs_has_hard_link(w->fs, path)) {
        dbr_buf_add(&w->paths, path, strlen(path) + 1);
    }
}

/* The folder may change only after its listing. No name of ours is long. */
static void add_listed(void *data, const char *name)
{
    struct work *w = data;
    char path[DBR_PATH_MAX];
    char whole[DBR_PATH_MAX];
    if (strlen(name) >= DBR_PATH_MAX / 2) {
        return;
    }
    dbr_path_format(path, "%s/%s", w->folder, name);
    if (dbr_atomic_file_name_of(whole, path) && dbr_fs_is_there(w->fs, whole)) {
        dbr_buf_add(&w->unfinished, path, strlen(path) + 1);
    } else {
        add(w, path);
    }
}

/* NULL: `path` is the last one. With NULL, it returns the first. */
static const char *next_path(const struct dbr_buf *paths, const char *path)
{
    const char *first = (const char *)paths->data;
    size_t at = path == NULL ? 0 : (size_t)(path - first) + strlen(path) + 1;
    return at < paths->len ? first + at : NULL;
}

/* One line for all copies, because there can be thousands. */
static int unshare_all(struct work *w, debros_detail *detail)
{
    const char *path = NULL;
    const char *copied = NULL;
    size_t n_copied = 0;
    int shortage = 0;
    while (shortage == 0 && (path = next_path(&w->paths, path)) != NULL) {
        int err = dbr_fs_unshare(w->fs, path);
        if (err == 0) {
            n_copied++;
            copied = path;
        } else if (err != DEBROS_ENOTFOUND) { /* else the other name has its copy */
            debros_detail why;
            (void)dbr_detail_set(
                &why, err,
                "%s/%s has a hard link, and cannot be copied: %s. Make room, or delete "
                "the copy of the folder that `cp -al` has made",
                w->fs->root, path, dbr_exhaustion_text(err));
            dbr_log(w->logger, DEBROS_LOG_WARN, "store", "%s", why.text);
            shortage = dbr_is_worth_waiting(err)
                           ? dbr_detail_set(detail, err, "%s", why.text)
                           : 0;
        }
    }
    if (n_copied > 0) {
        dbr_log(w->logger, DEBROS_LOG_WARN, "store",
                "%s/%s had a hard link, so it is a copy now (files like it: %zu). Make "
                "no hard links to the files of a node",
                w->fs->root, copied, n_copied - 1);
    }
    dbr_buf_finish(&w->paths);
    return shortage;
}

int dbr_hard_links_end_all(const struct dbr_store_config *config, debros_detail *detail)
{
    static const char *const folders[] = {DBR_LOG_FOLDER, DBR_DB_FOLDER};
    struct work w = {.fs = config->fs, .logger = config->logger};
    for (size_t i = 0; i < DBR_COUNT(folders); i++) {
        w.folder = folders[i];
        (void)w.fs->ops->list(w.fs, w.folder, add_listed, &w);
    }
    for (const char *path = NULL; (path = next_path(&w.unfinished, path)) != NULL;) {
        dbr_atomic_file_clean(w.fs, path);
    }
    dbr_buf_finish(&w.unfinished);
    return unshare_all(&w, detail);
}

void dbr_hard_links_end(const struct dbr_store_config *config, const char *database)
{
    struct work w = {.fs = config->fs, .logger = config->logger};
    char path[DBR_PATH_MAX];
    add(&w, database);
    dbr_path_format(path, "%s-wal", database);
    add(&w, path);
    dbr_checksums_path(path, database);
    add(&w, path);
    (void)unshare_all(&w, NULL); /* a member that runs must not wait for room */
}
