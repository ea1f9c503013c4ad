/* A changed copy of a user's statement, which SQLite gets in its place: for like.h and
 * catalog.h. */
#ifndef DBR_DB_REWRITE_REWRITE_H
#define DBR_DB_REWRITE_REWRITE_H

#include "base/buf.h"
#include "command/token.h"

/* Zeroed: nothing is changed. The caller finishes `text`. */
struct dbr_rewrite {
    struct dbr_buf text;
    const char *copied; /* the original is in `text` up to here */
};

/* False: the schema would keep the text, so it must stay as the user wrote it. */
bool dbr_rewrite_is_allowed(const char *sql);
void dbr_rewrite_begin(struct dbr_rewrite *rewrite, const char *sql);
/* Puts `text` in the place of `len` bytes of the original. Go from left to right. */
void dbr_rewrite_replace(struct dbr_rewrite *rewrite, const char *at, size_t len,
                         const char *text);
/* Points *sql to the copy, if something was replaced. SQLite's code. */
int dbr_rewrite_end(struct dbr_rewrite *rewrite, const char **sql);

/* `words` are in capitals, with a blank after each. */
bool dbr_rewrite_is_among(struct dbr_sql_token token, const char *words);
bool dbr_rewrite_is_sign_of(struct dbr_sql_token token, const char *signs);
/* The bracket that closes `open`, or END. */
struct dbr_sql_token dbr_rewrite_closing(struct dbr_sql_token open);

#endif
