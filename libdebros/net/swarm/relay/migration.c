#include "swarm/relay/migration.h"

#include "base/reader.h"
#include "swarm/internal.h"

#define YES         1u
#define REQUEST_MAX 128u

static const uint8_t yes[] = {YES};

static struct dbr_stream *create(struct dbr_swarm *swarm, struct dbr_conn *conn,
                                 uint32_t raw)
{
    struct dbr_stream *stream =
        dbr_stream_create(swarm, conn, raw, DBR_STREAM_MIGRATION, 0);
    dbr_conn_touch(swarm, conn);
    if (stream == NULL) {
        dbr_session_reset(conn->session, raw);
        return NULL;
    }
    conn->n_messages++;
    return stream;
}

static void pair(struct dbr_stream *stream, struct dbr_stream *next,
                 enum dbr_migration_state state)
{
    stream->other = next;
    next->other = stream;
    stream->migration = state;
}

/* False: the stream is gone. */
static bool resume(struct dbr_swarm *swarm, struct dbr_stream *stream,
                   enum dbr_migration_state state)
{
    stream->migration = state;
    dbr_conn_touch(swarm, stream->conn);
    if (!dbr_stream_pump(swarm, stream)) {
        dbr_stream_abort(swarm, stream, DEBROS_ECANCELED);
        return false;
    }
    return true;
}

/* False: the stream is gone. */
static bool say_yes(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    int err = dbr_session_send(stream->conn->session, stream->raw, dbr_bytes(yes, 1));
    if (err != 0) {
        dbr_stream_abort(swarm, stream, DEBROS_ECANCELED);
    }
    return err == 0;
}

/* ---- The request ----------------------------------------------------------- */

/* The request: the id of the stream in the circuit; 1 if the sender has dialed the
 * circuit, else 0; the peer id of the relay. */
static void ask(struct dbr_swarm *swarm, struct dbr_stream *stream, struct dbr_conn *to)
{
    const struct dbr_conn *circuit = stream->conn;
    struct dbr_buf request = {0};
    uint32_t raw;
    if (dbr_session_open(to->session, &raw, dbr_bytes_str(DBR_MIGRATION_ID),
                         swarm->now) != 0) {
        return;
    }
    struct dbr_stream *next = create(swarm, to, raw);
    if (next == NULL) {
        return;
    }
    pair(stream, next, DBR_MIGRATION_ASKED);
    dbr_buf_uvarint(&request, stream->raw);
    dbr_buf_uvarint(&request, !circuit->inbound);
    dbr_buf_add(&request, circuit->route.relay.bytes, circuit->route.relay.len);
    if (request.failed || dbr_session_send_message(
                              to->session, raw, dbr_bytes(request.data, request.len))) {
        dbr_stream_abort(swarm, next, DEBROS_ENOMEM);
    }
    dbr_buf_finish(&request);
}

static bool can_move(const struct dbr_stream *stream)
{
    return stream->kind == DBR_STREAM_MESSAGES && stream->confirmed &&
           !stream->finish_asked && stream->migration == DBR_MIGRATION_NONE;
}

/* A request for a stream of `circuit` would name a stream of such a twin: see
 * find_named(). */
static bool has_newer_twin(const struct dbr_conn *circuit, const struct dbr_conn *best)
{
    const struct dbr_list *head = &circuit->peer->conns;
    for (const struct dbr_list *item = head->next; item != head; item = item->next) {
        const struct dbr_conn *c = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        if (c != best && dbr_conn_is_circuit(c) && c->id > circuit->id &&
            c->inbound == circuit->inbound &&
            dbr_peer_id_equal(&c->route.relay, &circuit->route.relay)) {
            return true;
        }
    }
    return false;
}

void dbr_migration_begin_all(struct dbr_swarm *swarm, struct dbr_conn *circuit)
{
    struct dbr_conn *best = dbr_conn_of(circuit->peer);
    struct dbr_stream *stream;
    struct dbr_stream *tmp;
    if (best == circuit || best->gone || best->stopping ||
        has_newer_twin(circuit, best)) {
        return;
    }
    HASH_ITER(in_conn, circuit->streams, stream, tmp)
    {
        if (can_move(stream) && !stream->inbound) {
            ask(swarm, stream, best);
        }
    }
}

/* The stream that a request on `conn` names, or NULL. Of two circuits with the same
 * description, the older one is dead. */
static struct dbr_stream *find_named(const struct dbr_conn *conn, debros_bytes request)
{
    const struct dbr_list *head = &conn->peer->conns;
    const struct dbr_conn *found = NULL;
    struct dbr_stream *stream = NULL;
    struct dbr_reader reader;
    dbr_reader_init(&reader, request);
    uint64_t number = dbr_reader_uvarint(&reader);
    uint64_t is_inbound = dbr_reader_uvarint(&reader);
    debros_bytes relay = dbr_reader_bytes(&reader, dbr_reader_left(&reader));
    for (const struct dbr_list *item = head->next; item != head; item = item->next) {
        const struct dbr_conn *c = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        if (c != conn && dbr_conn_is_circuit(c) && c->inbound == is_inbound &&
            dbr_bytes_equal(relay, dbr_bytes(c->route.relay.bytes, c->route.relay.len)) &&
            (found == NULL || c->id > found->id)) {
            found = c;
        }
    }
    uint32_t raw = (uint32_t)number;
    if (found != NULL && !reader.bad && raw == number) {
        HASH_FIND(in_conn, found->streams, &raw, sizeof(raw), stream);
    }
    return stream != NULL && can_move(stream) && stream->inbound ? stream : NULL;
}

