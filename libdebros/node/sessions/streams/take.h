/* debros_stream_take(): a write takes the messages, and a read fetches them. A take that
 * may wait looks first, and writes only when it has seen work. */
#ifndef DBR_SESSIONS_STREAMS_TAKE_H
#define DBR_SESSIONS_STREAMS_TAKE_H

#include "base/clock.h"

struct dbr_core;
struct dbr_operation;

/* With status 0, request->sql has the rows of DBR_CMD_STREAM_TAKEN, or is NULL. */
void dbr_stream_take_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
/* The cluster has removed this member, or the key of this client. */
void dbr_stream_takes_refuse(struct dbr_core *core, int status, int reason,
                             const char *detail, dbr_time now);

#endif
