/* The aggregates var_pop(), var_samp(), stddev_pop() and stddev_samp(): see extra.h. */
#ifndef DBR_DB_FUNCTIONS_VARIANCE_H
#define DBR_DB_FUNCTIONS_VARIANCE_H

#include <sqlite3.h>
#include <stdbool.h>

int dbr_variance_switch(sqlite3 *sql, bool is_on);

#endif
