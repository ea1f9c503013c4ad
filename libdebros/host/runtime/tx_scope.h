/* The debros_tx_scope of each thread. */
#ifndef DBR_RUNTIME_TX_SCOPE_H
#define DBR_RUNTIME_TX_SCOPE_H

#include "runtime/call.h"

void dbr_tx_scope_swap(debros_tx_scope *scope);
void dbr_tx_scope_add(debros_tx tx);

#endif
