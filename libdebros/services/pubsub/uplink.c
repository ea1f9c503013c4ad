#include "pubsub/uplink.h"

#include "base/alloc.h"
#include "pubsub/beats.h"

/* A leaf queues the messages of its clients too: so many times limits.unanswered. */
#define LEAF_FACTOR 4u

struct item {
    struct dbr_list node; /* of `unsent`, `sent` or `acked` */
    struct dbr_list in_waiter;
    struct dbr_pubsub_pending *waiter; /* NULL: nobody waits for the result */
    uint64_t number;
    bool is_sent;         /* on the present stream */
    bool is_accepted;     /* by any server, */
    dbr_time accepted_at; /* at this time */
    size_t len;
    uint8_t frame[];
};

static struct item *first(const struct dbr_list *list)
{
    return dbr_list_is_empty(list) ? NULL : DBR_LIST_ENTRY(list->next, struct item, node);
}

static void detach(struct item *item)
{
    dbr_list_remove(&item->in_waiter);
    item->waiter = NULL;
}

static void drop(struct item *item, size_t *size)
{
    *size -= item->len;
    detach(item);
    dbr_list_remove(&item->node);
    dbr_free(item);
}

/* Moves all items of `from` in front of those of `to`. */
static void prepend(struct dbr_list *to, struct dbr_list *from)
{
    struct dbr_list *before = to->next;
    struct dbr_list *node;
    while ((node = dbr_list_pop_front(from)) != NULL) {
        DBR_LIST_ENTRY(node, struct item, node)->is_sent = false;
        dbr_list_push_back(before, node);
    }
}

static void drop_old(struct dbr_pubsub *pubsub, dbr_time now)
{
    struct item *item;
    while ((item = first(&pubsub->acked)) != NULL &&
           (pubsub->acked_size > DBR_UPLINK_KEEP_SIZE ||
            now - item->accepted_at > DBR_UPLINK_KEEP_MS)) {
        drop(item, &pubsub->acked_size);
    }
}

int dbr_uplink_add(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                   struct dbr_pubsub_pending *waiter, dbr_time now)
{
    struct dbr_pubsub_message plain = *message;
    plain.repeat_ms = 0;
    if (pubsub->config.is_client) {
        plain.author = (struct dbr_peer_id){0};
    } else if (pubsub->unanswered_size > LEAF_FACTOR * pubsub->config.limits.unanswered) {
        return DEBROS_EBUSY;
    }
    size_t len = dbr_pubsub_message_size(&plain);
    struct item *item = dbr_malloc(sizeof(*item) + len);
    if (item == NULL) {
        return DEBROS_ENOMEM;
    }
    *item = (struct item){.waiter = waiter,
                          .number = message->number,
                          .is_accepted = message->repeat_ms > 0,
                          .accepted_at = dbr_pubsub_ago(now, message->repeat_ms),
                          .len = len};
    dbr_pubsub_message_put(item->frame, len, DBR_PUBSUB_PUBLISH, &plain);
    dbr_list_init(&item->node);
    dbr_list_init(&item->in_waiter);
    dbr_list_push_back(&pubsub->unsent, &item->node);
    if (waiter != NULL) {
        dbr_list_push_back(&waiter->unacked, &item->in_waiter);
    }
    pubsub->unanswered_size += len;
    return 0;
}

void dbr_uplink_add_recent(struct dbr_pubsub *pubsub, dbr_time now)
{
    const struct dbr_recent *recent = &pubsub->recent;
    for (uint64_t i = recent->first; i < recent->next; i++) {
        const struct dbr_recent_message *post = dbr_recent_at(recent, i);
        struct dbr_pubsub_frame frame;
        struct dbr_arena arena;
        uint8_t room[DBR_RECENT_ROOM];
        dbr_arena_init(&arena, 0);
        if (post->is_ours &&
            dbr_pubsub_frame_decode(&frame, &arena, dbr_recent_frame(room, post)) == 0) {
            bool is_new = !post->is_given && post->first_at == post->at &&
                          now - post->at < DBR_PUBSUB_UNDER_WAY_MS;
            frame.message.repeat_ms = is_new ? 0 : now - post->first_at + 1;
            /* After an error, subscribers see a gap. */
            (void)dbr_uplink_add(pubsub, &frame.message, NULL, now);
        }
        dbr_arena_finish(&arena);
    }
}

