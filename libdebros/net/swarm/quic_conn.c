#include "quic_conn.h"

#include <string.h>

#include "internal.h"
#include "udp.h"

#define MARK_OFFSET 8     /* in the connection id, or in encrypted bytes behind it */
#define KNOCK_SIZE  64    /* large enough to get a stateless reset (RFC 9000 10.3) */
#define LONG_HEADER 0x80u /* in the first byte */

/* ---- The tables -------------------------------------------------------------------- */

struct dbr_quic_conns *dbr_quic_conns_get(struct dbr_swarm *swarm)
{
    if (swarm->quic_conns != NULL || swarm->quic == NULL) {
        return swarm->quic_conns;
    }
    struct dbr_quic_conns *conns = dbr_calloc(1, sizeof(*conns));
    if (conns != NULL) {
        dbr_list_init(&conns->sending);
        for (size_t i = 0; i < DBR_QUIC_BUCKETS; i++) {
            dbr_list_init(&conns->by_remote[i]);
        }
    }
    swarm->quic_conns = conns;
    return conns;
}

struct dbr_quic_conn *dbr_quic_conn_find(const struct dbr_quic_conns *conns, uint64_t key)
{
    struct dbr_quic_conn *quic;
    HASH_FIND(hh, conns->by_key, &key, sizeof(key), quic);
    return quic;
}

struct dbr_list *dbr_quic_bucket(struct dbr_quic_conns *conns,
                                 const struct dbr_endpoint *remote)
{
    size_t sum = remote->port;
    for (size_t i = 0; i < (remote->is_ip6 ? 16u : 4u); i++) {
        sum = (sum * 31) + remote->ip[i];
    }
    return &conns->by_remote[sum % DBR_QUIC_BUCKETS];
}

static void set_remote(struct dbr_swarm *swarm, struct dbr_quic_conn *quic,
                       struct dbr_endpoint remote)
{
    quic->path.remote = remote;
    quic->path.remote.is_quic = true;
    dbr_list_remove(&quic->in_bucket);
    dbr_list_push_back(dbr_quic_bucket(swarm->quic_conns, &remote), &quic->in_bucket);
}

/* ---- Life -------------------------------------------------------------------------- */

void dbr_quic_conn_start(struct dbr_swarm *swarm, struct dbr_conn *conn,
                         const struct dbr_path *path, uint64_t key, debros_bytes first)
{
    struct dbr_quic_start start = {
        .quic = swarm->quic, .remote = path->remote, .key = key, .first = first};
    struct dbr_quic_conns *conns = dbr_quic_conns_get(swarm);
    struct dbr_quic_conn *quic = conns != NULL ? dbr_malloc(sizeof(*quic)) : NULL;
    if (quic != NULL) {
        *quic = (struct dbr_quic_conn){.conn = conn,
                                       .key = key,
                                       .path = *path,
                                       .try_by = DBR_TIME_NEVER,
                                       .knock_at = DBR_TIME_NEVER,
                                       .gap_ms = DBR_QUIC_KNOCK_MS};
        dbr_list_init(&quic->in_sending);
        dbr_list_init(&quic->in_bucket);
        HASH_ADD(hh, conns->by_key, key, sizeof(quic->key), quic);
    }
    if (quic == NULL || !dbr_hash_added(quic)) {
        dbr_free(quic);
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ENOMEM, "out of memory");
        return;
    }
    set_remote(swarm, quic, path->remote);
    conn->quic = quic;
    conn->route.kind = DBR_CONN_QUIC;
    dbr_conn_start_with(swarm, conn, swarm->quic->session_ops, &start);
}

static void hold(struct dbr_swarm *swarm, struct dbr_quic_conn *quic, size_t held)
{
    dbr_stream_hold_wire(swarm, quic->held, held);
    quic->held = held;
}

void dbr_quic_conn_destroy(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_quic_conn *quic = conn->quic;
    if (quic == NULL) {
        return;
    }
    if (quic->is_unproven) { /* the owner of the address does not pay for it */
        dbr_gate_trust(&swarm->gate, &swarm->limits, &conn->pass);
    }
    hold(swarm, quic, 0);
    HASH_DEL(swarm->quic_conns->by_key, quic);
    dbr_list_remove(&quic->in_sending);
    dbr_list_remove(&quic->in_bucket);
    dbr_free(quic);
    conn->quic = NULL;
}

