/* The applier's part in receiving a snapshot by ranges: it chooses the way of each
 * database (snapshot/receive_pages.h), and commits the stages after the log has the
 * INSTALL.
 *
 * The choice holds only while no database changes. Any entry ends it, and then the log
 * does not install the snapshot before it was prepared again
 * (consensus/messages/inbox.h). */
#ifndef DBR_STORE_CATCH_UP_H
#define DBR_STORE_CATCH_UP_H

#include "command/job.h"

/* A database of at most this part of config.bulk_step comes as a whole: 256 KiB. The
 * flushes of a stage would take longer. */
#define DBR_CATCH_UP_SMALL_SHARE 32U

struct dbr_descriptor;
struct dbr_store;

/* The job PREPARE. */
void dbr_catch_up_prepare(struct dbr_store *store, struct dbr_apply_job *job);
/* Before a database changes: drops the stages of the snapshot, if one is expected. */
void dbr_catch_up_cancel(struct dbr_store *store);
/* Before the swap: closes the databases that it replaces or removes. */
int dbr_catch_up_close(struct dbr_store *store, const struct dbr_descriptor *d,
                       debros_detail *detail);
/* After the swap, and at each start, when all databases are open. Ends the installation,
 * if there is one, and drops the stages of other snapshots. After a shortage, call it
 * again. */
int dbr_catch_up_commit(struct dbr_store *store, debros_detail *detail);

#endif
