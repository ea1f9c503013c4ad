/* Which tables are ours, what SQL may do with them, and what it has done. */
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "db/streams/work.h"

#define PREFIX_LEN (sizeof(DBR_STREAM_TABLE) - 1)
#define ACK        "debros_ack"

static const char *const common[] = {"debros_streams", "debros_consumers",
                                     "debros_pending", "debros_captures", ACK};

static size_t count_tables(const struct dbr_streams *streams)
{
    return streams->tables.len / sizeof(struct dbr_stream_table);
}

static int compare_name(const void *name, const void *table)
{
    return strcmp(name, ((const struct dbr_stream_table *)table)->name);
}

static const struct dbr_stream_table *find(const struct dbr_streams *streams,
                                           const char *name)
{
    return streams->tables.len == 0 || name == NULL
               ? NULL
               : bsearch(name, streams->tables.data, count_tables(streams),
                         sizeof(struct dbr_stream_table), compare_name);
}

static int add_table(struct dbr_streams *streams, const char *name, bool has_trigger)
{
    struct dbr_stream_table table = {0};
    if (name != NULL && strlen(name) < sizeof(table.name) &&
        count_tables(streams) < DBR_STREAMS_WITH_DEAD_MAX + DBR_COUNT(common)) {
        memcpy(table.name, name, strlen(name) + 1);
        table.is_live = has_trigger && strncmp(name, DBR_STREAM_TABLE, PREFIX_LEN) == 0 &&
                        dbr_stream_is_name(dbr_bytes_str(name + PREFIX_LEN));
        dbr_buf_add(&streams->tables, &table, sizeof(table));
    }
    return name == NULL || streams->tables.failed ? SQLITE_NOMEM : SQLITE_OK;
}

