#include "runtime/calls/tx_scope.h"

#include "crypto/system.h"
#include "os/mutex.h"
#include "os/process.h"

static _Thread_local debros_tx_scope current;
static struct dbr_once once = DBR_ONCE_INIT;
static uint32_t first_tag; /* random, so that those of two processes differ */

static void choose_tags(void)
{
    struct dbr_rng rng;
    dbr_rng_system(&rng);
    first_tag = (uint32_t)dbr_rng_u64(&rng);
}

static void init(void)
{
    choose_tags();
    dbr_process_on_fork(NULL, NULL, choose_tags);
}

/* Never 0. */
static uint32_t tag_of(debros_tx tx)
{
    dbr_once_run(&once, init);
    return (uint32_t)((first_tag + tx) % UINT32_MAX) + 1;
}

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

static debros_msec pause_for(const struct dbr_call *call, debros_msec timeout)
{
    debros_msec pause = current.pause;
    if (pause == 0) {
        pause = call->has_callback ? DBR_TX_SCOPE_PAUSE_MS : DBR_TX_SCOPE_BLOCKED_MS;
    }
    /* Who chooses a short timeout wants to hear that the database is locked. */
    return timeout <= DBR_TX_SCOPE_PAUSE_MS && pause < DBR_TX_SCOPE_PAUSE_MS
               ? DBR_TX_SCOPE_PAUSE_MS
               : pause;
}

void dbr_tx_scope_submit(struct dbr_call *call, debros_msec timeout)
{
    struct dbr_request *request = &call->request;
    enum dbr_request_type type = request->type;
    if (type == DBR_REQUEST_TX_BEGIN) { /* no scope names a remote one */
        bool is_remote = (request->tx_flags & DEBROS_TX_REMOTE) != 0;
        request->scope.tag = tag_of(is_remote ? 0 : request->tx);
    } else if (type == DBR_REQUEST_TX_COMMIT || type == DBR_REQUEST_TX_ROLLBACK) {
        drop(&current, request->tx);
    }
    for (size_t i = 0; i < DEBROS_TX_SCOPE_MAX; i++) {
        if (current.txs[i] != 0 && current.txs[i] != request->tx) {
            request->scope.outer[i] = tag_of(current.txs[i]);
            request->scope.pass_ms = pause_for(call, timeout);
        }
    }
    call->scope = current;
    if (type == DBR_REQUEST_TX_RUN) {
        add(call->has_callback ? &call->scope : &current, request->tx);
    }
}
