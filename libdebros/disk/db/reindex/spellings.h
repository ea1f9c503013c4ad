/* A full-text index has the words that one SQLite has found. Another one finds the same,
 * but for two kinds of values: a REAL with more than 15 digits, and a text with a zero
 * byte, at which the tokenizer trigram used to stop. Such a value has spellings: the
 * texts in which this SQLite finds the words of the others.
 *
 * sqlite/spellings.sed has the same rule, for rows that are deleted. */
#ifndef DBR_DB_REINDEX_SPELLINGS_H
#define DBR_DB_REINDEX_SPELLINGS_H

#include <sqlite3.h>
#include <stdbool.h>

enum dbr_spelling {
    DBR_SPELLING_OWN,
    DBR_SPELLING_OLD,  /* rounded the other way, or cut at the zero byte */
    DBR_SPELLING_LONG, /* 17 digits, as in an unchanged 3.53 */
    DBR_SPELLINGS
};

bool dbr_spellings_differ(sqlite3_stmt *row, int column, bool has_trigrams);
/* Binds a value whose spellings differ to the parameter `column + 1`. SQLite's code. */
int dbr_spellings_bind(sqlite3_stmt *to, sqlite3_stmt *row, int column,
                       enum dbr_spelling spelling);

#endif
