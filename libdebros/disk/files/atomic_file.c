#include "files/atomic_file.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"

#define ENDING ".unfinished"
#define TRIES  3u /* another writer may have ended between opening and locking */

/* "copy.db.unfinished", "copy.db.1.unfinished" and so on. */
static void name_temporary(char out[DBR_PATH_MAX], const char *name, unsigned number)
{
    dbr_assert(number < DBR_ATOMIC_FILE_WRITERS);
    if (number == 0) {
        dbr_path_format(out, "%s" ENDING, name);
    } else {
        dbr_path_format(out, "%s.%u" ENDING, name, number);
    }
}

bool dbr_atomic_file_name_of(char out[DBR_PATH_MAX], const char *temporary)
{
    size_t len = strlen(temporary);
    size_t end = sizeof(ENDING) - 1;
    if (len <= end || len >= DBR_PATH_MAX || strcmp(temporary + len - end, ENDING) != 0) {
        return false;
    }
    len -= end;
    size_t digits = 0;
    while (digits < len && temporary[len - digits - 1] >= '0' &&
           temporary[len - digits - 1] <= '9') {
        digits++;
    }
    if (digits > 0 && digits + 1 < len && temporary[len - digits - 1] == '.') {
        len -= digits + 1;
    }
    (void)snprintf(out, DBR_PATH_MAX, "%.*s", (int)len, temporary);
    return true;
}

/* Opens and locks the file. EBUSY: another writer has it. */
static int take(struct dbr_fs *fs, struct dbr_file **out, const char *path,
                unsigned flags)
{
    char holder[DBR_FS_HOLDER];
    int err = DEBROS_EBUSY;
    for (size_t i = 0; i < TRIES && err == DEBROS_EBUSY; i++) {
        struct dbr_file *file = NULL;
        err = fs->ops->open(fs, &file, path, flags | DBR_FS_FOR_SQLITE);
        if (err != 0) {
            return err;
        }
        err = fs->ops->hold(fs, file, holder);
        bool is_held = err != 0;
        /* The writer that had the file may have renamed or removed it meanwhile. */
        if (err == 0 && fs->ops->find_file(fs, file, path) == 0) {
            *out = file;
            return 0;
        }
        fs->ops->close(fs, file);
        if (is_held) {
            return err;
        }
        err = DEBROS_EBUSY;
    }
    return err;
}

int dbr_atomic_file_open(struct dbr_atomic_file *out, struct dbr_fs *fs, const char *name)
{
    int err = DEBROS_EBUSY;
    *out = (struct dbr_atomic_file){.fs = fs};
    dbr_path_format(out->name, "%s", name);
    for (unsigned i = 0; i < DBR_ATOMIC_FILE_WRITERS && err == DEBROS_EBUSY; i++) {
        name_temporary(out->temporary, name, i);
        /* Always a new file: what has this name may be a link to another one. */
        dbr_atomic_file_clean(fs, out->temporary);
        err = take(fs, &out->file, out->temporary, DBR_FS_CREATE | DBR_FS_EXCLUSIVE);
        err = err == DEBROS_EEXISTS ? DEBROS_EBUSY : err;
    }
    return err;
}

void dbr_atomic_file_clean(struct dbr_fs *fs, const char *temporary)
{
    struct dbr_file *file = NULL;
    if (!dbr_fs_is_missing(fs, temporary) && take(fs, &file, temporary, 0) == 0) {
        (void)fs->ops->remove(fs, temporary);
        fs->ops->close(fs, file);
    }
}

/* Removes files of the same name whose writers have crashed. */
static void clean_others(struct dbr_fs *fs, const char *name)
{
    char temporary[DBR_PATH_MAX];
    for (unsigned i = 0; i < DBR_ATOMIC_FILE_WRITERS; i++) {
        name_temporary(temporary, name, i);
        dbr_atomic_file_clean(fs, temporary);
    }
}

int dbr_atomic_file_commit(struct dbr_atomic_file *file, bool replace)
{
    struct dbr_fs *fs = file->fs;
    int err = replace ? fs->ops->rename(fs, file->temporary, file->name)
                      : fs->ops->rename_new(fs, file->temporary, file->name);
    if (err != 0) {
        return err;
    }
    fs->ops->close(fs, file->file);
    file->file = NULL;
    clean_others(fs, file->name);
    return fs->ops->sync_dir(fs, ".");
}

void dbr_atomic_file_abort(struct dbr_atomic_file *file)
{
    if (file->file != NULL) {
        /* Remove it while the lock is held: later the name may belong to another
         * writer. */
        (void)file->fs->ops->remove(file->fs, file->temporary);
        file->fs->ops->close(file->fs, file->file);
        file->file = NULL;
    }
}
