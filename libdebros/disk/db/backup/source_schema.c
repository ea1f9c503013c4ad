#include "db/backup/source_schema.h"

#include <stdarg.h>
#include <string.h>

#include "base/alloc.h"
#include "base/arena.h"
#include "base/check.h"
#include "base/detail.h"
#include "db/functions/supplied.h"
#include "db/reindex/search_drift.h"
#include "db/script.h"

/* Another name with our prefix is the user's. The node refuses it, so it is not lost. */
#define OBJECTS                                                                          \
    "main.sqlite_schema WHERE sql IS NOT NULL AND lower(name) NOT GLOB 'sqlite_*' AND "  \
    "NOT (type = 'trigger' AND name GLOB '" DBR_SOURCE_GUARD "*') AND "                  \
    "tbl_name NOT IN ('_debros_meta', '_debros_requests', '_debros_answers', "           \
    "'_debros_kv', '_debros_kv_clock', '_debros_backup', '_debros_backup_partitions')"

#define LATER_SETTINGS 3043000 /* FTS5 has more settings from this SQLite on */

struct owned_schema {
    struct dbr_source_schema schema;
    struct dbr_arena arena;
};

/* A step that fails makes all later ones do nothing. */
struct reading {
    sqlite3 *sql;
    /* Gets only the virtual tables, so its other tables are their shadow tables. The
     * source knows these by their names alone, which a user's table can have too. */
    sqlite3 *model;
    struct dbr_source_schema *schema;
    struct dbr_arena *arena;
    const struct dbr_source_table **next_table;
    const struct dbr_source_table **next_derived; /* these come behind the others */
    const struct dbr_source_statement **next_statement;
    debros_detail *detail;
    int err;
};

/* ---- Steps ------------------------------------------------------------------------- */

static void note(struct reading *r, sqlite3 *sql, int rc)
{
    if (r->err == 0 && rc == SQLITE_NOMEM) {
        r->err = dbr_detail_set(r->detail, DEBROS_ENOMEM, "out of memory");
    } else if (r->err == 0 && rc != SQLITE_OK && rc != SQLITE_ROW && rc != SQLITE_DONE) {
        r->err = dbr_detail_set(r->detail, DEBROS_EINVAL, "the schema cannot be read: %s",
                                sqlite3_errmsg(sql));
    }
}

static void *allocate(struct reading *r, size_t count, size_t size)
{
    void *memory = dbr_arena_calloc(r->arena, count, size);
    note(r, NULL, memory != NULL ? SQLITE_OK : SQLITE_NOMEM);
    return memory;
}

/* With SQLite's formats. Never NULL. */
static const char *format(struct reading *r, const char *pattern, ...)
{
    va_list args;
    va_start(args, pattern);
    char *text = sqlite3_vmprintf(pattern, args);
    va_end(args);
    const char *copy = text != NULL ? dbr_arena_strdup(r->arena, text) : NULL;
    sqlite3_free(text);
    note(r, NULL, copy != NULL ? SQLITE_OK : SQLITE_NOMEM);
    return copy != NULL ? copy : "";
}

static sqlite3_stmt *query(struct reading *r, sqlite3 *sql, const char *text)
{
    sqlite3_stmt *stmt = NULL;
    if (r->err == 0) {
        note(r, sql, sqlite3_prepare_v2(sql, text, -1, &stmt, NULL));
    }
    return stmt;
}

/* Frees the statement when it returns false. */
static bool next_row(struct reading *r, sqlite3_stmt *stmt)
{
    int rc = r->err == 0 ? sqlite3_step(stmt) : SQLITE_DONE;
    note(r, sqlite3_db_handle(stmt), rc);
    if (rc != SQLITE_ROW) {
        (void)sqlite3_finalize(stmt);
    }
    return rc == SQLITE_ROW;
}

/* Of a column that is not NULL. */
static const char *text_of(struct reading *r, sqlite3_stmt *stmt, int column)
{
    const unsigned char *text = sqlite3_column_text(stmt, column);
    note(r, NULL, text != NULL ? SQLITE_OK : SQLITE_NOMEM);
    return format(r, "%s", text);
}

/* The rows of a PRAGMA about a table that meet a condition. With `temp.`, no table of the
 * file can take its place. */
