/* Nodes that join with an invite: a member adds them with a transaction that deletes the
 * invite. */
#ifndef DBR_MEMBERSHIP_JOINS_H
#define DBR_MEMBERSHIP_JOINS_H

#include "base/clock.h"

struct dbr_core;
struct dbr_cluster_frame;
struct dbr_sql_reply;
struct dbr_swarm_event;
struct dbr_operation;

#define DBR_JOINS_MAX 8 /* parallel joins */

enum {
    DBR_JOINS_BURST = 128, /* joins without a pause; then one in each ... */
    DBR_JOINS_EVERY_MS = 500
};

void dbr_joins_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                    const struct dbr_cluster_frame *frame, dbr_time now);
/* `reply` NULL: out of memory. */
void dbr_joins_done(struct dbr_core *core, const struct dbr_operation *op,
                    const struct dbr_sql_reply *reply, dbr_time now);

#endif
