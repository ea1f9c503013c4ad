/* What the log of a new replica begins with. core.h has the same for a new cluster. */
#ifndef DBR_CORE_BOOTSTRAP_H
#define DBR_CORE_BOOTSTRAP_H

struct dbr_commands;
struct dbr_core;
struct dbr_replica_job;

/* Fills job->first. `first`: see dbr_replicas_create(). Errors: ENOMEM. */
int dbr_bootstrap_replica(struct dbr_replica_job *job, const struct dbr_core *core,
                          const struct dbr_commands *first);

#endif
