/* What an operator tells placement (cluster/placement/placement.h). */
#ifndef DBR_REQUESTS_GROUPS_PLACEMENT_REQUESTS_H
#define DBR_REQUESTS_GROUPS_PLACEMENT_REQUESTS_H

#include "base/clock.h"

struct dbr_core;
struct dbr_operation;

/* NS_SET of "*". */
void dbr_placement_request_set(struct dbr_core *core, struct dbr_operation *op,
                               dbr_time now);
/* `number` is the group, `subject` the member that has the replica, and `note` the
 * next. */
void dbr_placement_request_move(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time now);
void dbr_placement_request_end(struct dbr_core *core, struct dbr_operation *op,
                               dbr_time now);

#endif
