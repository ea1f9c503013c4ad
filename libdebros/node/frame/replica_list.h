/* The list behind replicas.h. replica_part.c does the work that it asks for. */
#ifndef DBR_FRAME_REPLICA_LIST_H
#define DBR_FRAME_REPLICA_LIST_H

#include <stdbool.h>

#include "frame/replica_job.h"
#include "frame/replicas.h"

struct dbr_replica {
    struct dbr_replica_info info;
    struct dbr_replica_job *creation; /* its CREATE, while that waits; else NULL */
    dbr_time retry_at;                /* of a job that has failed; 0: none has */
    int failure;                      /* see dbr_replicas_fail(); 0: none */
    debros_detail why;                /* of `failure` */
};

struct dbr_replicas {
    struct dbr_replica *items; /* by number */
    size_t n;
    uint64_t made;
    bool has_job; /* the host has it */
};

/* NULL: none. */
struct dbr_replica *dbr_replicas_find(const struct dbr_core *core, uint64_t number);
/* Its number must be new. NULL: out of memory. */
struct dbr_replica *dbr_replicas_add(struct dbr_core *core,
                                     const struct dbr_replica_info *info);
void dbr_replicas_remove(struct dbr_core *core, struct dbr_replica *replica);

#endif
