/* Where datagrams enter the swarm. Each one goes to its connection, or starts one, or
 * gets an answer that needs no state, or is dropped. Its sender can be false, so no such
 * answer is larger than the datagram, and a connection gets memory only after the
 * gate. */
#include "internal.h"
#include "quic_conn.h"
#include "udp.h"

#define US_PER_S 1000000u

static void answer(struct dbr_swarm *swarm, enum dbr_quic_answer kind,
                   debros_bytes datagram, const struct dbr_path *path)
{
    struct dbr_quic_conns *conns = swarm->quic_conns;
    if (conns->n_replies == DBR_QUIC_ANSWERS_MAX) {
        return;
    }
    struct dbr_quic_reply *reply = &conns->replies[conns->n_replies];
    reply->path = *path;
    reply->len = swarm->quic->answer(swarm->quic, reply->bytes, kind, datagram,
                                     &path->remote, swarm->rng, swarm->now);
    conns->n_replies += reply->len > 0 && reply->len <= datagram.len;
}

/* Whether a peer can start a handshake without a Retry, which costs it a round trip. */
static bool is_calm(struct dbr_swarm *swarm)
{
    return swarm->n_half_open < DBR_QUIC_UNPROVEN_MAX &&
           swarm->n_half_open < swarm->limits.half_open / 2 &&
           dbr_token_bucket_take(&swarm->quic_conns->unproven, DBR_QUIC_UNPROVEN_PER_S,
                                 US_PER_S / DBR_QUIC_UNPROVEN_PER_S, swarm->now);
}

static bool passes_gate(struct dbr_swarm *swarm, struct dbr_gate_pass *pass,
                        const struct dbr_multiaddr *remote, bool is_proven)
{
    if (!is_proven && !is_calm(swarm)) {
        return false;
    }
    if (swarm->n_half_open >= swarm->limits.half_open) {
        swarm->stats.full_half_open++;
        return false;
    }
    enum dbr_gate_verdict verdict =
        dbr_gate_enter(&swarm->gate, &swarm->limits, remote, swarm->now, pass);
    if (is_proven) {
        dbr_swarm_count_refused(&swarm->stats, verdict);
    }
    return verdict == DBR_GATE_ENTER;
}

static void accept_first(struct dbr_swarm *swarm, const struct dbr_quic_header *header,
                         debros_bytes datagram, const struct dbr_path *path)
{
    struct dbr_multiaddr remote;
    struct dbr_gate_pass pass;
    dbr_multiaddr_from_endpoint(&remote, &path->remote);
    if (!passes_gate(swarm, &pass, &remote, header->is_proven)) {
        answer(swarm, header->is_proven ? DBR_QUIC_ANSWER_REFUSE : DBR_QUIC_ANSWER_RETRY,
               datagram, path);
        return;
    }
    struct dbr_conn *conn = dbr_conn_create(swarm, swarm->next_conn, true, &remote);
    if (conn == NULL) {
        dbr_gate_trust(&swarm->gate, &swarm->limits, &pass);
        return;
    }
    swarm->next_conn += 2;
    swarm->stats.accepted++;
    conn->pass = pass;
    dbr_quic_conn_start(swarm, conn, path, header->key, datagram);
    if (conn->quic == NULL) {
        return;
    }
    conn->quic->is_unproven = !header->is_proven;
    dbr_quic_conn_recv(swarm, conn, datagram, &path->remote);
    if (conn->state == DBR_CONN_HANDSHAKE &&
        swarm->quic->received_at(conn->session) == 0) {
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_EUNREACHABLE,
                     "its first datagram cannot be read");
    }
}

static bool is_on(const struct dbr_quic_conn *quic, const struct dbr_path *path)
{
    return quic->path.socket == path->socket &&
           dbr_endpoint_same_place(&quic->path.remote, &path->remote);
}

/* A stateless reset looks like a packet with an unknown connection id. */
static void offer_reset(struct dbr_swarm *swarm, debros_bytes datagram,
                        const struct dbr_path *path)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, dbr_quic_bucket(swarm->quic_conns, &path->remote))
    {
        struct dbr_quic_conn *quic =
            DBR_LIST_ENTRY(item, struct dbr_quic_conn, in_bucket);
        if (is_on(quic, path)) {
            dbr_quic_conn_recv(swarm, quic->conn, datagram, &path->remote);
        }
    }
}

static void enter(struct dbr_swarm *swarm, debros_bytes datagram,
                  const struct dbr_path *path)
{
    struct dbr_quic_header header = {0};
    swarm->quic->inspect(swarm->quic, &header, datagram, &path->remote, swarm->now);
    if (header.kind == DBR_QUIC_INVALID) {
        return;
    }
    struct dbr_quic_conn *quic = header.kind != DBR_QUIC_VERSION
                                     ? dbr_quic_conn_find(swarm->quic_conns, header.key)
                                     : NULL;
    if (quic != NULL) {
        if (quic->path.socket == path->socket) {
            dbr_quic_conn_recv(swarm, quic->conn, datagram, &path->remote);
        }
        return;
    }
    if (header.kind == DBR_QUIC_SHORT) {
        offer_reset(swarm, datagram, path);
        answer(swarm, DBR_QUIC_ANSWER_RESET, datagram, path);
    } else if (!path->is_listener) {
        return;
    } else if (header.kind == DBR_QUIC_VERSION) {
        answer(swarm, DBR_QUIC_ANSWER_VERSION, datagram, path);
    } else if (header.kind == DBR_QUIC_BAD_TOKEN) {
        answer(swarm, DBR_QUIC_ANSWER_BAD_TOKEN, datagram, path);
    } else if (header.kind == DBR_QUIC_FIRST && swarm->quic_conns->is_leaving) {
        answer(swarm, DBR_QUIC_ANSWER_REFUSE, datagram, path);
    } else if (header.kind == DBR_QUIC_FIRST) {
        accept_first(swarm, &header, datagram, path);
    }
}

void dbr_swarm_datagram(struct dbr_swarm *swarm, const struct dbr_datagrams *datagrams,
                        dbr_time now)
{
    dbr_swarm_set_now(swarm, now);
    if (dbr_quic_conns_get(swarm) == NULL) {
        return;
    }
    for (size_t at = 0; at < datagrams->bytes.len; at += datagrams->segment) {
        enter(swarm, dbr_datagrams_at(datagrams, at), &datagrams->path);
    }
}

void dbr_swarm_unreachable(struct dbr_swarm *swarm, const struct dbr_datagrams *sent,
                           int reason, const char *detail, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    dbr_swarm_set_now(swarm, now);
    if (swarm->quic_conns == NULL) {
        return;
    }
    DBR_LIST_FOREACH(item, tmp, dbr_quic_bucket(swarm->quic_conns, &sent->path.remote))
    {
        struct dbr_quic_conn *quic =
            DBR_LIST_ENTRY(item, struct dbr_quic_conn, in_bucket);
        if (is_on(quic, &sent->path)) {
            dbr_quic_conn_unreachable(swarm, quic->conn, sent->bytes, reason, detail);
        }
    }
}
