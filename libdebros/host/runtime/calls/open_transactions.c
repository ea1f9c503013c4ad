#include "runtime/calls/open_transactions.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "runtime/fork.h"
#include "runtime/node.h"
#include "sessions/tx/transaction.h"

struct dbr_open_transaction {
    UT_hash_handle hh;
    debros_tx id;
    struct dbr_peer_id owner; /* the key of its handle; none: the node */
    dbr_time ends_at;
    bool has_begun; /* in the core */
};

static struct dbr_open_transaction *find(const debros_node *node, debros_tx id)
{
    struct dbr_open_transaction *tx = NULL;
    HASH_FIND(hh, node->transactions, &id, sizeof(id), tx);
    return tx;
}

static void drop(debros_node *node, struct dbr_open_transaction *tx)
{
    if (tx != NULL && node->transactions != NULL) {
        node->n_begun -= tx->has_begun ? 1 : 0;
        HASH_DELETE(hh, node->transactions, tx);
        dbr_free(tx);
    }
}

bool dbr_open_transactions_add(debros_node *handle, debros_tx tx)
{
    debros_node *node = dbr_node_behind(handle);
    if (dbr_fork_is_child(node)) {
        return true; /* the call is refused */
    }
    struct dbr_open_transaction *added = dbr_calloc(1, sizeof(*added));
    if (added == NULL) {
        return false;
    }
    added->id = tx;
    added->owner = dbr_handle_of(handle)->key;
    added->ends_at = DBR_TIME_NEVER;
    dbr_mutex_lock(&node->completion.lock);
    HASH_ADD(hh, node->transactions, id, sizeof(added->id), added);
    bool is_added = dbr_hash_added(added);
    dbr_mutex_unlock(&node->completion.lock);
    if (!is_added) {
        dbr_free(added);
    }
    return is_added;
}

void dbr_open_transactions_remove(debros_node *handle, debros_tx tx)
{
    debros_node *node = dbr_node_behind(handle);
    if (!dbr_fork_is_child(node)) {
        dbr_mutex_lock(&node->completion.lock);
        drop(node, find(node, tx));
        dbr_mutex_unlock(&node->completion.lock);
    }
}

bool dbr_open_transactions_has(debros_node *handle, debros_tx tx)
{
    debros_node *node = dbr_node_behind(handle);
    if (dbr_fork_is_child(node)) {
        return false;
    }
    dbr_mutex_lock(&node->completion.lock);
    const struct dbr_open_transaction *found = find(node, tx);
    bool is_open = found != NULL && dbr_handle_owns(handle, &found->owner) &&
                   node->state == DBR_NODE_RUNNING && dbr_loop_now() < found->ends_at;
    dbr_mutex_unlock(&node->completion.lock);
    return is_open;
}

/* The core drops forgotten transactions when a new one begins. */
static void drop_forgotten(debros_node *node)
{
    struct dbr_open_transaction *tx = NULL;
    struct dbr_open_transaction *tmp = NULL;
    HASH_ITER(hh, node->transactions, tx, tmp)
    {
        if (node->n_begun <= dbr_transactions_count(node->core)) {
            return;
        }
        if (tx->has_begun && !dbr_transaction_exists(node->core, tx->id)) {
            drop(node, tx);
        }
    }
}

void dbr_open_transactions_update(debros_node *node, const struct dbr_request *request)
{
    dbr_mutex_lock(&node->completion.lock);
    struct dbr_open_transaction *tx = find(node, request->tx);
    if (tx != NULL && !dbr_peer_id_is_none(&request->as) &&
        !dbr_peer_id_equal(&request->as, &tx->owner)) {
        tx = NULL; /* it is that of another key */
    }
    if (!dbr_transaction_exists(node->core, request->tx)) {
        drop(node, tx);
    } else if (tx != NULL) {
        node->n_begun += tx->has_begun ? 0 : 1;
        tx->has_begun = true;
        tx->ends_at = dbr_transaction_open_until(node->core, request->tx);
    }
    if (request->type == DBR_REQUEST_TX_BEGIN) {
        drop_forgotten(node);
    }
    dbr_mutex_unlock(&node->completion.lock);
}

void dbr_open_transactions_finish(debros_node *node)
{
    while (node->transactions != NULL) {
        drop(node, node->transactions);
    }
}
