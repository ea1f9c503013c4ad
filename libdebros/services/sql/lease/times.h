/* When a holder loses the lease, and when others pass it (lease.h). */
#ifndef DBR_SQL_LEASE_TIMES_H
#define DBR_SQL_LEASE_TIMES_H

#include "sql/lease/lease.h"

/* While others wait, a holder may pause for max_pause of its namespace, but only */
#define DBR_LEASE_SILENCE_MS 2000U /* so long without a heartbeat, */
#define DBR_LEASE_IDLE_MS    1000U /* or so long if it can send none */
/* If so many transactions wait, and each may have a guest, the last ones would time out.
 * So a write that would pass within DBR_LEASE_IDLE_MS passes after a shorter pause. */
#define DBR_LEASE_CROWD         8U
#define DBR_LEASE_CROWD_PASS_MS 100U
/* Keys wait for a holder with so many bytes or statements. Its client may drop them at
 * its next call, and then a replay is a conflict. */
#define DBR_LEASE_LARGE_SIZE       (3U << 20)
#define DBR_LEASE_LARGE_STATEMENTS (DBR_SQL_MAX_STATEMENTS / 2)

/* `own_ms` is the holder's own limit, or 0. */
dbr_time dbr_lease_max_pause(const struct dbr_sql *sql, const char *ns, uint32_t own_ms);

/* DBR_TIME_NEVER: nobody waits for that, or no time brings it. */
dbr_time dbr_lease_ends_at(const struct dbr_sql *sql, const struct dbr_lease *lease);
dbr_time dbr_lease_keys_pass_at(const struct dbr_lease *lease);
dbr_time dbr_lease_guests_pass_at(const struct dbr_lease *lease);

/* The pause of the holder after which `p` passes it; 0: `p` is no guest. */
uint32_t dbr_lease_pass_ms(const struct dbr_lease *lease, const struct dbr_pending *p);
/* `p` is a call of the holder. */
void dbr_lease_call_ends(struct dbr_lease_holder *holder, const struct dbr_pending *p,
                         dbr_time now);

#endif
