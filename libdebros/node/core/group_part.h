/* The raft groups as parts of the node: their settings, routes and events. */
#ifndef DBR_CORE_GROUP_PART_H
#define DBR_CORE_GROUP_PART_H

#include <stdbool.h>
#include <stddef.h>

#include "base/clock.h"

struct dbr_core;
struct dbr_group_slot;
struct dbr_replica_job;
struct dbr_swarm_event;

/* ---- Group 0 ---- */

int dbr_group_part_create(struct dbr_core *core, dbr_time now);
void dbr_group_part_destroy(struct dbr_core *core); /* the others too */
/* Tells the group which peers take its requests. */
void dbr_group_part_route(struct dbr_core *core);
/* For the raft and the snapshot protocol. */
void dbr_group_part_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                           dbr_time now);
void dbr_group_part_sql_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                               dbr_time now);
bool dbr_group_part_pump(struct dbr_core *core, dbr_time now);
dbr_time dbr_group_part_deadline(const struct dbr_core *core);
void dbr_group_part_expire(struct dbr_core *core, dbr_time now);
/* The node stops. True: a group hands over its leadership. */
bool dbr_group_part_stop(struct dbr_core *core, dbr_time now);

/* ---- The others; `slot` is an index of group_table.h ---- */

/* Starts the group of a replica that `job` has opened. Errors of dbr_group_create(). */
int dbr_group_part_start(struct dbr_core *core, struct dbr_replica_job *job,
                         dbr_time now);
void dbr_group_part_end(struct dbr_core *core, struct dbr_group_slot *slot, dbr_time now);
void dbr_group_slot_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                           dbr_time now);
bool dbr_group_slot_pump(struct dbr_core *core, size_t slot, dbr_time now);
dbr_time dbr_group_slot_deadline(const struct dbr_core *core, size_t slot);
void dbr_group_slot_expire(struct dbr_core *core, size_t slot, dbr_time now);

#endif
