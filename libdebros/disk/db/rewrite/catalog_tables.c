#include "db/rewrite/catalog_tables.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "db/db.h"
#include "db/streams/tables.h"
#include "vfs/old_sqlite.h"

#define SCHEMA_COLUMNS                                                                   \
    "CREATE TABLE x(type text, name text, tbl_name text, rootpage int, sql text)"

static const struct list {
    const char *name;
    const char *declaration;
    const char *source; /* its rows, and then their rowid */
    int n_columns;
    int table; /* the column with the name of the table; also the value of `arg` */
} lists[] = {
    {DBR_CATALOG_SCHEMA, SCHEMA_COLUMNS,
     "SELECT *, rowid FROM main.sqlite_schema WHERE NOT " DBR_STREAMS_HAVE("tbl_name"), 5,
     2},
    {DBR_CATALOG_TEMP_SCHEMA, SCHEMA_COLUMNS, "SELECT *, rowid FROM temp.sqlite_schema",
     5, 2},
    {DBR_CATALOG_STAT1, "CREATE TABLE x(tbl, idx, stat)",
     "SELECT tbl, idx, stat, rowid FROM sqlite_stat1 WHERE NOT " DBR_STREAMS_HAVE("tbl"),
     3, 0},
    {DBR_CATALOG_TABLE_LIST,
     "CREATE TABLE x(schema, name, type, ncol, wr, strict, arg HIDDEN)",
     "SELECT schema, name, type, ncol, wr, strict, rowid FROM temp.pragma_table_list(?1) "
     "WHERE schema <> 'main' OR NOT " DBR_STREAMS_HAVE("name"),
     6, 1},
};

struct table {
    sqlite3_vtab base;
    sqlite3 *sql;
    const struct list *list;
};

struct cursor {
    sqlite3_vtab_cursor base;
    sqlite3_stmt *source;
    bool is_over;
};

static int connect_table(sqlite3 *sql, void *data, int argc, const char *const *argv,
                         sqlite3_vtab **out, char **error)
{
    (void)argc;
    (void)argv;
    (void)error;
    const struct list *list = data;
    int rc = sqlite3_declare_vtab(sql, list->declaration);
    /* A view or trigger that names it would fail in a backup. */
    rc = rc == SQLITE_OK ? sqlite3_vtab_config(sql, SQLITE_VTAB_DIRECTONLY) : rc;
    struct table *table = rc == SQLITE_OK ? dbr_calloc(1, sizeof(*table)) : NULL;
    if (table == NULL) {
        return rc == SQLITE_OK ? SQLITE_NOMEM : rc;
    }
    table->sql = sql;
    table->list = list;
    *out = &table->base;
    return SQLITE_OK;
}

static int disconnect_table(sqlite3_vtab *table)
{
    dbr_free(table);
    return SQLITE_OK;
}

/* There is no index. The argument of pragma_table_list() goes to the source. */
static int plan(sqlite3_vtab *table, sqlite3_index_info *info)
{
    int argument = ((struct table *)table)->list->n_columns;
    info->estimatedCost = 1000;
    info->estimatedRows = 100;
    for (int i = 0; i < info->nConstraint; i++) {
        const struct sqlite3_index_constraint *c = &info->aConstraint[i];
        if (c->iColumn == argument && c->op == SQLITE_INDEX_CONSTRAINT_EQ) {
            info->aConstraintUsage[i].argvIndex = 1;
            info->aConstraintUsage[i].omit = 1;
            return c->usable ? SQLITE_OK : SQLITE_CONSTRAINT;
        }
    }
    return SQLITE_OK;
}

static int fail(sqlite3_vtab *base, int rc)
{
    dbr_sqlite_set_table_error(base, sqlite3_errmsg(((struct table *)base)->sql));
    return rc;
}

static int open_cursor(sqlite3_vtab *base, sqlite3_vtab_cursor **out)
{
    const struct table *table = (struct table *)base;
    struct cursor *cursor = dbr_calloc(1, sizeof(*cursor));
    if (cursor == NULL) {
        return SQLITE_NOMEM;
    }
    int rc =
        sqlite3_prepare_v2(table->sql, table->list->source, -1, &cursor->source, NULL);
    if (rc != SQLITE_OK) {
        dbr_free(cursor);
        return fail(base, rc);
    }
    *out = &cursor->base;
    return SQLITE_OK;
}

static int close_cursor(sqlite3_vtab_cursor *base)
{
    (void)sqlite3_finalize(((struct cursor *)base)->source);
    dbr_free(base);
    return SQLITE_OK;
}

static const struct list *list_of(const sqlite3_vtab_cursor *base)
{
    return ((const struct table *)base->pVtab)->list;
}

static int next_row(sqlite3_vtab_cursor *base)
{
    struct cursor *cursor = (struct cursor *)base;
    int rc;
    while ((rc = sqlite3_step(cursor->source)) == SQLITE_ROW) {
        const char *table =
            (const char *)sqlite3_column_text(cursor->source, list_of(base)->table);
        if (table == NULL ||
            strncmp(table, DBR_DB_INTERNAL, sizeof(DBR_DB_INTERNAL) - 1) != 0) {
            break;
        }
    }
    cursor->is_over = rc != SQLITE_ROW;
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : fail(base->pVtab, rc);
}

static int first_row(sqlite3_vtab_cursor *base, int number, const char *text, int argc,
                     sqlite3_value **argv)
{
    (void)number;
    (void)text;
    sqlite3_stmt *source = ((struct cursor *)base)->source;
    (void)sqlite3_reset(source);
    int rc = argc > 0 ? sqlite3_bind_value(source, 1, argv[0]) : SQLITE_OK;
    return rc == SQLITE_OK ? next_row(base) : rc;
}

static int is_over(sqlite3_vtab_cursor *base)
{
    return ((struct cursor *)base)->is_over;
}

static int give_column(sqlite3_vtab_cursor *base, sqlite3_context *context, int column)
{
    const struct list *list = list_of(base);
    column = column < list->n_columns ? column : list->table;
    sqlite3_result_value(context,
                         sqlite3_column_value(((struct cursor *)base)->source, column));
    return SQLITE_OK;
}

static int give_rowid(sqlite3_vtab_cursor *base, sqlite3_int64 *out)
{
    *out =
        sqlite3_column_int64(((struct cursor *)base)->source, list_of(base)->n_columns);
    return SQLITE_OK;
}

int dbr_catalog_tables_add(sqlite3 *sql)
{
    /* Without xCreate, a module is a table of its own name, and is not in the schema. */
    static const sqlite3_module module = {.xConnect = connect_table,
                                          .xDisconnect = disconnect_table,
                                          .xBestIndex = plan,
                                          .xOpen = open_cursor,
                                          .xClose = close_cursor,
                                          .xFilter = first_row,
                                          .xNext = next_row,
                                          .xEof = is_over,
                                          .xColumn = give_column,
                                          .xRowid = give_rowid};
    int rc = SQLITE_OK;
    for (size_t i = 0; rc == SQLITE_OK && i < DBR_COUNT(lists); i++) {
        rc = sqlite3_create_module(sql, lists[i].name, &module, (void *)&lists[i]);
    }
    return rc;
}
