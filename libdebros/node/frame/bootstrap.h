/* What the log of a replica begins with. */
#ifndef DBR_FRAME_BOOTSTRAP_H
#define DBR_FRAME_BOOTSTRAP_H

#include "base/arena.h"
#include "base/rng.h"
#include "consensus/log_op.h"
#include "frame/config.h"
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

/* ---- A new cluster ---------------------------------------------------------------- */

/* The log operations that start a cluster: term 1; entry 1, a configuration with this
 * node as the only voter; entry 2, the tables of the cluster with the node, its admin key
 * and the namespace `default`. Appends them to a list of operations that live in
 * `arena`. */
int dbr_core_bootstrap(struct dbr_log_op **ops, struct dbr_arena *arena,
                       const uint8_t cluster_id[DBR_CLUSTER_ID_SIZE],
                       const uint8_t node_key[DBR_PUBLIC_KEY_SIZE],
                       const uint8_t operator_key[DBR_PUBLIC_KEY_SIZE],
                       struct dbr_rng *rng, int64_t wall_ms);
/* The log operations for disaster recovery, if all other voters are lost. They follow
 * after the entries in `state`, which all count as committed. Then this node is the only
 * member, and the cluster has another id. `operator_key` can be NULL. `sure`: see
 * dbr_recovery_send_away(). The caller then lets the log leap to `leap`. */
int dbr_core_recover(struct dbr_log_op **ops, struct dbr_arena *arena,
                     const struct dbr_log_state *state,
                     const uint8_t cluster_id[DBR_CLUSTER_ID_SIZE],
                     const uint8_t node_key[DBR_PUBLIC_KEY_SIZE],
                     const uint8_t *operator_key, const char *sure, uint64_t leap,
                     struct dbr_rng *rng, int64_t wall_ms);

#endif
