#include "db/dedup/row.h"

#include <string.h>

#include "db/dedup/dedup.h"

void dbr_dedup_row_forget(struct dbr_dedup_row *row)
{
    dbr_buf_finish(&row->outcomes);
    *row = (struct dbr_dedup_row){0};
}

int dbr_dedup_row_load(struct dbr_db *db)
{
    struct dbr_dedup_row *row = &db->dedup->newest;
    sqlite3_stmt *stmt = NULL;
    if (row->is_known) {
        return SQLITE_OK;
    }
    int rc = dbr_builtin_get(db, DBR_BUILTIN_REQUEST_NEWEST, &stmt);
    if (rc != SQLITE_OK) {
        return rc;
    }
    rc = dbr_builtin_step(db, stmt);
    if (rc == SQLITE_ROW && sqlite3_column_bytes(stmt, 1) == DBR_SQL_CLIENT_SIZE) {
        row->id = sqlite3_column_int64(stmt, 0);
        memcpy(row->client, sqlite3_column_blob(stmt, 1), DBR_SQL_CLIENT_SIZE);
        row->first = sqlite3_column_int64(stmt, 2);
        row->count = sqlite3_column_int64(stmt, 3);
        row->index = (uint64_t)sqlite3_column_int64(stmt, 4);
        size_t len = (size_t)sqlite3_column_bytes(stmt, 5);
        row->may_grow = len <= DBR_DEDUP_MAX_GROWN;
        if (row->may_grow) {
            dbr_buf_add(&row->outcomes, sqlite3_column_blob(stmt, 5), len);
        }
    }
    (void)sqlite3_reset(stmt);
    row->is_known = !row->outcomes.failed && (rc == SQLITE_ROW || rc == SQLITE_DONE);
    return row->outcomes.failed ? SQLITE_NOMEM : row->is_known ? SQLITE_OK : rc;
}

bool dbr_dedup_row_joins(const struct dbr_dedup *dedup)
{
    const struct dbr_dedup_row *row = &dedup->newest;
    return row->may_grow && row->count + dedup->count <= DBR_DEDUP_MAX_RUN &&
           row->first <= INT64_MAX - (int64_t)DBR_DEDUP_MAX_RUN &&
           dedup->first == row->first + row->count && dedup->index >= row->index &&
           row->outcomes.len + dedup->outcomes.len <= DBR_DEDUP_MAX_GROWN &&
           memcmp(dedup->client, row->client, DBR_SQL_CLIENT_SIZE) == 0;
}

static void add_group(struct dbr_dedup_row *row, const struct dbr_dedup *dedup)
{
    dbr_buf_uvarint(&row->outcomes, dedup->index - row->index);
    dbr_buf_uvarint(&row->outcomes, dedup->count);
    dbr_buf_add(&row->outcomes, dedup->outcomes.data, dedup->outcomes.len);
    row->count += dedup->count;
    row->index = dedup->index;
}

static int step_row(struct dbr_db *db, sqlite3_stmt *stmt, int rc)
{
    if (rc == SQLITE_OK && db->dedup->newest.outcomes.failed) {
        rc = SQLITE_NOMEM;
    }
    if (rc == SQLITE_OK) {
        rc = dbr_builtin_step(db, stmt);
        (void)sqlite3_reset(stmt);
    }
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

int dbr_dedup_row_grow(struct dbr_db *db)
{
    struct dbr_dedup_row *row = &db->dedup->newest;
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_REQUEST_GROW, &stmt);
    if (rc != SQLITE_OK) {
        return rc;
    }
    add_group(row, db->dedup);
    (void)sqlite3_bind_int64(stmt, 1, row->id);
    (void)sqlite3_bind_int64(stmt, 2, row->count);
    (void)sqlite3_bind_int64(stmt, 3, (sqlite3_int64)row->index);
    (void)sqlite3_bind_blob64(stmt, 4, row->outcomes.data, row->outcomes.len,
                              SQLITE_STATIC);
    return step_row(db, stmt, rc);
}

int dbr_dedup_row_add(struct dbr_db *db)
{
    struct dbr_dedup *dedup = db->dedup;
    struct dbr_dedup_row *row = &dedup->newest;
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_REQUEST_ADD, &stmt);
    if (rc != SQLITE_OK) {
        return rc;
    }
    row->first = dedup->first;
    row->count = 0;
    row->index = 0;
    memcpy(row->client, dedup->client, DBR_SQL_CLIENT_SIZE);
    dbr_buf_clear(&row->outcomes);
    add_group(row, dedup);
    (void)sqlite3_bind_blob(stmt, 1, row->client, DBR_SQL_CLIENT_SIZE, SQLITE_STATIC);
    (void)sqlite3_bind_int64(stmt, 2, row->first);
    (void)sqlite3_bind_int64(stmt, 3, row->count);
    (void)sqlite3_bind_int64(stmt, 4, (sqlite3_int64)row->index);
    (void)sqlite3_bind_blob64(stmt, 5, row->outcomes.data, row->outcomes.len,
                              SQLITE_STATIC);
    if (dedup->time_ms > row->id / DBR_DEDUP_IDS_PER_MS) {
        (void)sqlite3_bind_int64(stmt, 6, dedup->time_ms * DBR_DEDUP_IDS_PER_MS);
    } else {
        (void)sqlite3_bind_null(stmt, 6); /* the next id */
    }
    rc = step_row(db, stmt, rc);
    row->id = sqlite3_last_insert_rowid(db->sql);
    row->may_grow = row->outcomes.len <= DBR_DEDUP_MAX_GROWN;
    return rc;
}
