/* Each server tells how bad its databases are, as one number: 0 is no fault, and more is
 * worse. The leader hears it from all, and a follower from its leader. An older version
 * tells 0. Elections do not depend on it, because the logs are right. */
#ifndef DBR_CONSENSUS_FAULTS_H
#define DBR_CONSENSUS_FAULTS_H

#include <stdint.h>

#define DBR_FAULTS_UNKNOWN UINT32_MAX

struct dbr_consensus;

struct dbr_faults {
    uint32_t own;
    uint32_t of_leader; /* in `term` */
    uint64_t term;
};

void dbr_faults_set(struct dbr_consensus *c, uint32_t faults);
/* UNKNOWN: this server does not hear from `id`. */
uint32_t dbr_faults_of(const struct dbr_consensus *c, uint64_t id);

#endif
