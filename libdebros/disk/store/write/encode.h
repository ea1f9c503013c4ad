/* What a proposal has changed, as entries of the log: one, or several where they would be
 * too large. */
#ifndef DBR_STORE_WRITE_ENCODE_H
#define DBR_STORE_WRITE_ENCODE_H

#include "store/write/proposed.h"

#define DBR_PARTS_MAX 4u /* that one job gives */

/* Begins with the first database that the entry has changed. */
int dbr_encode_begin(struct dbr_apply *a, struct dbr_proposed *proposed,
                     const struct dbr_sql_entry *entry);
/* Puts the next parts into the job. */
int dbr_encode_run(struct dbr_apply *a);
void dbr_encode_drop(struct dbr_store *store);

#endif
