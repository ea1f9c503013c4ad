#include "db/capture/list.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "db/db.h"
#include "db/streams/streams.h"

enum { STREAM, NAME, CREATE, N_ROWS, HAS_LATE_TRIGGERS };

static const char query[] =
    "SELECT c.stream, ifnull(s.name, c.name), ifnull(s.sql, ''), "
    "(SELECT count(*) FROM main.debros_captures), "
    "EXISTS(SELECT 1 FROM main.sqlite_schema v CROSS JOIN main.sqlite_schema t WHERE "
    "v.type = 'table' AND v.rootpage = 0 AND t.type = 'trigger' AND "
    "instr(lower(t.tbl_name), lower(v.name) || '_') = 1) "
    "FROM main.debros_captures c LEFT JOIN main.sqlite_schema s ON "
    "s.type IN ('table', 'view') AND c.name = s.name COLLATE NOCASE "
    "WHERE typeof(c.name) = 'text' AND c.stream NOTNULL "
    "ORDER BY c.name COLLATE NOCASE, c.stream";

void dbr_capture_list_finish(struct dbr_capture_list *list)
{
    for (size_t i = 0; i < list->n; i++) {
        dbr_captured_destroy(list->entries[i].table);
        dbr_buf_finish(&list->entries[i].streams);
    }
    dbr_free(list->entries);
    *list = (struct dbr_capture_list){0};
}

static int compare(const void *name, const void *entry)
{
    return sqlite3_stricmp(name, ((const struct dbr_capture_entry *)entry)->table->name);
}

struct dbr_capture_entry *dbr_capture_list_find(const struct dbr_capture_list *list,
                                                const char *table)
{
    return list->n == 0
               ? NULL
               : bsearch(table, list->entries, list->n, sizeof(*list->entries), compare);
}

static bool is_view(const char *create)
{
    return sqlite3_strglob("CREATE VIEW *", create) == 0;
}

/* `rest` has the old entries behind the last name. A table that is as it was moves. */
static int add_entry(struct dbr_capture_list *list, struct dbr_capture_list *rest,
                     struct dbr_db *db, const char *name, const char *create)
{
    struct dbr_capture_entry *entry = &list->entries[list->n++];
    struct dbr_capture_entry *old = dbr_capture_list_find(rest, name);
    if (old == NULL) {
        return dbr_captured_create(&entry->table, db, name, create);
    }
    rest->n -= (size_t)(old + 1 - rest->entries);
    rest->entries = old + 1;
    /* Before 0.10.9, a view could take the name. ALTER TABLE may rewrite its text. */
    entry->has_changed = strcmp(old->table->create, create) != 0 &&
                         !(is_view(old->table->create) && is_view(create));
    if (entry->has_changed) { /* a dropped table keeps its spelling */
        name = create[0] == '\0' ? old->table->name : name;
        return dbr_captured_create(&entry->table, db, name, create);
    }
    entry->table = old->table;
    old->table = NULL;
    return SQLITE_OK;
}

static int add_row(struct dbr_capture_list *list, struct dbr_capture_list *rest,
                   struct dbr_db *db, sqlite3_stmt *row)
{
    const char *stream = (const char *)sqlite3_column_text(row, STREAM);
    const char *name = (const char *)sqlite3_column_text(row, NAME);
    const char *create = (const char *)sqlite3_column_text(row, CREATE);
    if (list->entries == NULL) {
        size_t n_rows = (size_t)sqlite3_column_int64(row, N_ROWS);
        list->entries = dbr_calloc(n_rows, sizeof(*list->entries));
        list->has_late_triggers = sqlite3_column_int(row, HAS_LATE_TRIGGERS) != 0;
    }
    if (stream == NULL || name == NULL || create == NULL || list->entries == NULL) {
        return SQLITE_NOMEM;
    }
    if (!dbr_stream_is_live(db, stream)) {
        return SQLITE_OK;
    }
    bool is_new = list->n == 0 || compare(name, &list->entries[list->n - 1]) != 0;
    int rc = is_new ? add_entry(list, rest, db, name, create) : SQLITE_OK;
    struct dbr_buf *streams = &list->entries[list->n - 1].streams;
    dbr_buf_add(streams, stream, strlen(stream) + 1);
    return streams->failed ? SQLITE_NOMEM : rc;
}

int dbr_capture_list_renew(struct dbr_capture_list *list, struct dbr_db *db)
{
    struct dbr_capture_list old = *list;
    struct dbr_capture_list rest = old;
    sqlite3_stmt *stmt = NULL;
    *list = (struct dbr_capture_list){0};
    int rc = dbr_streams_load(db);
    if (rc == SQLITE_OK) {
        rc = dbr_streams_exist(db)
                 ? dbr_captured_prepare(&stmt, db, sqlite3_mprintf("%s", query))
                 : SQLITE_DONE;
    }
    while (rc == SQLITE_OK && (rc = dbr_builtin_step(db, stmt)) == SQLITE_ROW) {
        rc = add_row(list, &rest, db, stmt);
    }
    (void)sqlite3_finalize(stmt);
    dbr_capture_list_finish(&old);
    if (rc != SQLITE_DONE || list->n == 0) {
        dbr_capture_list_finish(list);
    }
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}
