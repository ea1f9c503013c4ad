#include "db/capture/table.h"

#include <string.h>

#include "base/alloc.h"
#include "base/text.h"
#include "db/db.h"
#include "db/streams/streams.h"

/* Before this SQLite, the hook may give NULL for a column that is newer than the row. */
#define KNOWS_DEFAULTS 3053000

enum { LIST_TYPE = 2, LIST_COLUMNS, LIST_WITHOUT_ROWID }; /* table_list */
enum {
    INFO_NAME = 1,
    INFO_TYPE,
    INFO_DEFAULT = 4,
    INFO_KEY,
    INFO_KIND
}; /* table_xinfo */
#define KIND_VIRTUAL 2

/* ---- Its shape --------------------------------------------------------------------- */

struct shape {
    size_t n_all; /* columns, also VIRTUAL ones */
    size_t n_read;
    size_t name_bytes;
    bool has_rowid;
    bool has_key;
    bool has_real;
    bool has_late_key;
};

int dbr_captured_prepare(sqlite3_stmt **out, struct dbr_db *db, char *text)
{
    db->trusted = true;
    int rc =
        text == NULL ? SQLITE_NOMEM : sqlite3_prepare_v2(db->sql, text, -1, out, NULL);
    db->trusted = false;
    sqlite3_free(text);
    return rc;
}

static bool is_like(const char *text, const char *pattern)
{
    return sqlite3_strlike(pattern, text, '!') == 0;
}

/* sqlite.org/datatype3.html, section 3.1 */
static bool has_real_affinity(const char *type)
{
    return (is_like(type, "%REAL%") || is_like(type, "%FLOA%") ||
            is_like(type, "%DOUB%")) &&
           !is_like(type, "%INT%") && !is_like(type, "%CHAR%") &&
           !is_like(type, "%CLOB%") && !is_like(type, "%TEXT%") &&
           !is_like(type, "%BLOB%");
}

static int read_kind(struct dbr_captured *t, struct dbr_db *db, struct shape *shape)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_captured_prepare(&stmt, db,
                                  sqlite3_mprintf("PRAGMA main.table_list(%Q)", t->name));
    rc = rc == SQLITE_OK ? dbr_builtin_step(db, stmt) : rc;
    if (rc == SQLITE_ROW) {
        const char *type = (const char *)sqlite3_column_text(stmt, LIST_TYPE);
        shape->n_all = (size_t)sqlite3_column_int(stmt, LIST_COLUMNS);
        shape->has_rowid = sqlite3_column_int(stmt, LIST_WITHOUT_ROWID) == 0;
        rc = type != NULL ? SQLITE_OK : SQLITE_NOMEM;
        if (type != NULL && strcmp(type, "table") != 0) {
            t->refusal = "it is a view, a virtual table or a part of one: use an "
                         "ordinary table";
        }
    } else if (rc == SQLITE_DONE) {
        t->refusal = "there is no such table: create it first";
        rc = SQLITE_OK;
    }
    (void)sqlite3_finalize(stmt);
    return rc;
}

static int read_column(struct dbr_captured *t, struct shape *shape, sqlite3_stmt *row)
{
    const char *name = (const char *)sqlite3_column_text(row, INFO_NAME);
    const char *type = (const char *)sqlite3_column_text(row, INFO_TYPE);
    size_t key = (size_t)sqlite3_column_int(row, INFO_KEY);
    size_t i = shape->n_read++;
    dbr_assert(i < shape->n_all);
    name = name != NULL ? dbr_arena_strdup(&t->arena, name) : NULL;
    if (name == NULL || type == NULL) {
        return SQLITE_NOMEM;
    }
    t->fields[i] = (struct dbr_row_field){.name = name, .is_key = key > 0};
    t->columns[i].is_real = has_real_affinity(type);
    t->columns[i].has_default =
        sqlite3_column_type(row, INFO_DEFAULT) != SQLITE_NULL &&
        sqlite3_stricmp((const char *)sqlite3_column_text(row, INFO_DEFAULT), "NULL") !=
            0;
    shape->name_bytes += strlen(name);
    shape->has_key = shape->has_key || key > 0;
    shape->has_real = shape->has_real || t->columns[i].is_real;
    shape->has_late_key = shape->has_late_key || (key > 0 && key != i + 1);
    if (sqlite3_column_int(row, INFO_KIND) != KIND_VIRTUAL && t->n_columns++ != i) {
        t->refusal = "a VIRTUAL column stands before a stored one: make it STORED, or "
                     "put it last";
    }
    return SQLITE_OK;
}

