/* Requests about the members of the cluster: list them, transfer leadership. */
#ifndef DBR_REQUESTS_MEMBERS_CLUSTER_REQUESTS_H
#define DBR_REQUESTS_MEMBERS_CLUSTER_REQUESTS_H

#include "base/buf.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "frame/request.h"

struct dbr_core;
struct dbr_operation;

/* Runs the requests that only the leader can answer. */
void dbr_cluster_request_run(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now);
/* The payload of the answer: the list of members from the leader. */
void dbr_cluster_request_write_members(struct dbr_buf *out,
                                       const struct dbr_request *request);
int dbr_cluster_request_read_members(struct dbr_request *request, debros_bytes payload,
                                     debros_detail *detail);
/* A leader before 0.8 sends no URLs, so the member that has asked it adds them. */
void dbr_cluster_request_amend_members(const struct dbr_core *core,
                                       struct dbr_request *request);
void dbr_cluster_transferred(struct dbr_core *core, int status, dbr_time now);

#endif
