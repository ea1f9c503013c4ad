#include "db/functions/date_call.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "vfs/old_sqlite.h"

#define TEXT_SIZE     96
#define HAS_SUBSEC    3042000
#define DAY_MS        86400000.0
#define UNIX_EPOCH_MS INT64_C(210866760000000) /* since Julian day 0 */

/* Arguments for the second connection. */
struct args {
    int n;
    sqlite3_value *values[DBR_DATE_MAX_ARGS]; /* NULL: 'now' */
};

bool dbr_date_lacks_subsec(sqlite3 *sql)
{
    return dbr_sqlite_version(sql) < HAS_SUBSEC;
}

void dbr_date_caller_finish(struct dbr_date_caller *caller)
{
    for (size_t i = 0; i < DBR_DATE_FUNCTIONS; i++) {
        for (size_t n = 0; n < DBR_DATE_MAX_ARGS + 2; n++) {
            (void)sqlite3_finalize(caller->stmts[i][n]);
        }
    }
    (void)sqlite3_close(caller->sql);
}

/* ---- The second connection --------------------------------------------------------- */

static int open_connection(struct dbr_date_caller *caller, sqlite3 *first)
{
    int rc = sqlite3_open_v2(":memory:", &caller->sql,
                             SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, caller->vfs);
    if (rc != SQLITE_OK) {
        (void)sqlite3_close(caller->sql);
        caller->sql = NULL;
        return rc;
    }
    (void)sqlite3_limit(caller->sql, SQLITE_LIMIT_LENGTH,
                        sqlite3_limit(first, SQLITE_LIMIT_LENGTH, -1));
    return SQLITE_OK;
}

static int prepare(sqlite3_stmt **out, const struct dbr_date_call *call,
                   enum dbr_date_function function, int argc)
{
    struct dbr_date_caller *caller = call->caller;
    sqlite3_str *text = sqlite3_str_new(NULL);
    sqlite3_str_appendf(text, "SELECT %s(", dbr_date_name(function));
    for (int i = 0; i < argc; i++) {
        sqlite3_str_appendall(text, i == 0 ? "?" : ",?");
    }
    sqlite3_str_appendall(text, ")");
    int rc = sqlite3_str_errcode(text);
    if (rc == SQLITE_OK && caller->sql == NULL) {
        rc = open_connection(caller, sqlite3_context_db_handle(call->context));
    }
    if (rc == SQLITE_OK) {
        rc = sqlite3_prepare_v3(caller->sql, sqlite3_str_value(text), -1,
                                SQLITE_PREPARE_PERSISTENT, out, NULL);
    }
    sqlite3_free(sqlite3_str_finish(text));
    return rc;
}

static void report(const struct dbr_date_call *call, int rc)
{
    if (rc == SQLITE_ERROR) {
        sqlite3_result_error(call->context, sqlite3_errmsg(call->caller->sql), -1);
    } else if (rc == SQLITE_TOOBIG) {
        sqlite3_result_error_toobig(call->context);
    } else if (rc != SQLITE_ROW) {
        sqlite3_result_error_nomem(call->context);
    }
}

/* A text is not copied: each call binds all parameters again. */
static int bind(sqlite3_stmt *stmt, int at, sqlite3_value *value)
{
    if (value == NULL) {
        return sqlite3_bind_text(stmt, at, "now", -1, SQLITE_STATIC);
    }
    int type = sqlite3_value_type(value);
    if (type != SQLITE_TEXT && type != SQLITE_BLOB) {
        return sqlite3_bind_value(stmt, at, value);
    }
    const char *text = (const char *)sqlite3_value_text(value);
    return sqlite3_bind_text(stmt, at, text, -1, SQLITE_STATIC);
}

/* Runs function([format,] args). The statement has a value, and the caller resets it.
 * NULL: the call has its result, which is NULL or an error. */
static sqlite3_stmt *ask(const struct dbr_date_call *call,
                         enum dbr_date_function function, const char *format,
                         const struct args *args)
{
    int first = format != NULL ? 1 : 0;
    sqlite3_stmt **stmt = &call->caller->stmts[function][first + args->n];
    int rc = *stmt != NULL ? SQLITE_OK : prepare(stmt, call, function, first + args->n);
    if (rc == SQLITE_OK && format != NULL) {
        rc = sqlite3_bind_text(*stmt, 1, format, -1, SQLITE_STATIC);
    }
    for (int i = 0; rc == SQLITE_OK && i < args->n; i++) {
        rc = bind(*stmt, first + i + 1, args->values[i]);
    }
    rc = rc == SQLITE_OK ? sqlite3_step(*stmt) : rc;
    if (rc == SQLITE_ROW && sqlite3_column_type(*stmt, 0) != SQLITE_NULL) {
        return *stmt;
    }
    report(call, rc);
    (void)sqlite3_reset(*stmt);
    return NULL;
}

static void answer(const struct dbr_date_call *call, const char *format,
                   const struct args *args)
{
    sqlite3_stmt *stmt = ask(call, call->function, format, args);
    if (stmt != NULL) {
        sqlite3_result_value(call->context, sqlite3_column_value(stmt, 0));
        (void)sqlite3_reset(stmt);
    }
}

void dbr_date_call(const struct dbr_date_call *call)
{
    struct args args = {.n = call->argc};
    for (int i = 0; i < args.n; i++) {
        args.values[i] = call->argv[i];
    }
    answer(call, NULL, &args);
}

