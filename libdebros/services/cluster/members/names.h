/* Members by their names. Each one tells its own as a mark (members.h). Two members can
 * have the same name, so only a unique one stands for a member. */
#ifndef DBR_CLUSTER_MEMBERS_NAMES_H
#define DBR_CLUSTER_MEMBERS_NAMES_H

#include "cluster/members/members.h"

#define DBR_LABEL_SIZE (DBR_MEMBER_NAME_SIZE + DBR_PEER_ID_TEXT_SIZE + 2)

/* NULL: the peer has no name, or shares it. */
const char *dbr_member_unique_name(const struct dbr_members *members,
                                   const struct dbr_peer_id *peer);
/* For messages: "NAME (ID)" with a unique name, else the id. Returns `out`. */
const char *dbr_member_label(char out[DBR_LABEL_SIZE], const struct dbr_members *members,
                             const struct dbr_peer_id *peer);
/* 0, or EINVAL with detail: no member has this name, or several have. */
int dbr_member_by_name(struct dbr_peer_id *out, const struct dbr_members *members,
                       const char *name, debros_detail *detail);

#endif
