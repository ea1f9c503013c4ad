/* Converts between the deadline of a request and the timeout of a caller or a peer. */
#ifndef DBR_BASE_DEADLINE_H
#define DBR_BASE_DEADLINE_H

#include "base/clock.h"

/* The timeout of an SQL request without a deadline: it fails only when there is no leader
 * for the usual time. UINT32_MAX also waits for a leader. Versions before 0.8 take both
 * for 49 days. */
#define DBR_NO_DEADLINE (UINT32_MAX - 1)

/* The timeout that is left; at least 1. */
static inline uint32_t dbr_deadline_left(dbr_time deadline, dbr_time now)
{
    if (deadline == DBR_TIME_NEVER) {
        return DBR_NO_DEADLINE;
    }
    return deadline > now ? (uint32_t)dbr_time_min(deadline - now, DBR_NO_DEADLINE - 1)
                          : 1;
}

#endif
