/* What the threads of a node count for the metrics, and how it gets to the core. */
#ifndef DBR_RUNTIME_METRICS_H
#define DBR_RUNTIME_METRICS_H

#include <stdint.h>

#include "base/clock.h"
#include "debros.h"

struct dbr_apply_job;
struct dbr_host;
struct dbr_replica_workers;

/* While the applier works, it notes the sizes of the namespaces so often. */
#define DBR_METRICS_SIZES_US 100000U

/* The thread that works as the applier calls it after each job. */
void dbr_host_metrics_applied(struct dbr_replica_workers *replica,
                              const struct dbr_apply_job *job, uint64_t begin_us);
/* Node thread: answers the effect MEASURE with `host` and the metrics. */
void dbr_host_metrics_measure(debros_node *node, const struct dbr_host *host,
                              dbr_time now);

#endif
