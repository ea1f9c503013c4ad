/* Without its row in debros_seals, nobody can open the values of a seal. Triggers guard
 * the rows, but DROP TABLE and ALTER TABLE run none. A load replaces the table, so these
 * statements cannot be refused. Instead, the transaction must end with each keyring that
 * the table had before them, unchanged or in a later revision.
 *
 * Functions return SQLite's codes. */
#ifndef DBR_DB_KEYRINGS_H
#define DBR_DB_KEYRINGS_H

#include <stdbool.h>

#include "base/buf.h"

#define DBR_KEYRINGS_MAX 1000000U /* further rows are not compared */

struct dbr_db;

struct dbr_keyrings {
    bool is_at_risk;      /* a prepared statement drops or alters the table */
    struct dbr_buf noted; /* what the running transaction must keep */
};

/* For the authorizer: a statement drops or alters `table`. */
void dbr_keyrings_see(struct dbr_db *db, const char *table);
/* Before a statement of a user runs. */
int dbr_keyrings_note(struct dbr_db *db);
/* After the last statement. If a keyring is lost, `words` gets a message. */
int dbr_keyrings_check(struct dbr_db *db, char *words, int size);
/* The transaction has ended. */
void dbr_keyrings_forget(struct dbr_keyrings *keyrings);

#endif
