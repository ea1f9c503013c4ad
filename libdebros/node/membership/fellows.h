/* The peers that a member needs for the groups above 0: those with a replica of one of
 * its groups. It keeps a connection with them, also before it knows any table.
 *
 * A member that was removed is a fellow until its replicas have left, because their
 * groups may need its vote for that. The replicas of group 0 keep it too, so that it
 * learns that it must hand over. It has no other right: see tenants.h. */
#ifndef DBR_MEMBERSHIP_FELLOWS_H
#define DBR_MEMBERSHIP_FELLOWS_H

#include "base/clock.h"
#include "multi/peer_id.h"

#define DBR_FELLOWS_MAX 256

struct dbr_core;

struct dbr_fellows {
    struct dbr_peer_id peers[DBR_FELLOWS_MAX];
    size_t n;
    bool has_removed; /* a live seat of any group is that of a removed member */
};

void dbr_fellows_list(struct dbr_fellows *out, const struct dbr_core *core);
bool dbr_fellows_has(const struct dbr_fellows *fellows, const struct dbr_peer_id *peer);
void dbr_fellows_keep(struct dbr_core *core, const struct dbr_fellows *fellows,
                      dbr_time now);

#endif