void dbr_swarm_routed(struct dbr_swarm *swarm, uint64_t conn, const struct dbr_path *path,
                      bool has_more, dbr_time now)
{
    struct dbr_conn *dial = dbr_conn_find(swarm, conn);
    uint64_t key;
    dbr_swarm_set_now(swarm, now);
    if (dial == NULL || dial->state != DBR_CONN_DIALING) {
        return;
    }
    dbr_rng_fill(swarm->rng, &key, sizeof(key));
    while (swarm->quic_conns != NULL &&
           dbr_quic_conn_find(swarm->quic_conns, key) != NULL) {
        key++;
    }
    dbr_time dial_at = dial->dial_at;
    dbr_quic_conn_start(swarm, dial, path, key, (debros_bytes){0});
    dial->dial_at = dial_at; /* only the answer of the peer completes a dial */
    if (dial->quic != NULL && has_more) {
        dial->quic->try_by = dbr_time_add(swarm->now, DBR_QUIC_TRY_MS);
    }
}

bool dbr_quic_conn_is_unanswered(const struct dbr_conn *conn)
{
    return conn->state == DBR_CONN_HANDSHAKE && conn->quic->knock_at == DBR_TIME_NEVER;
}

static void dial_next_address(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    dbr_quic_conn_destroy(swarm, conn);
    dbr_session_destroy(conn->session);
    conn->session = NULL;
    dbr_conn_set_state(swarm, conn, DBR_CONN_DIALING);
    dbr_list_remove(&conn->in_ready);
    dbr_list_remove(&conn->in_dirty);
    dbr_timers_conn_changed(&swarm->timers, conn);
    dbr_pending_event_push(&swarm->pending_events, &conn->dial);
}

/* ---- In ---------------------------------------------------------------------------- */

static bool is_running(const struct dbr_conn *conn)
{
    return conn->session != NULL && !conn->quic->has_failed && conn->quic->lost == NULL;
}

static uint32_t at_most(uint64_t ms, uint32_t max)
{
    return ms < max ? (uint32_t)ms : max;
}

static void heard(struct dbr_swarm *swarm, struct dbr_conn *conn, size_t len)
{
    struct dbr_quic_conn *quic = conn->quic;
    uint32_t gap_ms = at_most(swarm->now - conn->received_at, DBR_QUIC_KNOCK_MAX_MS);
    if (gap_ms > 0) {
        quic->gap_ms = ((3 * quic->gap_ms) + gap_ms) / 4;
    }
    dbr_conn_heard(swarm, conn, len);
    quic->knock_ms = at_most(3 * (uint64_t)quic->gap_ms, DBR_QUIC_KNOCK_MS);
    if (quic->knock_ms < DBR_QUIC_KNOCK_MIN_MS) {
        quic->knock_ms = DBR_QUIC_KNOCK_MIN_MS;
    }
    quic->knock_at = dbr_time_add(swarm->now, quic->knock_ms);
}

void dbr_quic_conn_recv(struct dbr_swarm *swarm, struct dbr_conn *conn,
                        debros_bytes datagram, const struct dbr_endpoint *from)
{
    struct dbr_quic_conn *quic = conn->quic;
    if (!is_running(conn)) {
        return;
    }
    dbr_conn_touch(swarm, conn);
    int err = swarm->quic->recv(conn->session, datagram, from, swarm->now);
    if (err == DEBROS_EUNREACHABLE) {
        quic->lost = "";
    } else if (err != 0) {
        quic->has_failed = true; /* also if it is closing already */
        dbr_conn_broken(swarm, conn, err);
    } else if (swarm->quic->received_at(conn->session) == swarm->now) {
        heard(swarm, conn, datagram.len);
        if (!dbr_endpoint_same_place(from, &quic->path.remote)) {
            set_remote(swarm, quic, swarm->quic->remote(conn->session));
        }
    }
}

static bool read_mark(uint64_t *mark, debros_bytes datagram)
{
    if (datagram.len < MARK_OFFSET + sizeof(*mark)) {
        return false;
    }
    memcpy(mark, datagram.data + MARK_OFFSET, sizeof(*mark));
    return true;
}

static bool has_sent(const struct dbr_quic_conn *quic, debros_bytes quote)
{
    uint64_t mark;
    bool found = false;
    if (read_mark(&mark, quote)) {
        for (size_t i = 0; i < DBR_QUIC_MARKS && i < quic->n_marks; i++) {
            found = found || quic->marks[i] == mark;
        }
    }
    return found;
}

/* As with TCP, a route that is missing for a moment does not end a connection. */
void dbr_quic_conn_unreachable(struct dbr_swarm *swarm, struct dbr_conn *conn,
                               debros_bytes quote, int reason, const char *detail)
{
    if (!is_running(conn) || !has_sent(conn->quic, quote)) {
        return;
    }
    if (dbr_quic_conn_is_unanswered(conn) && conn->quic->try_by != DBR_TIME_NEVER) {
        dial_next_address(swarm, conn);
    } else if (dbr_quic_conn_is_unanswered(conn)) {
        conn->reason = reason;
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_EUNREACHABLE, "%s", detail);
    } else if (reason == DEBROS_REASON_CONNECTION_REFUSED) {
        conn->quic->lost = "the UDP port of the peer is closed";
        dbr_conn_touch(swarm, conn);
    }
}

