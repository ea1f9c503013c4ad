#include "stream.h"

#include "internal.h"

uint32_t dbr_stream_slot(enum dbr_stream_kind kind, uint32_t protocol)
{
    switch (kind) {
    case DBR_STREAM_MESSAGES:
        return protocol;
    case DBR_STREAM_IDENTIFY_ANSWER:
        return DBR_SWARM_PROTOCOLS_MAX;
    case DBR_STREAM_PING_ECHO:
        return DBR_SWARM_PROTOCOLS_MAX + 1;
    case DBR_STREAM_IDENTIFY_PUSHED:
        return DBR_SWARM_PROTOCOLS_MAX + 2;
    default:
        return DBR_SWARM_PROTOCOLS_MAX + 3; /* opened by this node */
    }
}

struct dbr_stream *dbr_stream_create(struct dbr_swarm *swarm, struct dbr_conn *conn,
                                     uint32_t raw, enum dbr_stream_kind kind,
                                     uint32_t protocol)
{
    struct dbr_stream *stream = dbr_calloc(1, sizeof(*stream));
    struct dbr_stream *found;
    if (stream == NULL) {
        return NULL;
    }
    stream->raw = raw;
    stream->kind = kind;
    stream->protocol = protocol;
    stream->conn = conn;
    stream->peer = conn->peer->id;
    dbr_pending_event_init(&stream->opened, DBR_SWARM_STREAM_OPENED);
    dbr_pending_event_init(&stream->message, DBR_SWARM_STREAM_MESSAGE);
    dbr_pending_event_init(&stream->finished, DBR_SWARM_STREAM_FINISHED);
    dbr_pending_event_init(&stream->writable, DBR_SWARM_STREAM_WRITABLE);
    dbr_pending_event_init(&stream->closed, DBR_SWARM_STREAM_CLOSED);
    HASH_ADD(in_conn, conn->streams, raw, sizeof(stream->raw), stream);
    HASH_FIND(in_conn, conn->streams, &raw, sizeof(raw), found);
    if (found != stream) {
        dbr_free(stream);
        return NULL;
    }
    if (kind != DBR_STREAM_MESSAGES) {
        return stream;
    }
    stream->id = swarm->next_stream++;
    HASH_ADD(hh, swarm->streams, id, sizeof(stream->id), stream);
    if (!dbr_hash_added(stream)) {
        HASH_DELETE(in_conn, conn->streams, stream);
        dbr_free(stream);
        return NULL;
    }
    conn->n_messages++;
    return stream;
}

static void free_stream(struct dbr_stream *stream)
{
    dbr_pending_event_cancel(&stream->opened);
    dbr_pending_event_cancel(&stream->message);
    dbr_pending_event_cancel(&stream->finished);
    dbr_pending_event_cancel(&stream->writable);
    dbr_pending_event_cancel(&stream->closed);
    dbr_buf_finish(&stream->in);
    dbr_buf_finish(&stream->out);
    dbr_free(stream);
}

/* ---- The end --------------------------------------------------------------- */

/* Removes the stream from the table and the counters of its connection. */
static void leave_conn(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_conn *conn = stream->conn;
    if (stream->in_conn.tbl != NULL) {
        HASH_DELETE(in_conn, conn->streams, stream);
    }
    conn->n_choked -= stream->choked ? 1 : 0;
    conn->n_waiting -= stream->waits;
    stream->waits = false;
    dbr_stream_hold(swarm, stream, 0, 0);
    conn->n_in[dbr_stream_slot(stream->kind, stream->protocol)] -= stream->inbound;
}

static bool enter_conn(struct dbr_swarm *swarm, struct dbr_stream *stream,
                       struct dbr_conn *conn, uint32_t raw)
{
    stream->conn = conn;
    stream->raw = raw;
    stream->flush_ping = 0;
    conn->n_choked += stream->choked ? 1 : 0;
    conn->n_in[dbr_stream_slot(stream->kind, stream->protocol)] += stream->inbound;
    dbr_stream_account(swarm, stream);
    dbr_conn_touch(swarm, conn);
    HASH_ADD(in_conn, conn->streams, raw, sizeof(stream->raw), stream);
    return stream->in_conn.tbl != NULL;
}

bool dbr_stream_exchange(struct dbr_swarm *swarm, struct dbr_stream *stream,
                         struct dbr_stream *rest)
{
    struct dbr_conn *old_conn = stream->conn;
    uint32_t old_raw = stream->raw;
    leave_conn(swarm, stream);
    leave_conn(swarm, rest);
    bool is_in = enter_conn(swarm, stream, rest->conn, rest->raw);
    return enter_conn(swarm, rest, old_conn, old_raw) && is_in;
}

/* Removes the stream from the tables: nobody can refer to it any more. */
static void unlink_stream(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_conn *conn = stream->conn;
    if (conn == NULL) {
        return;
    }
    if (stream->kind == DBR_STREAM_RELAY) {
        dbr_relay_stream_unlink(swarm, stream);
    } else if (stream->kind == DBR_STREAM_PUNCH) {
        dbr_punch_unlink(swarm, stream);
    } else if (stream->kind == DBR_STREAM_MIGRATION || stream->other != NULL) {
        dbr_migration_unlink(swarm, stream);
    }
    if (stream->kind == DBR_STREAM_MESSAGES) {
        HASH_DELETE(hh, swarm->streams, stream);
        conn->n_messages--;
    }
    leave_conn(swarm, stream);
    stream->choked = false;
    stream->conn = NULL;
}

void dbr_stream_destroy(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    unlink_stream(swarm, stream);
    free_stream(stream);
}

