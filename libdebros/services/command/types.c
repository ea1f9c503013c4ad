#include "command/types.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/alloc.h"
#include "base/exhaustion.h"
#include "base/text.h"

#define DETAIL_MAX 1024
#define TRANSACTION_HEAD 64u /* its key, its namespace and its caller */
#define FIELD_HEAD       4u  /* tags and lengths */

size_t dbr_sql_transaction_size(const struct dbr_sql_transaction *transaction)
{
    size_t size = TRANSACTION_HEAD;
    for (size_t i = 0; i < transaction->n_statements; i++) {
        const debros_statement *statement = &transaction->statements[i];
        size += FIELD_HEAD + strlen(statement->sql);
        for (size_t k = 0; k < statement->n_params; k++) {
            const debros_value *value = &statement->params[k];
            bool has_bytes = value->type == DEBROS_TEXT || value->type == DEBROS_BLOB;
            size += FIELD_HEAD + (has_bytes ? value->as.bytes.len : 0);
        }
    }
    return size;
}

bool dbr_sql_needs_clock(const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; i < transaction->n_statements; i++) {
        if (dbr_command_of(&transaction->statements[i])->needs_clock) {
            return true;
        }
    }
    return false;
}

struct dbr_sql_reply *dbr_sql_reply_create(void)
{
    struct dbr_sql_reply *reply = dbr_calloc(1, sizeof(*reply));
    if (reply != NULL) {
        dbr_arena_init(&reply->arena, 0);
        reply->detail = "";
    }
    return reply;
}

void dbr_sql_reply_destroy(struct dbr_sql_reply *reply)
{
    if (reply != NULL) {
        dbr_arena_finish(&reply->arena);
        dbr_free(reply);
    }
}

int dbr_sql_reply_fail(struct dbr_sql_reply *reply, int err, const char *format, ...)
{
    char text[DETAIL_MAX];
    va_list args;
    va_start(args, format);
    size_t len = dbr_text_format(text, sizeof(text), format, args);
    va_end(args);
    const char *detail = dbr_arena_strndup(&reply->arena, text, len);
    reply->status = dbr_public_status(err);
    reply->reason = 0;
    reply->detail = detail == NULL ? "" : detail;
    reply->results = NULL;
    reply->n_results = 0;
    return err;
}

bool dbr_sql_value_keep(struct dbr_arena *arena, debros_value *value)
{
    if (value->type != DEBROS_TEXT && value->type != DEBROS_BLOB) {
        return true;
    }
    debros_bytes *bytes = &value->as.bytes;
    bytes->data = dbr_arena_memdup(arena, bytes->data, bytes->len);
    return bytes->data != NULL;
}

static bool copy_params(struct dbr_arena *arena, debros_statement *to,
                        const debros_statement *from)
{
    to->n_params = from->n_params;
    if (from->n_params == 0) {
        return true;
    }
    debros_value *params = dbr_arena_calloc(arena, from->n_params, sizeof(*params));
    if (params == NULL) {
        return false;
    }
    for (size_t i = 0; i < from->n_params; i++) {
        params[i] = from->params[i];
        if (!dbr_sql_value_keep(arena, &params[i])) {
            return false;
        }
    }
    to->params = params;
    return true;
}

bool dbr_sql_statement_copy(struct dbr_arena *arena, debros_statement *to,
                            const debros_statement *from)
{
    bool is_command = dbr_command_type(from->sql) > DBR_CMD_UNKNOWN;
    to->sql = is_command ? from->sql : dbr_arena_strdup(arena, from->sql);
    return to->sql != NULL && copy_params(arena, to, from);
}
