/* Commits that overlap can be lost together with their leader. Their clients send them
 * again in any order, and a replay in another order may have other results.
 *
 * So an early answer names the predecessors of its transaction (command/tx.h). The next
 * leader runs these first, and waits for them while the lease is reserved. This only
 * avoids conflicts: the digests still decide whether a transaction commits. */
#ifndef DBR_SQL_LEASE_ORDER_H
#define DBR_SQL_LEASE_ORDER_H

#include "sql/lease/lease.h"

/* Adds them to p->reply. False: there are too many, so the answer must wait. */
bool dbr_lease_order_tell(const struct dbr_sql *sql, struct dbr_pending *p);

/* The lease is reserved from now on. */
void dbr_lease_order_begin(const struct dbr_sql *sql, struct dbr_lease *lease);
/* `p` leaves the queue, and runs. */
void dbr_lease_order_note(struct dbr_lease *lease, const struct dbr_pending *p);
/* *out: the first predecessor of `p` that is in the queue, or NULL. False: an earlier one
 * may still come. */
bool dbr_lease_order_next(struct dbr_pending **out, const struct dbr_sql *sql,
                          const struct dbr_lease *lease, const struct dbr_pending *p,
                          dbr_time now);

#endif