void dbr_stream_drop(struct dbr_swarm *swarm, struct dbr_stream *stream, int status)
{
    struct dbr_conn *conn = stream->conn;
    if (stream->kind != DBR_STREAM_MESSAGES) {
        dbr_stream_destroy(swarm, stream);
    } else {
        unlink_stream(swarm, stream);
        dbr_buf_finish(&stream->out);
        dbr_pending_event_cancel(&stream->writable);
        stream->status = status;
        dbr_pending_event_push(&swarm->pending_events, &stream->closed);
    }
    dbr_conn_touch(swarm, conn); /* the connection may be idle now */
}

void dbr_stream_abort(struct dbr_swarm *swarm, struct dbr_stream *stream, int status)
{
    dbr_session_reset(stream->conn->session, stream->raw);
    dbr_stream_drop(swarm, stream, status);
}

/* ---- Events of the session ------------------------------------------------- */

static void take_data(struct dbr_swarm *swarm, struct dbr_stream *stream,
                      debros_bytes bytes)
{
    /* Read this before the handlers run, because they may end the stream or the
     * connection. */
    struct dbr_session *session = stream->conn->session;
    uint32_t raw = stream->raw;
    struct dbr_conn *conn = stream->conn;
    size_t len = bytes.len;
    switch (stream->kind) {
    case DBR_STREAM_MESSAGES:
        dbr_stream_message_data(swarm, stream, bytes);
        break;
    case DBR_STREAM_IDENTIFY_ASK:
    case DBR_STREAM_IDENTIFY_PUSHED:
        dbr_identify_client_data(swarm, stream, bytes);
        break;
    case DBR_STREAM_PING_ASK:
        dbr_ping_answered(swarm, stream, bytes);
        break;
    case DBR_STREAM_PING_ECHO:
        dbr_ping_echo(swarm, stream, bytes);
        break;
    case DBR_STREAM_IDENTIFY_ANSWER:
    case DBR_STREAM_IDENTIFY_PUSH:
        break; /* the peer sends nothing on this stream */
    case DBR_STREAM_RELAY:
    case DBR_STREAM_MIGRATION:
    case DBR_STREAM_PUNCH:
        dbr_unreachable();
    }
    if (conn->state == DBR_CONN_SECURED) {
        dbr_session_consume(session, raw, len);
    }
}

static void end_input(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    switch (stream->kind) {
    case DBR_STREAM_MESSAGES:
        dbr_stream_message_end(swarm, stream);
        break;
    case DBR_STREAM_IDENTIFY_ASK:
    case DBR_STREAM_IDENTIFY_PUSHED:
        dbr_identify_client_end(swarm, stream);
        break;
    case DBR_STREAM_PING_ASK:
        dbr_stream_finish(swarm, stream);
        dbr_ping_lost(swarm, stream, false);
        break;
    case DBR_STREAM_PING_ECHO:
        dbr_stream_finish(swarm, stream);
        break;
    case DBR_STREAM_IDENTIFY_ANSWER:
    case DBR_STREAM_IDENTIFY_PUSH:
        break; /* the peer may end its side at once */
    case DBR_STREAM_RELAY:
    case DBR_STREAM_MIGRATION:
    case DBR_STREAM_PUNCH:
        dbr_unreachable();
    }
}

/* The session has removed the stream. */
static void lose_stream(struct dbr_swarm *swarm, struct dbr_stream *stream,
                        enum dbr_session_event_type type, int status, const char *why)
{
    if (stream->kind == DBR_STREAM_IDENTIFY_ASK ||
        stream->kind == DBR_STREAM_IDENTIFY_PUSHED) {
        dbr_identify_client_lost(swarm, stream, why);
    } else if (stream->kind == DBR_STREAM_IDENTIFY_PUSH) {
        dbr_identify_server_pushed(swarm, stream);
    } else if (stream->kind == DBR_STREAM_PING_ASK) {
        dbr_ping_lost(swarm, stream, type == DBR_SESSION_REFUSED);
    }
    dbr_stream_drop(swarm, stream, status);
}

void dbr_stream_event(struct dbr_swarm *swarm, struct dbr_stream *stream,
                      const struct dbr_session_event *event)
{
    struct dbr_session_event rest;
    if (stream->kind == DBR_STREAM_RELAY) {
        dbr_relay_stream_event(swarm, stream, event);
        return;
    }
    if (stream->kind == DBR_STREAM_PUNCH) {
        dbr_punch_event(swarm, stream, event);
        return;
    }
    if (stream->kind == DBR_STREAM_MIGRATION ||
        dbr_migration_is_running(stream->migration)) {
        rest = *event;
        if (dbr_migration_event(swarm, stream, &rest)) {
            return;
        }
        event = &rest;
    }
    switch (event->type) {
    case DBR_SESSION_DATA:
        take_data(swarm, stream, event->data);
        break;
    case DBR_SESSION_WRITABLE:
        if (!dbr_stream_pump(swarm, stream)) {
            dbr_stream_abort(swarm, stream, DEBROS_ECANCELED);
        }
        break;
    case DBR_SESSION_FINISHED:
        end_input(swarm, stream);
        break;
    case DBR_SESSION_OPENED:
        stream->confirmed = true;
        break;
    case DBR_SESSION_REFUSED:
        lose_stream(swarm, stream, event->type, DEBROS_EPROTO,
                    "the peer does not speak it");
        break;
    case DBR_SESSION_RESET:
        /* Many implementations reset a stream when data follows a proposal that they
         * refuse; the refusal itself may be lost then. */
        lose_stream(swarm, stream, event->type,
                    stream->confirmed ? DEBROS_ECANCELED : DEBROS_EPROTO,
                    "the peer reset the stream");
        break;
    case DBR_SESSION_CLOSED:
        lose_stream(swarm, stream, event->type, 0, "the stream ended");
        break;
    default:
        break;
    }
}
