/* string_agg(value, separator), also as a window function: see supplied.h. */
#ifndef DBR_DB_FUNCTIONS_STRING_AGG_H
#define DBR_DB_FUNCTIONS_STRING_AGG_H

#include <sqlite3.h>
#include <stdbool.h>

/* Adds or removes it. SQLite's code. */
int dbr_string_agg_switch(sqlite3 *sql, bool is_on);

#endif
