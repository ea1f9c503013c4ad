#include "swarm/relay/relay.h"

#include "base/logger.h"
#include "swarm/internal.h"

static struct dbr_stream *hop_of(struct dbr_stream *stream)
{
    return stream->relay.protocol == DBR_RELAY_HOP ? stream : stream->other;
}

/* Returns the other stream. */
static struct dbr_stream *separate(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_stream *other = stream->other;
    dbr_list_remove(&hop_of(stream)->relay.in_relay);
    swarm->stats.relaying--;
    stream->other = other->other = NULL;
    return other;
}

static bool refuse(struct dbr_swarm *swarm, struct dbr_stream *hop, uint32_t status)
{
    swarm->stats.relay_full += status == DBR_RELAY_RESOURCE_LIMIT_EXCEEDED;
    return dbr_relay_stream_answer(swarm, hop, status);
}

/* ---- A new circuit --------------------------------------------------------- */

bool dbr_relay_connect(struct dbr_swarm *swarm, struct dbr_stream *hop,
                       const struct dbr_peer_id *target)
{
    const struct dbr_peer *peer = dbr_peers_find(&swarm->peers, target);
    if (peer == NULL || peer->cls != DBR_PEER_MEMBER || peer == hop->conn->peer) {
        return refuse(swarm, hop, DBR_RELAY_PERMISSION_DENIED);
    }
    struct dbr_conn *conn = dbr_conn_of(peer);
    if (conn == NULL || !dbr_relay_may_carry(swarm, conn) || conn->gone ||
        conn->stopping) {
        return refuse(swarm, hop, DBR_RELAY_NO_RESERVATION);
    }
    struct dbr_stream *stop =
        swarm->stats.relaying < swarm->limits.circuits
            ? dbr_relay_stream_open(swarm, conn, DBR_RELAY_STOP, &hop->peer)
            : NULL;
    if (stop == NULL) {
        return refuse(swarm, hop, DBR_RELAY_RESOURCE_LIMIT_EXCEEDED);
    }
    hop->relay.phase = DBR_RELAY_WAITING;
    hop->other = stop;
    stop->other = hop;
    dbr_list_push_back(&swarm->relay.circuits, &hop->relay.in_relay);
    swarm->stats.relaying++;
    return true;
}

bool dbr_relay_answered(struct dbr_swarm *swarm, struct dbr_stream *stop, uint32_t status)
{
    if (status == DBR_RELAY_OK) {
        stop->relay.phase = DBR_RELAY_OPEN;
        swarm->stats.relayed++;
        return dbr_relay_stream_answer(swarm, stop->other, status);
    }
    (void)refuse(swarm, separate(swarm, stop),
                 status == DBR_RELAY_PERMISSION_DENIED ? status
                                                       : DBR_RELAY_CONNECTION_FAILED);
    dbr_stream_abort(swarm, stop, 0);
    return false;
}

void dbr_relay_lost(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    if (stream->other == NULL) {
        return;
    }
    struct dbr_stream *other = separate(swarm, stream);
    if (other->relay.phase != DBR_RELAY_WAITING) {
        dbr_stream_abort(swarm, other, 0);
    } else {
        /* A target that refuses the protocol is alive, but has an older version. */
        (void)refuse(swarm, other,
                     stream->conn->is_ending ? DBR_RELAY_NO_RESERVATION
                                             : DBR_RELAY_CONNECTION_FAILED);
    }
}

bool dbr_swarm_carries(const struct dbr_swarm *swarm, const struct dbr_peer_id *a,
                       const struct dbr_peer_id *b)
{
    const struct dbr_list *circuits = &swarm->relay.circuits;
    for (struct dbr_list *item = circuits->next; item != circuits; item = item->next) {
        struct dbr_stream *hop = DBR_LIST_ENTRY(item, struct dbr_stream, relay.in_relay);
        const struct dbr_peer_id *target = &hop->other->peer;
        if ((dbr_peer_id_equal(&hop->peer, a) && dbr_peer_id_equal(target, b)) ||
            (dbr_peer_id_equal(&hop->peer, b) && dbr_peer_id_equal(target, a))) {
            return true;
        }
    }
    return false;
}

/* ---- Memory ---------------------------------------------------------------- */

static size_t waiting_for(const struct dbr_stream *to)
{
    return to->out.len - to->out_pos + dbr_session_queued(to->conn->session, to->raw);
}

/* Sets `held` to the exact number. Returns the circuit with the most bytes. */
static struct dbr_stream *count_held(struct dbr_relay *relay)
{
    struct dbr_stream *fullest = NULL;
    size_t most = 0;
    relay->held = 0;
    for (struct dbr_list *item = relay->circuits.next; item != &relay->circuits;
         item = item->next) {
        struct dbr_stream *hop = DBR_LIST_ENTRY(item, struct dbr_stream, relay.in_relay);
        size_t held = waiting_for(hop) + waiting_for(hop->other);
        relay->held += held;
        if (held > most) {
            most = held;
            fullest = hop;
        }
    }
    return fullest;
}

/* It leaves a quarter of the limit free, so that the next count is far away. */
static void make_room(struct dbr_swarm *swarm)
{
    size_t limit = swarm->limits.relay_memory;
    struct dbr_stream *hop = count_held(&swarm->relay);
    while (swarm->relay.held > limit - limit / 4) {
        char source[DBR_PEER_ID_TEXT_SIZE];
        char target[DBR_PEER_ID_TEXT_SIZE];
        dbr_log(swarm->logger, DEBROS_LOG_WARN, DBR_SWARM_MODULE,
                "the circuit between %s and %s was reset: %zu bytes wait in this relay, "
                "because members send faster than others read",
                dbr_peer_id_text(&hop->peer, source),
                dbr_peer_id_text(&hop->other->peer, target), swarm->relay.held);
        swarm->stats.relay_full++;
        dbr_stream_abort(swarm, hop, DEBROS_ELIMIT);
        hop = count_held(&swarm->relay);
    }
}

/* ---- Bytes ----------------------------------------------------------------- */

static void consume(struct dbr_swarm *swarm, struct dbr_stream *from, size_t len)
{
    dbr_session_consume(from->conn->session, from->raw, len);
    dbr_conn_touch(swarm, from->conn);
}

void dbr_relay_pump(struct dbr_swarm *swarm, struct dbr_stream *to)
{
    size_t before = to->out.len - to->out_pos;
    dbr_conn_touch(swarm, to->conn);
    if (!dbr_stream_pump(swarm, to)) {
        dbr_stream_abort(swarm, to, DEBROS_ECANCELED);
        return;
    }
    dbr_buf_consume(&to->out, to->out_pos);
    to->out_pos = 0;
    consume(swarm, to->other, before - to->out.len);
}

void dbr_relay_forward(struct dbr_swarm *swarm, struct dbr_stream *from,
                       debros_bytes data)
{
    struct dbr_stream *to = from->other;
    swarm->stats.relayed_bytes += data.len;
    swarm->relay.held += data.len;
    if (to->out.len == 0 && dbr_session_send(to->conn->session, to->raw, data) == 0) {
        dbr_conn_touch(swarm, to->conn);
        consume(swarm, from, data.len);
    } else {
        dbr_buf_add(&to->out, data.data, data.len);
        if (to->out.failed) {
            dbr_stream_abort(swarm, to, DEBROS_ENOMEM);
        } else {
            dbr_relay_pump(swarm, to);
        }
    }
    if (swarm->relay.held > swarm->limits.relay_memory) {
        make_room(swarm);
    }
}
