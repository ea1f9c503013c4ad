/* Results that are read in parts. */
#ifndef DBR_SESSIONS_RESULT_CURSOR_H
#define DBR_SESSIONS_RESULT_CURSOR_H

#include <stdbool.h>
#include <stddef.h>

#include "base/clock.h"
#include "debros.h"
#include "multi/peer_id.h"

struct dbr_access;
struct dbr_core;
struct dbr_sql_reply;
struct dbr_operation;

/* Starts the request. 0, or an error. */
int dbr_result_cursor_look(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
/* The answer to a step of the start. Takes ownership of `reply`. */
void dbr_result_cursor_begin(struct dbr_core *core, struct dbr_operation *op,
                             struct dbr_sql_reply *reply, dbr_time now);
/* The next part has arrived. Its data moves from `reply` into an event. */
void dbr_result_cursor_answered(struct dbr_core *core, const struct dbr_operation *op,
                                struct dbr_sql_reply *reply, dbr_time now);
/* Whether `peer` has the rest of a result. */
bool dbr_result_cursor_reads_from(const struct dbr_core *core,
                                  const struct dbr_peer_id *peer);
/* Ends the results that the member `at` sends; NULL: all of them. */
void dbr_result_cursors_end(struct dbr_core *core, const struct dbr_peer_id *at,
                            int status, const char *detail);
/* Ends the results of keys that may no longer read, also those that ask nothing now. */
void dbr_result_cursors_access_changed(struct dbr_core *core,
                                       const struct dbr_access *before, dbr_time now);
void dbr_result_cursor_close(struct dbr_core *core, debros_feed feed, dbr_time now);
void dbr_result_cursor_drained(struct dbr_core *core, debros_feed feed, size_t events,
                               dbr_time now);
dbr_time dbr_result_cursors_deadline(const struct dbr_core *core);
void dbr_result_cursors_expire(struct dbr_core *core, dbr_time now);
void dbr_result_cursors_finish(struct dbr_core *core);

#endif
