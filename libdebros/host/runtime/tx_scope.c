#include "runtime/tx_scope.h"

static _Thread_local debros_tx_scope current;

static void drop(debros_tx_scope *scope, debros_tx tx)
{
    size_t n = 0;
    for (size_t i = 0; i < DEBROS_TX_SCOPE_MAX; i++) {
        debros_tx other = scope->txs[i];
        scope->txs[i] = 0;
        if (other != tx && other != 0) {
            scope->txs[n++] = other;
        }
    }
}

static void add(debros_tx_scope *scope, debros_tx tx)
{
    drop(scope, tx);
    memmove(&scope->txs[1], scope->txs, sizeof(scope->txs) - sizeof(tx));
    scope->txs[0] = tx;
}

void dbr_tx_scope_swap(debros_tx_scope *scope)
{
    debros_tx_scope before = current;
    current = *scope;
    *scope = before;
}

void dbr_tx_scope_add(debros_tx tx)
{
    add(&current, tx);
}
