/* A change in parts that does not fit on this disk. Its leader may have been lost before
 * the last part, and then nobody needs its pages. So the applier does not wait for room:
 * it gives tmp/ back and only counts the pages. If the last part comes, it waits until
 * all of them fit, and reads the parts from the log again. */
#ifndef DBR_STORE_WRITE_DEFERRED_H
#define DBR_STORE_WRITE_DEFERRED_H

#include "store/write/batch.h"

#define DBR_DEFERRED_READ (1u << 20) /* bytes of the log at a time */

/* Whether the pages of this part, which is not the last one, stay in the log for now. */
bool dbr_deferred_keeps(struct dbr_store *store, struct dbr_namespace *ns,
                        const struct dbr_sql_pages *part);
/* Takes the parts before `last`, which is in the entry `index`. After an error the change
 * is still deferred. ENOTFOUND: they do not fit the database, or a snapshot has replaced
 * the log. */
int dbr_deferred_load(struct dbr_apply *a, struct dbr_namespace *ns, uint64_t index,
                      const struct dbr_sql_pages *last);

#endif
