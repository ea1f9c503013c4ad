#include "swarm/identify/client.h"

#include "base/logger.h"
#include "base/reader.h"
#include "swarm/identify/peer_record.h"
#include "swarm/internal.h"

static struct dbr_identify_exchange *of(const struct dbr_stream *stream)
{
    struct dbr_conn *conn = stream->conn;
    struct dbr_identify_exchange *exchange =
        stream->kind == DBR_STREAM_IDENTIFY_ASK ? &conn->asked : &conn->pushed;
    return exchange->stream == stream ? exchange : NULL;
}

static void begin_exchange(struct dbr_swarm *swarm,
                           struct dbr_identify_exchange *exchange,
                           struct dbr_stream *stream)
{
    exchange->stream = stream;
    exchange->at = dbr_time_add(swarm->now, DBR_IDENTIFY_MS);
}

void dbr_identify_client_ask(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    uint32_t raw;
    conn->order = ++swarm->last_order;
    int err =
        dbr_session_open(conn->session, &raw, dbr_bytes_str(DBR_IDENTIFY_ID), swarm->now);
    if (err != 0) {
        return;
    }
    struct dbr_stream *stream =
        dbr_stream_create(swarm, conn, raw, DBR_STREAM_IDENTIFY_ASK, 0);
    if (stream == NULL) {
        dbr_session_reset(conn->session, raw);
    }
    begin_exchange(swarm, &conn->asked, stream);
    dbr_conn_touch(swarm, conn);
}

/* Stops reading this stream and drops what it has brought so far. */
static void give_up(struct dbr_swarm *swarm, struct dbr_conn *conn,
                    struct dbr_identify_exchange *exchange, const char *why)
{
    char text[DBR_PEER_ID_TEXT_SIZE];
    dbr_peer_id_text(&conn->peer->id, text);
    dbr_log_peer(swarm->logger, DEBROS_LOG_DEBUG, DBR_SWARM_MODULE, text,
                 "identify%s of %s failed: %s", exchange != &conn->asked ? " push" : "",
                 text, why);
    exchange->stream = NULL;
    dbr_identify_info_finish(&exchange->info);
}

/* Each push contains everything, so only the latest one counts. */
void dbr_identify_client_pushed(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_conn *conn = stream->conn;
    struct dbr_stream *earlier = conn->pushed.stream;
    if (earlier != NULL) {
        give_up(swarm, conn, &conn->pushed, "the peer has started another one");
        dbr_stream_abort(swarm, earlier, DEBROS_ECANCELED);
    }
    begin_exchange(swarm, &conn->pushed, stream);
    dbr_conn_touch(swarm, conn);
}

/* ---- The whole answer ------------------------------------------------------ */

static void refuse_record(struct dbr_swarm *swarm, const struct dbr_peer *peer,
                          struct dbr_identify_info *info, const char *why)
{
    char text[DBR_PEER_ID_TEXT_SIZE];
    swarm->stats.records_refused++;
    dbr_peer_id_text(&peer->id, text);
    dbr_log_peer(swarm->logger, DEBROS_LOG_WARN, DBR_SWARM_MODULE, text,
                 "the signed peer record that %s sent is ignored: %s", text, why);
    info->record = dbr_bytes(NULL, 0);
}

/* A record is accepted when its key, its peer id and the peer of the connection match,
 * and when it is not older than the stored one. Its addresses then replace the peer's
 * addresses. Returns whether it is accepted. */
static bool check_record(struct dbr_swarm *swarm, const struct dbr_peer *peer,
                         struct dbr_identify_info *info)
{
    struct dbr_peer_record record;
    if (info->record.len == 0) {
        return false;
    }
    int err = dbr_peer_record_open(&record, &info->arena, info->record);
    if (err == 0 && !dbr_peer_id_equal(&record.peer, &peer->id)) {
        refuse_record(swarm, peer, info, "it belongs to another peer");
    } else if (err == 0 && record.seq < peer->info.record_seq) {
        (void)dbr_identify_inherit_record(info, &peer->info);
    } else if (err == 0) {
        info->record_seq = record.seq;
        info->addrs = record.addrs;
        info->n_addrs = record.n_addrs;
        return true;
    } else {
        refuse_record(swarm, peer, info,
                      err == DEBROS_EAUTH ? "its signature or key is not valid"
                                          : debros_strerror(err));
    }
    return false;
}

