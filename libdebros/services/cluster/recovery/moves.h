/* What the recoveries (recovery.h) do with moves (ns_move.h).
 *
 * A move ends if its source may still have served reads. Else it counts as switched, and
 * goes on: its source erases the files only when their new group has answered. Until then
 * they can replace a target that is lost. The rows in the table `cluster` of group 0:
 *
 *   handed:GROUP   a target that is away, and whose source has stopped. So it opens, also
 *                  if its copy is not open yet. The value is an assignment of its last
 *                  attempt: a copy with only lower ones is that of an earlier founder
 *   emptied:GROUP  it was lost with all its replicas. The value is the target of the move
 *                  that has taken the place of its own; 0: there is none */
#ifndef DBR_CLUSTER_RECOVERY_MOVES_H
#define DBR_CLUSTER_RECOVERY_MOVES_H

#include "cluster/commands.h"

/* Group 0 is recovered, and its rows may be old. Before the groups are sent away. */
void dbr_move_recovery_lose_home(struct dbr_commands *c);
/* The group is lost, and has no successor yet. Its moves end: a target that has its
 * voters gets the namespaces. */
void dbr_move_recovery_lose_source(struct dbr_commands *c, uint32_t group);
/* After that, if no replica is left. The namespaces whose files a source still has return
 * there, and move again. */
void dbr_move_recovery_lose_target(struct dbr_commands *c, uint32_t group);
/* The group has its row `lost`. Its successor erases the files that it has given away. */
void dbr_move_recovery_retire(struct dbr_commands *c, uint32_t group);
/* The end of each transaction that has used one of these, or has changed rows `gone`. */
void dbr_move_recovery_settle(struct dbr_commands *c);

#endif
