/* The list of groups, as rows of cluster/listings.h. The leader of group 0 makes it: it
 * is connected with every member, and knows why placement waits. */
#ifndef DBR_REQUESTS_GROUP_LIST_H
#define DBR_REQUESTS_GROUP_LIST_H

#include "base/clock.h"

struct dbr_core;
struct dbr_operation;

void dbr_group_list_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);

#endif
