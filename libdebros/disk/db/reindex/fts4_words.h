/* Lists each place of each word in an FTS4 index, in order. SQLite has no table for that,
 * so this file merges the leaves of the segments: see "Data Structures" in the manual of
 * FTS3. It leaves out the indexes of prefixes, and the languages above 0. */
#ifndef DBR_DB_REINDEX_FTS4_WORDS_H
#define DBR_DB_REINDEX_FTS4_WORDS_H

#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct dbr_word {
    debros_bytes term;
    int64_t row;
    int64_t column; /* from 1; 0: the index does not tell it */
    int64_t offset;
};

int dbr_word_compare(const struct dbr_word *a, const struct dbr_word *b);

/* Zeroed: closed. */
struct dbr_fts4_words {
    struct dbr_fts4_segment *segments; /* the newest first */
    struct dbr_fts4_segment *current;
    struct dbr_word word;
    bool is_descending;
};

/* `is_descending`: it has order=desc. Then `row` is ~rowid, so that it rises too.
 * SQLite's code. Close it also after an error. */
int dbr_fts4_words_open(struct dbr_fts4_words *words, sqlite3 *sql, const char *table,
                        bool is_descending);
/* SQLite's code. SQLITE_ROW: *out is valid until the next call. */
int dbr_fts4_words_next(struct dbr_word *out, struct dbr_fts4_words *words);
void dbr_fts4_words_close(struct dbr_fts4_words *words);

#endif
