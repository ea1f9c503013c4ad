#include "db/reindex/stale.h"

#include <string.h>

#include "crypto/hash.h"
#include "db/build.h"
#include "db/db.h"
#include "db/reindex/index_drift.h"
#include "db/reindex/search_drift.h"
#include "db/rewrite/rewrite.h"

/* ---- The list ---------------------------------------------------------------------- */

enum { NAME, CREATE, TABLE, CREATE_TABLE, ROOT, IS_BROKEN };

static const char objects[] =
    "SELECT s.name, ifnull(s.sql, ''), t.name, t.sql, s.rootpage, "
    "instr(?1, " DBR_STALE_NAME ") "
    "FROM main.sqlite_schema s CROSS JOIN main.sqlite_schema t "
    "ON t.name = s.tbl_name COLLATE NOCASE AND t.type = 'table' "
    "WHERE s.type = 'index' OR (s.type = 'table' AND ifnull(s.rootpage, 0) = 0)";

static int add_if_stale(struct dbr_stale *stale, sqlite3_stmt *row, int64_t build)
{
    const char *texts[ROOT];
    for (int i = 0; i < ROOT; i++) {
        texts[i] = (const char *)sqlite3_column_text(row, i);
        if (texts[i] == NULL) {
            return SQLITE_NOMEM;
        }
    }
    const struct dbr_index_text text = {texts[NAME], texts[CREATE], texts[TABLE],
                                        texts[CREATE_TABLE]};
    bool is_same_version = dbr_db_is_same_version(stale->filled_by, build);
    bool is_stale = sqlite3_column_int(row, IS_BROKEN) != 0;
    int64_t root = sqlite3_column_int64(row, ROOT);
    int rc = SQLITE_OK;
    if (root == 0) {
        int64_t checked = build | DBR_STALE_PUT_OFF | DBR_STALE_SEARCH_FITS;
        is_stale |= !is_same_version &&
                    !dbr_db_is_same_version(stale->filled_by, checked) &&
                    dbr_search_is_made_by(text.create);
    } else if (!is_stale && stale->filled_by != build) {
        rc = dbr_index_may_drift(&is_stale, sqlite3_db_handle(row), &text,
                                 is_same_version);
    }
    if (rc != SQLITE_OK || !is_stale) {
        return rc;
    }
    struct dbr_stale_index *index = dbr_arena_calloc(&stale->arena, 1, sizeof(*index));
    const char *name = dbr_arena_strdup(&stale->arena, text.name);
    const char *create = dbr_arena_strdup(&stale->arena, text.create);
    if (index == NULL || name == NULL || create == NULL) {
        return SQLITE_NOMEM;
    }
    *index = (struct dbr_stale_index){.next = stale->list,
                                      .name = name,
                                      .search = root == 0 ? create : NULL,
                                      .root = root,
                                      .is_broken = stale->filled_by == build};
    stale->list = index;
    return SQLITE_OK;
}

void dbr_stale_finish(struct dbr_stale *stale)
{
    dbr_arena_finish(&stale->arena);
    stale->list = NULL;
}

int dbr_stale_list(struct dbr_stale *stale, sqlite3 *sql, int64_t build,
                   const char *broken)
{
    sqlite3_stmt *row = NULL;
    dbr_stale_finish(stale);
    dbr_arena_init(&stale->arena, 0);
    if (stale->filled_by == build && *broken == '\0') {
        return SQLITE_OK;
    }
    int rc = sqlite3_prepare_v2(sql, objects, -1, &row, NULL);
    rc = rc == SQLITE_OK ? sqlite3_bind_text(row, 1, broken, -1, SQLITE_STATIC) : rc;
    while (rc == SQLITE_OK && (rc = sqlite3_step(row)) == SQLITE_ROW) {
        rc = add_if_stale(stale, row, build);
    }
    (void)sqlite3_finalize(row);
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int use_marks(struct dbr_db *db, int64_t filled_by, const char *broken)
{
    struct dbr_stale *stale = &db->stale;
    if (broken == NULL) {
        return SQLITE_NOMEM;
    }
    uint32_t sum = *broken != '\0' ? dbr_crc32c(0, broken, strlen(broken)) | 1 : 0;
    if (stale->is_known && stale->filled_by == filled_by && stale->broken == sum) {
        return SQLITE_OK;
    }
    stale->filled_by = filled_by;
    stale->broken = sum;
    db->trusted = true;
    int rc = dbr_stale_list(stale, db->sql, db->build, broken);
    db->trusted = false;
    return rc;
}

/* SQLITE_ROW: *marks is at the row of the broken ones. The caller resets it. */
static int read_marks(struct dbr_db *db, sqlite3_stmt **marks, int64_t *filled_by)
{
    *filled_by = 0;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_INDEX_MARKS, marks);
    rc = rc == SQLITE_OK ? dbr_builtin_step(db, *marks) : rc;
    for (int i = 0; rc == SQLITE_ROW && sqlite3_column_type(*marks, 0) == SQLITE_INTEGER;
         i++) {
        *filled_by = i == 0 ? sqlite3_column_int64(*marks, 0) : *filled_by;
        rc = dbr_builtin_step(db, *marks);
    }
    return rc;
}

