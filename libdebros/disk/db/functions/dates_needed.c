/* Which date functions a connection has: those that its schema needs, at the level of the
 * entry that runs. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "command/token.h"
#include "db/functions/date_call.h"
#include "db/functions/dates.h"
#include "db/db.h"
#include "command/types.h"

/* An index that was made when nobody looked; the first one has its name kept. */
static void note_fault(struct dbr_db *db, const char *type, const char *name)
{
    if (db->dates_fault[0] == '\0') {
        (void)snprintf(db->dates_fault, sizeof(db->dates_fault), "%.10s %.100s", type,
                       name);
    }
}

static void add_needs(struct dbr_dates_set *set, const struct dbr_schema_dates *found)
{
    set->mode = found->mode > set->mode ? found->mode : set->mode;
    set->kept |= found->kept;
}

static int look_at_schema(struct dbr_db *db, uint32_t feature_level)
{
    static const char text[] =
        "SELECT type, name, sql FROM sqlite_schema WHERE sql IS NOT NULL";
    sqlite3_stmt *stmt = NULL;
    db->schema_dates = DBR_DATES_FIRST_SET;
    db->dates_fault[0] = '\0';
    db->has_virtual_table = false;
    db->trusted = true;
    int rc = sqlite3_prepare_v2(db->sql, text, -1, &stmt, NULL);
    while (rc == SQLITE_OK && (rc = sqlite3_step(stmt)) == SQLITE_ROW) {
        struct dbr_schema_dates found;
        const char *sql = (const char *)sqlite3_column_text(stmt, 2);
        rc = sql == NULL ? SQLITE_NOMEM : SQLITE_OK;
        if (rc == SQLITE_OK) {
            dbr_schema_dates(sql, feature_level, &found);
            add_needs(&db->schema_dates, &found);
            db->has_virtual_table =
                db->has_virtual_table || strncasecmp(sql, "CREATE VIRTUAL", 14) == 0;
            if (dbr_date_lacks_subsec(db->sql)) {
                struct dbr_subsec_forms forms = dbr_schema_subsec(sql);
                db->schema_dates.subsec |=
                    db->kind == DBR_DB_READER ? forms.possible : forms.certain;
            }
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
    const char *word = dbr_sql_token(sql).at;
    return strncasecmp(word, "CREATE", 6) == 0 || strncasecmp(word, "ALTER", 5) == 0;
}

/* A parameter 'subsec' may be for any form. */
static unsigned forms_of_params(const debros_statement *statement)
{
    for (size_t i = 0; i < statement->n_params; i++) {
        const debros_value *value = &statement->params[i];
        char text[sizeof("subsecond")] = "";
        if (value->type == DEBROS_TEXT && value->as.bytes.len >= strlen("subsec") &&
            value->as.bytes.len < sizeof(text)) {
            memcpy(text, value->as.bytes.data, value->as.bytes.len);
        }
        if (dbr_date_is_subsec(text)) {
            return DBR_DATE_ALL_FORMS;
        }
    }
    return 0;
}

static unsigned subsec_forms(const struct dbr_sql_transaction *transaction)
{
    unsigned forms = 0;
    for (size_t i = 0; i < transaction->n_statements; i++) {
        const debros_statement *statement = &transaction->statements[i];
        forms |= dbr_schema_subsec(statement->sql).certain | forms_of_params(statement);
    }
    return forms;
}

int dbr_dates_needed(struct dbr_db *db, uint32_t feature_level,
                     const struct dbr_sql_transaction *transaction,
                     struct dbr_dates_set *out)
{
    *out = DBR_DATES_FIRST_SET;
    if (!dbr_level_checks_dates(feature_level)) {
        return SQLITE_OK;
    }
    int rc = db->dates_known ? SQLITE_OK : look_at_schema(db, feature_level);
    *out = db->schema_dates;
    for (size_t i = 0; i < transaction->n_statements; i++) {
        const char *sql = transaction->statements[i].sql;
        if (changes_schema(sql)) {
            struct dbr_schema_dates found;
            dbr_schema_dates(sql, feature_level, &found);
            add_needs(out, &found);
        }
    }
    if (out->mode == DBR_DATES_MODIFIED && dbr_level_runs_only_on_leader(feature_level)) {
        out->mode = DBR_DATES_SQLITE;
    }
    if (!dbr_level_runs_only_on_leader(feature_level) ||
        !dbr_date_lacks_subsec(db->sql)) {
        out->kept = 0;
    }
    out->subsec =
        out->kept == 0 ? 0 : (out->subsec | subsec_forms(transaction)) & out->kept;
    return rc;
}

const char *dbr_dates_refusal(const struct dbr_db *db, const char *sql)
{
    struct dbr_schema_dates found;
    if (!dbr_level_checks_dates(db->feature_level) || !changes_schema(sql)) {
        return NULL;
    }
    dbr_schema_dates(sql, db->feature_level, &found);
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
    return found.keeps_local
               ? "the modifiers 'localtime' and 'utc' are not allowed in indexes and "
                 "generated columns: the next leader may live in another time zone; "
                 "store UTC, and convert it in queries"
               : NULL;
}

/* ---- Readers ----------------------------------------------------------------------- */

static bool may_need_subsec(const struct dbr_db *db)
{
    return db->kind == DBR_DB_READER && dbr_date_lacks_subsec(db->sql);
}

static int supply(struct dbr_db *db, unsigned forms)
{
    forms &= ~db->subsec_forms;
    if (forms == 0) {
        return SQLITE_OK;
    }
    dbr_db_clear_cache(db); /* its statements call SQLite's functions */
    int rc = dbr_dates_add_subsec(db->sql, dbr_vfs_reader(db->vfs), forms);
    db->subsec_forms |= rc == SQLITE_OK ? forms : 0;
    return rc;
}

int dbr_dates_read_schema(struct dbr_db *db)
{
    if (db->dates_known || !may_need_subsec(db)) {
        return SQLITE_OK;
    }
    int rc = look_at_schema(db, db->feature_level);
    rc = rc == SQLITE_OK ? supply(db, db->schema_dates.subsec) : rc;
    db->dates_known = rc == SQLITE_OK;
    return rc;
}

int dbr_dates_read_text(struct dbr_db *db, const char *sql)
{
    return may_need_subsec(db) ? supply(db, dbr_schema_subsec(sql).possible) : SQLITE_OK;
}

int dbr_dates_read_params(struct dbr_db *db, const debros_statement *statement)
{
    return may_need_subsec(db) ? supply(db, forms_of_params(statement)) : SQLITE_OK;
}
