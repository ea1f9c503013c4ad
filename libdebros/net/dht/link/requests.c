/* Own requests: each has a stream, or is a ping. */
#include "dht/link/requests.h"

#include "base/alloc.h"
#include "base/failpoint.h"

/* The most unanswered requests to one peer; others wait. Answered streams close a moment
 * later, so twice as many can be open. A peer accepts 64. */
#define SENT_MAX 24

/* ---- Tables ---------------------------------------------------------------------- */

static struct dbr_dht_link_request *find_pending(const struct dbr_dht_link *link,
                                                 uint64_t request)
{
    struct dbr_dht_link_request *pending;
    HASH_FIND(hh, link->pending, &request, sizeof(request), pending);
    return pending;
}

static struct dbr_dht_link_request *create_pending(struct dbr_dht_link *link,
                                                   struct dbr_dht_link_peer *peer,
                                                   const struct dbr_dht_event *event)
{
    struct dbr_dht_link_request *pending = dbr_calloc(1, sizeof(*pending));
    if (pending == NULL) {
        return NULL;
    }
    pending->request = event->request;
    pending->peer = peer;
    pending->is_ping = event->type == DBR_DHT_EVENT_PING;
    pending->one_way = event->one_way;
    dbr_buf_add(&pending->data, event->data.data, event->data.len);
    HASH_ADD(hh, link->pending, request, sizeof(pending->request), pending);
    if (pending->data.failed || !dbr_hash_added(pending)) {
        if (dbr_hash_added(pending)) {
            HASH_DEL(link->pending, pending);
        }
        dbr_buf_finish(&pending->data);
        dbr_free(pending);
        return NULL;
    }
    dbr_list_push_back(&peer->pending, &pending->node);
    return pending;
}

static void drop_data(struct dbr_dht_link *link, struct dbr_dht_link_request *pending)
{
    link->waiting -= pending->awaits_dial ? pending->data.len : 0;
    dbr_buf_finish(&pending->data);
    pending->data = (struct dbr_buf){0};
}

/* Its stream, if there is one, has no owner then. */
static void free_pending(struct dbr_dht_link *link, struct dbr_dht_link_request *pending)
{
    if (pending->stream != NULL) {
        pending->stream->pending = NULL;
    }
    if (pending->sent && pending->peer->n_sent-- == SENT_MAX) {
        link->may_send_more = true;
    }
    drop_data(link, pending);
    HASH_DEL(link->pending, pending);
    dbr_list_remove(&pending->node);
    dbr_free(pending);
}

static struct dbr_dht_stream *create_stream(struct dbr_dht_link *link, uint64_t id,
                                            struct dbr_dht_link_request *pending)
{
    struct dbr_dht_stream *stream = dbr_calloc(1, sizeof(*stream));
    if (stream == NULL) {
        return NULL;
    }
    stream->id = id;
    stream->pending = pending;
    dbr_list_init(&stream->node);
    HASH_ADD(hh, link->streams, id, sizeof(stream->id), stream);
    if (!dbr_hash_added(stream)) {
        dbr_free(stream);
        return NULL;
    }
    pending->stream = stream;
    return stream;
}

static void free_stream(struct dbr_dht_link *link, struct dbr_dht_stream *stream)
{
    HASH_DEL(link->streams, stream);
    dbr_list_remove(&stream->node);
    dbr_free(stream);
}

static void reset_stream(struct dbr_dht_link *link, struct dbr_dht_stream *stream,
                         dbr_time now)
{
    uint64_t id = stream->id;
    free_stream(link, stream);
    dbr_swarm_reset(link->config.swarm, id, now);
}

/* ---- The end of a request -------------------------------------------------------- */

/* Removes the request; a stream that is still open is reset. */
static void drop_pending(struct dbr_dht_link *link, struct dbr_dht_link_request *pending,
                         dbr_time now)
{
    struct dbr_dht_link_peer *peer = pending->peer;
    struct dbr_dht_stream *stream = pending->stream;
    free_pending(link, pending);
    if (stream != NULL) {
        reset_stream(link, stream, now);
    }
    dbr_dht_link_peer_release(link, peer, now);
}

