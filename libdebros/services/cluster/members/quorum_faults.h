/* What is wrong with the voters of a group, although they may answer. The leader tells
 * its followers, and each of them tells the learners that ask it. */
#ifndef DBR_CLUSTER_MEMBERS_QUORUM_FAULTS_H
#define DBR_CLUSTER_MEMBERS_QUORUM_FAULTS_H

#include <stdbool.h>
#include <stdint.h>

struct dbr_quorum_faults {
    uint32_t n_weak; /* see consensus/lag.h */
    bool is_stuck;   /* an entry has waited DBR_QUORUM_STUCK_MS for its commit */
    bool lacks_logs; /* see dbr_consensus_lacks_logs() */
};

static inline bool dbr_quorum_faults_equal(struct dbr_quorum_faults a,
                                           struct dbr_quorum_faults b)
{
    return a.n_weak == b.n_weak && a.is_stuck == b.is_stuck &&
           a.lacks_logs == b.lacks_logs;
}

#endif
