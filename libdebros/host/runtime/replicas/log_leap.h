/* Lets the log of a replica that does not run leap (cluster/recovery/leap.h). */
#ifndef DBR_RUNTIME_REPLICAS_LOG_LEAP_H
#define DBR_RUNTIME_REPLICAS_LOG_LEAP_H

#include "log/log.h"
#include "store/store.h"

#define DBR_LOG_LEAP_DIFFERS 1

/* Applies the entries without a leap. They must all count as committed. */
int dbr_log_apply_all(struct dbr_log *log, struct dbr_store *store,
                      debros_detail *detail);
/* dbr_leap_index() for a log that was just opened. */
uint64_t dbr_log_leap_index(const struct dbr_log *log, const struct dbr_store *store,
                            uint64_t home, int64_t wall_ms);
/* Writes the `ops` of dbr_bootstrap_begin(), and applies all entries. The log then goes
 * on behind `index`. The store must have 0 as `checkpoint_pages` and `dirty_pages`.
 * After a success, `detail` names a database that differs, or is empty.
 * DBR_LOG_LEAP_DIFFERS: the log has `ops`, but has not leapt. A database differs, and
 * its entries cannot move to a file (store/repair/missed.h). */
int dbr_log_leap(struct dbr_log *log, struct dbr_store *store,
                 const struct dbr_log_op *ops, uint64_t index, debros_detail *detail);

/* A recovery of group 0 marks its folder until it is complete. No node starts there. */
int dbr_log_leap_mark(struct dbr_fs *fs, bool is_under_way, debros_detail *detail);
/* ESTATE: the folder has the mark. */
int dbr_log_leap_check(struct dbr_fs *fs, debros_detail *detail);

#endif
