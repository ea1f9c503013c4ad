/* A table of file operations: the local disk implements it in the product, a fake one
 * in tests. Paths are relative to the data folder, with '/'. Unless a comment says
 * otherwise, a function returns 0 or one of DEBROS_EIO, DEBROS_ENOSPC, DEBROS_ENOTFOUND,
 * DEBROS_EEXISTS, DEBROS_ENOMEM, DEBROS_EBUSY, DEBROS_ELIMIT (too many open files),
 * DBR_EDENIED (after dbr_fs_wait_for_rights()). Every function may be called from any
 * thread. Only one thread at a time may use the same file, except for read(), size() and
 * find_file(), which may run at any time. */
#ifndef DBR_FILES_FS_H
#define DBR_FILES_FS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "debros.h"

/* In the data folder. */
#define DBR_FS_LOCK_FILE  "lock"
#define DBR_DB_FOLDER     "db"
#define DBR_IMAGE_FOLDER  "image"
#define DBR_VFS_TEMPORARY "tmp" /* folder of files that live as long as a statement */

#define DBR_FS_LOCK_TEXT 12 /* bytes; a process id with its line end is shorter */

struct dbr_fs;
struct dbr_file; /* each implementation defines it */

enum dbr_fs_flags {
    DBR_FS_CREATE = 1,
    DBR_FS_EXCLUSIVE = 2, /* with CREATE: EEXISTS when the file exists */
    DBR_FS_READONLY = 4,
    DBR_FS_FOR_SQLITE = 8 /* SQLite's own VFS must reach all bytes, also after hold() */
};

#define DBR_FS_HOLDER 64 /* bytes of a text like "process 4711 (sqlite3)" */

/* Bytes of a file system. */
struct dbr_fs_space {
    uint64_t free; /* that this user may still write */
    uint64_t total;
    bool is_elsewhere; /* it is not that of the data folder */
};

struct dbr_fs_ops {
    int (*open)(struct dbr_fs *fs, struct dbr_file **out, const char *path,
                unsigned flags);
    void (*close)(struct dbr_fs *fs, struct dbr_file *file);
    /* Returns the number of bytes read; it is smaller than asked at the end of the
     * file. */
    int64_t (*read)(struct dbr_fs *fs, struct dbr_file *file, void *out, size_t len,
                    uint64_t offset);
    int (*write)(struct dbr_fs *fs, struct dbr_file *file, const void *data, size_t len,
                 uint64_t offset);
    /* fdatasync(). After an error see dbr_fs_write_again(). */
    int (*sync)(struct dbr_fs *fs, struct dbr_file *file);
    int (*truncate)(struct dbr_fs *fs, struct dbr_file *file, uint64_t size);
    int (*size)(struct dbr_fs *fs, struct dbr_file *file, uint64_t *out);
    int (*remove)(struct dbr_fs *fs, const char *path); /* ENOTFOUND: there was no such
                                                           file */
    /* ESTATE: `to` is on another disk. */
    int (*rename)(struct dbr_fs *fs, const char *from, const char *to);
    /* EEXISTS when `to` exists; nothing is changed then. */
    int (*rename_new)(struct dbr_fs *fs, const char *from, const char *to);
    int (*mkdir)(struct dbr_fs *fs,
                 const char *path); /* creates parents too; 0 when the folder exists */
    int (*remove_dir)(struct dbr_fs *fs, const char *path); /* an empty one */
    int (*sync_dir)(struct dbr_fs *fs, const char *path);
    /* 0: the path leads to something. Only ENOTFOUND says that it does not. EACCES or
     * DBR_EDENIED: a folder on the way is closed to this user. Call dbr_fs_look(). */
    int (*find)(struct dbr_fs *fs, const char *path);
    /* The same for this open file: ENOTFOUND also if the path leads to another one. */
    int (*find_file)(struct dbr_fs *fs, struct dbr_file *file, const char *path);
    /* Calls `entry` for each name in the folder, in no particular order. */
    int (*list)(struct dbr_fs *fs, const char *path,
                void (*entry)(void *data, const char *name), void *data);
    /* Locks the data folder for this process until the fs is destroyed. EBUSY: another
     * process has the lock; the lock file contains its process id as text, unless it
     * has other content. */
    int (*lock)(struct dbr_fs *fs);
    /* Locks an open file, for example a database, until it is closed, with the same locks
     * that SQLite uses. EBUSY: `holder` says which process has it open, if that is
     * known. */
    int (*hold)(struct dbr_fs *fs, struct dbr_file *file, char holder[DBR_FS_HOLDER]);
    /* For a folder that is missing, that of the data folder. */
    int (*space)(struct dbr_fs *fs, const char *folder, struct dbr_fs_space *out);
    /* Whether the folder is known to be a mount, also of the same disk. Can be NULL. */
    bool (*is_mount)(struct dbr_fs *fs, const char *folder);
    /* Call dbr_fs_is_displaced(), not this. Can be NULL. */
    bool (*is_displaced)(struct dbr_fs *fs);
    /* Call dbr_fs_has_hard_link(), not this. Can be NULL. */
    bool (*has_hard_link)(struct dbr_fs *fs, const char *path);
    /* Call dbr_fs_wait_for_rights(), not this. Can be NULL. */
    void (*wait_for_rights)(struct dbr_fs *fs);
    /* Call dbr_fs_is_denied(), not this. Can be NULL. */
    bool (*is_denied)(struct dbr_fs *fs, const char *path, unsigned flags,
                      debros_detail *why);
};

struct dbr_fs {
    const struct dbr_fs_ops *ops;
    const char *root; /* used in messages */
};

