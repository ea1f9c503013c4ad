/* Paths as texts. On Windows they may also have a drive and backslashes. */
#ifndef DBR_FILES_PATH_H
#define DBR_FILES_PATH_H

#include <stddef.h>

#define DBR_PATH_MAX      256  /* inside the data folder, where all paths are known */
#define DBR_USER_PATH_MAX 4096 /* what a user gives */

/* Asserts that the result fits. */
#ifdef __GNUC__
__attribute__((format(printf, 2, 3)))
#endif
void dbr_path_format(char out[DBR_PATH_MAX], const char *format, ...);
/* The folder that contains `path`; "." for the data folder itself, "/" for "/a". */
void dbr_path_parent(char out[DBR_PATH_MAX], const char *path);
/* What follows its last folder. */
const char *dbr_path_name(const char *path);
/* Joins them so that SQLite cannot take the result for a URI. Returns its length, like
 * snprintf(). */
int dbr_path_join(char *out, size_t size, const char *folder, const char *name);

#endif
