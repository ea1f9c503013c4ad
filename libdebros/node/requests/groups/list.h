/* The list of groups, as rows of cluster/listings.h. The leader of group 0 makes it: it
 * is connected with every member, and knows why placement waits. */
#ifndef DBR_REQUESTS_GROUPS_LIST_H
#define DBR_REQUESTS_GROUPS_LIST_H

#include "base/clock.h"

#define DBR_WAITS_SIZE 240

struct dbr_core;
struct dbr_group_survey;
struct dbr_ns_move;
struct dbr_operation;
struct dbr_placement;

void dbr_group_list_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
/* Why a move or a repair of the group has not ended; or "". The last two can be NULL. */
void dbr_group_list_waits(char waits[DBR_WAITS_SIZE], const struct dbr_group_survey *s,
                          uint32_t id, struct dbr_placement *placement,
                          const struct dbr_ns_move *move);

#endif
