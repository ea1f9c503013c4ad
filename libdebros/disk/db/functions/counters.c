#include "db/functions/counters.h"

#include <stdlib.h>
#include <string.h>

#include "command/types.h"
#include "db/db.h"

#define MARK "/*counters "
/* SQLite's last rowid until a transaction inserts a row. Programs do use the rowid 0. */
#define NO_ROWID (INT64_MIN + 0x5DEB2051)
/* SQLite's count of changes is this in the place of a larger or unknown one. */
#define MANY_CHANGES 1009
#define MAX_COUNT    (INT64_MAX / 2) /* so that no sum overflows */

/* ---- The mark ---------------------------------------------------------------------- */

struct dbr_counters_place dbr_counters_find(const char *sql)
{
    const char *end = NULL;
    for (const char *at = sql; at[0] == '/' && at[1] == '*'; at = end + 2) {
        end = strstr(at + 2, "*/");
        if (end == NULL) {
            break;
        }
        if (strncmp(at, MARK, strlen(MARK)) == 0) {
            return (struct dbr_counters_place){(size_t)(at - sql),
                                               (size_t)(end + 2 - at)};
        }
    }
    return (struct dbr_counters_place){0};
}

bool dbr_counters_decode(struct dbr_counters_mark *out, const char *sql)
{
    struct dbr_counters_place place = dbr_counters_find(sql);
    if (place.len == 0) {
        return false;
    }
    const char *at = sql + place.at + strlen(MARK);
    for (int i = 0; i < DBR_COUNTERS; i++) {
        char *digits_end = NULL;
        int64_t value = out->values[i] = strtoll(at, &digits_end, 10);
        out->is_unknown[i] = *at == '?';
        const char *end = out->is_unknown[i] ? at + 1 : digits_end;
        if (end == at || *end != ' ' ||
            (i != DBR_COUNTER_ID && (value < 0 || value > MAX_COUNT))) {
            return false;
        }
        at = end + 1;
    }
    out->flags = (unsigned)strtoul(at, NULL, 10);
    return true;
}

int dbr_counters_rewrite(struct dbr_rewrite *rewrite, const char **sql)
{
    static const char probe[] = " " DBR_COUNTERS_PROBE "0";
    dbr_rewrite_begin(rewrite, *sql);
    if (strstr(*sql, probe) == NULL) {
        return SQLITE_OK;
    }
    for (struct dbr_sql_token token = dbr_sql_token(*sql); token.type != DBR_TOKEN_END;
         token = dbr_sql_token_after(token)) {
        if (strncmp(token.at + token.len, probe, strlen(probe)) == 0) {
            dbr_rewrite_replace(rewrite, token.at + token.len, strlen(probe), " 1");
        }
    }
    return dbr_rewrite_end(rewrite, sql);
}

/* ---- The functions ----------------------------------------------------------------- */

static bool is_marked(const struct dbr_counters *c)
{
    return c->own.flags != 0;
}

/* The answer is what the mark has, plus `more`. */
static void answer_from_mark(sqlite3_context *context, enum dbr_counter which,
                             int64_t more)
{
    static const char *const errors[] = {
        "last_insert_rowid() is not known: insert its row in the same request",
        "changes() is not known: change its rows in the same request",
        "total_changes() is not known, because an answer was lost: connect again"};
    const struct dbr_db *db = sqlite3_user_data(context);
    if (db->counters.mark.is_unknown[which]) {
        sqlite3_result_error(context, errors[which], -1);
    } else {
        sqlite3_result_int64(context, db->counters.mark.values[which] + more);
    }
}

static void total_changes(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    const struct dbr_db *db = sqlite3_user_data(context);
    const struct dbr_counters *c = &db->counters;
    int64_t before =
        is_marked(c) ? c->total_before - c->own.total_changes : db->changes_base;
    answer_from_mark(context, DBR_COUNTER_TOTAL,
                     sqlite3_total_changes64(db->sql) - before);
}

static void changes(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    const struct dbr_db *db = sqlite3_user_data(context);
    const struct dbr_counters *c = &db->counters;
    int64_t n = sqlite3_changes64(db->sql);
    int64_t total = sqlite3_total_changes64(db->sql);
    if (!is_marked(c)) {
        sqlite3_result_int64(context, total == db->changes_base ? 0 : n);
    } else if (n != c->changes_before) { /* of a statement in a trigger */
        sqlite3_result_int64(context, n);
    } else if ((c->own.flags & DEBROS_COUNTERS_CHANGES) != 0) {
        sqlite3_result_int64(context, c->own.changes);
    } else if (n == MANY_CHANGES &&
               total - c->total_before >= n) { /* it could be either */
        sqlite3_result_error(context, "changes() is not known: use a transaction", -1);
    } else {
        answer_from_mark(context, DBR_COUNTER_CHANGES, 0);
    }
}

/* Without a mark, a call in the schema would store 0. */
static void last_insert_rowid(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    struct dbr_db *db = sqlite3_user_data(context);
    struct dbr_counters *c = &db->counters;
    int64_t id = sqlite3_last_insert_rowid(db->sql);
    if (id != NO_ROWID) {
        sqlite3_result_int64(context, id);
    } else if (!is_marked(c) && dbr_db_runs_alone(db) && c->running_sql != NULL &&
               sqlite3_strlike("%last_insert_rowid%", c->running_sql, 0) != 0) {
        sqlite3_result_error(context,
                             "last_insert_rowid() is not known in a trigger, view or "
                             "default: insert its row in the same transaction",
                             -1);
    } else {
        c->running_sql = NULL;
        answer_from_mark(context, DBR_COUNTER_ID, 0);
    }
}

