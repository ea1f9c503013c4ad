/* Sends the tables to the members that follow this one: first what they lack, and then
 * each change. A replica of group 0 reads them once for each change, however many members
 * follow. Any other member passes on what it has. */
#ifndef DBR_DIRECTORY_TABLES_SOURCE_H
#define DBR_DIRECTORY_TABLES_SOURCE_H

#include "base/bytes.h"
#include "base/clock.h"

struct dbr_core;
struct dbr_swarm_event;
struct dbr_tables;

/* Takes `tables`. `steps` make them from the present ones. */
void dbr_tables_source_replace(struct dbr_core *core, struct dbr_tables *tables,
                               debros_bytes steps, dbr_time now);
/* For a stream that a peer has opened. */
void dbr_tables_source_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                              dbr_time now);
dbr_time dbr_tables_source_deadline(const struct dbr_core *core);
void dbr_tables_source_expire(struct dbr_core *core, dbr_time now);
void dbr_tables_source_finish(struct dbr_core *core);

#endif
