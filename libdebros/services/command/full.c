#include "command/full.h"

#include <stdio.h>

#include "base/alloc.h"
#include "command/token.h"
#include "command/tx.h"

bool dbr_full_add(struct dbr_full **list, const char *ns, uint64_t size, uint64_t limit)
{
    struct dbr_full *full = dbr_calloc(1, sizeof(*full));
    if (full == NULL) {
        return false;
    }
    *full = (struct dbr_full){.next = *list, .size = size, .limit = limit};
    (void)snprintf(full->ns, sizeof(full->ns), "%s", ns);
    *list = full;
    return true;
}

const struct dbr_full *dbr_full_find(const struct dbr_full *list, const char *ns)
{
    while (list != NULL && strcmp(list->ns, ns) != 0) {
        list = list->next;
    }
    return list;
}

void dbr_full_destroy(struct dbr_full *list)
{
    while (list != NULL) {
        struct dbr_full *next = list->next;
        dbr_free(list);
        list = next;
    }
}

/* ---- Statements ------------------------------------------------------------------ */

/* IF NOT EXISTS is what programs say at each start: mostly it does nothing. */
static bool creates(struct dbr_sql_token token)
{
    bool is_table = false;
    bool may_exist = false;
    bool copies = false;
    for (size_t depth = 0; token.type != DBR_TOKEN_END;
         token = dbr_sql_token_after(token)) {
        depth += dbr_sql_token_is_sign(token, '(') ? 1 : 0;
        depth -= dbr_sql_token_is_sign(token, ')') && depth > 0 ? 1 : 0;
        if (depth == 0) {
            is_table = is_table || dbr_sql_token_is(token, "TABLE");
            may_exist = may_exist || dbr_sql_token_is(token, "EXISTS");
            copies = copies || (is_table && dbr_sql_token_is(token, "AS"));
        }
    }
    return copies || !may_exist;
}

/* As the program debros notes a migration, which may be the one that makes room. */
static bool notes_migration(const char *at)
{
    static const char begin[] = "INSERT INTO debros_migrations(";
    return strncmp(at, begin, sizeof(begin) - 1) == 0;
}

/* Else a full namespace could never be drained. The reserve bounds what a user's table of
 * this name gets. */
static bool acknowledges(struct dbr_sql_token insert)
{
    struct dbr_sql_token name = dbr_sql_token_after(dbr_sql_token_after(insert));
    return dbr_sql_token_names(name, "DEBROS_ACK");
}

static bool grows(const char *sql)
{
    struct dbr_sql_token verb = dbr_sql_verb(sql);
    if (dbr_sql_token_is(verb, "CREATE")) {
        return creates(verb);
    }
    return (dbr_sql_token_is(verb, "INSERT") && !notes_migration(verb.at) &&
            !acknowledges(verb)) ||
           dbr_sql_token_is(verb, "REPLACE") || dbr_sql_token_is(verb, "UPDATE");
}

bool dbr_full_grows(const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; i < transaction->n_statements; i++) {
        const debros_statement *statement = &transaction->statements[i];
        if (grows(statement->sql) || dbr_tx_commits_open_trial(statement) ||
            dbr_command_is(statement, DBR_CMD_STREAM_APPEND)) {
            return true;
        }
    }
    return false;
}

/* ---- Keys ------------------------------------------------------------------------ */

#define SHORT_TTL_MS   3600000
#define LOCK_PREFIX    "_lock/"
#define LOCK_VALUE_MAX 128u /* bytes that name the holder */

/* NULL: the command has no such parameter, or it is left out. */
static const debros_value *param(const debros_statement *s, enum dbr_param which)
{
    size_t at = dbr_command_place(dbr_command_of(s), which);
    return at < s->n_params && s->params[at].type != DEBROS_NULL ? &s->params[at] : NULL;
}

static bool stores_key(const debros_statement *s)
{
    const debros_value *ttl = param(s, DBR_PARAM_TTL);
    return (dbr_command_of(s)->stores || dbr_command_is(s, DBR_CMD_KV_TOUCH)) &&
           (ttl == NULL || ttl->as.integer > SHORT_TTL_MS);
}

static bool takes_lock(const debros_statement *s)
{
    const debros_value *value = param(s, DBR_PARAM_VALUE);
    return dbr_command_is(s, DBR_CMD_KV_CREATE_TTL) && value != NULL &&
           value->as.bytes.len <= LOCK_VALUE_MAX;
}

static bool renews_lock(const debros_statement *s)
{
    return dbr_command_is(s, DBR_CMD_KV_TOUCH) && param(s, DBR_PARAM_TTL) != NULL &&
           param(s, DBR_PARAM_VERSION) != NULL;
}

/* As cpp/ takes and renews the lock NAME: the key _lock/NAME, and mostly NAME too. */
static bool is_lock(const struct dbr_sql_transaction *t)
{
    size_t len = sizeof(LOCK_PREFIX) - 1;
    const debros_statement *s = t->statements;
    const debros_value *key = t->n_statements == 0 ? NULL : param(s, DBR_PARAM_KEY);
    if (key == NULL || t->n_statements > 2 || key->as.bytes.len <= len ||
        memcmp(key->as.bytes.data, LOCK_PREFIX, len) != 0) {
        return false;
    }
    const debros_statement *last = &s[t->n_statements - 1];
    const debros_value *name = param(last, DBR_PARAM_KEY);
    bool is_one_lock =
        last == s ||
        (name != NULL &&
         dbr_bytes_equal(name->as.bytes, dbr_bytes(key->as.bytes.data + len,
                                                   key->as.bytes.len - len)));
    return is_one_lock &&
           ((takes_lock(s) && takes_lock(last)) || (renews_lock(s) && renews_lock(last)));
}

bool dbr_full_stores_keys(const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; i < transaction->n_statements; i++) {
        if (stores_key(&transaction->statements[i])) {
            return !is_lock(transaction);
        }
    }
    return false;
}

static enum dbr_full_use use_of(const debros_statement *s)
{
    if (!dbr_command_is_kv(dbr_command_type(s->sql))) {
        return DBR_FULL_STATEMENTS;
    }
    if (takes_lock(s)) {
        return DBR_FULL_LOCK;
    }
    return dbr_command_of(s)->stores ? DBR_FULL_KEYS : DBR_FULL_NOTHING;
}

enum dbr_full_use dbr_full_use_of(const struct dbr_sql_transaction *transaction)
{
    enum dbr_full_use most = DBR_FULL_NOTHING;
    for (size_t i = 0; i < transaction->n_statements; i++) {
        enum dbr_full_use use = use_of(&transaction->statements[i]);
        if (use == DBR_FULL_KEYS || (use == DBR_FULL_LOCK && i > 1)) {
            return DBR_FULL_KEYS;
        }
        most = use > most ? use : most;
    }
    return most;
}
