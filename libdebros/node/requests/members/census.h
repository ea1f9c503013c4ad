/* debros_cluster_survey(): asks all members for their reports
 * (cluster/recovery/census.h). It needs no leader. The question is the same call, with a
 * payload. */
#ifndef DBR_REQUESTS_MEMBERS_CENSUS_H
#define DBR_REQUESTS_MEMBERS_CENSUS_H

#include "base/buf.h"
#include "debros.h"
#include "base/clock.h"

#define DBR_CENSUS_OPEN 128U /* questions at a time */

struct dbr_core;
struct dbr_operation;
struct dbr_request;

/* With status 0, op->request->census has the result. It must end or continue `op`. */
typedef void (*dbr_census_cb)(struct dbr_core *core, struct dbr_operation *op, int status,
                              dbr_time now);

/* Takes the `work` of the operation, and lends it a request if it has none. `then`
 * follows, maybe at once. EBUSY: the tables are not read yet, or too many surveys run. */
void dbr_census_begin(struct dbr_core *core, struct dbr_operation *op, dbr_census_cb then,
                      dbr_time now);

void dbr_census_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
int dbr_census_read_arguments(struct dbr_request *request, debros_bytes payload);
void dbr_census_write_result(struct dbr_buf *out, const struct dbr_request *request);
int dbr_census_read_result(struct dbr_request *request, debros_bytes payload,
                           debros_detail *detail);

#endif
