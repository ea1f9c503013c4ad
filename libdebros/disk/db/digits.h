/* SQLite 3.53 turns a REAL into a text of 17 digits, and earlier versions into one of 15.
 * Full-text indexes, keys and the statements of old logs hold such texts. So each
 * connection keeps 15. */
#ifndef DBR_DB_DIGITS_H
#define DBR_DB_DIGITS_H

#include <sqlite3.h>
#include <stddef.h>

static inline void dbr_digits_keep(sqlite3 *sql)
{
    /* SQLITE_DBCONFIG_FP_DIGITS. The SQLite of a system can be newer than its header was
     * at the build. An older one ignores the call. */
    enum { FP_DIGITS = 1023, DIGITS = 15 };
    (void)sqlite3_db_config(sql, FP_DIGITS, DIGITS, (int *)NULL);
}

#endif
