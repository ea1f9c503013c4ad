/* The leases of all namespaces, and who holds each. lease.h gives the turns. */
#ifndef DBR_SQL_LEASE_TABLE_H
#define DBR_SQL_LEASE_TABLE_H

#include "sql/lease/lease.h"

#define DBR_LEASE_PENDING(item) DBR_LIST_ENTRY(item, struct dbr_pending, turn.link)

void dbr_leases_init(struct dbr_leases *leases);
void dbr_leases_finish(struct dbr_leases *leases); /* after the requests */
/* Finds or creates it. NULL: out of memory. */
struct dbr_lease *dbr_lease_of(struct dbr_leases *leases, const char *ns, dbr_time now);
struct dbr_lease *dbr_lease_find(const struct dbr_leases *leases, const char *ns);
/* A voter may have lost what it has heard, so the next holder is announced at once. */
void dbr_leases_announce_again(struct dbr_leases *leases);
/* Whether a transaction may believe that it is the holder. */
bool dbr_lease_is_in_use(const struct dbr_lease *lease, dbr_time now);

static inline bool dbr_lease_has_waiters(const struct dbr_lease *lease)
{
    return !dbr_list_is_empty(&lease->queue) || !dbr_list_is_empty(&lease->keys);
}
static inline bool dbr_lease_is_pin(const struct dbr_pending *p)
{
    return p->turn.lease != NULL && p->turn.lease->pin == p;
}
uint32_t dbr_lease_count_waiters(const struct dbr_lease *lease);
/* Whether it is a write that waits for a holder; and if so, in `keys`. */
bool dbr_lease_must_queue(const struct dbr_pending *p);
bool dbr_lease_is_like_keys(const struct dbr_pending *p);

/* Whether it is a trial that stands for a read: first_read.h. */
bool dbr_lease_is_tried_read(const struct dbr_pending *p);
/* What names its transaction; 0: it is no step of an interactive transaction. */
uint64_t dbr_lease_seed_of(const struct dbr_pending *p);
/* Whether `p` is a step or a heartbeat of this transaction. */
bool dbr_lease_is_of(const struct dbr_lease_holder *holder, const struct dbr_pending *p);
bool dbr_lease_is_of_holder(const struct dbr_lease *lease, const struct dbr_pending *p);
/* `p` leaves the lists of its lease. */
void dbr_lease_detach(struct dbr_pending *p);
/* It is free, and the requests of the holder's peer go to the end of the queue. */
void dbr_lease_release(struct dbr_lease *lease);

/* The writes of `batch` are in the log. Whatever runs next sees them. */
void dbr_leases_proposed(const struct dbr_sql_batch *batch);
/* `p` ends with `reply`, which may be NULL. A conflict gets its cause. */
void dbr_lease_request_ends(struct dbr_sql *sql, struct dbr_pending *p,
                            struct dbr_sql_reply *reply, dbr_time now);

#endif
