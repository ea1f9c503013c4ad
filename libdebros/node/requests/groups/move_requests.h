/* The requests that move namespaces to a new group (cluster/moves/ns_move.h). `subject`
 * has the names, with a space between two. */
#ifndef DBR_REQUESTS_GROUPS_MOVE_REQUESTS_H
#define DBR_REQUESTS_GROUPS_MOVE_REQUESTS_H

#include "base/clock.h"

struct dbr_core;
struct dbr_operation;

void dbr_move_request_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_move_request_cancel(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now);

#endif
