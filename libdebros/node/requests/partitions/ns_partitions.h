/* The steps of requests about a namespace that concern each of its partitions. The
 * namespace is the `target` of the request. */
#ifndef DBR_REQUESTS_PARTITIONS_NS_PARTITIONS_H
#define DBR_REQUESTS_PARTITIONS_NS_PARTITIONS_H

#include "base/buf.h"
#include "base/bytes.h"
#include "base/clock.h"

struct dbr_core;
struct dbr_operation;
struct dbr_request;

/* Checks `partitions` of CREATE_IN. False: the request has ended. */
bool dbr_ns_partitions_are_possible(struct dbr_core *core, struct dbr_operation *op,
                                    dbr_time now);

/* These two end by calling op->then, with the outcome in request->sql. */

/* Waits until the groups of the new partitions take requests. */
void dbr_ns_partitions_wait(struct dbr_core *core, struct dbr_operation *op,
                            dbr_time now);
/* Empties the databases of the partitions, if there are any. request->sql has the answer
 * to dbr_partitions_groups. It sets request->group to the group of the parent. */
void dbr_ns_partitions_erase(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now);

/* Ends SHOW, whose rows are in request->sql. It adds the sizes and keys of partitions. */
void dbr_ns_partitions_show(struct dbr_core *core, struct dbr_operation *op,
                            dbr_time now);

/* The arguments of CREATE_IN: the group (le64) and the count (le32). */
void dbr_ns_partitions_write_arguments(struct dbr_buf *out,
                                       const struct dbr_request *request);
int dbr_ns_partitions_read_arguments(struct dbr_request *request, debros_bytes payload);

#endif
