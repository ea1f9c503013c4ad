/* Closes the files of databases while the store runs. */
#ifndef DBR_STORE_REPAIR_QUARANTINE_H
#define DBR_STORE_REPAIR_QUARANTINE_H

#include "debros.h"

struct dbr_namespace;
struct dbr_store;

/* Ends the work of all other threads on the databases, but for long writes. Queries wait
 * for dbr_store_resume_queries(). */
void dbr_quarantine_begin(struct dbr_store *store);
/* `ns` differs, and has no proposals. Afterwards it is closed: fault.h. */
int dbr_quarantine(struct dbr_store *store, struct dbr_namespace *ns,
                   debros_detail *detail);

#endif
