/* Turns paths in UTF-8 into absolute ones in UTF-16 that begin with \\?\. Those may have
 * more than 260 characters, and "con.db" is a file there. An int is 0 or a value of
 * errno. */
#ifndef DBR_FILES_PATH_WINDOWS_H
#define DBR_FILES_PATH_WINDOWS_H

#include "files/path.h"

/* For what a user gives. A pipe or a device begins with \\.\ instead. */
int dbr_windows_path(wchar_t out[DBR_USER_PATH_MAX], const char *path);
/* For a path of fs.h, below a result of dbr_windows_path(). */
int dbr_windows_path_inside(wchar_t out[DBR_USER_PATH_MAX], const wchar_t *root,
                            const char *path);
/* The way back, for a name that the system lists in `folder`, a path of fs.h. */
int dbr_windows_path_listed(char out[DBR_USER_PATH_MAX], const char *folder,
                            const wchar_t *name);
/* Absolute, as people write it. */
int dbr_windows_path_full(wchar_t out[DBR_USER_PATH_MAX], const char *path);
int dbr_windows_path_utf8(char out[DBR_USER_PATH_MAX], const wchar_t *path);

#endif
