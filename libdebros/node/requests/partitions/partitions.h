/* Leads a request for keys to its partition. The operation has the count by which it was
 * sent, in `partitions`. An answer that shows another count sends it again. */
#ifndef DBR_REQUESTS_PARTITIONS_PARTITIONS_H
#define DBR_REQUESTS_PARTITIONS_PARTITIONS_H

#include "access/partitions.h"
#include "command/types.h"

struct dbr_core;
struct dbr_operation;
struct dbr_request;

/* Whether `ns` of the request is the name of a namespace, or that of a partition and the
 * request has no SQL. */
bool dbr_partitions_allow_name(const struct dbr_request *request);

/* The namespace that has all keys of the request; it can point to `name`. NULL: they can
 * be in several. */
const char *dbr_partitions_choose(char name[DBR_PARTITION_NAME_SIZE],
                                  const struct dbr_request *request, uint32_t count);
/* True: the request has not run, and `op` has the count for its next attempt. Otherwise
 * `reply` is its answer. */
bool dbr_partitions_reroute(struct dbr_core *core, struct dbr_operation *op,
                            struct dbr_sql_reply *reply);

/* The level for a read in a partition. Its `min_index` can be of any group. A
 * linearizable read sees that write, whichever log it is in. */
enum debros_level dbr_partitions_level(const struct dbr_request *request);

#endif
