/* Streams that a peer opens. */
#include "internal.h"

#include "base/failpoint.h"
#include "base/logger.h"

static bool is_named(debros_bytes protocol, const char *id)
{
    return dbr_bytes_equal(protocol, dbr_bytes_str(id));
}

/* Finds the protocol, if the peer may open it. False: refuse the stream. */
static bool find_protocol(const struct dbr_swarm *swarm, const struct dbr_conn *conn,
                          debros_bytes name, enum dbr_stream_kind *kind, uint32_t *index)
{
    static const struct {
        const char *id;
        enum dbr_stream_kind kind;
    } stock[DBR_IDENTIFY_STOCK] = {
        {DBR_IDENTIFY_ID, DBR_STREAM_IDENTIFY_ANSWER},
        {DBR_PING_ID, DBR_STREAM_PING_ECHO},
        {DBR_IDENTIFY_PUSH_ID, DBR_STREAM_IDENTIFY_PUSHED},
    };
    *index = 0;
    for (size_t i = 0; i < DBR_COUNT(stock); i++) {
        if (is_named(name, stock[i].id)) {
            *kind = stock[i].kind;
            return true;
        }
    }
    *kind = DBR_STREAM_MESSAGES;
    while (*index < swarm->n_protocols && !is_named(name, swarm->protocols[*index].id)) {
        (*index)++;
    }
    return *index < swarm->n_protocols && !swarm->hidden[*index] &&
           conn->peer->cls >= swarm->protocols[*index].min_class;
}

/* The streams of a peer outside the cluster are limited over all its connections. For
 * clients and members the limit is for each connection, because many processes may use
 * the same key. */
static bool have_room(const struct dbr_swarm *swarm, const struct dbr_conn *conn,
                      uint32_t slot)
{
    bool is_known = dbr_peer_is_known(conn->peer);
    struct dbr_list *item;
    struct dbr_list *tmp;
    uint32_t same = 0;
    uint32_t all = 0;
    DBR_LIST_FOREACH(item, tmp, &conn->peer->conns)
    {
        const struct dbr_conn *other = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        if (is_known && other != conn) {
            continue;
        }
        same += other->n_in[slot];
        for (size_t i = 0; i < DBR_COUNT(other->n_in); i++) {
            all += other->n_in[i];
        }
    }
    return same < swarm->limits.streams_per_protocol &&
           all < swarm->limits.stack.streams_in;
}

static void refuse_crowd(struct dbr_swarm *swarm, struct dbr_conn *conn,
                         debros_bytes protocol, uint32_t raw)
{
    char text[DBR_PEER_ID_TEXT_SIZE];
    swarm->stats.streams_refused++;
    dbr_peer_id_text(&conn->peer->id, text);
    dbr_log_peer(swarm->logger, DEBROS_LOG_WARN, DBR_SWARM_MODULE, text,
                 "a stream of %.*s from %s refused: it has %u of them open, or %u in all",
                 (int)protocol.len, (const char *)protocol.data, text,
                 swarm->limits.streams_per_protocol, swarm->limits.stack.streams_in);
    dbr_session_reset(conn->session, raw);
}

void dbr_conn_incoming(struct dbr_swarm *swarm, struct dbr_conn *conn,
                       const struct dbr_session_event *event)
{
    DBR_FAILPOINT("swarm.conn_incoming.conn_incoming");
    enum dbr_stream_kind kind;
    uint32_t protocol;
    if (dbr_relay_stream_incoming(swarm, conn, event) ||
        dbr_migration_incoming(swarm, conn, event) ||
        dbr_punch_incoming(swarm, conn, event)) {
        return;
    }
    if (!find_protocol(swarm, conn, event->protocol, &kind, &protocol)) {
        dbr_session_refuse(conn->session, event->stream);
        return;
    }
    uint32_t slot = dbr_stream_slot(kind, protocol);
    if (!have_room(swarm, conn, slot)) {
        refuse_crowd(swarm, conn, event->protocol, event->stream);
        return;
    }
    struct dbr_stream *stream =
        dbr_stream_create(swarm, conn, event->stream, kind, protocol);
    if (stream == NULL) {
        dbr_session_refuse(conn->session, event->stream);
        return;
    }
    dbr_session_accept(conn->session, event->stream);
    stream->inbound = true;
    conn->n_in[slot]++;
    stream->confirmed = true;
    if (kind == DBR_STREAM_PING_ECHO) {
        dbr_session_urge(conn->session, event->stream);
    } else if (kind == DBR_STREAM_IDENTIFY_ANSWER) {
        dbr_identify_server_answer(swarm, stream);
    } else if (kind == DBR_STREAM_IDENTIFY_PUSHED) {
        dbr_identify_client_pushed(swarm, stream);
    } else if (kind == DBR_STREAM_MESSAGES) {
        dbr_pending_event_push(&swarm->pending_events, &stream->opened);
    }
}
