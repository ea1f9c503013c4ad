/* Requests of other parts of the node to the swarm. */
#include "internal.h"

static void end_conns(struct dbr_swarm *swarm, struct dbr_peer *peer, int status,
                      const char *why)
{
    while (dbr_peer_is_connected(peer)) {
        dbr_conn_end(swarm, dbr_conn_of(peer), DBR_CONN_POLITELY, status, "%s", why);
    }
}

#define NO_PROTOCOL UINT32_MAX

/* Ends the streams of `protocol`, and those that the class of the peer does not allow. */
static void end_streams(struct dbr_swarm *swarm, struct dbr_peer *peer, uint32_t protocol)
{
    struct dbr_list *item;
    struct dbr_list *next;
    DBR_LIST_FOREACH(item, next, &peer->conns)
    {
        struct dbr_conn *conn = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        struct dbr_stream *stream;
        struct dbr_stream *tmp;
        HASH_ITER(in_conn, conn->streams, stream, tmp)
        {
            if (stream->kind == DBR_STREAM_MESSAGES &&
                (stream->protocol == protocol ||
                 swarm->protocols[stream->protocol].min_class > peer->cls)) {
                dbr_stream_abort(swarm, stream, DEBROS_ECANCELED);
            }
        }
    }
}

void dbr_swarm_reset_all(struct dbr_swarm *swarm, const struct dbr_peer_id *id,
                         uint32_t protocol, dbr_time now)
{
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, id);
    dbr_swarm_set_now(swarm, now);
    if (peer != NULL) {
        end_streams(swarm, peer, protocol);
    }
}

void dbr_swarm_set_class(struct dbr_swarm *swarm, const struct dbr_peer_id *id,
                         enum dbr_peer_class cls, dbr_time now)
{
    dbr_swarm_set_now(swarm, now);
    struct dbr_peer *peer = cls == DBR_PEER_STRANGER ? dbr_peers_find(&swarm->peers, id)
                                                     : dbr_peers_get(&swarm->peers, id);
    if (peer == NULL) {
        return;
    }
    bool lowered = cls < peer->cls;
    bool is_new = peer->cls == DBR_PEER_STRANGER && cls != DBR_PEER_STRANGER;
    bool was_member = peer->cls == DBR_PEER_MEMBER;
    peer->cls = cls;
    if (!was_member) {
        dbr_identify_server_seen(swarm, peer);
    }
    if (lowered && was_member) {
        dbr_relay_expel(swarm, peer);
    }
    if (is_new) {
        dbr_peer_store_write_welcome(swarm, peer);
    }
    for (struct dbr_list *item = peer->conns.next; item != &peer->conns;
         item = item->next) {
        struct dbr_conn *conn = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        if (cls != DBR_PEER_STRANGER) {
            dbr_gate_trust(&swarm->gate, &swarm->limits, &conn->pass);
        }
        if (swarm->relays && cls == DBR_PEER_MEMBER && !was_member) {
            dbr_identify_server_outdated(swarm, conn);
        }
        dbr_conn_touch(swarm, conn);
    }
    if (lowered && (swarm->open || cls == DBR_PEER_TENANT)) {
        end_streams(swarm, peer, NO_PROTOCOL);
    } else if (lowered) {
        end_conns(swarm, peer, DEBROS_EACCES, "the peer has fewer rights than before");
    }
    if (cls == DBR_PEER_STRANGER) {
        dbr_peers_release(&swarm->peers, peer);
    }
}

void dbr_swarm_keep(struct dbr_swarm *swarm, const struct dbr_peer_id *id, bool keep,
                    dbr_time now)
{
    dbr_swarm_set_now(swarm, now);
    if (dbr_peer_id_equal(id, &swarm->self)) {
        return;
    }
    struct dbr_peer *peer =
        keep ? dbr_peers_get(&swarm->peers, id) : dbr_peers_find(&swarm->peers, id);
    if (peer != NULL) {
        dbr_dialer_keep(swarm, peer, keep);
        dbr_peers_release(&swarm->peers, peer);
    }
}

/* Returns a request, or NULL when memory is short; then no completion is reported. */
static struct dbr_swarm_request *
create_waiter(struct dbr_swarm *swarm, enum dbr_swarm_event_type type, uint64_t token)
{
    struct dbr_swarm_request *request = dbr_swarm_request_create(type, token);
    if (request == NULL && swarm->n_lost < DBR_SWARM_LOST_MAX) {
        swarm->lost[swarm->n_lost++] = (struct dbr_lost){.type = type, .token = token};
    }
    return request;
}

