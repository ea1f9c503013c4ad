/* Limits the memory for data that waits in streams, for each peer and for all
 * together. */
#include "internal.h"
#include "stream.h"

/* Counts only what a peer can cause: not answers to our own requests, nor protocols that
 * only members may use. */
static bool is_counted(const struct dbr_swarm *swarm, const struct dbr_stream *stream)
{
    return stream->kind == DBR_STREAM_MESSAGES &&
           swarm->protocols[stream->protocol].min_class != DBR_PEER_MEMBER;
}

/* The part of limits.memory that this peer may use. Peers outside the cluster leave half
 * of it to members and clients. */
static size_t memory_for(const struct dbr_swarm *swarm, const struct dbr_peer *peer)
{
    size_t all = swarm->limits.memory;
    return dbr_peer_is_known(peer) ? all : all - all / 2;
}

/* So that a few tenants with large messages cannot stop all others. The small messages of
 * all connections together exceed limits.memory by at most a sixteenth. */
static bool is_small(const struct dbr_swarm *swarm, const struct dbr_conn *conn,
                     size_t size)
{
    size_t most = swarm->limits.memory / 16 / swarm->limits.connections;
    return dbr_peer_is_known(conn->peer) && size <= most &&
           conn->queued + conn->partial <= most - size;
}

/* Streams that were stopped check again whether there is room. */
static void wake_choked(struct dbr_swarm *swarm)
{
    struct dbr_conn *conn;
    struct dbr_conn *tmp;
    swarm->memory_wanted = 0;
    HASH_ITER(hh, swarm->conns, conn, tmp)
    {
        if (conn->n_choked > 0) {
            dbr_conn_touch(swarm, conn);
        }
    }
}

void dbr_stream_hold(struct dbr_swarm *swarm, struct dbr_stream *stream, size_t queued,
                     size_t partial)
{
    struct dbr_conn *conn = stream->conn;
    swarm->held = swarm->held - stream->queued - stream->partial + queued + partial;
    conn->queued = conn->queued - stream->queued + queued;
    conn->partial = conn->partial - stream->partial + partial;
    stream->queued = queued;
    stream->partial = partial;
    if (swarm->held < swarm->memory_wanted) {
        wake_choked(swarm);
    }
}

void dbr_stream_hold_wire(struct dbr_swarm *swarm, size_t before, size_t bytes)
{
    swarm->held = swarm->held - before + bytes;
    if (swarm->held < swarm->memory_wanted) {
        wake_choked(swarm);
    }
}

/* No stream sees data that is out of order, so no stream can refuse it. The connections
 * that stay have together at most another quarter of limits.memory. */
bool dbr_stream_met_limit_wire(const struct dbr_swarm *swarm, const struct dbr_conn *conn,
                               size_t bytes)
{
    return !dbr_peer_is_known(conn->peer) &&
           swarm->held > memory_for(swarm, conn->peer) &&
           bytes > swarm->limits.memory / 4 / swarm->limits.connections;
}

uint64_t *dbr_stream_met_limit(struct dbr_swarm *swarm, const struct dbr_stream *stream,
                               size_t size)
{
    if (!is_counted(swarm, stream)) {
        return NULL;
    }
    if (stream->conn->queued >= swarm->limits.peer_memory) {
        return &swarm->stats.peer_memory;
    }
    size_t most = memory_for(swarm, stream->conn->peer);
    if (swarm->held < most || is_small(swarm, stream->conn, size)) {
        return NULL;
    }
    if (swarm->memory_wanted < most) {
        swarm->memory_wanted = most;
    }
    return &swarm->stats.memory;
}

uint64_t *dbr_stream_met_limit_in(struct dbr_swarm *swarm,
                                  const struct dbr_stream *stream)
{
    if (stream->partial == 0) {
        return NULL; /* not counted */
    }
    if (stream->conn->partial > swarm->limits.peer_memory) {
        return &swarm->stats.peer_memory;
    }
    return swarm->held > memory_for(swarm, stream->conn->peer) &&
                   !is_small(swarm, stream->conn, 0)
               ? &swarm->stats.memory
               : NULL;
}

void dbr_stream_account(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_conn *conn = stream->conn;
    if (conn == NULL) {
        return;
    }
    bool waits = stream->out_pos < stream->out.len;
    conn->n_waiting = conn->n_waiting - stream->waits + waits;
    stream->waits = waits;
    if (is_counted(swarm, stream)) {
        dbr_stream_hold(swarm, stream, stream->out.len - stream->out_pos,
                        stream->inbound ? stream->in.len - stream->in_pos : 0);
    }
}
