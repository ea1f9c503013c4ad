/* The long lane of the store; sql/write/lane.h has the order of its steps. The statements
 * of a write do not need the index of their entry. So a writer thread runs them, and
 * commits them as a proposal without an index. The applier then adds the commit record:
 * the row of the request, and the index. `a` has the mode of execute.c in all
 * functions. */
#ifndef DBR_STORE_WRITE_LONG_WRITE_H
#define DBR_STORE_WRITE_LONG_WRITE_H

#include "store/write/batch.h"
#include "store/write/hold.h"

/* HOLD. The applier does all that may need another connection, begins the transaction,
 * and lends the connection. EAGAIN: the request belongs to the short lane. */
int dbr_long_write_hold(struct dbr_apply *a);
/* LONG, on a writer thread. A trial gets its outcome; EAGAIN: it must begin anew. What
 * became of a write stays in the hold. */
int dbr_long_write_run(struct dbr_apply *a);
/* In the batch that gives it its index. a->hold was taken back. */
int dbr_long_write_add_commit_record(struct dbr_apply *a,
                                     const struct dbr_apply_item *item,
                                     struct dbr_namespace *ns);

/* RELEASE. A write that was undone leaves no temporary files. */
void dbr_long_write_release(struct dbr_store *store, uint64_t lane);
/* A committed entry needs the room of their temporary files. All long writes start again,
 * and their open trials are rolled back. */
void dbr_long_writes_give_room(struct dbr_store *store);

#endif