/* A query is a request of its own: 0 would look like an answer. */
static void no_earlier_write(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    sqlite3_result_error(context, DBR_SQL_NO_EARLIER_WRITE, -1);
}

int dbr_counters_add_functions(struct dbr_db *db)
{
    static const struct {
        const char *name;
        void (*call)(sqlite3_context *, int, sqlite3_value **);
    } functions[] = {{"last_insert_rowid", last_insert_rowid},
                     {"changes", changes},
                     {"total_changes", total_changes}};
    int rc = SQLITE_OK;
    for (size_t i = 0; rc == SQLITE_OK && i < DBR_COUNT(functions); i++) {
        rc = sqlite3_create_function(
            db->sql, functions[i].name, 0, SQLITE_UTF8 | SQLITE_INNOCUOUS, db,
            db->kind == DBR_DB_READER ? no_earlier_write : functions[i].call, NULL, NULL);
    }
    return rc;
}

/* ---- Statements -------------------------------------------------------------------- */

void dbr_counters_begin_transaction(struct dbr_db *db)
{
    db->counters = (struct dbr_counters){0};
    sqlite3_set_last_insert_rowid(db->sql, NO_ROWID);
}

void dbr_counters_read_mark(struct dbr_db *db, const char *sql)
{
    struct dbr_counters *c = &db->counters;
    struct dbr_counters_mark mark;
    c->mark.flags &= ~(unsigned)DBR_COUNTERS_AUTOCOMMIT;
    if (db->proposes != 0 && !is_marked(c) && dbr_counters_decode(&mark, sql)) {
        c->mark = mark;
        c->own.flags = DEBROS_COUNTERS_KNOWN;
    }
}

/* SQLite has no call for this. So a statement writes a row `n` times, as it is. */
static int set_changes(struct dbr_db *db, int64_t n)
{
    char sql[256];
    (void)sqlite3_snprintf(
        sizeof(sql), sql,
        "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT 1 FROM r LIMIT %lld) "
        "INSERT INTO main._debros_meta SELECT 1, 0, 0 FROM r WHERE 1 "
        "ON CONFLICT(id) DO UPDATE SET format = format",
        (sqlite3_int64)n);
    db->changes_base += n;
    return dbr_builtin_exec(db, sql);
}

/* SQLite's count of changes is that of another caller. It matters only if the statement
 * can set it in its middle: in a trigger, or when DROP TABLE deletes parent rows. */
int dbr_counters_before(struct dbr_db *db, const char *sql)
{
    struct dbr_counters *c = &db->counters;
    int rc = SQLITE_OK;
    c->running_sql = sql;
    if (!is_marked(c)) {
        return SQLITE_OK;
    }
    if ((c->own.flags & DEBROS_COUNTERS_CHANGES) == 0) {
        int64_t n = c->mark.values[DBR_COUNTER_CHANGES];
        bool is_known = !c->mark.is_unknown[DBR_COUNTER_CHANGES];
        n = is_known && n < MANY_CHANGES ? n : MANY_CHANGES;
        bool matters = db->schema_reads_changes || (db->trigger_inserts && is_known) ||
                       dbr_sql_token_is(dbr_sql_token(sql), "DROP");
        rc = matters && n != sqlite3_changes64(db->sql) ? set_changes(db, n) : rc;
    }
    c->changes_before = sqlite3_changes64(db->sql);
    c->total_before = sqlite3_total_changes64(db->sql);
    return rc;
}

void dbr_counters_after(struct dbr_db *db, const char *sql)
{
    struct dbr_counters *c = &db->counters;
    c->running_sql = NULL;
    if (!is_marked(c)) {
        return;
    }
    int64_t n = sqlite3_changes64(db->sql);
    int64_t n_total = sqlite3_total_changes64(db->sql) - c->total_before;
    c->own.total_changes += n_total;
    if (n_total != 0 || n != c->changes_before ||
        dbr_rewrite_is_among(dbr_sql_verb(sql), "INSERT REPLACE UPDATE DELETE ")) {
        c->own.changes = n;
        c->own.flags |= DEBROS_COUNTERS_CHANGES;
    }
    if (sqlite3_last_insert_rowid(db->sql) != NO_ROWID) {
        c->own.last_insert_id = sqlite3_last_insert_rowid(db->sql);
        c->own.flags |= DEBROS_COUNTERS_ID;
    }
}

int64_t dbr_counters_last_id(const struct dbr_db *db)
{
    const struct dbr_counters_mark *mark = &db->counters.mark;
    int64_t id = sqlite3_last_insert_rowid(db->sql);
    if (id != NO_ROWID) {
        return id;
    }
    return (mark->flags & DBR_COUNTERS_SHOW_ID) != 0 ? mark->values[DBR_COUNTER_ID] : 0;
}

bool dbr_counters_is_autocommit(const struct dbr_db *db)
{
    return (db->counters.mark.flags & DBR_COUNTERS_AUTOCOMMIT) != 0;
}

void dbr_counters_fail_commit(struct dbr_db *db)
{
    if (dbr_counters_is_autocommit(db)) {
        db->counters.own.total_changes -= db->counters.own.changes;
        db->counters.own.changes = 0;
    }
}

void dbr_counters_refuse(struct dbr_db *db)
{
    if (dbr_counters_is_autocommit(db)) {
        db->counters.own = (debros_counters){.flags = DEBROS_COUNTERS_KNOWN};
    }
}
