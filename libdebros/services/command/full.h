/* Databases that are as large as they may be, and what is asked of them that would make
 * them larger. */
#ifndef DBR_COMMAND_FULL_H
#define DBR_COMMAND_FULL_H

#include "command/types.h"

/* One of a list. */
struct dbr_full {
    struct dbr_full *next;
    uint64_t size; /* bytes of the pages that are in use */
    uint64_t limit;
    bool is_own; /* the limit is a setting of the namespace, and it counts for keys too */
    char ns[DBR_SQL_MAX_NAME + 1];
};

/* False: out of memory. */
bool dbr_full_add(struct dbr_full **list, const char *ns, uint64_t size, uint64_t limit);
const struct dbr_full *dbr_full_find(const struct dbr_full *list, const char *ns);
void dbr_full_destroy(struct dbr_full *list); /* all of it */

/* Whether a statement of it may need new pages. As it is written: nobody asks whether it
 * would find a row. */
bool dbr_full_grows(const struct dbr_sql_transaction *transaction);
/* Whether it stores or keeps a key for more than an hour. Locks do not count: the
 * migration that makes room needs one. */
bool dbr_full_stores_keys(const struct dbr_sql_transaction *transaction);

/* For what a transaction may need new pages (store/write/reserve.h). */
enum dbr_full_use {
    DBR_FULL_NOTHING,   /* it reads, deletes or renews keys */
    DBR_FULL_LOCK,      /* it creates small keys that expire */
    DBR_FULL_KEYS,      /* it stores other keys */
    DBR_FULL_STATEMENTS /* it runs SQL */
};

enum dbr_full_use dbr_full_use_of(const struct dbr_sql_transaction *transaction);

#endif