static int read_columns(struct dbr_captured *t, struct dbr_db *db, struct shape *shape)
{
    sqlite3_stmt *stmt = NULL;
    t->columns = dbr_arena_calloc(&t->arena, shape->n_all, sizeof(*t->columns));
    t->fields = dbr_arena_calloc(&t->arena, shape->n_all + 1, sizeof(*t->fields));
    if (t->columns == NULL || t->fields == NULL) {
        return SQLITE_NOMEM;
    }
    int rc = dbr_captured_prepare(
        &stmt, db, sqlite3_mprintf("PRAGMA main.table_xinfo(%Q)", t->name));
    while (rc == SQLITE_OK && (rc = dbr_builtin_step(db, stmt)) == SQLITE_ROW) {
        rc = read_column(t, shape, stmt);
    }
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static bool has_column(const struct dbr_captured *t, const struct shape *shape,
                       const char *name, size_t len)
{
    for (size_t i = 0; i < shape->n_read; i++) {
        const char *own = t->fields[i].name;
        if (sqlite3_strnicmp(own, name, (int)len) == 0 && own[len] == '\0') {
            return true;
        }
    }
    return false;
}

static const char *name_rowid(const struct dbr_captured *t, const struct shape *shape)
{
    static const char *const names[] = {"rowid", "_rowid_", "oid"};
    for (size_t i = 0; shape->has_rowid && i < DBR_COUNT(names); i++) {
        if (!has_column(t, shape, names[i], strlen(names[i]))) {
            return names[i];
        }
    }
    return NULL;
}

static const char *check_columns(const struct dbr_captured *t, const struct shape *shape)
{
    if (!shape->has_rowid && shape->has_real && shape->has_late_key) {
        return "it is WITHOUT ROWID, has a REAL column, and does not begin with its key: "
               "put the key first";
    }
    if (shape->has_rowid && t->rowid == NULL) {
        return "its columns rowid, _rowid_ and oid hide the rowid: rename one";
    }
    if (shape->name_bytes > DBR_ROW_EVENT_NAMES) {
        return "the names of its columns have more than 40 KiB: shorten them";
    }
    for (size_t i = 0; i < shape->n_read; i++) {
        const char *name = t->fields[i].name;
        if (!dbr_text_is_utf8(name, strlen(name))) {
            return "the name of a column is not UTF-8: rename it";
        }
        if (is_like(name, "%!" DBR_ROW_EVENT_BASE64) &&
            has_column(t, shape, name, strlen(name) - strlen(DBR_ROW_EVENT_BASE64))) {
            return "a column NAME_base64 would look like a blob in its column NAME: "
                   "rename one";
        }
    }
    return NULL;
}

static const char *check_name(struct dbr_db *db, const char *name)
{
    if (strlen(name) > DBR_STREAM_LABEL_MAX || !dbr_text_is_utf8(name, strlen(name))) {
        return "its name has more than 1024 bytes, or is not UTF-8: rename it";
    }
    return is_like(name, "sqlite!_%") || is_like(name, "!_debros!_%") ||
                   dbr_streams_own(db, name)
               ? "it belongs to SQLite or to the store: use a table of your own"
               : NULL;
}

static int describe(struct dbr_captured *t, struct dbr_db *db)
{
    struct shape shape = {0};
    int rc = read_kind(t, db, &shape);
    rc = rc == SQLITE_OK && t->refusal == NULL ? read_columns(t, db, &shape) : rc;
    if (rc != SQLITE_OK || t->refusal != NULL) {
        return rc;
    }
    t->rowid = name_rowid(t, &shape);
    t->refusal = check_columns(t, &shape);
    t->n_fields = t->n_columns;
    if (!shape.has_key) {
        t->fields[t->n_fields++] = (struct dbr_row_field){.name = t->rowid};
    }
    return SQLITE_OK;
}

int dbr_captured_create(struct dbr_captured **out, struct dbr_db *db, const char *name,
                        const char *create)
{
    struct dbr_captured *t = *out = dbr_calloc(1, sizeof(*t));
    if (t == NULL) {
        return SQLITE_NOMEM;
    }
    t->name = dbr_arena_strdup(&t->arena, name);
    t->create = dbr_arena_strdup(&t->arena, create);
    t->refusal = DBR_HAS_PREUPDATE_HOOK
                     ? check_name(db, name)
                     : "the SQLite of the leader lacks the preupdate hook: build it with "
                       "-Dprivate_sqlite=enabled, or capture no table";
    int rc = t->name == NULL || t->create == NULL ? SQLITE_NOMEM : SQLITE_OK;
    if (rc == SQLITE_OK && t->refusal == NULL && create[0] != '\0') {
        rc = describe(t, db);
    }
    if (rc != SQLITE_OK) {
        dbr_captured_destroy(t);
        *out = NULL;
    }
    return rc;
}

void dbr_captured_destroy(struct dbr_captured *table)
{
    if (table != NULL) {
        (void)sqlite3_finalize(table->select);
        dbr_arena_finish(&table->arena);
        dbr_free(table);
    }
}

/* ---- A row as it is stored --------------------------------------------------------- */

/* The key can have another collation than its column. */
static char *select_text(const struct dbr_captured *t)
{
    sqlite3_str *text = sqlite3_str_new(NULL);
    for (size_t i = 0; i < t->n_columns; i++) {
        sqlite3_str_appendf(text, "%s \"%w\"", i == 0 ? "SELECT" : ",",
                            t->fields[i].name);
    }
    sqlite3_str_appendf(text, " FROM main.\"%w\" NOT INDEXED WHERE 1", t->name);
    if (t->rowid != NULL) {
        sqlite3_str_appendf(text, " AND %s = ?1", t->rowid);
    }
    for (int i = 0; t->rowid == NULL && i < (int)t->n_columns; i++) {
        if (t->fields[i].is_key) {
            sqlite3_str_appendf(text, " AND \"%w\" = ?%d AND \"%w\" = ?%d COLLATE BINARY",
                                t->fields[i].name, i + 1, t->fields[i].name, i + 1);
        }
    }
    return sqlite3_str_finish(text);
}

/* The row with this rowid, or the old row of the hook. The caller resets `select`. */
static int select_row(struct dbr_captured *t, struct dbr_db *db, sqlite3_int64 rowid)
{
    int rc = t->select == NULL ? dbr_captured_prepare(&t->select, db, select_text(t))
                               : SQLITE_OK;
    if (rc == SQLITE_OK && t->rowid != NULL) {
        rc = sqlite3_bind_int64(t->select, 1, rowid);
    }
    for (int i = 0; rc == SQLITE_OK && t->rowid == NULL && i < (int)t->n_columns; i++) {
        sqlite3_value *key = NULL;
        rc = t->fields[i].is_key ? sqlite3_preupdate_old(db->sql, i, &key) : SQLITE_OK;
        rc = rc == SQLITE_OK && key != NULL ? sqlite3_bind_value(t->select, i + 1, key)
                                            : rc;
    }
    return rc == SQLITE_OK ? dbr_builtin_step(db, t->select) : rc;
}

int dbr_captured_has_rowid(bool *out, struct dbr_captured *table, struct dbr_db *db,
                           sqlite3_int64 rowid)
{
    int rc = table->rowid != NULL ? select_row(table, db, rowid) : SQLITE_DONE;
    (void)sqlite3_reset(table->select);
    *out = rc == SQLITE_ROW;
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* ---- A row of the hook ------------------------------------------------------------- */

static int read_value(debros_value *out, sqlite3_value *value, bool is_real)
{
    int type = sqlite3_value_type(value);
    if (type == SQLITE_NULL) {
        out->type = DEBROS_NULL;
    } else if (type == SQLITE_INTEGER && !is_real) {
        out->type = DEBROS_INTEGER;
        out->as.integer = sqlite3_value_int64(value);
    } else if (type == SQLITE_INTEGER || type == SQLITE_FLOAT) {
        out->type = DEBROS_REAL; /* SQLite stores a whole one as an integer */
        out->as.real = sqlite3_value_double(value);
    } else {
        size_t len = (size_t)sqlite3_value_bytes(value);
        const void *data = ""; /* SQLite would copy a value that is omitted anyway */
        if (len > 0 && len <= DBR_ROW_EVENT_MAX) {
            data = type == SQLITE_TEXT ? sqlite3_value_text(value)
                                       : sqlite3_value_blob(value);
        }
        out->type = type == SQLITE_TEXT ? DEBROS_TEXT : DEBROS_BLOB;
        out->as.bytes = (debros_bytes){data, len};
        return data != NULL ? SQLITE_OK : SQLITE_NOMEM;
    }
    return SQLITE_OK;
}

static int read_old(sqlite3_value **out, struct dbr_captured *t, struct dbr_db *db,
                    int column, sqlite3_int64 rowid)
{
    int rc = sqlite3_preupdate_old(db->sql, column, out);
    if (rc != SQLITE_OK || !t->columns[column].has_default ||
        sqlite3_libversion_number() >= KNOWS_DEFAULTS ||
        sqlite3_value_type(*out) != SQLITE_NULL) {
        return rc;
    }
    rc = sqlite3_data_count(t->select) > 0 ? SQLITE_ROW : select_row(t, db, rowid);
    if (rc != SQLITE_ROW) {
        return rc == SQLITE_DONE ? SQLITE_CORRUPT : rc;
    }
    *out = sqlite3_column_value(t->select, column);
    return SQLITE_OK;
}

/* INSERT ... SELECT * can copy a row that is older than a column. Only our SQLite knows
 * the default then. Others give the NULL that they share for all missing values. */
static int read_new(sqlite3_value **out, const struct dbr_captured *t, struct dbr_db *db,
                    int column)
{
    int rc = sqlite3_preupdate_new(db->sql, column, out);
    bool is_unknown = rc == SQLITE_OK && t->columns[column].has_default &&
                      *out == sqlite3_column_value(NULL, 0);
    return is_unknown ? SQLITE_MISMATCH : rc;
}

static int read_side(struct dbr_captured *t, struct dbr_db *db, int side,
                     sqlite3_int64 rowid)
{
    int rc = SQLITE_OK;
    for (int i = 0; rc == SQLITE_OK && i < (int)t->n_columns; i++) {
        sqlite3_value *value = NULL;
        rc = side == DBR_ROW_BEFORE ? read_old(&value, t, db, i, rowid)
                                    : read_new(&value, t, db, i);
        if (rc == SQLITE_OK) {
            rc =
                read_value(&t->fields[i].cells[side].value, value, t->columns[i].is_real);
        }
    }
    t->fields[t->n_columns].cells[side].value =
        (debros_value){.type = DEBROS_INTEGER, .as.integer = rowid};
    return rc;
}

int dbr_captured_encode(struct dbr_buf *out, struct dbr_captured *table,
                        struct dbr_db *db, const struct dbr_captured_change *change)
{
    const struct dbr_row_event event = {
        .table = table->name,
        .has = {change->op != SQLITE_INSERT, change->op != SQLITE_DELETE},
        .fields = table->fields,
        .n_fields = table->n_fields};
    int rc = SQLITE_OK;
    for (int side = 0; rc == SQLITE_OK && side < DBR_ROW_SIDES; side++) {
        rc = event.has[side] ? read_side(table, db, side, change->rowids[side]) : rc;
    }
    if (rc == SQLITE_OK) {
        dbr_row_event_encode(out, &event);
    }
    (void)sqlite3_reset(table->select);
    return rc == SQLITE_OK && out->failed ? SQLITE_NOMEM : rc;
}