static size_t count(struct reading *r, const char *pragma, const char *table,
                    const char *condition)
{
    size_t n = 0;
    const char *text = format(r, "SELECT 1 FROM temp.pragma_%s(%Q, 'main') WHERE %s",
                              pragma, table, condition);
    for (sqlite3_stmt *stmt = query(r, r->sql, text); next_row(r, stmt);) {
        n++;
    }
    return n;
}

/* Runs only the first statement of `text`. False: SQLite has refused it. */
static bool attempt(struct reading *r, sqlite3 *sql, const char *text)
{
    sqlite3_stmt *stmt = NULL;
    int rc = r->err == 0 ? sqlite3_prepare_v2(sql, text, -1, &stmt, NULL) : SQLITE_ERROR;
    rc = rc == SQLITE_OK ? sqlite3_step(stmt) : rc;
    (void)sqlite3_finalize(stmt);
    note(r, sql, rc == SQLITE_ERROR ? SQLITE_OK : rc);
    return rc == SQLITE_DONE || rc == SQLITE_ROW;
}

static bool has_table(struct reading *r, sqlite3 *sql, const char *name)
{
    int rc = r->err != 0 ? SQLITE_ERROR
                         : sqlite3_table_column_metadata(sql, "main", name, NULL, NULL,
                                                         NULL, NULL, NULL, NULL);
    note(r, sql, rc == SQLITE_ERROR ? SQLITE_OK : rc);
    return rc == SQLITE_OK;
}

/* ---- Tables ------------------------------------------------------------------------ */

/* NULL: the table has no rowid, a column is the rowid, or columns have all its names. */
static const char *name_of_rowid(struct reading *r, const char *table)
{
    static const char *const names[] = {"rowid", "_rowid_", "oid"};
    /* A table WITHOUT ROWID is an index. And only a key that is the rowid needs none. */
    if (count(r, "index_info", table, "1") > 0 ||
        (count(r, "table_info", table, "pk > 0") > 0 &&
         count(r, "index_list", table, "origin = 'pk'") == 0)) {
        return NULL;
    }
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        if (count(r, "table_xinfo", table, format(r, "lower(name) = %Q", names[i])) ==
            0) {
            return names[i];
        }
    }
    return NULL;
}

static void describe_rows(struct reading *r, struct dbr_source_table *t)
{
    const char *rowid = name_of_rowid(r, t->name);
    size_t room = 1 + count(r, "table_xinfo", t->name, "1");
    t->from = format(r, "main.\"%w\" NOT INDEXED", t->name);
    t->count = format(r, "SELECT count(*) FROM %s", t->from);
    t->has_parents = count(r, "foreign_key_list", t->name, "1") > 0;
    t->has_rowid = rowid != NULL;
    t->columns = (const char **)allocate(r, room, sizeof(*t->columns));
    if (t->columns == NULL) {
        return;
    }
    if (t->has_rowid) {
        t->columns[t->n_columns++] = rowid;
    }
    const char *text =
        format(r, "SELECT name FROM temp.pragma_table_xinfo(%Q, 'main') WHERE hidden = 0",
               t->name);
    for (sqlite3_stmt *stmt = query(r, r->sql, text); next_row(r, stmt);) {
        dbr_assert(t->n_columns < room);
        t->columns[t->n_columns++] = format(r, "\"%w\"", text_of(r, stmt, 0));
    }
    sqlite3_str *list = sqlite3_str_new(NULL);
    for (size_t i = 0; i < t->n_columns; i++) {
        sqlite3_str_appendf(list, "%s%s", i > 0 ? ", " : "", t->columns[i]);
    }
    note(r, r->sql, sqlite3_str_errcode(list));
    t->list = format(r, "%z", sqlite3_str_finish(list));
    /* This also fails if a shadow table is missing. */
    (void)sqlite3_finalize(query(r, r->sql, t->count));
}

static void add_table(struct reading *r, enum dbr_source_kind kind, const char *name,
                      const char *create)
{
    struct dbr_source_table *t = allocate(r, 1, sizeof(*t));
    if (t != NULL) {
        *t = (struct dbr_source_table){.kind = kind, .name = name, .create = create};
        if (kind != DBR_SOURCE_DERIVED) {
            describe_rows(r, t);
        }
        if (kind == DBR_SOURCE_DERIVED || kind == DBR_SOURCE_SHADOW) {
            *r->next_derived = t;
            r->next_derived = &t->next;
        } else {
            *r->next_table = t;
            r->next_table = &t->next;
        }
    }
}