int dbr_stale_all_filled_by(int64_t *out, struct dbr_db *db)
{
    sqlite3_stmt *marks = NULL;
    int rc = read_marks(db, &marks, out);
    if (rc == SQLITE_ROW && sqlite3_column_bytes(marks, 0) > 0) {
        *out = 0;
    }
    (void)sqlite3_reset(marks);
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

int dbr_stale_load(struct dbr_db *db)
{
    sqlite3_stmt *marks = NULL;
    int64_t filled_by = 0;
    unsigned version = 0;
    (void)sqlite3_file_control(db->sql, NULL, SQLITE_FCNTL_DATA_VERSION, &version);
    if (db->stale.is_known && db->stale.data_version == version &&
        sqlite3_txn_state(db->sql, NULL) == SQLITE_TXN_READ) {
        return SQLITE_OK;
    }
    int rc = read_marks(db, &marks, &filled_by);
    if (rc == SQLITE_ROW || rc == SQLITE_DONE) {
        rc = use_marks(db, filled_by,
                       rc == SQLITE_ROW ? (const char *)sqlite3_column_text(marks, 0)
                                        : "");
    }
    (void)sqlite3_reset(marks);
    db->stale.data_version = version;
    db->stale.is_known = rc == SQLITE_OK;
    return rc;
}

bool dbr_stale_has_any(const struct dbr_db *db)
{
    return db->stale.list != NULL && !db->stale.list->is_broken &&
           !dbr_db_is_unreadable(db);
}

int dbr_stale_forget_dropped(struct dbr_db *db)
{
    static const char text[] =
        "WITH kept(names) AS (SELECT ifnull(group_concat(" DBR_STALE_NAME
        ", ''), '') FROM "
        "main.sqlite_schema s, main._debros_meta WHERE id = " DBR_STALE_BROKEN_ROW " AND "
        "instr(applied, " DBR_STALE_NAME ")) "
        "UPDATE main._debros_meta SET applied = names FROM kept WHERE id "
        "= " DBR_STALE_BROKEN_ROW " AND length(names) < length(applied)";
    return db->stale.broken != 0 && db->kind == DBR_DB_APPLIER
               ? dbr_builtin_exec(db, text)
               : SQLITE_OK;
}

/* ---- Statements -------------------------------------------------------------------- */

/* Such a check would call a stale index damaged. Of a broken one, that is true. */
static void see_pragma(struct dbr_stale *stale, const char *text)
{
    if (!stale->list->is_broken &&
        (sqlite3_strlike("%pragma%integrity_check%", text, 0) == 0 ||
         sqlite3_strlike("%pragma%quick_check%", text, 0) == 0)) {
        stale->seen = stale->list;
    }
}

void dbr_stale_see_table(struct dbr_stale *stale, const char *table)
{
    if (stale->list != NULL) {
        see_pragma(stale, table);
    }
    for (const struct dbr_stale_index *i = stale->list; i != NULL; i = i->next) {
        if (i->search != NULL && sqlite3_stricmp(i->name, table) == 0) {
            stale->seen = i;
        }
    }
}

/* A row of EXPLAIN. */
static void see_step(struct dbr_stale *stale, sqlite3_stmt *row)
{
    enum { OPCODE = 1, ROOT_PAGE = 3, DATABASE = 4 };
    const char *opcode = (const char *)sqlite3_column_text(row, OPCODE);
    if (opcode == NULL || sqlite3_column_int(row, DATABASE) != 0 ||
        (strcmp(opcode, "OpenRead") != 0 && strcmp(opcode, "OpenWrite") != 0 &&
         strcmp(opcode, "ReopenIdx") != 0)) {
        return;
    }
    for (const struct dbr_stale_index *i = stale->list; i != NULL; i = i->next) {
        if (i->root == sqlite3_column_int64(row, ROOT_PAGE)) {
            stale->seen = i;
        }
    }
}

int dbr_stale_find(const struct dbr_stale_index **out, struct dbr_db *db,
                   sqlite3_stmt *stmt, const debros_statement *statement,
                   int (*bind)(sqlite3_stmt *stmt, const debros_statement *statement))
{
    struct dbr_stale *stale = &db->stale;
    bool reads = db->kind == DBR_DB_READER;
    *out = NULL;
    if (!stale->is_checked || db->kv.is_named) {
        return SQLITE_OK;
    }
    /* The applier changes the marks itself. The store lets it meet only indexes that are
     * broken or put off. */
    int rc = reads || !stale->is_known ? dbr_stale_load(db) : SQLITE_OK;
    if (rc != SQLITE_OK || stale->list == NULL || !dbr_db_runs_alone(db) ||
        !(reads || stale->list->is_broken ||
          dbr_stale_is_put_off(stale->filled_by, db->build))) {
        return rc;
    }
    struct dbr_sql_token verb = dbr_sql_token(sqlite3_sql(stmt));
    stale->seen = NULL;
    if (dbr_sql_token_is(verb, "PRAGMA")) {
        see_pragma(stale, verb.at);
    } else if (!dbr_rewrite_is_among(verb, "EXPLAIN DROP ALTER ")) {
        sqlite3_stmt *plan = NULL;
        char *text = sqlite3_mprintf("EXPLAIN %s", verb.at);
        rc = text != NULL ? sqlite3_prepare_v2(db->sql, text, -1, &plan, NULL)
                          : SQLITE_NOMEM;
        rc = rc == SQLITE_OK ? bind(plan, statement) : rc;
        for (rc = rc == SQLITE_OK ? sqlite3_step(plan) : rc; rc == SQLITE_ROW;
             rc = sqlite3_step(plan)) {
            see_step(stale, plan);
        }
        (void)sqlite3_finalize(plan);
        sqlite3_free(text);
    }
    *out = stale->seen;
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}
