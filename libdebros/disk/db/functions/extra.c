#include "db/functions/extra.h"

#include <string.h>

#include "base/check.h"
#include "command/token.h"
#include "crypto/digest.h"
#include "db/functions/variance.h"

/* The bytes of a blob, or the text of another value. False: the result is set. */
static bool read_bytes(debros_bytes *out, sqlite3_context *context, sqlite3_value *value)
{
    int type = sqlite3_value_type(value);
    if (type == SQLITE_NULL) {
        return false;
    }
    const void *data =
        type == SQLITE_BLOB ? sqlite3_value_blob(value) : sqlite3_value_text(value);
    size_t len = (size_t)sqlite3_value_bytes(value);
    if (data == NULL && (type != SQLITE_BLOB || len > 0)) {
        sqlite3_result_error_nomem(context);
        return false;
    }
    *out = dbr_bytes(data, len);
    return true;
}

/* Characters of a text, as length() counts them, or bytes of a blob. */
static void reverse(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    bool is_blob = sqlite3_value_type(argv[0]) == SQLITE_BLOB;
    debros_bytes in;
    if (!read_bytes(&in, context, argv[0])) {
        return;
    }
    uint8_t *out = sqlite3_malloc64(in.len + 1);
    if (out == NULL) {
        sqlite3_result_error_nomem(context);
        return;
    }
    for (size_t at = 0, end = 1; at < in.len; at = end++) {
        while (!is_blob && in.data[at] >= 0xc0 && end < in.len &&
               (in.data[end] & 0xc0) == 0x80) {
            end++;
        }
        for (size_t i = at; i < end; i++) {
            out[in.len - end + i - at] = in.data[i];
        }
    }
    if (is_blob) {
        sqlite3_result_blob(context, out, (int)in.len, sqlite3_free);
    } else {
        sqlite3_result_text(context, (char *)out, (int)in.len, sqlite3_free);
    }
}

static const struct scalar {
    const char *name;
    bool is_digest;
    enum dbr_digest digest;
} scalars[] = {
    {"REVERSE"},
    {"MD5", true, DBR_DIGEST_MD5},
    {"SHA1", true, DBR_DIGEST_SHA1},
    {"SHA224", true, DBR_DIGEST_SHA224},
    {"SHA256", true, DBR_DIGEST_SHA256},
    {"SHA384", true, DBR_DIGEST_SHA384},
    {"SHA512", true, DBR_DIGEST_SHA512},
};

static void hex_digest(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    static const char digits[] = "0123456789abcdef";
    const struct scalar *scalar = sqlite3_user_data(context);
    uint8_t digest[DBR_DIGEST_MAX_SIZE];
    char hex[2 * DBR_DIGEST_MAX_SIZE];
    debros_bytes in;
    if (!read_bytes(&in, context, argv[0])) {
        return;
    }
    size_t size = dbr_digest(digest, scalar->digest, in);
    for (size_t i = 0; i < size; i++) {
        hex[2 * i] = digits[digest[i] >> 4];
        hex[2 * i + 1] = digits[digest[i] & 15];
    }
    sqlite3_result_text(context, hex, 2 * (int)size, SQLITE_TRANSIENT);
}

int dbr_extra_switch(sqlite3 *sql, const struct dbr_regexp_progress *progress, bool is_on)
{
    int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
    int rc = dbr_regexp_switch(sql, progress, is_on);
    for (size_t i = 0; rc == SQLITE_OK && i < DBR_COUNT(scalars); i++) {
        const struct scalar *s = &scalars[i];
        rc = sqlite3_create_function(sql, s->name, 1, flags, (void *)s,
                                     !is_on         ? NULL
                                     : s->is_digest ? hex_digest
                                                    : reverse,
                                     NULL, NULL);
    }
    return rc == SQLITE_OK ? dbr_variance_switch(sql, is_on) : rc;
}

/* ---- In the schema ----------------------------------------------------------------- */

static const char *function_named(struct dbr_sql_token name)
{
    for (size_t i = 0; i < DBR_COUNT(scalars); i++) {
        if (dbr_sql_token_names(name, scalars[i].name)) {
            return scalars[i].name;
        }
    }
    return dbr_sql_token_names(name, "REGEXP") ? "REGEXP" : NULL;
}

/* Behind these, a name with a bracket is a table or view with its columns. */
static bool precedes_table(struct dbr_sql_token token)
{
    static const char *const words[] = {"TABLE", "VIEW", "EXISTS",    "ON",
                                        "INTO",  "WITH", "RECURSIVE", "REFERENCES"};
    for (size_t i = 0; i < DBR_COUNT(words); i++) {
        if (dbr_sql_token_is(token, words[i])) {
            return true;
        }
    }
    return dbr_sql_token_is_sign(token, '.');
}

const char *dbr_extra_in_schema(const char *statement)
{
    struct dbr_sql_token before = dbr_sql_token(statement);
    if (!dbr_sql_token_is(before, "CREATE") && !dbr_sql_token_is(before, "ALTER")) {
        return NULL;
    }
    struct dbr_sql_token token = dbr_sql_token_after(before);
    while (token.type != DBR_TOKEN_END) {
        struct dbr_sql_token next = dbr_sql_token_after(token);
        bool is_call = dbr_sql_token_is_sign(next, '(') && !precedes_table(before);
        bool is_operator = dbr_sql_token_is(token, "REGEXP") && *next.at == '\'';
        const char *name = is_call || is_operator ? function_named(token) : NULL;
        if (name != NULL) {
            return name;
        }
        before = token;
        token = next;
    }
    return NULL;
}
