/* An insert that is only proposed changes the next rowid of its table. That alone holds
 * no answer back: the shadow (shadow.h) skips the same rowids, like a sequence. They must
 * follow the committed ones without a gap, so they tell only a number of rows. */
#ifndef DBR_STORE_WRITE_SHADOW_ROWIDS_H
#define DBR_STORE_WRITE_SHADOW_ROWIDS_H

#include "db/db.h"

#define DBR_SHADOW_SKIP_MAX 200 /* rowids */

/* What a statement has done in the trial. */
struct dbr_shadow_rowids {
    int64_t n_rows;
    int64_t last;
    bool may_skip; /* that is checked already */
};

/* Gives `shadow` the function that counts *left down. SQLite's code. */
int dbr_shadow_rowids_add_function(struct dbr_db *shadow, struct dbr_shadow_rowids *left);
/* The text that gets these rowids from the function; or `sql`. The caller finishes
 * `rewrite`. */
const char *dbr_shadow_rowids_text(struct dbr_rewrite *rewrite,
                                   struct dbr_shadow_rowids *rowids,
                                   struct dbr_db *shadow, struct dbr_db *trial,
                                   const char *sql);

#endif
