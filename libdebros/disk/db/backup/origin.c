#include "db/backup/origin.h"

#include <sqlite3.h>
#include <stdio.h>

#include "db/backup/keys.h"

#define LABEL "_debros_backup"

struct reading {
    sqlite3 *sql;
    bool has_failed;
};

/* SQLITE_ERROR: there is no such table or column. */
static bool is_row(struct reading *r, int rc)
{
    r->has_failed |= rc != SQLITE_ROW && rc != SQLITE_DONE && rc != SQLITE_ERROR;
    return rc == SQLITE_ROW;
}

/* The statement at its first row; NULL: there is none. A view could run for ever, so
 * only a table counts. */
static sqlite3_stmt *first_row(struct reading *r, const char *table, const char *query)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_table_column_metadata(r->sql, "main", table, NULL, NULL, NULL, NULL,
                                           NULL, NULL);
    rc = rc == SQLITE_OK ? sqlite3_prepare_v2(r->sql, query, -1, &stmt, NULL) : rc;
    if (is_row(r, rc == SQLITE_OK ? sqlite3_step(stmt) : rc)) {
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

static void read_cluster(struct dbr_backup_origin *out, struct reading *r)
{
    sqlite3_stmt *stmt = first_row(r, LABEL, "SELECT cluster_id, raft_group FROM " LABEL);
    if (stmt != NULL) {
        copy_first_column(out->cluster_id, sizeof(out->cluster_id), stmt);
        out->groups[0] = (uint32_t)sqlite3_column_int64(stmt, 1);
    }
    (void)sqlite3_finalize(stmt);
}

static void read_partitions(struct dbr_backup_origin *out, struct reading *r)
{
    sqlite3_stmt *stmt = first_row(
        r, DBR_BACKUP_PARTITIONS,
        "SELECT log_index, raft_group FROM " DBR_BACKUP_PARTITIONS " ORDER BY number");
    if (stmt == NULL) { /* a backup before 0.10.9 */
        stmt = first_row(r, DBR_BACKUP_PARTITIONS,
                         "SELECT log_index, 0 FROM " DBR_BACKUP_PARTITIONS
                         " ORDER BY number");
    }
    for (bool has_row = stmt != NULL; has_row && out->partitions < DBR_PARTITIONS_MAX;
         has_row = is_row(r, sqlite3_step(stmt))) {
        out->groups[out->partitions] = (uint32_t)sqlite3_column_int64(stmt, 1);
        out->indexes[out->partitions++] = (uint64_t)sqlite3_column_int64(stmt, 0);
    }
    (void)sqlite3_finalize(stmt);
}

int dbr_backup_origin_read(struct dbr_backup_origin *out, sqlite3 *sql)
{
    struct reading r = {.sql = sql};
    sqlite3_stmt *stmt =
        first_row(&r, LABEL, "SELECT namespace, log_index, time_ms FROM " LABEL);
    if (stmt == NULL) {
        return r.has_failed ? DEBROS_EIO : DEBROS_ENOTFOUND;
    }
    *out = (struct dbr_backup_origin){.time_ms = sqlite3_column_int64(stmt, 2)};
    out->indexes[0] = (uint64_t)sqlite3_column_int64(stmt, 1);
    copy_first_column(out->ns, sizeof(out->ns), stmt);
    (void)sqlite3_finalize(stmt);
    read_cluster(out, &r);
    read_partitions(out, &r);
    return r.has_failed ? DEBROS_EIO : 0;
}
