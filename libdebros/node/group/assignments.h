/* The leader of a group above 0 gives each of its assignments a vote, and removes the
 * other servers. It makes one change at a time. */
#ifndef DBR_GROUP_ASSIGNMENTS_H
#define DBR_GROUP_ASSIGNMENTS_H

#include <stddef.h>

#include "base/clock.h"

struct dbr_group;
struct dbr_group_assignment;

void dbr_assignments_fill(struct dbr_group *group,
                          const struct dbr_group_assignment *assignments, size_t n,
                          dbr_time now);

#endif
