/* The applier's jobs on snapshots: what the open databases need around the work on files
 * that snapshot/ does. Each sets the job's status. */
#ifndef DBR_STORE_SNAPSHOT_JOBS_H
#define DBR_STORE_SNAPSHOT_JOBS_H

#include "command/job.h"

struct dbr_store;

/* DBR_APPLY_FREEZE: begins to take a snapshot of all databases. */
void dbr_snapshot_job_take(struct dbr_store *store, struct dbr_apply_job *job);
/* DBR_APPLY_RESTORE: the databases get the state of the received snapshot. */
void dbr_snapshot_job_install(struct dbr_store *store, struct dbr_apply_job *job);
/* DBR_APPLY_ARCHIVE. EAGAIN as below; ENOTFOUND: there is no such namespace. */
void dbr_snapshot_job_archive(struct dbr_store *store, struct dbr_apply_job *job);
/* DBR_APPLY_EXPORT. EAGAIN: the databases are not ready for it. */
void dbr_snapshot_job_export(struct dbr_store *store, struct dbr_apply_job *job);

#endif
