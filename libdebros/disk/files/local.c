#include "files/local.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/detail.h"
#include "base/exhaustion.h"
#include "files/denied.h"
#include "files/path.h"
#include "files/user_file.h"

int dbr_local_error(int number)
{
    switch (number) {
    case 0:
        return 0;
    case ENOSPC:
#ifdef EDQUOT
    case EDQUOT:
#endif
        return DEBROS_ENOSPC;
    case ENOENT:
    case ENOTDIR:
        return DEBROS_ENOTFOUND;
    case EEXIST:
        return DEBROS_EEXISTS;
    case EXDEV:
        return DEBROS_ESTATE;
    case ENOMEM:
        return DEBROS_ENOMEM;
    case EMFILE:
    case ENFILE:
        return DEBROS_ELIMIT;
    default:
        return DEBROS_EIO;
    }
}

static bool is_refusal(int number)
{
    return number == EACCES || number == EPERM;
}

void dbr_local_wait_for_rights(struct dbr_fs *fs)
{
    atomic_store(&((struct dbr_local_fs *)fs)->waits, true);
}

struct dbr_refused_path dbr_local_last_refusal(struct dbr_fs *fs)
{
    struct dbr_local_fs *local = (struct dbr_local_fs *)fs;
    dbr_mutex_lock(&local->lock);
    struct dbr_refused_path last = local->last;
    dbr_mutex_unlock(&local->lock);
    return last;
}

int dbr_local_path_error(struct dbr_fs *fs, const char *path, int number)
{
    return dbr_local_open_error(fs, path, 0, number);
}

int dbr_local_open_error(struct dbr_fs *fs, const char *path, unsigned flags, int number)
{
    struct dbr_local_fs *local = (struct dbr_local_fs *)fs;
    char full[DBR_USER_PATH_MAX];
    if (!is_refusal(number)) {
        return dbr_local_error(number);
    }
    dbr_mutex_lock(&local->lock);
    (void)snprintf(local->last.path, sizeof(local->last.path), "%s", path);
    local->last.flags = flags;
    dbr_mutex_unlock(&local->lock);
    if (atomic_load(&local->waits)) {
        return DBR_EDENIED;
    }
    if (!atomic_exchange(&local->is_denied, true)) {
        (void)snprintf(full, sizeof(full), "%s/%s", fs->root, path);
        (void)dbr_denied(full, &local->denied);
    }
    return DEBROS_EIO;
}

static bool is_absence(int number)
{
    return number == ENOENT || number == ENOTDIR || number == ELOOP ||
           number == ENAMETOOLONG;
}

bool dbr_user_file_error_may_pass(int number)
{
    return number != 0 && !is_absence(number) && !is_refusal(number);
}

bool dbr_user_file_may_exist(const char *path)
{
    int number = dbr_user_file_find(path);
    return number == 0 || dbr_user_file_error_may_pass(number);
}

int dbr_local_find_error(struct dbr_fs *fs, const char *path, int number)
{
    int err = dbr_local_path_error(fs, path, number);
    return is_absence(number)                        ? DEBROS_ENOTFOUND
           : is_refusal(number) && err == DEBROS_EIO ? DEBROS_EACCES
                                                     : err;
}

int dbr_local_root_error(const char *root, int number, debros_detail *detail)
{
    if (is_refusal(number)) {
        return dbr_denied(root, detail);
    }
    return dbr_detail_set(detail, dbr_local_error(number), "data folder '%s': %s", root,
                          number == ENOMEM ? "out of memory" : strerror(number));
}

int dbr_fs_local_explain(struct dbr_fs *fs, int err, debros_detail *detail)
{
    struct dbr_local_fs *local = (struct dbr_local_fs *)fs;
    if (err != DEBROS_EIO || local->denied.text[0] == '\0') {
        return err;
    }
    err = dbr_detail_set(detail, DEBROS_EACCES, "%s", local->denied.text);
    local->denied.text[0] = '\0';
    atomic_store(&local->is_denied, false);
    return err;
}
