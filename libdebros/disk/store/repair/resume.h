/* A database that differs goes on without a snapshot, after its damaged pages were
 * repaired: its files are opened again, and it gets the entries that it has left out from
 * the log. So a cluster heals although no member has a whole copy. */
#ifndef DBR_STORE_REPAIR_RESUME_H
#define DBR_STORE_REPAIR_RESUME_H

#include "command/job.h"

struct dbr_store;

void dbr_resume_all(struct dbr_store *store, struct dbr_apply_job *job);
/* Fills the job's `damage`. A database whose files are lost differs from now on. */
void dbr_resume_tell(struct dbr_store *store, struct dbr_apply_job *job);

#endif
