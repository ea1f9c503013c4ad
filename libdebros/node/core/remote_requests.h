/* Requests that peers send to this member. The other side is client/client_requests.c. */
#ifndef DBR_CORE_REMOTE_REQUESTS_H
#define DBR_CORE_REMOTE_REQUESTS_H

#include "base/clock.h"
#include "swarm/swarm.h"

struct dbr_core;
struct dbr_cluster_frame;
struct dbr_operation;
struct dbr_sql_reply;

void dbr_remote_requests_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                              const struct dbr_cluster_frame *frame,
                              enum dbr_peer_class cls, dbr_time now);
/* Runs a request if its caller has the right and a share. `op` has its row. */
void dbr_remote_requests_admit(struct dbr_core *core, struct dbr_operation *op,
                               dbr_time now);
/* The answer to the ping that comes before a change. */
void dbr_remote_requests_pinged(struct dbr_core *core, struct dbr_operation *op,
                                int status, dbr_time now);
/* True: the namespace of this change was newer than op->seen. Only a caller that still
 * waits can mean that namespace, so only its change runs again. A client before 0.10.22
 * counts as waiting while it is connected. `op` may have ended. */
bool dbr_remote_requests_repeat(struct dbr_core *core, struct dbr_operation *op,
                                const struct dbr_sql_reply *reply, dbr_time now);

#endif
