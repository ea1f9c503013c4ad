/* The jobs of the bulk thread that find and repair damaged pages (vfs/repair.h). */
#ifndef DBR_STORE_REPAIR_JOBS_H
#define DBR_STORE_REPAIR_JOBS_H

#include "transfer/job.h"

struct dbr_store;

/* False: it is another job. */
bool dbr_repair_jobs_run(struct dbr_store *store, struct dbr_bulk_job *job);

#endif
