/* The lag of the consumers of streams. Only a query finds it, so a request for the
 * metrics starts ordinary reads of this member's replicas, one at a time. It reads a
 * namespace with streams if it has changed, and another one if its schema has. */
#ifndef DBR_REQUESTS_METRICS_LAGS_H
#define DBR_REQUESTS_METRICS_LAGS_H

#include "access/access.h"
#include "base/clock.h"
#include "command/streams.h"
#include "command/usage.h"

#define DBR_METRICS_CONSUMERS       500U /* that have samples */
#define DBR_METRICS_CONSUMERS_OF_NS 100U
#define DBR_METRICS_LAG_WAIT_MS     250U /* then a request gets the earlier values */

struct dbr_core;

struct dbr_lag {
    const char *ns;
    debros_bytes stream; /* in a ranking, a NUL follows these two */
    debros_bytes consumer;
    uint64_t lag;
    uint64_t pending;
};

/* Those with the most messages that are not acknowledged come first. */
struct dbr_lag_ranking {
    struct dbr_lag items[DBR_METRICS_CONSUMERS];
    size_t n;
};

/* True: requests should wait for the reads. The effect MEASURE then comes again. */
bool dbr_lags_refresh(struct dbr_core *core, const struct dbr_ns_usage *usage,
                      size_t n_usage, dbr_time now);
/* `out` is zeroed. It is valid until the next input of the core. */
void dbr_lags_choose(struct dbr_lag_ranking *out, const struct dbr_core *core,
                     const struct dbr_caller *caller);
/* No request waits any more, so the next one looks for changes. */
void dbr_lags_answered(struct dbr_core *core);
void dbr_lags_finish(struct dbr_core *core);

#endif