/* NULL: the virtual table has no shadow table with this ending. */
static const char *shadow_of(struct reading *r, const char *table, const char *ending)
{
    const char *name = format(r, "%s_%s", table, ending);
    return has_table(r, r->model, name) && has_table(r, r->sql, name) ? name : NULL;
}

/* An R-tree does. A full-text table does if it keeps the rowid and each of its columns,
 * and nothing else, such as a language. */
static bool stores_its_rows(struct reading *r, const char *table)
{
    const char *content = shadow_of(r, table, "content");
    return shadow_of(r, table, "node") != NULL ||
           (content != NULL && count(r, "table_info", content, "1") ==
                                   count(r, "table_info", table, "1") + 1);
}

/* Lists the shadow tables by their names: TABLE_ENDING. */
static sqlite3_stmt *query_shadows(struct reading *r, sqlite3 *sql, const char *table)
{
    return query(
        r, sql,
        format(r,
               "SELECT name FROM temp.pragma_table_list WHERE schema = 'main' AND "
               "type = 'shadow' AND rtrim(name, replace(name, '_', '')) = '%q_' "
               "COLLATE NOCASE ORDER BY name",
               table));
}

static void add_virtual_table(struct reading *r, const char *name, const char *create)
{
    bool opens = attempt(r, r->sql, format(r, "PRAGMA main.table_info(%Q)", name));
    if (!opens && r->schema->unreadable == NULL) {
        r->schema->unreadable =
            format(r, "SQLite %s cannot open the table %s: %s", sqlite3_libversion(),
                   name, sqlite3_errmsg(r->sql));
    }
    /* It fails for an FTS4 table that takes its columns from another table. */
    bool has_model = attempt(r, r->model, create);
    if (opens && has_model && stores_its_rows(r, name) &&
        name_of_rowid(r, name) != NULL) {
        add_table(r, DBR_SOURCE_VIRTUAL, name, create);
        return;
    }
    add_table(r, DBR_SOURCE_DERIVED, name, create);
    sqlite3_stmt *stmt = query_shadows(r, has_model ? r->model : r->sql, name);
    while (next_row(r, stmt)) {
        const char *shadow = text_of(r, stmt, 0);
        if (opens && !has_model &&
            sqlite3_stricmp(strrchr(shadow, '_'), "_content") == 0) {
            continue; /* that other table may have this name */
        }
        add_table(r, DBR_SOURCE_SHADOW, shadow, NULL);
        if (!has_model) {
            (void)attempt(r, r->model, format(r, "CREATE TABLE \"%w\"(x)", shadow));
        }
    }
}

static void add_tables(struct reading *r, const struct dbr_source_table **list,
                       bool are_virtual)
{
    const char *text = format(r,
                              "SELECT name, sql FROM " OBJECTS " AND type = 'table' AND "
                              "(ifnull(rootpage, 0) = 0) = %d ORDER BY rowid",
                              (int)are_virtual);
    const struct dbr_source_table *derived = NULL;
    r->next_table = list;
    r->next_derived = &derived;
    for (sqlite3_stmt *stmt = query(r, r->sql, text); next_row(r, stmt);) {
        const char *name = text_of(r, stmt, 0);
        if (are_virtual) {
            add_virtual_table(r, name, text_of(r, stmt, 1));
        } else if (!has_table(r, r->model, name)) {
            add_table(r, DBR_SOURCE_ORDINARY, name, text_of(r, stmt, 1));
        }
    }
    *r->next_table = derived;
    r->next_derived = NULL;
}

/* ---- Statements -------------------------------------------------------------------- */

/* Each row of the query has a statement, and can have its table. */
static void add_statements(struct reading *r, const char *text)
{
    for (sqlite3_stmt *stmt = query(r, r->sql, text); next_row(r, stmt);) {
        struct dbr_source_statement *s = allocate(r, 1, sizeof(*s));
        if (s != NULL) {
            s->sql = text_of(r, stmt, 0);
            s->table = sqlite3_column_count(stmt) > 1 ? text_of(r, stmt, 1) : "";
            *r->next_statement = s;
            r->next_statement = &s->next;
        }
    }
}

