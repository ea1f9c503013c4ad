/* The groups in use that have no replica here. Each has a machine of sql/ without
 * consensus (sql/siblings.h), which sends its requests to a member with a replica. That
 * member passes them on to the leader. A probe finds the leader, to save this hop and to
 * get past a member that is cut off. */
#ifndef DBR_DIRECTORY_FORWARDERS_H
#define DBR_DIRECTORY_FORWARDERS_H

#include <stdbool.h>

#include "base/clock.h"

#define DBR_FORWARDERS_MAX 1024U

struct dbr_core;

int dbr_forwarders_create(struct dbr_core *core, dbr_time now);
void dbr_forwarders_destroy(struct dbr_core *core);
/* The directory or the connections have changed. */
void dbr_forwarders_wake(struct dbr_core *core);
bool dbr_forwarders_pump(struct dbr_core *core, dbr_time now);
dbr_time dbr_forwarders_deadline(const struct dbr_core *core);
void dbr_forwarders_expire(struct dbr_core *core, dbr_time now);

#endif
