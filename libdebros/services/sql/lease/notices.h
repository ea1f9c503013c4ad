/* What the leader tells others about its leases (lease.h). */
#ifndef DBR_SQL_LEASE_NOTICES_H
#define DBR_SQL_LEASE_NOTICES_H

#include "sql/lease/lease.h"

/* A client turns to another member if one is silent for too long. So the requests that
 * wait for a lease, and those of its holder, get a notice this often. */
#define DBR_LEASE_NOTICE_MS 250u
/* While a lease is in use, the other voters hear of it this often. One of them may be the
 * next leader, which keeps the lease for its holder. */
#define DBR_LEASE_ANNOUNCE_MS 5000u

/* Sends what is due. Logs a holder for whom others have waited for slow_request. */
void dbr_lease_notify(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now);
/* A new voter may lead a moment later. */
void dbr_leases_tell_new_voters(struct dbr_sql *sql, dbr_time now);
/* The time of the holder is over. */
void dbr_lease_log_loss(struct dbr_sql *sql, const struct dbr_lease *lease, dbr_time now);
/* `p` is an announcement, and ends. */
void dbr_lease_announced(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* The target of a move takes over what this member has heard in the source. */
void dbr_leases_inherit(struct dbr_sql *sql, dbr_time now);

#endif
