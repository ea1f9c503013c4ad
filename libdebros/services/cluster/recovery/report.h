/* After a recovery of group 0 (recovery.h), the leader of each other group reports its
 * copy (copy.h). If group 0 has gone back behind this copy, the copy wins: its namespaces
 * with their roles and settings, and its assignments. Of the rights for `*`, a report
 * only ends those that the copy lacks. What was changed after the recovery stays. */
#ifndef DBR_CLUSTER_RECOVERY_REPORT_H
#define DBR_CLUSTER_RECOVERY_REPORT_H

#include "command/types.h"

/* For the _system of the group. */
extern const char dbr_report_query[];

/* Makes the transaction for group 0 from the rows of this query. It points into them and
 * `arena`. It fails with ECONFLICT unless the group is away or unknown, and also for
 * an earlier founder of a move. `by` is the member that reports.
 * Returns 0, EPROTO or ENOMEM. */
int dbr_report_build(struct dbr_sql_transaction *out, struct dbr_arena *arena,
                     uint32_t group, const struct dbr_peer_id *by,
                     const debros_result *rows);

#endif
