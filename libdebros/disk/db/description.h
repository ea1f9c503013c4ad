/* Describes a statement without running it: see command/description.h. It is prepared as
 * for an admin in an interactive transaction, because it may be for one. Nothing of this
 * stays in the connection. */
#ifndef DBR_DB_DESCRIPTION_H
#define DBR_DB_DESCRIPTION_H

#include "db/db.h"

struct dbr_description {
    size_t n_statements; /* in the text: 0, 1, or 2 for more. Only one is described. */
    /* The two results behind that of the columns, in the arena of the rows. */
    const debros_result *rest;
};

/* Whether it is a DBR_CMD_DESCRIBE that `db` answers. */
bool dbr_description_is_asked(const struct dbr_db *db, const debros_statement *statement);
/* Whether it is the VACUUM that a request can run alone. */
bool dbr_description_is_vacuum(const char *sql);
/* `rows` gets the columns. SQLite's code. */
int dbr_description_make(struct dbr_description *out, struct dbr_db *db, const char *sql,
                         struct dbr_rows *rows);

#endif
