/* The description of a statement, as debros_sql_describe() gives it: the command
 * DBR_CMD_DESCRIBE, and its results. db/description.h makes them.
 *
 * The first parameter is the seed of a transaction, or 0. If this transaction has a
 * snapshot, its schema counts. The second parameter is the SQL.
 *
 * It is a query. Only a transaction that has changed the schema sends it as the last
 * statement of a TRY (tx.h). It never enters the history, so it is never replayed. */
#ifndef DBR_COMMAND_DESCRIPTION_H
#define DBR_COMMAND_DESCRIPTION_H

#include "command/types.h"

enum {
    DBR_DESCRIPTION_COLUMNS,
    DBR_DESCRIPTION_PARAMS,
    DBR_DESCRIPTION_KIND,
    DBR_DESCRIPTION_RESULTS
};

/* The command for `sql`, which it borrows. NULL: out of memory. */
const debros_statement *dbr_description_command(struct dbr_arena *arena, uint64_t seed,
                                                const char *sql);
/* Whether the request is a TRY whose last statement is this command. */
bool dbr_description_ends_trial(const struct dbr_sql_transaction *request);
/* Turns a malformed answer, and that of a member without the command, into its error. */
void dbr_description_check(struct dbr_sql_reply *reply);
void dbr_description_fail_old(struct dbr_sql_reply *reply);

#endif
