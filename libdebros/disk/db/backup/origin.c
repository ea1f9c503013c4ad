#include "db/backup/origin.h"

#include <sqlite3.h>
#include <stdio.h>

#include "db/backup/keys.h"

#define LABEL "_debros_backup"

/* The statement at its first row; NULL: there is none. A view could run for ever, so
 * only a table counts. */
static sqlite3_stmt *first_row(sqlite3 *sql, const char *table, const char *query)
{
    sqlite3_stmt *stmt = NULL;
    if (sqlite3_table_column_metadata(sql, "main", table, NULL, NULL, NULL, NULL, NULL,
                                      NULL) == SQLITE_OK &&
        sqlite3_prepare_v2(sql, query, -1, &stmt, NULL) == SQLITE_OK &&
        sqlite3_step(stmt) == SQLITE_ROW) {
        return stmt;
    }
    (void)sqlite3_finalize(stmt);
    return NULL;
}

static void copy_first_column(char *out, size_t size, sqlite3_stmt *stmt)
{
    const char *text = (const char *)sqlite3_column_text(stmt, 0);
    (void)snprintf(out, size, "%s", text != NULL ? text : "");
}

static void read_cluster(struct dbr_backup_origin *out, sqlite3 *sql)
{
    sqlite3_stmt *stmt =
        first_row(sql, LABEL, "SELECT cluster_id, raft_group FROM " LABEL);
    if (stmt != NULL) {
        copy_first_column(out->cluster_id, sizeof(out->cluster_id), stmt);
        out->groups[0] = (uint32_t)sqlite3_column_int64(stmt, 1);
    }
    (void)sqlite3_finalize(stmt);
}

static void read_partitions(struct dbr_backup_origin *out, sqlite3 *sql)
{
    sqlite3_stmt *stmt = first_row(
        sql, DBR_BACKUP_PARTITIONS,
        "SELECT log_index, raft_group FROM " DBR_BACKUP_PARTITIONS " ORDER BY number");
    if (stmt == NULL) { /* a backup before 0.10.9 */
        stmt = first_row(sql, DBR_BACKUP_PARTITIONS,
                         "SELECT log_index, 0 FROM " DBR_BACKUP_PARTITIONS
                         " ORDER BY number");
    }
    for (bool has_row = stmt != NULL; has_row && out->partitions < DBR_PARTITIONS_MAX;
         has_row = sqlite3_step(stmt) == SQLITE_ROW) {
        out->groups[out->partitions] = (uint32_t)sqlite3_column_int64(stmt, 1);
        out->indexes[out->partitions++] = (uint64_t)sqlite3_column_int64(stmt, 0);
    }
    (void)sqlite3_finalize(stmt);
}

bool dbr_backup_origin_read(struct dbr_backup_origin *out, sqlite3 *sql)
{
    sqlite3_stmt *stmt =
        first_row(sql, LABEL, "SELECT namespace, log_index, time_ms FROM " LABEL);
    if (stmt == NULL) {
        return false;
    }
    *out = (struct dbr_backup_origin){.time_ms = sqlite3_column_int64(stmt, 2)};
    out->indexes[0] = (uint64_t)sqlite3_column_int64(stmt, 1);
    copy_first_column(out->ns, sizeof(out->ns), stmt);
    (void)sqlite3_finalize(stmt);
    read_cluster(out, sql);
    read_partitions(out, sql);
    return true;
}
