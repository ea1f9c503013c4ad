#include "db/functions/dates.h"

#include <stdio.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/check.h"
#include "db/functions/date_call.h"

struct dates;

struct function {
    struct dates *dates;
    enum dbr_date_function which;
};

struct dates {
    struct dbr_dates_set set;
    const uint64_t *proposes; /* NULL: the connection writes no replica */
    bool lacks_subsec;
    size_t refs; /* functions that still exist */
    struct function functions[DBR_DATE_FUNCTIONS];
    struct dbr_date_caller caller;
};

/* ---- What is refused --------------------------------------------------------------- */

/* A modifier that means this machine's time zone. */
static const char *local_modifier(const struct dbr_date_call *call)
{
    for (int i = dbr_date_time_at(call->function) + 1; i < call->argc; i++) {
        const char *text = (const char *)sqlite3_value_text(call->argv[i]);
        if (text != NULL &&
            (strcasecmp(text, "localtime") == 0 || strcasecmp(text, "utc") == 0)) {
            return text;
        }
    }
    return NULL;
}

static void refuse_zone(const struct dbr_date_call *call, const char *modifier)
{
    char text[160];
    (void)snprintf(text, sizeof(text),
                   "the modifier '%.10s' is not allowed in a write: replicas may live in "
                   "different time zones",
                   modifier);
    sqlite3_result_error(call->context, text, -1);
}

/* Whether its time is the present one, in a value of this type. */
static bool is_now(const struct dbr_date_call *call, int type)
{
    int time_at = dbr_date_time_at(call->function);
    if (call->argc <= time_at || sqlite3_value_type(call->argv[time_at]) != type) {
        return false;
    }
    const char *text = (const char *)sqlite3_value_text(call->argv[time_at]);
    return text != NULL && dbr_schema_is_now(text);
}

static void refuse_kept_now(const struct dbr_date_call *call)
{
    char text[256];
    bool has_modifier = call->argc > dbr_date_time_at(call->function) + 1;
    const char *advice = has_modifier ? "'subsec' as the time, without modifiers"
                                      : "the two arguments 'now', 'subsec'";
    (void)snprintf(text, sizeof(text),
                   "SQLite %s cannot tell whether %s() gives the current time to an "
                   "index or a generated column: write CURRENT_TIMESTAMP, or %s",
                   sqlite3_libversion(), dbr_date_name(call->function), advice);
    sqlite3_result_error(call->context, text, -1);
}

/* True: the call has its error. */
static bool refuse(const struct dates *dates, const struct dbr_date_call *call)
{
    const char *modifier = *dates->proposes == 0 ? local_modifier(call) : NULL;
    if (modifier != NULL) {
        refuse_zone(call, modifier);
    } else if (dates->set.mode == DBR_DATES_MODIFIED && is_now(call, SQLITE_TEXT)) {
        sqlite3_result_error(call->context,
                             "'now' with a modifier is not allowed in a write where an "
                             "index has a date with a modifier: write CURRENT_TIMESTAMP "
                             "instead of 'now'",
                             -1);
    } else if ((dates->set.kept & dbr_date_form(call->function, call->argc)) != 0 &&
               (is_now(call, SQLITE_TEXT) || is_now(call, SQLITE_BLOB))) {
        refuse_kept_now(call);
    } else if (call->argc > DBR_DATE_MAX_ARGS && *dates->proposes == 0) {
        sqlite3_result_error(call->context, "too many modifiers of a date", -1);
    } else {
        return false;
    }
    return true;
}

static void date_function(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    const struct function *function = sqlite3_user_data(context);
    struct dates *dates = function->dates;
    struct dbr_date_call call = {&dates->caller, context, function->which, argc, argv};
    if (dates->proposes != NULL && refuse(dates, &call)) {
        return;
    }
    if (argc > DBR_DATE_MAX_ARGS) {
        dbr_date_call_long(&call);
        return;
    }
    /* An entry with statements does what it did before 'subsec' was supplied. */
    if (dates->lacks_subsec && (dates->proposes == NULL || *dates->proposes != 0)) {
        dbr_date_call_with_subsec(&call);
    } else {
        dbr_date_call(&call);
    }
}

/* ---- Adding them ------------------------------------------------------------------- */

static void release(struct dates *dates)
{
    dbr_assert(dates->refs > 0);
    if (--dates->refs == 0) {
        dbr_date_caller_finish(&dates->caller);
        dbr_free(dates);
    }
}

static void drop_function(void *data)
{
    release(((struct function *)data)->dates);
}

/* Registers it for `argc` arguments, or for any number. On failure SQLite drops it. */
static int add_function(sqlite3 *sql, struct function *function, int argc)
{
    function->dates->refs++;
    /* As SQLite's own they may stand in indexes. */
    return sqlite3_create_function_v2(sql, dbr_date_name(function->which), argc,
                                      SQLITE_UTF8 | SQLITE_INNOCUOUS |
                                          SQLITE_DETERMINISTIC,
                                      function, date_function, NULL, NULL, drop_function);
}

/* For a call that has a time, where not all calls are ours. */
static bool is_ours(const struct dates *dates, enum dbr_date_function which, int argc)
{
    const struct dbr_dates_set *set = &dates->set;
    unsigned form = dbr_date_form(which, argc);
    if (dates->proposes == NULL) {
        return (set->subsec & form) != 0;
    }
    if (set->kept != 0) {
        return (set->kept & form) == 0 || (set->subsec & form) != 0;
    }
    return set->mode != DBR_DATES_SQLITE && argc > dbr_date_time_at(which) + 1;
}

static int add_forms(sqlite3 *sql, struct function *function)
{
    const struct dates *dates = function->dates;
    int rc = SQLITE_OK;
    if (dates->proposes != NULL && dates->set.mode == DBR_DATES_OURS) {
        return add_function(sql, function, -1);
    }
    for (int argc = dbr_date_time_at(function->which) + 1;
         rc == SQLITE_OK && argc <= DBR_DATE_MAX_ARGS; argc++) {
        if (is_ours(dates, function->which, argc)) {
            rc = add_function(sql, function, argc);
            rc = rc == SQLITE_BUSY ? SQLITE_OK : rc; /* an earlier attempt has added it */
        }
    }
    return rc;
}

int dbr_dates_add(sqlite3 *sql, const char *vfs, struct dbr_dates_set set,
                  const uint64_t *proposes)
{
    int rc = SQLITE_OK;
    struct dates *dates = dbr_malloc(sizeof(*dates));
    if (dates == NULL) {
        return SQLITE_NOMEM;
    }
    *dates = (struct dates){.set = set,
                            .proposes = proposes,
                            .lacks_subsec = dbr_date_lacks_subsec(sql),
                            .refs = 1,
                            .caller = {.vfs = vfs}};
    for (int i = 0; rc == SQLITE_OK && i < DBR_DATE_FUNCTIONS; i++) {
        dates->functions[i] = (struct function){dates, (enum dbr_date_function)i};
        rc = add_forms(sql, &dates->functions[i]);
    }
    release(dates);
    return rc;
}

int dbr_dates_add_subsec(sqlite3 *sql, const char *vfs, unsigned forms)
{
    return dbr_dates_add(sql, vfs, (struct dbr_dates_set){.subsec = forms}, NULL);
}
