/* What SQLite keeps for a connection: objects in temp, and what last_insert_rowid() and
 * changes() tell. Here each request is a transaction of its own, which any connection of
 * any member may run, so statements that count on such state are refused before they are
 * in the log. An interactive transaction has such state until it ends. */
#ifndef DBR_SQL_CONNECTION_STATE_H
#define DBR_SQL_CONNECTION_STATE_H

#include "command/token.h"
#include "command/types.h"

/* What the statements before have done in a transaction. */
struct dbr_earlier {
    bool inserts;
    bool writes;
    bool is_interactive; /* it may read total_changes() first, to subtract it later */
};

/* Adds statements to *earlier, until one calls a function that has nothing to tell.
 * Returns that one, from 1, or 0. A name in brackets is no such call: with it, a session
 * asks whether the transaction has inserted a row. */
size_t dbr_earlier_follow(struct dbr_earlier *earlier, const debros_statement *statements,
                          size_t n);

/* Why the transaction is refused, and in *statement which one of it, from 1; NULL: it is
 * not. *err is the error's code. */
const char *dbr_connection_state_refusal(const struct dbr_sql_transaction *transaction,
                                         size_t *statement, int *err);

#endif
