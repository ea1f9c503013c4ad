/* Where the database of a namespace lies in the data folder. */
#ifndef DBR_DB_NAMESPACE_FILE_H
#define DBR_DB_NAMESPACE_FILE_H

#include <stdbool.h>

#include "files/fs.h"
#include "files/path.h"

/* [a-z0-9_][a-z0-9_-]{0,62} */
bool dbr_namespace_name_ok(const char *name);
void dbr_namespace_path(char out[DBR_PATH_MAX], const char *name);
/* For a file NAME.ENDING in that folder: the ending with its dot, or "". NULL: no
 * namespace can have that name. */
const char *dbr_namespace_of_file(char name[DBR_PATH_MAX], const char *file);
/* Whether the store gives a file in that folder this name. Not for received files. */
bool dbr_namespace_file_is_own(const char *file);

#endif
