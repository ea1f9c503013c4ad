/* No SQL writes to a namespace with stale indexes (db/reindex/stale.h). It waits, and the
 * leader fills them again in a long write of its own (sql/write/refill.h). So that holds
 * only this namespace, and the timeout of no caller ends it. */
#ifndef DBR_STORE_WRITE_REFILL_H
#define DBR_STORE_WRITE_REFILL_H

#include "store/write/batch.h"

/* `ns` has a transaction, in which the request is about to run. DBR_APPLY_LATER: it needs
 * another thread, or has `awaits_refill`. A store without lanes fills them at once. */
int dbr_refill_admit(struct dbr_apply *a, const struct dbr_apply_item *item,
                     struct dbr_namespace *ns);
/* On a writer thread, for a request that `refills`. */
int dbr_refill_run(struct dbr_apply *a, const struct dbr_apply_item *item,
                   struct dbr_namespace *ns);

#endif