/* The real file system with the folder `root`, which is created for this user. */
int dbr_fs_local_create(struct dbr_fs **out, const char *root, debros_detail *detail);
void dbr_fs_local_destroy(struct dbr_fs *fs);
/* Returns `err`. For an EIO whose first cause was a refused file it returns EACCES, and
 * the detail names the file and its owner. Call it once for each error, before other
 * threads use the fs. */
int dbr_fs_local_explain(struct dbr_fs *fs, int err, debros_detail *detail);
/* The limit of this process for open files. */
size_t dbr_fs_local_max_files(void);

/* Whether a node may have written this to the lock file, also before a power failure.
 * Other content belongs to the user, and stays. */
bool dbr_fs_is_lock_text(debros_bytes content);

/* ops->open(). tmp/ and image/ are mostly empty, so other programs remove them. For a new
 * file, they are made again. */
int dbr_fs_open(struct dbr_fs *fs, struct dbr_file **out, const char *path,
                unsigned flags);
/* Makes a folder again that another program has removed. Its name is then durable. */
int dbr_fs_make_again(struct dbr_fs *fs, const char *folder);

/* ops->read(), and once more after EIO, because many errors of a disk pass. */
int64_t dbr_fs_read(struct dbr_fs *fs, struct dbr_file *file, void *out, size_t len,
                    uint64_t offset);

/* ops->space() for a store. Its budget assumes one disk. If db/ is on another one, the
 * disk with fewer free bytes counts. */
int dbr_fs_room(struct dbr_fs *fs, struct dbr_fs_space *out);

/* ---- Whether a file exists: yes, no, or unknown ------------------------------------ */

/* ops->find(), and once more after an error. */
int dbr_fs_find(struct dbr_fs *fs, const char *path);
/* For a decision that needs the truth. After an error, `exists` says nothing. */
int dbr_fs_look(bool *exists, struct dbr_fs *fs, const char *path, debros_detail *detail);
/* Both are false after an error. Ask the one whose "false" can do no harm. */
bool dbr_fs_is_there(struct dbr_fs *fs, const char *path);
bool dbr_fs_is_missing(struct dbr_fs *fs, const char *path);
/* The open data folder was moved or covered, and another data folder has its name. The
 * next start would use that one. */
bool dbr_fs_is_displaced(struct dbr_fs *fs);
/* It is known to be a file with a second name. */
bool dbr_fs_has_hard_link(struct dbr_fs *fs, const char *path);
/* 0: the file is gone, or was never there. */
int dbr_fs_remove_if_there(struct dbr_fs *fs, const char *path);

/* ---- Owners and modes -------------------------------------------------------------- */

/* From now on, a refusal of the system is DBR_EDENIED, and work waits until somebody
 * mends it. Until then it is EIO: a start fails, or goes on without that file. */
void dbr_fs_wait_for_rights(struct dbr_fs *fs);
/* It is known that this process may not use the path, or a folder on its way. `why`, if
 * not NULL, then names the first such one, and its owner. `flags`: 0 or DBR_FS_READONLY.
 * A `path` of NULL stands for the last one that was refused. */
bool dbr_fs_is_denied(struct dbr_fs *fs, const char *path, unsigned flags,
                      debros_detail *why);

/* ---- Whole files: fs.c ------------------------------------------------------------- */

/* Small files that are replaced as a whole and are durable when the function returns
 * (temporary file, sync, rename, sync of the folder). read appends the content to `out`;
 * ENOTFOUND when there is no such file. Used for identity.key, operator.key, cluster.json
 * and others. */
struct dbr_buf;
int dbr_fs_write_file(struct dbr_fs *fs, const char *path, debros_bytes content);
/* In its place and without a flush, so the file can be old or torn. No error counts. */
void dbr_fs_write_cache(struct dbr_fs *fs, const char *path,
                        const struct dbr_buf *content);
/* A file with more than `max` bytes is damaged: EIO. */
int dbr_fs_read_file(struct dbr_fs *fs, const char *path, struct dbr_buf *out,
                     size_t max);
/* The same, but of a longer file it reads the first `max` bytes. */
int dbr_fs_read_start(struct dbr_fs *fs, const char *path, struct dbr_buf *out,
                      size_t max);
/* The same as dbr_fs_read_file(), without the zero bytes at its end, which take no
 * memory. For files that are much longer than the data written to them. */
int dbr_fs_read_written(struct dbr_fs *fs, const char *path, struct dbr_buf *out);

/* move.c: ops->rename(). A file also goes to another disk, as a copy that is durable
 * before `from` is removed. So a crash can leave both. */
int dbr_fs_move(struct dbr_fs *fs, const char *from, const char *to);
/* Moves a file or folder to `folder`/`name`, and makes that name durable. The folder is
 * made if it is missing, but not its parent. Nothing happens if `from` is missing. */
int dbr_fs_set_aside(struct dbr_fs *fs, const char *from, const char *folder,
                     const char *name);

/* Replaces a file that has a hard link by a durable copy, so that a write reaches only
 * this name. Nobody may have it open by this name. ENOTFOUND: it has no such link. */
int dbr_fs_unshare(struct dbr_fs *fs, const char *path);

/* A file that is missing has 0 bytes. */
int dbr_fs_size_of(struct dbr_fs *fs, const char *path, uint64_t *out);

/* Reads the bytes from `from` to `to` and writes them again at the same place. Call it
 * after a failed sync: Linux keeps the pages that it could not write but marks them as
 * clean, so later syncs succeed without writing them. ("Can Applications Recover from
 * fsync Failures?", USENIX ATC 2020.) Folders do not need this: when their journal fails,
 * all later syncs fail. */
int dbr_fs_write_again(struct dbr_fs *fs, struct dbr_file *file, uint64_t from,
                       uint64_t to);

#endif
