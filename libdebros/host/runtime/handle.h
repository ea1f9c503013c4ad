/* What a `debros_node *` of the application points to: a node, or a handle of a member
 * that acts for another key (debros_node_as).
 *
 * The calls in api/ do not include node.h. So they cannot look into either, and they have
 * no way from a handle to its member. They use the functions below and dbr_call_submit(),
 * which gives each call the key of its handle. core/handles.h checks its rights. */
#ifndef DBR_RUNTIME_HANDLE_H
#define DBR_RUNTIME_HANDLE_H

#include "multi/peer_id.h"
#include "runtime/calls/completion.h"

/* A node begins with one that is zeroed. */
struct dbr_handle {
    debros_node *member;
    struct dbr_peer_id key;
    char key_text[DBR_PEER_ID_TEXT_SIZE];
};

static inline const struct dbr_handle *dbr_handle_of(const debros_node *any)
{
    return (const struct dbr_handle *)(const void *)any;
}

static inline bool dbr_is_handle(const debros_node *any)
{
    return dbr_handle_of(any)->member != NULL;
}

/* Whether `any` may use a call or a feed of the key `owner`. A member may use all. */
static inline bool dbr_handle_owns(const debros_node *any,
                                   const struct dbr_peer_id *owner)
{
    return !dbr_is_handle(any) || dbr_peer_id_equal(&dbr_handle_of(any)->key, owner);
}

/* NULL: out of memory. */
debros_node *dbr_handle_create(debros_node *member, const struct dbr_peer_id *key);
void dbr_handle_destroy(debros_node *handle);

/* The others take a node or a handle. */
const debros_config *dbr_handle_config(const debros_node *node);
/* Of a node that has started. False for a handle, which has no secret key. */
bool dbr_handle_copy_identity(struct dbr_keypair *out, const debros_node *node);
struct dbr_completion *dbr_handle_completion(const debros_node *node);

/* For a request that creates a feed. It belongs to the key. NULL: out of memory. */
struct dbr_feed *dbr_handle_create_feed(debros_node *node, const debros_pubsub *like);
/* Frees the feed of a call that could not be submitted. */
void dbr_handle_drop_feed(debros_node *node, debros_feed id);
/* The caller holds the lock of the completions. NULL: there is no such feed, or it
 * belongs to another key. */
struct dbr_feed *dbr_handle_find_feed(const debros_node *node, debros_feed id);

#endif
