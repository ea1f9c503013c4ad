/* A removed member can vote in group 0 for as long as its successor needs for the data.
 * It has no other right meanwhile (tenants.h). But a server that the table lacks can also
 * be new, because the log is ahead of the table. This file tells the two apart. */
#ifndef DBR_MEMBERSHIP_REMOVED_VOTERS_H
#define DBR_MEMBERSHIP_REMOVED_VOTERS_H

#include "multi/peer_id.h"

#define DBR_UNLISTED_SERVERS_MAX 32

struct dbr_core;

/* The servers of group 0 that the table lacks. */
struct dbr_removed_voters {
    struct dbr_unlisted_server {
        struct dbr_peer_id peer;
        uint64_t index; /* it has joined before this entry; 0: a table has listed it */
    } items[DBR_UNLISTED_SERVERS_MAX];
    size_t n;
};

struct dbr_consensus_status;
struct dbr_members;

/* Whether the table has all changes up to the entry `index`. */
bool dbr_members_are_as_new(const struct dbr_core *core,
                            const struct dbr_consensus_status *status, uint64_t index);

/* After a change of the servers or the table. `old`: the table before, or NULL. */
void dbr_removed_voters_look(struct dbr_core *core, const struct dbr_members *old);
/* False for the leader, which serves until it hands over. `peer` can be this node. */
bool dbr_removed_voters_has(const struct dbr_core *core, const struct dbr_peer_id *peer);

#endif
