/* The leader erases dropped namespaces whose time is over (cluster/drops.h), and
 * finishes an erasure that was interrupted. */
#ifndef DBR_CORE_NS_SWEEP_H
#define DBR_CORE_NS_SWEEP_H

#include "base/clock.h"

struct dbr_core;

struct dbr_ns_sweep {
    uint64_t run;  /* tells this process from others; 0: it has not counted yet */
    uint64_t seen; /* a sum of what the last look has found */
    uint64_t pause_ms;
    dbr_time count_at;
};

dbr_time dbr_ns_sweep_deadline(const struct dbr_core *core);
void dbr_ns_sweep_expire(struct dbr_core *core, dbr_time now);

#endif
