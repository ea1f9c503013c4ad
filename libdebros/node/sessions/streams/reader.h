/* debros_stream_read(): a reader asks for the messages after its position while its feed
 * has room. So a slow one costs nothing but its queue. */
#ifndef DBR_SESSIONS_STREAMS_READER_H
#define DBR_SESSIONS_STREAMS_READER_H

#include "base/clock.h"
#include "debros.h"

/* The limits of its feed, which reports when half of that is free. */
#define DBR_READER_QUEUE_EVENTS 1024U
#define DBR_READER_QUEUE_SIZE   (4U << 20U)

struct dbr_access;
struct dbr_core;
struct dbr_operation;
struct dbr_sql_reply;

/* `reply` (taken) is of the request's statement: a linearizable DBR_CMD_STREAM_READ of no
 * messages. request->text gets the first position. */
void dbr_stream_reader_begin(struct dbr_core *core, struct dbr_operation *op,
                             struct dbr_sql_reply *reply, dbr_time now);
void dbr_stream_reader_close(struct dbr_core *core, debros_feed feed);
void dbr_stream_reader_drained(struct dbr_core *core, debros_feed feed, size_t events,
                               size_t size);

/* The cluster has removed this member, or the key of this client. */
void dbr_stream_readers_refuse(struct dbr_core *core, int status, int reason,
                               const char *detail);
/* Ends the readers of keys that may no longer read, also those that ask nothing now. */
void dbr_stream_readers_access_changed(struct dbr_core *core,
                                       const struct dbr_access *before);
bool dbr_stream_readers_pump(struct dbr_core *core, dbr_time now);
dbr_time dbr_stream_readers_deadline(const struct dbr_core *core);
void dbr_stream_readers_finish(struct dbr_core *core);

#endif
