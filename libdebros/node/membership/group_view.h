/* What other members have told a member that is not in the raft group (learner.h). */
#ifndef DBR_MEMBERSHIP_GROUP_VIEW_H
#define DBR_MEMBERSHIP_GROUP_VIEW_H

#include <stdbool.h>

#include "multi/peer_id.h"

struct dbr_core;

bool dbr_group_knows_voter(const struct dbr_core *core, const struct dbr_peer_id *peer);
/* The leader of group 0, also for a member of it. False: it is not known, or not
 * connected. */
bool dbr_group_find_leader(const struct dbr_core *core, struct dbr_peer_id *peer);
/* This member leads group 0, or is connected with its leader. It was not removed. */
bool dbr_group_reaches_leader(const struct dbr_core *core);
/* Whether the access table has all changes up to this entry, which a leader has named. */
bool dbr_group_has_roles_of(const struct dbr_core *core, uint64_t index);
/* Its tables may be older than before its crash, and lack the roles of running clients.
 * Only a leader can tell it which entries of its log to apply again. */
bool dbr_group_is_replaying(const struct dbr_core *core);
#define DBR_MEMBER_IS_REMOVED "this member was removed from the cluster: use another one"

/* Whether this node was removed. (A new member is known to all others within seconds.) */
bool dbr_group_is_unlisted(const struct dbr_core *core);
/* It is such a member, and leads no longer. The others do not serve it. */
bool dbr_group_is_cut_off(const struct dbr_core *core);
/* The same, and not only by one refusal or by an old table. */
bool dbr_group_is_surely_cut_off(const struct dbr_core *core);

#endif