static void believe(struct dbr_swarm *swarm, struct dbr_conn *conn,
                    struct dbr_identify_exchange *exchange)
{
    struct dbr_peer *peer = conn->peer;
    /* An earlier connection can be from the peer's life before a restart. But if both
     * have dialed, it can also be the one that stays. The record tells which it is. */
    bool is_current =
        check_record(swarm, peer, &exchange->info) && peer->info.record_seq != 0;
    if (conn->order < peer->info_order && !is_current) {
        give_up(swarm, conn, exchange, "a later connection has told more");
        return;
    }
    if (exchange != &conn->asked) {
        swarm->stats.pushes++;
        if (dbr_identify_inherit(&exchange->info, &peer->info) != 0) {
            give_up(swarm, conn, exchange, "out of memory");
            return;
        }
    }
    if (dbr_conn_is_circuit(conn)) {
        exchange->info.observed =
            (struct dbr_multiaddr){0}; /* the peer sees no address */
    }
    if (conn->inbound && conn->punch_role == DBR_PUNCH_NONE &&
        (peer->cls >= DBR_PEER_CLIENT || swarm->open) &&
        exchange->info.observed.len > 0 &&
        dbr_observed_add(&swarm->observed, &exchange->info.observed, &conn->remote,
                         swarm->now)) {
        dbr_identify_server_moved(swarm);
    }
    dbr_peer_set_info(peer, &exchange->info);
    peer->info_order = conn->order;
    dbr_identify_server_seen(swarm, peer);
    dbr_peer_store_write_identified(swarm, conn);
    dbr_pending_event_push(&swarm->pending_events, &peer->identified);
    dbr_identify_server_identified(swarm, conn);
    dbr_relay_search_identified(swarm, conn);
}

static uint64_t push_every_us(const struct dbr_swarm *swarm)
{
    return (uint64_t)swarm->limits.push_every_ms * 1000;
}

/* Signatures are checked, and others are told, only at limited intervals. Of the pushes
 * in between, only the last one is used, later. */
static bool is_early(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_token_bucket *pushes = &conn->peer->pushes;
    uint32_t burst = swarm->limits.push_burst;
    if (dbr_token_bucket_take(pushes, burst, push_every_us(swarm), swarm->now)) {
        return false;
    }
    conn->late.at =
        dbr_token_bucket_next(pushes, burst, push_every_us(swarm), swarm->now);
    return true;
}

static void complete_push(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_identify_exchange *pushed = &conn->pushed;
    struct dbr_identify_exchange *late = &conn->late;
    if (late->info.n_messages > 0 &&
        dbr_identify_inherit(&pushed->info, &late->info) != 0) {
        give_up(swarm, conn, pushed, "out of memory");
        return;
    }
    dbr_identify_info_finish(&late->info);
    if (is_early(swarm, conn)) {
        swarm->stats.pushes_late++;
        dbr_identify_shrink(&pushed->info);
        late->info = pushed->info;
        dbr_identify_info_init(&pushed->info);
        dbr_conn_touch(swarm, conn);
    } else {
        believe(swarm, conn, pushed);
    }
}

static void complete(struct dbr_swarm *swarm, struct dbr_conn *conn,
                     struct dbr_identify_exchange *exchange)
{
    exchange->stream = NULL;
    if (exchange == &conn->pushed) {
        complete_push(swarm, conn);
    } else {
        believe(swarm, conn, exchange);
    }
}

/* False: the key is not the one that the Noise handshake has proven, and the connection
 * is closed. */
