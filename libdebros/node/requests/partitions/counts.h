/* What this node knows about the counts of partitions. It asks nobody: a refusal tells
 * the count (sql/partition_check.h), and a member begins with that of its access table.
 *
 * A refused write is sent again, and later writes must not overtake it. So they are held
 * while writes with the old count are on their way. */
#ifndef DBR_REQUESTS_PARTITIONS_COUNTS_H
#define DBR_REQUESTS_PARTITIONS_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/list.h"

#define DBR_PARTITION_COUNTS_MAX 4096U /* names; then the oldest one is learned again */

struct dbr_core;
struct dbr_operation;
struct dbr_request;

/* Whether the request is for keys, so that the partitions of its namespace matter. */
bool dbr_partitions_concern(const struct dbr_request *request);

/* These take the name from the request of the operation. */

/* 0: it has no partitions, as far as this node knows. */
uint32_t dbr_partition_count(const struct dbr_core *core, const struct dbr_operation *op);
/* The answer to `op` has shown another count. */
void dbr_partition_count_learn(struct dbr_core *core, const struct dbr_operation *op,
                               uint32_t count);
/* For a new write. True: it is held. */
bool dbr_partition_count_holds(struct dbr_core *core, struct dbr_operation *op);
/* `op` has an answer. Moves the writes that need not wait any more to `released`, which
 * links their `held`. */
void dbr_partition_count_release(struct dbr_list *released, struct dbr_core *core,
                                 const struct dbr_operation *op);

void dbr_partition_counts_finish(struct dbr_core *core);

#endif
