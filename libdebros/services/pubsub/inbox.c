#include "pubsub/inbox.h"

#include <stdio.h>
#include <stdlib.h>

#include "crypto/hash.h"
#include "multi/base58.h"
#include "pubsub/uplink.h"

#define KEY_HASH_SIZE 16u

const char *dbr_inbox_prefix(char out[DBR_INBOX_PREFIX_SIZE],
                             const struct dbr_peer_id *key)
{
    uint8_t hash[DBR_SHA256_SIZE];
    char hex[2 * KEY_HASH_SIZE + 1];
    dbr_sha256(hash, dbr_bytes(key->bytes, key->len));
    dbr_hex_encode(hex, dbr_bytes(hash, KEY_HASH_SIZE));
    snprintf(out, DBR_INBOX_PREFIX_SIZE, DBR_TOPIC_INBOX "%s", hex);
    return out;
}

const char *dbr_inbox_topic(char out[DBR_INBOX_TOPIC_SIZE],
                            const struct dbr_pubsub *pubsub, const char *tail)
{
    char prefix[DBR_INBOX_PREFIX_SIZE];
    snprintf(out, DBR_INBOX_TOPIC_SIZE, "%s%016llx.%s",
             dbr_inbox_prefix(prefix, &pubsub->config.self),
             (unsigned long long)pubsub->boot, tail);
    return out;
}

static bool is_asked(const struct dbr_pubsub_pending *waiter)
{
    return waiter->is_ask &&
           (waiter->kind == DBR_PUBSUB_PUBLISHED || waiter->kind == DBR_PUBSUB_REQUESTED);
}

void dbr_inbox_take(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message)
{
    char text[DBR_TOPIC_MAX + 1] = {0};
    struct dbr_list *item;
    struct dbr_list *tmp;
    memcpy(text, message->topic.data, message->topic.len);
    const char *tail = strrchr(text, '.');
    uint64_t id = tail != NULL ? strtoull(tail + 1, NULL, 10) : 0;
    DBR_LIST_FOREACH(item, tmp, &pubsub->waiters)
    {
        struct dbr_pubsub_pending *waiter =
            DBR_LIST_ENTRY(item, struct dbr_pubsub_pending, node);
        /* All namespaces have the same reply topics, but not the same publishers. */
        if (waiter->id == id && is_asked(waiter) &&
            dbr_bytes_equal(dbr_bytes_str(waiter->ns), message->ns)) {
            struct dbr_event *reply =
                dbr_pubsub_event_make(pubsub, DEBROS_EVENT_MESSAGE, message);
            const struct dbr_pubsub_event event = {.type = DBR_PUBSUB_DONE,
                                                   .token = waiter->token,
                                                   .status =
                                                       reply != NULL ? 0 : DEBROS_ENOMEM,
                                                   .event = reply};
            if (!dbr_ring_push(&pubsub->events, &event)) {
                dbr_event_destroy(reply);
            }
            dbr_uplink_forget(pubsub, waiter);
            waiter->kind = DBR_PUBSUB_OVER;
            waiter->token = 0;
            pubsub->n_over++;
            return;
        }
    }
}
