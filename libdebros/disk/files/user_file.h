/* Single files at paths that a user gives, such as keys. Unlike fs.h, this creates no
 * folder. Paths are in UTF-8 on Windows. An int is 0 or a value of errno. */
#ifndef DBR_FILES_USER_FILE_H
#define DBR_FILES_USER_FILE_H

#include "debros.h"
#include "files/path.h"

struct dbr_user_file {
    intptr_t handle;
    bool is_pipe;
    uint64_t device; /* these two tell pipes apart */
    uint64_t inode;
};

/* 0: something has this name. */
int dbr_user_file_find(const char *path);
/* False for 0, and for the answers that there is no such file, or not for this user. */
bool dbr_user_file_error_may_pass(int number);
/* Also true after an error that may pass. */
bool dbr_user_file_may_exist(const char *path);
/* It needs no right to read the file. */
int dbr_user_file_size(uint64_t *out, const char *path);
bool dbr_user_file_is_folder(const char *path);
/* Whether the path names something that gives its bytes only once. */
bool dbr_user_file_is_pipe(const char *path);

/* For reading. Each system knows "/dev/stdin". `waits`: for the writer of a pipe. */
int dbr_user_file_open(struct dbr_user_file *out, const char *path, bool waits);
/* Reads until the end, or until it has `size` bytes. */
int dbr_user_file_read(void *out, size_t *len, size_t size, struct dbr_user_file *file);
void dbr_user_file_close(struct dbr_user_file *file);

/* Writes a durable file that other users cannot read. Until it is whole, it has the name
 * `temporary`, which nobody else may use. EEXIST: the file at `path` stays. */
int dbr_user_file_create(const char *path, const char *temporary, debros_bytes content);
/* Lets all users read it whom its folder lets in. No error counts. */
void dbr_user_file_publish(const char *path);

int dbr_user_file_absolute(char out[DBR_USER_PATH_MAX], const char *path);

/* SQLite's own VFS, with its locks and without them. */
#ifdef _WIN32
#define DBR_USER_FILE_VFS          "win32-longpath"
#define DBR_USER_FILE_VFS_NO_LOCKS "win32-longpath-none"
#else
#define DBR_USER_FILE_VFS          NULL
#define DBR_USER_FILE_VFS_NO_LOCKS "unix-none"
#endif
/* Returns the name by which these find the file: `path` or `room`. */
const char *dbr_user_file_for_sqlite(char room[DBR_USER_PATH_MAX], const char *path);

#endif
