/* Results that are read in parts, so that neither side holds all of them. Each has a
 * connection and a read transaction of its own between two questions, so that all parts
 * are of one state. The commands go to the same node:
 *
 *   ROWS_BEGIN  bytes, text, the text's parameters
 *   ROWS_NEXT   id, number of parts before, bytes
 *   ROWS_KEEP   id: it is still wanted
 *   ROWS_END    id
 *   ROWS_LEAVE  owner: its slots are free, in all pools of slots.h
 *   ROWS_SWEEP  ends what nobody wants, in all these pools: how many are left
 *
 * BEGIN and NEXT have two results: the id, 0 with the last part, and about so many bytes
 * of rows.
 *
 * What such a transaction costs: the WAL cannot begin anew behind it. So it ends when
 * nobody has asked for DBR_ROWS_KEEP_MS, after DBR_CURSOR_AGE_MS in any case, and sooner
 * when the WAL has grown to DBR_CURSOR_WALS times of what counts as long. Whoever asks
 * then is told why. */
#ifndef DBR_STORE_READ_CURSOR_H
#define DBR_STORE_READ_CURSOR_H

#include <stdbool.h>

#include "command/job.h"
#include "os/mutex.h"

#define DBR_CURSORS_MAX    128u /* the size of their pool: slots.h */
#define DBR_CURSOR_AGE_MS  600000
#define DBR_CURSOR_WALS    16           /* 1 GiB by default */
#define DBR_CURSOR_PART    (4u << 20)   /* most bytes of one, but for its last row */

struct dbr_cursor;
struct dbr_db;
struct dbr_namespace;
struct dbr_store;

struct dbr_cursors {
    struct dbr_mutex lock; /* never held while one of them is at work */
    struct dbr_cursor *list;
    struct dbr_tx_snapshot *snapshots; /* tx_snapshot.h */
};

void dbr_cursors_init(struct dbr_cursors *cursors);
/* All threads have left. */
void dbr_cursors_finish(struct dbr_store *store);

/* Reader thread, in a query: fills job->reply. Only ROWS_BEGIN needs `reader`. */
void dbr_cursor_query(struct dbr_store *store, struct dbr_query_job *job,
                      struct dbr_db **reader);
/* Applier thread: `is_long`: the WAL of `ns` has grown too much for them. */
void dbr_cursors_expire(struct dbr_store *store, const struct dbr_namespace *ns,
                        bool is_long);
/* Applier thread, with queries stopped: the databases are replaced next. */
void dbr_cursors_cancel(struct dbr_store *store);

#endif
