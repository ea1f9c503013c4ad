/* Chooses among several connections to one peer, and decides which connection is closed
 * to make room for another. */
#include <string.h>

#include "internal.h"

struct dbr_conn *dbr_conn_of(const struct dbr_peer *peer)
{
    return dbr_peer_is_connected(peer)
               ? DBR_LIST_ENTRY(peer->conns.next, struct dbr_conn, in_peer)
               : NULL;
}

bool dbr_conn_is_direct_with(const struct dbr_peer *peer)
{
    const struct dbr_conn *best = dbr_conn_of(peer);
    return best != NULL && !dbr_conn_is_circuit(best);
}

/* Decides which of two connections to one peer is used for new streams. */
static bool is_better(const struct dbr_swarm *swarm, const struct dbr_conn *a,
                      const struct dbr_conn *b)
{
    const struct dbr_conn *newer = a->secured_at >= b->secured_at ? a : b;
    const struct dbr_conn *older = newer == a ? b : a;
    if (a->stopping != b->stopping) {
        return !a->stopping;
    }
    if (dbr_conn_is_circuit(a) != dbr_conn_is_circuit(b)) {
        return dbr_conn_is_circuit(b);
    }
    /* TCP costs less, and its kernel reports the end of a process. */
    if ((a->quic == NULL) != (b->quic == NULL) &&
        newer->secured_at - older->secured_at <= DBR_CONN_SIMULTANEOUS_MS) {
        return a->quic == NULL;
    }
    if (a->inbound == b->inbound ||
        newer->secured_at - older->secured_at > DBR_CONN_SIMULTANEOUS_MS) {
        return a == newer;
    }
    /* When both sides have connected at the same time, both keep the connection that the
     * peer with the smaller id has opened. */
    bool we_are_smaller = memcmp(&swarm->self, &a->peer->id, sizeof(swarm->self)) < 0;
    return a->inbound != we_are_smaller;
}

/* Moves the best connection to the front; the others are spare. */
void dbr_conn_choose(struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    struct dbr_conn *best = NULL;
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &peer->conns)
    {
        struct dbr_conn *conn = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        if (best == NULL || is_better(swarm, conn, best)) {
            best = conn;
        }
    }
    if (best == NULL) {
        return;
    }
    dbr_timers_peer_changed(&swarm->timers);
    dbr_list_remove(&best->in_peer);
    dbr_list_push_back(peer->conns.next, &best->in_peer);
    peer->inbound = best->inbound;
    DBR_LIST_FOREACH(item, tmp, &peer->conns)
    {
        struct dbr_conn *conn = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        /* When the peer has opened both connections, only the peer knows which one is
         * newer. */
        bool spare = conn != best && !(conn->inbound && best->inbound);
        spare = spare || (dbr_conn_is_circuit(conn) && !dbr_conn_is_circuit(best));
        if (spare && !conn->spare) {
            conn->retire_at = dbr_time_add(swarm->now, DBR_CONN_RETIRE_MS);
        }
        conn->spare = spare;
        dbr_conn_touch(swarm, conn);
    }
}

/* Decides which connection of a peer is closed first. Any connection of a client may be
 * in use; the one that was silent for longest is most likely dead. */
static dbr_time alive_at(const struct dbr_conn *conn)
{
    return dbr_peer_is_known(conn->peer) ? conn->received_at : conn->secured_at;
}

/* A client's connection is not closed during a request, nor before its first one. */
static bool may_retire(const struct dbr_swarm *swarm, const struct dbr_conn *conn)
{
    const struct dbr_stream *stream;
    const struct dbr_stream *tmp;
    if (!dbr_peer_is_known(conn->peer)) {
        return true;
    }
    HASH_ITER(in_conn, conn->streams, stream, tmp)
    {
        if (stream->owes || stream->partial > 0) {
            return false;
        }
    }
    return swarm->now - conn->secured_at >= DBR_CONN_RETIRE_MS;
}

void dbr_conn_retire_oldest(struct dbr_swarm *swarm, struct dbr_conn *newcomer)
{
    uint32_t most = dbr_peer_is_known(newcomer->peer) ? swarm->limits.conns_per_known
                                                      : swarm->limits.conns_per_peer;
    struct dbr_conn *oldest = NULL;
    struct dbr_list *item;
    struct dbr_list *tmp;
    uint32_t n = 0;
    DBR_LIST_FOREACH(item, tmp, &newcomer->peer->conns)
    {
        struct dbr_conn *conn = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        /* Never the first connection, because it is in use. */
        if (n++ > 0 && may_retire(swarm, conn) &&
            (oldest == NULL || alive_at(conn) < alive_at(oldest))) {
            oldest = conn;
        }
    }
    if (n > most) {
        swarm->stats.full_peer++;
        dbr_conn_end(swarm, oldest != NULL ? oldest : newcomer, DBR_CONN_POLITELY,
                     DEBROS_ELIMIT, "the peer has more than %u connections", most);
    }
}

