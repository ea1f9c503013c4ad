/* The hubs of pub/sub are the oldest members, at most `mesh` (discovery.h). They are all
 * connected with each other. Each later member is a leaf of one hub. This follows from
 * the table of members, so there is no election. */
#ifndef DBR_MEMBERSHIP_HUBS_H
#define DBR_MEMBERSHIP_HUBS_H

#include "cluster/members/members.h"

struct dbr_core;

/* The hubs are the first items of the table of members. */
size_t dbr_hubs_count(const struct dbr_core *core);
/* Whether the cluster has more members than hubs. */
bool dbr_hubs_have_leaves(const struct dbr_core *core);
/* A member that the table does not list yet counts as the youngest one. */
bool dbr_hubs_is_leaf(const struct dbr_core *core, const struct dbr_peer_id *member);
/* Each leaf tries the hubs in its own order, which spreads the leaves evenly (rendezvous
 * hashing). Returns the index of the hub after `last`, which may be no peer. After the
 * last hub, the first one follows. `n` is at least 1. */
size_t dbr_hubs_next(const struct dbr_member *hubs, size_t n,
                     const struct dbr_peer_id *leaf, const struct dbr_peer_id *last);

#endif