/* ---- Out --------------------------------------------------------------------------- */

static void give_turn(struct dbr_swarm *swarm, struct dbr_quic_conn *quic)
{
    if (dbr_list_is_empty(&quic->in_sending)) {
        dbr_list_push_back(&swarm->quic_conns->sending, &quic->in_sending);
    }
}

/* A member counts as gone only when its last connection has ended. */
static void knock_on_all(struct dbr_swarm *swarm, const struct dbr_peer *peer)
{
    for (struct dbr_list *item = peer->conns.next; item != &peer->conns;
         item = item->next) {
        struct dbr_conn *conn = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        if (conn->quic != NULL) {
            conn->quic->knock_at = swarm->now;
            dbr_timers_conn_changed(&swarm->timers, conn);
        }
    }
}

void dbr_quic_conn_flush(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_quic_conn *quic = conn->quic;
    quic->is_unproven = quic->is_unproven && conn->secured_at == 0;
    if (quic->lost != NULL && dbr_peer_rank(conn->peer) == DBR_PEER_MEMBER) {
        knock_on_all(swarm, conn->peer);
    }
    if (quic->lost != NULL && conn->session != NULL) {
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_EUNREACHABLE, "%s",
                     quic->lost[0] != '\0' ? quic->lost
                                           : dbr_session_reason(conn->session));
    }
    if (conn->session == NULL || quic->lost != NULL) {
        dbr_conn_close(swarm, conn);
    } else {
        give_turn(swarm, quic);
    }
}

static const struct dbr_datagrams *sent_by(struct dbr_quic_conns *conns,
                                           struct dbr_quic_conn *quic,
                                           const struct dbr_quic_batch *batch)
{
    conns->taken = (struct dbr_datagrams){.path = quic->path,
                                          .bytes = dbr_bytes(conns->out, batch->len),
                                          .segment = batch->segment};
    conns->taken.path.remote = batch->to;
    debros_bytes first = dbr_datagrams_at(&conns->taken, 0);
    quic->n_marks += read_mark(&quic->marks[quic->n_marks % DBR_QUIC_MARKS], first);
    if (first.len >= sizeof(quic->head) && (first.data[0] & LONG_HEADER) == 0) {
        memcpy(quic->head, first.data, sizeof(quic->head));
        quic->has_head = true;
    }
    return &conns->taken;
}

static const struct dbr_datagrams *knock(struct dbr_swarm *swarm,
                                         struct dbr_quic_conn *quic)
{
    struct dbr_quic_conns *conns = swarm->quic_conns;
    struct dbr_quic_batch batch = {
        .to = quic->path.remote, .len = KNOCK_SIZE, .segment = KNOCK_SIZE};
    debros_bytes id = swarm->quic->spare_id(quic->conn->session);
    dbr_rng_fill(swarm->rng, conns->out, KNOCK_SIZE);
    memcpy(conns->out, quic->head, sizeof(quic->head));
    memcpy(conns->out + 1, id.data, id.len);
    return sent_by(conns, quic, &batch);
}

/* The session has nothing more to send for now. */
static void rest(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    /* As in stream_memory.c, the snapshots of members do not count. */
    bool is_counted = conn->peer == NULL || conn->peer->cls != DBR_PEER_MEMBER;
    hold(swarm, conn->quic, is_counted ? swarm->quic->memory(conn->session) : 0);
    dbr_timers_conn_changed(&swarm->timers, conn);
    if (conn->state == DBR_CONN_CLOSING &&
        (conn->quic->has_failed || swarm->quic->is_closed(conn->session))) {
        conn->quic->lost = "";
        dbr_conn_close(swarm, conn);
    } else if (conn->state != DBR_CONN_CLOSING &&
               dbr_stream_met_limit_wire(swarm, conn, conn->quic->held)) {
        swarm->stats.memory++;
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ELIMIT,
                     "an unauthenticated peer needs %zu bytes, and memory is short",
                     conn->quic->held);
    } else if (dbr_conn_step(swarm, conn)) {
        dbr_conn_touch(swarm, conn);
    }
}

