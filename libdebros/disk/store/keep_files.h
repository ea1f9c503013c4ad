/* Moves the files of a database that is not open out of db/, to DBR_KEPT_FOLDER by
 * default. */
#ifndef DBR_STORE_KEEP_FILES_H
#define DBR_STORE_KEEP_FILES_H

#include "files/fs.h"
#include "files/path.h"

struct dbr_logger;
struct dbr_store;

/* Takes the place of DBR_KEPT_FOLDER if that cannot be used. The store must write to db/
 * anyway, and leaves folders there alone. */
#define DBR_SPARE_FOLDER DBR_DB_FOLDER "/differed"
/* Whether a step that has ended so is repeated with that folder. */
bool dbr_keep_needs_spare(int err);

/* A copy replaces the older one of its namespace. But with `is_last`, no good replica may
 * have remained. Then its stem is NAME.last-N, and nothing ever replaces it. */
#define DBR_KEEP_MAX_LAST 100U /* of one namespace; later ones are like the others */
void dbr_keep_choose_stem(char out[DBR_PATH_MAX], struct dbr_fs *fs, const char *folder,
                          const char *name, bool is_last);
int dbr_keep_make_place(struct dbr_fs *fs, const char *folder, const char *name);
/* Logs where the old database is, or why it was not kept. */
#define DBR_KEEP_TOO_LARGE 1 /* an `err`; ELIMIT means too many open files */
void dbr_keep_tell(struct dbr_store *store, const char *folder, const char *name,
                   const char *stem, int err);
/* Moves the database and its WAL to `folder`/`stem`.db. Call it again after an error. */
int dbr_keep_as(struct dbr_fs *fs, const char *name, const char *folder,
                const char *stem);
/* Ends the moves that a crash has cut off, before anything changes db/. After an error,
 * the name of the copy says that it is partial. It fails only if it cannot look into
 * db/. */
int dbr_keep_recover(struct dbr_fs *fs, debros_detail *detail);
/* With `needs_room`, nothing moves: ENOSPC. */
int dbr_keep_move(struct dbr_store *store, const char *name, bool is_last,
                  bool needs_room);
/* Moves them, and then removes its other files. */
int dbr_keep_files(struct dbr_store *store, const char *name, bool is_last,
                   debros_detail *detail);
/* Moves what a move or an erasure has left: repair/erased.h. */
int dbr_keep_erased(struct dbr_fs *fs, const char *name, debros_detail *detail);
/* Moves the file only if it is a backup, or if another program has made it. Call it
 * before SQLite opens the file, because that writes to it. */
int dbr_keep_foreign(struct dbr_store *store, const char *name, debros_detail *detail);

/* keep_ended.c: the last copies and the foreign files in the folder groups/G-N of an
 * ended replica move to the node's DBR_KEPT_FOLDER, or else to groups/differed/. Ordinary
 * copies end with the replica. Call it again after an error. */
int dbr_keep_ended(struct dbr_fs *fs, const char *replica);
/* Logs where they are. */
void dbr_keep_tell_ended(struct dbr_fs *fs, const char *replica,
                         const struct dbr_logger *logger);

/* A plain copy of a member's database has the same header. But a swap can tell it by
 * NAME.checksums. Before a snapshot by ranges, this gives each database of the store such
 * a file, if only an empty one. Without it, the swap may keep more than it must. */
void dbr_keep_mark_own(struct dbr_store *store);
/* Whether it lacks that file, and is large enough to have rows. */
bool dbr_keep_is_copy(struct dbr_fs *fs, const char *name);
/* Moves it like a foreign file. */
int dbr_keep_copy(struct dbr_store *store, const char *name, debros_detail *detail);

#endif
