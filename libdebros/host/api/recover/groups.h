/* The part of debros_recover() for the groups above 0. It changes no replica. It leaves
 * recovery requests in the folder, and the member follows them when it runs
 * (recovery/recovery_requests.h). */
#ifndef DBR_API_RECOVER_GROUPS_H
#define DBR_API_RECOVER_GROUPS_H

#include "base/buf.h"
#include "frame/replicas.h"
#include "runtime/replicas/storage.h"
#include "store/store.h"

/* Zeroed: empty. */
struct dbr_recovered_groups {
    struct dbr_buf recovery_requests; /* struct dbr_recovery_request */
    struct dbr_buf sure;              /* a text for dbr_recovery_send_away() */
    bool may_lose_writes;             /* for all recovery requests */
};

/* For a recovery of group 0, whose store this is. Fills `n_lost_groups`. */
int dbr_recovered_groups_look(struct dbr_recovered_groups *groups,
                              const struct dbr_store_config *config,
                              struct dbr_store *store, debros_recovery *recovery,
                              debros_detail *detail);
/* For a recovery of `recovery->group`. Fills `index`, `time_ms` and `n_lost_groups`. */
int dbr_recovered_groups_look_at_one(struct dbr_recovered_groups *groups,
                                     const struct dbr_store_config *config,
                                     debros_recovery *recovery, debros_detail *detail);
/* Removes the recovery requests of earlier commands. */
int dbr_recovered_groups_forget(struct dbr_fs *fs, debros_detail *detail);
/* With `wall_ms` 0, the recovery requests do not grow old. */
int dbr_recovered_groups_write_requests(const struct dbr_recovered_groups *groups,
                                        struct dbr_fs *fs, int64_t wall_ms,
                                        debros_detail *detail);
void dbr_recovered_groups_finish(struct dbr_recovered_groups *groups);

/* `out` stays closed after an error, and if the replica has no folder. */
int dbr_recover_open_replica(struct dbr_replica_storage *out,
                             const struct dbr_store_config *config,
                             const struct dbr_replica_info *info, debros_detail *detail);
/* Fills `term`, `index` and `time_ms`. */
void dbr_recover_describe_log(debros_recovery *out, const struct dbr_log_state *log);

#endif
