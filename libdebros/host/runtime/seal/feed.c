/* Decrypts the events of subscriptions and watches. An event with an unknown key waits
 * for the next keyring, and later events wait behind it. */
#include "runtime/seal/internal.h"
#include "seal/replay.h"

#define HELD_MAX (32u << 20) /* bytes of the waiting events of one feed */

struct dbr_sealed_feed {
    UT_hash_handle hh; /* by id */
    debros_feed id;
    struct dbr_cached_seal *seal;
    struct dbr_list link; /* of the feeds of the seal */
    struct dbr_seal_replay replay;
    struct dbr_list held;
    size_t n_held;
    size_t held_size;
    /* The first `n_asked` events have arrived before `load` started. If that load does
     * not bring their keys, the keys do not exist. */
    uint64_t load;
    size_t n_asked;
};

int dbr_seal_feed_add(debros_node *node, struct dbr_cached_seal *seal, debros_feed id)
{
    struct dbr_sealed_feed *feed = dbr_calloc(1, sizeof(*feed));
    if (feed == NULL) {
        return DEBROS_ENOMEM;
    }
    feed->id = id;
    HASH_ADD(hh, node->seals.feeds, id, sizeof(id), feed);
    if (!dbr_hash_added(feed)) {
        dbr_free(feed);
        return DEBROS_ENOMEM;
    }
    feed->seal = seal;
    seal->n_users++;
    dbr_list_init(&feed->held);
    dbr_list_push_back(&seal->feeds, &feed->link);
    node->seals.wake_at = 0; /* starts the refresh of the keyring */
    return 0;
}

static void destroy(debros_node *node, struct dbr_sealed_feed *feed)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(&feed->held)) != NULL) {
        dbr_event_destroy(DBR_LIST_ENTRY(item, struct dbr_event, link));
    }
    HASH_DELETE(hh, node->seals.feeds, feed);
    dbr_list_remove(&feed->link);
    feed->seal->n_users--;
    dbr_seal_replay_finish(&feed->replay);
    dbr_free(feed);
}

static struct dbr_sealed_feed *find(debros_node *node, debros_feed id)
{
    struct dbr_sealed_feed *feed;
    HASH_FIND(hh, node->seals.feeds, &id, sizeof(id), feed);
    return feed;
}

void dbr_seals_close_feed(debros_node *node, debros_feed id)
{
    struct dbr_sealed_feed *feed = find(node, id);
    if (feed != NULL) {
        destroy(node, feed);
    }
}

void dbr_seal_feeds_close(debros_node *node)
{
    while (node->seals.feeds != NULL) {
        destroy(node, node->seals.feeds);
    }
}

/* NULL: the event has no value. An event owns its data, so it can be changed. */
static debros_bytes *value_of(const debros_event *event)
{
    return event->type == DEBROS_EVENT_MESSAGE ? (debros_bytes *)&event->message->payload
           : event->type == DEBROS_EVENT_PUT   ? (debros_bytes *)&event->pair->value
                                               : NULL;
}

static bool lacks_key(const struct dbr_sealed_feed *feed, const debros_event *event)
{
    const debros_bytes *value = value_of(event);
    return value != NULL && dbr_seal_epoch(*value) > feed->seal->ring.keys.epoch;
}