static const struct dbr_datagrams *take_from(struct dbr_swarm *swarm,
                                             struct dbr_quic_conn *quic)
{
    struct dbr_conn *conn = quic->conn;
    struct dbr_quic_batch batch;
    bool must_knock = quic->must_knock;
    quic->must_knock = false;
    if (conn->session == NULL || quic->lost != NULL) {
        return NULL;
    }
    if (swarm->quic->write(conn->session, &batch, swarm->quic_conns->out, swarm->now)) {
        dbr_conn_touch(swarm, conn); /* its streams may have room again */
        give_turn(swarm, quic);
        return sent_by(swarm->quic_conns, quic, &batch);
    }
    const struct dbr_datagrams *taken = must_knock ? knock(swarm, quic) : NULL;
    rest(swarm, conn);
    return taken;
}

const struct dbr_datagrams *dbr_swarm_take_datagrams(struct dbr_swarm *swarm,
                                                     dbr_time now)
{
    struct dbr_quic_conns *conns = swarm->quic_conns;
    const struct dbr_datagrams *taken = NULL;
    if (conns == NULL) {
        return NULL;
    }
    dbr_swarm_set_now(swarm, now);
    if (conns->n_replies > 0) {
        const struct dbr_quic_reply *reply = &conns->replies[--conns->n_replies];
        conns->taken =
            (struct dbr_datagrams){.path = reply->path,
                                   .bytes = dbr_bytes(reply->bytes, reply->len),
                                   .segment = reply->len};
        return &conns->taken;
    }
    while (taken == NULL && !dbr_list_is_empty(&conns->sending)) {
        struct dbr_list *item = dbr_list_pop_front(&conns->sending);
        taken = take_from(swarm, DBR_LIST_ENTRY(item, struct dbr_quic_conn, in_sending));
    }
    return taken;
}

bool dbr_swarm_must_poll(const struct dbr_swarm *swarm)
{
    return swarm->quic_conns != NULL && (!dbr_list_is_empty(&swarm->ready) ||
                                         !dbr_list_is_empty(&swarm->pending_events));
}

/* ---- Time -------------------------------------------------------------------------- */

dbr_time dbr_quic_conn_deadline(const struct dbr_conn *conn)
{
    const struct dbr_quic_conn *quic = conn->quic;
    if (!is_running(conn) || dbr_pending_event_is_queued(&conn->close)) {
        return DBR_TIME_NEVER;
    }
    if (conn->state == DBR_CONN_CLOSING) {
        return dbr_session_deadline(conn->session);
    }
    if (dbr_quic_conn_is_unanswered(conn)) {
        return dbr_time_min(quic->try_by, conn->dial_at);
    }
    return quic->has_head && dbr_peer_is_known(conn->peer) ? quic->knock_at
                                                           : DBR_TIME_NEVER;
}

bool dbr_quic_conn_expire(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_quic_conn *quic = conn->quic;
    if (swarm->now < dbr_quic_conn_deadline(conn)) {
        return quic->lost == NULL || conn->state == DBR_CONN_CLOSING;
    }
    if (conn->state == DBR_CONN_CLOSING) {
        quic->has_failed = dbr_session_expire(conn->session, swarm->now) != 0;
    } else if (dbr_quic_conn_is_unanswered(conn) && swarm->now >= conn->dial_at) {
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ETIMEDOUT,
                     "no answer by QUIC: a firewall may block this UDP port");
    } else if (dbr_quic_conn_is_unanswered(conn)) {
        dial_next_address(swarm, conn);
    } else {
        quic->must_knock = true;
        quic->knock_at = dbr_time_add(swarm->now, quic->knock_ms);
        quic->knock_ms = at_most(2 * (uint64_t)quic->knock_ms, DBR_QUIC_KNOCK_MAX_MS);
    }
    return true;
}

/* Returns when it must be called again; NEVER: the connection is closed. */
static dbr_time leave(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    dbr_conn_end(swarm, conn, DBR_CONN_POLITELY, DEBROS_ECANCELED, "the node stops");
    if (conn->session == NULL || conn->quic->lost != NULL ||
        swarm->now >= conn->drain_at) {
        return DBR_TIME_NEVER;
    }
    (void)dbr_quic_conn_expire(swarm, conn);
    give_turn(swarm, conn->quic);
    return dbr_time_min(conn->drain_at, dbr_quic_conn_deadline(conn));
}

dbr_time dbr_swarm_leave(struct dbr_swarm *swarm, dbr_time now)
{
    dbr_time at = DBR_TIME_NEVER;
    if (swarm->quic_conns == NULL) {
        return at;
    }
    dbr_swarm_set_now(swarm, now);
    swarm->quic_conns->is_leaving = true;
    for (struct dbr_quic_conn *quic = swarm->quic_conns->by_key; quic != NULL;
         quic = quic->hh.next) {
        at = dbr_time_min(at, leave(swarm, quic->conn));
    }
    return at;
}
