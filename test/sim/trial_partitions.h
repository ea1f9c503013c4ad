/* For a trial: a namespace with partitions gets new keys. A later read finds each one. */
#ifndef DBR_TEST_SIM_TRIAL_PARTITIONS_H
#define DBR_TEST_SIM_TRIAL_PARTITIONS_H

#include "trial.h"

#define SIM_PARTED     "parted"
#define SIM_PARTITIONS 4
#define SIM_PUTS_MAX   1000

/* Zeroed at first. */
struct sim_partitions {
    bool is_creating, is_created;
    int n_puts;
    int n_acked;
    int acked[SIM_PUTS_MAX];
};

void sim_partitions_tick(struct sim_trial *t, struct sim_partitions *partitions);
void sim_partitions_check(struct sim_trial *t, const struct sim_partitions *partitions);

#endif
