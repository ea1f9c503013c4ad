#include "db/functions/substrings.h"

#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "db/functions/characters.h"
#include "os/search.h"
#include "vfs/old_sqlite.h"

#define FLAGS (SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS)
/* dbr_search() takes linear time, but it first makes a table. */
#define SHORT_NEEDLE 16U

/* True: the result is set. */
static bool is_stopped(sqlite3_context *context, size_t amount)
{
    bool stops = dbr_work_must_stop(sqlite3_user_data(context), amount);
    if (stops) {
        sqlite3_result_error_code(context, SQLITE_INTERRUPT);
    }
    return stops;
}

/* False: it is NULL, or SQLite has noted that memory is short. */
static bool read_text(debros_bytes *out, sqlite3_value *value)
{
    out->data = sqlite3_value_text(value);
    out->len = (size_t)sqlite3_value_bytes(value);
    return out->data != NULL;
}

/* The first place from `at` on, or text.len. `needle` is not empty. */
static inline size_t find(debros_bytes text, size_t at, debros_bytes needle)
{
    for (; text.len - at >= needle.len; at++) {
        const uint8_t *found =
            needle.len > SHORT_NEEDLE
                ? dbr_search(dbr_bytes(text.data + at, text.len - at), needle)
                : memchr(text.data + at, needle.data[0], text.len - at - needle.len + 1);
        if (found == NULL) {
            break;
        }
        at = (size_t)(found - text.data);
        if (needle.len == 1 ||
            (found[1] == needle.data[1] && memcmp(found, needle.data, needle.len) == 0)) {
            return at;
        }
    }
    return text.len;
}

/* ---- instr() ----------------------------------------------------------------------- */

/* The number of the character at this byte; 0: the byte is within one. */
static size_t number_at(const uint8_t *text, size_t at)
{
    size_t number = 1;
    for (size_t i = 1; i <= at; i++) {
        number += !dbr_character_continues(text[i]);
    }
    return at > 0 && dbr_character_continues(text[at]) ? 0 : number;
}

static void instr(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    debros_bytes args[2];
    bool has_text = false;
    for (int i = 0; i < 2; i++) {
        int type = sqlite3_value_type(argv[i]);
        args[i].len = (size_t)sqlite3_value_bytes(argv[i]);
        args[i].data = sqlite3_value_blob(argv[i]);
        has_text = has_text || type != SQLITE_BLOB;
        if (type == SQLITE_NULL || (args[i].data == NULL && args[i].len > 0)) {
            return;
        }
    }
    size_t at = args[1].len == 0 ? 0 : find(args[0], 0, args[1]);
    size_t number = args[1].len == 0    ? 1
                    : at == args[0].len ? 0
                    : has_text          ? number_at(args[0].data, at)
                                        : at + 1;
    if (!is_stopped(context, at)) {
        sqlite3_result_int(context, (int)number);
    }
}

/* ---- replace() --------------------------------------------------------------------- */

/* At least the bytes of the result. They are counted only if they can be many. */
static uint64_t room_for(debros_bytes text, debros_bytes old, debros_bytes by)
{
    uint64_t growth = by.len > old.len ? by.len - old.len : 0;
    uint64_t size = text.len;
    if (growth * text.len <= UINT16_MAX) {
        return size + growth * text.len;
    }
    for (size_t at = 0; (at = find(text, at, old)) < text.len; at += old.len) {
        size += growth;
    }
    return size;
}

static void replace_all(sqlite3_context *context, debros_bytes text, debros_bytes old,
                        debros_bytes by)
{
    int max = sqlite3_limit(sqlite3_context_db_handle(context), SQLITE_LIMIT_LENGTH, -1);
    uint64_t room = room_for(text, old, by);
    if (room > (uint64_t)max) {
        sqlite3_result_error_toobig(context);
        return;
    }
    char *out = sqlite3_malloc64(room + 1);
    if (out == NULL) {
        sqlite3_result_error_nomem(context);
        return;
    }
    size_t len = 0;
    for (size_t from = 0; from < text.len;) {
        size_t at = find(text, from, old);
        memcpy(out + len, text.data + from, at - from);
        len += at - from;
        if (at < text.len) {
            memcpy(out + len, by.data, by.len);
            len += by.len;
        }
        from = at + old.len;
    }
    out[len] = '\0';
    sqlite3_result_text(context, out, (int)len, sqlite3_free);
}

