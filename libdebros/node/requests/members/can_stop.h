/* CAN_STOP: see debros_cluster_can_stop(). The leader of group 0 answers it. A voter
 * counts only if it was heard since the request began, and is not about to leave. */
#ifndef DBR_REQUESTS_MEMBERS_CAN_STOP_H
#define DBR_REQUESTS_MEMBERS_CAN_STOP_H

#include "base/buf.h"
#include "frame/request.h"

struct dbr_core;
struct dbr_operation;

void dbr_can_stop_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_can_stop_write_result(struct dbr_buf *out, const struct dbr_request *request);
int dbr_can_stop_read_result(struct dbr_request *request, debros_bytes payload,
                             debros_detail *detail);

#endif
