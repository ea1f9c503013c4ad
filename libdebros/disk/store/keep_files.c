#include "store/keep_files.h"

#include <string.h>

#include "base/detail.h"
#include "base/exhaustion.h"
#include "command/damage.h"
#include "store/internal.h"
#include "store/write/replicate.h"
#include "vfs/page.h"

#define PARTIAL     ".db.partial"
#define MAX_STEM    (DBR_SQL_MAX_NAME + sizeof("-18446744073709551615"))
#define MAX_FOREIGN 1000U /* files of one namespace */
#define LAST        ".last-"

/* A shortage passes. */
bool dbr_keep_needs_spare(int err)
{
    return err != 0 && !dbr_is_worth_waiting(err);
}

/* A database must never meet the WAL of another one, or lack its own. */
int dbr_keep_make_place(struct dbr_fs *fs, const char *folder, const char *name)
{
    static const char *const suffixes[] = {".db", PARTIAL, ".db-wal"};
    char path[DBR_PATH_MAX];
    int err = fs->ops->mkdir(fs, folder);
    for (size_t i = 0; err == 0 && i < DBR_COUNT(suffixes); i++) {
        dbr_path_format(path, "%s/%s%s", folder, name, suffixes[i]);
        err = dbr_fs_remove_if_there(fs, path);
    }
    return err == 0 ? fs->ops->sync_dir(fs, folder) : err;
}

void dbr_keep_tell(struct dbr_store *store, const char *folder, const char *name,
                   const char *stem, int err)
{
    dbr_log(store->config.logger, DEBROS_LOG_WARN, "store",
            "the database of the namespace %s is replaced; %s %s/%s/%s.db", name,
            err == 0                    ? "what it was is in"
            : err == DBR_KEEP_TOO_LARGE ? "it is too large for a copy of what it was:"
            : err == DEBROS_ENOSPC      ? "there was no room for a copy of what it was:"
                                        : "a copy of what it was cannot be written to",
            store->fs->root, folder, stem);
    (void)dbr_vfs_error(store->vfs, true);
}

static int move(struct dbr_fs *fs, const char *folder, const char *name,
                const char *suffix, const char *new_suffix)
{
    char from[DBR_PATH_MAX];
    char to[DBR_PATH_MAX];
    dbr_path_format(from, DBR_DB_FOLDER "/%s%s", name, suffix);
    dbr_path_format(to, "%s%s", name, new_suffix);
    return dbr_fs_set_aside(fs, from, folder, to);
}

static int explain(struct dbr_fs *fs, const char *name, int err, debros_detail *detail)
{
    if (err == 0) {
        return 0;
    }
    return dbr_detail_set(detail, err,
                          "%s/" DBR_DB_FOLDER "/%s.db: cannot be moved: %s. Check "
                          "that " DBR_KEPT_FOLDER
                          " is a folder that the node can write to, and has room",
                          fs->root, name, debros_strerror(err));
}

static bool has_file(struct dbr_fs *fs, const char *name)
{
    char path[DBR_PATH_MAX];
    uint64_t size = 0;
    dbr_namespace_path(path, name);
    return dbr_fs_size_of(fs, path, &size) != 0 || size > 0;
}

/* ---- A database with its WAL ---- */

static int look(bool *is_taken, struct dbr_fs *fs, const char *folder, const char *name,
                const char *suffix)
{
    char path[DBR_PATH_MAX];
    dbr_path_format(path, "%s/%s%s", folder, name, suffix);
    return dbr_fs_look(is_taken, fs, path, NULL);
}

/* A read error does not hide it. */
static bool may_be_taken(struct dbr_fs *fs, const char *folder, const char *stem,
                         const char *suffix)
{
    char path[DBR_PATH_MAX];
    dbr_path_format(path, "%s/%s%s", folder, stem, suffix);
    return !dbr_fs_is_missing(fs, path);
}

static int remove_kept(struct dbr_fs *fs, const char *folder, const char *stem,
                       const char *suffix)
{
    char path[DBR_PATH_MAX];
    bool is_taken = false;
    int err = look(&is_taken, fs, folder, stem, suffix);
    if (err != 0 || !is_taken) {
        return err;
    }
    dbr_path_format(path, "%s/%s%s", folder, stem, suffix);
    err = fs->ops->remove(fs, path);
    return err == 0 ? fs->ops->sync_dir(fs, folder) : err;
}

void dbr_keep_choose_stem(char out[DBR_PATH_MAX], struct dbr_fs *fs, const char *folder,
                          const char *name, bool is_last)
{
    for (unsigned n = 1; is_last && n <= DBR_KEEP_MAX_LAST; n++) {
        dbr_path_format(out, "%s" LAST "%u", name, n);
        if (!may_be_taken(fs, folder, out, ".db") &&
            !may_be_taken(fs, folder, out, ".db.without-wal")) {
            return;
        }
    }
    dbr_path_format(out, "%s", name);
}

