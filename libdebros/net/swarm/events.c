/* Reports events of the swarm: returns pending events, reads the events of the sessions,
 * writes output. */
#include "internal.h"

static void tell_request(struct dbr_swarm *swarm, struct dbr_swarm_request *request,
                         struct dbr_swarm_event *event)
{
    event->token = request->token;
    event->status = request->status;
    event->reason = request->status != 0 ? request->reason : 0;
    event->peer = request->peer;
    event->addr = request->addr;
    event->rtt_ms = request->rtt_ms;
    event->detail = request->detail.text;
    swarm->told = request;
}

static bool tell_stream(struct dbr_swarm *swarm, struct dbr_stream *stream,
                        struct dbr_swarm_event *event)
{
    event->stream = stream->id;
    event->protocol = stream->protocol;
    event->peer = stream->peer;
    event->conn = stream->conn != NULL ? stream->conn->id : 0;
    if (event->type == DBR_SWARM_STREAM_MESSAGE) {
        event->n_too_large = stream->splitter.n_too_large;
        stream->splitter.n_too_large = 0;
        return dbr_stream_take_message(swarm, stream, &event->message);
    }
    if (event->type == DBR_SWARM_STREAM_CLOSED) {
        event->status = stream->status;
        dbr_stream_destroy(swarm, stream);
    }
    return true;
}

static void tell_conn(struct dbr_swarm *swarm, struct dbr_conn *conn,
                      struct dbr_swarm_event *event)
{
    event->conn = conn->id;
    event->addr = conn->remote;
    event->peer = conn->expected;
    if (event->type == DBR_SWARM_DIAL) {
        conn->dial_told = true;
        event->source = conn->source;
    } else if (event->type == DBR_SWARM_CLOSE) {
        dbr_conn_destroy(swarm, conn);
    }
}

static void tell_peer(struct dbr_swarm *swarm, struct dbr_peer *peer,
                      struct dbr_swarm_event *event)
{
    event->peer = peer->id;
    event->inbound = peer->inbound;
    if (event->type == DBR_SWARM_DISCONNECTED) {
        dbr_peers_release(&swarm->peers, peer);
    }
}

/* Fills in a pending event. False: there is nothing to report any more. */
static bool tell_event(struct dbr_swarm *swarm, struct dbr_pending_event *pending,
                       struct dbr_swarm_event *event)
{
    event->type = pending->type;
    switch (pending->type) {
    case DBR_SWARM_DIAL:
        tell_conn(swarm, DBR_CONTAINER_OF(pending, struct dbr_conn, dial), event);
        return true;
    case DBR_SWARM_WRITE:
        tell_conn(swarm, DBR_CONTAINER_OF(pending, struct dbr_conn, write), event);
        return true;
    case DBR_SWARM_CLOSE:
        tell_conn(swarm, DBR_CONTAINER_OF(pending, struct dbr_conn, close), event);
        return true;
    case DBR_SWARM_CONNECTED:
        tell_peer(swarm, DBR_CONTAINER_OF(pending, struct dbr_peer, connected), event);
        return true;
    case DBR_SWARM_DISCONNECTED:
        tell_peer(swarm, DBR_CONTAINER_OF(pending, struct dbr_peer, disconnected), event);
        return true;
    case DBR_SWARM_MOVED:
        return true;
    case DBR_SWARM_IDENTIFIED:
        tell_peer(swarm, DBR_CONTAINER_OF(pending, struct dbr_peer, identified), event);
        return true;
    case DBR_SWARM_STREAM_OPENED:
        return tell_stream(swarm, DBR_CONTAINER_OF(pending, struct dbr_stream, opened),
                           event);
    case DBR_SWARM_STREAM_MESSAGE:
        return tell_stream(swarm, DBR_CONTAINER_OF(pending, struct dbr_stream, message),
                           event);
    case DBR_SWARM_STREAM_FINISHED:
        return tell_stream(swarm, DBR_CONTAINER_OF(pending, struct dbr_stream, finished),
                           event);
    case DBR_SWARM_STREAM_WRITABLE:
        return tell_stream(swarm, DBR_CONTAINER_OF(pending, struct dbr_stream, writable),
                           event);
    case DBR_SWARM_STREAM_CLOSED:
        return tell_stream(swarm, DBR_CONTAINER_OF(pending, struct dbr_stream, closed),
                           event);
    case DBR_SWARM_CONNECT_DONE:
    case DBR_SWARM_PING_DONE:
        tell_request(swarm, DBR_CONTAINER_OF(pending, struct dbr_swarm_request, pending),
                     event);
        return true;
    }
    dbr_unreachable();
}

static bool tell_lost(struct dbr_swarm *swarm, struct dbr_swarm_event *event)
{
    if (swarm->n_lost == 0) {
        return false;
    }
    swarm->n_lost--;
    event->type = swarm->lost[swarm->n_lost].type;
    event->token = swarm->lost[swarm->n_lost].token;
    event->status = DEBROS_ENOMEM;
    event->detail = "out of memory";
    return true;
}

/* Handles one event of one session; the connections take turns. False: no session has an
 * event. */
static bool work(struct dbr_swarm *swarm)
{
    /* A circuit is drained before its carrier brings more, as after a socket's bytes. */
    if (swarm->fed != NULL && dbr_conn_step(swarm, swarm->fed)) {
        return true;
    }
    swarm->fed = NULL;
    struct dbr_list *item = dbr_list_pop_front(&swarm->ready);
    if (item == NULL) {
        return false;
    }
    struct dbr_conn *conn = DBR_LIST_ENTRY(item, struct dbr_conn, in_ready);
    if (dbr_conn_step(swarm, conn)) {
        dbr_conn_touch(swarm, conn);
    } else if (dbr_list_is_empty(&conn->in_dirty)) {
        dbr_list_push_back(&swarm->dirty, &conn->in_dirty);
    }
    return true;
}

/* Called when no session has events, so that many small messages are sent in one
 * WRITE. */
static bool flush(struct dbr_swarm *swarm)
{
    struct dbr_list *item = dbr_list_pop_front(&swarm->dirty);
    if (item == NULL) {
        return false;
    }
    struct dbr_conn *conn = DBR_LIST_ENTRY(item, struct dbr_conn, in_dirty);
    dbr_timers_conn_changed(&swarm->timers, conn);
    dbr_conn_flush(swarm, conn);
    return true;
}

/* Events of the sessions are read only after all waiting events were reported. Events
 * that are not polled stay in the sessions, whose windows then slow down the peers. */
bool dbr_swarm_poll(struct dbr_swarm *swarm, struct dbr_swarm_event *event)
{
    dbr_free(swarm->told);
    swarm->told = NULL;
    for (;;) {
        struct dbr_list *item = dbr_list_pop_front(&swarm->pending_events);
        *event = (struct dbr_swarm_event){.detail = ""};
        if (item != NULL) {
            if (tell_event(swarm, DBR_LIST_ENTRY(item, struct dbr_pending_event, node),
                           event)) {
                return true;
            }
            continue;
        }
        if (tell_lost(swarm, event)) {
            return true;
        }
        if (!work(swarm) && !flush(swarm)) {
            return false;
        }
    }
}
