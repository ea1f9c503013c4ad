#include "sql/connection_state.h"

#include <string.h>

#include "command/token.h"
#include "command/writes.h"
#include "sql/internal.h"

/* ---- Objects in temp ------------------------------------------------------------- */

/* An interactive transaction may have what db/temp.c removes at its end. */
static const char *temp_refusal(const struct dbr_sql_transaction *transaction,
                                struct dbr_sql_token verb)
{
    if (!dbr_sql_is_in_temp(verb)) {
        return NULL;
    }
    /* Readers answer PRAGMA temp.table_info(t), and a transaction replays its reads. */
    if (dbr_sql_token_is(verb, "PRAGMA") && !dbr_pragma_stores_number(verb)) {
        return NULL;
    }
    struct dbr_sql_token kind = dbr_sql_token_after(verb);
    if (dbr_sql_token_is(kind, "TEMP") || dbr_sql_token_is(kind, "TEMPORARY")) {
        kind = dbr_sql_token_after(kind);
    }
    if (dbr_sql_token_is(verb, "PRAGMA") || dbr_sql_token_is(kind, "TRIGGER") ||
        dbr_sql_token_is(kind, "VIRTUAL")) {
        return "TEMP is not allowed for triggers, virtual tables and settings";
    }
    enum dbr_tx_step step = dbr_tx_step_of(transaction->statements);
    return step == DBR_TX_TRY || step == DBR_TX_COMMIT
               ? NULL
               : "TEMP is not allowed here: use an interactive transaction";
}

/* ---- Functions that tell of earlier writes ---------------------------------------- */

/* Whether it is a call that has nothing to tell. */
static bool is_empty_call(struct dbr_sql_token name, const struct dbr_earlier *earlier)
{
    bool is_id = dbr_sql_token_is(name, "LAST_INSERT_ROWID");
    bool is_count = dbr_sql_token_is(name, "CHANGES") ||
                    (dbr_sql_token_is(name, "TOTAL_CHANGES") && !earlier->is_interactive);
    if (!(is_id && !earlier->inserts) && !(is_count && !earlier->writes)) {
        return false;
    }
    struct dbr_sql_token open = dbr_sql_token_after(name);
    return dbr_sql_token_is_sign(open, '(') &&
           dbr_sql_token_is_sign(dbr_sql_token_after(open), ')');
}

/* False: each bracket has a name or a parameter behind it. This costs much less than to
 * read the tokens, and is enough for most statements. */
static bool may_have_empty_call(const char *text)
{
    for (const char *at = strchr(text, '('); at != NULL; at = strchr(at + 1, '(')) {
        bool is_letter = (at[1] | 0x20) >= 'a' && (at[1] | 0x20) <= 'z';
        if (!is_letter && at[1] != '?' && at[1] != ':' && at[1] != '$' && at[1] != '"') {
            return true;
        }
    }
    return false;
}

/* In an INSERT, later rows and RETURNING know the id of the statement's own rows. */
static bool asks_too_early(struct dbr_sql_token verb, const struct dbr_earlier *earlier)
{
    struct dbr_earlier known = *earlier;
    bool inserts = false;
    bool has_values = false;
    size_t depth = 0;
    for (struct dbr_sql_token token = verb; token.type != DBR_TOKEN_END;
         token = dbr_sql_token_after(token)) {
        depth += dbr_sql_token_is_sign(token, '(') ? 1 : 0;
        depth -= dbr_sql_token_is_sign(token, ')') && depth > 0 ? 1 : 0;
        if (depth == 0) {
            inserts = inserts || dbr_sql_token_is(token, "INTO");
            has_values = dbr_sql_token_is(token, "VALUES") ||
                         (has_values && !dbr_sql_token_is(token, "ON"));
            bool is_behind = dbr_sql_token_is(token, "RETURNING") ||
                             (has_values && dbr_sql_token_is_sign(token, ','));
            known.inserts = known.inserts || (inserts && is_behind);
        }
        if (token.type == DBR_TOKEN_WORD && is_empty_call(token, &known)) {
            return true;
        }
    }
    return false;
}

/* SQLite's authorizer sees neither the new name of a table nor the parent of a foreign
 * key. With either one, a user's trigger would run within a statement of the store. */
