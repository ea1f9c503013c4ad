/* The replicas of groups above 0 that this member has on its disk: it creates, starts,
 * stops and deletes them when it is asked to. It never decides this itself. At the start
 * of the node, all replicas run that were not stopped.
 *
 * The work on a folder is a job for the host. A job that lacks a resource is repeated.
 * When a replica has a new state, the node wakes all parts. */
#ifndef DBR_FRAME_REPLICAS_H
#define DBR_FRAME_REPLICAS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "debros.h"

#define DBR_REPLICAS_MAX 32u /* that run in one member, with that of group 0 */

struct dbr_commands;
struct dbr_core;

enum dbr_replica_state {
    DBR_REPLICA_NONE,     /* no folder. With a number up to `made` it never has one */
    DBR_REPLICA_STARTING, /* its folder is being made */
    DBR_REPLICA_RUNNING,  /* dbr_groups_find() has its group */
    DBR_REPLICA_STOPPING,
    DBR_REPLICA_STOPPED, /* for ever, also after a restart; its folder stays */
    DBR_REPLICA_DELETING
};

struct dbr_replica_info {
    uint32_t group;
    uint64_t number; /* unique in the cluster; its id in raft */
    enum dbr_replica_state state;
};

/* The files that the founder of a move's target begins with: see group/export.h. */
struct dbr_replica_seed {
    uint32_t group;  /* of the replica that has exported them */
    uint64_t number; /* the same */
    uint64_t export;
    uint64_t index;          /* the log begins behind it */
    const char *names;       /* with a space between two; NULL: there is no seed */
    debros_bytes checkpoint; /* what the files must hold; empty without names */
};

/* The operator has said that this group is lost: see recovery/recovery_requests.h. */
struct dbr_recovery_request {
    uint32_t group;
    bool is_empty;
    bool may_lose_writes; /* see cluster/recovery/guard.h */
    uint64_t replica; /* the folder that the operator has named; 0: the one that runs */
    int64_t wall_ms;  /* when it was made; 0: it does not grow old */
};

#define DBR_RECOVERY_REQUEST_LIFE_MS 3600000

/* The highest number that this member has ever created, or is creating. */
uint64_t dbr_replicas_made(const struct dbr_core *core);
enum dbr_replica_state dbr_replicas_state(const struct dbr_core *core, uint64_t number);
/* Replica `i` in the order of the numbers. NULL: there are no more. Valid until the next
 * input of the node, or the next call below. */
const struct dbr_replica_info *dbr_replicas_at(const struct dbr_core *core, size_t i);

/* Call it in the order of the numbers. With `first` the replica is the founder: the only
 * voter of a new group, whose first entry runs these statements in its empty _system.
 * They are copied. With NULL it is empty, and waits for the leader of its group.
 * EEXISTS: `number` is not above dbr_replicas_made(). EBUSY: another replica of the group
 * has not stopped yet. ELIMIT: DBR_REPLICAS_MAX. ECANCELED: the node stops. ENOMEM. */
int dbr_replicas_create(struct dbr_core *core, uint32_t group, uint64_t number,
                        const struct dbr_commands *first, dbr_time now);
/* The same for a founder with files. If they cannot be taken, the replica is deleted.
 * Its number may be below dbr_replicas_made(), if the caller knows that it was never
 * used. */
int dbr_replicas_seed(struct dbr_core *core, uint32_t group, uint64_t number,
                      const struct dbr_commands *first,
                      const struct dbr_replica_seed *seed, dbr_time now);
/* The same for the founder of a successor (cluster/recovery/recovery.h). It takes the
 * folder of the replica `from`; with 0 it begins empty. EBUSY also while that one has not
 * stopped. `system_index` is one of group 0. */
int dbr_replicas_inherit(struct dbr_core *core, uint32_t group, uint64_t number,
                         uint64_t from, uint64_t system_index, int64_t wall_ms,
                         dbr_time now);
/* Both do nothing if the replica is unknown, or that far already. Its group ends in the
 * next pump: the requests of this node in it are DONE with ECANCELED. */
void dbr_replicas_stop(struct dbr_core *core, uint64_t number, dbr_time now);
void dbr_replicas_delete(struct dbr_core *core, uint64_t number, dbr_time now);
/* Its group cannot go on. That ends the node, because all replicas have the same disk and
 * memory. But if another program has deleted its log, only this replica stops. */
void dbr_replicas_fail(struct dbr_core *core, uint64_t number, int status,
                       const char *why);

#endif
