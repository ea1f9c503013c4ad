/* The requests that list and cancel other requests. Writes run at the leader, and reads
 * at any replica. So the member that is asked asks the others (survey.h) in the name of
 * the caller, and each one checks the roles with its own table. */
#ifndef DBR_REQUESTS_ACTIVITY_REQUESTS_H
#define DBR_REQUESTS_ACTIVITY_REQUESTS_H

#include "base/buf.h"
#include "base/clock.h"
#include "sql/activity/activity.h"
#include "sql/activity/cancel.h"

struct dbr_core;
struct dbr_operation;
struct dbr_request;

/* The state of such a request, in its arena. Its `target` is the namespace or "", and its
 * `number` the id to cancel. */
struct dbr_activity_call {
    struct dbr_cancel cancel; /* `by` is the caller, also of a list */
    int status;               /* of the cancel: the best answer so far */
    struct dbr_activities list;
};

void dbr_activity_request_run(struct dbr_core *core, struct dbr_operation *op,
                              dbr_time now);

void dbr_activity_request_write_arguments(struct dbr_buf *out,
                                          const struct dbr_request *request);
int dbr_activity_request_read_arguments(struct dbr_request *request,
                                        debros_bytes payload);
void dbr_activity_request_write_result(struct dbr_buf *out,
                                       const struct dbr_request *request);
int dbr_activity_request_read_result(struct dbr_request *request, debros_bytes payload,
                                     debros_detail *detail);

#endif
