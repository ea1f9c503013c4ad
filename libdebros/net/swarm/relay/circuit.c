#include "swarm/relay/circuit.h"

#include <stdio.h>

#include "swarm/internal.h"

/* /p2p/RELAY/p2p-circuit. It is only for people: no node stores or dials it. */
static struct dbr_multiaddr address_of(const struct dbr_peer_id *relay)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    char text[DBR_MULTIADDR_TEXT_SIZE];
    struct dbr_multiaddr addr = {0};
    snprintf(text, sizeof(text), "/p2p/%s/p2p-circuit", dbr_peer_id_text(relay, id));
    return dbr_multiaddr_parse(&addr, text, NULL) == 0 ? addr : (struct dbr_multiaddr){0};
}

/* NULL: out of memory. */
static struct dbr_conn *create(struct dbr_swarm *swarm, struct dbr_stream *stream,
                               const struct dbr_peer_id *peer)
{
    struct dbr_multiaddr remote = address_of(&stream->peer);
    struct dbr_conn *conn =
        dbr_conn_create(swarm, swarm->next_conn, !stream->relay.is_ours, &remote);
    if (conn == NULL) {
        return NULL;
    }
    swarm->next_conn += 2;
    dbr_conn_set_state(swarm, conn, DBR_CONN_CLOSING); /* it counts as another kind */
    conn->route = (struct dbr_route){.kind = DBR_CONN_CIRCUIT, .relay = stream->peer};
    dbr_conn_set_state(swarm, conn, DBR_CONN_DIALING);
    conn->expected = *peer;
    conn->pipe = stream;
    stream->relay.circuit = conn;
    stream->conn->n_carried++;
    return conn;
}

struct dbr_conn *dbr_circuit_dial(struct dbr_swarm *swarm, struct dbr_conn *carrier,
                                  const struct dbr_peer_id *target)
{
    struct dbr_stream *hop = dbr_relay_stream_open(swarm, carrier, DBR_RELAY_HOP, target);
    struct dbr_conn *conn = hop != NULL ? create(swarm, hop, target) : NULL;
    if (hop != NULL && conn == NULL) {
        dbr_stream_abort(swarm, hop, DEBROS_ENOMEM);
    }
    swarm->stats.circuits_asked += conn != NULL;
    return conn;
}

bool dbr_circuit_answered(struct dbr_swarm *swarm, struct dbr_stream *hop,
                          uint32_t status, const struct dbr_multiaddr *seen_at)
{
    struct dbr_conn *conn = hop->relay.circuit;
    if (status == DBR_RELAY_OK && conn->state == DBR_CONN_DIALING) {
        hop->relay.phase = DBR_RELAY_OPEN;
        dbr_punch_prepare(swarm, conn, seen_at);
        dbr_swarm_start_stack(swarm, conn);
        return true;
    }
    bool is_alive = status == DBR_RELAY_RESOURCE_LIMIT_EXCEEDED ||
                    status == DBR_RELAY_CONNECTION_FAILED;
    dbr_conn_end(swarm, conn, DBR_CONN_DEAD,
                 is_alive ? DEBROS_ELIMIT : DEBROS_EUNREACHABLE, "%s",
                 dbr_relay_status_words(status));
    dbr_stream_abort(swarm, hop, 0);
    return false;
}

bool dbr_circuit_accept(struct dbr_swarm *swarm, struct dbr_stream *stop,
                        const struct dbr_peer_id *source,
                        const struct dbr_multiaddr *seen_at)
{
    const struct dbr_peer *peer = dbr_peers_find(&swarm->peers, source);
    if (peer == NULL || peer->cls != DBR_PEER_MEMBER || peer == stop->conn->peer) {
        return dbr_relay_stream_answer(swarm, stop, DBR_RELAY_PERMISSION_DENIED);
    }
    struct dbr_conn *conn = create(swarm, stop, source);
    if (conn == NULL) {
        return dbr_relay_stream_answer(swarm, stop, DBR_RELAY_CONNECTION_FAILED);
    }
    dbr_punch_prepare(swarm, conn, seen_at);
    dbr_swarm_start_stack(swarm, conn);
    return dbr_relay_stream_answer(swarm, stop, DBR_RELAY_OK);
}

/* A second circuit means that one of the ends has given up a quiet first one. */
static bool is_lost(const struct dbr_swarm *swarm, const struct dbr_conn *older,
                    const struct dbr_conn *newer)
{
    bool is_quiet = swarm->now - older->received_at >= DBR_CIRCUIT_SILENT_MS;
    return dbr_conn_is_circuit(older) &&
           (dbr_circuit_is_silent(older) || (is_quiet && dbr_conn_is_circuit(newer)));
}

/* The peer asks for a circuit when it has lost its connections. This node may not have
 * noticed that, and would prefer a dead direct connection. */
