/* Makes the events of subscriptions, and queues them for the application. */
#include "base/alloc.h"
#include "pubsub/internal.h"

struct dbr_subscription *dbr_subscription_find(const struct dbr_pubsub *pubsub,
                                               debros_feed feed)
{
    struct dbr_subscription *subscription;
    HASH_FIND(hh, pubsub->subscriptions, &feed, sizeof(feed), subscription);
    return subscription;
}

char *dbr_pubsub_copy_text(uint8_t **to, debros_bytes text)
{
    char *begin = (char *)*to;
    if (text.len > 0) {
        memcpy(begin, text.data, text.len);
    }
    begin[text.len] = '\0';
    *to += text.len + 1;
    return begin;
}

/* Converting an id to text takes longer than everything else, and usually the author is
 * the same as before. */
static const char *author_text(struct dbr_pubsub *pubsub, const struct dbr_peer_id *id)
{
    if (!dbr_peer_id_equal(&pubsub->author_id, id)) {
        pubsub->author_id = *id;
        dbr_peer_id_text(id, pubsub->author);
    }
    return pubsub->author;
}

static size_t event_size(const struct dbr_pubsub_message *message, size_t author_len)
{
    size_t size = sizeof(debros_message) + message->n_headers * sizeof(debros_header);
    for (size_t i = 0; i < message->n_headers; i++) {
        size += message->headers[i].name.len + message->headers[i].value.len + 2;
    }
    return size + message->ns.len + message->topic.len + author_len + 3 +
           message->payload.len;
}

size_t dbr_pubsub_event_size(const struct dbr_pubsub_message *message)
{
    return sizeof(struct dbr_event) + event_size(message, DBR_PEER_ID_TEXT_SIZE);
}

/* NULL: there is none. Values end with a NUL. */
static const char *find_header(const debros_header *headers, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(headers[i].name, name) == 0) {
            return (const char *)headers[i].value.data;
        }
    }
    return NULL;
}

/* One block contains everything, and `more` bytes behind its `size`. An event about lost
 * messages has no payload. */
static struct dbr_event *make(struct dbr_pubsub *pubsub, enum debros_event_type type,
                              const struct dbr_pubsub_message *message, size_t more)
{
    struct dbr_pubsub_message bare;
    debros_bytes author = dbr_bytes_str(author_text(pubsub, &message->author));
    if (type == DEBROS_EVENT_GAP) {
        bare = *message;
        bare.n_headers = bare.payload.len = 0;
        message = &bare;
    }
    struct dbr_event *event =
        dbr_event_create(type, 0, event_size(message, author.len) + more);
    if (event == NULL) {
        return NULL;
    }
    event->size -= more;
    debros_message *out = (debros_message *)(void *)event->data;
    debros_header *headers = (debros_header *)(void *)(out + 1);
    uint8_t *to = (uint8_t *)(headers + message->n_headers);
    for (size_t i = 0; i < message->n_headers; i++) {
        headers[i].name = dbr_pubsub_copy_text(&to, message->headers[i].name);
        size_t len = message->headers[i].value.len;
        headers[i].value =
            dbr_bytes(dbr_pubsub_copy_text(&to, message->headers[i].value), len);
    }
    *out = (debros_message){.headers = headers,
                            .n_headers = message->n_headers,
                            .session = message->session,
                            .number = message->number,
                            .time_ms = (int64_t)message->time_ms};
    out->reply_to = find_header(headers, message->n_headers, "reply-to");
    out->ns = dbr_pubsub_copy_text(&to, message->ns);
    out->topic = dbr_pubsub_copy_text(&to, message->topic);
    out->author = dbr_pubsub_copy_text(&to, author);
    if (message->payload.len > 0) {
        memcpy(to, message->payload.data, message->payload.len);
    }
    out->payload = dbr_bytes(to, message->payload.len);
    event->event.message = out;
    return event;
}

struct dbr_event *dbr_pubsub_event_make(struct dbr_pubsub *pubsub,
                                        enum debros_event_type type,
                                        const struct dbr_pubsub_message *message)
{
    return make(pubsub, type, message, 0);
}

struct dbr_event *dbr_pubsub_series_make(struct dbr_pubsub *pubsub,
                                         const struct dbr_pubsub_message *message,
                                         const struct dbr_series *rest)
{
    const size_t align = _Alignof(struct dbr_series);
    size_t len = dbr_reader_left(&rest->rest);
    struct dbr_event *event =
        make(pubsub, DEBROS_EVENT_MESSAGE, message, align + sizeof(*rest) + len);
    if (event == NULL) {
        return NULL;
    }
    uint8_t *at = (uint8_t *)event + (event->size + align - 1) / align * align;
    event->series = memcpy(at, rest, sizeof(*rest));
    dbr_reader_init(&event->series->rest,
                    dbr_bytes(memcpy(at + sizeof(*rest), rest->rest.pos, len), len));
    return event;
}

/* Whether it is an own message that may come back from the server, or from a hub whose
 * workers have left. Its publisher has seen room in the queue, but not the messages that
 * were on their way. */
static bool is_granted(struct dbr_pubsub *pubsub,
                       const struct dbr_subscription *subscription,
                       const debros_event *event)
{
    const struct dbr_pubsub_wish *wish = &subscription->wish;
    if (wish->block_events == 0 || event->type != DEBROS_EVENT_MESSAGE) {
        return false;
    }
    bool comes_back = pubsub->config.is_client || subscription->pattern->group.len > 0;
    const debros_message *message = event->message;
    return comes_back && message->session == pubsub->session &&
           strcmp(message->author, author_text(pubsub, &pubsub->config.self)) == 0 &&
           (subscription->size_out <= wish->block_size ||
            subscription->size_out - wish->block_size < DBR_PUBSUB_GRANTED_SIZE);
}

void dbr_pubsub_event_push(struct dbr_pubsub *pubsub,
                           struct dbr_subscription *subscription, struct dbr_event *event)
{
    const struct dbr_pubsub_event out = {.type = DBR_PUBSUB_EVENT, .event = event};
    if (event != NULL) {
        event->event.feed = subscription->feed;
        event->dropped = subscription->dropped;
        event->is_granted = is_granted(pubsub, subscription, &event->event);
    }
    if (event == NULL || !dbr_ring_push(&pubsub->events, &out)) {
        subscription->dropped += event != NULL ? dbr_series_count(event) : 1;
        dbr_event_destroy(event);
        return;
    }
    size_t n = dbr_series_count(event);
    pubsub->stats.delivered += event->event.type == DEBROS_EVENT_MESSAGE ? n : 0;
    pubsub->stats.missed +=
        event->event.type == DEBROS_EVENT_GAP ? event->event.count : 0;
    subscription->dropped = 0;
    if (subscription->wish.block_events > 0) {
        subscription->n_out += n;
        subscription->size_out += dbr_series_size(event);
    }
}

bool dbr_pubsub_event_need(struct dbr_pubsub *pubsub, debros_feed feed,
                           const struct dbr_need *need)
{
    struct dbr_event *event = dbr_event_create(DBR_EVENT_NEED, feed, sizeof(*need));
    const struct dbr_pubsub_event out = {.type = DBR_PUBSUB_EVENT, .event = event};
    if (event == NULL || !dbr_ring_push(&pubsub->events, &out)) {
        dbr_event_destroy(event);
        return false;
    }
    memcpy(event->data, need, sizeof(*need));
    return true;
}

char *dbr_pubsub_dup_text(debros_bytes text)
{
    uint8_t *to = dbr_malloc(text.len + 1);
    return to != NULL ? dbr_pubsub_copy_text(&to, text) : NULL;
}
