/* Deletes grants, access codes and join tokens whose end is proven (clocks.h). Until then
 * one clock only refuses them, which ends when that clock is set right.
 *
 * Without an agreed time, the end of a row is proven when the leader's clock shows it,
 * and has been steady for the row's whole lifetime: the row is older than that, or has
 * its time from this clock. A lone member that restarts often proves little in this way.
 * So leaders also add up the seconds that they have measured:
 *
 *   uptime(run, seen, counted)      one row, as in drops.h
 *   lifetimes(id, expires, began)   `counted` when a count has first found the row
 *
 * A full pool is no proof: then new rows are refused. */
#ifndef DBR_CLUSTER_EXPIRED_H
#define DBR_CLUSTER_EXPIRED_H

#include "cluster/clocks.h"
#include "cluster/commands.h"

/* Like a revocation of each. */
void dbr_expired_delete_grants(struct dbr_commands *c, struct dbr_proven_time time);
void dbr_expired_delete_codes(struct dbr_commands *c, struct dbr_proven_time time);
void dbr_expired_delete_invites(struct dbr_commands *c, struct dbr_proven_time time);
/* Counts, and deletes all that is older than its lifetime by the count. `run` names the
 * time in which the clock has been steady. */
void dbr_expired_count(struct dbr_commands *c, struct dbr_proven_time time, uint64_t run);

#endif