void dbr_dht_link_request_fail(struct dbr_dht_link *link,
                               struct dbr_dht_link_request *pending, dbr_time now)
{
    DBR_FAILPOINT("dht.calls.fail");
    uint64_t request = pending->request;
    drop_pending(link, pending, now);
    dbr_dht_failed(link->dht, request, now);
}

/* The peer has linger_ms to close its side of the stream too. */
static void linger(struct dbr_dht_link *link, struct dbr_dht_stream *stream, dbr_time now)
{
    stream->until = dbr_time_add(now, link->config.limits.linger_ms);
    dbr_list_push_back(&link->lingering, &stream->node);
    dbr_swarm_finish(link->config.swarm, stream->id, now);
}

static void succeed(struct dbr_dht_link *link, struct dbr_dht_link_request *pending,
                    debros_bytes message, dbr_time now)
{
    DBR_FAILPOINT("dht.calls.succeed");
    struct dbr_dht_link_peer *peer = pending->peer;
    struct dbr_dht_stream *stream = pending->stream;
    uint64_t request = pending->request;
    free_pending(link, pending);
    dbr_dht_answered(link->dht, request, message, now); /* the swarm still owns the
                                                           message */
    if (stream != NULL) {
        linger(link, stream, now);
    }
    dbr_dht_link_peer_release(link, peer, now);
}

/* ---- Sending ---------------------------------------------------------------------- */

static int send_request(struct dbr_dht_link *link, struct dbr_dht_link_request *pending,
                        dbr_time now)
{
    struct dbr_swarm *swarm = link->config.swarm;
    uint64_t id = 0;
    int err = dbr_swarm_open(swarm, &id, &pending->peer->id, link->config.protocol, now);
    if (err != 0) {
        return err;
    }
    if (create_stream(link, id, pending) == NULL) {
        dbr_swarm_reset(swarm, id, now);
        return DEBROS_ENOMEM;
    }
    err =
        dbr_swarm_send(swarm, id, dbr_bytes(pending->data.data, pending->data.len), now);
    if (err == 0 && pending->one_way) {
        dbr_swarm_finish(swarm, id, now); /* the end of the stream is the answer */
    }
    drop_data(link, pending);
    return err;
}

void dbr_dht_link_request_send(struct dbr_dht_link *link,
                               struct dbr_dht_link_request *pending, dbr_time now)
{
    if (pending->peer->n_sent == SENT_MAX) {
        return;
    }
    pending->peer->n_sent++;
    pending->sent = true;
    if (pending->is_ping) {
        dbr_swarm_ping(link->config.swarm, &pending->peer->id,
                       DBR_DHT_TOKEN | pending->request, now);
    } else if (send_request(link, pending, now) != 0) {
        dbr_dht_link_request_fail(link, pending, now);
    }
}

static void send_more(struct dbr_dht_link *link, dbr_time now)
{
    struct dbr_dht_link_request *pending;
    struct dbr_dht_link_request *tmp;
    link->may_send_more = false;
    HASH_ITER(hh, link->pending, pending, tmp)
    {
        if (!pending->sent && pending->peer->dial == DBR_DHT_NO_DIAL) {
            dbr_dht_link_request_send(link, pending, now);
        }
    }
}

/* ---- Requests and answers ---------------------------------------------------------- */

void dbr_dht_link_request_begin(struct dbr_dht_link *link,
                                const struct dbr_dht_event *event, dbr_time now)
{
    struct dbr_dht_link_peer *peer = dbr_dht_link_peer_get(link, &event->peer);
    struct dbr_dht_link_request *pending =
        peer != NULL ? create_pending(link, peer, event) : NULL;
    if (pending == NULL) {
        if (peer != NULL) {
            dbr_dht_link_peer_release(link, peer, now);
        }
        dbr_dht_failed(link->dht, event->request, now);
    } else if (dbr_swarm_is_connected(link->config.swarm, &peer->id)) {
        dbr_dht_link_request_send(link, pending, now);
    } else if (event->n_addrs == 0 ||
               link->waiting + pending->data.len > link->config.limits.waiting ||
               !dbr_dht_may_dial(link, &peer->id)) {
        dbr_dht_link_request_fail(link, pending, now);
    } else {
        pending->awaits_dial = true;
        link->waiting += pending->data.len;
        dbr_dht_dial_queue(link, peer, event, now);
    }
}

