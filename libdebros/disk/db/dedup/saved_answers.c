#include "db/dedup/saved_answers.h"

#include "base/failpoint.h"
#include "db/db.h"

static const char schema[] = "CREATE TABLE _debros_answers(client BLOB NOT NULL, seq "
                             "INTEGER NOT NULL, reply BLOB NOT NULL, PRIMARY KEY(client, "
                             "seq))";

/* SQLITE_ERROR: there is none. */
static int look_for_table(const struct dbr_db *db)
{
    return sqlite3_table_column_metadata(db->sql, "main", "_debros_answers", NULL, NULL,
                                         NULL, NULL, NULL, NULL);
}

static int make_table(struct dbr_db *db)
{
    int rc = look_for_table(db);
    if (rc == SQLITE_ERROR) {
        rc = dbr_builtin_exec(db, schema);
        dbr_db_clear_cache(db); /* kept statements would prepare anew in their middle */
    }
    return rc;
}

static int prepare(struct dbr_db *db, enum dbr_builtin which, const uint8_t *client,
                   uint64_t seq, sqlite3_stmt **stmt)
{
    int rc = dbr_builtin_get(db, which, stmt);
    if (rc == SQLITE_OK) {
        (void)sqlite3_bind_blob(*stmt, 1, client, DBR_SQL_CLIENT_SIZE, SQLITE_STATIC);
        (void)sqlite3_bind_int64(*stmt, 2, (sqlite3_int64)seq);
    }
    return rc;
}

/* `rc`: of its preparation. */
static int run(struct dbr_db *db, sqlite3_stmt *stmt, int rc)
{
    rc = rc == SQLITE_OK ? dbr_builtin_step(db, stmt) : rc;
    (void)sqlite3_reset(stmt);
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int drop_confirmed(struct dbr_db *db, const uint8_t *client, uint64_t confirmed)
{
    sqlite3_stmt *stmt = NULL;
    int rc = prepare(db, DBR_BUILTIN_ANSWER_CONFIRM, client, confirmed, &stmt);
    return run(db, stmt, rc);
}

static int add(struct dbr_db *db, const struct dbr_sql_key *key, debros_bytes reply)
{
    sqlite3_stmt *stmt = NULL;
    int rc = prepare(db, DBR_BUILTIN_ANSWER_ADD, key->client, key->seq, &stmt);
    if (rc == SQLITE_OK) {
        rc = sqlite3_bind_blob64(stmt, 3, reply.data, reply.len, SQLITE_STATIC);
    }
    return run(db, stmt, rc);
}

static int drop_oldest(struct dbr_db *db)
{
    sqlite3_stmt *stmt = NULL;
    sqlite3_int64 newest = sqlite3_last_insert_rowid(db->sql);
    if (newest <= DBR_SAVED_ANSWERS_MAX) {
        return SQLITE_OK;
    }
    int rc = dbr_builtin_get(db, DBR_BUILTIN_ANSWER_PRUNE, &stmt);
    if (rc == SQLITE_OK) {
        rc = sqlite3_bind_int64(stmt, 1, newest - DBR_SAVED_ANSWERS_MAX);
    }
    return run(db, stmt, rc);
}

int dbr_saved_answers_add(struct dbr_db *db, const struct dbr_sql_key *key,
                          uint64_t confirmed, debros_bytes reply)
{
    DBR_FAILPOINT("db.saved_answers.add");
    int rc = make_table(db);
    if (rc == SQLITE_OK && confirmed > 0) {
        rc = drop_confirmed(db, key->client, confirmed);
    }
    if (rc == SQLITE_OK) {
        rc = add(db, key, reply);
    }
    return rc == SQLITE_OK ? drop_oldest(db) : rc;
}

int dbr_saved_answers_find(struct dbr_db *db, const struct dbr_sql_key *key,
                           debros_bytes *reply, sqlite3_stmt **stmt)
{
    int rc = look_for_table(db);
    if (rc != SQLITE_OK) {
        return rc == SQLITE_ERROR ? SQLITE_DONE : rc;
    }
    rc = prepare(db, DBR_BUILTIN_ANSWER_FIND, key->client, key->seq, stmt);
    rc = rc == SQLITE_OK ? dbr_builtin_step(db, *stmt) : rc;
    if (rc == SQLITE_ROW) {
        const void *data = sqlite3_column_blob(*stmt, 0);
        *reply = dbr_bytes(data, (size_t)sqlite3_column_bytes(*stmt, 0));
        return data == NULL ? SQLITE_NOMEM : rc;
    }
    return rc;
}