/* "" for NULL and numbers. */
static const char *word_of(sqlite3_value *value)
{
    int type = sqlite3_value_type(value);
    const unsigned char *text =
        type == SQLITE_TEXT || type == SQLITE_BLOB ? sqlite3_value_text(value) : NULL;
    return text == NULL ? "" : (const char *)text;
}

void dbr_date_call_long(const struct dbr_date_call *call)
{
    for (int i = 0; i < call->argc; i++) {
        if (dbr_date_is_subsec(word_of(call->argv[i])) && dbr_date_lacks_subsec(NULL)) {
            sqlite3_result_error(call->context, "too many modifiers beside 'subsec'", -1);
            return;
        }
    }
    sqlite3_stmt *stmt = NULL;
    int rc = prepare(&stmt, call, call->function, call->argc);
    for (int i = 0; rc == SQLITE_OK && i < call->argc; i++) {
        rc = bind(stmt, i + 1, call->argv[i]);
    }
    rc = rc == SQLITE_OK ? sqlite3_step(stmt) : rc;
    if (rc == SQLITE_ROW) {
        sqlite3_result_value(call->context, sqlite3_column_value(stmt, 0));
    }
    report(call, rc);
    (void)sqlite3_finalize(stmt);
}

/* ---- 'subsec' ---------------------------------------------------------------------- */

/* SQLite takes these only as the first modifier. */
static bool must_be_first(const char *modifier)
{
    return strcasecmp(modifier, "unixepoch") == 0 || strcasecmp(modifier, "auto") == 0 ||
           strcasecmp(modifier, "julianday") == 0;
}

/* The Unix time with milliseconds. False: as for ask(). */
static bool ask_seconds(const struct dbr_date_call *call, const struct args *args,
                        double *out)
{
    sqlite3_stmt *stmt = ask(call, DBR_DATE_JULIANDAY, NULL, args);
    if (stmt == NULL) {
        return false;
    }
    /* SQLite counts milliseconds, and the day has them to a tenth. */
    int64_t ms = (int64_t)(sqlite3_column_double(stmt, 0) * DAY_MS + 0.5);
    *out = (double)(ms - UNIX_EPOCH_MS) / 1000.0;
    (void)sqlite3_reset(stmt);
    return true;
}

static bool ask_text(const struct dbr_date_call *call, enum dbr_date_function function,
                     const char *format, const struct args *args, char *out, size_t size)
{
    sqlite3_stmt *stmt = ask(call, function, format, args);
    if (stmt == NULL) {
        return false;
    }
    const unsigned char *text = sqlite3_column_text(stmt, 0);
    if (text == NULL) {
        sqlite3_result_error_nomem(call->context);
    } else {
        (void)snprintf(out, size, "%s", (const char *)text);
    }
    (void)sqlite3_reset(stmt);
    return text != NULL;
}

/* time() and datetime() end with SS, which becomes SS.SSS. */
static void answer_clock(const struct dbr_date_call *call, const struct args *args)
{
    char text[TEXT_SIZE];
    if (!ask_text(call, call->function, NULL, args, text, sizeof(text))) {
        return;
    }
    size_t at = strlen(text) - strlen("SS");
    if (ask_text(call, DBR_DATE_STRFTIME, "%f", args, text + at, sizeof(text) - at)) {
        sqlite3_result_text(call->context, text, -1, SQLITE_TRANSIENT);
    }
}

/* Only %s changes: its digits take its place in the format. */
static void answer_format(const struct dbr_date_call *call, const struct args *args)
{
    const char *at = (const char *)sqlite3_value_text(call->argv[0]);
    double seconds = 0;
    if (at == NULL || !ask_seconds(call, args, &seconds)) {
        return;
    }
    sqlite3_str *format = sqlite3_str_new(sqlite3_context_db_handle(call->context));
    while (*at != '\0' && sqlite3_str_errcode(format) == SQLITE_OK) {
        int len = at[0] == '%' && at[1] != '\0' ? 2 : 1;
        if (len == 2 && at[1] == 's') {
            sqlite3_str_appendf(format, "%.3f", seconds);
        } else {
            sqlite3_str_append(format, at, len);
        }
        at += len;
    }
    int rc = sqlite3_str_errcode(format);
    char *text = sqlite3_str_finish(format);
    if (rc == SQLITE_OK) {
        answer(call, text == NULL ? "" : text, args);
    } else {
        sqlite3_result_error_code(call->context, rc);
    }
    sqlite3_free(text);
}

void dbr_date_call_with_subsec(const struct dbr_date_call *call)
{
    int time_at = dbr_date_time_at(call->function);
    struct args args = {0}; /* the time and the other modifiers */
    bool has_subsec = false;
    double seconds = 0;
    for (int i = time_at; i < call->argc; i++) {
        const char *word = word_of(call->argv[i]);
        bool is_subsec = dbr_date_is_subsec(word);
        if (has_subsec && i > time_at + 1 && must_be_first(word)) {
            return;
        }
        if (!is_subsec || i == time_at) {
            args.values[args.n++] = is_subsec ? NULL : call->argv[i];
        }
        has_subsec = has_subsec || is_subsec;
    }
    if (!has_subsec) {
        dbr_date_call(call);
    } else if (call->function == DBR_DATE_TIME || call->function == DBR_DATE_DATETIME) {
        answer_clock(call, &args);
    } else if (call->function == DBR_DATE_STRFTIME) {
        answer_format(call, &args);
    } else if (call->function != DBR_DATE_UNIXEPOCH) {
        answer(call, NULL, &args);
    } else if (ask_seconds(call, &args, &seconds)) {
        sqlite3_result_double(call->context, seconds);
    }
}
