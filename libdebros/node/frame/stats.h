/* What the frame of the node counts for the metrics: the requests that are operations,
 * and the bytes of the sockets. sql/activity/stats.h has the reads and writes of
 * clients. */
#ifndef DBR_FRAME_STATS_H
#define DBR_FRAME_STATS_H

#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "command/request_stats.h"

struct dbr_core;
struct dbr_operation;
struct dbr_request;

struct dbr_core_stats {
    struct dbr_request_stats requests;
    uint64_t sent_bytes;
    uint64_t received_bytes;
};

enum dbr_stats_kind dbr_core_stats_kind(const struct dbr_request *request);
/* `op` has its request, its caller and its stream. */
void dbr_core_stats_begin(const struct dbr_core *core, struct dbr_operation *op,
                          dbr_time now);
/* The request of `op` has got its status. */
void dbr_core_stats_end(struct dbr_core *core, const struct dbr_operation *op,
                        dbr_time now);
/* The operations that will be counted, without those for status, health and metrics. */
size_t dbr_core_stats_pending(const struct dbr_core *core);

#endif
