/* What a member does for its assignment in the target of a move
 * (cluster/moves/ns_move.h). Each one checks the room on its disk. The founder measures
 * the files, has the source hold their writes, copies them, and begins its replica with
 * them. It gives up after a stall, or if a file is damaged. */
#ifndef DBR_DIRECTORY_MOVE_FOUNDER_H
#define DBR_DIRECTORY_MOVE_FOUNDER_H

#include "base/clock.h"
#include "cluster/directory.h"

#define DBR_NS_MOVE_STALL_MS 20000 /* and a second more for each 16 MiB */

struct dbr_core;

/* One step, when it is the turn of this founder's assignment. False: the move is not
 * known yet, so later assignments must wait. They do not wait for the copy. */
bool dbr_move_founder_create(struct dbr_core *core,
                             const struct dbr_assignment *assignment, dbr_time now);
/* Whether the assignment has had its turn, and no replica yet. Only this process knows
 * that: after a restart, an assignment that later ones have passed counts as lost. */
bool dbr_move_founder_is_unborn(const struct dbr_core *core,
                                const struct dbr_assignment *assignment);
/* After those steps. */
void dbr_move_founder_look(struct dbr_core *core, dbr_time now);
/* When both are due again. */
dbr_time dbr_move_founder_deadline(const struct dbr_core *core);
/* Whether the replica of an assignment that has left may be the last one with a
 * namespace. A move ends whole groups, and a recovered group 0 may not know what they
 * hold. */
bool dbr_move_founder_keeps(const struct dbr_core *core,
                            const struct dbr_assignment *assignment);

#endif