/* An older copy goes only when the new one is in the folder, and its WAL goes first. The
 * new one gets its name last. So a later attempt knows whose WAL it finds. */
int dbr_keep_as(struct dbr_fs *fs, const char *name, const char *folder, const char *stem)
{
    char from[DBR_PATH_MAX];
    char partial[DBR_PATH_MAX];
    char to[DBR_PATH_MAX];
    dbr_namespace_path(from, name);
    dbr_path_format(to, "%s" PARTIAL, stem);
    dbr_path_format(partial, "%s/%s", folder, to);
    int err = dbr_fs_set_aside(fs, from, folder, to);
    if (err != 0 || dbr_fs_is_missing(fs, partial)) {
        return err;
    }
    bool has_older = false;
    err = look(&has_older, fs, folder, stem, ".db");
    if (err == 0 && has_older) {
        err = remove_kept(fs, folder, stem, ".db-wal");
        err = err == 0 ? remove_kept(fs, folder, stem, ".db") : err;
    }
    dbr_path_format(from, DBR_DB_FOLDER "/%s.db-wal", name);
    dbr_path_format(to, "%s.db-wal", stem);
    err = err == 0 ? dbr_fs_set_aside(fs, from, folder, to) : err;
    dbr_path_format(to, "%s.db", stem);
    return err == 0 ? dbr_fs_set_aside(fs, partial, folder, to) : err;
}

struct recovery {
    struct dbr_fs *fs;
    const char *folder;
    int err;
    debros_detail *detail;
};

static void recover_file(void *data, const char *file)
{
    struct recovery *r = data;
    char stem[DBR_PATH_MAX];
    char name[DBR_PATH_MAX];
    char path[DBR_PATH_MAX];
    size_t name_len = strcspn(file, ".");
    size_t len = name_len;
    if (strncmp(file + len, LAST, strlen(LAST)) == 0) {
        len += strlen(LAST) + strspn(file + len + strlen(LAST), "0123456789");
    }
    if (name_len == 0 || len > MAX_STEM || strcmp(file + len, PARTIAL) != 0) {
        return;
    }
    dbr_path_format(stem, "%.*s", (int)len, file);
    dbr_path_format(name, "%.*s", (int)name_len, file);
    char *index = strrchr(name, '-');
    if (index != NULL && strcmp(r->folder, DBR_FORKED_FOLDER) == 0) {
        *index = '\0';
    }
    dbr_namespace_path(path, name);
    bool exists = false;
    r->err = r->err == 0 ? dbr_fs_look(&exists, r->fs, path, r->detail) : r->err;
    if (r->err != 0) {
        return;
    }
    if (!exists) {
        (void)dbr_keep_as(r->fs, name, r->folder, stem);
        return;
    }
    /* From now on, a WAL in db/ is that of the new database. */
    dbr_path_format(path, "%s/%s", r->folder, file);
    dbr_path_format(name, "%s.db.without-wal", stem);
    (void)dbr_fs_set_aside(r->fs, path, r->folder, name);
}

int dbr_keep_recover(struct dbr_fs *fs, debros_detail *detail)
{
    static const char *const all[] = {DBR_FORKED_FOLDER, DBR_KEPT_FOLDER,
                                      DBR_SPARE_FOLDER};
    struct recovery r = {.fs = fs, .detail = detail};
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        r.folder = all[i];
        if (!dbr_fs_is_missing(fs, r.folder)) {
            (void)fs->ops->list(fs, r.folder, recover_file, &r);
        }
    }
    return r.err;
}

static int begin_move(char stem[DBR_PATH_MAX], struct dbr_fs *fs, const char *folder,
                      const char *name, bool is_last)
{
    int err = fs->ops->mkdir(fs, folder);
    dbr_keep_choose_stem(stem, fs, folder, name, is_last && err == 0);
    if (err == 0 && !may_be_taken(fs, folder, stem, ".db")) {
        err = remove_kept(fs, folder, stem, ".db-wal"); /* of a copy that is gone */
    }
    return err == 0 ? dbr_keep_as(fs, name, folder, stem) : err;
}

/* ENOTFOUND: no move to this folder has begun, or the node may not use the folder. */
static int find_begun(char stem[DBR_PATH_MAX], struct dbr_fs *fs, const char *folder,
                      const char *name, bool is_last)
{
    char path[DBR_PATH_MAX];
    dbr_keep_choose_stem(stem, fs, folder, name,
                         is_last && !dbr_fs_is_missing(fs, folder));
    dbr_path_format(path, "%s/%s" PARTIAL, folder, stem);
    int err = dbr_fs_find(fs, path);
    return err == DEBROS_EACCES || err == DBR_EDENIED ? DEBROS_ENOTFOUND : err;
}

