/* A folder within a data folder, as a table of file operations of its own. */
#ifndef DBR_FILES_SUBFOLDER_H
#define DBR_FILES_SUBFOLDER_H

#include "files/fs.h"

#define DBR_SUBFOLDER_PATH_MAX 64 /* with the NUL */

struct dbr_subfolder {
    struct dbr_fs fs; /* its lock is that of `parent`, which the caller must hold */
    struct dbr_fs *parent;
    char path[DBR_SUBFOLDER_PATH_MAX];
};

/* Touches no file. `parent` is borrowed. Errors: ENOMEM. */
int dbr_subfolder_init(struct dbr_subfolder *folder, struct dbr_fs *parent,
                       const char *path);
/* A zeroed one is allowed. */
void dbr_subfolder_finish(struct dbr_subfolder *folder);

/* Removes a folder with all that it has, durably. It follows no symbolic link. 0 also
 * when there is no such folder. */
int dbr_fs_remove_tree(struct dbr_fs *fs, const char *path);

#endif
