/* An INSERT ... VALUES that leaves its rowids to SQLite, changed so that a function gives
 * them. Only a shadow runs such a text: store/write/shadow.h. */
#ifndef DBR_DB_REWRITE_NEW_ROWIDS_H
#define DBR_DB_REWRITE_NEW_ROWIDS_H

#include <sqlite3.h>

#include "base/bytes.h"
#include "db/rewrite/rewrite.h"

#define DBR_NEW_ROWID "debros_new_rowid"

/* It points into the text. */
struct dbr_insert {
    const char *sql;
    debros_bytes table;           /* as written, with its schema */
    struct dbr_sql_token columns; /* '(' if it names them; else VALUES or DEFAULT */
    struct dbr_sql_token values;
    size_t n_rows;
};

/* False: it is no INSERT with VALUES, or it can update a row instead. */
bool dbr_insert_parse(struct dbr_insert *out, const char *sql);
/* `names` is SELECT _rowid_, * of the table. The function is called for each row whose
 * key is missing or NULL. False: a key is neither NULL nor a parameter, so it could
 * depend on data; or the names are ambiguous. */
bool dbr_insert_rewrite(struct dbr_rewrite *rewrite, const char **out,
                        const struct dbr_insert *insert, sqlite3_stmt *names);

#endif