/* Once the database has moved, its WAL must follow it to the same folder. */
int dbr_keep_move(struct dbr_store *store, const char *name, bool is_last,
                  bool needs_room)
{
    struct dbr_fs *fs = store->fs;
    const char *folder = DBR_KEPT_FOLDER;
    char path[DBR_PATH_MAX];
    char stem[DBR_PATH_MAX];
    char missed[DBR_PATH_MAX];
    int err = 0;
    dbr_namespace_path(path, name);
    dbr_path_format(stem, "%s", name);
    if (has_file(fs, name)) {
        err = needs_room ? DEBROS_ENOSPC : begin_move(stem, fs, folder, name, is_last);
        /* If that is on a full disk of its own, a rename within db/ still works. */
        bool is_full = err == DEBROS_ENOSPC && !needs_room;
        if ((dbr_keep_needs_spare(err) || is_full) && dbr_fs_is_there(fs, path)) {
            folder = DBR_SPARE_FOLDER;
            err = begin_move(stem, fs, folder, name, is_last);
        }
    } else {
        bool is_empty = false;
        err = dbr_fs_look(&is_empty, fs, path, NULL);
        err = err == 0 ? find_begun(stem, fs, DBR_SPARE_FOLDER, name, is_last) : err;
        folder = err == 0 ? DBR_SPARE_FOLDER : folder;
        err = err == DEBROS_ENOTFOUND ? find_begun(stem, fs, folder, name, is_last) : err;
        /* Without a WAL nothing can be lost, so a broken folder stops nothing. */
        if (is_empty || err == DEBROS_ENOTFOUND ||
            (err != 0 && dbr_fs_is_missing(fs, path) &&
             !may_be_taken(fs, DBR_DB_FOLDER, name, ".db-wal"))) {
            return 0;
        }
        err = err == 0 ? dbr_keep_as(fs, name, folder, stem) : err;
    }
    dbr_path_format(path, DBR_DB_FOLDER "/%s.missed", name);
    dbr_path_format(missed, "%s.missed", stem);
    err = err == 0 ? dbr_fs_set_aside(fs, path, folder, missed) : err;
    dbr_keep_tell(store, folder, name, stem, err);
    return err;
}

int dbr_keep_files(struct dbr_store *store, const char *name, bool is_last,
                   debros_detail *detail)
{
    static const char *const suffixes[] = {".db", ".db-wal", ".staged", ".checksums",
                                           ".missed"};
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    int err = dbr_keep_move(store, name, is_last, false); /* the image is not here yet */
    if (err != 0) {
        return explain(fs, name, err, detail);
    }
    for (size_t i = 0; err == 0 && i < DBR_COUNT(suffixes); i++) {
        dbr_path_format(path, DBR_DB_FOLDER "/%s%s", name, suffixes[i]);
        err = dbr_fs_remove_if_there(fs, path);
    }
    err = err == 0 ? fs->ops->sync_dir(fs, DBR_DB_FOLDER) : err;
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: cannot be removed: %s",
                                     fs->root, path, debros_strerror(err));
}

/* NAME.db in that folder may have the last rows of the namespace. */
static int move_erased(struct dbr_fs *fs, const char *folder, const char *name)
{
    int err = move(fs, folder, name, ".db-wal", ".db.erased-wal");
    return err == 0 ? move(fs, folder, name, ".db", ".db.erased") : err;
}

int dbr_keep_erased(struct dbr_fs *fs, const char *name, debros_detail *detail)
{
    int err = move_erased(fs, DBR_KEPT_FOLDER, name);
    err = dbr_keep_needs_spare(err) ? move_erased(fs, DBR_SPARE_FOLDER, name) : err;
    return explain(fs, name, err, detail);
}

/* ---- Files that no member has written ---- */

/* It fails only for a shortage (exhaustion.h). SQLite meets other errors again. */
static int is_foreign(struct dbr_fs *fs, const char *path, bool *out)
{
    uint8_t first[DBR_PAGE_SIZE] = {0};
    struct dbr_file *file = NULL;
    int64_t got = fs->ops->open(fs, &file, path, DBR_FS_READONLY);
    if (got == 0) {
        got = dbr_fs_read(fs, file, first, sizeof(first), 0);
        fs->ops->close(fs, file);
    }
    *out = got > 0 && dbr_page_is_foreign(first, (size_t)got);
    return got < 0 && dbr_is_exhaustion((int)got) ? (int)got : 0;
}