void dbr_swarm_connect(struct dbr_swarm *swarm, const struct dbr_multiaddr *addr,
                       uint64_t token, dbr_time now)
{
    dbr_swarm_set_now(swarm, now);
    struct dbr_swarm_request *request =
        create_waiter(swarm, DBR_SWARM_CONNECT_DONE, token);
    if (request != NULL) {
        dbr_dialer_connect(swarm, addr, request);
    }
}

void dbr_swarm_connect_any(struct dbr_swarm *swarm, const struct dbr_multiaddr *addrs,
                           size_t n, uint64_t token, dbr_time now)
{
    struct dbr_peer_id id;
    struct dbr_peer *peer =
        dbr_multiaddr_peer(addrs, &id) ? dbr_peers_find(&swarm->peers, &id) : NULL;
    dbr_swarm_set_now(swarm, now);
    if (n > 1 && peer != NULL && peer->attempt == NULL && !dbr_peer_is_connected(peer) &&
        !dbr_peer_id_equal(&id, &swarm->self)) {
        dbr_round_begin(swarm, peer, addrs, n);
        dbr_dialer_probe(swarm, peer);
    }
    dbr_swarm_connect(swarm, addrs, token, now);
}

void dbr_swarm_disconnect(struct dbr_swarm *swarm, const struct dbr_peer_id *id,
                          dbr_time now)
{
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, id);
    dbr_swarm_set_now(swarm, now);
    if (peer == NULL) {
        return;
    }
    end_conns(swarm, peer, 0, "closed by this node");
    dbr_relay_search_cancel(swarm, peer);
    struct dbr_conn *next; /* the peer may be freed with its last attempt */
    for (struct dbr_conn *conn = peer->attempt; conn != NULL; conn = next) {
        next = conn->next_attempt;
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ECANCELED,
                     "canceled by this node");
    }
}

void dbr_swarm_ping(struct dbr_swarm *swarm, const struct dbr_peer_id *id, uint64_t token,
                    dbr_time now)
{
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, id);
    dbr_swarm_set_now(swarm, now);
    struct dbr_swarm_request *request = create_waiter(swarm, DBR_SWARM_PING_DONE, token);
    if (request == NULL) {
        return;
    }
    if (peer == NULL || !dbr_peer_is_connected(peer)) {
        char text[DBR_PEER_ID_TEXT_SIZE];
        request->peer = *id;
        dbr_swarm_request_done(swarm, request, DEBROS_EUNREACHABLE, "%s is not connected",
                               dbr_peer_id_text(id, text));
        return;
    }
    dbr_ping_request(swarm, dbr_conn_of(peer), request);
}

void dbr_swarm_ping_stream(struct dbr_swarm *swarm, uint64_t stream, uint64_t token,
                           dbr_time now)
{
    const struct dbr_stream *found = NULL;
    HASH_FIND(hh, swarm->streams, &stream, sizeof(stream), found);
    struct dbr_conn *conn = found != NULL ? found->conn : NULL;
    dbr_swarm_set_now(swarm, now);
    struct dbr_swarm_request *request = create_waiter(swarm, DBR_SWARM_PING_DONE, token);
    if (request != NULL && conn != NULL && conn->state == DBR_CONN_SECURED) {
        dbr_ping_request(swarm, conn, request);
    } else if (request != NULL) {
        dbr_swarm_request_done(swarm, request, DEBROS_EUNREACHABLE,
                               "the stream has ended");
    }
}

int dbr_swarm_open(struct dbr_swarm *swarm, uint64_t *out, const struct dbr_peer_id *id,
                   uint32_t protocol, dbr_time now)
{
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, id);
    uint32_t raw;
    dbr_swarm_set_now(swarm, now);
    dbr_assert(protocol < swarm->n_protocols);
    struct dbr_conn *conn = peer != NULL ? dbr_conn_of(peer) : NULL;
    if (conn == NULL || conn->stopping || conn->gone) {
        return DEBROS_EUNREACHABLE;
    }
    int err = dbr_session_open(conn->session, &raw,
                               dbr_bytes_str(swarm->protocols[protocol].id), swarm->now);
    if (err != 0) {
        return err;
    }
    struct dbr_stream *stream =
        dbr_stream_create(swarm, conn, raw, DBR_STREAM_MESSAGES, protocol);
    dbr_conn_touch(swarm, conn);
    if (stream == NULL) {
        dbr_session_reset(conn->session, raw);
        return DEBROS_ENOMEM;
    }
    *out = stream->id;
    return 0;
}