void dbr_circuit_check_older(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_list *head = &conn->peer->conns;
    dbr_time until = dbr_time_add(swarm->now, DBR_CIRCUIT_SILENT_MS);
    for (struct dbr_list *item = head->next; item != head; item = item->next) {
        struct dbr_conn *older = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        if (older == conn || !(dbr_conn_is_circuit(conn) || dbr_conn_is_circuit(older))) {
            continue;
        }
        older->answer_by = is_lost(swarm, older, conn)
                               ? swarm->now
                               : dbr_time_min(older->answer_by, until);
        (void)dbr_ping_await(swarm, older, older->pinger.n_started + 1);
        dbr_conn_touch(swarm, older);
        conn->retire_at = dbr_time_add(until, DBR_CONN_RETIRE_MS);
    }
}

/* ---- Bytes ----------------------------------------------------------------- */

void dbr_circuit_recv(struct dbr_swarm *swarm, struct dbr_stream *stream,
                      debros_bytes data)
{
    dbr_conn_recv(swarm, stream->relay.circuit, data);
    dbr_session_consume(stream->conn->session, stream->raw, data.len);
    swarm->fed = stream->relay.circuit;
}

void dbr_circuit_write(struct dbr_swarm *swarm, struct dbr_conn *conn,
                       struct dbr_buf *out)
{
    struct dbr_stream *pipe = conn->pipe;
    while (out->len > 0) {
        size_t len = out->len < DBR_STREAM_CHUNK ? out->len : DBR_STREAM_CHUNK;
        int err =
            dbr_session_send(pipe->conn->session, pipe->raw, dbr_bytes(out->data, len));
        if (err != 0) {
            if (err != DEBROS_EBUSY) {
                dbr_stream_abort(swarm, pipe, err);
            }
            return;
        }
        dbr_buf_consume(out, len);
        dbr_conn_touch(swarm, pipe->conn);
        dbr_conn_touch(swarm, conn); /* its session can have more */
    }
    dbr_buf_finish(out); /* an idle circuit keeps no memory */
}

/* ---- The end --------------------------------------------------------------- */

static void separate(struct dbr_conn *conn)
{
    conn->pipe->conn->n_carried--;
    conn->pipe->relay.circuit = NULL;
    conn->pipe->relay.phase = DBR_RELAY_OVER;
    conn->pipe = NULL;
}

void dbr_circuit_lost(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_conn *conn = stream->relay.circuit;
    if (conn != NULL) {
        separate(conn);
        conn->gone = true; /* see dbr_conn_flush() */
        dbr_conn_touch(swarm, conn);
    }
}

void dbr_circuit_release(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_stream *pipe = conn->pipe;
    swarm->fed = swarm->fed != conn ? swarm->fed : NULL;
    if (pipe == NULL) {
        return;
    }
    separate(conn);
    if (conn->session != NULL) { /* a polite end, whose last bytes must arrive */
        dbr_session_finish(pipe->conn->session, pipe->raw);
        dbr_conn_touch(swarm, pipe->conn);
    } else {
        dbr_stream_abort(swarm, pipe, 0);
    }
}

/* ---- Silence --------------------------------------------------------------- */

bool dbr_circuit_is_silent(const struct dbr_conn *conn)
{
    return conn->is_silent || conn->pipe == NULL || conn->pipe->conn->is_mute;
}

static dbr_time carrier_deadline(const struct dbr_conn *conn)
{
    const struct dbr_pinger *pinger = &conn->pinger;
    if (conn->n_carried == 0 || pinger->refused) {
        return DBR_TIME_NEVER;
    }
    dbr_time since =
        pinger->tried_at > conn->received_at ? pinger->tried_at : conn->received_at;
    if (!pinger->waiting) {
        return dbr_time_add(since, DBR_CIRCUIT_QUIET_MS);
    }
    return conn->is_mute ? DBR_TIME_NEVER : dbr_time_add(since, DBR_CIRCUIT_SILENT_MS);
}

dbr_time dbr_circuit_deadline(const struct dbr_conn *conn)
{
    return dbr_time_min(conn->answer_by, carrier_deadline(conn));
}

/* The relay may only be slow, so nothing is closed before another way works. If the
 * router of this node has forgotten the connection, a new one with the same relay
 * helps. */
static void look_for_other_ways(struct dbr_swarm *swarm, struct dbr_conn *carrier)
{
    carrier->is_mute = true;
    dbr_stall_probe(swarm, carrier);
    for (struct dbr_stream *s = carrier->streams; s != NULL; s = s->in_conn.next) {
        if (s->relay.circuit != NULL && s->relay.circuit->peer != NULL) {
            dbr_relay_search_start(swarm, s->relay.circuit->peer, 0);
        }
    }
}

void dbr_circuit_expire(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (swarm->now >= conn->answer_by) {
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ETIMEDOUT,
                     "the peer answers only on a new connection");
    } else if (swarm->now < carrier_deadline(conn)) {
        return;
    } else if (conn->pinger.waiting) {
        look_for_other_ways(swarm, conn);
    } else {
        (void)dbr_ping_await(swarm, conn, conn->pinger.n_started + 1);
    }
}
