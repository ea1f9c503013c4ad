/* The work on the folder of a replica of a group above 0. The node gives out one such job
 * at a time. */
#ifndef DBR_FRAME_REPLICA_JOB_H
#define DBR_FRAME_REPLICA_JOB_H

#include <stdint.h>

#include "base/arena.h"
#include "cluster/recovery/recovery.h"
#include "command/job.h"
#include "consensus/log_op.h"
#include "frame/replicas.h"

enum dbr_replica_job_type {
    DBR_REPLICA_CREATE, /* make the folder unless it is whole, and open it */
    DBR_REPLICA_OPEN,
    /* These two close the replica if it is open. Its group gives out no more jobs. The
     * host need not run those that it has, but must return or destroy them first. */
    DBR_REPLICA_STOP,
    DBR_REPLICA_DELETE
};

/* What an open log and its store hold. */
struct dbr_replica_content {
    const struct dbr_log_state *log_state; /* valid until the job is back */
    const struct dbr_staged_list *stages;  /* the same */
    size_t log_bytes;                      /* see dbr_core_config */
    uint64_t applied;
    uint64_t committed; /* the newest entry that any database holds */
    uint32_t feature_level;
    struct dbr_expiry expiry;
    struct dbr_disk disk;
    struct dbr_unreadable_schemas unreadable;
    struct dbr_full *full;     /* the job owns it */
    struct dbr_access *access; /* the same; NULL: _system is empty */
};

struct dbr_replica_job {
    struct dbr_replica_job *next; /* free for the executor's queue */
    enum dbr_replica_job_type type;
    uint32_t group;
    uint64_t number;
    struct dbr_log_op *first;     /* CREATE: what the log begins with; in `arena` */
    struct dbr_replica_seed seed; /* the same */
    /* CREATE, in place of `first`: it founds a successor, unless `successor.group` is
     * 0. */
    struct dbr_successor successor;
    uint64_t system_index; /* of group 0 */
    int64_t wall_ms;
    uint64_t random;
    bool needs_deleted_log; /* STOP: ESTATE, and no mark, unless its log was deleted */
    struct dbr_arena arena;
    /* out */
    int status; /* a shortage: nothing is open, and the same job may be given again */
    debros_detail detail;
    struct dbr_replica_content content; /* CREATE, OPEN */
    struct dbr_staged_list *stages;     /* those of `content` */
};

/* NULL: out of memory. */
struct dbr_replica_job *dbr_replica_job_create(enum dbr_replica_job_type type,
                                               uint32_t group, uint64_t number);
void dbr_replica_job_destroy(struct dbr_replica_job *job); /* NULL is allowed */

#endif