static bool names_store_table(struct dbr_sql_token verb)
{
    static const char prefix[] = "_DEBROS_";
    if (!dbr_sql_token_is(verb, "ALTER") && !dbr_sql_token_is(verb, "CREATE")) {
        return false;
    }
    for (struct dbr_sql_token t = verb; t.type != DBR_TOKEN_END;
         t = dbr_sql_token_after(t)) {
        if (!dbr_sql_token_is(t, "TO") && !dbr_sql_token_is(t, "REFERENCES")) {
            continue;
        }
        struct dbr_sql_token name = dbr_sql_token_after(t);
        size_t quote = name.type == DBR_TOKEN_QUOTED;
        struct dbr_sql_token start = {DBR_TOKEN_WORD, name.at + quote,
                                      sizeof(prefix) - 1};
        if (name.len >= quote + start.len && dbr_sql_token_is(start, prefix)) {
            return true;
        }
    }
    return false;
}

static void note(struct dbr_earlier *earlier, struct dbr_sql_token verb)
{
    bool inserts = dbr_sql_token_is(verb, "INSERT") || dbr_sql_token_is(verb, "REPLACE");
    earlier->inserts = earlier->inserts || inserts;
    earlier->writes = earlier->writes || inserts || dbr_sql_token_is(verb, "UPDATE") ||
                      dbr_sql_token_is(verb, "DELETE");
}

/* A trigger, a view or a default; not CREATE TABLE ... AS. */
static bool runs_later(struct dbr_sql_token token)
{
    if (!dbr_sql_token_is(token, "CREATE")) {
        return false;
    }
    bool is_table = false;
    while (token.type != DBR_TOKEN_END && !dbr_sql_token_is_sign(token, '(') &&
           !dbr_sql_token_is(token, "AS")) {
        is_table = is_table || dbr_sql_token_is(token, "TABLE");
        token = dbr_sql_token_after(token);
    }
    return !is_table || !dbr_sql_token_is(token, "AS");
}

static bool lacks_earlier(const struct dbr_earlier *earlier, const char *text)
{
    if ((earlier->inserts && earlier->writes) || !may_have_empty_call(text)) {
        return false;
    }
    struct dbr_sql_token first = dbr_sql_token(text);
    return !runs_later(first) && asks_too_early(first, earlier);
}

size_t dbr_earlier_follow(struct dbr_earlier *earlier, const debros_statement *statements,
                          size_t n)
{
    earlier->is_interactive = true;
    for (size_t i = 0; i < n && !earlier->inserts; i++) {
        if (lacks_earlier(earlier, statements[i].sql)) {
            return i + 1;
        }
        note(earlier, dbr_sql_verb(statements[i].sql));
    }
    return 0;
}

const char *dbr_connection_state_refusal(const struct dbr_sql_transaction *transaction,
                                         size_t *statement, int *err)
{
    struct dbr_earlier earlier = {0};
    const char *passed = NULL; /* the SQL before this one */
    for (size_t i = 0; i < transaction->n_statements; i++) {
        const char *text = transaction->statements[i].sql;
        *statement = i + 1;
        if (dbr_command_type(text) != DBR_CMD_SQL) {
            if (dbr_tx_step_of(&transaction->statements[i]) != DBR_TX_NONE) {
                earlier.inserts = earlier.writes = true; /* the caller has checked it */
            }
            continue;
        }
        if (passed != NULL && strcmp(text, passed) == 0) {
            continue; /* `earlier` has only grown since */
        }
        passed = text;
        struct dbr_sql_token verb = dbr_sql_verb(text);
        const char *why = temp_refusal(transaction, verb);
        if (why != NULL) {
            *err = DEBROS_EACCES;
            return why;
        }
        if (names_store_table(verb)) {
            *err = DEBROS_EACCES;
            return "names that begin with _debros_ are the store's";
        }
        if (lacks_earlier(&earlier, text)) {
            *err = DEBROS_ESQL;
            return DBR_SQL_NO_EARLIER_WRITE;
        }
        note(&earlier, verb);
    }
    return NULL;
}

bool dbr_sql_refuse_connection_state(struct dbr_sql *sql, struct dbr_pending *p,
                                     dbr_time now)
{
    size_t statement = 0;
    int err = 0;
    const char *why =
        p->internal ? NULL
                    : dbr_connection_state_refusal(&p->transaction, &statement, &err);
    if (why == NULL) {
        return false;
    }
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL) {
        (void)dbr_sql_reply_fail(reply, err, "statement %zu: %s", statement, why);
        reply->reason = err == DEBROS_EACCES ? DBR_SQLITE_AUTH : DBR_SQLITE_ERROR;
        reply->failed = statement;
    }
    dbr_sql_finish(sql, p, reply, now);
    return true;
}
