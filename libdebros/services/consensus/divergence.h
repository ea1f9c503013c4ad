/* Logs that differ where they must be the same: a member went back to an older state, as
 * from a copy of its folder, or lost what it had written. The log knows an entry by its
 * place and term alone, and these may have been given again since; so an append carries
 * the sum of the entry before its own ones, too.
 *
 * Nobody can say here which side is right, and the majority may be the one that has lost
 * data. So nothing is changed: who finds that a leader's log differs does not follow it,
 * and both tell it to people. Members whose logs are the same go on where they are a
 * majority. */
#ifndef DBR_CONSENSUS_DIVERGENCE_H
#define DBR_CONSENSUS_DIVERGENCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/configuration.h"
#include "consensus/consensus.h"
#include "consensus/messages/message.h"

struct dbr_divergences {
    uint64_t term; /* of the leader with whom they were found */
    struct dbr_divergence items[DBR_CONFIGURATION_SERVERS_MAX];
    size_t n;
};

/* Is the entry at `index` committed here, and of another term? */
bool dbr_divergence_contradicts(const struct dbr_consensus *c, uint64_t index,
                                uint64_t term);
/* Takes an append of the leader, whose log differs from ours. False: it does not. */
bool dbr_divergence_take(struct dbr_consensus *c, const struct dbr_message *append);
/* By what this message says the log of its sender differs from ours at `index`, or (0)
 * does not. */
void dbr_divergence_note(struct dbr_consensus *c, const struct dbr_message *message,
                         uint64_t index);
/* Where the log of server `id` differs; 0: nowhere, as far as we know. */
uint64_t dbr_divergence_with(const struct dbr_consensus *c, uint64_t id);

#endif