/* Decrypts in place. Errors, with a static text in event->detail: EAUTH, ENOMEM. */
static int decrypt(struct dbr_sealed_feed *feed, debros_event *event, debros_bytes *value)
{
    const debros_message *m = event->message;
    size_t skip = m != NULL ? DBR_SEAL_STAMP : 0;
    struct dbr_seal_place place =
        m != NULL ? (struct dbr_seal_place){DBR_SEAL_MESSAGE, dbr_bytes_str(m->topic),
                                            m->author}
                  : (struct dbr_seal_place){DBR_SEAL_KEY, event->pair->key, NULL};
    if (value->len < DBR_SEAL_OVERHEAD + skip) {
        event->detail = "it is not sealed";
        return DEBROS_EAUTH;
    }
    uint32_t epoch = dbr_seal_epoch(*value);
    uint8_t *plain = (uint8_t *)value->data + DBR_SEAL_HEADER;
    const char *why = dbr_seal_decrypt(plain, *value, &place, &feed->seal->ring.keys);
    if (why != NULL) {
        event->detail = why;
        return DEBROS_EAUTH;
    }
    *value = dbr_bytes(plain + skip, value->len - DBR_SEAL_OVERHEAD - skip);
    return m == NULL ? 0
                     : dbr_seal_replay_check(&feed->replay, &event->detail, &place, epoch,
                                             plain, dbr_loop_now());
}

/* `no_key` is the status for a key that could not be read; 0: the keyring is current.
 * False: the feed has ended. */
static bool deliver(debros_node *node, struct dbr_sealed_feed *feed,
                    struct dbr_event *whole, int no_key)
{
    debros_event *event = &whole->event;
    debros_bytes *value = value_of(event);
    const struct dbr_keyring *ring = &feed->seal->ring;
    if (value != NULL && ring->revision != 0 && ring->keys.key == NULL) {
        *event = (debros_event){.type = DEBROS_EVENT_CLOSED,
                                .feed = feed->id,
                                .status = DEBROS_EACCES,
                                .detail = "this identity was removed from the seal"};
        dbr_core_close_feed(node->core, feed->id, dbr_loop_now());
    } else if (value != NULL) {
        if (no_key != 0 && lacks_key(feed, event)) {
            event->status = no_key;
            event->detail = "it has a new key, and the keys of the seal cannot be read";
        } else {
            event->status = decrypt(feed, event, value);
        }
        if (event->status != 0) {
            event->type = DEBROS_EVENT_REFUSED;
            *value = dbr_bytes_str("");
        }
    }
    bool is_last = event->type == DEBROS_EVENT_CLOSED;
    return dbr_node_tell(node, whole) && !is_last;
}

static void deliver_held(debros_node *node, struct dbr_sealed_feed *feed)
{
    struct dbr_cached_seal *seal = feed->seal;
    while (feed->n_held > 0) {
        struct dbr_event *event = DBR_LIST_ENTRY(feed->held.next, struct dbr_event, link);
        bool is_loaded = feed->n_asked > 0 && feed->load <= seal->finished;
        if (!is_loaded && feed->held_size <= HELD_MAX && lacks_key(feed, &event->event)) {
            if (feed->n_asked == 0) {
                feed->load = dbr_seal_cache_want(node, seal);
                feed->n_asked = feed->n_held;
            }
            return;
        }
        dbr_list_remove(&event->link);
        feed->n_held--;
        feed->n_asked -= feed->n_asked > 0;
        feed->held_size -= event->size;
        if (!deliver(node, feed, event, is_loaded ? seal->status : DEBROS_EBUSY)) {
            destroy(node, feed);
            return;
        }
    }
}

bool dbr_seals_event(debros_node *node, struct dbr_event *event)
{
    struct dbr_sealed_feed *feed = find(node, event->event.feed);
    if (feed == NULL) {
        return false;
    }
    dbr_list_push_back(&feed->held, &event->link);
    feed->n_held++;
    feed->held_size += event->size;
    deliver_held(node, feed);
    return true;
}

void dbr_seal_feeds_continue(debros_node *node, struct dbr_cached_seal *seal)
{
    struct dbr_list *item, *tmp;
    DBR_LIST_FOREACH(item, tmp, &seal->feeds)
    {
        struct dbr_sealed_feed *feed = DBR_LIST_ENTRY(item, struct dbr_sealed_feed, link);
        dbr_seal_replay_epoch(&feed->replay, seal->ring.keys.epoch, dbr_loop_now());
        deliver_held(node, feed);
    }
}
