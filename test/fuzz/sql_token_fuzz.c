/* Texts of statements, as any client sends them: each token lies behind the one before it
 * and within the text, and what decides by tokens comes to an end. */
#include <string.h>

#include "base/alloc.h"
#include "db/pragma.h"
#include "db/functions/schema_dates.h"
#include "fuzz.h"
#include "command/full.h"
#include "command/token.h"
#include "sql/connection_state.h"

static void walk(const char *text, size_t size)
{
    const char *behind = text;
    for (struct dbr_sql_token token = dbr_sql_token(text); token.type != DBR_TOKEN_END;
         token = dbr_sql_token_after(token)) {
        dbr_assert(token.at >= behind && token.len > 0);
        behind = token.at + token.len;
        dbr_assert(behind <= text + size);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = dbr_malloc(size + 1);
    char out[DBR_PRAGMA_SIZE];
    size_t statement = 0;
    int err = 0;
    memcpy(text, data, size);
    text[size] = '\0';
    walk(text, strlen(text));
    (void)debros_sql_is_write(text);
    struct dbr_subsec_forms forms = dbr_schema_subsec(text);
    dbr_assert((forms.certain & ~forms.possible) == 0);
    const char *question = dbr_pragma_question(out, text);
    dbr_assert(question != out || memchr(out, '\0', sizeof(out)) != NULL);
    const debros_statement statements[] = {{.sql = text}, {.sql = text}};
    const struct dbr_sql_transaction transaction = {.statements = statements,
                                                    .n_statements = 2};
    (void)dbr_full_grows(&transaction);
    if (dbr_connection_state_refusal(&transaction, &statement, &err) != NULL) {
        dbr_assert(statement >= 1 && statement <= 2 && err != 0);
    }
    dbr_free(text);
    return 0;
}
