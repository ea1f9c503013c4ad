/* What the tables of group 0 forbid to the groups of this member: a feature level that
 * not all members with a replica support, and the work of a member that was removed. Such
 * a member hands over each group that it leads, and serves only those meanwhile. */
#ifndef DBR_DIRECTORY_GROUP_LIMITS_H
#define DBR_DIRECTORY_GROUP_LIMITS_H

#include "base/clock.h"

struct dbr_core;

void dbr_group_limits_look(struct dbr_core *core, dbr_time now);

#endif
