/* The table of all metrics. To add one, count it in its part, add it to metrics/values.h,
 * and give it a row in metrics/table.c and in docs/reference/metrics.md. */
#ifndef DBR_REQUESTS_METRICS_TABLE_H
#define DBR_REQUESTS_METRICS_TABLE_H

#include "access/roles.h"
#include "base/buf.h"
#include "base/clock.h"

struct dbr_core;
struct dbr_host;

/* Writes what `caller` may see, as metrics/codec.h says. Without memory, `out` fails. */
void dbr_metrics_table_write(struct dbr_buf *out, const struct dbr_core *core,
                             const struct dbr_host *host, const debros_health *health,
                             const struct dbr_caller *caller, dbr_time now);

#endif
