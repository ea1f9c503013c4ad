/* Watches of keys on this node. */
#ifndef DBR_SESSIONS_WATCH_H
#define DBR_SESSIONS_WATCH_H

#include <stdbool.h>
#include <stddef.h>

#include "base/clock.h"
#include "debros.h"

struct dbr_access;
struct dbr_core;
struct dbr_sql_reply;
struct dbr_operation;

/* What a feed holds of core->watch_bytes. */
struct dbr_watch_share {
    size_t bytes;
    struct dbr_pool_holder *holder;
};

/* Without memory, the bytes are counted the next time. */
void dbr_watch_share_set(struct dbr_core *core, struct dbr_watch_share *share,
                         const char *ns, size_t bytes);
bool dbr_watch_share_has_room(const struct dbr_core *core, const char *ns);
/* For how long a query may wait for a change in `ns`. */
uint32_t dbr_watch_wait_ms(const struct dbr_core *core, const char *ns);

/* The answer of the databases to the request for a watch. `ns` is its namespace or
 * partition; NULL: all partitions. */
void dbr_watch_begin(struct dbr_core *core, struct dbr_operation *op, const char *ns,
                     const struct dbr_sql_reply *reply, dbr_time now);
/* `reply` NULL: out of memory. */
void dbr_watch_answered(struct dbr_core *core, const struct dbr_operation *op,
                        const struct dbr_sql_reply *reply, dbr_time now);
/* Ends all watches, because of a permanent error. */
void dbr_watches_end(struct dbr_core *core, int status, int reason, const char *detail);
/* Ends the watches of keys that may no longer read, also those that ask nothing now. */
void dbr_watches_access_changed(struct dbr_core *core, const struct dbr_access *before,
                                dbr_time now);
void dbr_watch_close(struct dbr_core *core, debros_feed feed, dbr_time now);
void dbr_watch_drained(struct dbr_core *core, debros_feed feed, size_t events,
                       size_t size, dbr_time now);
bool dbr_watches_pump(struct dbr_core *core, dbr_time now);
dbr_time dbr_watches_deadline(const struct dbr_core *core);
void dbr_watches_finish(struct dbr_core *core);

#endif
