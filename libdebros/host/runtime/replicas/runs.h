/* Finds a log that is an old copy, as after a restore of only log/ or only groups/.
 * Its replica has forgotten votes and acknowledged writes.
 *
 * Each log has a count of runs: a line with a number that grows with each start and clean
 * stop. A copy of this line is written second:
 *
 *   log/runs              db/runs
 *   groups/7-41/log/runs  log/runs-41
 *
 * So an old log is found if the member has started or stopped cleanly since. A full disk
 * must not stop a start, so no error of these files counts. */
#ifndef DBR_RUNTIME_REPLICAS_RUNS_H
#define DBR_RUNTIME_REPLICAS_RUNS_H

#include "base/logger.h"
#include "runtime/replicas/folders.h"

/* Before the log of group 0 is opened. EIO: it is old. */
int dbr_replica_runs_check(struct dbr_fs *fs, debros_detail *detail);
/* For a log that is open. `out` gets the path of its count. False if the whole log was
 * deleted: dbr_log_look() reports that. */
bool dbr_replica_runs_is_old(char out[DBR_PATH_MAX], struct dbr_fs *fs, uint32_t group,
                             uint64_t number);
/* At the start of a member: stops the old replicas for ever, and counts for all others.
 * An error means that one could not be marked as stopped. */
int dbr_replica_runs_begin(struct dbr_replica_folders *folders, struct dbr_fs *fs,
                           const struct dbr_logger *logger, debros_detail *detail);
/* Raises both counts of a replica that is new, or was closed. `number` is 0 for group 0.
 * If its log was deleted or replaced while it ran, this raises only the copy, so each log
 * in that place counts as old. If the disk of groups/ is not mounted, it raises none. */
void dbr_replica_runs_count(struct dbr_fs *fs, uint32_t group, uint64_t number,
                            bool is_replaced);
/* The log was deleted, belongs to a successor, or begins anew. */
void dbr_replica_runs_forget(struct dbr_fs *fs, uint32_t group, uint64_t number);

#endif
