/* What the log of a replica begins with. core.h has the same for group 0. */
#ifndef DBR_FRAME_BOOTSTRAP_H
#define DBR_FRAME_BOOTSTRAP_H

#include "base/arena.h"
#include "base/rng.h"
#include "consensus/log_op.h"
#include "multi/peer_id.h"

struct dbr_commands;
struct dbr_core;
struct dbr_replica_job;
struct dbr_replica_seed;

struct dbr_beginning {
    struct dbr_arena *arena;             /* of the operations */
    const struct dbr_log_state *state;   /* what the log has; NULL: nothing */
    const struct dbr_commands *commands; /* for _system */
    const struct dbr_commands *more;     /* a second transaction; NULL: none */
    uint64_t server;
    struct dbr_peer_id node;
    struct dbr_rng *rng;
    int64_t wall_ms;
};

/* A higher term, this server as the only voter, and the commands. Errors: ENOMEM. */
int dbr_bootstrap_begin(struct dbr_log_op **ops, const struct dbr_beginning *b);
/* Fills job->first and job->seed: see dbr_replicas_seed(). `first` and `seed` can be
 * NULL. Errors: ENOMEM. */
int dbr_bootstrap_replica(struct dbr_replica_job *job, const struct dbr_core *core,
                          const struct dbr_commands *first,
                          const struct dbr_replica_seed *seed);

#endif
