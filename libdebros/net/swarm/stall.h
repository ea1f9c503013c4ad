/* A path can let a transport connect, and then drop its packets: for example all large
 * ones. The other transport may still work.
 *
 * If a member does not answer a message, it gets a ping. If it stays silent, it is dialed
 * with the other transport. The old connection ends only when the new one works. Any
 * connection that ends with an overdue ping makes the next dials prefer the other
 * transport. */
#ifndef DBR_SWARM_STALL_H
#define DBR_SWARM_STALL_H

#include "base/clock.h"

#define DBR_STALL_QUIET_MS  2000U   /* from a message to the ping */
#define DBR_STALL_SILENT_MS 3000U   /* from the ping to the dial */
#define DBR_STALL_AVOID_MS  600000U /* so long the transport is dialed last */

struct dbr_conn;
struct dbr_swarm;

/* `conn` is silent: dials a second one, if possible with the other transport. */
void dbr_stall_probe(struct dbr_swarm *swarm, struct dbr_conn *conn);
dbr_time dbr_stall_deadline(const struct dbr_swarm *swarm, const struct dbr_conn *conn);
void dbr_stall_expire(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* A stalled connection has received bytes. */
void dbr_stall_is_over(struct dbr_swarm *swarm, struct dbr_conn *conn);
void dbr_stall_conn_ends(const struct dbr_swarm *swarm, struct dbr_conn *conn);

#endif
