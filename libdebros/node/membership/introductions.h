/* A member that was away does not know the voters that have joined meanwhile, and refuses
 * them. But only they can bring it up to date. So a member that it trusts *introduces*
 * them: its answer to HELLO lists the voters, with the index of its table of members.
 *
 * Only a newer table counts, so no key returns that this node knows as removed. Its
 * voters count as members (group_peers.h) until the own table advances, because that may
 * remove the one who has introduced them. If no trusted member is left, the operator
 * names one (config.n_trusted). Its word holds until the own table is as new, or removes
 * it. */
#ifndef DBR_MEMBERSHIP_INTRODUCTIONS_H
#define DBR_MEMBERSHIP_INTRODUCTIONS_H

#include "base/clock.h"
#include "multi/peer_id.h"

#define DBR_INTRODUCED_MAX 17     /* the voters, and who has introduced them */
#define DBR_TRUSTED_MS     600000 /* after the start, for the answer of a named peer */

#define DBR_TRUST_ADVICE                                                                 \
    "if the members have changed while this one was down, `debros cluster doctor` on a " \
    "newer member prints the command that brings it back"

struct dbr_core;
struct dbr_cluster_frame;
struct dbr_members;

struct dbr_introductions {
    struct dbr_peer_id peers[DBR_INTRODUCED_MAX];
    size_t n;
    uint64_t index; /* of the own table that ends them */
    bool has_used_trusted;
};

/* Takes an answer to HELLO from any peer. True: call dbr_membership_keep(). */
bool dbr_introductions_take(struct dbr_core *core, const struct dbr_peer_id *from,
                            const struct dbr_cluster_frame *reply, dbr_time now);
/* Call it when a newer table has replaced `old`. */
void dbr_introductions_note_removals(struct dbr_core *core,
                                     const struct dbr_members *old);
/* How many of `peers` count now. */
size_t dbr_introductions_count(const struct dbr_core *core);

#endif
