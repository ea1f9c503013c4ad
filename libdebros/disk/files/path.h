/* Paths inside the data folder. They are short, and all are known. */
#ifndef DBR_FILES_PATH_H
#define DBR_FILES_PATH_H

#include <stddef.h>

#define DBR_PATH_MAX 256

/* Asserts that the result fits. */
#ifdef __GNUC__
__attribute__((format(printf, 2, 3)))
#endif
void dbr_path_format(char out[DBR_PATH_MAX], const char *format, ...);
/* The folder that contains `path`; "." for the data folder itself, "/" for "/a". */
void dbr_path_parent(char out[DBR_PATH_MAX], const char *path);

#endif
