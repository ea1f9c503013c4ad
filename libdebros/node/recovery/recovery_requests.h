/* The successors (cluster/recovery/recovery.h) that `debros cluster recover` has
 * requested in the folder.
 *
 * A successor loses the writes that its founder lacks. So the member asks for one only at
 * the end of some election timeouts in which group 0 has answered all the time, and the
 * lost group has not. A request ends when that group answers, and when it is too old. At
 * last the member asks all others for their replicas, and cluster/recovery/guard.h can
 * end it too. */
#ifndef DBR_RECOVERY_RECOVERY_REQUESTS_H
#define DBR_RECOVERY_RECOVERY_REQUESTS_H

#include <stdbool.h>

#include "base/clock.h"

#define DBR_RECOVERY_REQUESTS_LOOK_MS 500

struct dbr_core;

int dbr_recovery_requests_create(struct dbr_core *core);
void dbr_recovery_requests_destroy(struct dbr_core *core);
/* Call it every DBR_RECOVERY_REQUESTS_LOOK_MS. `may_ask`: the member has the tables of
 * group 0, and has stopped the replicas that the cluster has given up. */
void dbr_recovery_requests_look(struct dbr_core *core, bool may_ask, dbr_time now);

#endif
