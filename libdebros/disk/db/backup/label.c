#include "db/backup/label.h"

#include <inttypes.h>
#include <stdio.h>

/* The file has the clock of its last write with a time to live. That can be long ago. */
static int set_clock(sqlite3 *to, uint64_t clock_ms)
{
    char text[80];
    int rc = sqlite3_table_column_metadata(to, "main", "_debros_kv_clock", NULL, NULL,
                                           NULL, NULL, NULL, NULL);
    if (rc != SQLITE_OK) {
        return rc == SQLITE_ERROR ? SQLITE_OK : rc; /* it has never had a key */
    }
    (void)snprintf(text, sizeof(text),
                   "UPDATE _debros_kv_clock SET ms = max(ms, %" PRIu64 ")", clock_ms);
    return sqlite3_exec(to, text, NULL, NULL, NULL);
}

int dbr_backup_label_write(sqlite3 *to, const struct dbr_backup_label *label)
{
    char text[640];
    (void)sqlite3_snprintf(
        sizeof(text), text,
        "BEGIN; DROP TABLE IF EXISTS _debros_requests;"
        "DROP TABLE IF EXISTS _debros_answers;"
        "DROP TABLE IF EXISTS _debros_meta;"
        "CREATE TABLE _debros_backup(namespace TEXT, log_index INTEGER, "
        "time_ms INTEGER, cluster_id TEXT, raft_group INTEGER);"
        "INSERT INTO _debros_backup VALUES(%Q, %llu, %lld, %Q, %u); COMMIT",
        label->ns, (unsigned long long)label->index, (long long)label->time_ms,
        label->cluster_id, (unsigned)label->group);
    int rc = sqlite3_exec(to, text, NULL, NULL, NULL);
    return rc == SQLITE_OK ? set_clock(to, label->clock_ms) : rc;
}
