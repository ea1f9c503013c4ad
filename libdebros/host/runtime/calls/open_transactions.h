/* Which interactive transactions are open, for debros_tx_is_open(). Only the node thread
 * may ask the core, so this is a copy of its answers. Each call brings it up to date
 * before its callback runs. `handle` is a node, or a handle for a key. */
#ifndef DBR_RUNTIME_CALLS_OPEN_TRANSACTIONS_H
#define DBR_RUNTIME_CALLS_OPEN_TRANSACTIONS_H

#include "frame/request.h"

/* Any thread, before the call that begins it is submitted. False: out of memory. */
bool dbr_open_transactions_add(debros_node *handle, debros_tx tx);
/* Any thread, if this call was refused. */
void dbr_open_transactions_remove(debros_node *handle, debros_tx tx);
/* Any thread. */
bool dbr_open_transactions_has(debros_node *handle, debros_tx tx);
/* Node thread: the core has answered this request of a transaction. */
void dbr_open_transactions_update(debros_node *node, const struct dbr_request *request);
void dbr_open_transactions_finish(debros_node *node);

#endif