static bool check_key(struct dbr_swarm *swarm, struct dbr_conn *conn,
                      struct dbr_identify_exchange *exchange, int err)
{
    bool other = err == 0 && !dbr_peer_id_is_none(&exchange->info.key_peer) &&
                 !dbr_peer_id_equal(&exchange->info.key_peer, &conn->peer->id);
    if (err != DEBROS_EAUTH && !other) {
        return true;
    }
    exchange->stream = NULL;
    dbr_conn_end(swarm, conn, DBR_CONN_POLITELY, DEBROS_EAUTH,
                 "identify reports another key than the one of the connection");
    return false;
}

/* ---- Its messages ---------------------------------------------------------- */

void dbr_identify_client_data(struct dbr_swarm *swarm, struct dbr_stream *stream,
                              debros_bytes data)
{
    struct dbr_conn *conn = stream->conn;
    struct dbr_identify_exchange *exchange = of(stream);
    debros_bytes message;
    size_t used;
    int err = 1;
    if (exchange == NULL) {
        return;
    }
    dbr_buf_add(&stream->in, data.data, data.len);
    while (err > 0) {
        err = stream->in.failed
                  ? DEBROS_ENOMEM
                  : dbr_frame_decode(dbr_bytes(stream->in.data, stream->in.len),
                                     DBR_IDENTIFY_MESSAGE_MAX, &message, &used);
        if (err > 0) {
            err = dbr_identify_merge(&exchange->info, message);
            if (!check_key(swarm, conn, exchange, err)) {
                return;
            }
            err = err == 0 ? 1 : err;
        }
        if (err > 0) {
            dbr_buf_consume(&stream->in, used);
        }
    }
    if (err < 0) {
        give_up(swarm, conn, exchange, debros_strerror(err));
        dbr_stream_abort(swarm, stream, err);
    }
}

void dbr_identify_client_end(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_identify_exchange *exchange = of(stream);
    if (exchange == NULL) {
        return;
    }
    if (stream->in.len > 0 || exchange->info.n_messages == 0) {
        give_up(swarm, stream->conn, exchange, "the answer is incomplete");
    } else {
        complete(swarm, stream->conn, exchange);
    }
    dbr_stream_finish(swarm, stream);
}

void dbr_identify_client_lost(struct dbr_swarm *swarm, struct dbr_stream *stream,
                              const char *why)
{
    struct dbr_identify_exchange *exchange = of(stream);
    if (exchange != NULL) {
        give_up(swarm, stream->conn, exchange, why);
    }
}

/* ---- Time ------------------------------------------------------------------ */

dbr_time dbr_identify_client_deadline(const struct dbr_conn *conn)
{
    dbr_time asked = conn->asked.stream != NULL ? conn->asked.at : DBR_TIME_NEVER;
    dbr_time pushed = conn->pushed.stream != NULL ? conn->pushed.at : DBR_TIME_NEVER;
    dbr_time late = conn->late.info.n_messages > 0 ? conn->late.at : DBR_TIME_NEVER;
    return dbr_time_min(dbr_time_min(asked, pushed), late);
}

static void expire_introduction(struct dbr_swarm *swarm, struct dbr_conn *conn,
                                struct dbr_identify_exchange *exchange)
{
    struct dbr_stream *stream = exchange->stream;
    if (stream == NULL || swarm->now < exchange->at) {
        return;
    }
    /* Some peers never end the stream: complete messages count. */
    if (exchange->info.n_messages > 0 && stream->in.len == 0) {
        complete(swarm, conn, exchange);
    } else {
        give_up(swarm, conn, exchange, "no answer in time");
    }
    dbr_stream_abort(swarm, stream, DEBROS_ETIMEDOUT);
}

void dbr_identify_client_expire(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    expire_introduction(swarm, conn, &conn->asked);
    expire_introduction(swarm, conn, &conn->pushed);
    if (conn->late.info.n_messages > 0 && swarm->now >= conn->late.at &&
        !is_early(swarm, conn)) {
        believe(swarm, conn, &conn->late);
    }
}