/* The order of the triggers decides in which order they run. */
static void add_objects(struct reading *r, const struct dbr_source_statement **list,
                        const char *type)
{
    static const char text[] =
        "SELECT sql, tbl_name FROM " OBJECTS " AND type = %Q ORDER BY rowid";
    r->next_statement = list;
    add_statements(r, format(r, text, type));
}

static void add_captures(struct reading *r)
{
    static const char text[] =
        "SELECT '', name FROM main.debros_captures WHERE typeof(name) = 'text'";
    r->next_statement = &r->schema->captures;
    if (has_table(r, r->sql, "debros_captures") && attempt(r, r->sql, text)) {
        add_statements(r, text);
    }
}

/* An older SQLite ignores the later settings in a file, but refuses to set them. */
static void add_search_settings(struct reading *r, const char *table)
{
    static const char of_fts5[] =
        "SELECT %Q || ', rank) VALUES (' || quote(k) || ', ' || quote(v) || ')' FROM "
        "main.\"%w\" WHERE k IN ('rank', 'pgsz', 'automerge', 'usermerge', "
        "'crisismerge', 'hashsize') OR (k <> 'version' AND %d)";
    static const char of_fts4[] =
        "SELECT %Q || ') VALUES (' || quote('automerge=' || value) || ')' FROM "
        "main.\"%w\" WHERE id = 2";
    const char *insert = format(r, "INSERT INTO \"%w\"(\"%w\"", table, table);
    const char *config = shadow_of(r, table, "config");
    const char *stat = shadow_of(r, table, "stat");
    if (config != NULL) {
        add_statements(r, format(r, of_fts5, insert, config,
                                 sqlite3_libversion_number() >= LATER_SETTINGS));
    } else if (stat != NULL) {
        add_statements(r, format(r, of_fts4, insert, stat));
    }
}

/* A table without rows has a counter too: ids of deleted rows do not come back. */
static const char sequences[] =
    "SELECT printf(column2, name, quote(seq)) FROM main.sqlite_sequence, (VALUES "
    "(1, 'DELETE FROM sqlite_sequence WHERE name = %Q'), "
    "(2, 'INSERT INTO sqlite_sequence VALUES (%Q, %s)')) "
    "WHERE name IN (SELECT name FROM " OBJECTS ") ORDER BY name, column1";

/* The first ANALYZE makes the table, and the second one reads it. */
static const char statistics[] =
    "SELECT 'ANALYZE sqlite_schema' UNION ALL "
    "SELECT printf('INSERT INTO sqlite_stat1 VALUES (%Q, %Q, %Q)', tbl, idx, stat) "
    "FROM main.sqlite_stat1 WHERE tbl IN (SELECT name FROM " OBJECTS ") UNION ALL "
    "SELECT 'ANALYZE sqlite_schema'";

static const char numbers[] =
    "SELECT 'PRAGMA user_version = ' || user_version FROM temp.pragma_user_version WHERE "
    "user_version <> 0 UNION ALL SELECT 'PRAGMA application_id = ' || application_id "
    "FROM temp.pragma_application_id WHERE application_id <> 0";

/* Its shadow tables travel, and any SQLite may have filled them. */
static void add_rebuild(struct reading *r, const struct dbr_source_table *t)
{
    char *refill = NULL;
    int rc = dbr_search_plan_refill(&refill, r->sql, t->name, t->create);
    if (refill != NULL) {
        add_statements(r, format(r, "SELECT %Q", refill));
    } else if (rc == SQLITE_CONSTRAINT) {
        r->schema->stale_index = t->name;
    } else {
        note(r, r->sql, rc);
    }
    sqlite3_free(refill);
}

static void add_settings(struct reading *r)
{
    const struct dbr_source_table *t = r->schema->virtual_tables;
    r->next_statement = &r->schema->settings;
    for (; t != NULL; t = t->next) {
        if (t->kind != DBR_SOURCE_SHADOW) {
            add_search_settings(r, t->name);
        }
        if (t->kind == DBR_SOURCE_DERIVED && r->err == 0) {
            add_rebuild(r, t);
        }
    }
    if (has_table(r, r->sql, "sqlite_sequence")) {
        add_statements(r, sequences);
    }
    if (has_table(r, r->sql, "sqlite_stat1")) {
        add_statements(r, statistics);
    }
    add_statements(r, numbers);
}

