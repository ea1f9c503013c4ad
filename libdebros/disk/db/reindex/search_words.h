/* Compares a full-text index with the texts of its content table. An application can give
 * it other texts, of which the index then has the only copy.
 *
 * Temporary files get an index of the plain values, and one for each spelling of the
 * others (spellings.h). All lists of words are sorted, so one pass compares them. */
#ifndef DBR_DB_REINDEX_SEARCH_WORDS_H
#define DBR_DB_REINDEX_SEARCH_WORDS_H

#include <sqlite3.h>
#include <stdbool.h>

#include "command/token.h"

struct dbr_search_table {
    const char *name;
    const char *create;
    const char *columns;          /* quoted, with commas */
    const char *rows;             /* a query: the rowid and the columns of indexed rows */
    struct dbr_sql_token content; /* the value of that option */
    bool is_fts5;
    bool is_descending;
    bool has_trigrams;
};

struct dbr_search_words {
    bool has_drifted;     /* it has a value in the spelling of another SQLite */
    bool has_other_texts; /* it differs in a way that no spelling explains */
};

/* SQLite's code. */
int dbr_search_words_compare(struct dbr_search_words *out, sqlite3 *sql,
                             const struct dbr_search_table *table);

#endif
