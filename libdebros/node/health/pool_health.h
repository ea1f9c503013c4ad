/* The health check `pools`: which namespace holds its whole share of which pool. That
 * alone is no fault: a program may need just so many, and the admin of a namespace can
 * choose any low limit. The member is degraded while the rule of a pool refuses slots. */
#ifndef DBR_HEALTH_POOL_HEALTH_H
#define DBR_HEALTH_POOL_HEALTH_H

#include "base/arena.h"
#include "health/host.h"

struct dbr_core;

#define DBR_POOL_SHORT_MS 60000u /* so long a refusal counts */

/* False: out of memory. */
bool dbr_pool_health(debros_check *out, struct dbr_arena *arena,
                     const struct dbr_core *core, const struct dbr_host *host,
                     dbr_time now);

#endif
