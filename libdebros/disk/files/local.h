/* What fs_posix.c and fs_windows.c share: their errors. */
#ifndef DBR_FILES_LOCAL_H
#define DBR_FILES_LOCAL_H

#include <stdatomic.h>

#include "files/fs.h"
#include "files/path.h"
#include "os/mutex.h"

/* The bytes that SQLite locks, beginning with PENDING_BYTE ("File Locking And
 * Concurrency"). */
#define DBR_SQLITE_LOCKS      0x40000000
#define DBR_SQLITE_LOCKS_SIZE 512

struct dbr_refused_path {
    char path[DBR_PATH_MAX]; /* "": there was none */
    unsigned flags;          /* of ops->open() */
};

struct dbr_local_fs {
    struct dbr_fs fs;
    atomic_bool is_denied;
    debros_detail denied; /* the first file that the system refused; "": none */
    atomic_bool waits;    /* dbr_fs_wait_for_rights() */
    struct dbr_mutex lock;
    struct dbr_refused_path last;
};

void dbr_local_wait_for_rights(struct dbr_fs *fs);
struct dbr_refused_path dbr_local_last_refusal(struct dbr_fs *fs);

/* Each turns a value of errno into a DEBROS_E*, and 0 into 0. */
int dbr_local_error(int number);
/* It keeps the name of a refused file for dbr_fs_local_explain(). */
int dbr_local_path_error(struct dbr_fs *fs, const char *path, int number);
/* The same for ops->open(). */
int dbr_local_open_error(struct dbr_fs *fs, const char *path, unsigned flags, int number);
/* For ops->find(). */
int dbr_local_find_error(struct dbr_fs *fs, const char *path, int number);
int dbr_local_root_error(const char *root, int number, debros_detail *detail);

#endif
