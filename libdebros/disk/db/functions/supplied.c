/* The results are those of sqlite.org/lang_corefunc.html. */
#include "db/functions/supplied.h"

#include <stdint.h>
#include <string.h>

#include "base/check.h"
#include "db/functions/characters.h"
#include "db/functions/date_call.h"
#include "db/functions/dates.h"
#include "db/functions/extra.h"
#include "db/functions/string_agg.h"
#include "db/functions/work.h"
#include "db/tokenizers.h"
#include "vfs/old_sqlite.h"

#define FLAGS (SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS)

/* The first versions of SQLite that have them. */
enum { HAS_UNHEX = 3041000, HAS_OCTET_LENGTH = 3043000, HAS_CONCAT = 3044000 };

/* ---- concat(), concat_ws(), octet_length() ----------------------------------------- */

static void append(sqlite3_str *out, sqlite3_value *value)
{
    const char *text = (const char *)sqlite3_value_text(value);
    if (text != NULL) {
        sqlite3_str_append(out, text, sqlite3_value_bytes(value));
    }
}

/* `separator` may be NULL. */
static void join(sqlite3_context *context, sqlite3_value *separator, int n,
                 sqlite3_value **values)
{
    sqlite3_str *out = sqlite3_str_new(sqlite3_context_db_handle(context));
    bool is_first = true;
    for (int i = 0; i < n; i++) {
        if (sqlite3_value_type(values[i]) == SQLITE_NULL) {
            continue;
        }
        if (!is_first && separator != NULL) {
            append(out, separator);
        }
        append(out, values[i]);
        is_first = false;
    }
    int rc = sqlite3_str_errcode(out);
    int len = sqlite3_str_length(out);
    char *text = sqlite3_str_finish(out);
    if (rc == SQLITE_OK && text != NULL) {
        sqlite3_result_text(context, text, len, sqlite3_free);
        return;
    }
    sqlite3_free(text);
    if (rc == SQLITE_OK) {
        sqlite3_result_text(context, "", 0, SQLITE_STATIC);
    } else {
        sqlite3_result_error_code(context, rc);
    }
}

static void concat(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    join(context, NULL, argc, argv);
}

static void concat_ws(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    if (argc > 0 && sqlite3_value_type(argv[0]) != SQLITE_NULL) {
        join(context, argv[0], argc - 1, argv + 1);
    }
}

static void octet_length(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    if (sqlite3_value_type(argv[0]) != SQLITE_NULL) {
        sqlite3_result_int(context, sqlite3_value_bytes(argv[0]));
    }
}

/* ---- unhex() ----------------------------------------------------------------------- */

/* -1: it is not a hexadecimal digit. */
static int digit_value(uint8_t c)
{
    int lower = c | 0x20;
    return c >= '0' && c <= '9'           ? c - '0'
           : lower >= 'a' && lower <= 'f' ? lower - 'a' + 10
                                          : -1;
}

static bool contains(const uint8_t *text, size_t len, uint32_t character)
{
    for (const uint8_t *at = text; at < text + len;) {
        if (dbr_character_take(&at) == character) {
            return true;
        }
    }
    return false;
}

/* The number of bytes; -1: it was stopped, or `hex` has something else than pairs of
 * digits, with characters of `ignored` between the pairs. */
static int decode(uint8_t *out, sqlite3_context *context, const uint8_t *hex,
                  const uint8_t *ignored, size_t len)
{
    struct dbr_work *work = sqlite3_user_data(context);
    int n = 0;
    while (*hex != '\0') {
        int high = digit_value(hex[0]);
        int low = digit_value(hex[1]);
        if (high >= 0 && low >= 0) {
            out[n++] = (uint8_t)(high << 4 | low);
            hex += 2;
        } else if (high >= 0 || !contains(ignored, len, dbr_character_take(&hex))) {
            return -1;
        } else if (work != NULL && dbr_work_must_stop(work, len)) {
            sqlite3_result_error_code(context, SQLITE_INTERRUPT);
            return -1;
        }
    }
    return n;
}

static void unhex(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    const uint8_t *hex = sqlite3_value_text(argv[0]);
    const uint8_t *ignored = argc > 1 ? sqlite3_value_text(argv[1]) : (const uint8_t *)"";
    if (hex == NULL || ignored == NULL) {
        return;
    }
    uint8_t *bytes = sqlite3_malloc(sqlite3_value_bytes(argv[0]) / 2 + 1);
    if (bytes == NULL) {
        sqlite3_result_error_nomem(context);
        return;
    }
    size_t len = argc > 1 ? (size_t)sqlite3_value_bytes(argv[1]) : 0;
    int n = decode(bytes, context, hex, ignored, len);
    if (n < 0) {
        sqlite3_free(bytes);
    } else {
        sqlite3_result_blob(context, bytes, n, sqlite3_free);
    }
}

/* ---- Adding them ------------------------------------------------------------------- */

static const struct function {
    const char *name;
    int since;
    int n_args;   /* -1: any number, */
    int min_args; /* from this one on */
    void (*call)(sqlite3_context *, int, sqlite3_value **);
} functions[] = {
    {"concat", HAS_CONCAT, -1, 1, concat},
    {"concat_ws", HAS_CONCAT, -1, 2, concat_ws},
    {"octet_length", HAS_OCTET_LENGTH, 1, 0, octet_length},
    {"unhex", HAS_UNHEX, 1, 0, unhex},
    {"unhex", HAS_UNHEX, 2, 0, unhex},
};

static int set(sqlite3 *sql, const struct function *f, int n_args, bool is_on)
{
    return sqlite3_create_function(sql, f->name, n_args, FLAGS, NULL,
                                   is_on ? f->call : NULL, NULL, NULL);
}

/* A function that was removed for a number of arguments hides the one for any number. So
 * a statement with too few of them fails when it is prepared, as with SQLite's own. */
static int hide_short_calls(sqlite3 *sql, const struct function *f)
{
    int rc = SQLITE_OK;
    for (int n = 0; rc == SQLITE_OK && n < f->min_args; n++) {
        rc = set(sql, f, n, true);
        rc = rc == SQLITE_OK ? set(sql, f, n, false) : rc;
    }
    return rc;
}

bool dbr_supplied_is_needed(void)
{
    return sqlite3_libversion_number() < HAS_CONCAT;
}

int dbr_supplied_switch(sqlite3 *sql, bool is_on)
{
    int version = dbr_sqlite_version(sql);
    int rc = version < HAS_CONCAT ? dbr_string_agg_switch(sql, is_on) : SQLITE_OK;
    for (size_t i = 0; rc == SQLITE_OK && i < DBR_COUNT(functions); i++) {
        const struct function *f = &functions[i];
        if (version < f->since) {
            rc = set(sql, f, f->n_args, is_on);
            rc = rc == SQLITE_OK && is_on ? hide_short_calls(sql, f) : rc;
        }
    }
    return rc;
}

int dbr_supplied_bound_unhex(sqlite3 *sql, struct dbr_work *work)
{
    return sqlite3_create_function(sql, "unhex", 2, FLAGS, work, unhex, NULL, NULL);
}

int dbr_supplied_add(sqlite3 *sql)
{
    int rc = dbr_supplied_switch(sql, true);
    rc = rc == SQLITE_OK ? dbr_extra_switch(sql, NULL, true) : rc;
    rc = rc == SQLITE_OK ? dbr_tokenizers_repair(sql) : rc;
    return rc == SQLITE_OK && dbr_date_lacks_subsec(sql)
               ? dbr_dates_add_subsec(sql, NULL, DBR_DATE_ALL_FORMS)
               : rc;
}