bool dbr_migration_incoming(struct dbr_swarm *swarm, struct dbr_conn *conn,
                            const struct dbr_session_event *event)
{
    if (!swarm->relays || conn->peer->cls != DBR_PEER_MEMBER ||
        !dbr_bytes_equal(event->protocol, dbr_bytes_str(DBR_MIGRATION_ID))) {
        return false;
    }
    if (create(swarm, conn, event->stream) != NULL) {
        dbr_session_accept(conn->session, event->stream);
    }
    return true;
}

static void read_request(struct dbr_swarm *swarm, struct dbr_stream *next,
                         debros_bytes data)
{
    debros_bytes request;
    size_t used = 0;
    dbr_buf_add(&next->in, data.data, data.len);
    int found = next->in.failed ? DEBROS_ENOMEM
                                : dbr_frame_decode(dbr_bytes(next->in.data, next->in.len),
                                                   REQUEST_MAX, &request, &used);
    if (found == 0) {
        return;
    }
    struct dbr_stream *stream =
        found > 0 && used == next->in.len ? find_named(next->conn, request) : NULL;
    if (stream == NULL) {
        dbr_stream_abort(swarm, next, DEBROS_ECANCELED);
    } else if (say_yes(swarm, next)) {
        pair(stream, next, DBR_MIGRATION_AGREED);
    }
}

/* ---- The exchange ---------------------------------------------------------- */

/* All old bytes of the peer have arrived. */
static void exchange(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_stream *rest = stream->other;
    bool is_opener = stream->migration == DBR_MIGRATION_DRAINING;
    stream->other = rest->other = NULL;
    rest->conn->successor_of = stream->conn->id;
    dbr_session_finish(stream->conn->session, stream->raw);
    if (!dbr_stream_exchange(swarm, stream, rest)) {
        dbr_stream_abort(swarm, rest, DEBROS_ENOMEM);
        dbr_stream_abort(swarm, stream, DEBROS_ENOMEM);
    } else if (!is_opener) {
        stream->migration = DBR_MIGRATION_ARRIVED;
    } else if (say_yes(swarm, stream)) {
        (void)resume(swarm, stream, DBR_MIGRATION_NONE);
    }
}

/* An event of a stream of the kind MIGRATION. */
static void next_event(struct dbr_swarm *swarm, struct dbr_stream *next,
                       const struct dbr_session_event *event)
{
    struct dbr_stream *stream = next->other;
    if (event->type == DBR_SESSION_OPENED || event->type == DBR_SESSION_WRITABLE) {
        return;
    }
    if (event->type != DBR_SESSION_DATA) {
        dbr_stream_abort(swarm, next, DEBROS_ECANCELED);
        return;
    }
    dbr_session_consume(next->conn->session, next->raw, event->data.len);
    if (stream == NULL) {
        read_request(swarm, next, event->data);
    } else if (stream->migration == DBR_MIGRATION_ASKED &&
               dbr_bytes_equal(event->data, dbr_bytes(yes, 1))) {
        stream->migration = DBR_MIGRATION_DRAINING;
        dbr_session_finish(stream->conn->session, stream->raw);
        dbr_conn_touch(swarm, stream->conn);
    } else {
        dbr_stream_abort(swarm, next, DEBROS_EPROTO);
    }
}

bool dbr_migration_event(struct dbr_swarm *swarm, struct dbr_stream *stream,
                         struct dbr_session_event *event)
{
    if (stream->kind == DBR_STREAM_MIGRATION) {
        next_event(swarm, stream, event);
        return true;
    }
    if (event->type == DBR_SESSION_FINISHED && stream->migration != DBR_MIGRATION_ASKED) {
        if (stream->migration == DBR_MIGRATION_ARRIVED) {
            dbr_stream_abort(swarm, stream, DEBROS_EPROTO);
        } else {
            exchange(swarm, stream);
        }
        return true;
    }
    if (event->type != DBR_SESSION_DATA || stream->migration != DBR_MIGRATION_ARRIVED) {
        return false;
    }
    if (event->data.len == 0 || event->data.data[0] != YES) {
        dbr_stream_abort(swarm, stream, DEBROS_EPROTO);
        return true;
    }
    event->data = dbr_bytes(event->data.data + 1, event->data.len - 1);
    dbr_session_consume(stream->conn->session, stream->raw, 1);
    return !resume(swarm, stream, DBR_MIGRATION_NONE) || event->data.len == 0;
}

void dbr_migration_unlink(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_stream *other = stream->other;
    stream->conn->n_messages -= stream->kind == DBR_STREAM_MIGRATION;
    if (other == NULL) {
        return;
    }
    stream->other = other->other = NULL;
    if (other->migration == DBR_MIGRATION_ASKED) {
        (void)resume(swarm, other,
                     stream->conn->is_ending ? DBR_MIGRATION_UNSURE
                                             : DBR_MIGRATION_NEVER);
    } else {
        dbr_stream_abort(swarm, other, DEBROS_ECANCELED);
    }
}
