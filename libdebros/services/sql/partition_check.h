/* What may run in a namespace with partitions (access/partitions.h), and in these. The
 * member that runs a request decides it.
 *
 * A request for keys names the count of partitions by which its sender has chosen the
 * namespace. With another count it is refused before it runs, and the reply has the right
 * one. So a sender learns the count, and never works with an old one. */
#ifndef DBR_SQL_PARTITION_CHECK_H
#define DBR_SQL_PARTITION_CHECK_H

#include <stdbool.h>

#include "base/clock.h"

struct dbr_pending;
struct dbr_sql;

/* True: `p` has ended. Its commands have passed dbr_command_check_request(). */
bool dbr_partition_check_refuses(struct dbr_sql *sql, struct dbr_pending *p,
                                 dbr_time now);
/* Whether it is a request for keys to a parent, which the check refuses. It need not wait
 * for its `min_index`, which may be of the group of a partition. */
bool dbr_partition_check_is_astray(const struct dbr_sql *sql,
                                   const struct dbr_pending *p);
/* Whether the check has no row for the write yet. It must not share a batch with the
 * change of _system that may add one. */
bool dbr_partition_check_is_blind(const struct dbr_sql *sql, const struct dbr_pending *p);

#endif
