/* Requests about groups. Their results are rows as in cluster/listings.h. */
#ifndef DBR_REQUESTS_GROUPS_GROUP_REQUESTS_H
#define DBR_REQUESTS_GROUPS_GROUP_REQUESTS_H

#include "base/clock.h"

struct dbr_core;
struct dbr_operation;

void dbr_group_request_create(struct dbr_core *core, struct dbr_operation *op,
                              dbr_time now);

#endif
