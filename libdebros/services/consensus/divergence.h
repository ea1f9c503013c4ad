/* Logs that differ where they must be the same: a member went back to an older state, as
 * from a copy of its folder, or lost what it had written. The log knows an entry by its
 * place and term alone, and these may have been given again since; so an append carries
 * the sum of the entry before its own ones, too. So does a barrier, as its data: empty
 * ones would look the same in both logs.
 *
 * Nobody can say here which side is right, and the majority may be the one that has lost
 * data. So nothing is changed: who finds that a leader's log differs does not follow it,
 * and both tell it to people. Members whose logs are the same go on where they are a
 * majority.
 *
 * The proof is gone when a log is cut. So a follower stores its finding, and takes no
 * entry and no snapshot of any leader. That ends when a leader shows the same entry there
 * or later, or when a majority has taken the follower's own log.
 *
 * Logs without a common entry are compared by their terms. If these fit, the shorter one
 * looks like that of any member that is behind. Only if it leads does it learn more. */
#ifndef DBR_CONSENSUS_DIVERGENCE_H
#define DBR_CONSENSUS_DIVERGENCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/configuration.h"
#include "consensus/consensus.h"
#include "consensus/messages/message.h"

struct dbr_divergences {
    struct dbr_divergence own; /* the stored one, without its server; index 0: none */
    uint64_t term; /* of the leader with whom they were found */
    struct dbr_divergence items[DBR_CONFIGURATION_SERVERS_MAX];
    size_t n;
};

/* With what the disk has stored. */
void dbr_divergence_start(struct dbr_consensus *c, uint64_t index);
/* After each turn: this server may lead now. */
void dbr_divergence_settle(struct dbr_consensus *c);
/* Does a log with this entry lack one that is committed here? */
bool dbr_divergence_contradicts(const struct dbr_consensus *c, uint64_t index,
                                uint64_t term);
/* Where the log of the sender is known to differ; 0: nowhere. */
uint64_t dbr_divergence_with(const struct dbr_consensus *c, const struct dbr_message *m);
/* Takes an append of the leader, whose log differs from ours. False: it does not. */
bool dbr_divergence_take(struct dbr_consensus *c, const struct dbr_message *append);
/* The leader has got a result of its term. True: it must not count, because the follower
 * has committed more than this log has. A new term shows that to the follower too. */
bool dbr_divergence_take_result(struct dbr_consensus *c,
                                const struct dbr_message *result);

#endif
