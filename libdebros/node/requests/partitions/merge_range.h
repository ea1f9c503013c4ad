/* A list or a clear over all partitions.
 *
 * First it finds the keys of the page. Each partition gives a little more than its even
 * share. One that may have more keys within the page is asked again, for four times as
 * many. Its new answer replaces the old one, so its rows are of one moment.
 *
 * These answers have small values, and only the sizes of the others. So the page can end
 * where a reply would be full, and a last round fetches only the values within it. A
 * clear deletes the keys of the page instead. */
#ifndef DBR_REQUESTS_PARTITIONS_MERGE_RANGE_H
#define DBR_REQUESTS_PARTITIONS_MERGE_RANGE_H

#include "requests/partitions/fan_out.h"

/* `op` has a new fan. It also sets `has_more` of the request. */
void dbr_merge_range_begin(struct dbr_core *core, struct dbr_operation *op, dbr_time now);

#endif
