/* An SQLite file that a user brings: a backup, or any other. The program debros includes
 * this header too, so that `restore` and `load` refuse the same files. */
#ifndef DBR_DB_BACKUP_SOURCE_H
#define DBR_DB_BACKUP_SOURCE_H

#include <sqlite3.h>
#include <stdbool.h>

#include "debros.h"

#ifdef __cplusplus
extern "C" {
#endif

#define DBR_SOURCE_CUT "%s is incomplete: it ends after %llu bytes. Copy it again"

struct dbr_backup_pages;

struct dbr_source {
    const char *path;
    /* Called often during a check; can be NULL. False ends it with ECANCELED. */
    bool (*may_go_on)(void *data, uint64_t file_size);
    void *data;
    sqlite3 *sql;   /* out; the caller closes it, also after an error */
    bool is_backup; /* out; and nobody has changed it */
};

/* Opens the file to read it as it is at this moment. `pages` can be NULL.
 * EINVAL: it is no SQLite file, its end is missing, or it is a backup with a wrong page;
 * ENOTFOUND, EBUSY, ENOMEM, EIO. */
int dbr_source_open(struct dbr_source *source, struct dbr_backup_pages *pages,
                    debros_detail *detail);
/* Lets SQLite check the structure of all tables and indexes. EINVAL: it is damaged. */
int dbr_source_check(struct dbr_source *source, debros_detail *detail);
/* The same, and it compares each index with its table. */
int dbr_source_check_fully(struct dbr_source *source, debros_detail *detail);
/* The error for SQLite's code `rc`, with the message of the connection. */
int dbr_source_error(const struct dbr_source *source, int rc, debros_detail *detail);

/* SQLite's settings for a file that nobody trusts. dbr_source_open() sets them. */
void dbr_source_defend(sqlite3 *sql);
/* For the maker of a backup, who has changed it with `sql`: gives it checksums and a
 * trailer again. Afterwards, only close the connection. SQLite's code. */
int dbr_source_renew_checksums(sqlite3 *sql);

#ifdef __cplusplus
}
#endif

#endif
