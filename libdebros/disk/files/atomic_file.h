/* A file that appears under its name only when it is complete. Until then it has a
 * temporary name. A lock reserves each temporary name for one writer, and ends with the
 * writer's process. The next writer removes what a crash has left. */
#ifndef DBR_FILES_ATOMIC_FILE_H
#define DBR_FILES_ATOMIC_FILE_H

#include "files/fs.h"
#include "files/path.h"

#define DBR_ATOMIC_FILE_WRITERS 64u /* at the same time, of files with the same name */
#define DBR_ATOMIC_FILE_ROOM    16u /* bytes by which a temporary name is longer */

struct dbr_atomic_file {
    struct dbr_fs *fs;
    struct dbr_file *file; /* NULL: the file is not open */
    char name[DBR_PATH_MAX];
    char temporary[DBR_PATH_MAX];
};

/* Creates an empty file. EBUSY: too many writers use the same name. */
int dbr_atomic_file_open(struct dbr_atomic_file *out, struct dbr_fs *fs,
                         const char *name);
/* Gives the file its name and closes it; call sync before. EEXISTS: `replace` is false
 * and there is a file with that name. After an error the file stays open. */
int dbr_atomic_file_commit(struct dbr_atomic_file *file, bool replace);
/* Removes the temporary file. Does nothing when the file is not open. */
void dbr_atomic_file_abort(struct dbr_atomic_file *file);

/* Returns the final name that belongs to a temporary name. False: it is not a temporary
 * name. */
bool dbr_atomic_file_name_of(char out[DBR_PATH_MAX], const char *temporary);
/* Removes a temporary file whose writer has ended. */
void dbr_atomic_file_clean(struct dbr_fs *fs, const char *temporary);

#endif
