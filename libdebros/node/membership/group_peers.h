/* The peers that a member needs for the groups above 0: those with a replica of one of
 * its groups. It keeps a connection with them, also before it knows any table.
 *
 * A member that was removed is a group peer until its replicas have left, because their
 * groups may need its vote for that. The replicas of group 0 keep it too, so that it
 * learns that it must hand over. It has no other right: see tenants.h.
 *
 * The list also has the voters of group 0 from introductions.h. */
#ifndef DBR_MEMBERSHIP_GROUP_PEERS_H
#define DBR_MEMBERSHIP_GROUP_PEERS_H

#include "base/clock.h"
#include "multi/peer_id.h"

#define DBR_GROUP_PEERS_MAX 256

struct dbr_core;

struct dbr_group_peers {
    struct dbr_peer_id peers[DBR_GROUP_PEERS_MAX];
    size_t n;
    bool has_removed; /* a live assignment of any group is that of a removed member */
};

void dbr_group_peers_list(struct dbr_group_peers *out, const struct dbr_core *core);
bool dbr_group_peers_has(const struct dbr_group_peers *group_peers,
                         const struct dbr_peer_id *peer);
void dbr_group_peers_keep(struct dbr_core *core,
                          const struct dbr_group_peers *group_peers, dbr_time now);

#endif
