/* Replication by pages, the leader's part: transactions run before their entry is in the
 * log, and the entry has the pages that they have changed. What has run stays a proposal
 * (pages/proposals.h), and its answers wait, until the log has committed the entry; then
 * readers see it. If the log has another entry in its place, it is forgotten. */
#ifndef DBR_STORE_WRITE_PROPOSED_H
#define DBR_STORE_WRITE_PROPOSED_H

#include "store/write/batch.h"

/* An entry that was run here. */
struct dbr_proposed {
    struct dbr_proposed *next; /* of a later entry */
    uint64_t index;            /* of the first part */
    uint64_t term;
    uint64_t clock_ms;
    uint64_t n_parts; /* that were handed out */
    bool is_whole;    /* there are no more */
    bool system_ran;
    bool lost_changes;
    struct dbr_apply_outcome *outcomes;
    struct dbr_changes changes;
};

/* Takes the answers and the changed keys of the job. NULL: out of memory. */
struct dbr_proposed *dbr_proposed_add(struct dbr_apply *a);
/* The last part of the newest one that changes `ns`; 0: none does. */
uint64_t dbr_proposed_last(const struct dbr_store *store, const struct dbr_namespace *ns);
/* The log has committed `entry`. *done: that was all, for it is one that was run here.
 * DBR_APPLY_LATER or a storage error. */
int dbr_proposed_commit(struct dbr_apply *a, const struct dbr_apply_entry *entry,
                        bool *done);
/* Forgets what was run for the entry `from` and later ones. */
void dbr_proposed_drop(struct dbr_store *store, uint64_t from);
/* The same for what has run of an entry that is under way. */
void dbr_proposed_undo(struct dbr_store *store, uint64_t from);

#endif
