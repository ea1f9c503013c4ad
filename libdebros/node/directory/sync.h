/* SYNC: a change of the roles or of a namespace answers only when the groups that it
 * concerns have copied it (cluster/copy.h). So after a revocation no write of the key
 * enters any log. A refused change waits too: it may repeat one whose copy is missing. */
#ifndef DBR_DIRECTORY_SYNC_H
#define DBR_DIRECTORY_SYNC_H

#include <stdbool.h>

#include "base/clock.h"

struct dbr_core;
struct dbr_operation;
struct dbr_sql_reply;

/* It takes the reply. */
typedef void (*dbr_sync_cb)(struct dbr_core *core, struct dbr_operation *op,
                            struct dbr_sql_reply *reply, dbr_time now);

/* For a reply with `has_groups`. True: `op` waits, and has taken the reply to its
 * commands. `then` gets it later, as ETIMEDOUT if a group has not answered. */
bool dbr_sync_begin(struct dbr_core *core, struct dbr_operation *op,
                    struct dbr_sql_reply *reply, dbr_sync_cb then, dbr_time now);

#endif
