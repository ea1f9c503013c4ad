/* Interactive transactions on the connection of the applier: the steps TRY and COMMIT of
 * command/tx.h. After a trial its SQLite transaction stays open, so the next call and the
 * commit need not replay it. Whoever else needs the database rolls it back at once. */
#ifndef DBR_STORE_WRITE_TX_TRIAL_H
#define DBR_STORE_WRITE_TX_TRIAL_H

#include "command/tx.h"
#include "db/run.h"
#include "store/write/batch.h"

/* Runs a job with `is_trial`. 0 or ENOMEM; on the node thread also DBR_APPLY_LATER. */
int dbr_tx_try(struct dbr_apply *a, const struct dbr_sql_entry *entry);
/* The two halves of that in the long lane (long_write.h). The applier begins a trial
 * unless the item can go on with the open one. */
int dbr_tx_prepare(struct dbr_apply *a, const struct dbr_apply_item *item,
                   struct dbr_namespace *ns, bool *has_begun);
int dbr_tx_try_long(struct dbr_apply *a, const struct dbr_apply_item *item);
/* Whether the item is the COMMIT of the trial that is open. */
bool dbr_tx_can_commit(const struct dbr_namespace *ns, const struct dbr_apply_item *item);
/* Runs the statements of a COMMIT, within the transaction of its batch. With `is_open`
 * that is the transaction of the trial, in which they have run. */
void dbr_tx_replay(struct dbr_run *out, struct dbr_namespace *ns,
                   const struct dbr_apply_item *item, bool is_open);

#endif
