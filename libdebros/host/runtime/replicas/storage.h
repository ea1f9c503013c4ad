/* The log and the store of one replica of a group above 0, and the jobs that make, open
 * and close them. These block, and any one thread may run them. */
#ifndef DBR_RUNTIME_REPLICAS_STORAGE_H
#define DBR_RUNTIME_REPLICAS_STORAGE_H

#include "files/subfolder.h"
#include "frame/replica_job.h"
#include "log/log.h"
#include "store/store.h"

/* A zeroed one is closed. An open one must not move in memory. */
struct dbr_replica_storage {
    struct dbr_subfolder folder;
    struct dbr_log *log;
    struct dbr_store *store;
};

/* Fills the outputs of the job. `config->fs` is the data folder. CREATE and OPEN need a
 * closed storage, and leave it closed after an error. When such a job is back in the
 * core, call dbr_log_forget_state(). */
void dbr_replica_storage_run(struct dbr_replica_storage *storage,
                             struct dbr_replica_job *job,
                             const struct dbr_store_config *config);
/* All threads must have left. */
void dbr_replica_storage_close(struct dbr_replica_storage *storage);

#endif