static struct dbr_stream *find_stream(struct dbr_swarm *swarm, uint64_t id)
{
    struct dbr_stream *stream;
    HASH_FIND(hh, swarm->streams, &id, sizeof(id), stream);
    return stream;
}

bool dbr_swarm_flush(struct dbr_swarm *swarm, uint64_t id, dbr_time now)
{
    struct dbr_stream *stream = find_stream(swarm, id);
    dbr_swarm_set_now(swarm, now);
    return stream == NULL || stream->conn == NULL || dbr_stream_flush(swarm, stream);
}

dbr_time dbr_swarm_progress_at(struct dbr_swarm *swarm, uint64_t id, dbr_time now)
{
    struct dbr_stream *stream = find_stream(swarm, id);
    dbr_swarm_set_now(swarm, now);
    return stream != NULL && stream->conn != NULL ? dbr_stream_progress_at(swarm, stream)
                                                  : 0;
}

dbr_time dbr_swarm_bulk_at(struct dbr_swarm *swarm, uint64_t id)
{
    const struct dbr_stream *stream = find_stream(swarm, id);
    return stream != NULL && stream->conn != NULL ? stream->conn->bulk_at : 0;
}

dbr_time dbr_swarm_secured_at(struct dbr_swarm *swarm, uint64_t id)
{
    const struct dbr_stream *stream = find_stream(swarm, id);
    return stream != NULL && stream->conn != NULL ? stream->conn->secured_at
                                                  : DBR_TIME_NEVER;
}

bool dbr_swarm_is_silent(struct dbr_swarm *swarm, const struct dbr_peer_id *id,
                         uint32_t ms, dbr_time now)
{
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, id);
    dbr_swarm_set_now(swarm, now);
    return peer != NULL && dbr_peer_is_connected(peer) &&
           dbr_ping_watch(swarm, dbr_conn_of(peer), ms);
}

bool dbr_swarm_probe(struct dbr_swarm *swarm, uint64_t id, uint32_t silent_ms,
                     dbr_time now)
{
    struct dbr_stream *stream = find_stream(swarm, id);
    struct dbr_conn *conn = stream != NULL ? stream->conn : NULL;
    dbr_swarm_set_now(swarm, now);
    if (conn == NULL || conn->peer == NULL || now < conn->received_at + silent_ms) {
        return false;
    }
    dbr_stall_probe(swarm, conn);
    dbr_relay_search_start(swarm, conn->peer, 0);
    return true;
}

int dbr_swarm_send(struct dbr_swarm *swarm, uint64_t id, debros_bytes message,
                   dbr_time now)
{
    struct dbr_stream *stream = find_stream(swarm, id);
    dbr_swarm_set_now(swarm, now);
    return stream == NULL ? DEBROS_ENOTFOUND
                          : dbr_stream_send(swarm, stream, message, NULL);
}

int dbr_swarm_send_buf(struct dbr_swarm *swarm, uint64_t id, struct dbr_buf *message,
                       dbr_time now)
{
    struct dbr_stream *stream = find_stream(swarm, id);
    dbr_swarm_set_now(swarm, now);
    return stream == NULL
               ? DEBROS_ENOTFOUND
               : dbr_stream_send(swarm, stream, dbr_bytes(message->data, message->len),
                                 message);
}

void dbr_swarm_finish(struct dbr_swarm *swarm, uint64_t id, dbr_time now)
{
    struct dbr_stream *stream = find_stream(swarm, id);
    dbr_swarm_set_now(swarm, now);
    if (stream != NULL && !stream->finish_asked) {
        dbr_stream_finish(swarm, stream);
    }
}

void dbr_swarm_reset(struct dbr_swarm *swarm, uint64_t id, dbr_time now)
{
    struct dbr_stream *stream = find_stream(swarm, id);
    dbr_swarm_set_now(swarm, now);
    if (stream != NULL) {
        /* Whoever resets a stream only wants to know of its end. */
        dbr_pending_event_cancel(&stream->message);
        dbr_pending_event_cancel(&stream->finished);
        dbr_stream_abort(swarm, stream, DEBROS_ECANCELED);
    }
}
