/* The request for the metrics of a member. Like health, it needs measurements from
 * outside the core, and no quorum. metrics/table.c has the list of all metrics. */
#ifndef DBR_REQUESTS_METRICS_METRICS_H
#define DBR_REQUESTS_METRICS_METRICS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/stats/histogram.h"
#include "base/stats/process_usage.h"
#include "command/request_stats.h"
#include "command/usage.h"

struct dbr_core;
struct dbr_host;
struct dbr_request;

/* What only the threads of the node can count. */
struct dbr_host_metrics {
    struct dbr_request_stats requests; /* that have never reached the core */
    struct dbr_histogram log_flush;
    struct dbr_histogram apply;
    struct dbr_histogram loop_lag;
    uint64_t dropped_messages; /* by the full queues of subscriptions */
    const struct dbr_ns_usage *namespaces;
    size_t n_namespaces;
    struct dbr_process_usage process;
};

/* Whether the answer to the effect MEASURE needs dbr_host.metrics. */
bool dbr_metrics_are_wanted(const struct dbr_core *core);
/* Answers all requests for metrics that wait, unless lags.h has to read first. */
void dbr_metrics_measured(struct dbr_core *core, const struct dbr_host *host,
                          dbr_time now);

void dbr_metrics_write_result(struct dbr_buf *out, const struct dbr_request *request);
int dbr_metrics_read_result(struct dbr_request *request, debros_bytes payload,
                            debros_detail *detail);

#endif