/* ---- All of it --------------------------------------------------------------------- */

int dbr_source_schema_create(struct dbr_source_schema **out, sqlite3 *sql,
                             debros_detail *detail)
{
    struct owned_schema *owned = dbr_calloc(1, sizeof(*owned));
    *out = NULL;
    if (owned == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    struct dbr_source_schema *schema = &owned->schema;
    struct reading r = {
        .sql = sql, .schema = schema, .arena = &owned->arena, .detail = detail};
    dbr_arena_init(r.arena, 0);
    int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
    int rc = sqlite3_open_v2("", &r.model, flags, NULL);
    note(&r, r.model, rc == SQLITE_OK ? dbr_supplied_add(r.model) : rc);
    add_tables(&r, &schema->virtual_tables, true);
    add_tables(&r, &schema->tables, false);
    add_objects(&r, &schema->views, "view");
    add_objects(&r, &schema->indexes, "index");
    add_objects(&r, &schema->triggers, "trigger");
    add_captures(&r);
    add_settings(&r);
    (void)sqlite3_close(r.model);
    if (r.err != 0) {
        dbr_source_schema_destroy(schema);
        return r.err;
    }
    *out = schema;
    return 0;
}

/* Reads all words of a full-text index. One of the two modules fits it. */
static int check_index(sqlite3 *sql, const char *table, debros_detail *detail)
{
    static const char *const modules[] = {"fts5vocab(main, %Q, row)",
                                          "fts4aux(main, %Q)"};
    int rc = SQLITE_ERROR;
    for (size_t i = 0; i < DBR_COUNT(modules) && rc == SQLITE_ERROR; i++) {
        char *text = sqlite3_mprintf("CREATE VIRTUAL TABLE temp._debros_words USING %z;"
                                     "SELECT count(*) FROM temp._debros_words",
                                     sqlite3_mprintf(modules[i], table));
        rc = text != NULL ? sqlite3_exec(sql, text, NULL, NULL, NULL) : SQLITE_NOMEM;
        (void)sqlite3_exec(sql, "DROP TABLE temp._debros_words", NULL, NULL, NULL);
        sqlite3_free(text);
    }
    return (rc & 0xff) != SQLITE_CORRUPT
               ? 0
               : dbr_detail_set(
                     detail, DEBROS_EINVAL,
                     "the full-text index %.60s is damaged in the file: use another "
                     "copy, or 'rebuild' the index with sqlite3",
                     table);
}

int dbr_source_schema_check(const struct dbr_source_schema *schema, sqlite3 *sql,
                            bool by_rows, debros_detail *detail)
{
    for (const struct dbr_source_table *t = schema->tables; t != NULL; t = t->next) {
        if (sqlite3_stricmp(t->name, DBR_SCRIPT_RESTORING) == 0) {
            return dbr_detail_set(
                detail, DEBROS_EINVAL,
                "the source is an unfinished restore, and can lack rows: use "
                "another one, or drop its table " DBR_SCRIPT_RESTORING);
        }
    }
    if (by_rows && schema->unreadable != NULL) {
        return dbr_detail_set(detail, DEBROS_ESQL, "%s", schema->unreadable);
    }
    if (by_rows && schema->stale_index != NULL) {
        return dbr_detail_set(
            detail, DEBROS_ESQL,
            "the full-text index %.60s has words of another SQLite, and "
            "differs from its table: drop it in a copy of the file, "
            "and create and fill it afterwards",
            schema->stale_index);
    }
    int err = 0;
    const struct dbr_source_table *t = by_rows ? schema->virtual_tables : NULL;
    for (; err == 0 && t != NULL; t = t->next) {
        err = t->kind == DBR_SOURCE_DERIVED ? check_index(sql, t->name, detail) : 0;
    }
    return err;
}

void dbr_source_schema_destroy(struct dbr_source_schema *schema)
{
    struct owned_schema *owned = (struct owned_schema *)schema;
    if (owned != NULL) {
        dbr_arena_finish(&owned->arena);
        dbr_free(owned);
    }
}