static int read_tables(struct dbr_db *db)
{
    static const char sql[] =
        "SELECT tbl_name, max(type = 'trigger'), tbl_name IN (SELECT tbl_name FROM "
        "main.sqlite_schema WHERE sql GLOB 'CREATE UNIQUE *' AND "
        "name <> replace(tbl_name, '" DBR_STREAM_TABLE "', '" DBR_STREAM_INDEX "')) "
        "FROM main.sqlite_schema WHERE " DBR_STREAMS_IS_MARKED " GROUP BY 1 ORDER BY 1";
    sqlite3_stmt *stmt = NULL;
    bool was_trusted = db->trusted;
    db->trusted = true;
    int rc = sqlite3_prepare_v2(db->sql, sql, -1, &stmt, NULL);
    while (rc == SQLITE_OK && (rc = sqlite3_step(stmt)) == SQLITE_ROW) {
        db->streams.has_unique_index |= sqlite3_column_int(stmt, 2) != 0;
        rc = add_table(&db->streams, (const char *)sqlite3_column_text(stmt, 0),
                       sqlite3_column_int(stmt, 1) != 0);
    }
    (void)sqlite3_finalize(stmt);
    db->trusted = was_trusted;
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int look_for(struct dbr_db *db, const char *table)
{
    return sqlite3_table_column_metadata(db->sql, "main", table, NULL, NULL, NULL, NULL,
                                         NULL, NULL);
}

int dbr_streams_load(struct dbr_db *db)
{
    struct dbr_streams *streams = &db->streams;
    if (streams->is_known) {
        return SQLITE_OK;
    }
    int rc = look_for(db, common[0]);
    if (rc == SQLITE_OK) {
        streams->is_restoring = look_for(db, DBR_SCRIPT_RESTORING) == SQLITE_OK;
        rc = read_tables(db);
    } else if (rc == SQLITE_ERROR) {
        rc = SQLITE_OK; /* there is no such table */
    }
    streams->is_known = streams->exist = rc == SQLITE_OK;
    for (size_t i = 0; i < DBR_COUNT(common); i++) {
        streams->exist = streams->exist && find(streams, common[i]) != NULL;
    }
    if (!streams->exist) {
        dbr_buf_finish(&streams->tables);
    }
    return rc;
}

void dbr_streams_forget(struct dbr_streams *streams)
{
    streams->is_known = streams->exist = streams->has_unique_index = false;
    dbr_buf_finish(&streams->tables);
    memset(streams->quick_steps, 0, sizeof(streams->quick_steps));
    if (streams->cache != NULL) {
        dbr_cache_clear(streams->cache);
    }
}

void dbr_streams_close(struct dbr_streams *streams)
{
    dbr_streams_forget(streams);
    dbr_free(streams->cache);
    dbr_buf_finish(&streams->touched);
}

bool dbr_streams_exist(const struct dbr_db *db)
{
    return db->streams.exist;
}

bool dbr_streams_own(const struct dbr_db *db, const char *table)
{
    return find(&db->streams, table) != NULL;
}

bool dbr_streams_has_messages(const struct dbr_db *db, const char *table)
{
    const struct dbr_stream_table *ours = find(&db->streams, table);
    return ours != NULL && ours->is_live;
}

bool dbr_stream_is_live(const struct dbr_db *db, const char *stream)
{
    struct dbr_stream_table wanted = {.name = DBR_STREAM_TABLE};
    size_t len = strlen(stream);
    if (len > DBR_STREAM_NAME_MAX) {
        return false;
    }
    memcpy(wanted.name + PREFIX_LEN, stream, len + 1);
    return dbr_streams_has_messages(db, wanted.name);
}

const char *dbr_streams_next(const struct dbr_db *db, size_t *at)
{
    const struct dbr_stream_table *tables = (const void *)db->streams.tables.data;
    while (*at < count_tables(&db->streams)) {
        const struct dbr_stream_table *table = &tables[(*at)++];
        if (table->is_live) {
            return table->name + PREFIX_LEN;
        }
    }
    return NULL;
}

/* ---- What SQL may do --------------------------------------------------------------- */

static int refuse(struct dbr_db *db, const char *table, const char *why)
{
    (void)snprintf(db->refusal, sizeof(db->refusal),
                   "this change of %.77s is not allowed: %.80s", table, why);
    return SQLITE_DENY;
}

/* What is prepared while our statement runs belongs to a virtual table. A search index
 * writes the words of earlier statements then. */
static bool is_own(const struct dbr_db *db)
{
    return db->streams.is_own && sqlite3_stmt_busy(db->streams.running) == 0;
}

/* Not even an admin may make numbers return, or take a pending row's message away. */
static int check_write(struct dbr_db *db, int action,
                       const struct dbr_stream_table *table, const char *column)
{
    if (action == SQLITE_INSERT && (table->is_live || strcmp(table->name, ACK) == 0)) {
        return dbr_level_has_streams(db->feature_level)
                   ? SQLITE_OK
                   : refuse(db, table->name, DBR_STREAM_TOO_EARLY);
    }
    if (is_own(db)) {
        return SQLITE_OK;
    }
    bool is_drop = db->changes_schema;
    if (table->is_live && action == SQLITE_DELETE && !is_drop) {
        return refuse(db, table->name, "trim the stream (debros stream trim)");
    }
    if (table->is_live && action == SQLITE_UPDATE && strcmp(column, "payload") != 0) {
        return refuse(db, table->name, "only the payload of a message can change");
    }
    return dbr_db_need_admin(db, "this change of a stream");
}

static bool starts_with(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

/* Whether a live stream needs what this DROP takes away. What an unfinished load or
 * restore has left can go. */
static bool is_needed(const struct dbr_db *db, int action, const char *name,
                      const struct dbr_stream_table *table)
{
    if (action != SQLITE_DROP_TABLE) {
        return table->is_live && (starts_with(name, DBR_STREAM_TRIGGER) ||
                                  starts_with(name, DBR_STREAM_INDEX));
    }
    for (size_t i = 0; i < DBR_COUNT(common); i++) {
        if (strcmp(name, common[i]) == 0) {
            return dbr_streams_next(db, &(size_t){0}) != NULL;
        }
    }
    return table->is_live;
}

int dbr_streams_authorize(struct dbr_db *db, int action, const char *a, const char *b,
                          const char *schema, const char *inner)
{
    bool writes =
        action == SQLITE_INSERT || action == SQLITE_UPDATE || action == SQLITE_DELETE;
    bool drops = action == SQLITE_DROP_TABLE || action == SQLITE_DROP_TRIGGER ||
                 action == SQLITE_DROP_INDEX;
    if (!writes && !drops && action != SQLITE_ALTER_TABLE &&
        action != SQLITE_CREATE_TRIGGER) {
        return SQLITE_OK;
    }
    schema = action == SQLITE_ALTER_TABLE ? a : schema;
    bool is_main = schema != NULL && strcmp(schema, "main") == 0;
    const struct dbr_stream_table *table =
        is_main ? find(&db->streams, writes || action == SQLITE_DROP_TABLE ? a : b)
                : NULL;
    /* Capture and the checks of indexes would not see such a write. */
    if (writes && is_own(db) && (table == NULL || inner != NULL) &&
        strncmp(a, "sqlite_", strlen("sqlite_")) != 0) {
        return refuse(db, a, "drop the trigger or foreign key that ties it to a stream");
    }
    if (table == NULL) {
        return SQLITE_OK;
    }
    if (writes) {
        return check_write(db, action, table, b);
    }
    if (action == SQLITE_DROP_TABLE && table->is_live && db->streams.is_restoring) {
        dbr_stream_touch(db, table->name + PREFIX_LEN, 0, true); /* its history ends */
    }
    if (drops) {
        return !is_own(db) && !db->streams.is_restoring && is_needed(db, action, a, table)
                   ? refuse(db, a, "a stream needs it; drop that (debros stream drop)")
                   : SQLITE_OK;
    }
    bool is_restored = !table->is_live && starts_with(table->name, DBR_STREAM_TABLE);
    return is_restored ? SQLITE_OK
                       : refuse(db, table->name, "streams need this table as it is");
}

/* ---- What it has done -------------------------------------------------------------- */

void dbr_streams_begin_transaction(struct dbr_streams *streams)
{
    if (streams->touched.failed) {
        dbr_buf_finish(&streams->touched);
    }
    streams->touched.len = 0;
    streams->has_receipts = false;
}

void dbr_stream_touch(struct dbr_db *db, const char *stream, int64_t n_appended,
                      bool wakes_readers)
{
    struct dbr_buf *touched = &db->streams.touched;
    struct dbr_stream_touch *all = (void *)touched->data;
    for (size_t i = touched->len / sizeof(*all); i-- > 0;) {
        if (strcmp(all[i].name, stream) == 0) {
            all[i].n_appended += n_appended;
            all[i].wakes_readers = all[i].wakes_readers || wakes_readers;
            return;
        }
    }
    struct dbr_stream_touch touch = {.n_appended = n_appended,
                                     .wakes_readers = wakes_readers};
    dbr_assert(strlen(stream) < sizeof(touch.name));
    memcpy(touch.name, stream, strlen(stream) + 1);
    dbr_buf_add(touched, &touch, sizeof(touch));
}

void dbr_streams_see_insert(struct dbr_db *db, const char *table)
{
    const struct dbr_stream_table *ours = find(&db->streams, table);
    if (ours != NULL && ours->is_live) {
        dbr_stream_touch(db, ours->name + PREFIX_LEN, 1, true);
    } else if (ours != NULL && strcmp(table, ACK) == 0) {
        db->streams.has_receipts = true;
    }
}
