/* Deletes grants, access codes and join tokens whose end is proven (clocks.h). Until then
 * one clock only refuses them, which ends when that clock is set right.
 *
 * Without an agreed time, the end of a row is proven when the leader's clock shows it,
 * and has been steady for the row's whole lifetime: the row is older than that, or has
 * its time from this clock. A lone member that restarts often proves little. So it
 * deletes the rows that have expired first, as far as they crowd their pool. */
#ifndef DBR_CLUSTER_EXPIRED_H
#define DBR_CLUSTER_EXPIRED_H

#include "cluster/clocks.h"
#include "cluster/commands.h"

/* Like a revocation of each. */
void dbr_expired_delete_grants(struct dbr_commands *c, struct dbr_proven_time time);
void dbr_expired_delete_codes(struct dbr_commands *c, struct dbr_proven_time time);
void dbr_expired_delete_invites(struct dbr_commands *c, struct dbr_proven_time time);

#endif
