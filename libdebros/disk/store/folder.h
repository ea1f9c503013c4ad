/* What the owner of a store does with the data folder before dbr_store_open(). */
#ifndef DBR_STORE_FOLDER_H
#define DBR_STORE_FOLDER_H

#include "files/path.h"
#include "log/log.h"
#include "store.h"

/* The subfolders in which a store deletes unknown files. */
extern const char *const dbr_folder_swept[3];

/* Locks the folder until `fs` is destroyed, makes its subfolders and sweeps tmp/.
 * EBUSY: another process holds it. */
int dbr_folder_prepare(struct dbr_fs *fs, debros_detail *detail);
/* Ends the hard links of the folder (hard_links.h), and opens the log with segments that
 * fit the disk. If the disk is short of room, the log gives back its empty end. The
 * errors are those of dbr_log_open(), or a shortage. */
int dbr_folder_open_log(struct dbr_log **out, const struct dbr_store_config *config,
                        debros_detail *detail);
/* Where, in the folder, the export `number` has its copy of a namespace. */
void dbr_folder_export_path(char out[DBR_PATH_MAX], uint64_t number, debros_bytes ns);
/* Only the lock of dbr_folder_prepare(). */
int dbr_folder_lock(struct dbr_fs *fs, debros_detail *detail);

/* Without the files of `folder`, a member would give up their data for ever. That is
 * right only if the folder is gone, or if its disk is there and empty. ESTATE: it is a
 * link to nothing, or lacks `usual_file` and the disk that it had at the last start. */
int dbr_folder_check_disk(struct dbr_fs *fs, const char *folder, const char *usual_file,
                          debros_detail *detail);
/* Notes in log/ whether it is a mounted disk now. A full disk must not stop a start, so
 * no error counts. */
void dbr_folder_note_disk(struct dbr_fs *fs, const char *folder);

#endif
