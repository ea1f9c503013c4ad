/* A member without a replica of group 0 follows the tables of its leader, and so reads
 * nothing itself. If it reaches no leader, it follows any member, and also reads.
 *
 * The peer cache has a copy. A member that starts and gets no other tables takes that
 * one. So it knows the members, the roles and the routes while group 0 has no leader.
 * They may be old, like those of a voter that was away; each group checks the roles with
 * its own copy. If it reaches none of their members and has not heard a leader, it asks
 * its other bootstrap peers for newer ones. */
#ifndef DBR_DIRECTORY_TABLES_FOLLOWER_H
#define DBR_DIRECTORY_TABLES_FOLLOWER_H

#include <stdbool.h>

#include "base/clock.h"

struct dbr_core;
struct dbr_swarm_event;

void dbr_tables_follower_start(struct dbr_core *core, dbr_time now);
/* False: it is not its stream. */
bool dbr_tables_follower_stream(struct dbr_core *core,
                                const struct dbr_swarm_event *event, dbr_time now);
dbr_time dbr_tables_follower_deadline(const struct dbr_core *core);
void dbr_tables_follower_expire(struct dbr_core *core, dbr_time now);

#endif
