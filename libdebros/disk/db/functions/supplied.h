/* SQL functions of a newer SQLite, for a connection of an older one: concat(),
 * concat_ws(), octet_length(), string_agg(), unhex(), and 'subsec' in dates. What the
 * linked SQLite has is never replaced. The program debros includes this header too, for
 * the files that it opens. */
#ifndef DBR_DB_FUNCTIONS_SUPPLIED_H
#define DBR_DB_FUNCTIONS_SUPPLIED_H

#include <sqlite3.h>
#include <stdbool.h>

struct dbr_work;

#ifdef __cplusplus
extern "C" {
#endif

/* Adds all of them, and those of extra.h, to a new connection to a file of a user. It
 * also repairs its tokenizers (tokenizers.h). SQLite's code. */
int dbr_supplied_add(sqlite3 *sql);
/* Adds or removes those that are not about dates, while no statement runs. SQLite's code.
 */
int dbr_supplied_switch(sqlite3 *sql, bool is_on);
/* With any SQLite: unhex() with two arguments can be stopped (work.h). */
int dbr_supplied_bound_unhex(sqlite3 *sql, struct dbr_work *work);
/* Whether the linked SQLite lacks one of them. */
bool dbr_supplied_is_needed(void);

#ifdef __cplusplus
}
#endif

#endif
