/* The replicas of groups above 0 in the runtime. A thread of its own works on their
 * folders, so that no group waits for that. Node thread only. */
#ifndef DBR_RUNTIME_REPLICAS_REPLICAS_H
#define DBR_RUNTIME_REPLICAS_REPLICAS_H

#include "debros.h"

struct dbr_replica_job;

/* Errors: ENOMEM. No thread starts before the first job. */
int dbr_host_replicas_start(debros_node *node);
void dbr_host_replicas_add(debros_node *node, struct dbr_replica_job *job);
/* Call it in each turn. A job that closes a replica waits until all others of this
 * replica are back. */
void dbr_host_replicas_hand_over(debros_node *node);
/* Allows local reads in the replicas that are in their group now. */
void dbr_host_replicas_look(debros_node *node);
/* After dbr_workers_stop(): closes their logs and stores. */
void dbr_host_replicas_close(debros_node *node);

#endif
