/* The health checks of a node, with measurements of the core itself, and of the outside
 * (effect DBR_CORE_MEASURE). Each check has a value and a limit. Above the limit it has a
 * reason for people. */
#ifndef DBR_HEALTH_HEALTH_H
#define DBR_HEALTH_HEALTH_H

#include <stdbool.h>

#include "base/clock.h"
#include "frame/request.h"
#include "health/host.h"

/* A check is degraded above the first limit, and unhealthy above the second one. */
struct dbr_health_limits {
    uint32_t loop_lag_percent;  /* percent of an election timeout; a longer stop can cost
                                   a leader its term; default 50 */
    uint32_t flush_us;          /* p99; default 500,000, the goal of a write */
    uint32_t flush_stuck_us;    /* a running flush; default 5 s */
    uint64_t disk_free;         /* bytes beside the reserve; default 256 MiB */
    uint32_t contact_elections; /* election timeouts without a leader; default 1 */
    uint32_t contact_lost;      /* election timeouts without a leader, for unhealthy;
                                   default 3 */
    uint32_t catch_up_elections; /* election timeouts by which the databases are older
                                    than the leader's; default 2 */
    uint32_t apply_lag;         /* entries; default 10,000 */
    uint32_t apply_stuck_ms;    /* without progress while entries wait; default 10 s */
    uint32_t statement_ms;      /* or slow_request, if that is more; default 5 s */
    uint32_t queue_percent;     /* of max_pending; default 80 */
};
void dbr_health_limits_default(struct dbr_health_limits *limits);

struct dbr_health {
    struct dbr_health_limits limits;
    bool is_measuring; /* MEASURE was sent, and is not answered yet */
};

struct dbr_caller;
struct dbr_core;

/* Writes the result to request->health. A request for the status needs only the state and
 * the numbers of voters and standbys. Errors: ENOMEM. */
int dbr_health_view(const struct dbr_core *core, struct dbr_request *request,
                    const struct dbr_caller *caller, const struct dbr_host *host,
                    dbr_time now);
/* Causes the effect MEASURE, unless it is on its way. */
void dbr_health_ask_host(struct dbr_core *core);

#endif