static int repeat(const struct dbr_pubsub_wire *wire, uint64_t stream,
                  const struct item *item, dbr_time now)
{
    struct dbr_pubsub_frame frame;
    struct dbr_arena arena;
    struct dbr_buf out = {0};
    dbr_arena_init(&arena, 0);
    int err = dbr_pubsub_frame_decode(&frame, &arena, dbr_bytes(item->frame, item->len));
    frame.message.repeat_ms = now > item->accepted_at ? now - item->accepted_at : 1;
    err = err != 0 ? err : dbr_pubsub_frame_encode(&out, &frame);
    if (err == 0) {
        err = wire->send(wire->user, stream, dbr_bytes(out.data, out.len), now);
    }
    dbr_buf_finish(&out);
    dbr_arena_finish(&arena);
    return err;
}

void dbr_uplink_send(struct dbr_pubsub *pubsub, dbr_time now)
{
    const struct dbr_pubsub_wire *wire = &pubsub->config.wire;
    struct item *item = first(&pubsub->unsent);
    struct dbr_pubsub_stream *server =
        item != NULL ? dbr_pubsub_stream_of_server(pubsub) : NULL;
    if (server == NULL || !server->takes_posts) {
        return;
    }
    dbr_beats_use(pubsub, server, now);
    for (; item != NULL && !server->is_blocked && !server->is_dead;
         item = first(&pubsub->unsent)) {
        if (item->is_accepted && server->revision == 0) {
            drop(item, &pubsub->unanswered_size); /* it would count as new there */
            continue;
        }
        int err = item->is_accepted ? repeat(wire, server->stream, item, now)
                                    : wire->send(wire->user, server->stream,
                                                 dbr_bytes(item->frame, item->len), now);
        if (err == 0) {
            item->is_sent = true;
            dbr_list_remove(&item->node);
            dbr_list_push_back(&pubsub->sent, &item->node);
        } else if (err == DEBROS_EBUSY) {
            server->is_blocked = true;
        } else {
            dbr_pubsub_stream_end(pubsub, server, now);
        }
    }
}

void dbr_uplink_opened(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *server,
                       dbr_time now)
{
    prepend(&pubsub->unsent, &pubsub->sent);
    /* A new client has nothing to repeat, so it need not wait for the HELLO. */
    server->takes_posts = pubsub->config.is_client && pubsub->server_boot == 0;
    dbr_uplink_send(pubsub, now);
}

void dbr_uplink_greeted(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *server,
                        dbr_time now)
{
    if (server->boot != pubsub->server_boot) {
        drop_old(pubsub, now);
        prepend(&pubsub->unsent, &pubsub->acked);
        pubsub->unanswered_size += pubsub->acked_size;
        pubsub->acked_size = 0;
    }
    pubsub->server_boot = server->boot;
    server->takes_posts = true;
    dbr_uplink_send(pubsub, now);
}

int dbr_uplink_acked(struct dbr_pubsub_pending **waiter, struct dbr_pubsub *pubsub,
                     const struct dbr_pubsub_frame *frame, dbr_time now)
{
    struct item *item = first(&pubsub->sent);
    if (item == NULL || item->number != frame->id) {
        return DEBROS_EPROTO;
    }
    *waiter = item->waiter;
    if (frame->refusal.len > 0) {
        drop(item, &pubsub->unanswered_size);
        return 0;
    }
    detach(item);
    item->accepted_at = item->is_accepted ? item->accepted_at : now;
    item->is_accepted = true;
    dbr_list_remove(&item->node);
    dbr_list_push_back(&pubsub->acked, &item->node);
    pubsub->unanswered_size -= item->len;
    pubsub->acked_size += item->len;
    drop_old(pubsub, now);
    return 0;
}

void dbr_uplink_forget(struct dbr_pubsub *pubsub, struct dbr_pubsub_pending *waiter)
{
    while (!dbr_list_is_empty(&waiter->unacked)) {
        struct item *item = DBR_LIST_ENTRY(waiter->unacked.next, struct item, in_waiter);
        detach(item);
        if (pubsub->config.is_client && !item->is_sent) {
            drop(item, &pubsub->unanswered_size);
        }
    }
}

void dbr_uplink_clear(struct dbr_pubsub *pubsub)
{
    struct item *item;
    prepend(&pubsub->unsent, &pubsub->sent);
    while ((item = first(&pubsub->unsent)) != NULL) {
        drop(item, &pubsub->unanswered_size);
    }
    while ((item = first(&pubsub->acked)) != NULL) {
        drop(item, &pubsub->acked_size);
    }
}
