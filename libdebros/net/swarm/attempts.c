#include "attempts.h"

#include "internal.h"

/* ---- Rounds ---------------------------------------------------------------- */

void dbr_round_end(struct dbr_peer *peer)
{
    dbr_free(peer->redial.round);
    peer->redial.round = NULL;
    peer->redial.n = peer->redial.next = 0;
    peer->redial.first_has_refused = false;
}

bool dbr_round_has_more(const struct dbr_peer *peer)
{
    return peer->redial.next < peer->redial.n;
}

static int rank_of(const struct dbr_stored_peer *stored, const struct dbr_multiaddr *addr,
                   bool prefers_quic)
{
    const struct dbr_addr *known =
        stored != NULL ? dbr_addrs_find(&stored->addrs, addr) : NULL;
    return 2 * (dbr_multiaddr_is_quic(addr) == prefers_quic) +
           (known != NULL && known->is_last_good);
}

/* The transport of the first address stays in front, unless it has stalled. */
static void sort_round(const struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    struct dbr_redial *r = &peer->redial;
    const struct dbr_stored_peer *stored =
        dbr_peer_store_find(&swarm->peer_store, &peer->id);
    bool prefers_quic = swarm->now < r->avoids_until
                            ? !r->avoids_quic
                            : dbr_multiaddr_is_quic(&r->round[0]);
    for (size_t i = 1; i < r->n; i++) {
        struct dbr_multiaddr addr = r->round[i];
        int rank = rank_of(stored, &addr, prefers_quic);
        size_t at = i;
        for (; at > 0 && rank_of(stored, &r->round[at - 1], prefers_quic) < rank; at--) {
            r->round[at] = r->round[at - 1];
        }
        r->round[at] = addr;
    }
}

void dbr_round_begin(struct dbr_swarm *swarm, struct dbr_peer *peer,
                     const struct dbr_multiaddr *addrs, size_t n)
{
    struct dbr_redial *r = &peer->redial;
    dbr_round_end(peer);
    r->round = dbr_calloc(DBR_ADDRS_MAX, sizeof(r->round[0]));
    if (r->round == NULL) {
        return;
    }
    if (addrs == NULL) {
        r->n = dbr_peer_store_dial_addrs(&swarm->peer_store, &peer->id, r->round,
                                         DBR_ADDRS_MAX, swarm->now);
    }
    for (; addrs != NULL && r->n < n && r->n < DBR_ADDRS_MAX; r->n++) {
        r->round[r->n] = addrs[r->n];
        dbr_multiaddr_cut_peer(&r->round[r->n]);
    }
    sort_round(swarm, peer);
}

/* ---- Attempts -------------------------------------------------------------- */

static void look_again(struct dbr_swarm *swarm, struct dbr_peer *peer, dbr_time at)
{
    bool has_more = dbr_round_has_more(peer) || peer->redial.first_has_refused;
    dbr_timers_peer_changed(&swarm->timers);
    if (peer->attempt != NULL) {
        peer->attempt->beside_at = has_more ? at : DBR_TIME_NEVER;
        dbr_timers_conn_changed(&swarm->timers, peer->attempt);
    }
}

/* The pointer to `conn`, or the end of the list. */
static struct dbr_conn **place_of(struct dbr_peer *peer, const struct dbr_conn *conn)
{
    struct dbr_conn **place = &peer->attempt;
    while (*place != NULL && *place != conn) {
        place = &(*place)->next_attempt;
    }
    return place;
}

void dbr_attempts_add(struct dbr_swarm *swarm, struct dbr_peer *peer,
                      struct dbr_conn *conn)
{
    *place_of(peer, NULL) = conn;
    peer->redial.dialed_at = swarm->now;
    look_again(swarm, peer, dbr_time_add(swarm->now, DBR_ATTEMPT_DELAY_MS));
}

bool dbr_attempts_remove(struct dbr_swarm *swarm, struct dbr_peer *peer,
                         struct dbr_conn *conn)
{
    struct dbr_conn **place = place_of(peer, conn);
    if (*place == NULL) {
        return false;
    }
    *place = conn->next_attempt;
    conn->next_attempt = NULL;
    conn->beside_at = DBR_TIME_NEVER;
    if (conn->reason == DEBROS_REASON_CONNECTION_REFUSED && peer->redial.n > 0 &&
        dbr_multiaddr_equal(&conn->remote, &peer->redial.round[0])) {
        peer->redial.first_has_refused = true;
    }
    look_again(swarm, peer, swarm->now);
    return true;
}

bool dbr_attempt_is_answered(const struct dbr_conn *conn)
{
    return conn->state == DBR_CONN_HANDSHAKE &&
           (conn->quic == NULL || !dbr_quic_conn_is_unanswered(conn));
}

static bool is_dialed(const struct dbr_peer *peer, const struct dbr_multiaddr *addr)
{
    const struct dbr_conn *conn = peer->attempt;
    while (conn != NULL && !dbr_multiaddr_equal(&conn->remote, addr)) {
        conn = conn->next_attempt;
    }
    return conn != NULL;
}

static dbr_time due_at(const struct dbr_peer *peer)
{
    const struct dbr_redial *r = &peer->redial;
    const struct dbr_conn *newest = peer->attempt;
    bool is_patient = !dbr_round_has_more(peer);
    for (const struct dbr_conn *c = peer->attempt; c != NULL; c = c->next_attempt) {
        is_patient = is_patient || dbr_attempt_is_answered(c);
        newest = c;
    }
    is_patient = is_patient || dbr_multiaddr_is_quic(&newest->remote) !=
                                   dbr_multiaddr_is_quic(&r->round[r->next]);
    return dbr_time_add(r->dialed_at,
                        is_patient ? DBR_ATTEMPT_PATIENCE_MS : DBR_ATTEMPT_DELAY_MS);
}

/* A machine that refuses is there, and its node may be starting. So the best address does
 * not wait for the end of the silent ones. */
const struct dbr_multiaddr *dbr_attempts_take_due(struct dbr_swarm *swarm,
                                                  struct dbr_peer *peer)
{
    struct dbr_redial *r = &peer->redial;
    while (dbr_round_has_more(peer) && is_dialed(peer, &r->round[r->next])) {
        r->next++;
    }
    dbr_time at = due_at(peer);
    look_again(swarm, peer,
               at > swarm->now ? at : dbr_time_add(swarm->now, DBR_ATTEMPT_DELAY_MS));
    if (at > swarm->now || peer->attempt->beside_at == DBR_TIME_NEVER ||
        swarm->n_outbound > swarm->limits.connections / DBR_ATTEMPT_SHARE ||
        !dbr_conn_can_dial(swarm, peer)) {
        return NULL;
    }
    if (dbr_round_has_more(peer)) {
        return &r->round[r->next++];
    }
    r->first_has_refused = false;
    return &r->round[0];
}
