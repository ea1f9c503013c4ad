/* regexp(pattern, text), which SQLite calls for `text REGEXP pattern`: see extra.h. It is
 * Python's re.search(), by PCRE2.
 *
 * Another PCRE2 has other tables of Unicode, so a node does not call it deterministic.
 * Then SQLite refuses it in indexes and generated columns. */
#ifndef DBR_DB_FUNCTIONS_REGEXP_H
#define DBR_DB_FUNCTIONS_REGEXP_H

#include <sqlite3.h>
#include <stdbool.h>

#define DBR_REGEXP_MAX_PATTERN 8000u     /* bytes */
#define DBR_REGEXP_MAX_STEPS   10000000u /* from one place in the text */
#define DBR_REGEXP_MAX_MIB     32u       /* for backtracking */
#define DBR_REGEXP_CACHED      8u        /* compiled patterns of a connection */

/* As SQLite's progress handler: a match ends if this does not return 0. */
struct dbr_regexp_progress {
    int (*call)(void *data);
    void *data;
};

/* `progress` is NULL for the file of a user, which can have such an index. */
int dbr_regexp_switch(sqlite3 *sql, const struct dbr_regexp_progress *progress,
                      bool is_on);

#endif
