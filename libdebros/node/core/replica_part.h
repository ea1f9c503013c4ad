/* The replicas as a part of the node. It turns the calls of replicas.h into jobs, and
 * starts and ends their groups. */
#ifndef DBR_CORE_REPLICA_PART_H
#define DBR_CORE_REPLICA_PART_H

#include <stdbool.h>

#include "base/clock.h"

/* Before a job that has failed is given again. */
#define DBR_REPLICA_RETRY_MS 2000u

struct dbr_core;
struct dbr_replica_job;

int dbr_replica_part_create(struct dbr_core *core, dbr_time now);
void dbr_replica_part_destroy(struct dbr_core *core);
bool dbr_replica_part_pump(struct dbr_core *core, dbr_time now);
dbr_time dbr_replica_part_deadline(const struct dbr_core *core);
/* Takes the job. */
void dbr_replica_part_done(struct dbr_core *core, struct dbr_replica_job *job,
                           dbr_time now);

#endif
