/* tables_source.h and tables_follower.h as one part of the node, with one protocol. */
#ifndef DBR_DIRECTORY_TABLES_PART_H
#define DBR_DIRECTORY_TABLES_PART_H

#include "base/clock.h"

struct dbr_core;
struct dbr_swarm_event;

int dbr_tables_part_create(struct dbr_core *core, dbr_time now);
void dbr_tables_part_destroy(struct dbr_core *core);
void dbr_tables_part_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                            dbr_time now);
dbr_time dbr_tables_part_deadline(const struct dbr_core *core);
void dbr_tables_part_expire(struct dbr_core *core, dbr_time now);

#endif
