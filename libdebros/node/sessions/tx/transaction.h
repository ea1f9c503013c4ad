/* The interactive transactions of this node's application. command/tx.h explains the
 * steps. */
#ifndef DBR_SESSIONS_TX_TRANSACTION_H
#define DBR_SESSIONS_TX_TRANSACTION_H

#include "base/clock.h"
#include "debros.h"

struct dbr_access;
struct dbr_core;
struct dbr_operation;

#define DBR_TRANSACTIONS_MAX 4096u /* open ones of one node */
/* A member keeps the histories of the keys that it acts for. A small one always grows. */
#define DBR_HANDLE_HISTORIES_SIZE (512u << 20)
#define DBR_SMALL_HISTORY_SIZE    (64u << 10)

void dbr_transaction_begin(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_transaction_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_transaction_commit(struct dbr_core *core, struct dbr_operation *op,
                            dbr_time now);
void dbr_transaction_rollback(struct dbr_core *core, struct dbr_operation *op,
                              dbr_time now);
/* The cluster refuses the key of this client, so the transaction `id`, if any, fails. */
void dbr_transaction_refuse(struct dbr_core *core, debros_tx id);
/* The member refuses the key of the handle of `op`, so its transaction, if any, fails. */
void dbr_transaction_refuse_call(struct dbr_core *core, const struct dbr_operation *op,
                                 dbr_time now);
/* The transactions of keys that have lost the right for what they have done fail. */
void dbr_transactions_access_changed(struct dbr_core *core,
                                     const struct dbr_access *before);
/* The node stops. All are rolled back, or other writers would wait for their leases. */
void dbr_transactions_stop(struct dbr_core *core, dbr_time now);
void dbr_transactions_finish(struct dbr_core *core);
/* The heartbeats of those that hold a lease. */
dbr_time dbr_transactions_deadline(const struct dbr_core *core);
void dbr_transactions_expire(struct dbr_core *core, dbr_time now);

/* These two include those that have failed, and only wait for their end. */
size_t dbr_transactions_count(const struct dbr_core *core);
bool dbr_transaction_exists(const struct dbr_core *core, debros_tx id);
/* A call before this time can run statements. 0: none can. */
dbr_time dbr_transaction_open_until(const struct dbr_core *core, debros_tx id);

#endif