static void replace_with(sqlite3_context *context, sqlite3_value **argv, bool keeps_type)
{
    debros_bytes text;
    debros_bytes old;
    debros_bytes by;
    if (!read_text(&text, argv[0]) || !read_text(&old, argv[1])) {
        return;
    }
    if (old.data[0] == '\0' && keeps_type) {
        sqlite3_result_value(context, argv[0]);
    } else if (old.data[0] == '\0') {
        sqlite3_result_text(context, (const char *)text.data, (int)text.len,
                            SQLITE_TRANSIENT);
    } else if (read_text(&by, argv[2]) && !is_stopped(context, text.len)) {
        replace_all(context, text, old, by);
    }
}

static void replace(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    replace_with(context, argv, false);
}

/* With nothing to replace, an older SQLite returns a number as a number. */
static void older_replace(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    replace_with(context, argv, true);
}

/* ---- trim() ------------------------------------------------------------------------ */

/* Removes the characters of `set` from one side. False: the result is set. */
static bool cut(debros_bytes *text, sqlite3_context *context, const uint8_t *set,
                bool is_left)
{
    struct dbr_work *work = sqlite3_user_data(context);
    for (const uint8_t *at = set; *at != '\0';) {
        size_t size = dbr_character_size(at);
        size_t edge = is_left ? 0 : text->len - size;
        if (size <= text->len && text->data[edge] == *at &&
            (size == 1 || memcmp(text->data + edge, at, size) == 0)) {
            *text = dbr_bytes(text->data + (is_left ? size : 0), text->len - size);
            at = set;
        } else {
            at += size;
        }
        if (dbr_work_must_stop(work, size)) {
            sqlite3_result_error_code(context, SQLITE_INTERRUPT);
            return false;
        }
    }
    return true;
}

static void trim_sides(sqlite3_context *context, sqlite3_value **argv, bool left,
                       bool right)
{
    debros_bytes text;
    const uint8_t *set = read_text(&text, argv[0]) ? sqlite3_value_text(argv[1]) : NULL;
    if (set != NULL && (!left || cut(&text, context, set, true)) &&
        (!right || cut(&text, context, set, false))) {
        sqlite3_result_text(context, (const char *)text.data, (int)text.len,
                            SQLITE_TRANSIENT);
    }
}

static void trim(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    trim_sides(context, argv, true, true);
}

static void ltrim(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    trim_sides(context, argv, true, false);
}

static void rtrim(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    trim_sides(context, argv, false, true);
}

/* ---- Adding them ------------------------------------------------------------------- */

int dbr_substrings_add(sqlite3 *sql, struct dbr_work *work)
{
    sqlite3_stmt *stmt = NULL;
    /* Later versions are not asked, because their SELECT reads the schema. */
    int rc = dbr_sqlite_version(sql) < 3047000
                 ? sqlite3_prepare_v2(sql, "SELECT replace(0, '', '')", -1, &stmt, NULL)
                 : SQLITE_OK;
    bool is_older = stmt != NULL && sqlite3_step(stmt) == SQLITE_ROW &&
                    sqlite3_column_type(stmt, 0) == SQLITE_INTEGER;
    rc = rc == SQLITE_OK ? sqlite3_finalize(stmt) : rc;
    const struct {
        const char *name;
        int n_args;
        void (*call)(sqlite3_context *, int, sqlite3_value **);
    } functions[] = {
        {"instr", 2, instr}, {"replace", 3, is_older ? older_replace : replace},
        {"trim", 2, trim},   {"ltrim", 2, ltrim},
        {"rtrim", 2, rtrim},
    };
    for (size_t i = 0; rc == SQLITE_OK && i < DBR_COUNT(functions); i++) {
        rc = sqlite3_create_function(sql, functions[i].name, functions[i].n_args, FLAGS,
                                     work, functions[i].call, NULL, NULL);
    }
    return rc;
}
