/* Logs that differ where they must be the same: a member went back to an older state, as
 * from a copy of its folder, or lost what it had written. The log knows an entry by its
 * place and term alone, and these may have been given again since; so an append carries
 * the sum of the entry before its own ones, too. Only new entries have a known sum. Older
 * parts of the logs, and snapshots, are compared by their terms (log/terms.h).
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
 * A leader may replace the entries that a follower does not know as committed. After a
 * crash, these are all that its databases lack. Nor does a missing record of a term show
 * a difference. */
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
/* Takes an append of the leader, whose log differs from ours. False: it does not. */
bool dbr_divergence_take(struct dbr_consensus *c, const struct dbr_message *append);
/* The same for a snapshot. The answer to the next append tells the leader. */
bool dbr_divergence_take_install(struct dbr_consensus *c, const struct dbr_message *m);
/* The leader has got a result of its term. True: it must not count, because the follower
 * has committed more than this log has. A new term shows that to the follower too. */
bool dbr_divergence_take_result(struct dbr_consensus *c,
                                const struct dbr_message *result);

#endif
