/* The debros_tx_scope of each thread. */
#ifndef DBR_RUNTIME_CALLS_TX_SCOPE_H
#define DBR_RUNTIME_CALLS_TX_SCOPE_H

#include "runtime/calls/call.h"

/* The pause of a holder after which a write of its own thread passes it. With a callback,
 * the thread may not wait for the write at all, and a pass could cause a conflict. */
#define DBR_TX_SCOPE_PAUSE_MS   1000U
#define DBR_TX_SCOPE_BLOCKED_MS 100U

void dbr_tx_scope_swap(debros_tx_scope *scope);
void dbr_tx_scope_add(debros_tx tx);
/* This thread submits `call`, which gets its scope. */
void dbr_tx_scope_submit(struct dbr_call *call, debros_msec timeout);

#endif
