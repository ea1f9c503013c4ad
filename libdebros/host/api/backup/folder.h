/* The files of the automatic backups, and the member's records of them. Other members,
 * other clusters and people may write to the same folder. runtime/backup/retention.h
 * decides. */
#ifndef DBR_API_BACKUP_FOLDER_H
#define DBR_API_BACKUP_FOLDER_H

#include "files/atomic_file.h"
#include "runtime/backup/retention.h"

#define DBR_BACKUP_RECORDS "backup-records" /* in the data folder */

struct dbr_backup_folder {
    struct dbr_fs *fs;
    struct dbr_fs *data_dir; /* the data folder */
};

/* "shop-20261231T235959Z.db" */
void dbr_backup_folder_name(char out[DBR_PATH_MAX], const char *ns, uint64_t unix_s);
/* Removes the temporary files whose writers have crashed. */
void dbr_backup_folder_clean(const struct dbr_backup_folder *folder);
/* Without a record, and after an error, `out` is empty. */
int dbr_backup_folder_load(struct dbr_retention *out,
                           const struct dbr_backup_folder *folder, const char *ns);
/* Forgets the last files of the record, until it finds one that is still there. */
void dbr_backup_folder_check_last(const struct dbr_backup_folder *folder, const char *ns,
                                  struct dbr_retention *record);
/* Commits `file`, which is the last one of the record. It takes the first second whose
 * name is free. After an error the record has it only if it got its name. An error in
 * saving the record must not cost the backup, so that is only in `*save_err`. */
int dbr_backup_folder_commit(int *save_err, const struct dbr_backup_folder *folder,
                             const char *ns, struct dbr_retention *record,
                             struct dbr_atomic_file *file);
int dbr_backup_folder_save(const struct dbr_backup_folder *folder, const char *ns,
                           const struct dbr_retention *record);
/* Deletes the files that may go, after it has seen those that stay. */
int dbr_backup_folder_thin_out(const struct dbr_backup_folder *folder, const char *ns,
                               struct dbr_retention *record, uint32_t keep,
                               debros_detail *detail);

#endif