void dbr_dht_link_request_cancel(struct dbr_dht_link *link, uint64_t request,
                                 dbr_time now)
{
    struct dbr_dht_link_request *pending = find_pending(link, request);
    if (pending != NULL) {
        drop_pending(link, pending, now);
    }
}

void dbr_dht_link_request_pinged(struct dbr_dht_link *link, uint64_t token, int status,
                                 dbr_time now)
{
    struct dbr_dht_link_request *pending = find_pending(link, token & ~DBR_DHT_TOKEN);
    if (pending == NULL) {
        return;
    }
    if (status == 0) {
        succeed(link, pending, dbr_bytes(NULL, 0), now);
    } else {
        dbr_dht_link_request_fail(link, pending, now);
    }
}

/* A request without an answer has arrived when the peer closes the stream after it. */
static void stream_closed(struct dbr_dht_link *link, struct dbr_dht_stream *stream,
                          int status, dbr_time now)
{
    DBR_FAILPOINT("dht.calls.stream_closed");
    struct dbr_dht_link_request *pending = stream->pending;
    free_stream(link, stream);
    if (pending == NULL) {
        return;
    }
    pending->stream = NULL;
    if (pending->one_way && status == 0) {
        succeed(link, pending, dbr_bytes(NULL, 0), now);
    } else {
        dbr_dht_link_request_fail(link, pending, now);
    }
}

bool dbr_dht_link_request_stream(struct dbr_dht_link *link,
                                 const struct dbr_swarm_event *event, dbr_time now)
{
    struct dbr_dht_stream *stream;
    HASH_FIND(hh, link->streams, &event->stream, sizeof(event->stream), stream);
    if (stream == NULL) {
        return false;
    }
    struct dbr_dht_link_request *pending = stream->pending;
    if (event->type == DBR_SWARM_STREAM_CLOSED) {
        stream_closed(link, stream, event->status, now);
    } else if (event->type == DBR_SWARM_STREAM_MESSAGE && pending != NULL) {
        succeed(link, pending, event->message, now);
    } else if (event->type == DBR_SWARM_STREAM_MESSAGE) {
        reset_stream(link, stream, now); /* it has been answered */
    } else if (event->type == DBR_SWARM_STREAM_FINISHED && pending != NULL &&
               !pending->one_way) {
        dbr_dht_link_request_fail(link, pending, now);
    }
    return true;
}

/* ---- Time ------------------------------------------------------------------------- */

static dbr_time linger_deadline(const struct dbr_dht_link *link)
{
    return dbr_list_is_empty(&link->lingering)
               ? DBR_TIME_NEVER
               : DBR_LIST_ENTRY(link->lingering.next, struct dbr_dht_stream, node)->until;
}

dbr_time dbr_dht_link_requests_deadline(const struct dbr_dht_link *link)
{
    return link->may_send_more ? 0 : dbr_time_min(link->idle_at, linger_deadline(link));
}

void dbr_dht_link_requests_expire(struct dbr_dht_link *link, dbr_time now)
{
    if (link->may_send_more) {
        send_more(link, now);
    }
    while (linger_deadline(link) <= now) {
        reset_stream(
            link, DBR_LIST_ENTRY(link->lingering.next, struct dbr_dht_stream, node), now);
    }
    dbr_dht_link_peers_expire(link, now);
}

void dbr_dht_link_requests_finish(struct dbr_dht_link *link)
{
    struct dbr_dht_link_request *pending;
    struct dbr_dht_link_request *pending_tmp;
    struct dbr_dht_stream *stream;
    struct dbr_dht_stream *stream_tmp;
    struct dbr_dht_link_peer *peer;
    struct dbr_dht_link_peer *peer_tmp;
    HASH_ITER(hh, link->pending, pending, pending_tmp)
    {
        free_pending(link, pending);
    }
    HASH_ITER(hh, link->streams, stream, stream_tmp)
    {
        free_stream(link, stream);
    }
    HASH_ITER(hh, link->peers, peer, peer_tmp)
    {
        dbr_dht_link_peer_free(link, peer);
    }
}
