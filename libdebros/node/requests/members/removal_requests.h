/* REMOVE, FORCE_REMOVE and CANCEL_REMOVE. The member that takes one reads the members
 * (roster.h), asks the leader (removal_check.h), and proposes the change. */
#ifndef DBR_REQUESTS_MEMBERS_REMOVAL_REQUESTS_H
#define DBR_REQUESTS_MEMBERS_REMOVAL_REQUESTS_H

#include "base/clock.h"

struct dbr_core;
struct dbr_operation;

void dbr_removal_request_run(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now);

#endif
