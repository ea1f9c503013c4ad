/* Calls SQLite's own date functions from functions that have taken their names (dates.h).
 * A second connection, in memory, still has them. */
#ifndef DBR_DB_FUNCTIONS_DATE_CALL_H
#define DBR_DB_FUNCTIONS_DATE_CALL_H

#include <sqlite3.h>
#include <stdbool.h>

#include "db/functions/schema_dates.h"

#define DBR_DATE_MAX_ARGS 10

/* Set it to zero, but for `vfs`. */
struct dbr_date_caller {
    const char *vfs; /* tells the time; NULL: the system's */
    sqlite3 *sql;    /* opened when it is needed */
    /* By the number of arguments. 'subsec' adds a format to them. */
    sqlite3_stmt *stmts[DBR_DATE_FUNCTIONS][DBR_DATE_MAX_ARGS + 2];
};

/* One call of a function, with at most DBR_DATE_MAX_ARGS arguments. */
struct dbr_date_call {
    struct dbr_date_caller *caller;
    sqlite3_context *context; /* gets the result, or the error */
    enum dbr_date_function function;
    int argc;
    sqlite3_value **argv;
};

/* Whether the linked SQLite is older than 'subsec' and 'subsecond'. */
bool dbr_date_lacks_subsec(sqlite3 *sql);
/* Answers as the linked SQLite does. */
void dbr_date_call(const struct dbr_date_call *call);
/* The same, but it knows 'subsec' as SQLite 3.42 does. */
void dbr_date_call_with_subsec(const struct dbr_date_call *call);
/* As dbr_date_call(), with any number of arguments. It keeps no statement. */
void dbr_date_call_long(const struct dbr_date_call *call);
void dbr_date_caller_finish(struct dbr_date_caller *caller);

#endif
