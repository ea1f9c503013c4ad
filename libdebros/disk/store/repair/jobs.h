/* Finds and repairs damaged pages (vfs/repair.h), mostly in jobs of the bulk thread. */
#ifndef DBR_STORE_REPAIR_JOBS_H
#define DBR_STORE_REPAIR_JOBS_H

#include "transfer/job.h"

struct dbr_store;

/* False: it is another job. */
bool dbr_repair_jobs_run(struct dbr_store *store, struct dbr_bulk_job *job);
/* The applier, after each job. From time to time it looks at the files of the next few
 * databases. True: one was removed or cut. Without writes to that database, only the
 * scrub would notice it, after hours. */
bool dbr_repair_look_at_files(struct dbr_store *store);

#endif
