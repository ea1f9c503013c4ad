/* The first read of a transaction that takes the lease. Others wait while it holds that.
 *
 * Its round of probes (consensus/reads.h) begins when it enters the queue. And a snapshot
 * would have to wait for the commits before it. If these are slow, the read gets EAGAIN
 * instead, with the proven index. Its client then reads by trials, whose answers can be
 * early, and takes none with a lower index.
 *
 * Such a holder gets its snapshot late: when it loses the lease, or before a guest
 * passes. The writes wait for that. So it can go on reading without a conflict. */
#ifndef DBR_SQL_LEASE_FIRST_READ_H
#define DBR_SQL_LEASE_FIRST_READ_H

#include "sql/lease/lease.h"

/* `p` is about to enter the queue. */
void dbr_first_read_queue(struct dbr_sql *sql, const struct dbr_lease *lease,
                          struct dbr_pending *p, dbr_time now);
/* The read index `token` of any read has come. */
void dbr_first_read_ready(struct dbr_leases *leases, uint64_t token, int status,
                          uint64_t index);
/* Whether a round that began after its arrival has proven the leadership. */
bool dbr_first_read_is_proven(const struct dbr_leases *leases,
                              const struct dbr_pending *p);
/* It has its turn. False: it waits, or has ended. */
bool dbr_first_read_may_run(struct dbr_sql *sql, struct dbr_lease *lease,
                            struct dbr_pending *p, dbr_time now);

/* A new read that takes the holder's snapshot. NULL: it needs none, or memory is out. */
struct dbr_pending *dbr_first_read_pin(struct dbr_sql *sql, struct dbr_lease *lease,
                                       dbr_time now);
/* True: `p` has ended, because it must read on that snapshot. */
bool dbr_first_read_refuse(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

#endif
