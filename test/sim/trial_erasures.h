/* For a trial: one namespace after the other is created, gets a table, and is erased. */
#ifndef DBR_TEST_SIM_TRIAL_ERASURES_H
#define DBR_TEST_SIM_TRIAL_ERASURES_H

#include "trial.h"

#define SIM_ERASURES_MAX 64

enum sim_erasure_step { SIM_ERASURE_CREATE, SIM_ERASURE_FILL, SIM_ERASURE_ERASE };

/* Zeroed at first. */
struct sim_erasures {
    char names[SIM_ERASURES_MAX][8];
    int n; /* that are erased */
    enum sim_erasure_step step;
    bool is_busy;
};

void sim_erasures_tick(struct sim_trial *t, struct sim_erasures *erasures);
/* Each name can be used again, and is empty then. */
void sim_erasures_check(struct sim_trial *t, const struct sim_erasures *erasures);

#endif
