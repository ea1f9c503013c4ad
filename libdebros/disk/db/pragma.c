#include "db/pragma.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "command/token.h"

#define NOTHING "PRAGMA optimize" /* is taken, and gives no row */

/* What SQLite gives for each, as sqlite.org/pragma.html and its own table (pragma.h) say.
 * Settings that are not here give no row with a value, and what holds without one. */
static const struct setting {
    const char *name;
    const char *asked;  /* the text for a PRAGMA without a value; NULL: as it is */
    const char *set;    /* with one; the same */
    const char *column; /* with one: the number itself, in a column of this name */
} settings[] = {
    {"JOURNAL_MODE", NULL, "PRAGMA journal_mode", NULL},
    {"LOCKING_MODE", NULL, "PRAGMA locking_mode", NULL},
    {"SECURE_DELETE", NULL, "PRAGMA secure_delete", NULL},
    {"BUSY_TIMEOUT", NULL, NULL, "timeout"},
    {"MMAP_SIZE", NULL, NULL, "mmap_size"},
    {"JOURNAL_SIZE_LIMIT", NULL, NULL, "journal_size_limit"},
    {"WAL_AUTOCHECKPOINT", NULL, NULL, "wal_autocheckpoint"},
    {"THREADS", NULL, NULL, "threads"},
    {"ANALYSIS_LIMIT", NULL, NULL, "analysis_limit"},
    {"SOFT_HEAP_LIMIT", NULL, NULL, "soft_heap_limit"},
    {"CELL_SIZE_CHECK", NULL, NOTHING, NULL},
    {"TRUSTED_SCHEMA", NULL, NOTHING, NULL},
    {"INCREMENTAL_VACUUM", NOTHING, NOTHING, NULL},
    {"SHRINK_MEMORY", NOTHING, NOTHING, NULL},
    {"WAL_CHECKPOINT", "SELECT 0 AS busy, 0 AS log, 0 AS checkpointed",
     "SELECT 0 AS busy, 0 AS log, 0 AS checkpointed", NULL},
    {"QUERY_ONLY", "SELECT 0 AS query_only", NULL, NULL},
    {"DATABASE_LIST", "SELECT 0 AS seq, 'main' AS name, '' AS file", NULL, NULL},
};

struct dbr_sql_token dbr_pragma_name(const char *sql)
{
    struct dbr_sql_token verb = dbr_sql_token(sql);
    if (!dbr_sql_token_is(verb, "PRAGMA")) {
        return dbr_sql_token("");
    }
    struct dbr_sql_token name = dbr_sql_token_after(verb);
    struct dbr_sql_token dot = dbr_sql_token_after(name); /* main.journal_mode */
    return dbr_sql_token_is_sign(dot, '.') ? dbr_sql_token_after(dot) : name;
}

bool dbr_pragma_asks(const char *sql, const char *name)
{
    struct dbr_sql_token token = dbr_pragma_name(sql);
    return dbr_sql_token_names(token, name) &&
           dbr_sql_token_after(token).type == DBR_TOKEN_END;
}

bool dbr_pragma_has_no_value(const char *sql)
{
    return strncasecmp(dbr_sql_skip_blanks(sql), "PRAGMA", 6) == 0 &&
           strpbrk(sql, "=(") == NULL;
}

const char *dbr_pragma_question(char out[DBR_PRAGMA_SIZE], const char *sql)
{
    struct dbr_sql_token name = dbr_pragma_name(sql);
    if (name.type == DBR_TOKEN_END) {
        return sql;
    }
    struct dbr_sql_token after = dbr_sql_token_after(name);
    bool has_value =
        dbr_sql_token_is_sign(after, '=') || dbr_sql_token_is_sign(after, '(');
    for (size_t i = 0; i < DBR_COUNT(settings); i++) {
        const struct setting *s = &settings[i];
        if (!dbr_sql_token_names(name, s->name)) {
            continue;
        }
        if (has_value && s->column != NULL) {
            struct dbr_sql_token value = dbr_sql_token_after(after);
            bool is_quoted = value.type == DBR_TOKEN_QUOTED;
            int64_t number = strtoll(value.at + is_quoted, NULL, 10);
            (void)snprintf(out, DBR_PRAGMA_SIZE, "SELECT %" PRId64 " AS %s", number,
                           s->column);
            return out;
        }
        const char *text = has_value ? s->set : s->asked;
        return text == NULL ? sql : text;
    }
    return sql;
}
