/* Holds a command against its row in the table. The calling node does this for its
 * application. The member that runs the command does it again, because it cannot trust
 * the caller. Committed entries are not checked: their effect never changes. */
#ifndef DBR_COMMAND_CHECK_H
#define DBR_COMMAND_CHECK_H

#include "command/types.h"

/* Returns NULL, or what is wrong with the parameters. Then *err is EINVAL or ELIMIT. */
const char *dbr_command_check(const debros_statement *statement, int *err);

/* The first command that only members may send; NULL: there is none. */
const struct dbr_command *dbr_command_of_members(const debros_statement *statements,
                                                 size_t n);

/* What the member checks before a request runs, besides the role of the caller. Returns
 * 0, or the error with `why` and with the number of the statement, from 1. */
int dbr_command_check_request(size_t *failed, debros_detail *why,
                              const struct dbr_sql_transaction *request, bool is_query);

/* Whether its statements need no index of the log: SQL, or one deletion of many keys. */
bool dbr_sql_may_be_long(const struct dbr_sql_transaction *transaction);

/* Whether it reads or changes the keys of a user. */
bool dbr_command_has_keys(enum dbr_command_type type);
/* Whether it is SQL, or runs some. */
bool dbr_command_has_sql(enum dbr_command_type type);

#endif