static enum dbr_peer_class rank_of(const struct dbr_conn *conn,
                                   const struct dbr_peer *peer)
{
    enum dbr_peer_class rank = dbr_peer_rank(peer);
    return rank == DBR_PEER_STRANGER && conn->is_tenant ? DBR_PEER_TENANT : rank;
}

/* Peers outside the cluster make room for clients, and both make room for members. No
 * peer makes room for one of the same kind: members without a connection cannot agree,
 * and a client can use another member. NULL: no connection has to be closed. */
static struct dbr_conn *who_makes_room(struct dbr_swarm *swarm,
                                       enum dbr_peer_class newcomer)
{
    enum dbr_peer_class lowest = newcomer;
    struct dbr_conn *first = NULL;
    struct dbr_conn *conn;
    struct dbr_conn *tmp;
    HASH_ITER(hh, swarm->conns, conn, tmp)
    {
        if (conn->state != DBR_CONN_SECURED || conn->is_guest) {
            continue;
        }
        enum dbr_peer_class rank = rank_of(conn, conn->peer);
        if (rank < lowest ||
            (rank == lowest && first != NULL && alive_at(conn) < alive_at(first))) {
            first = conn;
            lowest = rank;
        }
    }
    return first;
}

static uint32_t n_counted(const struct dbr_swarm *swarm)
{
    return swarm->n_secured - swarm->n_guests;
}

bool dbr_conn_can_dial(struct dbr_swarm *swarm, const struct dbr_peer *peer)
{
    return swarm->n_outbound < swarm->limits.connections &&
           (n_counted(swarm) + swarm->n_outbound < swarm->limits.connections ||
            who_makes_room(swarm, dbr_peer_rank(peer)) != NULL);
}

/* Its connection that was silent for longest, and if possible one without a request. */
static struct dbr_conn *quietest_of(struct dbr_swarm *swarm, const struct dbr_peer_id *id)
{
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, id);
    struct dbr_conn *best = NULL;
    bool is_best_idle = false;
    for (struct dbr_list *item = peer != NULL ? peer->conns.next : NULL;
         peer != NULL && item != &peer->conns; item = item->next) {
        struct dbr_conn *conn = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        if (conn->is_guest) {
            continue;
        }
        bool is_idle = may_retire(swarm, conn);
        if (best == NULL || (is_idle && !is_best_idle) ||
            (is_idle == is_best_idle && alive_at(conn) < alive_at(best))) {
            best = conn;
            is_best_idle = is_idle;
        }
    }
    return best;
}

/* No tenant makes room for an unknown peer, because anybody can be one. */
static bool take_as_guest(struct dbr_swarm *swarm, struct dbr_conn *conn,
                          const struct dbr_peer *peer)
{
    if (conn->is_guest || !conn->inbound || rank_of(conn, peer) != DBR_PEER_STRANGER ||
        swarm->n_guests >= DBR_CONN_GUESTS_MAX) {
        return false;
    }
    for (const struct dbr_conn *c = swarm->conns; c != NULL; c = c->hh.next) {
        if (c->state == DBR_CONN_SECURED && rank_of(c, c->peer) == DBR_PEER_TENANT) {
            conn->is_guest = true;
            swarm->n_guests++;
            return true;
        }
    }
    return false;
}

bool dbr_conn_have_room(struct dbr_swarm *swarm, struct dbr_conn *conn,
                        const struct dbr_peer *peer)
{
    const struct dbr_swarm_tenants *tenants = &swarm->tenants;
    bool is_full = n_counted(swarm) >= swarm->limits.connections;
    enum dbr_swarm_verdict verdict = DBR_SWARM_NO_TENANT;
    struct dbr_peer_id loser = {0};
    if (tenants->judge != NULL && dbr_peer_rank(peer) <= DBR_PEER_TENANT) {
        verdict = tenants->judge(&loser, tenants->user, &peer->id, is_full, swarm->now);
    }
    conn->is_tenant = verdict != DBR_SWARM_NO_TENANT;
    if (!is_full || verdict == DBR_SWARM_AT_LIMIT) {
        return verdict != DBR_SWARM_AT_LIMIT;
    }
    struct dbr_conn *other = who_makes_room(swarm, rank_of(conn, peer));
    other = other != NULL ? other : quietest_of(swarm, &loser);
    if (other != NULL) {
        dbr_conn_end(swarm, other, DBR_CONN_POLITELY, DEBROS_ELIMIT,
                     "it was closed to make room for a %s",
                     dbr_peer_rank(peer) == DBR_PEER_MEMBER ? "member" : "client");
    }
    return other != NULL || take_as_guest(swarm, conn, peer);
}

void dbr_conn_settle_guest(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (dbr_conn_have_room(swarm, conn, conn->peer)) {
        conn->is_guest = false;
        swarm->n_guests--;
    } else {
        swarm->stats.full++;
        dbr_conn_end(swarm, conn, DBR_CONN_POLITELY, DEBROS_ELIMIT,
                     "the limit of %u connections is reached", swarm->limits.connections);
    }
}
