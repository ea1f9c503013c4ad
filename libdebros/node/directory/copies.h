/* The work of the leader of a group above 0. It keeps the group's copy of group 0 new
 * (cluster/copy.h), makes the servers of the group follow the assignments of that copy,
 * and reports to group 0 when the group can open or a replica has left. */
#ifndef DBR_DIRECTORY_COPIES_H
#define DBR_DIRECTORY_COPIES_H

#include "base/clock.h"

struct dbr_core;
struct dbr_group;

void dbr_copies_finish(struct dbr_core *core);
/* The next step of each group that this node leads. */
void dbr_copies_look(struct dbr_core *core, dbr_time now);
/* After a turn of the group: a request may wait for a newer copy. */
void dbr_copies_pumped(struct dbr_core *core, struct dbr_group *group, dbr_time now);
/* The answer to NEEDS_MEMBERS. */
void dbr_copies_fill_assignments(struct dbr_core *core, struct dbr_group *group,
                                 dbr_time now);

#endif
