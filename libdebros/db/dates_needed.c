/* Which date functions a connection has: those that its schema needs, at the level of the
 * entry that runs. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "dates.h"
#include "db.h"
#include "sql/types.h"

/* An index that was made when nobody looked; the first one has its name kept. */
static void note_fault(struct dbr_db *db, const char *type, const char *name)
{
    if (db->dates_fault[0] == '\0') {
        (void)snprintf(db->dates_fault, sizeof(db->dates_fault), "%.10s %.100s", type,
                       name);
    }
}

static int look_at_schema(struct dbr_db *db)
{
    static const char text[] = "SELECT type, name, sql FROM sqlite_schema WHERE type IN "
                               "('table', 'index') AND sql IS NOT NULL";
    sqlite3_stmt *stmt = NULL;
    db->schema_dates = DBR_DATES_OURS;
    db->dates_fault[0] = '\0';
    db->trusted = true;
    int rc = sqlite3_prepare_v2(db->sql, text, -1, &stmt, NULL);
    while (rc == SQLITE_OK && (rc = sqlite3_step(stmt)) == SQLITE_ROW) {
        struct dbr_schema_dates found;
        const char *sql = (const char *)sqlite3_column_text(stmt, 2);
        rc = sql == NULL ? SQLITE_NOMEM : SQLITE_OK;
        if (rc == SQLITE_OK) {
            dbr_schema_dates(sql, &found);
            db->schema_dates =
                found.mode > db->schema_dates ? found.mode : db->schema_dates;
            if (found.is_current) {
                note_fault(db, (const char *)sqlite3_column_text(stmt, 0),
                           (const char *)sqlite3_column_text(stmt, 1));
            }
        }
    }
    (void)sqlite3_finalize(stmt);
    db->trusted = false;
    db->dates_known = rc == SQLITE_DONE;
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* CREATE and ALTER alone bring something. */
static bool changes_schema(const char *sql)
{
    const char *word = dbr_sql_first_word(sql);
    return strncasecmp(word, "CREATE", 6) == 0 || strncasecmp(word, "ALTER", 5) == 0;
}

int dbr_dates_needed(struct dbr_db *db, uint32_t feature_level,
                     const struct dbr_sql_transaction *transaction,
                     enum dbr_dates_mode *out)
{
    *out = DBR_DATES_OURS;
    if (feature_level < DBR_FEATURE_DATES) {
        return SQLITE_OK;
    }
    int rc = db->dates_known ? SQLITE_OK : look_at_schema(db);
    *out = db->schema_dates;
    for (size_t i = 0; i < transaction->n_statements; i++) {
        const char *sql = transaction->statements[i].sql;
        if (changes_schema(sql)) {
            struct dbr_schema_dates found;
            dbr_schema_dates(sql, &found);
            *out = found.mode > *out ? found.mode : *out;
        }
    }
    if (*out == DBR_DATES_MODIFIED && feature_level >= DBR_FEATURE_PAGES) {
        *out = DBR_DATES_SQLITE;
    }
    return rc;
}

const char *dbr_dates_refusal(const struct dbr_db *db, const char *sql)
{
    struct dbr_schema_dates found;
    if (db->feature_level < DBR_FEATURE_DATES || !changes_schema(sql)) {
        return NULL;
    }
    dbr_schema_dates(sql, &found);
    if (found.is_current) {
        return "an index or generated column on the current time is not allowed: what it "
               "holds would not be found a moment later";
    }
    if (found.is_local && db->proposes == 0) {
        return "the modifiers 'localtime' and 'utc' are not allowed in tables, indexes "
               "and triggers: replicas may live in different time zones; store UTC, and "
               "convert it in queries";
    }
    /* Where the leader alone runs statements, its time zone will do, but not for what the
     * next leader has to find again. */
    return found.is_local && found.mode != DBR_DATES_OURS
               ? "the modifiers 'localtime' and 'utc' are not allowed in indexes and "
                 "generated columns: the next leader may live in another time zone; "
                 "store UTC, and convert it in queries"
               : NULL;
}
