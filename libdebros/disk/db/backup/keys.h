/* Makes one backup of the backups of a namespace and of its partitions.
 *
 * The keys of all partitions go to the table _debros_kv, one partition after the other.
 * The table has no index: the partitions divide the keys by a hash, so each of them would
 * change all pages of an index again. Each group has its own clock, so the column
 * `deadline` has the time that was left, and the clock of the file is 0. */
#ifndef DBR_DB_BACKUP_KEYS_H
#define DBR_DB_BACKUP_KEYS_H

#include <stdint.h>

#include "debros.h"

#define DBR_BACKUP_PARTITIONS "_debros_backup_partitions" /* a row for each one */

#define DBR_BACKUP_HAS_SEALS(schema)                                                     \
    "SELECT count(*) FROM " schema                                                       \
    ".sqlite_schema WHERE name = 'debros_seals' AND type = 'table'"

struct dbr_backup_keys;

/* `path` is the backup of the namespace itself. The caller keeps others from both files,
 * and syncs this one. After an error, it is of no use. Errors: ENOSPC, ENOMEM, EIO. */
int dbr_backup_keys_open(struct dbr_backup_keys **out, const char *path,
                         debros_detail *detail);
/* Adds the keys of the next partition, whose backup is `path`. */
int dbr_backup_keys_add(struct dbr_backup_keys *keys, const char *path,
                        debros_detail *detail);
bool dbr_backup_keys_have_seals(const struct dbr_backup_keys *keys);
/* Takes the keyrings of `path`, a later backup of the namespace itself. */
int dbr_backup_keys_renew_seals(struct dbr_backup_keys *keys, const char *path,
                                debros_detail *detail);
/* Checks that the file has all keys, and gives its pages their checksums again. */
int dbr_backup_keys_end(struct dbr_backup_keys *keys, debros_detail *detail);
void dbr_backup_keys_close(struct dbr_backup_keys *keys); /* NULL is allowed */

#endif
