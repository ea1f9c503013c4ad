/* The calls that read the state of a node. They need no request. */
#include <stdio.h>

#include "access/losses.h"
#include "access/pools.h"
#include "base/detail.h"
#include "runtime/fork.h"
#include "runtime/node.h"

/* The caller holds the lock. */
static int check_key(const debros_node *node, const struct dbr_peer_id *key,
                     debros_detail *detail)
{
    uint64_t until = dbr_known_keys_until(&node->known_keys, key);
    return until == UINT64_MAX || (uint64_t)dbr_node_sql_wall_ms(node) / 1000 < until
               ? 0
               : dbr_access_refuse_unknown(detail);
}

int debros_node_check(debros_node *node, debros_detail *detail)
{
    const struct dbr_handle *handle = dbr_handle_of(node);
    int err;
    node = dbr_node_behind(node);
    if (dbr_fork_is_child(node)) {
        return dbr_detail_set(detail, DEBROS_ESTATE, "%s", DBR_FORK_REFUSAL);
    }
    dbr_mutex_lock(&node->completion.lock);
    if (node->failure != 0) {
        err = dbr_detail_set(detail, node->failure, "%s", node->failure_detail.text);
        (void)dbr_detail_reason(detail, debros_detail_reason(&node->failure_detail), err);
    } else if (node->state == DBR_NODE_STARTING || node->state == DBR_NODE_RUNNING) {
        err = handle->member != NULL ? check_key(node, &handle->key, detail) : 0;
    } else {
        err = dbr_detail_set(detail, DEBROS_ESTATE, "the node is not running");
    }
    dbr_mutex_unlock(&node->completion.lock);
    return err;
}

void debros_node_payer(debros_node *handle, const char *ns, char payer[64])
{
    debros_node *node = dbr_node_behind(handle);
    payer[0] = '\0';
    if (dbr_is_handle(handle) && !dbr_fork_is_child(node)) {
        dbr_mutex_lock(&node->completion.lock);
        (void)snprintf(payer, DBR_POOL_NAME_SIZE, "%s",
                       dbr_known_keys_payer(&node->known_keys,
                                            &dbr_handle_of(handle)->key,
                                            ns != NULL ? ns : "default"));
        dbr_mutex_unlock(&node->completion.lock);
    }
}

const char *debros_node_peer_id(const debros_node *node)
{
    if (dbr_is_handle(node)) {
        return dbr_handle_of(node)->key_text;
    }
    return atomic_load(&node->has_peer_id) ? node->peer_id : "";
}

const char *debros_node_listen_addr(const debros_node *node, size_t i)
{
    if (dbr_is_handle(node)) {
        return NULL;
    }
    return i < atomic_load(&node->n_addr_texts) ? node->addr_texts[i] : NULL;
}
