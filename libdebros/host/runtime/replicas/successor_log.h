/* Makes the log of a replica that of a successor's founder (cluster/recovery/recovery.h).
 * All its entries count as committed. The log then begins far behind them: versions and
 * lock numbers are indexes, and the lost replicas may have given out more of them. */
#ifndef DBR_RUNTIME_REPLICAS_SUCCESSOR_LOG_H
#define DBR_RUNTIME_REPLICAS_SUCCESSOR_LOG_H

#include "frame/replica_job.h"
#include "store/store.h"

/* `config->fs` is the folder of the replica, which is closed, or an empty one. It blocks,
 * and may be repeated after an error or a crash. The words go to job->detail. */
int dbr_successor_log_write(struct dbr_replica_job *job,
                            const struct dbr_store_config *config);

#endif
