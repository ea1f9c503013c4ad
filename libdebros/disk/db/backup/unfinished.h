/* Tells whether a backup is the copy of a restore that had not finished, or of a
 * namespace in which a restore may not have begun. */
#ifndef DBR_DB_BACKUP_UNFINISHED_H
#define DBR_DB_BACKUP_UNFINISHED_H

#include "db/script.h"
#include "debros.h"

/* Its one number is 0 unless a restore would refuse the database. */
#define DBR_UNFINISHED_QUERY                                                             \
    "SELECT count(*) FROM sqlite_schema WHERE type <> 'trigger' AND "                    \
    "lower(name) = '" DBR_SCRIPT_RESTORING "'"

/* Its one number is 0 if the database has only the tables of a node. */
#define DBR_UNFINISHED_TABLES_QUERY                                                      \
    "SELECT count(*) FROM sqlite_schema WHERE tbl_name NOT GLOB '_debros_*' AND "        \
    "tbl_name NOT GLOB 'sqlite_*'"

/* A node hides the tables of streams from sqlite_schema, but not from this query. */
#define DBR_UNFINISHED_STREAMS_QUERY                                                     \
    "SELECT count(*) FROM temp.pragma_table_info('debros_streams')"

/* The caller has locked the file. EINVAL: SQLite will never take it as a database. EIO:
 * it cannot be read now, so nothing is known. EACCES: SQLite may not open it. */
int dbr_unfinished_check(bool *is_unfinished, bool *is_empty, const char *path,
                         debros_detail *detail);

#endif
