/* Runs the statements of one transaction, and remembers what became of them. */
#ifndef DBR_STORE_WRITE_ATTEMPT_H
#define DBR_STORE_WRITE_ATTEMPT_H

#include "store/write/batch.h"

enum dbr_attempt_kind {
    DBR_ATTEMPT_STATEMENTS,
    DBR_ATTEMPT_DONE,      /* the work is done, as that of VACUUM; it has no result */
    DBR_ATTEMPT_TX_COMMIT, /* an interactive transaction, which is replayed */
    DBR_ATTEMPT_OPEN_TRIAL /* the same, but its trial is the transaction of the batch */
};

/* Gives the connection the date functions that the statements need. What came before in
 * the batch may commit for that. */
int dbr_attempt_use_dates(struct dbr_apply *a, const struct dbr_apply_item *item,
                          struct dbr_namespace *ns);
/* `ns` has a transaction of SQLite. Returns 0 also if a statement fails. */
int dbr_attempt_run(struct dbr_apply *a, const struct dbr_apply_item *item,
                    struct dbr_namespace *ns, enum dbr_attempt_kind kind);

/* The same on a writer thread, in the namespace of a->hold. The hold gets the reply and
 * the result. Nothing is remembered or undone. */
int dbr_attempt_run_long(struct dbr_apply *a, const struct dbr_apply_item *item,
                         enum dbr_attempt_kind kind);

/* The lowest index whose requests are remembered. */
uint64_t dbr_attempt_oldest(const struct dbr_apply *a, const struct dbr_apply_item *item);
/* Notes in `ns` what became of the request, so that it never runs twice. */
int dbr_attempt_remember(struct dbr_apply *a, const struct dbr_apply_item *item,
                         struct dbr_namespace *ns, const struct dbr_dedup_record *record);
/* The write has run at `index`. If it has copies, none of them may run later. */
int dbr_attempt_raise_fence(struct dbr_apply *a, const struct dbr_apply_item *item,
                            struct dbr_namespace *ns, uint64_t index);

#endif
