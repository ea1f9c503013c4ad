/* Log lines about changes of rights, with the key that has made them. The member that
 * took the request writes the line: only it knows the key. Every member also logs the
 * differences of its access table, and so all grants (membership/tenants.c). */
#ifndef DBR_FRAME_AUDIT_H
#define DBR_FRAME_AUDIT_H

#include "base/clock.h"

struct dbr_cluster_frame;
struct dbr_core;
struct dbr_operation;
struct dbr_peer_id;

/* A REQUEST of a member ends, and has its status. It also logs a refusal. */
void dbr_audit_request(struct dbr_core *core, const struct dbr_operation *op,
                       dbr_time now);

/* The line for a JOIN of `peer` that succeeds, on the heap. NULL: out of memory. */
char *dbr_audit_join_line(const struct dbr_cluster_frame *frame,
                          const struct dbr_peer_id *peer);
/* A JOIN of `peer` has ended. `line` may be NULL. */
void dbr_audit_join(struct dbr_core *core, const struct dbr_peer_id *peer, int status,
                    const char *line, dbr_time now);

#endif
