/* Deletes grants, access codes and join tokens whose end is proven (clocks.h). Until then
 * one clock only refuses them, which ends when that clock is set right.
 *
 * Without an agreed time, the end of a row is proven when the leader's clock shows it,
 * and has been steady for the row's whole lifetime: the row is older than that, or has
 * its time from this clock. A lone member that restarts often proves little. So a row
 * that waits for its proof has no slot of its pool. No more rows than slots were valid at
 * once. So if more of them wait, the earliest ones have ended, whatever the clock says.
 */
#ifndef DBR_CLUSTER_EXPIRED_H
#define DBR_CLUSTER_EXPIRED_H

#include "cluster/clocks.h"
#include "cluster/commands.h"

/* Like a revocation of each. */
void dbr_expired_delete_grants(struct dbr_commands *c, struct dbr_proven_time time);
void dbr_expired_delete_codes(struct dbr_commands *c, struct dbr_proven_time time);
void dbr_expired_delete_invites(struct dbr_commands *c, struct dbr_proven_time time);

#endif
