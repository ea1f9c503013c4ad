/* Functions of SQL that give unequal results on members with unequal SQLite versions or
 * mathematical functions. Each member runs every statement: what these functions give
 * would make the replicas differ, so the leader refuses them while members are unequal.
 */
#ifndef DBR_SQL_WRITE_UNEQUAL_H
#define DBR_SQL_WRITE_UNEQUAL_H

#include "command/types.h"

/* As SQLite writes versions: 3040001 is 3.40.1. All zero: the members are equal. */
struct dbr_sql_builds {
    uint32_t oldest;
    uint32_t newest;
    bool math_differs;
    bool has_old_replica; /* group/versions/old_replicas.h */
};

#define DBR_SQL_FUNCTION_MAX 24u

/* Whether a statement of it calls such a function; `name` gets the function's name. The
 * texts are searched: triggers and defaults that exist already are not seen. */
bool dbr_sql_finds_unequal(const struct dbr_sql_transaction *transaction,
                           const struct dbr_sql_builds *builds,
                           char name[DBR_SQL_FUNCTION_MAX]);

#endif
