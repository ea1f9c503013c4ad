/* Locks in a trial (trial.h), taken and renewed as cpp/ does it. Holders often give up
 * without a word. No lock has two holders at a time, and its numbers rise. */
#ifndef DBR_TEST_SIM_TRIAL_LOCKS_H
#define DBR_TEST_SIM_TRIAL_LOCKS_H

#include "command/change.h"
#include "trial.h"

#define SIM_LOCKS   2
#define SIM_HOLDERS 6

struct sim_lock {
    uint64_t number; /* the highest one */
    dbr_time since;  /* its holder has got it */
    dbr_time until;  /* that holder relies on it */
};

struct sim_holder {
    struct sim_lock *lock;
    struct dbr_moment version; /* index 0: it has no lock */
    dbr_time sent_at;
    bool is_busy;
};

struct sim_locks {
    struct sim_lock locks[SIM_LOCKS];
    struct sim_holder holders[SIM_HOLDERS];
};

/* The locks are in the first namespace. */
void sim_locks_tick(struct sim_trial *t, struct sim_locks *locks);

#endif
