/* Lets the log of a replica that does not run leap (cluster/leap.h). */
#ifndef DBR_RUNTIME_LOG_LEAP_H
#define DBR_RUNTIME_LOG_LEAP_H

#include "log/log.h"
#include "store/store.h"

/* dbr_leap_index() for a log that was just opened. */
uint64_t dbr_log_leap_index(const struct dbr_log *log, uint64_t home, int64_t wall_ms);
/* Writes the `ops` of dbr_bootstrap_begin(), and applies all entries. The log then goes
 * on behind `index`. The store must have 0 as `move_pages` and `waiting_pages`. */
int dbr_log_leap(struct dbr_log *log, struct dbr_store *store,
                 const struct dbr_log_op *ops, uint64_t index, debros_detail *detail);

#endif
