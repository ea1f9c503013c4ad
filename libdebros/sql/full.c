#include "sql/full.h"

#include <stdio.h>

#include "base/alloc.h"
#include "sql/token.h"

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

static bool grows(const char *sql)
{
    struct dbr_sql_token verb = dbr_sql_verb(sql);
    if (dbr_sql_token_is(verb, "CREATE")) {
        return creates(verb);
    }
    return (dbr_sql_token_is(verb, "INSERT") && !notes_migration(verb.at)) ||
           dbr_sql_token_is(verb, "REPLACE") || dbr_sql_token_is(verb, "UPDATE");
}

bool dbr_full_grows(const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; i < transaction->n_statements; i++) {
        if (grows(transaction->statements[i].sql)) {
            return true;
        }
    }
    return false;
}

static bool stores_key(const debros_statement *s)
{
    enum { TTL_PARAM = 2, SHORT_TTL_MS = 3600000 };
    switch (dbr_opcode_of(s->sql)) {
    case DBR_OP_PUT:
    case DBR_OP_CREATE:
    case DBR_OP_CAS:
    case DBR_OP_ADD:
        return true;
    case DBR_OP_PUT_TTL:
    case DBR_OP_CREATE_TTL:
    case DBR_OP_CAS_TTL:
        return s->n_params <= TTL_PARAM || s->params[TTL_PARAM].type != DEBROS_INTEGER ||
               s->params[TTL_PARAM].as.integer > SHORT_TTL_MS;
    default:
        return false;
    }
}

bool dbr_full_stores_keys(const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; i < transaction->n_statements; i++) {
        if (stores_key(&transaction->statements[i])) {
            return true;
        }
    }
    return false;
}
