/* The calls that differ among POSIX systems. An int is 0 or a value of errno. */
#ifndef DBR_FILES_CALLS_POSIX_H
#define DBR_FILES_CALLS_POSIX_H

#include <stdbool.h>

/* Makes a file or a folder durable, also against a loss of power. */
int dbr_posix_sync(int fd);
/* The same for a file's bytes and size. */
int dbr_posix_sync_data(int fd);
/* Makes the name `path` durable. A folder that cannot be opened is not an error, because
 * most parents are old and already durable. */
int dbr_posix_sync_parent(int dir_fd, const char *path);
/* Renames a file, and never replaces one: EEXIST. On a file system that needs two steps
 * for this, a crash can leave an empty file at `to`. */
int dbr_posix_rename_new(int dir_fd, const char *from, const char *to);
/* Whether the path leads to the root of a mount. Only Linux 5.8 and later can tell. */
bool dbr_posix_is_mount(int dir_fd, const char *path);

#endif