/* It can be the only copy, so it replaces nothing. The WAL can also be that of the right
 * database, so SQLite must not pair the names. */
static int move_foreign_to(struct dbr_store *store, const char *folder, const char *name,
                           const char *what)
{
    struct dbr_fs *fs = store->fs;
    char db[DBR_PATH_MAX];
    char wal[DBR_PATH_MAX];
    bool has_wal = false;
    bool is_taken = true;
    int err = look(&has_wal, fs, DBR_DB_FOLDER, name, ".db-wal");
    for (unsigned n = 1; n <= MAX_FOREIGN && err == 0 && is_taken; n++) {
        dbr_path_format(db, ".db.foreign-%u", n);
        dbr_path_format(wal, ".db-wal.foreign-%u", n);
        err = look(&is_taken, fs, folder, name, db);
        if (err == 0 && !is_taken && has_wal) {
            err = look(&is_taken, fs, folder, name, wal);
        }
    }
    err = err == 0 && is_taken ? DEBROS_ELIMIT : err;
    err = err == 0 ? move(fs, folder, name, ".db-wal", wal) : err;
    err = err == 0 ? move(fs, folder, name, ".db", db) : err;
    if (err != 0) {
        return err;
    }
    dbr_log(store->config.logger, DEBROS_LOG_WARN, "store",
            "%s/" DBR_DB_FOLDER "/%s.db is %s, and was moved to %s/%s%s. "
            "Load such files with `debros restore`",
            fs->root, name, what, folder, name, db);
    if (may_be_taken(fs, folder, name, wal)) {
        dbr_log(store->config.logger, DEBROS_LOG_WARN, "store",
                "if you have copied its WAL too, first rename %s%s to %s%s-wal: it has "
                "the last rows",
                name, wal, name, db);
    }
    return 0;
}

static int move_foreign(struct dbr_store *store, const char *name, const char *what)
{
    char path[DBR_PATH_MAX];
    struct dbr_fs *fs = store->fs;
    dbr_namespace_path(path, name);
    int err = move_foreign_to(store, DBR_KEPT_FOLDER, name, what);
    if (dbr_keep_needs_spare(err) && dbr_fs_is_there(fs, path)) {
        err = move_foreign_to(store, DBR_SPARE_FOLDER, name, what);
    }
    return err == 0 ? fs->ops->sync_dir(fs, DBR_DB_FOLDER) : err;
}

int dbr_keep_foreign(struct dbr_store *store, const char *name, debros_detail *detail)
{
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    bool moves = false;
    dbr_namespace_path(path, name);
    int err = is_foreign(fs, path, &moves);
    if (err != 0) {
        return dbr_detail_set(detail, err, "%s: cannot be opened: %s", path,
                              dbr_exhaustion_text(err));
    }
    err =
        moves ? move_foreign(store, name, "a backup or the file of another program") : 0;
    return explain(fs, name, err, detail);
}

/* ---- Copies that a person has made ---- */

static void checksums_path(char out[DBR_PATH_MAX], const char *name)
{
    char database[DBR_PATH_MAX];
    dbr_namespace_path(database, name);
    dbr_checksums_path(out, database);
}

void dbr_keep_mark_own(struct dbr_store *store)
{
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        struct dbr_file *file = NULL;
        checksums_path(path, ns->name);
        if (!dbr_fs_is_there(fs, path) &&
            fs->ops->open(fs, &file, path, DBR_FS_CREATE) == 0) {
            fs->ops->close(fs, file);
        }
    }
    (void)fs->ops->sync_dir(fs, DBR_DB_FOLDER);
}

bool dbr_keep_is_copy(struct dbr_fs *fs, const char *name)
{
    char path[DBR_PATH_MAX];
    uint64_t size = 0;
    uint64_t wal_size = 0;
    checksums_path(path, name);
    if (dbr_fs_is_there(fs, path) || strcmp(name, DBR_SQL_SYSTEM_NAMESPACE) == 0) {
        return false;
    }
    dbr_namespace_path(path, name);
    int err = dbr_fs_size_of(fs, path, &size);
    dbr_path_format(path, DBR_DB_FOLDER "/%s.db-wal", name);
    err = err == 0 ? dbr_fs_size_of(fs, path, &wal_size) : err;
    return err != 0 || size + wal_size > (uint64_t)DBR_STORE_BLANK_PAGES * DBR_PAGE_SIZE;
}

int dbr_keep_copy(struct dbr_store *store, const char *name, debros_detail *detail)
{
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    checksums_path(path, name);
    (void)fs->ops->remove(fs, path); /* the next copy must not find them */
    return explain(fs, name, move_foreign(store, name, "not a database of this member"),
                   detail);
}
