/* Moves the files of a database that is not open to DBR_KEPT_FOLDER. */
#ifndef DBR_STORE_KEEP_FILES_H
#define DBR_STORE_KEEP_FILES_H

#include "files/fs.h"

struct dbr_store;

int dbr_keep_make_place(struct dbr_fs *fs, const char *name);
/* Logs where the old database is, or why it was not kept. */
void dbr_keep_tell(struct dbr_store *store, const char *name, int err);
/* With `needs_room`, nothing moves: ENOSPC. */
int dbr_keep_move(struct dbr_store *store, const char *name, bool needs_room);
/* Moves them, and then removes its other files. */
int dbr_keep_files(struct dbr_store *store, const char *name, debros_detail *detail);

#endif
