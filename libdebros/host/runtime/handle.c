#include "runtime/handle.h"

#include "base/alloc.h"
#include "base/check.h"
#include "runtime/node.h"

_Static_assert(offsetof(debros_node, handle) == 0, "a node begins with its handle");

debros_node *dbr_handle_create(debros_node *member, const struct dbr_peer_id *key)
{
    dbr_assert(!dbr_is_handle(member) && !dbr_peer_id_is_none(key));
    struct dbr_handle *handle = dbr_calloc(1, sizeof(*handle));
    if (handle != NULL) {
        handle->member = member;
        handle->key = *key;
        dbr_peer_id_text(key, handle->key_text);
    }
    return (debros_node *)(void *)handle;
}

void dbr_handle_destroy(debros_node *handle)
{
    dbr_assert(dbr_is_handle(handle));
    dbr_free(handle);
}

const debros_config *dbr_handle_config(const debros_node *node)
{
    return &dbr_node_behind(node)->config.c;
}

bool dbr_handle_copy_identity(struct dbr_keypair *out, const debros_node *node)
{
    if (dbr_is_handle(node)) {
        return false;
    }
    struct dbr_completion *c = dbr_handle_completion(node);
    dbr_mutex_lock(&c->lock); /* a node that ends wipes it */
    *out = node->identity;
    dbr_mutex_unlock(&c->lock);
    return true;
}

struct dbr_completion *dbr_handle_completion(const debros_node *node)
{
    return &dbr_node_behind(node)->completion;
}

struct dbr_feed *dbr_handle_create_feed(debros_node *node, const debros_pubsub *like)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    dbr_mutex_lock(&c->lock);
    struct dbr_feed *feed = dbr_feed_create(&c->feeds, like);
    if (feed != NULL) {
        feed->owner = dbr_handle_of(node)->key;
    }
    dbr_mutex_unlock(&c->lock);
    return feed;
}

void dbr_handle_drop_feed(debros_node *node, debros_feed id)
{
    struct dbr_completion *c = dbr_handle_completion(node);
    dbr_mutex_lock(&c->lock);
    dbr_feed_open(&c->feeds, id, false);
    dbr_mutex_unlock(&c->lock);
}

struct dbr_feed *dbr_handle_find_feed(const debros_node *node, debros_feed id)
{
    struct dbr_feed *feed = dbr_feeds_find(&dbr_handle_completion(node)->feeds, id);
    return feed != NULL && dbr_handle_owns(node, &feed->owner) ? feed : NULL;
}
