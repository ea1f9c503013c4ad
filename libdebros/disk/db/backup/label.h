/* Makes a backup of the copy of a database: it says what it is, and forgets what only a
 * replica needs. The program debros does this too, with a database from its archive. */
#ifndef DBR_DB_BACKUP_LABEL_H
#define DBR_DB_BACKUP_LABEL_H

#include <sqlite3.h>
#include <stdint.h>

struct dbr_backup_label {
    const char *ns;
    const char *cluster_id; /* hex */
    uint32_t group;
    uint64_t index;
    int64_t time_ms;
    uint64_t clock_ms; /* by which the keys of its group expire */
};

/* SQLite's code. */
int dbr_backup_label_write(sqlite3 *to, const struct dbr_backup_label *label);

#endif
