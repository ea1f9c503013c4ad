/* The part of debros_recover() for the groups above 0. Each replica in the folder becomes
 * the only voter of its group, and keeps its number. */
#ifndef DBR_API_RECOVER_GROUPS_H
#define DBR_API_RECOVER_GROUPS_H

#include "base/buf.h"
#include "base/rng.h"
#include "multi/peer_id.h"
#include "runtime/replica_folders.h"
#include "store/store.h"

struct dbr_recovered_groups {
    struct dbr_fs *fs;
    struct dbr_replica_folders folders; /* those without entries are NONE */
    struct dbr_buf numbers;             /* of the others, as a list for SQL */
    struct dbr_buf sql; /* `last_sql` of dbr_core_recover(); may be empty */
};

/* Changes no log. `store` is that of group 0. Fills `n_lost_groups` of `recovery`, and
 * returns ESTATE unless these may be lost. Call finish even after an error. */
int dbr_recovered_groups_look(struct dbr_recovered_groups *groups, struct dbr_fs *fs,
                              struct dbr_store *store, debros_recovery *recovery,
                              debros_detail *detail);
int dbr_recovered_groups_begin(const struct dbr_recovered_groups *groups,
                               const struct dbr_peer_id *self, struct dbr_rng *rng,
                               debros_detail *detail);
void dbr_recovered_groups_finish(struct dbr_recovered_groups *groups);

#endif
