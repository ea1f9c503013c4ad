/* The reads of an interactive transaction before its first write: the steps READ and END
 * of command/tx.h. Each transaction has a connection with an open read transaction, so
 * its reads see one state and cannot conflict. cursor.c calls the last two functions. */
#ifndef DBR_STORE_READ_TX_SNAPSHOT_H
#define DBR_STORE_READ_TX_SNAPSHOT_H

#include "command/job.h"

#define DBR_TX_SNAPSHOTS_MAX 512u /* the size of their pool: slots.h */

struct dbr_store;

/* Reader thread, in a query: fills job->reply. `generation` is the namespace's. */
void dbr_tx_snapshot_query(struct dbr_store *store, struct dbr_query_job *job,
                           uint64_t generation);
/* The same on the node thread, which opens and closes no connection, and waits for no
 * lock. Without job->reply: a reader must run it, and the snapshot is as it was. */
void dbr_tx_snapshot_query_quick(struct dbr_store *store, struct dbr_query_job *job,
                                 uint64_t generation);
/* A reader's DBR_CMD_DESCRIBE. False: it names no snapshot that is still there. */
bool dbr_tx_snapshot_describe(struct dbr_store *store, struct dbr_query_job *job);
/* With the lock of the cursors. Closes idle and old ones; returns how many are left. */
size_t dbr_tx_snapshots_expire(struct dbr_store *store);
/* With the same lock. Closes those of a namespace; NULL: all. */
void dbr_tx_snapshots_end(struct dbr_store *store, const char *ns);

/* Without that lock: closes the connections to `ns` that no transaction has. */
void dbr_tx_snapshots_close_free(struct dbr_store *store, const char *ns);

#endif
